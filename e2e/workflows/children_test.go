package workflows

import (
	"strings"
	"testing"
	"time"

	"comanda/e2e/comandatest"
	"comanda/schema/workflow"
	"comanda/store/lab/testrun"
)

const childKey = "comanda.step:run:lines:0"

// withChild charges, and has the child "line" reserve and ship. recall undoes a whole line.
func withChild() setup {
	return setup{
		steps: []workflow.Step{
			{Name: "charge", Effect: "charge", Undo: "void", UndoPayload: ".input"},
			{Name: "lines", Workflow: "line", After: []string{"charge"}, Undo: "recall", UndoPayload: ".input"},
		},
		children: []workflow.Definition{{Name: "line", Steps: []workflow.Step{
			{Name: "reserve", Effect: "reserve", Undo: "free", UndoPayload: ".input"},
			{Name: "ship", Effect: "ship", After: []string{"reserve"}, Delay: "1h"},
		}}},
	}
}

func (sc *scene) counted(effect string, want int) {
	sc.t.Helper()
	if sc.counts[effect] != want {
		sc.t.Fatalf("%s has happened %d times, want %d", effect, sc.counts[effect], want)
	}
}

func (sc *scene) prints(want string, args ...string) {
	sc.t.Helper()
	output := sc.command(args...)
	if !strings.Contains(output, want) {
		sc.t.Fatalf("%q lacks %q:\n%s", args, want, output)
	}
}

func (sc *scene) hasRuns(want int, where string) {
	sc.t.Helper()
	var n int
	check(sc.t, sc.DB().QueryRow(`SELECT count(*) FROM runs_v WHERE `+where).Scan(&n))
	if n != want {
		sc.t.Fatalf("%d runs have %s, want %d\n%s", n, where, want, sc.command("runs", "list"))
	}
}

func (sc *scene) pruneMonth() {
	sc.command("prune", "--yes", "--trust-clock", "--bodies-days", "30", "--tickets-days", "30")
}

func TestTreeSurvivesEveryCrash(t *testing.T) {
	testrun.Slow(t, "a crash at every point")
	t.Parallel()
	s := withChild()
	s.steps[1].FailWhen = "true"
	s.children[0].Exclusive = "queue"
	s.children[0].Again = `if .input.total? then {} else null end`
	s.children[0].Steps = s.children[0].Steps[:1]
	comandatest.CrashAtEveryPoint(t, func(t *testing.T, open func(comandatest.Options) *comandatest.Box) {
		sc := openScene(t, s, open)
		sc.begin()
		sc.Advance(time.Hour)
		sc.ends("rolled_back", "charge reserve reserve recall void")
	})
}

func TestPauseNamesTheEffectsOfChildren(t *testing.T) {
	t.Parallel()
	newScene(t, withChild()).prints("also pause these effects: charge, reserve, ship\n", "targets", "pause", "checkout")
}

func TestParallelChildren(t *testing.T) {
	t.Parallel()
	s := withChild()
	s.steps[1].Each = "[range(5) | {}]"
	s.steps[1].Parallel = 2
	sc := newScene(t, s)
	sc.begin()
	sc.counted("reserve", 2)
	sc.Advance(time.Hour)
	sc.prints("line/reserve ×2", "runs", "cancel", "1")
	sc.Drain()
	sc.ends("cancelled", "charge reserve reserve ship reserve ship reserve free free recall recall void")
}

func TestChildThatIsNotUndoneKeepsItsParentWaiting(t *testing.T) {
	t.Parallel()
	sc := newScene(t, withChild())
	sc.will("free", refuses)
	sc.begin()
	sc.prints("checkout/charge", "runs", "cancel", "--key", childKey)
	sc.Drain()
	sc.waits("running", workflow.WaitsChild, "lines")
	sc.prints("run 3 of line needs attention (refused)", "runs", "show", "1")
	listed := sc.command("runs", "list", "--waiting")
	if strings.Count(listed, "needs attention") != 1 {
		t.Error(listed)
	}
	sc.do("tickets", "discard", sc.id("free"), "--reason", "test")
	sc.waits("running", workflow.WaitsChildFailed, "lines")
	sc.act(goOn)
	sc.ends("rolled_back", "charge reserve void")
}

func TestHalfDoneChildIsFinishedByHand(t *testing.T) {
	t.Parallel()
	s := withChild()
	withoutUndos(s.children[0].Steps)
	sc := newScene(t, s)
	sc.begin()
	sc.act(cancel)
	sc.waits("rolling_back", workflow.WaitsChildFailed, "lines")
	sc.act(supply("lines", "{}"))
	sc.ends("cancelled", "charge reserve recall void")
}

