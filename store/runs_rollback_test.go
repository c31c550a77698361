package store

import (
	"testing"

	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
)

// sendWithoutResponse begins a send of a claim's ticket, and puts the ticket back with that send in doubt.
func (f flow) sendWithoutResponse(c outbox.Claim) {
	id := c.Tickets[0].ID
	update(f, f.db, func(tx *outbox.Tx) error {
		if _, err := tx.BeginAttempt(outbox.Begin{Ticket: id, Token: c.Token, Kind: "send", Target: "pack", Address: gate, Request: outbox.Request{Key: "k"}}); err != nil {
			return err
		}
		_, err := tx.Requeue(c.Token, id, outbox.Requeue{})
		return err
	})
}

// The plan has seen the first element in flight. The end of its claim does not make a running run due.
func TestNewRollbackWithdrawsAStepThatWasReleasedMeanwhile(t *testing.T) {
	f := startFlow(t, `[1, 2]`)
	f.planAll()
	c := f.claim("pack", gate, 2)
	f.refuse(c, 1)
	update(t, f.db, func(tx *outbox.Tx) error { // if the plan discarded it, that alone would make the run due
		_, err := shop.Operator(tx).Act(c.Tickets[1].ID, operator.TicketAction{Do: outbox.ActDiscard, Who: "ana", Reason: "test"})
		return err
	})
	rollback := f.plans()
	update(t, f.db, func(tx *outbox.Tx) error { _, err := tx.Release(c.Token, []int64{c.Tickets[0].ID}); return err })
	f.store(rollback)
	f.planAll()
	f.is("rolled_back pack:discarded pack:discarded")
}

func TestLateResultDoesNotReplaceTheFirst(t *testing.T) {
	f := startFlow(t, `[1]`)
	f.planAll()
	pack := f.claim("pack", gate, 1).Tickets[0]
	f.succeed(pack)
	update(t, f.db, func(tx *outbox.Tx) error {
		return runs.In(tx).KeepStepResults(runs.StepResult{Ticket: pack.ID, JSON: `2`, WasLate: true})
	})
	f.planAll()
	ship := f.claim("ship", gate, 1).Tickets
	if len(ship) != 1 || ship[0].Payload != `[1]` {
		t.Errorf("the next step is %+v", ship)
	}
}

func TestStepThatCameIntoDoubtMeanwhileIsNotWithdrawn(t *testing.T) {
	f := startFlow(t, `[1, 2]`)
	f.planAll()
	f.refuse(f.claim("pack", gate, 1), 0)
	withdrawal := f.plans()
	f.sendWithoutResponse(f.claim("pack", gate, 1))
	f.store(withdrawal)
	f.planAll()
	f.is("rolling_back pack:discarded pack:in_flight")
}

// The step has no target when the epoch begins, so it gets no presumed send then. The lost database may have had that target.
func TestWithdrawalPresumesASendOfTheLostDatabase(t *testing.T) {
	f := startFlow(t, `[1]`)
	f.planAll()
	other := raw(t, f.db.Path())
	mustExec(t, other, `UPDATE targets SET name = 'later' WHERE name = 'pack'`)
	update(t, f.db, func(tx *outbox.Tx) error { _, err := outbox.BeginEpoch(tx, outbox.ByRestore, 0, "test"); return err })
	mustExec(t, other, `UPDATE targets SET name = 'pack' WHERE name = 'later'`)
	f.is("running pack:unsent")
	f.act(runs.RunCancel)
	f.planAll()
	f.is("rolling_back pack:in_flight")
}
