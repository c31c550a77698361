package db

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"time"

	"modernc.org/sqlite"

	"comanda/schema"
	"comanda/store/platform"
)

// pagesAtOnce is how many pages are copied between two syncs. One sync at the end would hold up the shop's own.
const pagesAtOnce = 64

// copyingNote is renewed while a copy advances. Writers then let the -wal grow, instead of making orders wait for a
// reader that can't hurry. The note of a copy that hangs or was killed goes stale.
const (
	copyingNote  = ".copying"
	copyingStale = 15 * time.Second
)

func (db *DB) beingCopied() bool {
	st, err := os.Stat(db.path + copyingNote)
	return err == nil && time.Since(st.ModTime()).Abs() < copyingStale && !db.Tight()
}

// Copy writes a snapshot of the file at from to a new file at to, through SQLite's backup
// (https://sqlite.org/backup.html). The source is opened read-only, and other processes may go on writing to it. It
// returns ErrRefused as Open does. An unfinished copy is removed.
func Copy(ctx context.Context, from, to string, progress func(string)) (err error) {
	full, err := Resolve(from, true)
	if err != nil {
		return err
	}
	if _, err := probe(ctx, full); err != nil {
		return unlessInterrupted(ctx, full, err)
	}
	mine, err := platform.CreatePrivate(to)
	if err != nil {
		return Refuse("the copy can't be made: %v", err)
	}
	defer func() {
		if err = errors.Join(err, mine.Close()); err != nil {
			err = errors.Join(unlessInterrupted(ctx, full, translate(err)), platform.Remove(to))
		}
	}()
	_ = platform.CopyACL(to, full) // so that the owner can read the service's backups; after a failure the copy stays private
	before, quiet := stillnessOf(full)
	defer removeNote(full + copyingNote)
	advanced := func(done, all int) error {
		if !quiet {
			_ = writeNote(full+copyingNote, "") // without it orders may wait
		}
		progress(fmt.Sprintf("copying the file: %d %% of %d MiB", 100*int64(done)/int64(max(all, 1)), int64(all)*schema.PageSize>>20))
		return mine.Sync()
	}
	if err := copyOnce(ctx, full, to, quiet, advanced); err != nil {
		return err
	}
	if after, still := stillnessOf(full); quiet && (!still || after != before) { // another process opened it meanwhile
		quiet = false
		return copyOnce(ctx, full, to, quiet, advanced)
	}
	return nil
}

// stillness is the size and time of a file that no process has open.
type stillness struct {
	size int64
	at   time.Time
}

// stillnessOf also reports whether the file is quiet: it has no -shm, and its -wal is missing or empty.
func stillnessOf(path string) (stillness, bool) {
	st, err := os.Stat(path)
	if err != nil {
		return stillness{}, false
	}
	_, shmErr := os.Stat(path + "-shm")
	wal, walErr := os.Stat(path + "-wal")
	quiet := errors.Is(shmErr, os.ErrNotExist) && (errors.Is(walErr, os.ErrNotExist) || (walErr == nil && wal.Size() == 0))
	return stillness{st.Size(), st.ModTime()}, quiet
}

// copyOnce copies in one read transaction. A quiet file is read without locks and without making a -wal.
func copyOnce(ctx context.Context, from, to string, quiet bool, advanced func(done, all int) error) (err error) {
	pool, err := sql.Open(DriverName, probeDSN(from, quiet))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, pool.Close()) }()
	conn, err := pool.Conn(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, conn.Close()) }()
	if _, err := conn.ExecContext(ctx, sqlBeginRead); err != nil { // one snapshot, or each commit would restart the backup
		return err
	}
	if _, err := conn.ExecContext(ctx, `SELECT count(*) FROM sqlite_schema`); err != nil {
		return err
	}
	err = conn.Raw(func(driverConn any) error { return copyPages(ctx, driverConn, to, advanced) })
	_, rollback := conn.ExecContext(context.WithoutCancel(ctx), sqlRollback)
	return errors.Join(err, rollback)
}

func copyPages(ctx context.Context, driverConn any, to string, advanced func(done, all int) error) (err error) {
	source, ok := driverConn.(interface {
		NewBackup(string) (*sqlite.Backup, error)
	})
	if !ok {
		return errors.New("the SQLite driver can't copy a file")
	}
	b, err := source.NewBackup(FileURI(to, nil))
	if err != nil {
		return fmt.Errorf("begin the copy: %w", err)
	}
	for more := true; more; {
		if err := ctx.Err(); err != nil {
			return errors.Join(err, b.Finish())
		}
		if more, err = b.Step(pagesAtOnce); err != nil {
			return errors.Join(fmt.Errorf("copy pages: %w", err), b.Finish())
		}
		if err := advanced(b.PageCount()-b.Remaining(), b.PageCount()); err != nil {
			return errors.Join(err, b.Finish())
		}
	}
	return b.Finish()
}
