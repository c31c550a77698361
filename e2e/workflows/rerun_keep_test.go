package workflows

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/lab/testrun"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// confirmedPayout charges, awaits a confirmation for a minute, and ships. It has no undo, so a timeout leaves the charge done.
func confirmedPayout() setup {
	return setup{steps: []workflow.Step{
		{Name: "charge", Effect: "charge"},
		{Name: "confirmed", Signal: "payment", After: []string{"charge"}, Timeout: "1m"},
		{Name: "ship", Effect: "ship", After: []string{"confirmed"}, Payload: "{paid: .steps.charge}"},
	}}
}

func newKeepScene(t *testing.T, s setup) *scene {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	return newScene(t, s)
}

func unconfirmed(t *testing.T, s setup) *scene {
	sc := newKeepScene(t, s)
	sc.begin()
	sc.Advance(time.Hour)
	return sc
}

func (sc *scene) runID(key string) string { return fmt.Sprint(sc.Run(key).ID) }

func (sc *scene) refusesToKeep(key, reason string) {
	sc.t.Helper()
	id := sc.runID(key)
	sc.refused(reason, "runs", "rerun", id, "--previewed", sc.rerunJSON(id).Previewed)
}

func (sc *scene) rerunWaits(cause workflow.WaitCause) {
	sc.t.Helper()
	sc.Drain()
	got := sc.Run(rerunKey).WaitsFor
	if got != cause {
		sc.t.Fatalf("the rerun waits for %q, want %q", got, cause)
	}
}

func TestKeptRerunOfAKeptRerun(t *testing.T) {
	sc := unconfirmed(t, confirmedPayout())
	sc.refused("without --no-keep-done a rerun keeps them", "runs", "rerun", "1", "--no-keep-done")
	sc.refused("preview", "runs", "rerun", "1", "--no-keep-done", "--previewed", sc.rerunJSON("1").Previewed)
	sc.rerun("run")
	sc.Advance(time.Hour)
	sc.Require(rerunKey, "failed")
	sc.refused("HAPPENS TWICE", "runs", "rerun", sc.runID(rerunKey), "--no-keep-done")
	sc.rerun(rerunKey, "--keep-done")
	sc.pay("bank-1")
	sc.did("charge ship")
	sc.sent("ship", `{"paid":{"id":"charge-1"}}`)
	sc.prints("kept from run 1", "runs", "show", sc.runID("comanda.rerun:"+rerunKey))
}

func TestRenamedStepIsRefused(t *testing.T) {
	sc := unconfirmed(t, confirmedPayout())
	sc.deploy(renamedPayout())
	sc.refusesToKeep("run", "would take effect twice (step charge)")
	sc.hasRuns(0, "rerun_key IS NOT NULL")
}

func renamedPayout() setup {
	s := confirmedPayout()
	s.steps[0].Name = "debit"
	s.steps[1].After = []string{"debit"}
	s.steps[2].Payload = ""
	return s
}

func TestRerunWaitsIfItsDefinitionNoLongerFits(t *testing.T) {
	sc := unconfirmed(t, confirmedPayout())
	sc.rerun("run")
	sc.deploy(renamedPayout())
	sc.pay("bank-1")
	sc.rerunWaits(workflow.WaitsDefinition)
	sc.did("charge")
	sc.do("runs", "continue", sc.runID(rerunKey))
	sc.Require(rerunKey, "completed")
	sc.did("charge ship")
}

func TestStepOfAnEarlierPlainRerunIsNotRepeated(t *testing.T) {
	sc := unconfirmed(t, confirmedPayout())
	sc.will("charge", refuses)
	sc.rerun("run", "--no-keep-done")
	sc.Drain()
	sc.do("runs", "cancel", sc.runID(rerunKey))
	sc.refusesToKeep(rerunKey, "twice (step charge)")
}

