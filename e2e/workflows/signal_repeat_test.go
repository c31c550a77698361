package workflows

import (
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/lab/testrun"
)

const (
	typedPayment   = `{"id":"p1","amount":80.50}`
	webhookPayment = `{"amount": 80.5, "id": "p1"}`
)

func (sc *scene) payByHand(data string) {
	sc.t.Helper()
	sc.do("runs", "signal", "--key", "run", "payment", "--data", data)
	sc.Drain()
}

// webhook sends a payment under a new key, and returns that.
func (sc *scene) webhook(data string) string {
	key := sc.Signal("run", "payment", data)
	sc.Drain()
	return key
}

// instalments ships for each payment, and then waits for the next.
func instalments() setup {
	return setup{again: ".input", steps: []workflow.Step{
		{Name: "paid", Signal: "payment", Timeout: "30d", Undo: "void", UndoPayload: ".result"},
		{Name: "ship", Effect: "ship", After: []string{"paid"}},
	}}
}

func TestOperatorsSignalAbsorbsOneRepeat(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	sc := newScene(t, prepaid())
	sc.begin()
	sc.payByHand(typedPayment)
	sc.stopped(sc.webhook(`{"id":"p1","amount":80}`), "dead", "second_signal")
	sc.RequireDone(sc.webhook(webhookPayment))
	sc.stopped(sc.webhook(webhookPayment), "dead", "second_signal")
	sc.ends("completed", "reserve ship recall")
}

func TestChainTakesAPaymentOnceInEitherOrder(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	sc := newScene(t, instalments())
	sc.begin()
	sc.webhook(`{"id":"p0"}`)
	sc.payByHand(typedPayment)
	sc.webhook(`{"id":"p2"}`)
	sc.RequireDone(sc.webhook(webhookPayment))
	sc.counted("ship", 3)
	for _, data := range []string{`{"id":"p0"}`, `{"id":"p2"}`, typedPayment} {
		sc.refused("the same data already", "runs", "signal", "--key", "run", "payment", "--data", data)
	}

	// Without an id, nothing says that two payments are one.
	sc.payByHand(`{"amount":5}`)
	sc.webhook(`{"amount":5}`)
	sc.payByHand(`{"amount":5}`)
	sc.counted("ship", 6)
}

func TestRerunOfAChainTakesNoEarlierPaymentAgain(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	sc := newScene(t, instalments())
	sc.begin()
	sc.webhook(webhookPayment)
	sc.Advance(31 * 24 * time.Hour)
	sc.rerun("comanda.step:run:run-2")
	sc.Drain()
	sc.refused("the same data already", "runs", "signal", "--key", "run", "payment", "--data", typedPayment)
	sc.counted("ship", 1)
}

func TestRepeatOfACompensatedSignalIsDoneAfterARerun(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	sc := newScene(t, prepaid())
	sc.will("ship", refuses)
	sc.begin()
	sc.payByHand(typedPayment)
	sc.counted("void", 1)
	sc.rerun("run")
	sc.RequireDone(sc.webhook(webhookPayment))
	sc.stopped(sc.webhook(webhookPayment), "dead", "compensated")
	sc.Require(rerunKey, "running")
	sc.counted("void", 1)
}

func TestRepeatIsAbsorbedAgainAfterARestore(t *testing.T) {
	testrun.Slow(t, "a backup and a restore")
	t.Parallel()
	s := instalments()
	sc := newScene(t, s)
	sc.begin()
	sc.payByHand(typedPayment)
	file := sc.backup()
	sc.webhook(webhookPayment)
	sc.restore(file, s)
	repeat := sc.webhook(webhookPayment)
	sc.do("restore", "--caught-up")
	sc.Advance(time.Hour)
	sc.RequireDone(repeat)
	sc.counted("ship", 1)
}

func TestSignalThatOnlyWakesIsNoRepeat(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	s := instalments()
	s.steps[0] = workflow.Step{Name: "paid", Signal: "payment", Timeout: "30d", OnlyWakes: true}
	sc := newScene(t, s)
	sc.begin()
	sc.payByHand(typedPayment)
	sc.webhook(webhookPayment)
	sc.payByHand(typedPayment)
	sc.counted("ship", 3)
}
