package db

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"comanda/store/db/postgres"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

// openForPlainWork returns a database that polls only when a test asks, so that nothing else folds.
func openForPlainWork(t *testing.T, url string) *DB {
	t.Helper()
	db := openWithNotes(t, url, Options{Heartbeat: time.Hour})
	update(t, db, func(tx *Tx) error { _, err := tx.Seq(); return err })
	return db
}

// plainNote takes a sequence number, and counts as one done ticket of the type "note".
func plainNote(tx *Tx) error {
	tx.ChangeCount("note", "done", 1)
	return tx.Do(`INSERT INTO notes VALUES (` + NextSeq + `)`)
}

func updatePlain(t *testing.T, db *DB, fn func(*Tx) error) {
	t.Helper()
	if _, err := UpdatePlain(db, fn); err != nil {
		t.Fatal(err)
	}
}

func plainAside(db *DB, fn func(*Tx) error) <-chan error {
	done := make(chan error, 1)
	go func() { _, err := UpdatePlain(db, fn); done <- err }()
	return done
}

func wantAnswer(t *testing.T, url, query, want string) {
	t.Helper()
	if got := askServer(t, url, query); got != want {
		t.Errorf("%s: got %s, want %s", query, got, want)
	}
}

const (
	sqlCountedNotes = `SELECT coalesce(sum(n), 0) FROM comanda_ticket_counts WHERE effect_type = 'note'`
	sqlOwnLocks     = `SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND objid = 'writer'::regclass AND objsubid = 2`
)

// staysOpen has plain work wait until the table release has a row.
func staysOpen(tx *Tx) error {
	return errors.Join(plainNote(tx), tx.Do(`DO $$ BEGIN WHILE NOT EXISTS (SELECT FROM release) LOOP PERFORM pg_sleep(0.005); END LOOP; END $$`))
}

func TestPlainWorkSharesTheLockAndAWriteWaitsForIt(t *testing.T) {
	url := serverURL(t)
	first, second := openForPlainWork(t, url), openForPlainWork(t, url)
	askServer(t, url, `CREATE TABLE release ()`)
	open := plainAside(first, staysOpen)
	testrun.Await(t, "the shared lock", func() bool { return askServer(t, url, sqlOwnLocks+` AND granted`) == "1" })
	updatePlain(t, second, plainNote)

	var notes, highest, own int64
	written := updateAside(second, func(tx *Tx) (err error) {
		if _, err = tx.Find(`SELECT count(*), max(n) FROM notes`, nil, &notes, &highest); err == nil {
			own, err = tx.Seq()
		}
		return err
	})
	testrun.Await(t, "the write to wait", func() bool { return askServer(t, url, sqlOwnLocks+` AND NOT granted`) == "1" })
	askServer(t, url, `INSERT INTO release DEFAULT VALUES`)
	if err := errors.Join(<-open, <-written); err != nil || notes != 2 || own <= highest {
		t.Fatalf("the write saw %d notes up to number %d, and took %d: %v", notes, highest, own, err)
	}
	updatePlain(t, first, plainNote)
	wantAnswer(t, url, fmt.Sprint(`SELECT max(n) > `, own, ` FROM notes`), "t")
}

func TestSteadyPlainWorkStarvesNoWrite(t *testing.T) {
	url := serverURL(t)
	busy, writer := openForPlainWork(t, url), openForPlainWork(t, url)
	var isOver atomic.Bool
	var streams sync.WaitGroup
	for range plainSessions { // their transactions overlap, so the lock is never free by chance
		streams.Go(func() {
			for !isOver.Load() {
				_, _ = UpdatePlain(busy, func(tx *Tx) error { return errors.Join(plainNote(tx), tx.Do(`SELECT pg_sleep(0.02)`)) }) // the counts below tell
			}
		})
	}
	testrun.Await(t, "the stream", func() bool { committed, _ := busy.PlainCounts(); return committed > 5 })
	for range 5 {
		update(t, writer, func(tx *Tx) error { _, err := tx.Seq(); return err })
	}
	isOver.Store(true)
	streams.Wait()
	committed, _ := busy.PlainCounts()
	wantAnswer(t, url, sqlNotes, fmt.Sprint(committed))
	wantAnswer(t, url, sqlCountedNotes, fmt.Sprint(committed))
}

func TestPollFoldsPlainCommits(t *testing.T) {
	url := serverURL(t)
	db := openForPlainWork(t, url)
	for round := 1; round <= 2; round++ {
		updatePlain(t, db, plainNote)
		wantAnswer(t, url, sqlCountedNotes, fmt.Sprint(round))
		testrun.Await(t, "the fold", func() bool {
			Poll(t.Context(), db)
			return askServer(t, url, `SELECT value > (SELECT max(n) FROM notes) FROM sequence`) == "t"
		})
		wantAnswer(t, url, sqlCountedNotes, fmt.Sprint(round))
		wantAnswer(t, url, `SELECT n FROM ticket_counts`, fmt.Sprint(round))
	}
}