func TestRunThatWasPutRightByHandIsRefused(t *testing.T) {
	t.Run("discarded undo", func(t *testing.T) {
		sc := newKeepScene(t, setup{})
		sc.will("ship", refuses)
		sc.will("void", refuses)
		sc.begin()
		sc.do("tickets", "discard", sc.id("void"), "--reason", "refunded by hand")
		sc.refusesToKeep("run", "an undo was discarded")
	})
	t.Run("dismissed", func(t *testing.T) {
		sc := unconfirmed(t, pastPivot())
		sc.do("runs", "dismiss", "1")
		sc.refusesToKeep("run", "it was dismissed")
	})
}

// pastPivot is confirmedPayout after a reservation that has an undo, with the charge as its pivot.
func pastPivot() setup {
	s := confirmedPayout()
	s.steps[0].Pivot = true
	s.steps[0].After = []string{"reserve"}
	s.steps = append(s.steps, checkout()[0])
	return s
}

func TestKeptPivotIsPassed(t *testing.T) {
	sc := unconfirmed(t, pastPivot())
	sc.waits("failed", workflow.WaitsUncompensated, "charge")
	sc.rerun("run")
	sc.Drain()
	sc.waits("failed", "", "")
	sc.cancelKey("run")
	sc.Advance(time.Hour)
	sc.stopped("stop:run", "dead", "too_far")
	sc.rerunWaits(workflow.WaitsUncompensated)
	sc.did("reserve charge")
}

func TestOnlyTheRerunCompensatesAKeptStep(t *testing.T) {
	s := pastPivot()
	sc := unconfirmed(t, s)
	s.steps[0].Pivot = false
	sc.deploy(s)
	sc.rerun("run")
	sc.Advance(time.Hour)
	sc.do("runs", "continue", sc.runID(rerunKey))
	sc.Require(rerunKey, "rolled_back")
	sc.did("reserve charge free")
	sc.sent("free", `{"reservation":"reserve-1"}`)
	sc.refusesToKeep(rerunKey, "twice (step charge)") // it was for a reservation that is gone
}

func TestDoneElementsAreKept(t *testing.T) {
	s := confirmedPayout()
	s.steps[0].Each = "[{n: 1}, {n: 2}, {n: 3}]"
	s.steps[0].Parallel = 1
	sc := newKeepScene(t, s)
	sc.will("charge", succeeds, refuses)
	sc.begin()
	sc.do("tickets", "discard", fmt.Sprint(sc.Ticket("comanda.step:run:charge:1").ID), "--reason", "test")
	sc.rerun("run")
	sc.pay("bank-1")
	sc.sent("charge", `{"n":2}`)
	sc.sent("ship", `{"paid":[{"id":"charge-1"},{"id":"charge-3"},{"id":"charge-2"}]}`)
	sc.got("charge charge charge charge ship")
}

func TestSignalChildAndMissingResultAreKept(t *testing.T) {
	sc := newKeepScene(t, setup{
		steps: []workflow.Step{
			{Name: "paid", Signal: "payment"},
			{Name: "charge", Effect: "charge"},
			{Name: "line", Workflow: "line", After: []string{"paid", "charge"}},
			{Name: "check", Effect: "void", After: []string{"line"}},
			{Name: "ship", Effect: "ship", After: []string{"check"}, Payload: "{all: [.steps.paid, .steps.line, .steps.charge]}"},
		},
		children: []workflow.Definition{{Name: "line", Output: ".steps.reserve.id", Steps: []workflow.Step{{Name: "reserve", Effect: "reserve"}}}},
	})
	sc.will("charge", saysALot)
	sc.will("void", refuses)
	sc.begin()
	sc.pay("bank-1")
	sc.do("tickets", "discard", sc.id("void"), "--reason", "test")
	sc.rerun("run")
	sc.rerunWaits(workflow.WaitsMissingResult)
	sc.pay("bank-2")
	sc.stopped("bank-2", "dead", "second_signal")
	sc.do("runs", "supply", sc.runID(rerunKey), "charge", "--result", "7")
	sc.did("charge reserve void ship")
	sc.sent("ship", `{"all":["bank-1","reserve-1",7]}`)
}

