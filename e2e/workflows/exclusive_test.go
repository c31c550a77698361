package workflows

import (
	"fmt"
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/lab/testrun"
)

func exclusiveCharge(mode string) setup {
	return setup{exclusive: mode, others: honoursNoKeys, steps: []workflow.Step{{Name: "charge", Effect: "charge"}}}
}

func (sc *scene) startBehind(key string) {
	sc.do("runs", "start", "checkout", "--key", key, "--aggregate", "cart-run", "--input", fmt.Sprintf("%q", key))
}

func TestRunInDoubtHoldsItsAggregate(t *testing.T) {
	for mode, want := range map[string][2]string{"queue": {"completed", "completed"}, "skip": {"cancelled", "cancelled"}, "latest": {"cancelled", "completed"}} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			sc := newScene(t, exclusiveCharge("")) // the first run is older than the setting
			sc.will("charge", losesResponse)
			sc.begin()
			s := exclusiveCharge(mode)
			s.deadline = "1h"
			sc.deploy(s)
			sc.startBehind("second")
			sc.startBehind("third")
			sc.Add(runTicket("other", "{}"))
			sc.Advance(day)
			sc.waits("running", workflow.WaitsInDoubt, "charge")
			sc.got("charge charge")
			sc.operate()
			sc.Require("second", want[0])
			sc.Require("third", want[1])
			if mode == "queue" {
				sc.sent("charge", `"third"`)
			} else {
				sc.prints(`"cause": "dropped"`, "runs", "show", "--key", "second", "--json")
			}
		})
	}
}

func TestRunFromBeforeARestoreIsNotDroppedUnseen(t *testing.T) {
	testrun.Slow(t, "a backup and a restore")
	t.Parallel()
	s := exclusiveCharge("skip")
	s.steps[0].Delay = "1h"
	sc := newScene(t, s)
	sc.begin()
	sc.restore(sc.backup(), s)
	sc.startBehind("second")
	sc.Advance(time.Minute)
	sc.hasRuns(1, "queued = 1 AND waits_for = 'restored'")
}

func TestExclusiveParentAwaitsExclusiveChildren(t *testing.T) {
	t.Parallel()
	s := withChild()
	s.exclusive = "queue"
	s.steps[1].Each = "[{}, {}]"
	s.children[0].Exclusive = "queue"
	sc := newScene(t, s)
	sc.begin()
	sc.startBehind("second")
	sc.Advance(day)
	sc.ends("completed", "charge reserve ship reserve ship charge reserve ship reserve ship")
}

func TestOlderRunNeverStartsAfterTheLatest(t *testing.T) {
	t.Parallel()
	sc := newScene(t, exclusiveCharge("latest"))
	older := runTicket("run", "{}")
	older.NotBefore = sc.Now().Add(50 * day)
	sc.Add(older)
	sc.startBehind("newer")
	sc.Advance(40 * day)
	sc.pruneMonth()
	sc.Advance(10 * day)
	sc.ends("cancelled", "charge")
	sc.pruneMonth()
	sc.hasRuns(1, "true")
}
