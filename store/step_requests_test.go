package store

import (
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/prune"
	"comanda/store/retain"
)

func TestStepKeepsAllButItsRequest(t *testing.T) {
	f := newFlow(t, workflow.Definition{Name: "flow", Steps: []workflow.Step{
		{Name: "pack", Effect: "pack"}, {Name: "paid", Signal: "payment", After: []string{"pack"}}}})
	for _, key := range []string{"ended", "waiting", "child", "in doubt"} {
		f.complete(key, `{"id":1}`, `{}`)
	}
	run := func(key string) string { return `(SELECT id FROM outbox WHERE idempotency_key = '` + key + `')` }
	update(t, f.db, func(tx *outbox.Tx) error {
		for _, text := range []string{
			`UPDATE outbox SET wire_key = idempotency_key, wire_body = CAST(payload AS /*SQLite*/ BLOB /*PostgreSQL bytea*/), wire_head = '{"method":"POST","for":"x"}'
				WHERE effect_type = 'pack'`,
			`INSERT INTO attempts (ticket_id, claim_token, begun_at, kind) SELECT id, 't', 1, 'send' FROM outbox WHERE effect_type = 'pack'`,
			`UPDATE outbox SET status = 'discarded' WHERE effect_type = 'pack' AND id IN (SELECT ticket_id FROM run_steps WHERE run_id = ` + run("in doubt") + `)`,
			`UPDATE runs SET due = 0`,
			`UPDATE runs SET waits_for = 'uncompensated' WHERE id = ` + run("waiting"),
			`UPDATE runs SET root_id = ` + run("waiting") + ` WHERE id = ` + run("child"),
		} {
			if _, err := execIn(tx, text); err != nil {
				return err
			}
		}
		return nil
	})
	attempts := view(t, f.db, func(tx *outbox.Tx) ([]outbox.Attempt, error) { return tx.Attempts(2) })

	later := open(t, f.db.Path(), db.Options{Now: func() time.Time { return time.Now().AddDate(0, 0, 31) }})
	for _, isDry := range []bool{true, false} {
		job := retain.Pruning{Retention: prune.Retention{BodiesDays: 30, TicketsDays: 400}, TrustClock: true, DryRun: isDry, Seal: sealFinished}
		report, err := later.Retention.Prune(t.Context(), job)
		if err != nil || report.Bodies != 1 || report.Attempts != 0 || report.Tickets != 0 {
			t.Fatalf("dry run %t: %+v (%v)", isDry, report, err)
		}
	}
	wantNumber(t, f.db, 3, `SELECT count(*) FROM outbox WHERE wire_body IS NOT NULL`)
	wantNumber(t, f.db, 1, `SELECT count(*) FROM outbox JOIN run_steps ON ticket_id = id
		WHERE run_id = `+run("ended")+` AND wire_key IS NOT NULL AND wire_body IS NULL AND result = '{"id":1}'`)
	wantNumber(t, f.db, 0, `SELECT count(*) FROM pruned_keys`)
	if left := view(t, f.db, func(tx *outbox.Tx) ([]outbox.Attempt, error) { return tx.Attempts(2) }); len(left) == 0 || len(left) != len(attempts) {
		t.Errorf("%d of %d attempts are left", len(left), len(attempts))
	}
}