// checkedPayout reads a balance by an at-least-once step, and pays once that has been approved.
func checkedPayout() setup {
	return setup{effects: map[string]string{"reserve": atLeastOnce}, steps: []workflow.Step{
		{Name: "balance", Effect: "reserve"},
		{Name: "approved", Signal: "payment", After: []string{"balance"}, Timeout: "1m"},
		{Name: "pay", Effect: "charge", After: []string{"approved"}, Payload: "{balance: .steps.balance}"},
	}}
}

func TestRerunReadsABalanceAgain(t *testing.T) {
	inChild := checkedPayout()
	inChild.children = []workflow.Definition{{Name: "line", Output: ".steps.balance", Steps: checkedPayout().steps[:1]}}
	inChild.steps[0] = workflow.Step{Name: "balance", Workflow: "line"}
	for name, s := range map[string]setup{"by a step": checkedPayout(), "by a child": inChild} {
		t.Run(name, func(t *testing.T) {
			sc := unconfirmed(t, s)
			sc.rerun("run")
			sc.pay("approval")
			sc.sent("charge", `{"balance":{"id":"reserve-2"}}`)
		})
	}
}

func TestAtLeastOnceStepIsKeptOnlyBeforeAKeptStep(t *testing.T) {
	s := pastPivot()
	s.effects = map[string]string{"reserve": atLeastOnce, "recall": atLeastOnce}
	s.steps = append(s.steps, workflow.Step{Name: "mail", Effect: "recall", After: []string{"charge"}})
	sc := unconfirmed(t, s)
	sc.rerun("run")
	sc.Drain()
	sc.waits("failed", "", "") // the mail is no reason for its alert
	sc.did("reserve charge recall recall")
}

func TestRerunThatWouldDoNothingIsRefused(t *testing.T) {
	steps := append(checkout(), workflow.Step{Name: "gift", Effect: "recall", When: "false"})
	sc := newKeepScene(t, setup{steps: steps})
	sc.begin()
	sc.refusesToKeep("run", "a rerun would keep all its steps")
	steps[3].When = "true"
	sc.deploy(setup{steps: steps})
	sc.rerun("run")
	sc.Drain()
	sc.did("reserve charge ship recall")
	sc.refusesToKeep(rerunKey, "a rerun would keep all its steps")
	sc.rerun(rerunKey, "--no-keep-done")
	sc.Drain()
	sc.counted("charge", 2)
}

func TestLateSuccessStopsTheRerun(t *testing.T) {
	s := confirmedPayout()
	s.steps[0].Delay = "1h"
	sc := newKeepScene(t, s)
	sc.will("charge", refuses)
	sc.begin()
	sc.Advance(2 * time.Hour)
	first := sc.Tickets("charge")[0]
	sc.do("tickets", "discard", fmt.Sprint(first.ID), "--reason", "test")
	sc.rerun("run")
	sc.Drain()
	// This is what a relay leaves whose response arrives after its ticket was discarded.
	_, err := sc.DB().Exec(`UPDATE attempts SET outcome = 'done', closed_seq = 0 WHERE ticket_id = $1`, first.ID)
	check(t, err)
	sc.Advance(2 * time.Hour)
	sc.rerunWaits(workflow.WaitsLateSuccess)
	sc.got("charge")
	sc.do("runs", "continue", sc.runID(rerunKey))
	sc.got("charge charge")
}

func TestPruningSparesWhatARerunKeeps(t *testing.T) {
	sc := unconfirmed(t, confirmedPayout())
	sc.Advance(40 * day)
	sc.rerun("run")
	sc.pruneMonth()
	sc.pay("bank-1")
	sc.sent("ship", `{"paid":{"id":"charge-1"}}`)
	sc.Advance(40 * day)
	sc.pruneMonth()
	sc.pruneMonth()
	sc.hasRuns(0, "TRUE")
	sc.did("charge ship")
}

