package outbox_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
)

// requests are n like rows of attempts, with their age on each clock.
type requests struct {
	n              int
	target, boot   string
	byBoot, byWall time.Duration
}

func TestRecentRequests(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	const (
		s, day     = time.Second, 24 * time.Hour
		within, up = 10 * s, 8 * s
		most       = 2
	)
	now := time.Now()
	ours := requests{1, "mail", "this", 3 * s, 3 * s}
	for name, c := range map[string]struct {
		boot string
		rows []requests // oldest first
		want []time.Duration
	}{
		"the newest count":          {"this", []requests{ours, ours, {1, "mail", "this", s, s}}, []time.Duration{s, 3 * s}},
		"too old":                   {"this", []requests{{1, "mail", "this", within, within}}, nil},
		"behind another target's":   {"this", []requests{ours, {250, "hook", "this", s, s}}, []time.Duration{3 * s}},
		"behind too many to read":   {"this", []requests{ours, {10_000, "hook", "this", s, s}}, []time.Duration{s, s}},
		"old rows end the read":     {"this", []requests{ours, {100, "hook", "this", within, within}}, nil},
		"notes do not end the read": {"", []requests{ours, {100, "", "", 0, day}}, []time.Duration{3 * s}},
		"the clock was set ahead":   {"this", []requests{{1, "mail", "this", s, day}}, []time.Duration{s}},
		"the clock was set back":    {"this", []requests{{1, "mail", "this", s, -day}}, []time.Duration{s}},
		"an earlier boot":           {"this", []requests{{1, "mail", "earlier", 0, day}}, []time.Duration{up}},
		"only a wrong wall clock":   {"", []requests{{1, "mail", "", 0, -day}}, []time.Duration{0}},
	} {
		t.Run(name, func(t *testing.T) {
			m := outboxtest.Machine{Wall: now, Boot: c.boot, BootMS: up.Milliseconds()}
			db := open(t, migratedPath(t), m.Options())
			fill := `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('a', 'mail', '{}', 'mail:a');`
			for _, r := range c.rows {
				fill += fmt.Sprintf(`WITH RECURSIVE counted(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM counted WHERE i < %d)
					INSERT INTO attempts (ticket_id, claim_token, number, target, boot, boot_ms, begun_at) SELECT 1, 'token', 1, '%s', '%s', %d, %d FROM counted;`,
					r.n, r.target, r.boot, (up - r.byBoot).Milliseconds(), now.Add(-r.byWall).UnixMilli())
			}
			mustExec(t, raw(t, db.Path()), fill)

			got := view(t, db, func(tx *outbox.Tx) ([]time.Duration, error) { return tx.RecentRequests("mail", within, most) })
			if !slices.Equal(got, c.want) {
				t.Errorf("got %v, want %v", got, c.want)
			}
		})
	}
}
