package store

import (
	"context"
	"errors"
	"os"
	"sync"
	"testing"
	"testing/synctest"

	"comanda/store/db"
	"comanda/store/doctor"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/retain"
	"comanda/store/shop"
	"comanda/store/views"
)

// growWAL writes until the -wal holds at least that many bytes, which a reader keeps it from giving up.
func growWAL(t *testing.T, db *DB, bytes int64) {
	t.Helper()
	release := holdSnapshot(t, db)
	defer release()
	for i := int64(1); db.WALBytes() < bytes; i++ {
		update(t, db, func(tx *outbox.Tx) error {
			return shop.In(tx).KeepRefused(shop.Refused{Problem: "bad-json", Body: make([]byte, shop.RefusedBytes)})
		})
	}
}

// holdSnapshot has a reader look at the file as it is now until release is called.
func holdSnapshot(t *testing.T, db *DB) (release func()) {
	t.Helper()
	held, over, ended := make(chan struct{}), make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		_ = db.View(context.Background(), func(tx *outbox.Tx) error {
			_, err := views.In(tx).Counts()
			close(held)
			<-over
			return err
		})
	}()
	<-held
	return sync.OnceFunc(func() { close(over); <-ended })
}

// The -wal is written back without the writer, so commits wait only while it is emptied.
func TestCheckpointKeepsNobodyLong(t *testing.T) {
	pgtest.FileOnly(t, "checkpoints")
	synctest.Test(t, func(t *testing.T) {
		const walBytes = 1 << 20
		database := openNew(t)
		growWAL(t, database, walBytes)
		fileSize := func() int64 {
			info, err := os.Stat(database.Path())
			noError(t, err)
			return info.Size()
		}
		before := fileSize()

		release := make(chan struct{})
		go database.BetweenWrites(func() { <-release })
		synctest.Wait()
		var done db.Checkpointed
		var err error
		var checkpoint sync.WaitGroup
		checkpoint.Go(func() { done, err = database.Checkpoint(t.Context()) })
		synctest.Wait()
		withoutWriter := fileSize() - before
		close(release)
		checkpoint.Wait()

		noError(t, err)
		if done.Before < walBytes || done.After != 0 {
			t.Errorf("the -wal was not emptied: %+v", done)
		}
		grown := fileSize() - before
		if withoutWriter == 0 || withoutWriter != grown {
			t.Errorf("the file grew by %d bytes, %d of them without the writer", grown, withoutWriter)
		}
		noError(t, database.Optimize(t.Context()))
	})
}

// A reader that does not end is not waited for: the writer goes on at once, and the checkpoint can be tried again.
func TestCheckpointWaitsForNoReader(t *testing.T) {
	pgtest.FileOnly(t, "checkpoints")
	synctest.Test(t, func(t *testing.T) {
		database := openNew(t)
		put(t, database, outbox.TicketIssueRefund, 1)
		release := holdSnapshot(t, database)
		defer release()
		put(t, database, outbox.TicketInventorySync, 1) // newer than what the reader sees
		if _, err := database.Checkpoint(t.Context()); !errors.Is(err, db.ErrBusy) {
			t.Fatalf("beside a reader: %v, want ErrBusy", err)
		}
		put(t, database, outbox.TicketInventoryRelease, 1)
		release()
		done, err := database.Checkpoint(t.Context())
		if err != nil || done.After != 0 || done.Before == 0 {
			t.Errorf("without a reader: %+v %v", done, err)
		}
		wantNumber(t, database, 3, `SELECT count(*) FROM outbox`)
	})
}

// Another process that holds the file is not waited for either.
func TestCareWaitsForNoOtherProcess(t *testing.T) {
	pgtest.FileOnly(t, "checkpoints")
	synctest.Test(t, func(t *testing.T) {
		path := migratedPath(t)
		database := open(t, path, db.Options{})
		put(t, database, outbox.TicketIssueRefund, 1)
		other := raw(t, path)
		mustExec(t, other, `BEGIN IMMEDIATE`)
		if _, err := database.Checkpoint(t.Context()); !errors.Is(err, db.ErrBusy) {
			t.Errorf("checkpoint: %v, want ErrBusy", err)
		}
		if err := database.Optimize(t.Context()); !errors.Is(err, db.ErrBusy) {
			t.Errorf("optimize: %v, want ErrBusy", err)
		}
		mustExec(t, other, `ROLLBACK`)
		if err := database.Optimize(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

func TestNoCareForAClosedFile(t *testing.T) {
	database := openNew(t)
	if err := database.Close(); err != nil {
		t.Fatal(err)
	}
	if err := database.Optimize(t.Context()); !errors.Is(err, db.ErrClosed) {
		t.Errorf("got %v, want ErrClosed", err)
	}
}

// Doctor tells the result of the newest run of each task.
func TestDoctorTellsOfTasks(t *testing.T) {
	testrun.Slow(t, "runs every check of the doctor")
	db := openNew(t)
	if c := checkNamed(t, db, "nightly care"); c.Level != doctor.LevelOK || c.Answer != "no run yet" {
		t.Errorf("%+v", c)
	}
	run := func(tick int64, outcome string) {
		update(t, db, func(tx *outbox.Tx) error {
			if _, err := retain.In(tx).BeginTask("optimize", tick, tick); err != nil {
				return err
			}
			return retain.In(tx).EndTask("optimize", tick, tick, outcome)
		})
	}
	run(1, "first seen") // a task that the file does not know is only noted
	run(1000, retain.TaskFailed+"no room")
	if c := checkNamed(t, db, "nightly care"); c.Level != doctor.LevelWarning || c.Answer != "optimize 1970-01-01T00:00:01Z: failed: no room" {
		t.Errorf("%+v", c)
	}
	run(2000, "done")
	if c := checkNamed(t, db, "nightly care"); c.Level != doctor.LevelOK || c.Answer != "optimize 1970-01-01T00:00:02Z: done" {
		t.Errorf("%+v", c)
	}
}

// A table that has grown large is not analysed under the write lock. It loses the statistics of its small days, and no
// hot statement scans it.
func TestCareLeavesLargeTablesUnread(t *testing.T) {
	testrun.Slow(t, "large files")
	pgtest.FileOnly(t, "SQLite's plans")
	synctest.Test(t, func(t *testing.T) {
		database := openNew(t)
		analysed := func(want int64) {
			t.Helper()
			if err := database.Optimize(t.Context()); err != nil {
				t.Fatal(err)
			}
			wantNumber(t, database, want, `SELECT count(DISTINCT tbl) FROM sqlite_stat1 WHERE tbl = 'outbox'`)
		}
		put(t, database, outbox.TicketIssueRefund, 3)
		analysed(0) // statistics of three rows would have every settlement scan the table
		fillDone(t, database, 4997)
		if _, err := raw(t, database.Path()).Exec(`CREATE TABLE my_own (a); INSERT INTO my_own VALUES (1); ANALYZE my_own`); err != nil {
			t.Fatal(err)
		}
		analysed(1)
		wantNumber(t, database, 1, `SELECT count(*) FROM sqlite_stat1 WHERE tbl = 'my_own'`) // an application's statistics stay
		put(t, database, outbox.TicketInventorySync, 1)
		analysed(0)
		again := open(t, database.Path(), db.Options{})
		for _, p := range plans() {
			if got := plan(t, again, p.text); !passesBy(got) {
				t.Errorf("%s: %s", p.name, got)
			}
		}
	})
}
