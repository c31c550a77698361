package store

import (
	"strings"
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
	"comanda/store/runs"
)

func TestFailoverHoldsARunThatMayHaveBranched(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	primary := pgtest.Server(t)
	url := ownedDatabase(t, primary)
	escrow := workflow.Definition{Name: "flow", Deadline: "2h", Steps: []workflow.Step{
		{Name: "delivered", Signal: "delivered", Timeout: "1h"},
		{Name: "pay", Effect: "ship", After: []string{"delivered"}},
	}}
	f := flow{T: t, db: open(t, url, db.Options{})}
	f.compiled, _ = workflow.Compile(escrow)
	update(t, f.db, func(tx *outbox.Tx) error { return runs.In(tx).SetWorkflows([]workflow.Definition{escrow}, "test") })
	start := func(key string) int64 {
		f.add("flow", key, "{}")
		f.start()
		f.planAll()
		return f.id
	}
	overdue := start("overdue")
	asClient(t, url, `UPDATE run_timers SET due_at = length_ms WHERE step <> ''`)
	inTime := start("in time")

	standby := pgtest.Standby(t, primary, pglab.Async)
	noError(t, f.db.Close())
	noError(t, primary.Await(t.Context(), `SELECT flush_lsn >= pg_current_wal_flush_lsn() FROM pg_stat_replication`))
	primary.Kill()
	noError(t, standby.Promote(t.Context()))
	f.db = open(t, strings.Replace(url, primary.Addr(), standby.Addr(), 1), db.Options{MustExist: true, BusyTimeout: 2 * time.Second})
	startedAgain := start("again")
	escrow.Steps[0].Optional, escrow.Steps[1].When = true, ".errors.delivered == null"
	requireBranched(t, f.db, map[int64]bool{overdue: true, inTime: false, startedAgain: false})

	// The lost database may have had this deploy, and may have refreshed the runs.
	update(t, f.db, func(tx *outbox.Tx) error { return runs.In(tx).SetWorkflows([]workflow.Definition{escrow}, "test") })
	f.compiled, _ = workflow.Compile(escrow)
	requireBranched(t, f.db, map[int64]bool{inTime: true, startedAgain: true, start("after the deploy"): true})
}

func requireBranched(t *testing.T, database *DB, wanted map[int64]bool) {
	t.Helper()
	for id, want := range wanted {
		r := view(t, database, func(tx *outbox.Tx) (runs.Run, error) { return runs.In(tx).Run(id) })
		waits := r.WaitsFor == workflow.WaitsRestored
		if waits != want || r.MayHaveBranched != want {
			t.Errorf("the run %q waits for %q, and may have branched: %v", r.Key, r.WaitsFor, r.MayHaveBranched)
		}
	}
}
