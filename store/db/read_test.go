package db

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"modernc.org/libc"
	sqlitelib "modernc.org/sqlite/lib"

	"comanda/store/lab/testrun"
)

const (
	sqlEndless = `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n`
	// The first row comes at once and the second one never.
	sqlEndlessAfterOne = `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT i FROM n WHERE i = 1 OR i < 0`
)

// No read outlasts its limit, whether it computes, runs many queries or runs none. The next read on the connection is
// not affected.
func TestReadsEnd(t *testing.T) {
	testrun.Slow(t, "waits for real time")
	t.Parallel()
	const limit = 200 * time.Millisecond
	db := open(t, migratedPath(t), Options{Readers: 1, ReadFor: limit})
	ignore := func(func(...any) error) error { return nil }
	view := func(fn func(*Tx) error) func() error {
		return func() error { return db.View(t.Context(), fn) }
	}
	for name, ask := range map[string]func() error{
		"before the first row": view(func(tx *Tx) error { return tx.Each(sqlEndless, nil, ignore) }),
		"after the first row":  view(func(tx *Tx) error { return tx.Each(sqlEndlessAfterOne, nil, ignore) }),
		"many questions": view(func(tx *Tx) error {
			for {
				if _, err := tx.CommittedSeq(); err != nil {
					return err
				}
			}
		}),
		"no question for a while": view(func(tx *Tx) error {
			<-tx.ctx.Done()
			_, err := tx.CommittedSeq()
			return err
		}),
		"a query": func() error { _, err := db.Query(t.Context(), sqlEndlessAfterOne); return err },
		"a peek":  func() error { return db.Peek(t.Context(), sqlEndless, &Answer{}) },
	} {
		began := time.Now()
		err := ask()
		if took := time.Since(began); !errors.Is(err, ErrTooLong) || took < limit {
			t.Errorf("%s: %v after %s, want ErrTooLong", name, err, took)
		}
		if err != nil && err.Error() != "the question took longer than 0.2 s: ask for less at once" {
			t.Errorf("%s: it says %q", name, err)
		}
		if err := db.view(t.Context(), 0, func(tx *Tx) error { _, err := tx.CommittedSeq(); return err }); err != nil {
			t.Errorf("%s: the next one reads %v", name, err)
		}
	}
}

// A reader is told why even when it comes to its end between the moment its time is over and the one at which it
// would be cut short.
func TestReadsEndForAReason(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		db := open(t, migratedPath(t), Options{Readers: 1, ReadFor: time.Second})
		r, err := db.beginRead(t.Context(), t.Context(), db.opt.ReadFor, false)
		if err != nil {
			t.Fatal(err)
		}
		if !r.unhook() { // what the end of its time begins
			t.Fatal("it was over before the moment was made")
		}
		r.unhook = func() bool { return true }
		<-r.ctx.Done()
		if err := db.endRead(r, r.ctx.Err()); !errors.Is(err, ErrTooLong) {
			t.Errorf("told %v, want ErrTooLong", err)
		}
	})
}

// A snapshot is released at its time limit, even while its reader is busy elsewhere.
func TestSnapshotEnds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		db := open(t, migratedPath(t), Options{Readers: 1, ReadFor: 20 * walTry})
		err := db.View(t.Context(), func(tx *Tx) error {
			if _, err := tx.CommittedSeq(); err != nil { // from here on it has a snapshot
				return err
			}
			update(t, db, touch)
			if db.emptyWAL(walTry) {
				t.Error("the -wal was emptied under a reader: this test proves nothing")
			}
			time.Sleep(db.opt.ReadFor)
			synctest.Wait()
			if !db.emptyWAL(walTry) {
				t.Error("the snapshot outlasts its limit")
			}
			return nil
		})
		if err != nil {
			t.Errorf("a reader that asked nothing more: %v", err)
		}
	})
}

