package store

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"comanda/store/outbox"
	"comanda/store/views"
)

// A clock that is set, by a year, from 1970, or back by two hours, ends no wait and lengthens none: due tickets stay due,
// waiting ones keep their wait, and the log says where the times changed.
func TestWaitsOutlastAClockThatIsSet(t *testing.T) {
	const year = 365 * 24 * time.Hour
	now := time.Date(2027, 6, 1, 12, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		from time.Time
		step time.Duration
		says string
	}{
		{time.Unix(40, 0), now.Sub(time.Unix(40, 0)), "forward by 20970 days"}, {now, year, "forward by 365 days"}, {now, -year, "back by 365 days"},
		{now, -2 * time.Hour, "back by 2h0m0s"}, {now, 90 * time.Second, "forward by 1m30s"},
	} {
		t.Run(c.says, func(t *testing.T) {
			m := &machine{Wall: c.from, Boot: "boot 1", BootMS: 40_000}
			db := open(t, migratedPath(t), m.Options())
			markRefund(t, db)
			put(t, db, outbox.TicketInventorySync, 50)
			waitAll(t, db, 6*time.Hour)
			due := put(t, db, outbox.TicketInventorySync, 3)
			waitAll(t, db, time.Second)
			m.Pass(2 * time.Second) // over before the step
			update(t, db, func(tx *outbox.Tx) error {
				return tx.HoldTarget(outbox.LedgerRefund, (5 * time.Hour).Milliseconds())
			})
			put(t, db, outbox.TicketIssueRefund, 1)
			claimed := func(target string) int {
				t.Helper()
				r := outbox.ClaimRequest{Limit: 100, Scope: scopeOf(t, db, target), TargetOf: targetOf}
				dueNow := view(t, db, func(tx *outbox.Tx) (outbox.Outlook, error) { return tx.Outlook(r.Scope, targetOf) }).Due
				n := len(claim(t, db, r).Tickets)
				if dueNow != (n > 0) {
					t.Errorf("a look says due=%t, the claim found %d", dueNow, n)
				}
				return n
			}
			m.Wall = m.Wall.Add(c.step)
			if n := claimed(outbox.LedgerRefund); n != 0 {
				t.Errorf("a hold was over with the step")
			}
			wantIDs(t, "due after the step", claim(t, db, outbox.ClaimRequest{Limit: 100, TargetOf: targetOf}).Tickets, due...)
			m.Pass(5*time.Hour - time.Minute)
			if n := claimed("") + claimed(outbox.LedgerRefund); n != 0 {
				t.Errorf("%d claimed before their time", n)
			}
			m.Pass(time.Minute)
			if n := claimed(outbox.LedgerRefund); n != 1 {
				t.Errorf("%d claimed when the hold was over", n)
			}
			m.Pass(time.Hour)
			if n := claimed(""); n != 50 {
				t.Errorf("%d claimed when the wait was over, want 50", n)
			}
			says := text(t, db, `SELECT string_agg(detail, ',') FROM operator_log WHERE who = 'clock'`)
			if !strings.HasPrefix(says, c.says+"; ") || strings.Contains(says, ",") {
				t.Errorf("the log says %q", says)
			}
		})
	}
}

// Two processes see the same step, and the waits follow it once.
func TestStepIsFollowedOnce(t *testing.T) {
	m := newMachine()
	path := migratedPath(t)
	db, other := open(t, path, m.Options()), open(t, path, m.Options())
	put(t, db, outbox.TicketInventorySync, 1)
	waitAll(t, db, time.Hour)
	m.Wall = m.Wall.Add(-3 * time.Hour)
	claim(t, db, outbox.ClaimRequest{})
	claim(t, other, outbox.ClaimRequest{})
	claim(t, db, outbox.ClaimRequest{})
	wantNumber(t, db, 1, `SELECT count(*) FROM operator_log WHERE who = 'clock'`)
	wantNumber(t, db, m.Wall.Add(time.Hour).UnixMilli(), `SELECT due_at FROM outbox`)
}

