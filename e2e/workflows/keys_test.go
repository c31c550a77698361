package workflows

import (
	"errors"
	"strings"
	"testing"

	"comanda/schema/workflow"
	"comanda/store/enqueue"
)

func TestStepsHaveShortKeysOfTheirOwnAndTheRunsAggregate(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{})
	long := strings.Repeat("k:", 90)
	keys := []string{"run", "run:reserve:0", long + "1", long + "2"}
	for _, key := range keys {
		start := runTicket(key, `{}`)
		start.AggregateID = "cart"
		sc.Add(start)
		if sc.Add(start) {
			t.Errorf("the key %s has started a second run", key)
		}
	}
	sc.Drain()
	if sc.counts["ship"] != len(keys) {
		t.Errorf("the services did %q", sc.happened)
	}
	for _, step := range sc.Tickets("reserve") {
		if len(step.Key) > 170 || step.AggregateID != "cart" {
			t.Errorf("a step has the key %s and the aggregate %s", step.Key, step.AggregateID)
		}
	}
}

// Add refuses such a key, so only an INSERT can take it.
func TestTakenKeyIsNotAdopted(t *testing.T) {
	t.Parallel()
	const keyOfCharge = "comanda.step:run:charge:0"
	sc := newScene(t, setup{})
	tx, err := sc.DB().Begin()
	check(t, err)
	_, err = enqueue.Outbox{}.Add(t.Context(), tx, enqueue.Ticket{Type: "recall", Key: keyOfCharge, AggregateID: "other"})
	if !errors.Is(err, enqueue.ErrInvalid) {
		t.Errorf("Add says %v", err)
	}
	_, err = tx.Exec(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('other', 'recall', '{}', $1)`, keyOfCharge)
	check(t, errors.Join(err, tx.Commit()))
	sc.Drain()

	sc.begin()
	sc.waits("running", workflow.WaitsKeyTaken, "charge")
	sc.act(cancel)
	sc.ends("cancelled", "recall reserve free")
}

// The box finishes the run while the other relay holds a plan for it.
func TestOutdatedPlanOfASecondRelayAddsNothing(t *testing.T) {
	t.Parallel()
	s := setup{others: asFunc}
	sc := newScene(t, s)
	overtaken := false
	second, err := secondRelay(t, sc.file, sc.Box, sc.options(s), func(point string) {
		if point == "plan.before_write" && !overtaken {
			overtaken = true
			sc.Drain()
			sc.RequireDone("run")
		}
	})
	check(t, err)
	sc.Add(runTicket("run", `{}`))
	_, err = second.RunOnce(t.Context())
	check(t, err)

	sc.Drain()
	sc.ends("completed", "reserve charge ship")
	sc.got("reserve charge ship")
	if !overtaken {
		t.Error("the second relay has made no plan")
	}
}
