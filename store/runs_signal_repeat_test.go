package store

import (
	"testing"

	"comanda/schema/workflow"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
)

func (f flow) payByHand() {
	update(f, f.db, func(tx *outbox.Tx) error {
		_, err := runs.In(tx).ActOnRun(f.id, runs.RunAction{Do: runs.RunSignal, Signal: "payment", Result: `{"id":"p1","sum":8}`, Who: "ana"})
		return err
	})
}

func (f flow) repeatPayment(key, run string) {
	f.add("comanda.signal", key, `{"run":"`+run+`","signal":"payment","data":{"sum":8,"id":"p1"}}`)
}

func (f flow) dispatchBatch() {
	c := f.claimSignals()
	update(f, f.db, func(tx *outbox.Tx) error { return runs.In(tx).DispatchSignals(c.Token, c.Tickets) })
}

func TestOperatorsSignalAndItsRepeatsDispatchedAtOnce(t *testing.T) {
	f := waitingFlow(t)
	f.payByHand()
	f.repeatPayment("w1", "flow:1")
	f.repeatPayment("w2", "flow:1")
	f.dispatchBatch()
	f.planAll()
	f.is("running paid:done ship:unsent")
	f.hasTicket("w1", "done")
	f.hasTicket("w2", "dead")
}

func TestRepeatsForTwoRunsOfAChainDispatchedAtOnce(t *testing.T) {
	f := startFlowOf(t, workflow.Definition{Name: "flow", Again: ".input", Steps: []workflow.Step{{Name: "paid", Signal: "payment"}}}, `{}`)
	f.planAll()
	f.payByHand()
	f.planAll()
	f.exec(`UPDATE runs SET due = 1 WHERE ended_at IS NULL`) // a chain that sends nothing would wait for a second
	f.pay("p2")
	f.dispatchBatch()
	f.planAll()
	wantNumber(t, f.db, 3, `SELECT count(*) FROM runs`)
	f.repeatPayment("w1", "flow:1")
	f.repeatPayment("w2", "comanda.step:flow%3A1:run-2")
	f.dispatchBatch()
	f.hasTicket("w1", "done")
	f.hasTicket("w2", "dead")
}

func TestDiscardedSignalOfAnOperatorAbsorbsNothing(t *testing.T) {
	f := waitingFlow(t)
	f.payByHand()
	c := f.claimSignals()
	f.dispatch(c)
	update(t, f.db, func(tx *outbox.Tx) error {
		_, err := shop.Operator(tx).Act(c.Tickets[0].ID, operator.TicketAction{Do: outbox.ActDiscard, Reason: "not sure", Who: "ana"})
		return err
	})
	f.repeatPayment("w1", "flow:1")
	f.dispatchBatch()
	f.planAll()
	f.is("running paid:done ship:unsent")
}
