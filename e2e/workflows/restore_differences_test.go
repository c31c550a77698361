package workflows

import (
	"fmt"
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/enqueue"
	"comanda/store/lab/testrun"
)

// differences requires the subjects of the differences that an operator is shown, beside the lines of the operator log.
func (sc *scene) differences(want string) {
	sc.t.Helper()
	var got string
	const query = `SELECT coalesce(group_concat(kind || ' ' || subject, ', ' ORDER BY subject), '') FROM comanda_differences WHERE kind NOT IN ('sent', 'act')`
	check(sc.t, sc.DB().QueryRow(query).Scan(&got))
	if got != want {
		sc.t.Fatalf("the open differences are %q, want %q", got, want)
	}
}

func (sc *scene) number(key string) string {
	sc.t.Helper()
	var id string
	check(sc.t, sc.DB().QueryRow(`SELECT id FROM outbox WHERE idempotency_key = $1`, key).Scan(&id))
	return id
}

// followManual is what an operator does after any restore.
func (sc *scene) followManual() {
	sc.t.Helper()
	sc.Drain()
	sc.do("restore", "--caught-up")
	sc.do("runs", "continue", "--restored", "--yes")
	sc.Advance(time.Hour)
}

func slowly(t *testing.T) {
	testrun.Slow(t, "backups and restores")
	t.Parallel()
}

func TestRunsCancelledAfterTheBackupDoNotPayOut(t *testing.T) {
	slowly(t)
	for name, s := range map[string]setup{"with undos": {}, "without": {steps: withoutUndos(checkout())}} {
		t.Run(name, func(t *testing.T) {
			sc := newScene(t, s)
			sc.command("targets", "pause", "charge")
			for _, key := range []string{"a", "b", "run"} {
				sc.Add(runTicket(key, `{}`))
			}
			sc.Drain()
			file := sc.backup()
			sc.do("runs", "cancel", sc.number("a"), sc.number("b"), "--yes")
			for range 2 { // the second restore inherits the differences
				sc.restore(file, s)
				sc.do("targets", "resume", "charge")
				sc.differences("run a, run b")
			}
			sc.prints("2 runs skipped", "runs", "continue", "--restored", "--yes")
			sc.followManual()
			sc.got("charge ship")
			sc.Require("run", "completed")
			sc.prints("run "+sc.number("a")+" was cancelled", "runs", "show", sc.number("a"))

			sc.do("runs", "cancel", sc.number("a"), "--yes")
			sc.differences("run b")
			sc.do("runs", "continue", sc.number("b"), "--yes")
			sc.differences("")
			sc.Require("b", "completed")
		})
	}
}

func TestRunThatOnlyTheReplacedFileHas(t *testing.T) {
	slowly(t)
	for name, c := range map[string]struct {
		fails, isLate bool
		listed, says  string
	}{
		"completed, and added in time":         {},
		"completed, and added after catch-up":  {isLate: true, says: "had completed"},
		"failed, and added in time":            {fails: true, listed: "run run", says: "had ended as failed"},
		"failed, and added after the catch-up": {fails: true, isLate: true, listed: "run run", says: "had ended as failed"},
	} {
		t.Run(name, func(t *testing.T) {
			s := setup{steps: withoutUndos(checkout())}
			sc := newScene(t, s)
			file := sc.backup()
			if c.fails {
				sc.will("charge", refuses)
			}
			sc.begin()
			if c.fails {
				sc.do("tickets", "discard", sc.id("charge"), "--reason", "declined")
			}
			sc.restore(file, s)
			if c.fails {
				c.listed = "ticket comanda.step:run:charge:0, " + c.listed
			}
			sc.differences(c.listed)
			if c.isLate {
				sc.do("restore", "--caught-up")
			}
			sc.begin()
			sc.followManual()
			if c.says == "" {
				sc.ends("completed", "reserve charge ship")
				return
			}
			sc.got("")
			sc.waits("running", workflow.WaitsRestored, "")
			sc.prints(c.says, "runs", "show", sc.number("run"))
		})
	}
}

