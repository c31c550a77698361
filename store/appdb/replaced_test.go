package appdb

import (
	"database/sql"
	"errors"
	"fmt"
	"os"
	"testing"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
	"comanda/store/platform"
)

// insertIDs adds the rows with a range of ids. The key of each is a prefix and its id.
func insertIDs(prefix string, first, last int) string {
	return fmt.Sprintf(`WITH RECURSIVE n(i) AS (SELECT %d UNION ALL SELECT i + 1 FROM n WHERE i < %d)
		INSERT INTO comanda_outbox SELECT i, 'A', 'mail', '{}', '%s' || i FROM n;`, first, last, prefix)
}

const (
	migrate   = `CREATE TABLE added (id TEXT);`
	deleteAll = `DELETE FROM comanda_outbox;`
)

// replace moves another file with the same schema version to the application's path.
func (s *scene) replace(rows string) {
	execIn(s.t, s.app+".new", createTable+rows)
	noError(s.t, os.Rename(s.app+".new", s.app))
}

func (s *scene) execOwn(statement string) {
	outboxtest.Update(s.t, s.db, func(tx *outbox.Tx) error { return outbox.SQL(tx).Do(statement) })
}

func (s *scene) wantTickets(n int64) {
	s.t.Helper()
	outboxtest.WantNumber(s.t, s.db, n, `SELECT count(*) FROM outbox WHERE status = 'pending'`)
}

func TestReplacedFileWaitsForAChoice(t *testing.T) {
	inPlace := func(statements string) func(*scene) { return func(s *scene) { s.exec(statements) } }
	moved := func(rows string) func(*scene) { return func(s *scene) { s.replace(rows) } }
	withoutIdentity := func(statements string) func(*scene) {
		return func(s *scene) {
			s.execOwn(`UPDATE comanda_app_db SET file_identity = ''`)
			s.exec(statements)
		}
	}
	bornLater := func(statements string) func(*scene) {
		return func(s *scene) {
			if platform.IdentityOf(s.app).BornAt == 0 {
				s.t.Skip("the temporary directory keeps no birth times")
			}
			s.execOwn(`UPDATE comanda_app_db SET file_identity = rtrim(file_identity, '0123456789') || '1'`)
			s.exec(statements)
		}
	}
	for _, c := range []struct {
		name    string
		read    int // rows with the prefix k
		change  func(*scene)
		asks    bool
		unknown int64 // the tickets that follow otherwise
	}{
		{"another inode", 0, moved(insertIDs("x", 1, 11)), true, 0},
		{"another schema version", 0, inPlace(migrate + insertIDs("x", 1, 11)), true, 0},
		{"another row at the position", 3, inPlace(deleteAll + insertIDs("x", 1, 1200)), true, 0},
		{"only higher ids", 3, inPlace(deleteAll + insertIDs("x", 50, 70)), true, 0},
		{"known keys with other content", 20, inPlace(`UPDATE comanda_outbox SET aggregate_id = 'B'`), true, 0},
		{"one more than half", 12, inPlace(migrate + insertIDs("x", 20, 32)), true, 0},
		{"a later copy of the file", 100, moved(insertIDs("k", 1, 100) + insertIDs("x", 101, 111)), true, 0},
		{"another file with the same last row", 100, moved(insertIDs("x", 1, 11) + insertIDs("k", 12, 100)), true, 0},
		{"a later copy with the deleted file's inode", 100, bornLater(insertIDs("x", 101, 111)), true, 0},
		{"no stored identity, and another row", 3, withoutIdentity(deleteAll + insertIDs("x", 1, 20)), true, 0},

		{"half", 12, inPlace(migrate + insertIDs("x", 20, 31)), false, 12},
		{"ten rows", 0, moved(insertIDs("x", 1, 10)), false, 10},
		{"a burst", 1, inPlace(insertIDs("x", 2, 31)), false, 30},
		{"a burst after a migration", 3, inPlace(migrate + insertIDs("x", 4, 33)), false, 30},
		{"a burst after a deletion", 3, inPlace(deleteAll + insertIDs("x", 4, 33)), false, 30},
		{"a backup with known rows", 30, moved(insertIDs("k", 1, 20)), false, 0},
		{"no stored identity", 1, withoutIdentity(migrate + insertIDs("x", 5, 34)), false, 30},
		{"an identity without a birth time", 1, func(s *scene) {
			s.execOwn(`UPDATE comanda_app_db SET file_identity = rtrim(rtrim(file_identity, '0123456789'))`)
			s.exec(insertIDs("x", 5, 34))
		}, false, 30},
		{"a burst after a migration that was seen", 1, func(s *scene) {
			s.exec(migrate)
			noError(s.t, s.sync())
			s.exec(insertIDs("x", 5, 34))
		}, false, 30},
	} {
		for _, isStopped := range []bool{false, true} {
			t.Run(fmt.Sprint(c.name, ", stopped ", isStopped), func(t *testing.T) {
				t.Parallel()
				s := newScene(t, createTable)
				if c.read > 0 {
					s.exec(insertIDs("k", 1, c.read))
				}
				noError(t, s.sync())
				c.change(s)
				if isStopped {
					s.restart()
				}
				err := s.sync()
				if c.asks {
					wantError(t, err, "wait for a choice")
				} else {
					noError(t, err)
				}
				s.wantTickets(int64(c.read) + c.unknown)
			})
		}
	}
}

