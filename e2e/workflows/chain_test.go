package workflows

import (
	"testing"
	"time"

	"comanda/handlers/app"
	"comanda/handlers/ticket"
	"comanda/schema/workflow"
)

func TestFirstKeyReachesTheNewestRun(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{again: ".input", onEnd: "recall", steps: []app.Step{
		{Name: "paid", Signal: "payment", Pivot: true},
		{Name: "ship", Effect: "ship", After: []string{"paid"}, Delay: "1h"},
	}})
	sc.begin()
	sc.pay("p1")
	sc.Advance(40 * day)
	sc.pruneMonth()
	sc.hasRuns(1, "true")
	sc.prints("number 2 of run", "runs", "show", "--key", "run")
	sc.pay("p2")
	sc.Add(ticket.Cancellation{Run: "run", Key: "stop", AggregateID: "cart-run"}.Ticket())
	sc.Advance(day)
	sc.ends("cancelled", "ship ship recall")
	sc.RequireDone("stop")
	sc.heard("recall", `"run":"run"`)
}

func TestChainThatSendsNothingAdvancesOnceASecond(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{again: ".input", steps: []app.Step{{Name: "lines", Workflow: "line"}},
		children: []app.Workflow{{Name: "line", Steps: []app.Step{{Name: "ship", Effect: "ship", When: "false"}}}}})
	sc.begin()
	sc.Advance(5 * time.Second)
	sc.hasRuns(6, "workflow = 'checkout' AND state = 'completed'")
	sc.do("runs", "cancel", "1")
	sc.ends("cancelled", "")
}

func TestChainIsInDoubtAsFarAsTheLostDatabaseGot(t *testing.T) {
	t.Parallel()
	s := setup{again: ".input", others: honoursNoKeys, steps: []app.Step{{Name: "charge", Effect: "charge", Delay: "1d"}}}
	sc := newScene(t, s)
	sc.begin()
	file := sc.backup()
	sc.Advance(2 * day)
	sc.restore(file, s)
	sc.do("restore", "--caught-up")
	var id string
	for _, answer := range []string{"--happened", "--happened", "--not-happened"} {
		sc.Advance(day)
		sc.waits("running", workflow.WaitsInDoubt, "charge")
		check(t, sc.DB().QueryRow(`SELECT max(id) FROM outbox`).Scan(&id))
		sc.do("tickets", "resolve", id, answer, "--reason", "test")
	}
	sc.do("tickets", "retry", id)
	sc.Advance(2 * day)
	sc.waits("running", "", "")
	sc.got("charge charge charge")
}
