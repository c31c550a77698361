package store

import (
	"fmt"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/login"
	"comanda/store/outbox"
)

// These tests have two DBs on one PostgreSQL play two machines.

func TestMachinesNoneDiesWhileTheDatabaseIsSilent(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	// A holder is dead after eight missed beats. That is less than the silence below, and more than a busy machine delays a beat.
	url, opt := pgtest.URL(t), db.Options{Heartbeat: 400 * time.Millisecond}
	both := pgtest.Proxy(t, url)
	own := pgtest.Proxy(t, both.URL())
	watcher, worker := open(t, both.URL(), opt), open(t, own.URL(), opt)
	h, err := worker.NewHolder(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	ids := put(t, worker, outbox.TicketIssueRefund, 2)
	claim(t, worker, outbox.ClaimRequest{Holder: h.ID, Lease: time.Hour})
	heir, err := watcher.NewHolder(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	watch := watcher.NewWatch(heir.ID)

	release := both.Hold()
	time.Sleep(4 * time.Second) // longer than a heartbeat's session waits
	release()
	const sqlBeats = `SELECT coalesce(max(beats), 0) FROM heartbeats`
	beats := number(t, watcher, sqlBeats)
	testrun.Await(t, "more beats", func() bool {
		if len(lookForVoid(t, watch))+len(watcher.Wake()) > 0 {
			t.Fatal("a living holder was found dead")
		}
		return number(t, watcher, sqlBeats) > beats+3
	})

	release = own.Hold()
	testrun.Await(t, "the watcher to be woken", func() bool { return len(watcher.Wake()) > 0 })
	wantIDs(t, "taken over", takeOver(t, watcher, watch, lookForVoid(t, watch)).Tickets, ids...)
	release()
	testrun.Await(t, "the heartbeat to come back", func() bool { return outbox.HolderLives(watcher.DB, h.ID) })
}

// setServerClock puts the database's clock ahead of the true time.
func setServerClock(t *testing.T, url string, by time.Duration) {
	t.Helper()
	const text = `CREATE OR REPLACE FUNCTION now_ms() RETURNS bigint RETURN (extract(epoch FROM clock_timestamp()) * 1000)::bigint + %d`
	if _, err := pglab.Ask(t.Context(), url, fmt.Sprintf(text, by.Milliseconds())); err != nil {
		t.Fatal(err)
	}
}

// beginUnknownSend returns a function that reads the ticket's past.
func beginUnknownSend(t *testing.T, db *DB) func(*DB) outbox.Past {
	markRefund(t, db)
	put(t, db, outbox.TicketIssueRefund, 1)
	c := claim(t, db, outbox.ClaimRequest{Limit: 1, Scope: scopeOf(t, db, outbox.LedgerRefund), TargetOf: targetOf})
	begin(t, db, outbox.Begin{Ticket: c.Tickets[0].ID, Token: c.Token, Kind: "send", Target: outbox.LedgerRefund, Address: gate, Timeout: 600_000, Request: outbox.Request{Key: "k", Body: []byte("{}")}})
	return func(db *DB) (p outbox.Past) {
		update(t, db, func(tx *outbox.Tx) (err error) {
			p, err = tx.Past(c.Tickets[0], outbox.LedgerRefund, gate)
			return err
		})
		return p
	}
}

func TestMachinesShareOneClock(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	url, readsOnce := pgtest.URL(t), db.Options{Heartbeat: time.Hour}
	behind := open(t, url, readsOnce)
	setServerClock(t, url, time.Second) // a few milliseconds would pass before the next statement
	ahead := open(t, url, readsOnce)
	sentAt := ahead.Now()
	p := beginUnknownSend(t, ahead)(behind)
	const roundingMS = 10
	oldest := max(0, behind.Now().Sub(sentAt).Milliseconds()+roundingMS) // 0 unless the test was held up for that second
	isAgeRight := p.Age == outbox.AgeProven && p.FirstMS >= 0 && p.LastMS >= 0 && p.LastMS <= oldest
	if p.Unknown != 1 || !isAgeRight {
		t.Errorf("the other machine's send: %+v", p)
	}

	update(t, ahead, func(tx *outbox.Tx) error {
		return login.In(tx).SetAccount("admin", "operate", "$argon2id$", "test")
	})
	debts := []login.LoginDebt{{Kind: "account", Subject: "admin", Cost: time.Hour, Limit: 3 * time.Hour}}
	var wait time.Duration
	var sessions []login.Session
	charge := func(tx *outbox.Tx) (err error) { wait, err = login.In(tx).ChargeLogin(debts, "test"); return err }
	turns := []*DB{ahead, behind, ahead, behind}
	for i, db := range turns {
		update(t, db, func(tx *outbox.Tx) (err error) {
			if _, err = login.In(tx).BeginSession(login.NewSession{Secret: [32]byte{byte(i)}, Account: "admin", Password: "$argon2id$", Who: "test"}); err == nil {
				sessions, err = login.In(tx).Sessions()
			}
			return err
		})
		update(t, db, charge)
		if len(sessions) != i+1 || (wait > 50*time.Minute) != (i == 3) {
			t.Errorf("login %d: %d sessions, wait %s", i+1, len(sessions), wait)
		}
	}
	owed, turn := wait, 0
	testrun.Await(t, "the debt to shrink", func() bool {
		turn++
		update(t, turns[turn%2], charge)
		return wait < owed-1500*time.Millisecond
	})
}

// After a jump no age is proven and no grace counts as over, on any machine. Timers don't notice it.
func TestMachinesClockJumps(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	for _, c := range []struct {
		by      time.Duration
		watched bool
	}{{48 * time.Hour, true}, {-48 * time.Hour, true}, {-48 * time.Hour, false}} {
		url := pgtest.URL(t)
		late := open(t, url, db.Options{Heartbeat: time.Hour})
		past := beginUnknownSend(t, late)
		name, _ := late.AgeClock()
		boot, up := late.Boot()
		if !c.watched {
			setServerClock(t, url, c.by)
		}
		watcher := open(t, url, db.Options{Heartbeat: 50 * time.Millisecond})
		setServerClock(t, url, c.by)
		testrun.Await(t, "a new name", func() bool { now, _ := watcher.AgeClock(); return now != name })
		for _, db := range []*DB{watcher, late} {
			if p := past(db); p.Age != outbox.AgeUnproven || p.LastMS != 0 {
				t.Errorf("%+v: %+v", c, p)
			}
			if off := time.Until(db.Options().Now()) - c.by; off.Abs() > time.Hour {
				t.Errorf("%+v: the time is off by %s", c, off)
			}
			if now, ms := db.Boot(); now != boot || ms < up {
				t.Errorf("%+v: the timers' clock has jumped too", c)
			}
		}
	}
}
