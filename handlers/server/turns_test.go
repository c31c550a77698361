package server

import (
	"context"
	"strings"
	"testing"

	"comanda/handlers/server/httpjson"
	"comanda/handlers/server/problem"
	"comanda/store/lab/testrun"
)

// A large order waits while others use up the room, an ordinary one passes it, and all room comes back.
func TestLargeOrdersTakeTurns(t *testing.T) {
	r := newRig(t)
	leave, err := r.srv.turns.take(t.Context(), httpjson.MaxBody)
	if err != nil {
		t.Fatal(err)
	}
	status := make(chan int, 1)
	go func() {
		status <- r.post(body("EVT-B", "ORD-B", "1", oneLine) + strings.Repeat(" ", ordinaryBody)).status
	}()
	testrun.Await(t, "the large order to queue", func() bool { return len(status) > 0 || !r.srv.turns.large.TryAcquire(0) })
	r.post(contractBody).wants(200)
	r.holds(1, 1, 1)
	over, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := r.srv.turns.take(over, httpjson.MaxBody); err == nil || problem.Of(err).Status != 503 {
		t.Errorf("a wait in vain: %v, want 503", err)
	}
	leave()
	if got := <-status; got != 200 {
		t.Errorf("the large order was answered %d", got)
	}
	if !r.srv.turns.large.TryAcquire(largeTotal) || !r.srv.turns.ordinary.TryAcquire(ordinaryTotal) {
		t.Error("room was not given back")
	}
}
