package workflows

import (
	"os"
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/db"
)

// renewal charges the card, and pays from the wallet by ship if the card is rejected.
func renewal() []workflow.Step {
	return []workflow.Step{
		{Name: "due", Signal: "payment"},
		{Name: "card", Effect: "charge", After: []string{"due"}, Optional: true},
		{Name: "wallet", Effect: "ship", After: []string{"card"}, When: `.errors.card?.cause == "rejected" and .errors.card.status == 422`},
	}
}

func TestStepThatWasRejectedIsNotSentAgainUnasked(t *testing.T) {
	slowly(t)
	for _, when := range []string{"in the backup", "in time", "after the catch-up"} {
		t.Run(when, func(t *testing.T) {
			t.Parallel()
			s := setup{steps: renewal(), others: hasLookup}
			sc := newScene(t, s)
			sc.begin()
			if when == "in the backup" {
				sc.command("targets", "pause", "charge")
				sc.pay("p1")
				sc.command("targets", "resume", "charge")
			}
			file := sc.backup()
			sc.will("charge", refuses)
			sc.pay("p1")
			sc.ends("completed", "ship")
			sc.restore(file, s)
			if when == "after the catch-up" {
				sc.followManual()
			}
			sc.pay("p1")
			sc.followManual()
			sc.got("")
			sc.differences("ticket comanda.step:run:card:0")
			sc.prints("was rejected by its service", "tickets", "show", sc.id("charge"))

			sc.do("tickets", "discard", sc.id("charge"), "--reason", "as before")
			sc.ends("completed", "ship")
			sc.hasNoRecord()

			sc.restore(file, s)
			sc.pay("p1")
			sc.followManual()
			sc.do("tickets", "discard", sc.id("charge"), "--reason", "as before")
			sc.did("ship")
		})
	}
}

// hasNoRecord requires that not even a hidden one is left.
func (sc *scene) hasNoRecord() {
	sc.t.Helper()
	var left string
	check(sc.t, sc.DB().QueryRow(`SELECT coalesce(group_concat(subject), '') FROM comanda_differences WHERE kind = 'sent'`).Scan(&left))
	if left != "" {
		sc.t.Fatalf("there are still records of %s", left)
	}
}

func TestRunThatStartsAgainKeepsToItsPath(t *testing.T) {
	slowly(t)
	lost := func() []workflow.Step {
		return []workflow.Step{{Name: "pay", Effect: "charge", Each: "[1, 2]"}, {Name: "bonus", Effect: "ship", When: "false"}}
	}
	for name, c := range map[string]struct {
		change func(*setup)
		says   string
	}{
		"a payload":       {func(s *setup) { s.steps[0].Payload = "{item}" }, ""},
		"a renamed step":  {func(s *setup) { s.steps[0].Name = "transfer" }, "leave out step pay, which has happened all the same, and may send transfer"},
		"another effect":  {func(s *setup) { s.steps[0].Effect = "reserve" }, "would now leave out step pay"},
		"a skipped step":  {func(s *setup) { s.steps[0].When = "false" }, "would now leave out step pay"},
		"a wanted step":   {func(s *setup) { s.steps[1].When = "true" }, "had skipped step bonus"},
		"a further step":  {func(s *setup) { s.steps[1] = workflow.Step{Name: "fee", Effect: "ship"} }, "had completed without step fee"},
		"fewer elements":  {func(s *setup) { s.steps[0].Each = "[1]" }, "step pay may now have other elements"},
		"another element": {func(s *setup) { s.steps[0].Each = "[1, 3]" }, "step pay may now have other elements"},
		"a next run":      {func(s *setup) { s.again = `if .input.total? then {} else null end` }, "another number of runs"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := setup{steps: lost()}
			sc := newScene(t, s)
			file := sc.backup()
			sc.begin()
			c.change(&s)
			for range 2 { // the second restore inherits the path
				sc.restore(file, s)
				sc.begin()
				sc.followManual()
			}
			if c.says == "" {
				sc.ends("completed", "charge charge")
				sc.hasNoRecord()
				return
			}
			sc.did("charge charge")
			sc.waits("running", workflow.WaitsRestored, "")
			sc.differences("run run")
			sc.prints(c.says, "runs", "show", "--key", "run")
			sc.prints("it had sent these steps: pay", "differences", "list")
			sc.act(goOn)
			sc.Advance(time.Hour)
			sc.Require("run", "completed")
			sc.hasNoRecord()
		})
	}
}