func TestDiscardedStepIsNotSentByItsContinuedRun(t *testing.T) {
	slowly(t)
	sc := newScene(t, setup{})
	sc.command("targets", "pause", "charge")
	sc.begin()
	sc.command("targets", "resume", "charge")
	file := sc.backup()
	s := setup{}
	sc.command("targets", "pause", "ship")
	sc.Drain()
	sc.command("tickets", "discard", sc.id("ship"), "--reason", "handed over")
	sc.restore(file, s)
	sc.command("targets", "resume", "ship")
	sc.Drain()
	sc.do("restore", "--caught-up")
	sc.do("runs", "continue", sc.number("run"), "--yes")
	sc.got("charge")
	sc.prints("this ticket was discarded", "tickets", "show", sc.id("ship"))
}

func TestLostRerunWaitsWhenItIsMadeAgain(t *testing.T) {
	slowly(t)
	sc := newScene(t, setup{})
	sc.will("charge", refuses)
	sc.begin()
	file := sc.backup()
	sc.byFilter("runs", "rerun", sc.number("run"))
	sc.Drain()
	sc.restore(file, setup{})
	sc.differences("rerun run")
	sc.followManual()
	sc.byFilter("runs", "rerun", sc.number("run"))
	sc.followManual()
	sc.got("")
	rerun := sc.number("comanda.rerun:run")
	sc.prints("as a rerun already", "runs", "show", rerun)
	sc.do("runs", "continue", rerun, "--yes")
	sc.differences("")
}

func TestCancelledChildHoldsItsTree(t *testing.T) {
	slowly(t)
	s := setup{steps: []workflow.Step{{Name: "part", Workflow: "line"}}, children: []workflow.Definition{{Name: "line", Steps: withoutUndos(checkout())}}}
	sc := newScene(t, s)
	sc.command("targets", "pause", "reserve")
	file := sc.backup()
	sc.begin()
	const child = "comanda.step:run:part:0"
	sc.command("runs", "cancel", sc.number(child), "--yes")
	sc.Drain()
	sc.restore(file, s)
	sc.do("targets", "resume", "reserve")
	sc.begin()
	sc.followManual()
	sc.do("runs", "continue", "--restored", "--yes")
	sc.got("")
	sc.prints("run "+sc.number(child)+" was cancelled", "runs", "show", sc.number("run"))
	sc.do("runs", "continue", sc.number("run"), "--yes")
	sc.differences("")
	sc.Require("run", "completed")
}

func TestTicketsThatTheReplacedFileHadEnded(t *testing.T) {
	slowly(t)
	charge := enqueue.Ticket{Type: "charge", Key: "charge:1", AggregateID: "cart", Payload: []byte(`{}`)}
	type end struct {
		do   func(sc *scene)
		says string
	}
	rejected := func(sc *scene) {
		sc.will("charge", refuses)
		sc.Drain()
	}
	ends := map[string]end{
		"done":      {(*scene).Drain, "was done"},
		"dead":      {rejected, "dead letter"},
		"discarded": {func(sc *scene) { sc.do("tickets", "discard", sc.id("charge"), "--reason", "test") }, "was discarded"},
		"by hand": {func(sc *scene) {
			rejected(sc)
			sc.do("tickets", "settle", sc.id("charge"), "--reason", "test")
		}, "operator's word"},
		"later key": {func(sc *scene) {
			rejected(sc)
			sc.do("tickets", "retry", sc.id("charge"))
		}, "was done"},
	}
	for name, end := range ends {
		for _, added := range []string{"in the backup", "in time", "late"} {
			t.Run(fmt.Sprint(name, ", ", added), func(t *testing.T) {
				t.Parallel()
				s := setup{others: hasLookup + "\n" + remembersRefusals}
				sc := newScene(t, s)
				if added == "in the backup" {
					sc.Add(charge)
				}
				file := sc.backup()
				if added != "in the backup" {
					sc.Add(charge)
				}
				end.do(sc)
				sc.restore(file, s)
				if added == "late" {
					sc.do("restore", "--caught-up")
				}
				if added != "in the backup" {
					sc.Add(charge)
				}
				sc.followManual()
				if name == "done" && added != "late" {
					sc.differences("")
					sc.prints("charge:1", "tickets", "list", "--status", "done")
					return
				}
				sc.byFilter("tickets", "retry", "--status", "review", "--confirm", "send again")
				sc.Drain()
				sc.got("")
				sc.differences("ticket charge:1")
				sc.prints(end.says, "tickets", "show", sc.id("charge"))
				sc.do("tickets", "retry", sc.id("charge"), "--confirm", "send again")
				sc.Advance(time.Hour)
				sc.differences("")
				if name == "discarded" {
					sc.did("charge")
				}
			})
		}
	}
}

