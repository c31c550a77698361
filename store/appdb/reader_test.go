package appdb

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"comanda/schema/health"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
)

func TestNoRowIsSkipped(t *testing.T) {
	const resetIDs = `DELETE FROM sqlite_sequence;`
	const swapMiddle = `UPDATE comanda_outbox SET idempotency_key = 'x' WHERE id = 2;`
	for _, c := range []struct {
		name   string
		change func(*scene) // after a, b and c were read
		want   string
	}{
		{"old rows are deleted", func(s *scene) { s.exec(`DELETE FROM comanda_outbox WHERE id < 3;` + insert("x")) }, "abcx"},
		{"all rows are deleted", func(s *scene) { s.exec(`DELETE FROM comanda_outbox;` + insert("x")) }, "abcx"},
		{"ids begin again", func(s *scene) { s.exec(`DELETE FROM comanda_outbox;` + resetIDs + insert("x")) }, "abcx"},
		{"a restore in place", func(s *scene) { s.exec(`DELETE FROM comanda_outbox WHERE id > 1;` + resetIDs + insert("xyz")) }, "abcxyz"},
		{"a rebuilt table with the same last row", func(s *scene) { s.exec(`DROP TABLE comanda_outbox;` + createTable + insert("axc")) }, "abcx"},
		{"another file with the same last row", func(s *scene) {
			execIn(s.t, s.app+".new", createTable+insert("axc"))
			noError(s.t, os.Rename(s.app+".new", s.app))
		}, "abcx"},
		{"a copy over the file, a minute later", func(s *scene) {
			s.exec(swapMiddle)
			s.verified.until -= verifiedFor
		}, "abcx"},
		{"a restore while comanda was down", func(s *scene) {
			s.exec(swapMiddle)
			s.restart()
		}, "abcx"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s := newScene(t, createTable)
			s.exec(insert("abc"))
			s.wantKeys("abc")
			c.change(s)
			s.wantKeys(c.want)
			s.exec(insert("n"))
			s.wantUnread(1)
			s.wantKeys(c.want + "n")
			s.wantUnread(0)
		})
	}
}

func TestRowsOfTheFirstLookWaitForAChoice(t *testing.T) {
	for sendsAll, want := range map[bool]string{true: "abc", false: "c"} {
		s := newScene(t, createTable+insert("ab"))
		s.exec(insert("c"))
		s.restart()
		s.exec(`ALTER TABLE comanda_outbox RENAME TO rebuilt`)
		wantError(t, s.sync(), "comanda app-db start")
		_, err := Choose(t.Context(), s.db, false, "a test")
		wantError(t, err, "is gone")
		s.exec(`ALTER TABLE rebuilt RENAME TO comanda_outbox`)
		wantError(t, s.sync(), "comanda app-db start")
		if s.keys() != "" || s.Problems()[0].Code != health.AppDBUndecided {
			t.Fatalf("before the choice: the tickets %q, and %v", s.keys(), s.Problems())
		}
		_, err = Choose(t.Context(), s.db, sendsAll, "a test")
		noError(t, err)
		s.wantKeys(want)

		s.exec(`DROP TABLE comanda_outbox;` + createTable + insert("xabc"))
		s.wantKeys(want + "x")
		_, err = Choose(t.Context(), s.db, true, "a test")
		wantError(t, err, "no row")
	}
}

func TestChoiceSkipsNoNewRowUnasked(t *testing.T) {
	s := newScene(t, createTable+insert("ab"))
	s.exec(insert("c") + `DELETE FROM comanda_outbox WHERE id = 2`)
	_, err := Choose(t.Context(), s.db, false, "a test")
	wantError(t, err, "has changed since the first look")
	s.exec(insert("d"))
	_, err = Choose(t.Context(), s.db, false, "a test")
	noError(t, err)
	s.wantKeys("d")
}

