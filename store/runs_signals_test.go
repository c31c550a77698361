package store

import (
	"errors"
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
)

// waitingFlow has a run whose step waits for its payment.
func waitingFlow(t *testing.T) flow {
	f := startFlowOf(t, workflow.Definition{Name: "flow", Deadline: "2h", Output: ".steps.paid", OnEnd: "pack", Steps: []workflow.Step{
		{Name: "paid", Signal: "payment", Timeout: "1h", Undo: "unpack", FailWhen: ".result == 0"},
		{Name: "ship", Effect: "ship", After: []string{"paid"}, Pivot: true},
	}}, `{}`)
	f.planAll()
	f.is("running paid:waiting")
	return f
}

func (f flow) add(effectType, key, payload string) {
	update(f, f.db, func(tx *outbox.Tx) error {
		_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "ana", EffectType: effectType, Payload: payload, Key: key})
		return err
	})
}

func (f flow) pay(key string) {
	f.add("comanda.signal", key, `{"run":"flow:1","signal":"payment","data":"`+key+`"}`)
}

func (f flow) claimSignals() outbox.Claim {
	return claim(f, f.db, outbox.ClaimRequest{Limit: 10, Scope: outbox.Signals()})
}

func (f flow) dispatch(c outbox.Claim) {
	for _, t := range c.Tickets {
		update(f, f.db, func(tx *outbox.Tx) error { return runs.In(tx).DispatchSignals(c.Token, []outbox.Ticket{t}) })
	}
}

func (f flow) exec(text string) { mustExec(f.T, raw(f.T, f.db.Path()), text) }

func (f flow) expire() { f.exec(`UPDATE run_timers SET due_at = length_ms`) }

func (f flow) fire() {
	for range 2 { // the timeout, and the deadline
		update(f, f.db, func(tx *outbox.Tx) error { _, err := runs.In(tx).FireTimersDueBy(10, tx.Now()); return err })
	}
}

func (f flow) hasTicket(key, status string) {
	f.Helper()
	wantNumber(f.T, f.db, 1, `SELECT count(*) FROM outbox WHERE idempotency_key = '`+key+`' AND status = '`+status+`'`)
}

// Another relay fires the timers at each stage of the signal's way.
func TestCommittedSignalBeatsTimeoutAndDeadline(t *testing.T) {
	f := waitingFlow(t)
	f.expire()
	f.pay("p1")
	f.fire()
	c := f.claimSignals()
	f.fire()
	f.dispatch(c)
	f.expire()
	f.fire()
	f.planAll()
	f.is("running paid:done ship:unsent")

	f.succeed(f.claim("ship", gate, 1).Tickets[0])
	f.planAll()
	f.hasTicket("comanda.end:flow%3A1:completed", "pending")
	wantNumber(t, f.db, 1, `SELECT count(*) FROM runs_v WHERE output = '"p1"'`)
	wantNumber(t, f.db, 0, `SELECT (SELECT count(*) FROM run_timers) + (SELECT count(*) FROM run_signals)`)
}

func TestOverdueDeadlineBeginsAgainForASignal(t *testing.T) {
	f := waitingFlow(t)
	f.expire()
	f.pay("p1")
	f.dispatch(f.claimSignals())
	f.planAll()
	f.fire()
	f.planAll()
	f.is("running paid:done ship:unsent")

	f.expire()
	f.fire()
	f.planAll()
	f.is("rolling_back paid:done unpaid:unsent ship:discarded")
}

func TestSignalAfterTheTimeoutIsCompensatedOnce(t *testing.T) {
	f := waitingFlow(t)
	f.expire()
	f.fire()
	before := f.plans()
	f.pay("p1")
	f.pay("p2")
	f.dispatch(f.claimSignals())
	f.store(before)
	f.planAll()
	f.is("rolling_back paid:done_late unpaid:unsent")
	f.hasTicket("p1", "done")
	f.hasTicket("p2", "dead")
	wantNumber(t, f.db, 0, `SELECT cancelled FROM runs`) // its deadline was the later timer
}

func TestDiscardedSignalIsNotTaken(t *testing.T) {
	f := waitingFlow(t)
	f.pay("p1")
	c := f.claimSignals()
	f.dispatch(c)
	plans := f.plans()
	update(t, f.db, func(tx *outbox.Tx) error {
		_, err := shop.Operator(tx).Act(c.Tickets[0].ID, operator.TicketAction{Do: outbox.ActDiscard, Reason: "refunded", Who: "ana"})
		return err
	})
	f.store(plans)
	f.planAll()
	f.is("running paid:waiting")

	update(t, f.db, func(tx *outbox.Tx) error {
		_, err := runs.In(tx).ActOnRun(f.id, runs.RunAction{Do: runs.RunSignal, Signal: "payment", Who: "ana"})
		return err
	})
	f.planAll()
	f.is("running paid:done ship:unsent")
}