// An interrupt that comes when its reader has just finished must not hit the next one.
func TestInterruptHitsNobodyElse(t *testing.T) {
	const limit = 2 * time.Millisecond
	db := open(t, migratedPath(t), Options{Readers: 1, ReadFor: limit})
	short := fmt.Sprintf(`WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT %d) SELECT count(*) FROM n`, 5_000)
	cut := 0
	for i := range testrun.Size(25, 100) {
		err := db.View(t.Context(), func(*Tx) error {
			time.Sleep(limit - 100*time.Microsecond + time.Duration(testrun.Size(8, 2)*i)*time.Microsecond) // around the limit
			return nil
		})
		if err != nil && !errors.Is(err, ErrTooLong) { // on a busy machine its time may be over before it begins
			t.Fatalf("a reader that asked nothing: %v", err)
		}
		if err := db.query(t.Context(), 0, short, nil, &Answer{}); err != nil {
			cut++
		}
	}
	if cut > 0 {
		t.Errorf("%d readers were interrupted in another one's place", cut)
	}
}

// An examination that reads the whole file is not bound by the limit.
func TestExaminationsMayLast(t *testing.T) {
	db := open(t, migratedPath(t), Options{Readers: 1, ReadFor: time.Nanosecond})
	if _, err := db.Query(t.Context(), `SELECT 1`); !errors.Is(err, ErrTooLong) {
		t.Errorf("a query with a limit of 1 ns: %v", err)
	}
	if a, err := db.QueryWhole(t.Context(), `PRAGMA integrity_check`); err != nil || a.Rows[0][0] != "ok" {
		t.Errorf("the integrity check: %v, %v", a, err)
	}
}

func TestQueryIsInterrupted(t *testing.T) {
	db := open(t, migratedPath(t), Options{Readers: 1})
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() {
		_, err := db.Query(ctx, `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n`)
		ended <- err
	}()
	for len(db.readers.free) > 0 { // until the query has the only reader
		select {
		case err := <-ended:
			t.Fatalf("an endless query ended: %v", err)
		default:
		}
	}
	cancel()
	if err := <-ended; err == nil {
		t.Error("an interrupted query has no error")
	}
	wantNumber(t, db, 0, `SELECT 0`)
}

// A statement is prepared once, and not once on each connection.
func TestReadsThatFollowEachOtherShareAConnection(t *testing.T) {
	db := open(t, migratedPath(t), Options{Readers: 3})
	const text = `SELECT 7`
	for range 6 {
		err := db.View(t.Context(), func(tx *Tx) error {
			_, err := tx.Find(text, nil, new(int64))
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	prepared := 0
	for _, c := range db.readers.idle {
		if c.prepared[text] != nil {
			prepared++
		}
	}
	if prepared != 1 {
		t.Errorf("it was prepared on %d connections", prepared)
	}
}

// A free query leaves the connection's statements prepared, and can't switch query_only off for later ones.
func TestQueryKeepsStatementsPrepared(t *testing.T) {
	db := open(t, migratedPath(t), Options{Readers: 1})
	preparedAgain := func() (n int32) {
		c, tls := db.readers.idle[0], libc.NewTLS()
		defer tls.Close()
		for s := sqlitelib.Xsqlite3_next_stmt(tls, c.handle, 0); s != 0; s = sqlitelib.Xsqlite3_next_stmt(tls, c.handle, s) {
			n += sqlitelib.Xsqlite3_stmt_status(tls, s, sqlitelib.SQLITE_STMTSTATUS_REPREPARE, 1)
		}
		return n
	}
	rounds := func(text string) int32 {
		for range 10 {
			if _, err := db.Query(t.Context(), text); err != nil {
				t.Fatal(err)
			}
			if err := db.View(t.Context(), func(tx *Tx) error { _, err := tx.CommittedSeq(); return err }); err != nil {
				t.Fatal(err)
			}
		}
		return preparedAgain()
	}
	rounds(`SELECT 1`)
	if n := rounds(`SELECT 1`); n != 0 {
		t.Errorf("%d statements were prepared again", n)
	}
	for _, text := range []string{`PRAGMA query_only = OFF`, `EXPLAIN PRAGMA query_only = OFF`} {
		rounds(text)
		wantNumber(t, db, 1, `PRAGMA query_only`)
	}
}