func TestAnotherFileIsRefusedWhileTheFirstExists(t *testing.T) {
	s := newScene(t, createTable)
	s.exec(insert("a"))
	s.wantKeys("a")
	moved, err := New(t.Context(), s.db, Options{Path: s.app + ".moved"})
	noError(t, err)
	wantError(t, s.db.Update(t.Context(), func(tx *outbox.Tx) error { return Attach(moved, tx) }), "app-db detach")

	noError(t, os.Rename(s.app, s.app+".moved"))
	s.app += ".moved"
	s.exec(insert("b"))
	s.restart()
	s.wantKeys("ab")
}

func TestMissingTableNeedsNoChoice(t *testing.T) {
	s := newScene(t, `CREATE TABLE users (id TEXT)`)
	s.exec(createTable + insert("a"))
	s.wantKeys("a")
	s.exec(`DROP TABLE comanda_outbox`)
	wantError(t, s.sync(), "is gone")
}

func TestUnreadableFileSettlesNothing(t *testing.T) {
	s := newScene(t, "")
	wantError(t, s.sync(), "no such file")
	for complaint, content := range map[string]string{"is empty": "", "not a database": strings.Repeat("text ", 1000)} {
		noError(t, os.WriteFile(s.app, []byte(content), 0o600))
		wantError(t, s.sync(), complaint)
	}
	noError(t, os.Remove(s.app))
	s.exec(strings.Replace(createTable, "payload", "body", 1))
	wantError(t, s.sync(), "lacks the column payload")
	s.exec(`DROP TABLE comanda_outbox;` + strings.Replace(createTable, "INTEGER PRIMARY KEY AUTOINCREMENT", "BIGINT PRIMARY KEY", 1))
	wantError(t, s.sync(), "INTEGER PRIMARY KEY")
	if s.Problems()[0].Code != health.AppDBUnreadable {
		t.Errorf("the troubles are %v", s.Problems())
	}

	s.exec(`DROP TABLE comanda_outbox;` + createTable + insert("a"))
	wantError(t, s.sync(), "wait for a choice")

	_, err := New(t.Context(), s.db, Options{Path: s.db.Path()})
	wantError(t, err, "comanda's own file")
}

func TestBadRowsAreDeadLetters(t *testing.T) {
	s := newScene(t, `CREATE TABLE comanda_outbox (id INTEGER PRIMARY KEY,
		aggregate_id, effect_type, payload, idempotency_key, not_before, other)`)
	s.exec(`INSERT INTO comanda_outbox (aggregate_id, effect_type, payload, idempotency_key, not_before) VALUES
		(17, 'mail', CAST('{"n":1}' AS BLOB), 'a', NULL),
		('A', 'mail', '{', 'cut', 0),
		('A', 'mail', zeroblob(2000000), 'large', 0),
		('A', 'mail', '{}', NULL, 0),
		('A', 'refund', '{}', 'reserved', 0),
		('A', 'mail', '{}', 'dated', '2031-01-01'),
		('A', 'mail', '{"n":2}', 'a', 0),
		(17, 'mail', '{"n":1}', 'a', 0),
		('A', 'mail', '{}', 'b', 1924992000000.0)`)
	for range 2 {
		s.wantKeys("ab")
		deadRows := s.column(`SELECT CAST(payload ->> 'id' AS TEXT) FROM outbox WHERE status = 'dead' ORDER BY id`, " ")
		if deadRows != "2 3 4 5 6 7" {
			t.Fatalf("the dead letters are of the rows %s", deadRows)
		}
		s.exec(`UPDATE comanda_outbox SET id = id + 100`) // so all are read again
	}
	got := s.column(`SELECT aggregate_id || payload || not_before FROM outbox WHERE status = 'pending' ORDER BY id`, " ")
	if got != `17{"n":1}0 A{}1924992000000` {
		t.Errorf("the tickets are %s", got)
	}
}