func TestRestoreAroundAKeptRerun(t *testing.T) {
	for _, backupHasIt := range []bool{false, true} {
		t.Run(fmt.Sprint("confirmed in the backup: ", backupHasIt), func(t *testing.T) {
			sc := unconfirmed(t, confirmedPayout())
			file := sc.backup()
			sc.rerun("run")
			if backupHasIt {
				file = sc.backup()
			}
			sc.pay("bank-1")
			sc.restore(file, confirmedPayout())
			if !backupHasIt {
				sc.rerun("run")
			}
			sc.pay("bank-1")
			sc.do("restore", "--caught-up")
			sc.Advance(time.Minute)
			if sc.Run(rerunKey).WaitsFor != "" {
				sc.do("runs", "continue", sc.runID(rerunKey))
			}
			sc.Require(rerunKey, "completed")
			sc.did("charge ship")
		})
	}
}

func TestForgetReachesKeptResults(t *testing.T) {
	s := confirmedPayout()
	s.others = asFunc
	sc := newKeepScene(t, s)
	sc.results["comanda.step:run:charge:0"] = `{"customer_id":"CUS-7","email":"ana@shop.example"}`
	sc.begin()
	sc.Advance(time.Hour)
	sc.rerun("run")
	sc.Drain()
	sc.refused("has not ended", "forget", "CUS-7", "--yes")
	sc.pay("bank-1")
	sc.command("forget", "CUS-7", "--yes")
	stored := sc.command("sql", `SELECT payload FROM outbox UNION SELECT result FROM run_steps`)
	if strings.Contains(stored, "ana@") {
		t.Errorf("the file has %s", stored)
	}
}

// lateChild is cancelled while its child pays. The child completes, and waits as uncompensated.
func lateChild(t *testing.T) (sc *scene, child string) {
	s := payout("").asChild()
	s.steps = append(s.steps, workflow.Step{Name: "ship", Effect: "ship", After: []string{"lines"}})
	sc = newKeepScene(t, s)
	sc.during["charge"] = func() { sc.commitCancel("run") }
	sc.begin()
	sc.hasRuns(1, "parent_id = 1 AND state = 'completed' AND waits_for = 'uncompensated'")
	return sc, sc.id("line")
}

func TestDismissedChildIsNotKept(t *testing.T) {
	sc, child := lateChild(t)
	sc.do("runs", "dismiss", child)
	sc.refusesToKeep("run", "it was dismissed")
}

func TestLatePivotDoesNotGoForwardBesideAKeptRerun(t *testing.T) {
	s := pastPivot()
	s.steps[0].Delay = "1h"
	sc := newKeepScene(t, s)
	sc.will("charge", refuses)
	sc.begin()
	sc.Advance(2 * time.Hour)
	sc.rerun("run")
	sc.Drain()
	// This is what a relay leaves whose response arrives after its ticket was discarded.
	_, err := sc.DB().Exec(`UPDATE attempts SET outcome = 'done', closed_seq = 0 WHERE ticket_id = ` + sc.id("charge") + `;
		UPDATE runs SET due = 1, version = version + 1 WHERE id = 1`)
	check(t, err)
	sc.Advance(time.Minute)
	sc.waits("rolling_back", workflow.WaitsLatePivot, "charge")
	sc.refused(rerunKey, "runs", "continue", "1")
	shown := sc.command("runs", "show", "1")
	if strings.Contains(shown, "runs continue") || !strings.Contains(shown, "runs end 1") {
		t.Errorf("the advice is not to end the run:\n%s", shown)
	}
	sc.do("runs", "end", "1")
	sc.Require("run", "failed")
}

func TestAlertLastsUntilTheRerunStarts(t *testing.T) {
	sc := unconfirmed(t, pastPivot())
	sc.rerun("run")
	sc.refused(rerunKey, "runs", "dismiss", "1")
	sc.prints("undo nothing by hand", "runs", "show", "1")
	sc.do("tickets", "discard", fmt.Sprint(sc.Ticket(rerunKey).ID), "--reason", "test")
	sc.waits("failed", workflow.WaitsUncompensated, "charge")
	sc.do("runs", "dismiss", "1")

	db, err := openStore(sc.file, sc.Box)
	check(t, err)
	defer db.Close()
	start := sc.Ticket(rerunKey)
	err = db.Update(t.Context(), func(tx *outbox.Tx) error {
		_, err := shop.Operator(tx).Act(start.ID, operator.TicketAction{Do: outbox.ActUndo, Who: "test", Seen: start.Version()})
		return err
	})
	if !errors.As(err, new(*outbox.Conflict)) {
		t.Errorf("undoing the discard after the dismissal gives %v, want a conflict", err)
	}
}

