package workflows

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/lab/testrun"
)

// escrow pays the seller by ship if the signal comes within an hour, and else refunds the buyer by void. It has no undo.
func escrow() []workflow.Step {
	return []workflow.Step{
		{Name: "delivered", Signal: "payment", Timeout: "1h", Optional: true},
		{Name: "pay", Effect: "ship", After: []string{"delivered"}, When: ".errors.delivered == null"},
		{Name: "refund", Effect: "void", After: []string{"delivered"}, When: ".errors.delivered"},
	}
}

// escrowAfter has the escrow follow another step.
func escrowAfter(first workflow.Step) []workflow.Step {
	steps := escrow()
	steps[0].After = []string{first.Name}
	return append(steps, first)
}

// needsItsNumber requires that the run waits, also after the manual's command for all restored runs.
func (sc *scene) needsItsNumber() {
	sc.t.Helper()
	said, err := sc.Command("runs", "continue", "--restored", "--yes")
	if !strings.Contains(said, "`comanda runs show ") {
		sc.t.Fatalf("the command does not point to the run: %v\n%s", err, said)
	}
	sc.Advance(time.Minute)
	sc.waits("running", workflow.WaitsRestored, "")
	if !strings.Contains(sc.command("runs", "show", "--key", "run"), "another branch") {
		sc.t.Fatal("runs show does not name the other branch")
	}
}

func TestRestoredRunTakesNoSecondBranch(t *testing.T) {
	testrun.Slow(t, "backups and restores")
	t.Parallel()
	for name, c := range map[string]struct {
		setup
		lost string // what the lost database has done
	}{
		"a timeout":                    {setup{steps: escrow()}, "void"},
		"a timeout that has not begun": {setup{steps: escrowAfter(workflow.Step{Name: "first", Effect: "charge", Delay: "10m"})}, "charge void"},
		"a timeout after the pivot": {setup{steps: append(escrowAfter(workflow.Step{Name: "first", Effect: "charge", Pivot: true, After: []string{"hold"}}),
			workflow.Step{Name: "hold", Effect: "reserve", Undo: "free"})}, "reserve charge void"},
		"an optional timeout beside an undo": {setup{steps: escrowAfter(workflow.Step{Name: "first", Effect: "charge", Undo: "free"})}, "charge void"},
		"a deadline": {setup{deadline: "1h", onEnd: "void", steps: []workflow.Step{
			{Name: "delivered", Signal: "payment"}, {Name: "pay", Effect: "ship", After: []string{"delivered"}}}}, "void"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sc := newScene(t, c.setup)
			sc.begin()
			file := sc.backup()
			sc.Advance(2 * time.Hour)
			sc.did(c.lost)
			sc.restoreOnNewBox(file, c.setup)
			sc.pay("p1")
			sc.do("restore", "--caught-up")
			sc.needsItsNumber()
			sc.got("")

			sc.act(cancel)
			sc.operate()
			if sc.counts["ship"] > 0 {
				t.Fatalf("the services did %q", sc.happened)
			}
		})
	}
}

func TestRunThatStartsAgainWithATimedSignalWaits(t *testing.T) {
	testrun.Slow(t, "a backup and a restore")
	t.Parallel()
	s := setup{steps: escrow()}
	sc := newScene(t, s)
	sc.restoreOnNewBox(sc.backup(), s)
	sc.begin()
	sc.pay("p1")
	sc.do("restore", "--caught-up")
	sc.needsItsNumber()
	sc.act(goOn)
	sc.ends("completed", "ship")

	sc.Add(runTicket("later", `{}`))
	sc.Advance(2 * time.Hour)
	sc.RequireDone("later")
}

func TestRestoredRunWhoseTimeoutIsAheadGoesOn(t *testing.T) {
	testrun.Slow(t, "backups and restores")
	t.Parallel()
	for name, c := range map[string]struct {
		steps []workflow.Step
		gap   time.Duration
		want  string
	}{
		"it needs its signal":   {[]workflow.Step{{Name: "paid", Signal: "payment", Timeout: "1h"}, {Name: "ship", Effect: "ship", After: []string{"paid"}}}, 30 * time.Minute, "ship"},
		"it sleeps before that": {escrowAfter(workflow.Step{Name: "first", Effect: "charge", Delay: "12h"}), 2 * time.Hour, "charge ship"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := setup{steps: c.steps}
			sc := newScene(t, s)
			sc.begin()
			file := sc.backup()
			sc.Advance(c.gap)
			sc.restoreOnNewBox(file, s)
			sc.pay("p1")
			sc.do("restore", "--caught-up")
			sc.Advance(day)
			sc.ends("completed", c.want)
		})
	}
}

