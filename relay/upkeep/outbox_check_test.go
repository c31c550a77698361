package upkeep

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"comanda/schema/health"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
)

// An index loses its tickets under a running process. That is a fault for as long as it can't be rebuilt, and a warning
// afterwards.
func TestHiddenTicketsAreTold(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := openRemote(t, "other")
		put(t, db, 3)
		w := &Watchdog{DB: db, OutboxCheck: NewOutboxCheck(db, slog.New(slog.DiscardHandler))}
		go w.OutboxCheck.Run(t.Context())
		want := func(after time.Duration, want string) {
			t.Helper()
			time.Sleep(after)
			synctest.Wait()
			got := ""
			for _, problem := range w.Problems() {
				if problem.Level >= health.Fault {
					got += "wrong: "
				}
				got += problem.Cause()
			}
			if got != want {
				t.Fatalf("%q, want %q", got, want)
			}
		}
		want(outboxCheckEvery, "")
		if !db.OnServer() { // only a file's indexes are compared with the table
			outside(t, db, `DROP INDEX outbox_pending; CREATE INDEX outbox_pending ON outbox (effect_type, due_at, id) WHERE status = 'none';
			PRAGMA writable_schema = ON; UPDATE sqlite_schema SET sql = replace(sql, 'none', 'pending') WHERE name = 'outbox_pending';
			CREATE TRIGGER own BEFORE INSERT ON operator_log BEGIN SELECT json('no rebuild'); END`)
			want(outboxCheckEvery, "wrong: tickets hidden")
			outside(t, db, `DROP TRIGGER own`)
			want(outboxCheckEvery, "index rebuilt")
			want(rebuiltWarnsFor, "")
		}
		outside(t, db, pgtest.Trigger("own", `BEFORE UPDATE ON outbox`, `OLD.id = 1`, pgtest.Refuse("no")))
		if c, err := db.Claim(t.Context(), outbox.ClaimRequest{Limit: 9, Lease: time.Minute, Holder: "h"}); err != nil || len(c.Tickets) != 2 {
			t.Errorf("%+v, %v", c, err)
		}
		want(outboxCheckEvery, "wrong: tickets unwritable")
	})
}
