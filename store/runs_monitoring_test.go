package store

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/views"
)

func TestSignalsWithoutRun(t *testing.T) {
	f := waitingFlow(t)
	f.add("flow", "unstarted", `{}`)
	f.add("flow", "discarded", `{}`)
	f.exec(`UPDATE outbox SET status = 'discarded', processed_at = 1 WHERE idempotency_key = 'discarded'`)
	f.add("pack", "no-workflow", `{}`)
	signal := func(key, run string) { f.add("comanda.signal", key, fmt.Sprintf(`{"run":%q,"signal":"payment"}`, run)) }
	for _, run := range []string{"flow:1", "unstarted", "discarded", "no-workflow", "misspelled"} {
		signal("to "+run, run)
	}
	signal("second", "misspelled")
	f.add("comanda.signal", "malformed", `{"run":"other"}`)
	f.add("comanda.cancel", "cancellation", `{"run":"other"}`)
	f.dispatch(f.claimSignals())
	want := func(want runs.SignalsWithoutRun) {
		t.Helper()
		if got := view(t, f.db, func(tx *outbox.Tx) (runs.SignalsWithoutRun, error) { return runs.In(tx).CountSignalsWithoutRun() }); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
	f.exec(`UPDATE outbox SET status = 'pending', processed_at = NULL WHERE idempotency_key = 'second'`) // retried, and not dispatched yet
	want(runs.SignalsWithoutRun{N: 3})

	f.exec(`UPDATE outbox SET created_at = created_at - 300000 WHERE idempotency_key = 'to misspelled'`)
	want(runs.SignalsWithoutRun{N: 3, Overdue: 1})

	f.add("flow", "misspelled", `{}`)
	want(runs.SignalsWithoutRun{N: 2})
}

func TestOldestRunAges(t *testing.T) {
	f := waitingFlow(t)
	for i, key := range []string{"flow:2", "flow:3"} {
		f.add("flow", key, `{}`)
		f.start()
		f.exec(fmt.Sprintf(`UPDATE runs SET started_at = started_at - %d * 86400000 WHERE id = %d`, i+1, f.id))
	}
	f.exec(fmt.Sprintf(`UPDATE runs SET state = 'completed', ended_at = 1 WHERE id = %d`, f.id))
	age := view(t, f.db, func(tx *outbox.Tx) (map[string]time.Duration, error) { return runs.In(tx).OldestRunAges() })["flow"]
	if age.Truncate(24*time.Hour) != 24*time.Hour {
		t.Errorf("the oldest unfinished run has the age %v, want a day", age)
	}
}

func TestMonitoringReadsNoEndedRun(t *testing.T) {
	pgtest.FileOnly(t, "SQLite's plans")
	f := waitingFlow(t)
	fillDone(t, f.db, 500)
	f.exec(`INSERT INTO runs (id, workflow, digest, state, started_at, ended_at)
		SELECT id, 'flow', '', 'completed', 1, 1 FROM outbox WHERE id NOT IN (SELECT id FROM runs)`)
	f.exec(`ANALYZE`) // the statistics then say that a state has many runs
	db := open(t, f.db.Path(), db.Options{})
	for name, index := range map[string]string{
		"runs.sqlSignalsWithoutRun": "INDEX outbox_pending (effect_type=?)",
		"runs.sqlOldestUnfinished":  "INDEX runs_by_state (state=?)",
	} {
		got := plan(t, db, sqlText(name))
		if !strings.Contains(got, index) || strings.Contains(got, "SCAN") {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestWaitingRunsNameTheirWorkflowOnce(t *testing.T) {
	f := startFlow(t, `"no array"`)
	f.planAll()
	f.add("flow", "flow:2", `{}`)
	f.start()
	f.exec(fmt.Sprintf(`UPDATE runs SET waits_for = 'stalled' WHERE id = %d`, f.id))
	f.add("flow", "flow:3", `{}`)
	f.start()
	f.exec(fmt.Sprintf(`UPDATE runs SET waits_for = 'uncompensated' WHERE id = %d`, f.id))
	conditions := view(t, f.db, func(tx *outbox.Tx) ([]views.Condition, error) { return views.In(tx).Conditions() })
	var alert views.Alert
	update(t, f.db, func(tx *outbox.Tx) (err error) {
		alert, _, err = views.In(tx).RaiseAlert(conditions[0])
		return err
	})
	if alert.Cause != "runs wait for a person" || strings.Join(alert.NewSubjects(), ", ") != "flow, flow (steps stay done)" {
		t.Errorf("the alert %q is new for %q", alert.Cause, alert.NewSubjects())
	}
}