func TestRerunEndsTheAlertOfAKeptChild(t *testing.T) {
	sc, child := lateChild(t)
	sc.rerun("run")
	sc.refused(rerunKey, "runs", "dismiss", child)
	sc.Drain()
	sc.hasRuns(0, "waits_for <> ''")
	sc.did("charge ship")
}

func TestAlertStaysForAPaymentThatIsNotKept(t *testing.T) {
	paidAs := func(name string) setup {
		return setup{steps: []workflow.Step{
			{Name: name, Signal: "payment", Pivot: true},
			{Name: "ship", Effect: "ship", After: []string{name}},
		}}
	}
	sc := newKeepScene(t, paidAs("paid"))
	sc.will("ship", refuses)
	sc.begin()
	sc.pay("bank-1")
	sc.do("tickets", "discard", sc.id("ship"), "--reason", "test")
	sc.deploy(paidAs("settled"))
	sc.rerun("run")
	sc.Drain()
	sc.waits("failed", workflow.WaitsUncompensated, "paid")
	sc.do("runs", "dismiss", "1")
}

func TestChainDoesNotTakeAKeptPaymentAgain(t *testing.T) {
	s := instalments()
	s.steps = withoutUndos(s.steps)
	sc := newKeepScene(t, s)
	sc.will("ship", refuses)
	sc.begin()
	sc.webhook(webhookPayment)
	sc.do("tickets", "discard", sc.id("ship"), "--reason", "test")
	sc.rerun("run")
	sc.Drain()
	sc.refused("the same data already", "runs", "signal", "--key", rerunKey, "payment", "--data", typedPayment)
	sc.did("ship")
}

// overtakenInQueue has a kept rerun of pastPivot queue behind a run in doubt, until a newer run has come.
func overtakenInQueue(t *testing.T, keepsPivot bool) *scene {
	s := pastPivot()
	s.others = honoursNoKeys
	sc := newKeepScene(t, s)
	sc.will("reserve", losesResponse)
	sc.startBehind("holder")
	sc.begin()
	sc.Advance(time.Hour)
	s.exclusive = "latest"
	s.steps[0].Pivot = keepsPivot
	sc.deploy(s)
	sc.rerun("run")
	sc.Drain()
	sc.startBehind("newer")
	return sc
}

func TestRerunPastItsPivotIsNotDropped(t *testing.T) {
	sc := overtakenInQueue(t, true)
	sc.rerunWaits("")
	sc.pay("bank-1")
	sc.did("reserve reserve charge")
	sc.do("runs", "cancel", sc.runID("holder"))
	sc.do("tickets", "resolve", sc.id("reserve"), "--not-happened", "--reason", "test")
	sc.Require(rerunKey, "completed")
	sc.did("reserve reserve charge ship reserve charge")
}

func TestDroppedRerunAnswersForItsKeptSteps(t *testing.T) {
	sc := overtakenInQueue(t, false)
	sc.rerunWaits(workflow.WaitsIrreversible)
	sc.do("runs", "continue", sc.runID(rerunKey))
	sc.Require(rerunKey, "cancelled")
	sc.sent("free", `{"reservation":"reserve-2"}`)
}

func TestRefusalSaysWhyAStepIsNotKept(t *testing.T) {
	steps := checkout()
	steps[1].Undo = ""
	steps[1].UndoPayload = ""
	sc := newKeepScene(t, setup{steps: steps})
	sc.will("ship", refuses)
	sc.begin()
	sc.act(goOn)
	sc.refusesToKeep("run", "depends on a step that was undone or must run again; you can finish the run's work by hand")
}