func TestTwoReadersShareABacklog(t *testing.T) {
	const rows = 1200
	s := newScene(t, createTable)
	other, err := New(t.Context(), s.db, Options{}) // it has no flag
	noError(t, err)
	s.exec(fmt.Sprintf(`WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < %d)
		INSERT INTO comanda_outbox SELECT i, 'A', 'mail', '{}', i FROM n`, rows))
	var readers sync.WaitGroup
	for _, r := range []*Reader{s.Reader, other} {
		readers.Go(func() {
			if _, err := r.Sync(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
	readers.Wait()
	outboxtest.WantNumber(t, s.db, rows, `SELECT count(*) FROM (SELECT idempotency_key, row_number() OVER (ORDER BY id) AS place FROM outbox)
		WHERE idempotency_key = CAST(place AS TEXT)`)
}

func TestIdleReaderRests(t *testing.T) {
	testrun.Slow(t, "watches an idle reader")
	for _, journal := range []string{"WAL", "DELETE"} {
		t.Run(journal, func(t *testing.T) {
			t.Parallel()
			s := newScene(t, `PRAGMA journal_mode = `+journal+`;`+createTable)
			ctx, stop := context.WithCancel(t.Context())
			var following sync.WaitGroup
			following.Go(func() { s.Follow(ctx) })
			defer following.Wait()
			defer stop()
			s.exec(insert("a"))
			testrun.Await(t, "the ticket", func() bool { return s.keys() == "a" })

			noError(t, s.sync()) // so the read with that ticket has ended
			reads, commits := s.begun.Load(), s.db.Commits()
			time.Sleep(2 * time.Second)
			const mostReads = 20 // the pauses double from a millisecond, and a slow machine only makes fewer reads
			if s.begun.Load()-reads > mostReads || s.db.Commits() != commits {
				t.Errorf("an idle reader has made %d reads and %d commits", s.begun.Load()-reads, s.db.Commits()-commits)
			}
		})
	}
}

func TestStepNeedsAFreshRead(t *testing.T) {
	s := newScene(t, createTable)
	noError(t, s.sync())
	read := *s.last.Load()
	read.uptime += time.Hour // however slow this test is
	outboxtest.Update(t, s.db, func(tx *outbox.Tx) error {
		read.began = tx.Now() + 1
		inAMinute := time.UnixMilli(read.began + 60_000)
		_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "A", EffectType: "mail", Payload: "{}", Key: "at once"},
			outbox.NewTicket{AggregateID: "A", EffectType: "mail", Payload: "{}", Key: "delayed", NotBefore: inAMinute},
			outbox.NewTicket{AggregateID: "A", EffectType: "mail", Payload: "{}", Key: "comanda.step:A:mail:0:undo"},
			outbox.NewTicket{AggregateID: "A", EffectType: "mail", Payload: "{}", Key: "comanda.step:A:mail:1"})
		if err != nil {
			return err
		}
		return outbox.SQL(tx).Do(`INSERT INTO step_windows (ticket_id, window_id, size, parallel, state) VALUES (4, 4, 8, 1, 'open')`)
	})
	const atOnce, delayed, undo, underParallel = 1, 2, 3, 4
	for _, c := range []struct {
		name      string
		change    func(*outcome)
		ticket    int64
		isAllowed bool
	}{
		{"a fresh read", func(*outcome) {}, atOnce, true},
		{"the same read, for an element under parallel", func(*outcome) {}, underParallel, false},
		{"an old read", func(o *outcome) { o.uptime -= time.Hour + time.Second }, atOnce, false},
		{"a read that may have begun before the plan", func(o *outcome) { o.began-- }, atOnce, false},
		{"the same read, for an undo", func(o *outcome) { o.began-- }, undo, true},
		{"a read during a pause", func(o *outcome) { o.wasPaused = true }, atOnce, false},
		{"a failed read", func(o *outcome) { o.err = errTableGone }, atOnce, false},
		{"a read before the delay has ended", func(*outcome) {}, delayed, false},
		{"a read after it", func(o *outcome) { o.began += 60_001 }, delayed, true},
	} {
		changed := read
		c.change(&changed)
		s.last.Store(&changed)
		isAllowed := outboxtest.View(t, s.db, func(tx *outbox.Tx) (bool, error) { return AllowsStep(s.Reader, tx, c.ticket) })
		if isAllowed != c.isAllowed {
			t.Errorf("after %s: the step is allowed: %v", c.name, isAllowed)
		}
	}
}