// Such a client does not see the second commit, although its number lies below the client's own.
func TestClientWithAnOldSnapshotLosesNoCount(t *testing.T) {
	url := serverURL(t)
	db := openForPlainWork(t, url)
	updatePlain(t, db, plainNote)
	client := holdOpen(t, url, `SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT FROM notes`)
	updatePlain(t, db, plainNote)
	var own int64
	if err := errors.Join(client.QueryRow(`SELECT next_seq()`).Scan(&own), client.Commit()); err != nil {
		t.Fatal(err)
	}
	wantAnswer(t, url, fmt.Sprint(`SELECT max(n) < `, own, ` FROM notes`), "t")
	wantAnswer(t, url, sqlCountedNotes, "2")
	update(t, db, func(*Tx) error { return nil })
	wantAnswer(t, url, `SELECT n FROM ticket_counts`, "2")
}

func TestPlainWorkIsRefused(t *testing.T) {
	for name, change := range map[string]string{
		"after a migration":   `UPDATE writer SET oldest = 1000, version = 1000`,
		"after a loss":        `INSERT INTO lost_commits (token, commits, orders) VALUES (1, 1, 0)`,
		"on another timeline": `INSERT INTO timeline_name VALUES ('other')`,
		"if a trigger takes a lock": `CREATE FUNCTION own() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM next_seq(); RETURN NULL; END $$;
			CREATE TRIGGER own AFTER INSERT ON notes EXECUTE FUNCTION own()`,
	} {
		t.Run(name, func(t *testing.T) {
			url := serverURL(t)
			db := openForPlainWork(t, url)
			updatePlain(t, db, plainNote)
			askServer(t, url, change)
			if _, err := UpdatePlain(db, plainNote); !errors.Is(err, ErrNotPlain) {
				t.Errorf("got %v", err)
			}
			wantAnswer(t, url, sqlNotes, "1")
		})
	}
}

// All sessions are busy, so the next three calls share one commit.
func TestRefusalConcernsOneMemberOfAPlainCommit(t *testing.T) {
	url := serverURL(t)
	db := openForPlainWork(t, url)
	askServer(t, url, `CREATE TABLE release (); CREATE TABLE held (n int PRIMARY KEY)`)
	defer holdOpen(t, url, `INSERT INTO held VALUES (1)`).Rollback()
	var good []<-chan error
	for i := range plainSessions {
		good = append(good, plainAside(db, staysOpen))
		testrun.Await(t, "a session", func() bool { return askServer(t, url, sqlOwnLocks) == fmt.Sprint(i+1) })
	}
	good = append(good, plainAside(db, plainNote))
	bad := plainAside(db, func(tx *Tx) error { return errors.Join(plainNote(tx), tx.Do(`INSERT INTO held VALUES (1)`)) })
	good = append(good, plainAside(db, plainNote))
	testrun.Await(t, "three calls to wait", func() bool {
		db.plain.mu.Lock()
		defer db.plain.mu.Unlock()
		return len(db.plain.waiting) == 3
	})
	askServer(t, url, `INSERT INTO release DEFAULT VALUES`)
	wantSentence(t, <-bad, ErrNotPlain, "55P03")
	for _, done := range good {
		if err := <-done; err != nil {
			t.Error(err)
		}
	}
	wantAnswer(t, url, sqlCountedNotes, "5")
	wantAnswer(t, url, sqlNotes, "5")
}

func TestOutcomeOfACutPlainCommitIsFound(t *testing.T) {
	for name, isCommitted := range map[string]bool{"before it arrives": false, "before its response": true} {
		t.Run(name, func(t *testing.T) {
			url := serverURL(t)
			proxy := pgtest.Proxy(t, url)
			db := openForPlainWork(t, proxy.URL())
			var seen int64
			note := func(tx *Tx) error {
				read := func(scan func(...any) error) error { return scan(&seen, new(string)) }
				return errors.Join(plainNote(tx), tx.Later(`SELECT count(*), $1 FROM notes`, []any{"cut here"}, read))
			}
			updatePlain(t, db, note)
			var wasCut atomic.Bool
			proxy.CutWhen(func(toServer bool, data []byte) bool {
				return toServer != isCommitted && bytes.Contains(data, []byte("cut here")) && wasCut.CompareAndSwap(false, true)
			})
			_, err := UpdatePlain(db, note)
			want := map[bool]int64{false: 1, true: 2}[isCommitted]
			if !wasCut.Load() || (err == nil) != isCommitted || errors.Is(err, ErrUnknownOutcome) || seen != want {
				t.Errorf("cut: %t; it has read %d notes: %v", wasCut.Load(), seen, err)
			}
			wantAnswer(t, url, sqlCountedNotes, fmt.Sprint(want))
		})
	}
}