func TestChildThatNoLongerFitsDoesNotStart(t *testing.T) {
	t.Parallel()
	s := withChild()
	s.steps[1].Delay = "1h"
	sc := newScene(t, s)
	sc.begin()
	sc.deploy(setup{children: []workflow.Definition{{Name: "line", Steps: []workflow.Step{{Name: "back", Workflow: "checkout", Pivot: true}}}}})
	sc.Advance(time.Hour)
	sc.waits("running", workflow.WaitsParked, "lines")
	sc.prints("cycle: checkout → line → checkout", "runs", "show", "1")
}

// The lost database has completed the tree, and the backup has the child at either side of its start.
func TestRestoredTreeIsDecidedAsOne(t *testing.T) {
	for _, paused := range []string{"charge", "line", "reserve"} {
		for act, want := range map[string]string{"continue": "completed", "cancel": "cancelled"} {
			t.Run(paused+" "+act, func(t *testing.T) {
				if paused != "charge" {
					testrun.Slow(t, "backups and restores")
				}
				t.Parallel()
				s := withChild()
				s.others = hasLookup + "\n" + honoursNoKeys
				sc := newScene(t, s)
				sc.command("targets", "pause", paused)
				sc.begin()
				sc.command("targets", "resume", paused)
				file := sc.backup()
				sc.Advance(2 * time.Hour)
				sc.restore(file, s)
				sc.do("restore", "--caught-up")
				sc.Advance(time.Hour)
				sc.hasRuns(1, "waits_for <> ''")
				sc.do("runs", act, "1")
				sc.Advance(day)
				sc.operate()
				sc.waits(want, "", "")
				sc.got(map[string]string{"cancel": "recall void"}[act])
			})
		}
	}
}

func TestChildThatSleepsThroughARestoreEndsItsParentsDoubt(t *testing.T) {
	testrun.Slow(t, "a backup and a restore")
	t.Parallel()
	s := withChild()
	s.children[0].Steps[1].Delay = "30d"
	s.steps = append(s.steps, workflow.Step{Name: "fee", Effect: "charge", After: []string{"lines"}})
	sc := newScene(t, s)
	sc.begin()
	sc.restore(sc.backup(), s)
	sc.do("restore", "--caught-up")
	sc.do("runs", "continue", sc.id("line"))
	sc.Advance(31 * day)
	sc.ends("completed", "charge reserve ship charge")
}

func TestTreeIsPrunedAsOne(t *testing.T) {
	t.Parallel()
	s := withChild()
	s.steps = append(s.steps, workflow.Step{Name: "fee", Effect: "charge", After: []string{"lines"}, Delay: "40d"})
	sc := newScene(t, s)
	sc.begin()
	for _, left := range []int{2, 0} {
		sc.Advance(45 * day)
		sc.prints("4 effects", "receipt", "cart-run")
		sc.pruneMonth()
		sc.hasRuns(left, "true")
	}
	if len(sc.Tickets("")) > 0 {
		t.Errorf("these stay: %+v", sc.Tickets(""))
	}
}

func TestChildsSignalBeatsItsParentsDeadline(t *testing.T) {
	t.Parallel()
	s := withChild()
	s.deadline = "2h"
	s.children[0].Steps[0] = workflow.Step{Name: "reserve", Signal: "payment"}
	sc := newScene(t, s)
	sc.begin()
	sc.Signal(childKey, "payment", "")
	sc.Stop()
	sc.Advance(day)
	sc.Start(sc.options(s))
	sc.Advance(day)
	sc.ends("completed", "charge ship")
	sc.prints("done: its signals", "receipt", "signals")
}

func TestRestoredChildWithASignalIsNotCompensatedOnAGuess(t *testing.T) {
	testrun.Slow(t, "a backup and a restore")
	t.Parallel()
	s := withChild()
	s.children[0].Steps[1] = workflow.Step{Name: "paid", Signal: "payment", After: []string{"reserve"}}
	sc := newScene(t, s)
	sc.begin()
	sc.restore(sc.backup(), s)
	sc.act(cancel)
	sc.Signal(childKey, "payment", "")
	sc.do("restore", "--caught-up")
	sc.Advance(time.Hour)
	sc.waits("rolling_back", workflow.WaitsChildFailed, "lines")
	sc.got("")
}

func TestChildIsRemovedAndChangedInMidRun(t *testing.T) {
	t.Parallel()
	s := setup{steps: []workflow.Step{{Name: "lines", Workflow: "line", Delay: "1h"}}, children: []workflow.Definition{
		{Name: "line", Again: "if .input.total? then {} else null end", Steps: []workflow.Step{{Name: "ship", Effect: "ship", Delay: "1h"}}}}}
	sc := newScene(t, s)
	sc.begin()
	sc.deploy(setup{})
	sc.Advance(day)
	sc.waits("running", workflow.WaitsNoEffect, "lines")
	sc.deploy(s)
	sc.Drain()
	sc.deploy(withChild()) // the run's step could not compensate this line
	sc.Advance(day)
	sc.ends("completed", "ship ship")
}
