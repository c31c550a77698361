package engine

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"time"

	"modernc.org/sqlite"
)

// pagesAtOnce is how many pages are copied between two checks of the context.
const pagesAtOnce = 1024

// Copy writes a snapshot of the file at from to a new file at to, through SQLite's backup
// (https://sqlite.org/backup.html). The source is opened read-only, and other processes may go on writing to it. It
// returns ErrRefused as Open does. An unfinished copy is removed.
func Copy(ctx context.Context, from, to string) (err error) {
	full, err := resolve(from, true)
	if err != nil {
		return err
	}
	if _, err := probe(ctx, full); err != nil {
		return unlessInterrupted(ctx, full, err)
	}
	mine, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600) // private
	if err != nil {
		return Refuse("the copy can't be made: %v", err)
	}
	if err := mine.Close(); err != nil {
		return err
	}
	defer func() {
		if err != nil {
			err = errors.Join(unlessInterrupted(ctx, full, translate(err)), os.Remove(to))
		}
	}()
	before, quiet := stillnessOf(full)
	if err := copyOnce(ctx, full, to, quiet); err != nil {
		return err
	}
	if after, still := stillnessOf(full); quiet && (!still || after != before) { // another process opened it meanwhile
		return copyOnce(ctx, full, to, false)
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
	quiet := errors.Is(shmErr, os.ErrNotExist) && (errors.Is(walErr, os.ErrNotExist) || walErr == nil && wal.Size() == 0)
	return stillness{st.Size(), st.ModTime()}, quiet
}

// copyOnce copies in one read transaction. A quiet file is read without locks and without making a -wal.
func copyOnce(ctx context.Context, from, to string, quiet bool) (err error) {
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
	err = conn.Raw(func(driverConn any) error { return copyPages(ctx, driverConn, to) })
	_, rollback := conn.ExecContext(context.WithoutCancel(ctx), sqlRollback)
	return errors.Join(err, rollback)
}

func copyPages(ctx context.Context, driverConn any, to string) (err error) {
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
	}
	return b.Finish()
}