// A session that has the lock and only a part of its batch is in no state that a timeout of the server ends.
func TestStalledPlainWorkLosesTheLock(t *testing.T) {
	url := serverURL(t)
	proxy := pgtest.Proxy(t, url)
	stalled := openForPlainWork(t, proxy.URL())
	other := openWithNotes(t, url, Options{BusyTimeout: time.Second})
	large := func(tx *Tx) error {
		return errors.Join(plainNote(tx), tx.Do(`SELECT length($1)`, strings.Repeat("x", 1<<20)+"the end"))
	}
	updatePlain(t, stalled, large)
	proxy.SwallowWhen(func(toServer bool, data []byte) bool { return toServer && bytes.Contains(data, []byte("the end")) })
	done := plainAside(stalled, large)
	testrun.Await(t, "the shared lock", func() bool { return askServer(t, url, sqlOwnLocks+` AND granted`) == "1" })
	testrun.Await(t, "a write", func() bool { return other.Update(t.Context(), addNote) == nil })
	select {
	case err := <-done:
		t.Fatalf("the stalled call has ended first: %v", err)
	default:
	}
	proxy.Cut()
	if err := <-done; !errors.Is(err, ErrNotPlain) {
		t.Errorf("got %v", err)
	}
	wantAnswer(t, url, sqlCountedNotes, "1")
}

// The standby lacks only a plain commit that was not folded. Its author counts it, and a process that has seen it vouches for nothing.
func TestFailoverThatLosesAPlainCommit(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	primary := pgtest.Server(t)
	heir := pgtest.Standby(t, primary, pglab.Async)
	type process struct {
		*DB
		doubts atomic.Int64
	}
	start := func(schema string) *process {
		p := &process{}
		afterFailover := func(*Tx) error { p.doubts.Add(1); return nil }
		p.DB = openWithNotes(t, primary.URL(heir)+"?search_path="+schema, Options{Heartbeat: time.Hour, BusyTimeout: time.Second, AfterFailover: afterFailover})
		update(t, p.DB, func(tx *Tx) error { _, err := tx.Seq(); return err })
		return p
	}
	author, kept, gone, witness := start("own"), start("kept"), start("seen"), start("seen")
	updatePlain(t, kept.DB, plainNote)
	updatePlain(t, author.DB, plainNote)
	askServer(t, primary.URL(), `ALTER FUNCTION seen.admit_tickets RENAME TO folds_nothing`)
	if err := primary.Await(t.Context(), `SELECT flush_lsn >= pg_current_wal_flush_lsn() FROM pg_stat_replication`); err != nil {
		t.Fatal(err)
	}
	heir.Link.Hold()
	updatePlain(t, author.DB, plainNote)
	updatePlain(t, gone.DB, plainNote)
	Poll(t.Context(), witness.DB)
	primary.Kill()
	if err := heir.Promote(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := UpdatePlain(kept.DB, plainNote); !errors.Is(err, ErrNotPlain) {
		t.Errorf("before the writer has seen the new server, plain work ends with %v", err)
	}
	for name, c := range map[string]struct {
		*process
		lost    int64
		isWhole bool
	}{"its author": {author, 1, false}, "a witness": {witness, 0, false}, "a process that has lost none": {kept, 0, true}} {
		var isWhole bool
		testrun.Await(t, name+" to write", func() bool {
			return c.Update(context.Background(), func(*Tx) error {
				isWhole = c.server.Writer.KeptCommitsSince(postgres.Timeline("00000001"))
				return nil
			}) == nil
		})
		if lost := c.server.Damage().LostCommits; lost != c.lost || isWhole != c.isWhole || (!isWhole && c.doubts.Load() == 0) {
			t.Errorf("%s counts %d lost commits, misses none: %t, and has doubted %d times", name, lost, isWhole, c.doubts.Load())
		}
	}
	// A claim whose response was lost is not handed out after a loss, even if it has itself survived.
	for schema, p := range map[string]*process{"own": author, "kept": kept} {
		token, _ := strconv.ParseInt(askServer(t, heir.URL(), `SELECT token FROM `+schema+`.comanda_plain_commits`), 10, 64)
		if _, err := p.findPlain(token, nil, io.EOF); (err == nil) != (p == kept) || errors.Is(err, ErrNotPlain) {
			t.Errorf("the commit in %s that has survived is found with %v", schema, err)
		}
	}
}