// The original may have run until the copy's first start.
func TestTimeoutBetweenRestoreAndStartHoldsTheRun(t *testing.T) {
	testrun.Slow(t, "a backup and a restore")
	t.Parallel()
	s := setup{steps: []workflow.Step{{Name: "delivered", Signal: "payment", Timeout: "1h"}, {Name: "pay", Effect: "ship", After: []string{"delivered"}}}}
	sc := newScene(t, s)
	sc.begin()
	file := sc.backup()
	sc.Stop()
	check(t, os.Remove(sc.file))
	said := sc.command("restore", file)
	if !strings.Contains(said, "reruns") {
		t.Errorf("the restore does not name reruns among what may be lost:\n%s", said)
	}
	sc.Advance(2 * time.Hour)
	sc.Start(sc.options(s))
	sc.needsItsNumber()
}

func TestChildThatMayHaveBranchedHoldsItsParent(t *testing.T) {
	testrun.Slow(t, "backups and restores")
	t.Parallel()
	for name, delay := range map[string]string{"it is in the backup": "", "it starts after the catch-up": "10m"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := setup{steps: []workflow.Step{{Name: "first", Effect: "charge", Delay: delay}, {Name: "settle", Workflow: "escrow", After: []string{"first"}}},
				others: hasLookup, children: []workflow.Definition{{Name: "escrow", Steps: escrow()}}}
			sc := newScene(t, s)
			sc.begin()
			file := sc.backup()
			sc.Advance(2 * time.Hour)
			sc.restoreOnNewBox(file, s)
			sc.do("restore", "--caught-up")
			sc.needsItsNumber()
			sc.act(goOn)
			sc.Advance(2 * time.Hour)
			sc.ends("completed", "charge void")
		})
	}
}

// The signal of the chain's first run is in the backup, so only its second run can have timed out.
func TestChainThatMayHaveBranchedAsksOnce(t *testing.T) {
	testrun.Slow(t, "a backup and a restore")
	t.Parallel()
	s := setup{steps: escrow(), others: hasLookup, again: `if .input.total < 15 then {total: (.input.total + 1)} else null end`}
	sc := newScene(t, s)
	sc.command("targets", "pause", "ship")
	sc.begin()
	sc.pay("p1")
	sc.command("targets", "resume", "ship")
	file := sc.backup()
	sc.Advance(90 * time.Minute)
	sc.restoreOnNewBox(file, s)
	sc.do("restore", "--caught-up")
	sc.needsItsNumber()
	sc.act(goOn)
	sc.Advance(day)
	sc.ends("completed", "ship void void void")
}

func TestBranchedRunsContinueAfterAPreviewOfTheirChoices(t *testing.T) {
	slowly(t)
	s := setup{steps: renewal()}
	sc := newScene(t, s)
	sc.begin()
	sc.Add(runTicket("other", `{}`))
	sc.Drain()
	file := sc.backup()
	sc.restoreOnNewBox(file, s)
	sc.restore(file, s) // the replaced file knows as little as the backup
	sc.pay("p1")
	sc.needsItsNumber()
	const choice = "in checkout, a rejection of step card decides whether step wallet goes out"
	sc.prints(choice, "runs", "show", "--key", "run")
	sc.refused(choice, "runs", "continue", "--branched", "--yes")
	sc.prints("does nothing", "runs", "continue", "--branched", "--workflow", "unknown")
	sc.got("")
	sc.byFilter("runs", "continue", "--branched", "--workflow", "checkout")
	sc.followManual()
	sc.ends("completed", "charge")
	sc.hasRuns(0, `waits_for <> ''`)
}

func TestDeploySinceTheBackupHoldsRunsOnANewBox(t *testing.T) {
	slowly(t)
	for name, c := range map[string]struct {
		change func([]workflow.Step)
		waits  bool
	}{
		"a payload":      {func(s []workflow.Step) { s[2].Payload = "1" }, false},
		"a renamed step": {func(s []workflow.Step) { s[2].Name = "send" }, true},
	} {
		for _, isInBackup := range []bool{true, false} {
			t.Run(fmt.Sprint(name, ", in the backup: ", isInBackup), func(t *testing.T) {
				t.Parallel()
				steps := withoutUndos(checkout())
				steps[1].Delay = "10s"
				sc := newScene(t, setup{steps: steps})
				if isInBackup {
					sc.begin()
				}
				sc.restoreOnNewBox(sc.backup(), changed(steps, c.change))
				sc.begin()
				sc.followManual()
				if !c.waits {
					sc.ends("completed", "reserve charge ship")
					return
				}
				sc.got("")
				sc.prints("checkout has changed in more than payloads", "runs", "show", "--key", "run")
			})
		}
	}
}

func TestTimeoutWhoseOutcomeTheReplacedFileKnows(t *testing.T) {
	slowly(t)
	for name, isPaidNow := range map[string]bool{"it times out again": false, "the signal comes now": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := setup{steps: escrow()}
			sc := newScene(t, s)
			sc.begin()
			file := sc.backup()
			sc.Advance(2 * time.Hour)
			sc.restore(file, s)
			if !isPaidNow {
				sc.followManual()
				sc.ends("completed", "void")
				return
			}
			sc.pay("p1")
			sc.followManual()
			sc.got("")
			sc.prints("had skipped step pay", "runs", "show", "--key", "run")
		})
	}
}
