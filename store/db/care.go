package db

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"time"

	sqlitelib "modernc.org/sqlite/lib"

	"comanda/store/platform"
)

// Time limits of one step of upkeep.
const (
	careAtWriter = time.Second      // on the writer's connection, where commits wait
	careAside    = 10 * time.Minute // on a separate connection
)

// Checkpointed is the size of the -wal in bytes before and after a checkpoint.
type Checkpointed struct {
	Before, After int64
	Litestream    bool // the file has Litestream's table; while that program runs, its read makes every Checkpoint busy
}

const sqlLitestream = `SELECT EXISTS (SELECT 1 FROM sqlite_schema WHERE name = '_litestream_seq')`

// Checkpoint writes the -wal back into the file and empties it. Most of the work runs on a separate connection while
// commits go on; the writer does the short rest. It returns ErrBusy when a reader or another process was in the way:
// nothing is lost, and it can be tried again.
func (db *DB) Checkpoint(ctx context.Context) (done Checkpointed, err error) {
	done.Before = db.WALBytes()
	if err := db.WriteBack(ctx); err != nil {
		return done, fmt.Errorf("write the wal back: %w", err)
	}
	err = db.errand(ctx, careAtWriter, func(ctx context.Context, c *sql.Conn) error {
		if err := c.QueryRowContext(ctx, sqlLitestream).Scan(&done.Litestream); err != nil {
			return interrupted(err)
		}
		return checkpoint(ctx, c, sqlEmptyWAL)
	})
	done.After = db.WALBytes()
	if err != nil {
		return done, fmt.Errorf("empty the wal: %w", err)
	}
	return done, nil
}

// WriteBack copies pages from the -wal into the file as far as readers allow, and syncs the file.
func (db *DB) WriteBack(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, careAside)
	defer cancel()
	c, done, err := db.aside(ctx, writerDSN(db.path, 0, db.opt.Synchronous, false)+switchToWAL)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, done()) }()
	if err := checkpoint(ctx, c, sqlWriteBack); err != nil && !errors.Is(err, ErrBusy) { // busy: another connection is checkpointing
		return err
	}
	return nil
}

// OwnReader opens a read-only connection beside the pool, for a long examination. done closes it.
func (db *DB) OwnReader(ctx context.Context) (c *sql.Conn, done func() error, err error) {
	return db.seam.ownReader(ctx)
}

// aside opens a connection for one piece of work that may take long, beside the writer and the readers.
func (db *DB) aside(ctx context.Context, dsn string) (*sql.Conn, func() error, error) {
	if err := db.CheckPath(); err != nil { // the path may name another file
		return nil, nil, err
	}
	pool, err := sql.Open(DriverName, dsn+db.opt.otherVFS())
	if err != nil {
		return nil, nil, err
	}
	return onlyConn(ctx, pool)
}

// onlyConn returns the one connection of a pool, and the function that closes both.
func onlyConn(ctx context.Context, pool *sql.DB) (*sql.Conn, func() error, error) {
	pool.SetMaxOpenConns(1)
	c, err := pool.Conn(ctx)
	if err != nil {
		return nil, nil, errors.Join(translate(err), pool.Close())
	}
	return c, func() error { return errors.Join(c.Close(), pool.Close()) }, nil
}

// A PASSIVE checkpoint blocks no other connection. TRUNCATE copies everything and empties the -wal.
const (
	sqlWriteBack = `PRAGMA wal_checkpoint(PASSIVE)`
	sqlEmptyWAL  = `PRAGMA wal_checkpoint(TRUNCATE)`
)

// checkpoint returns ErrBusy when another connection kept it from finishing.
func checkpoint(ctx context.Context, c *sql.Conn, pragma string) error {
	var busy, frames, moved int
	if err := c.QueryRowContext(ctx, pragma).Scan(&busy, &frames, &moved); err != nil {
		return interrupted(err)
	}
	if busy != 0 {
		return fmt.Errorf("%w, or by a reader", ErrBusy)
	}
	return nil
}

// interrupted translates err, and makes ErrBusy of a statement that ran into its time limit.
func interrupted(err error) error {
	if code(err) == sqlitelib.SQLITE_INTERRUPT || errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("%w: it took longer than it may", ErrBusy)
	}
	return translate(err)
}

func (db *DB) WALBytes() int64 {
	if db.OnServer() {
		return 0
	}
	if db.identity.wal != nil {
		size, same := platform.SizeIfSame(db.path+"-wal", db.identity.wal.ID)
		if same {
			return size
		}
	}
	st, err := os.Stat(db.path + "-wal")
	if err != nil {
		return 0
	}
	return st.Size()
}
