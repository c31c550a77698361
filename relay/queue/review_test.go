package queue_test

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"comanda/e2e/comandatest"
	"comanda/relay/queue"
)

type (
	Review struct{ Approved bool }
	Charge struct{ ID string }
	Parcel struct{ PaidBy string }

	services struct{ refunds *[]string }
)

func (services) Charge(_ context.Context, _ string, cents int) (Charge, error) {
	return Charge{ID: fmt.Sprint("ch_", cents)}, nil
}

func (s services) Refund(_ context.Context, _, charge string) error {
	*s.refunds = append(*s.refunds, charge)
	return nil
}

func (services) Ship(_ context.Context, _, charge string) (Parcel, error) {
	if charge == "ch_13" {
		return Parcel{}, queue.ErrPermanent
	}
	return Parcel{PaidBy: charge}, nil
}

func TestManualsLargeOrderNeedsAnApproval(t *testing.T) {
	t.Parallel()
	var refunds []string
	gateway, carrier := services{&refunds}, services{}
	w := queue.Define("order", func(f queue.Flow[Order]) queue.Handle[Parcel] {
		isLarge := queue.Compute(f, "is-large", func(c queue.Call[Order]) (bool, error) { return c.Input.Cents > 10000, nil })
		const reviewed queue.Signal[Review] = "reviewed"
		review := queue.Wait(f, reviewed, 24*time.Hour).NeedsNoUndo().When(isLarge)
		charge := queue.Do(f, "charge", func(c queue.Call[Order]) (Charge, error) {
			r, err := review.Of(c) // a skipped review gives an error
			isApproved := err == nil && r.Approved
			if isLarge.Of(c) && !isApproved {
				return Charge{}, queue.ErrPermanent
			}
			return gateway.Charge(c, c.Key, c.Input.Cents)
		}, isLarge, review).Undo(func(c queue.Call[Order], paid Charge) error { return gateway.Refund(c, c.Key, paid.ID) })
		return queue.Do(f, "ship", func(c queue.Call[Order]) (Parcel, error) { return carrier.Ship(c, c.Key, charge.Of(c).ID) }, charge)
	})
	source := strings.ReplaceAll(string(must(os.ReadFile("review_test.go"))), "\n\t\t", "\n")
	for _, page := range []string{"go.md", "go.es.md"} {
		_, block, _ := strings.Cut(string(must(os.ReadFile("../../handlers/manual/"+page))), "```go\nisLarge")
		if block, _, _ = strings.Cut(block, "```"); block == "" || !strings.Contains(source, block) {
			t.Errorf("%s must have the steps of this test", page)
		}
	}

	box := comandatest.Open(t, comandatest.Options{Queue: queue.Config{Tasks: []queue.Task{w}, Strict: true}})
	for key, cents := range map[string]int{"small": 100, "unshipped": 13, "approved": 20000, "declined": 20000, "forgotten": 20000} {
		must(w.Run(box.Queue(), key).Start(t.Context(), nil, Order{Cents: cents}, nil))
	}
	box.Drain()
	box.Signal("approved", "reviewed", `{"Approved": true}`)
	box.Signal("declined", "reviewed", `{"Approved": false}`)
	box.Advance(25 * time.Hour)
	for key, state := range map[string]string{"small": "completed", "approved": "completed", "declined": "rolled_back", "forgotten": "rolled_back"} {
		box.Require(key, state)
	}
	if fmt.Sprint(refunds) != "[ch_13]" {
		t.Errorf("the refunds are %v, want that of the order which can't be shipped", refunds)
	}
}