// A copy over an empty table changes neither the inode nor the schema version.
func TestFirstRowsAtAStartWaitForAChoice(t *testing.T) {
	startOn := func(rows int) *scene {
		s := newScene(t, createTable)
		s.restart()
		s.exec(insertIDs("x", 1, rows))
		s.restart()
		return s
	}
	startOn(fewRows).wantTickets(fewRows)

	s := startOn(fewRows + 1)
	wantError(t, s.sync(), "wait for a choice")
	s.wantTickets(0)
	_, err := Choose(t.Context(), s.db, true, "a test")
	noError(t, err)
	s.restart() // no row was read yet, but they were chosen
	s.wantTickets(fewRows + 1)

	running := newScene(t, createTable)
	running.exec(insertIDs("x", 1, 30))
	noError(t, running.sync())
	running.wantTickets(30)
}

func TestChoiceForAReplacedFile(t *testing.T) {
	for _, c := range []struct {
		sendsAll bool
		skipped  int
		tickets  int64
	}{{true, 0, 3 + 20 + 15}, {false, 20, 3 + 15}} {
		s := newScene(t, createTable)
		s.exec(insertIDs("k", 1, 3))
		noError(t, s.sync())
		s.replace(insertIDs("k", 1, 2) + insertIDs("x", 3, 22))
		wantError(t, s.sync(), "wait for a choice")
		s.exec(migrate + insertIDs("new", 23, 37))
		skipped, err := Choose(t.Context(), s.db, c.sendsAll, "a test")
		noError(t, err)
		if skipped != c.skipped {
			t.Errorf("%d rows were skipped, want %d", skipped, c.skipped)
		}
		for range 2 {
			noError(t, s.sync())
			s.wantTickets(c.tickets)
			s.exec(`UPDATE comanda_outbox SET id = id + 100`) // so all are read again
		}
	}
}

func TestPoolOnTheOldFileDoesNotVouchForTheNew(t *testing.T) {
	s := newScene(t, createTable)
	start := func() error {
		pool, err := sql.Open(db.DriverName, s.app)
		noError(t, err)
		t.Cleanup(func() { noError(t, pool.Close()) })
		s.Reader, err = New(t.Context(), s.db, Options{Pool: pool, InApplication: true})
		noError(t, err)
		return s.sync()
	}
	noError(t, start())
	s.replace(insertIDs("x", 1, 25))
	noError(t, s.sync())
	err := start()
	if !errors.Is(err, errUndecided) {
		t.Errorf("the next start has read the history: %v", err)
	}
}