func TestTimeoutRollsNoRunBackThatHadShipped(t *testing.T) {
	slowly(t)
	s := setup{steps: []workflow.Step{
		{Name: "reserve", Effect: "reserve", Undo: "free"},
		{Name: "paid", Signal: "payment", Timeout: "1h", After: []string{"reserve"}},
		{Name: "ship", Effect: "ship", After: []string{"paid"}},
	}}
	sc := newScene(t, s)
	sc.begin()
	file := sc.backup()
	sc.pay("p1")
	sc.restore(file, s)
	sc.followManual()
	sc.followManual()
	sc.did("reserve ship")
	sc.prints("would now leave out step ship", "runs", "show", "--key", "run")
}

func TestRunThatHadCompletedDoesNotFailUnasked(t *testing.T) {
	slowly(t)
	for name, s := range map[string]setup{
		"an undo":   {steps: []workflow.Step{{Name: "card", Effect: "charge", Undo: "void"}}},
		"an on-end": {steps: []workflow.Step{{Name: "card", Effect: "charge"}}, onEnd: "ship"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s.steps = append(s.steps, workflow.Step{Name: "confirmed", Signal: "payment", Timeout: "1h", After: []string{"card"}})
			sc := newScene(t, s)
			sc.begin()
			file := sc.backup()
			sc.pay("p1")
			sc.restore(file, s)
			sc.followManual()
			sc.followManual()
			sc.got("")
			sc.prints("would now fail or be rolled back", "runs", "show", "--key", "run")
			sc.act(goOn)
			if !sc.Run("run").State.Ended() {
				t.Fatal("the run has not ended")
			}
		})
	}
}

func TestAnswerAboutOneDepartureCoversNoOther(t *testing.T) {
	slowly(t)
	s := setup{steps: []workflow.Step{
		{Name: "mail", Effect: "reserve"},
		{Name: "due", Signal: "payment", After: []string{"mail"}},
		{Name: "card", Effect: "charge", After: []string{"due"}, When: `.steps.due == "p2"`},
		{Name: "wallet", Effect: "ship", After: []string{"due"}, When: `.steps.due == "p1"`},
	}}
	sc := newScene(t, s)
	file := sc.backup()
	sc.begin()
	sc.pay("p1")
	s.steps[0].When = "false"
	sc.restore(file, s)
	sc.begin()
	sc.prints("leave out step mail", "runs", "show", "--key", "run")
	sc.act(goOn)
	sc.pay("p2")
	sc.followManual()
	sc.did("reserve ship")
	sc.prints("had skipped step card", "runs", "show", "--key", "run")
	sc.act(goOn)
	sc.ends("completed", "reserve ship charge")
}

func TestElementsWhoseRequestsCannotBeCompared(t *testing.T) {
	slowly(t)
	s := setup{steps: []workflow.Step{
		{Name: "due", Signal: "payment"},
		{Name: "pay", Effect: "charge", After: []string{"due"}, Each: "[.steps.due]", Payload: "{to: .item, at: now}"},
	}}
	sc := newScene(t, s)
	sc.begin()
	file := sc.backup()
	sc.pay("p1")
	sc.restore(file, s)
	sc.pay("p2")
	sc.followManual()
	sc.prints("other elements", "runs", "show", "--key", "run")
}

func TestRunThatWouldLeaveItsPathEndsWithoutAnUndo(t *testing.T) {
	slowly(t)
	sc := newScene(t, setup{})
	sc.command("targets", "pause", "charge")
	sc.begin()
	sc.command("targets", "resume", "charge")
	file := sc.backup()
	next := changed(checkout(), func(s []workflow.Step) { s[2].Name = "send" })
	next.others = hasLookup
	sc.deploy(next)
	sc.act(refresh)
	sc.restore(file, next)
	sc.followManual()
	sc.do("runs", "end", sc.number("run"))
	sc.operate()
	sc.Require("run", "failed")
	sc.did("reserve charge ship")
}

