package store

import (
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/doctor"
	"comanda/store/lab/crashdisk"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

const aMonth = 30 * 24 * time.Hour

// scheduledRail is a database whose clock the test moves. It begins at the real time, by which an INSERT is dated.
type scheduledRail struct {
	*testing.T
	db *DB
	m  *machine
}

func newScheduledRail(t *testing.T) scheduledRail {
	m := newMachine()
	m.Wall = time.Now().Truncate(time.Second)
	opt := m.Options()
	opt.Synchronised = func() (bool, error) { return true, nil }
	return scheduledRail{t, open(t, newPath(t), opt), m}
}

func (r scheduledRail) add(kind, key string, in time.Duration) (id int64) {
	update(r, r.db, func(tx *outbox.Tx) error {
		t, _, err := shop.Operator(tx).AddTicket(outbox.NewTicket{AggregateID: key, EffectType: kind, Payload: "{}", Key: key, NotBefore: r.m.Wall.Add(in)}, "test")
		id = t.ID
		return err
	})
	return id
}

func (r scheduledRail) claims(what string, want ...int64) {
	r.Helper()
	c := claim(r, r.db, outbox.ClaimRequest{})
	wantIDs(r, what, c.Tickets, want...)
	settleAll(r.T, r.db, c, c.Tickets...)
}

func (r scheduledRail) outlook() outbox.Outlook {
	return view(r, r.db, func(tx *outbox.Tx) (outbox.Outlook, error) { return tx.Outlook(outbox.LocalEffects(), nil) })
}

func (r scheduledRail) idle() (empty bool) {
	update(r, r.db, func(tx *outbox.Tx) (err error) { empty, err = tx.PassIfEmpty("test"); return err })
	return empty
}

func TestScheduledTicketWaitsForItsTime(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	r := newScheduledRail(t)
	past, soon, far := r.add("mail", "past", -time.Hour), r.add("mail", "soon", time.Hour), r.add("mail", "far", aMonth)
	update(t, r.db, func(tx *outbox.Tx) error {
		_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "far", EffectType: "mail", Payload: "{}", Key: "far", NotBefore: r.m.Wall.Add(time.Minute)},
			outbox.NewTicket{AggregateID: "never", EffectType: "other", Payload: "{}", Key: "never", NotBefore: time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)})
		return err
	})
	mustExec(t, raw(t, r.db.Path()), fmt.Sprintf(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, not_before)
		VALUES ('hand', 'mail', '{}', 'hand', %d)`, r.m.Wall.Add(aMonth).UnixMilli()))
	hand := number(t, r.db, `SELECT id FROM outbox WHERE idempotency_key = 'hand'`)
	r.claims("at once", past)
	if o := r.outlook(); o.Due || o.NextIn != time.Hour || !r.idle() {
		t.Errorf("before the first is due: %+v, idle %t", o, r.idle())
	}
	r.m.Pass(time.Hour - time.Millisecond)
	r.claims("a moment early")
	r.m.Pass(time.Millisecond)
	if !r.outlook().Due || r.idle() {
		t.Error("its time has come, and nothing is due")
	}
	r.claims("after an hour", soon)
	if o := r.outlook(); o.NextIn != outbox.LongestWait {
		t.Errorf("the next is due in %s", o.NextIn)
	}
	r.m.Pass(aMonth)
	r.claims("after a month", far, hand)
	err := r.db.Update(t.Context(), func(tx *outbox.Tx) error {
		_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "x", EffectType: "mail", Payload: "{}", Key: "x", NotBefore: time.UnixMilli(time.Now().Unix())})
		return err
	})
	if !errors.Is(err, db.ErrRefused) {
		t.Errorf("seconds for milliseconds: %v", err)
	}
}

func TestScheduledTimeIsNoBackoff(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	r := newScheduledRail(t)
	failed := put(t, r.db, "mail", 1)[0]
	waitAll(t, r.db, time.Hour)
	id := r.add("mail", "a", 2*time.Hour)
	if r.idle() {
		t.Error("a backoff counts as an empty rail")
	}
	r.m.Wall = r.m.Wall.Add(3 * time.Hour)
	r.claims("after the clock was set past its time", id)
	id = r.add("mail", "b", time.Hour)
	r.m.Wall, r.m.Boot = r.m.Wall.Add(-aMonth), "boot 2"
	r.claims("after a boot with a clock that is behind", failed)

	refund := r.add(outbox.TicketIssueRefund, "refund:c", time.Hour)
	mustExec(t, raw(t, r.db.Path()), `UPDATE outbox SET detail = 'it has waited for a question'`)
	update(t, r.db, func(tx *outbox.Tx) error { return tx.ResumeTarget(outbox.LedgerRefund, "test") })
	r.claims("after its target was resumed")
	for _, limit := range []outbox.Scope{outbox.LocalEffects(), outbox.LocalEffects().Serving(func(string) bool { return true })} {
		r.m.Wall, r.m.Boot = r.m.Wall.Add(-aMonth), r.m.Boot+"'"
		wantIDs(t, "far ahead", claim(t, r.db, outbox.ClaimRequest{Scope: limit}).Tickets)
	}
	update(t, r.db, func(tx *outbox.Tx) error {
		_, err := shop.Operator(tx).Act(refund, operator.TicketAction{Do: outbox.ActRetry})
		return err
	})
	r.claims("sent now", refund)
	update(t, r.db, func(tx *outbox.Tx) error {
		_, err := shop.Operator(tx).Act(id, operator.TicketAction{Do: outbox.ActDiscard, Reason: "no"})
		return err
	})
	r.m.Pass(12 * aMonth)
	r.claims("discarded")
}

func TestScheduledTicketIsMovedByAnUpdateAndKeepsItsTurn(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	r := newScheduledRail(t)
	first, second := r.add("mail", "a", time.Hour), r.add("mail", "b", time.Hour)
	update(t, r.db, func(tx *outbox.Tx) error { return outbox.ComesAfter(tx, "b", []int64{first}) })
	mustExec(t, raw(t, r.db.Path()), fmt.Sprintf(`UPDATE outbox SET not_before = %d WHERE id = %d`, r.m.Wall.Add(aMonth).UnixMilli(), first))
	r.m.Pass(2 * time.Hour)
	r.claims("at the old time")
	r.m.Pass(aMonth)
	r.claims("at the new time", first)
	r.claims("in its turn", second)
}

func TestScheduledTicketIsNoBacklog(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	r := newScheduledRail(t)
	r.add("mail", "a", aMonth)
	want := func(waiting int, oldest time.Duration) {
		t.Helper()
		s, err := r.db.Views.Stats(t.Context())
		noError(t, err)
		m, err := r.db.Views.Metrics(t.Context())
		noError(t, err)
		listed := view(t, r.db, func(tx *outbox.Tx) ([]views.OpenTicket, error) { return views.In(tx).WaitingTickets() })
		chosen := view(t, r.db, func(tx *outbox.Tx) ([]outbox.Ticket, error) {
			return tx.Tickets(outbox.TicketFilter{Status: "pending", Unscheduled: true, Limit: 9})
		})
		got := fmt.Sprint(s.Outbox.Waiting(), len(listed), len(chosen), s.OldestPendingMS, m.OldestPending["mail"])
		if want := fmt.Sprint(waiting, waiting, waiting, oldest.Milliseconds(), oldest.Milliseconds()); got != want {
			t.Errorf("counted, listed, chosen, oldest, and its metric are %s, want %s", got, want)
		}
	}
	r.m.Pass(aMonth - time.Hour)
	want(0, 0)
	if c := doctor.CheckTickets(t.Context(), r.db.Doctor)[0]; c.Level != doctor.LevelOK {
		t.Errorf("the doctor says %+v", c)
	}
	r.m.Pass(time.Hour + time.Minute)
	want(1, time.Minute)
	r.claims("at its time", 1)

	r.add("mail", "b", time.Hour)
	put(t, r.db, "mail", 1)
	waitAll(t, r.db, 3*time.Hour)
	want(1, 0)
	r.m.Pass(2 * time.Hour)
	want(2, 2*time.Hour)
}

// The original can't have sent a ticket whose time had not come, unless a person did so. That is ruled out for no refund,
// and for no effect whose service honours no keys.
func TestScheduledTicketAfterARestore(t *testing.T) {
	r := newScheduledRail(t)
	update(t, r.db, func(tx *outbox.Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{{Name: "mail", URL: gate, KeyTTL: time.Hour}, {Name: "sms", URL: gate}, {Name: outbox.LedgerRefund, URL: gate}}, "test")
		return err
	})
	withoutKeys := r.add("sms", "d", aMonth)
	come, ahead, refund := r.add("mail", "a", time.Hour), r.add("mail", "b", aMonth), r.add(outbox.TicketIssueRefund, "refund:c", aMonth)
	r.m.Pass(2 * time.Hour)
	update(t, r.db, func(tx *outbox.Tx) error { _, err := outbox.BeginEpoch(tx, "restored", 0, "test"); return err })
	r.m.Pass(aMonth)
	for id, want := range map[int64]int64{come: 1, ahead: 0, refund: 1, withoutKeys: 1} {
		update(t, r.db, func(tx *outbox.Tx) error { return tx.PresumeSent(id, false) })
		wantNumber(t, r.db, want, `SELECT count(*) FROM attempts WHERE ticket_id = $1`, id)
	}
}

func TestScheduledTicketTrustsTheOriginalsClock(t *testing.T) {
	const hour = 3_600_000
	for setBack, want := range map[int64]bool{0: false, hour: true} {
		r := newScheduledRail(t)
		ahead := r.add("mail", "b", aMonth)
		update(t, r.db, func(tx *outbox.Tx) error {
			if _, err := tx.MakeReal([]outbox.TargetAddress{{Name: "mail", URL: gate, KeyTTL: time.Hour}}, "test"); err != nil {
				return err
			}
			if _, err := outbox.BeginEpoch(tx, "restored", 0, "test"); err != nil {
				return err
			}
			return outbox.SQL(tx).Do(`UPDATE epochs SET synchronised = 0, parted_at = began_at, parted_boot = boot, parted_boot_ms = boot_ms - $1`, setBack)
		})
		inDoubt := view(t, r.db, func(tx *outbox.Tx) (bool, error) { return outbox.DuePresumed(tx, ahead) })
		if inDoubt != want {
			t.Errorf("with a clock that was set back by %d ms, the ticket is in doubt: %t", setBack, inDoubt)
		}
	}
}

// Neither tickets that wait nor those that fall due together are read by a claim.
func TestManyScheduledTicketsSlowNoClaim(t *testing.T) {
	testrun.Long(t, "100,000 tickets")
	pgtest.FileOnly(t, "its page reads")
	r := newScheduledRail(t)
	pagesRead := func(makeDue func()) int64 {
		disk := newDisk(t)
		opt := r.db.Options()
		opt.VFS = disk.VFS()
		cold := scheduledRail{t, open(t, r.db.Path(), opt), r.m} // new connections have no page in their caches
		defer cold.db.Close()
		var reads atomic.Int64
		disk.Break(func(op crashdisk.Op) crashdisk.Verdict {
			if op.Kind == crashdisk.Read {
				reads.Add(1)
			}
			return crashdisk.Verdict{}
		})
		cold.outlook()
		cold.idle()
		makeDue()
		if !cold.outlook().Due {
			t.Fatal("nothing is due")
		}
		pages := reads.Load()
		c := claim(t, r.db, outbox.ClaimRequest{Limit: 1})
		settleAll(t, r.db, c, c.Tickets...)
		return pages
	}
	n := 0
	one := func() { n++; r.add("mail", fmt.Sprint("now", n), -time.Second) }
	alone := pagesRead(one)
	mustExec(t, raw(t, r.db.Path()), fmt.Sprintf(`WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 100000)
		INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, seq, not_before, due_at) SELECT 'a' || i, 'mail', '{}', 'k' || i, 1, %[1]d, %[1]d FROM n`,
		r.m.Wall.Add(aMonth).UnixMilli()))
	beside := pagesRead(one)
	r.m.Pass(aMonth)
	due := pagesRead(func() {})
	t.Logf("two looks and an idle pass read %d pages alone, %d beside scheduled ones, and %d when all are due", alone, beside, due)
	const deeperTrees = 50 // an index of the tickets has hundreds of pages
	if alone == 0 || max(beside, due) > alone+deeperTrees {
		t.Error("a claim reads the scheduled tickets")
	}
}

func TestAddTicketRefusesABuiltInPrefix(t *testing.T) {
	db := open(t, newPath(t), db.Options{})
	for kind, fits := range map[string]bool{"refund.done": false, "inventory.low": false, "issue_refund.x": false, "app.refund": true, "refunds.done": true} {
		err := db.Update(t.Context(), func(tx *outbox.Tx) error {
			_, _, err := shop.Operator(tx).AddTicket(outbox.NewTicket{AggregateID: "U", EffectType: kind, Payload: "{}", Key: kind}, "test")
			return err
		})
		if (err == nil) != fits {
			t.Errorf("%s: %v", kind, err)
		}
	}
	wantNumber(t, db, 2, `SELECT count(*) FROM outbox`)
}
