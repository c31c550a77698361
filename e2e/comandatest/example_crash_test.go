package comandatest_test

import (
	"context"
	"testing"

	"comanda/e2e/comandatest"
	"comanda/relay/queue"
	"comanda/store/enqueue"
)

func testPaysOnce(t *testing.T) {
	comandatest.CrashAtEveryPoint(t, func(t *testing.T, open func(comandatest.Options) *comandatest.Box) {
		paid := 0
		pay := queue.NewEffect("pay", func(context.Context, queue.Ticket[struct{}]) error {
			paid++ // not idempotent: it ignores the ticket's key
			return nil
		}, nil)
		box := open(comandatest.Options{Queue: queue.Config{Tasks: []queue.Task{pay}, Strict: true}})
		box.Add(enqueue.Ticket{Type: "pay", Key: "pay:1", AggregateID: "invoice-1"})
		box.Drain()
		box.RequireDone("pay:1")
		if paid != 1 {
			t.Errorf("paid %d times", paid)
		}
	})
}

// This test fails in its subtest effect.after_send:1, since its function ignores the ticket's key.
func ExampleCrashAtEveryPoint() {
	_ = testPaysOnce // in your package, call it TestPaysOnce
}
