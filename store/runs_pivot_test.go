package store

import (
	"errors"
	"testing"

	"comanda/schema/workflow"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
	"comanda/store/runs"
	"comanda/store/shop"
)

// packedFlow is a run whose pivot has an unsent ticket for each element of input.
func packedFlow(t *testing.T, input string) flow {
	f := startFlowOf(t, workflow.Definition{Name: "flow", Steps: []workflow.Step{
		{Name: "pack", Effect: "pack", Undo: "unpack"},
		{Name: "ship", Effect: "ship", After: []string{"pack"}, Each: ".input", Pivot: true},
	}}, input)
	f.planAll()
	f.succeed(f.claim("pack", gate, 1).Tickets[0])
	f.planAll()
	return f
}

func (f flow) gateSays(t outbox.Ticket, want runs.StepGate) {
	f.Helper()
	got := view(f, f.db, func(tx *outbox.Tx) (runs.StepGate, error) { return runs.In(tx).AskStepGate(t) })
	if got != want {
		f.Fatalf("the gate says %+v, want %+v", got, want)
	}
}

// backOff ends a claim as after a 429.
func (f flow) backOff(c outbox.Claim) {
	update(f, f.db, func(tx *outbox.Tx) error {
		_, err := tx.Requeue(c.Token, c.Tickets[0].ID, outbox.Requeue{WaitMS: 3600_000})
		return err
	})
}

func TestCancellationAndSendOfAPivotCannotBothWin(t *testing.T) {
	f := packedFlow(t, `[1]`)
	c := f.claim("ship", gate, 1)
	f.beginSend(c)
	err := f.db.Update(t.Context(), func(tx *outbox.Tx) error {
		_, err := runs.In(tx).ActOnRun(f.id, runs.RunAction{Do: runs.RunCancel, Who: "ana"})
		return err
	})
	var conflict *runs.RunConflict
	if !errors.As(err, &conflict) || conflict.Code != "pivot_open" {
		t.Fatalf("a cancellation during the send: %v", err)
	}
	f.gateSays(c.Tickets[0], runs.StepGate{})

	f = packedFlow(t, `[1]`)
	c = f.claim("ship", gate, 1)
	f.act(runs.RunCancel)
	f.gateSays(c.Tickets[0], runs.StepGate{Stopped: true})
}

func TestPlanFromBeforeAPivotsSendBeginsNoRollback(t *testing.T) {
	f := packedFlow(t, `[1, 2]`)
	rejected := f.claim("ship", gate, 1)
	f.refuse(rejected, 0)
	rollback := f.plans()
	other := f.claim("ship", gate, 1)
	f.beginSend(other)
	f.store(rollback)
	f.planAll()
	f.is("running pack:done ship:refused ship:in_flight")

	f.succeed(other.Tickets[0])
	update(t, f.db, func(tx *outbox.Tx) error {
		_, err := shop.Operator(tx).Act(rejected.Tickets[0].ID, operator.TicketAction{Do: outbox.ActRetry, Who: "ana"})
		return err
	})
	f.planAll()
	f.is("running pack:done ship:unsent ship:done")
}

func TestRollbackBeginsWhenThePivotBacksOff(t *testing.T) {
	f := packedFlow(t, `[1, 2]`)
	c := f.claim("ship", gate, 2)
	f.refuse(c, 1)
	f.planAll()
	f.backOff(c)
	f.planAll()
	f.is("rolling_back pack:done unpack:unsent ship:discarded ship:discarded")
}

func TestLatePivotStopsAClaimedUndo(t *testing.T) {
	for act, state := range map[string]string{runs.RunContinue: "completed", runs.RunEnd: "failed"} {
		f := packedFlow(t, `[1]`)
		pivot := f.claim("ship", gate, 1)
		f.refuse(pivot, 0)
		f.planAll()
		undo := f.claim("unpack", gate, 1)
		f.gateSays(undo.Tickets[0], runs.StepGate{})

		f.succeed(pivot.Tickets[0])
		f.gateSays(undo.Tickets[0], runs.StepGate{Stopped: true, NoRepeat: true})
		outboxtest.WantNumber(t, f.db, 1, `SELECT count(*) FROM outbox WHERE effect_type = 'unpack' AND `+stepIsHeldAt(0))
		f.backOff(undo)
		f.planAll()
		f.is("rolling_back pack:done unpack:discarded ship:done")
		f.act(act)
		f.planAll()
		f.is(state + " pack:done unpack:discarded ship:done")
	}
}

func TestCancellationPastAPivotCompensatesNothing(t *testing.T) {
	f := packedFlow(t, `[1, 2]`)
	f.succeed(f.claim("ship", gate, 1).Tickets[0])
	second := f.claim("ship", gate, 1)
	f.act(runs.RunCancel)
	f.planAll()
	f.gateSays(second.Tickets[0], runs.StepGate{Stopped: true})
	f.backOff(second)
	f.planAll()
	f.is("failed pack:done ship:done ship:discarded")
}

func TestOrdersCancellationAwaitsThePivot(t *testing.T) {
	atPivot := func() (flow, outbox.Claim) {
		f := packedFlow(t, `[1]`)
		c := f.claim("ship", gate, 1)
		f.beginSend(c)
		update(t, f.db, func(tx *outbox.Tx) error { return runs.CancelWithOrder(runs.In(tx), f.id) })
		f.planAll()
		f.is("running pack:done ship:in_flight")
		return f, c
	}
	f, c := atPivot()
	f.succeed(c.Tickets[0])
	f.planAll()
	f.is("completed pack:done ship:done")

	f, c = atPivot()
	f.endDoubt(c)
	f.backOff(c)
	f.planAll()
	f.succeed(f.claim("unpack", gate, 1).Tickets[0])
	f.planAll()
	f.is("cancelled pack:done unpack:done ship:discarded")
}

func TestRestoreHoldsNoRunPastItsPivot(t *testing.T) {
	for shipped, held := range map[bool]int64{false: 1, true: 0} {
		f := packedFlow(t, `[1, 2]`)
		if shipped {
			f.succeed(f.claim("ship", gate, 1).Tickets[0])
		}
		update(t, f.db, func(tx *outbox.Tx) error { return runs.EpochBegins(runs.In(tx)) })
		outboxtest.WantNumber(t, f.db, held, `SELECT held FROM runs`)
	}
}
