package workflows

import (
	"strings"
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/lab/testrun"
)

func TestQueuedRunKeepsItsSignalAndItsDeadline(t *testing.T) {
	t.Parallel()
	steps := []workflow.Step{{Name: "payment", Signal: "payment"}, {Name: "ship", Effect: "ship", After: []string{"payment"}}}
	sc := newScene(t, setup{steps: steps, maxRuns: 1, deadline: "1h"})
	sc.Add(runTicket("first", "{}"))
	sc.Add(runTicket("second", "{}"))
	sc.begin()
	sc.pay("bank-1")
	sc.Advance(90 * time.Minute)
	sc.Require("first", "cancelled")
	sc.hasRuns(1, "queued = 1")
	sc.Advance(time.Hour)
	sc.ends("completed", "ship")
}

func TestLimitedParentAwaitsLimitedChildren(t *testing.T) {
	t.Parallel()
	s := withChild()
	s.maxRuns = 2
	s.steps[1].Each = "[{}, {}]"
	s.children[0].MaxRuns = 1
	sc := newScene(t, s)
	sc.begin()
	sc.startBehind("second")
	sc.startBehind("third")
	sc.did("charge reserve charge")
	sc.do("runs", "cancel", "--key", "second", "--yes")
	sc.Advance(day)
	sc.ends("completed", "charge reserve charge void charge ship reserve ship reserve ship reserve ship")
}

func TestLimitedRunCanBeOvertaken(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	with := func(payload string) setup {
		s := withShipment(payload)
		s.maxRuns = 2
		return s
	}
	sc := newScene(t, with(`if .input == "second" then {} else error("typo") end`))
	sc.will("ship", refuses)
	sc.begin()
	sc.startBehind("second")
	sc.Require("second", "rolled_back")
	sc.deploy(with("{}"))
	sc.prints("1 run left out, since its aggregate has a later run", "runs", "refresh", "--state", "running")
	sc.prints("later_run", "runs", "rerun", "--state", "rolled_back", "--json")
}

func TestForgetClearsTheLimitValue(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	sc := newScene(t, setup{maxRuns: 1, maxRunsBy: ".input.email"})
	sc.Add(runTicket("run", `{"customer_id":"CUS-7","email":"ana@shop.example"}`))
	sc.Drain()
	sc.hasRuns(1, "limit_value = 'ana@shop.example'")
	sc.command("forget", "CUS-7", "--yes")
	stored := sc.command("sql", `SELECT * FROM runs`)
	if strings.Contains(stored, "ana@") {
		t.Errorf("the file has %s", stored)
	}
}

func TestRunThatWasQueuedInTheBackupIsInDoubt(t *testing.T) {
	testrun.Slow(t, "a backup and a restore")
	t.Parallel()
	s := setup{maxRuns: 1, steps: []workflow.Step{{Name: "charge", Effect: "charge", Delay: "1h"}}}
	sc := newScene(t, s)
	sc.begin()
	sc.startBehind("second")
	backup := sc.backup()
	sc.Advance(day)
	sc.did("charge charge")
	sc.restore(backup, s)
	sc.operate()
	sc.Advance(day)
	sc.hasRuns(1, "idempotency_key = 'second' AND queued = 0 AND waits_for = 'in_doubt'")
	sc.ends("completed", "charge charge")
}