// After a reboot the clock's steps are unknown: waits follow the wall clock, for a day at most.
func TestWaitsAfterABoot(t *testing.T) {
	m := newMachine()
	db := open(t, migratedPath(t), m.Options())
	ids := put(t, db, outbox.TicketInventorySync, 1)
	waitAll(t, db, time.Hour)
	m.Boot, m.BootMS = "boot 2", 0
	m.Wall = m.Wall.Add(-12 * time.Hour)
	wantIDs(t, "set back in between", claim(t, db, outbox.ClaimRequest{}).Tickets)
	m.Pass(13*time.Hour + time.Second)
	wantIDs(t, "after that", claim(t, db, outbox.ClaimRequest{}).Tickets, ids...)
	wantNumber(t, db, 0, `SELECT count(*) FROM operator_log WHERE who = 'clock'`)
	mustExec(t, raw(t, db.Path()), `UPDATE outbox SET status = 'pending', claim_token = NULL, lease_holder = NULL, lease_ms = NULL, due_at = 9223372036854775807`)
	m.Wall = m.Wall.Add(time.Hour)
	wantIDs(t, "what no clock can have meant is no obstacle to the step", claim(t, db, outbox.ClaimRequest{}).Tickets, ids...)
}

// A clock that goes back between any two things changes nothing in their order.
func TestStoryUnderAClockThatGoesBack(t *testing.T) {
	m := newMachine()
	opt := m.Options()
	opt.Now = func() time.Time { m.Wall = m.Wall.Add(-time.Hour); return m.Wall }
	db := open(t, migratedPath(t), opt)
	ids := put(t, db, outbox.TicketIssueRefund, 3)
	waitAll(t, db, 0)
	order := text(t, db, `SELECT aggregate_id FROM outbox WHERE id = $1`, ids[0])
	c := claim(t, db, outbox.ClaimRequest{Limit: 100})
	wantIDs(t, "claimed", c.Tickets, ids...)
	settleAll(t, db, c, c.Tickets...)
	s := view(t, db, func(tx *outbox.Tx) (views.Story, error) { return views.In(tx).Story(order) })
	var kinds []string
	for i, moment := range s.Timeline {
		kinds = append(kinds, moment.Kind)
		if i > 0 && (moment.Seq < s.Timeline[i-1].Seq || moment.At > s.Timeline[i-1].At) {
			t.Errorf("%+v comes after %+v", moment, s.Timeline[i-1])
		}
	}
	if got := strings.Join(kinds, " "); got != "ticket attempt claimed effect ledger done" {
		t.Errorf("the story is %s", got)
	}
}

// text is number for an answer that is text.
func text(t testing.TB, db *DB, query string, args ...any) string {
	t.Helper()
	return view(t, db, func(tx *outbox.Tx) (s string, err error) {
		_, err = findIn(tx, query, args, &s)
		return s, err
	})
}

// A wait that begins after a step, and before the next claim, is not shifted by it.
func TestClockSetDuringASend(t *testing.T) {
	m := &machine{Wall: time.Date(2027, 6, 1, 12, 0, 0, 0, time.UTC), Boot: "boot 1", BootMS: 40_000}
	db := open(t, migratedPath(t), m.Options())
	markRefund(t, db)
	id := put(t, db, outbox.TicketInventorySync, 1)[0]
	c := claim(t, db, outbox.ClaimRequest{Limit: 1})
	for column, wait := range map[string]func(*outbox.Tx) error{
		"max(due_at) FROM outbox": func(tx *outbox.Tx) error {
			_, err := tx.Requeue(c.Token, id, outbox.Requeue{WaitMS: 60_000})
			return err
		},
		"max(hold_until) FROM targets": func(tx *outbox.Tx) error { return tx.HoldTarget(outbox.LedgerRefund, 60_000) },
		"max(probe_at) FROM targets":   func(tx *outbox.Tx) error { return tx.ProbeIn(outbox.LedgerRefund, time.Minute) },
	} {
		m.Wall = m.Wall.Add(time.Hour)
		update(t, db, wait)
		update(t, db, func(tx *outbox.Tx) error { return outbox.FollowClock(tx) })
		if got, want := text(t, db, "SELECT '' || "+column), fmt.Sprint(m.Wall.Add(time.Minute).UnixMilli()); got != want {
			t.Errorf("%s is %s, want %s", column, got, want)
		}
	}
}