func TestRunDiscardedBeforeItsStartDoesNotStartWhenAddedAgain(t *testing.T) {
	slowly(t)
	s := setup{steps: withoutUndos(checkout())}
	sc := newScene(t, s)
	file := sc.backup()
	sc.Add(runTicket("run", `{}`))
	sc.do("tickets", "discard", sc.number("run"), "--reason", "test")
	sc.restore(file, s)
	sc.followManual()
	sc.begin()
	sc.got("")
	sc.prints("was discarded", "tickets", "show", sc.number("run"))
	sc.do("tickets", "discard", sc.number("run"), "--reason", "test")
	sc.differences("")
}

func TestChainStopsAtTheRunThatWasCancelled(t *testing.T) {
	slowly(t)
	s := setup{steps: []workflow.Step{{Name: "charge", Effect: "charge", Delay: "1h"}}, again: `.input`}
	sc := newScene(t, s)
	sc.begin()
	file := sc.backup()
	sc.Advance(90 * time.Minute)
	const second = "comanda.step:run:run-2"
	sc.do("runs", "cancel", sc.number(second), "--yes")
	sc.restore(file, s)
	sc.followManual()
	sc.do("runs", "continue", "--restored", "--yes")
	sc.Advance(3 * time.Hour)
	sc.did("charge")
	sc.prints("was cancelled", "runs", "show", sc.number(second))
}

func TestContinuingRestoredRunsNamesAStepThatDiffers(t *testing.T) {
	slowly(t)
	s := setup{steps: withoutUndos(checkout())}
	sc := newScene(t, s)
	sc.command("targets", "pause", "charge")
	sc.begin()
	sc.command("targets", "resume", "charge")
	file := sc.backup()
	sc.will("charge", refuses)
	sc.Drain()
	sc.do("tickets", "retry", sc.id("charge"))
	sc.restore(file, s)
	sc.followManual()
	sc.prints("1 run skipped", "runs", "continue", "--restored", "--yes")
	sc.prints("`comanda tickets show "+sc.id("charge")+"`", "runs", "continue", "--restored")
	sc.got("")
	sc.do("tickets", "resolve", sc.id("charge"), "--happened", "--reason", "test")
	sc.prints("no run waits", "runs", "continue", "--restored", "--yes")
}

func TestRefreshThatOnlyTheReplacedFileHas(t *testing.T) {
	slowly(t)
	for name, c := range map[string]struct {
		change     func([]workflow.Step)
		difference string
	}{
		"a renamed step": {func(s []workflow.Step) { s[2].Name = "send" }, "run run"},
		"another effect": {func(s []workflow.Step) { s[2].Effect = "recall" }, "run run"},
		"a payload":      {func(s []workflow.Step) { s[2].Payload = "1" }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			sc := newScene(t, setup{})
			sc.command("targets", "pause", "charge")
			sc.begin()
			file := sc.backup()
			next := changed(checkout(), c.change)
			sc.deploy(next)
			sc.act(refresh)
			sc.do("targets", "resume", "charge")
			sc.Require("run", "completed")
			sc.restore(file, next)
			sc.differences(c.difference)
			if c.difference != "" {
				sc.prints("1 run skipped", "runs", "continue", "--restored", "--yes")
				sc.prints("would now leave out step "+next.steps[2].Name, "runs", "show", "1")
			}
		})
	}
}