func TestCancellationTicketAwaitsThePivot(t *testing.T) {
	for _, isShipped := range []bool{true, false} {
		f := waitingFlow(t)
		f.pay("p1")
		f.dispatch(f.claimSignals())
		f.planAll()
		ship := f.claim("ship", gate, 1)
		attempt := f.beginSend(ship)
		f.expire()
		f.fire()
		f.planAll()
		f.add("comanda.cancel", "stop", `{"run":"flow:1"}`)
		f.dispatch(f.claimSignals())
		f.planAll()
		f.is("running paid:done ship:in_flight")
		f.hasTicket("stop", "pending")
		if isShipped {
			f.succeed(ship.Tickets[0])
			f.planAll()
			f.is("completed paid:done ship:done")
			f.hasTicket("stop", "dead")
			continue
		}
		update(t, f.db, func(tx *outbox.Tx) error {
			return tx.EndAttempt(outbox.Ended{ID: attempt, Outcome: string(outbox.Rejected)})
		})
		f.refuse(ship, 0)
		f.planAll()
		f.is("rolling_back paid:done unpaid:unsent ship:discarded")
		f.hasTicket("stop", "done")
		failure := view(t, f.db, func(tx *outbox.Tx) (workflow.Failure, error) { return runs.In(tx).StepFailure(f.id, "ship") })
		if failure != (workflow.Failure{Cause: "rejected", Message: "no"}) {
			t.Errorf("the pivot has failed with %+v", failure)
		}
	}
}

func TestTimersKeepTheirLengthsWhenTheClockIsSet(t *testing.T) {
	f := waitingFlow(t)
	// The file is as if it had been written by a clock that was a day behind.
	f.exec(`UPDATE clock SET offset_ms = offset_ms - 86400000`)
	f.exec(`UPDATE run_timers SET due_at = due_at - 86400000`)
	for range 2 {
		outlook := view(t, f.db, func(tx *outbox.Tx) (outbox.Outlook, error) { return runs.In(tx).TimerOutlook() })
		if outlook.NextIn.Round(time.Hour) != time.Hour {
			t.Errorf("the timeout is due in %s", outlook.NextIn)
		}
		f.fire()
	}
	f.is("running paid:waiting")
}

func TestCommittedSignalIsNotOvertaken(t *testing.T) {
	f := startFlowOf(t, workflow.Definition{Name: "flow", Steps: []workflow.Step{{Name: "paid", Signal: "payment", Pivot: true}}}, `{}`)
	f.planAll()
	f.pay("p1")
	err := f.db.Update(t.Context(), func(tx *outbox.Tx) error {
		_, err := runs.In(tx).ActOnRun(f.id, runs.RunAction{Do: runs.RunSignal, Signal: "payment", Who: "ana"})
		return err
	})
	if !errors.As(err, new(*runs.RunConflict)) {
		t.Errorf("an operator's signal gets %v", err)
	}
	f.add("comanda.cancel", "stop", `{"run":"flow:1"}`)
	f.dispatch(f.claimSignals())
	f.planAll()
	f.is("completed paid:done")
	f.hasTicket("stop", "dead")
}

func TestNoTimerFiresDuringAPause(t *testing.T) {
	f := waitingFlow(t)
	f.expire()
	update(t, f.db, func(tx *outbox.Tx) error { return tx.Pause(true, "ana") })
	f.fire()
	f.is("running paid:waiting")
	wantNumber(t, f.db, 2, `SELECT count(*) FROM run_timers`)
}

// The child's plan takes the signal before any relay looks at the timers.
func TestChildsSignalRestartsItsParentsOverdueDeadline(t *testing.T) {
	f := startFamily(t, workflow.Step{}, workflow.Definition{Name: "line", Steps: []workflow.Step{
		{Name: "paid", Signal: "payment"},
		{Name: "pack", Effect: "pack", After: []string{"paid"}},
	}})
	f.settle()
	f.expire()
	f.add("comanda.signal", "p1", `{"run":"comanda.step:flow%3A1:lines:0","signal":"payment"}`)
	f.dispatch(f.claimSignals())
	f.settle()
	f.fire()
	f.settle()
	f.is("running lines:in_flight")
}
