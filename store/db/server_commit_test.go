package db

import (
	"bytes"
	"strings"
	"sync"
	"testing"
	"time"

	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

// A write whose COMMIT has no answer takes effect once, and its caller is told so.
func TestServerCommitWithoutAnswer(t *testing.T) {
	url := serverURL(t)
	p := pgtest.Proxy(t, url)
	db := openWithNotes(t, p.URL(), Options{})
	loseAnswer := func() {
		p.CutWhen(func(toServer bool, data []byte) bool { return !toServer && bytes.Contains(data, []byte("COMMIT")) })
	}
	pullCable := func() { // neither end hears of it, and new connections work
		p.SwallowWhen(func(toServer bool, data []byte) bool { return toServer && bytes.Contains(data, []byte("424242")) })
	}
	for _, way := range []struct {
		lost string
		lose func()
		runs int
	}{{"the COMMIT", p.Cut, 2}, {"its answer", loseAnswer, 1}, {"the cable", pullCable, 2}} {
		askServer(t, url, `DELETE FROM notes`)
		runs := 0
		update(t, db, func(tx *Tx) error {
			tx.used, tx.next = true, 424242 // goes out with the COMMIT
			runs++
			if runs == 1 {
				defer way.lose()
			}
			return addNote(tx)
		})
		if n := number(t, db, sqlNotes); n != 1 || runs != way.runs || db.Damage() != nil {
			t.Errorf("%s lost: %d rows after %d runs, damage %v", way.lost, n, runs, db.Damage())
		}
	}
}

func TestServerStaysAwayAfterCommit(t *testing.T) {
	p := pgtest.Proxy(t, serverURL(t))
	db := openWithNotes(t, p.URL(), Options{BusyTimeout: time.Second})
	wantSentence(t, db.Update(t.Context(), func(tx *Tx) error { defer p.Close(); return addNote(tx) }), ErrUnknownOutcome, "check that the server runs")
	wantSentence(t, db.Update(t.Context(), addNote), ErrAway, "check that the server runs")
}

// A cancelled wait leaves a commit visible on the primary alone. Neither it nor a write that has only read it, as that of
// a duplicate does, succeeds before the standby has it.
func TestServerWaitForStandbyCancelled(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	primary := pgtest.Server(t)
	standby := pgtest.Standby(t, primary, pglab.Sync)
	db := openWithNotes(t, primary.URL(standby), Options{BusyTimeout: 2 * time.Second})
	release := standby.Link.Hold()
	cancelled := func(fn func(*Tx) error) error {
		done := updateAside(db, fn)
		testrun.Await(t, "an answer", func() bool {
			askServer(t, primary.URL(), `SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'`)
			return len(done) > 0
		})
		return <-done
	}
	duplicate := func(*Tx) error { return nil }
	wantSentence(t, cancelled(addNote), ErrUnknownOutcome, "synchronous standby")
	wantNumber(t, db, 1, sqlNotes)
	wantSentence(t, cancelled(duplicate), ErrAway, "synchronous standby")
	wantSentence(t, db.Update(t.Context(), duplicate), ErrAway, "synchronous standby")
	release()
	update(t, db, duplicate)

	primary.Kill()
	wantSentence(t, db.Update(t.Context(), addNote), ErrAway, "start the primary, or promote the standby")
	if err := standby.Promote(t.Context()); err != nil {
		t.Fatal(err)
	}
	update(t, db, addNote)
	if err := primary.Start(t.Context()); err != nil { // new sessions must not go back to it
		t.Fatal(err)
	}
	wantNumber(t, db, 2, sqlNotes)
}

// A writer that stands still loses the lock. When it goes on, no statement commits alone, and the whole is run again.
func TestServerWriterStopped(t *testing.T) {
	url := serverURL(t)
	stopped, other := openWithNotes(t, url, Options{}), open(t, url, Options{})
	var once sync.Once
	var others error
	update(t, stopped, func(tx *Tx) error {
		_ = addNote(tx)
		once.Do(func() { others = other.Update(t.Context(), addNote) })
		return addNote(tx)
	})
	if others != nil {
		t.Error(others)
	}
	wantNumber(t, other, 3, sqlNotes)
}

func TestServerHeldByAnotherClient(t *testing.T) {
	url := serverURL(t)
	db := openWithNotes(t, url, Options{BusyTimeout: time.Second})
	for _, holds := range []string{`SELECT next_seq()`, `LOCK notes`} {
		client, runs := holdOpen(t, url, holds), 0
		group := make([]<-chan error, 8)
		db.BetweenWrites(func() {
			for i := range group {
				group[i] = updateAside(db, func(tx *Tx) error { runs++; return addNote(tx) })
			}
			for db.Queued() < len(group) {
				time.Sleep(time.Millisecond)
			}
		})
		for _, done := range group {
			wantSentence(t, <-done, ErrBusy, "pg_stat_activity")
		}
		if runs > 2 {
			t.Errorf("%s: one group waited %d times", holds, runs)
		}
		_ = client.Rollback()
		update(t, db, addNote)
	}
	wantNumber(t, db, 2, sqlNotes)
}

func TestServerDeadlockIsRunAgain(t *testing.T) {
	url := serverURL(t)
	db := openWithNotes(t, url, Options{})
	client := holdOpen(t, url, `SET deadlock_timeout = '1min'; LOCK notes`)
	var first error
	update(t, db, func(tx *Tx) error {
		if first != nil || !tx.waitsForTables {
			return addNote(tx)
		}
		go func() { _, _ = client.Exec(`SELECT next_seq()`); _ = client.Commit() }()
		first = addNote(tx)
		return first
	})
	if first == nil || !strings.Contains(first.Error(), "40P01") {
		t.Errorf("the first run ended with %v", first)
	}
	wantNumber(t, db, 1, sqlNotes)
}

// The session's name stands for its settings, which a pooler may have replaced.
func TestServerSessionOfAnotherClient(t *testing.T) {
	db := open(t, serverURL(t), Options{})
	for _, swap := range []string{`SELECT set_config('comanda.session', 'another', false), set_config('synchronous_commit', 'off', false)`, `DISCARD ALL`} {
		update(t, db, func(*Tx) error { return nil })
		db.BetweenWrites(func() { _, _ = db.writer.sql.ExecContext(t.Context(), swap) })
		var set string
		update(t, db, func(tx *Tx) error { _, err := tx.Find(`SHOW synchronous_commit`, nil, &set); return err })
		if set != "on" {
			t.Errorf("after %s synchronous_commit is %s", swap, set)
		}
	}
}

func TestServerReadIsCancelledThere(t *testing.T) {
	url := serverURL(t)
	db := open(t, url, Options{Readers: 1, ReadFor: 2 * time.Second})
	const endless = `SELECT pg_sleep(60)`
	for _, read := range []func() error{
		func() error {
			return db.View(t.Context(), func(tx *Tx) error { _, err := tx.Exec(endless); return err })
		},
		func() error { _, err := db.Query(t.Context(), endless); return err },
	} {
		pid := number(t, db, `SELECT pg_backend_pid()`)
		wantSentence(t, read(), ErrTooLong, "ask for less")
		testrun.Await(t, "the query's end", func() bool {
			return number(t, db, `SELECT count(*) FROM pg_stat_activity WHERE pid = $1 AND wait_event = 'PgSleep'`, pid) == 0
		})
	}
}

// A process that neither writes nor listens still finds its lost commits.
func TestServerIdleProcessFindsLoss(t *testing.T) {
	url := serverURL(t)
	p := pgtest.Proxy(t, url)
	db := openWithNotes(t, p.URL(), Options{Heartbeat: 50 * time.Millisecond})
	for range 3 {
		update(t, db, addNote)
	}
	askServer(t, url, `DELETE FROM commits WHERE id > (SELECT max(id) - 2 FROM commits)`)
	p.Cut()
	testrun.Await(t, "the loss to be found", func() bool { return db.Damage() != nil })
	wantSentence(t, db.Damage(), ErrDamaged, "2 acknowledged orders are missing")
}

func TestServerAddressAdvice(t *testing.T) {
	url, _, _ := strings.Cut(serverURL(t), "?")
	for parameter, advice := range map[string]string{"sslmode=verify-full": "sslrootcert", "pool_max=3": "correct that parameter", "search_path=pg_temp": "write search_path"} {
		if _, err := Open(t.Context(), url+"?"+parameter, Options{MustExist: true}); err == nil || !strings.Contains(err.Error(), advice) {
			t.Errorf("%s: %v", parameter, err)
		}
	}
}