// The console restores a held file, and adopts it in a second epoch.
func TestAdoptionKeepsWhatTheComparisonKnew(t *testing.T) {
	slowly(t)
	s := setup{steps: renewal(), others: hasLookup}
	sc := newScene(t, s)
	sc.command("targets", "pause", "charge")
	sc.begin()
	sc.pay("p1")
	sc.Add(runTicket("other", `{}`))
	sc.Drain()
	sc.command("targets", "resume", "charge")
	file := sc.backup()
	sc.will("charge", refuses)
	sc.Drain()
	sc.Stop()
	request := backup.RestoreRequest{From: file, To: sc.file, Machine: "comandatest", Hold: true}
	_, err := store.Restore(t.Context(), request, db.Options{Now: sc.Now, Boot: noBootClock})
	check(t, err)
	sc.command("restore", "--adopt")
	sc.Start(sc.options(s))
	sc.followManual()
	sc.hasRuns(0, `waits_for = 'restored'`)
	sc.do("tickets", "discard", sc.id("charge"), "--reason", "as before")
	sc.ends("completed", "ship")
}

func TestOlderCopyDoesNotPassForTheLostDatabase(t *testing.T) {
	slowly(t)
	s := setup{steps: renewal()}
	sc := newScene(t, s)
	sc.begin()
	file := sc.backup()
	sc.Stop()
	older, err := os.ReadFile(sc.file)
	check(t, err)
	sc.Start(sc.options(s))
	sc.will("charge", refuses)
	sc.pay("p1")
	sc.Stop()
	check(t, os.WriteFile(sc.file, older, 0o600))
	sc.command("restore", file)
	sc.Start(sc.options(s))
	sc.pay("p1")
	sc.followManual()
	sc.needsItsNumber()
	sc.did("ship")
}

func TestLostRerunKeepsToItsPath(t *testing.T) {
	slowly(t)
	s := setup{steps: []workflow.Step{{Name: "hold", Effect: "reserve", Undo: "free"}, {Name: "card", Effect: "charge", After: []string{"hold"}, Optional: true}}}
	sc := newScene(t, s)
	sc.will("reserve", refuses)
	sc.begin()
	file := sc.backup()
	sc.will("charge", refuses)
	sc.rerun("run")
	sc.Drain()
	sc.restore(file, s)
	sc.followManual()
	sc.rerun("run")
	sc.Drain()
	sc.do("runs", "continue", sc.number("comanda.rerun:run"))
	sc.did("reserve")
	sc.prints("was rejected by its service", "tickets", "show", sc.id("charge"))
}

func TestLostRunOfAChainIsListed(t *testing.T) {
	slowly(t)
	s := setup{steps: []workflow.Step{{Name: "charge", Effect: "charge", Delay: "1h"}}, again: `.input`}
	sc := newScene(t, s)
	file := sc.backup()
	sc.begin()
	sc.Advance(90 * time.Minute)
	sc.restore(file, s)
	sc.differences("unfinished comanda.step:run:run-2")
}

func TestNewerBackupHidesNoRollback(t *testing.T) {
	slowly(t)
	s := setup{steps: []workflow.Step{{Name: "card", Effect: "charge", Undo: "void"}, {Name: "confirmed", Signal: "payment", After: []string{"card"}}}}
	sc := newScene(t, s)
	sc.begin()
	older := sc.backup()
	sc.pay("p1")
	newer := sc.backup()
	sc.restore(older, s)
	sc.followManual()
	sc.act(cancel)
	sc.ends("cancelled", "charge void")
	sc.restore(newer, s)
	sc.differences("run run")
}

func TestOperatorsSignalHoldsItsRun(t *testing.T) {
	slowly(t)
	s := setup{steps: []workflow.Step{{Name: "ok", Signal: "payment"}, {Name: "pay", Effect: "ship", After: []string{"ok"}, When: ".steps.ok.approved"}}}
	sc := newScene(t, s)
	sc.begin()
	file := sc.backup()
	sc.payByHand(`{"approved":false}`)
	sc.restore(file, s)
	sc.followManual()
	sc.differences("run run")
	sc.waits("running", workflow.WaitsRestored, "")
	sc.prints("an operator had rejected it by the signal payment", "runs", "show", "--key", "run")

	sc.act(goOn)
	sc.differences("")
	sc.payByHand(`{"approved":true}`)
	sc.prints("had skipped step pay", "runs", "show", "--key", "run")
	sc.did("")
}
