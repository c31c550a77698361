package db

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	sqlitelib "modernc.org/sqlite/lib"

	"comanda/store/platform"
)

// SQLite appends each commit to the -wal and restarts it only when no reader uses it. With overlapping reads and
// steady commits that moment never comes. So from walLong on, every process shortens its reads and the writer keeps
// trying to empty the -wal. From walFull on, commits wait too: once the -wal is copied into the file, new reads use
// the file alone and the -wal can be emptied (TestWALStaysShort).
const (
	walPages       = 3000                   // pages in the -wal at which a commit checkpoints
	walLong        = 24 << 20               // bytes at which the writer tries to empty it
	walFull        = 48 << 20               // bytes at which commits wait
	walHurry       = time.Second            // how long a read may last meanwhile
	walTry         = 100 * time.Millisecond // pause between tries, and the longest wait of one, which holds the write lock
	walLongestWait = 12 * time.Second       // how long commits wait: more than two reads of 5 s in another process
	walFirstRest   = 30 * time.Second       // pause after commits waited in vain; doubles each time
	walLastRest    = 10 * time.Minute       // the longest such pause: an endless reader must not stop the orders
)

const walReason = " while the -wal had to be emptied"

// walKeeper is the writer's part in keeping the -wal short. Only the writer uses it.
type walKeeper struct {
	db     *DB
	long   bool          // it was due at the last look
	held   bool          // and commits must wait
	full   time.Time     // since when commits wait; zero if they don't
	rest   time.Time     // no try before this time
	waited time.Time     // when the last try began that waited for readers
	pause  time.Duration // length of the last rest
}

// look decides what the next turn does about the -wal.
func (k *walKeeper) look() {
	k.long = k.due()
	k.held = k.long && k.holdsUp()
}

// due reports whether the -wal should be emptied. It is false during a check or a copy of the whole file, which
// can't be cut short.
func (k *walKeeper) due() bool {
	if !k.db.WALReaches(walLong) {
		k.full, k.pause = time.Time{}, 0 // another process may have restarted it
		return false
	}
	return !time.Now().Before(k.rest) && !k.db.reads.endless() && !k.db.beingCopied()
}

// holdsUp reports whether commits must wait until the -wal is empty.
func (k *walKeeper) holdsUp() bool {
	if !k.db.WALReaches(walFull) {
		return false
	}
	if k.full.IsZero() {
		k.full = time.Now()
	}
	return true
}

// empty tries once. A reader in another process can make it fail. Only one try in walHurry waits for readers:
// Litestream ends its read only once it has the write lock, which a waiting try holds.
func (k *walKeeper) empty() {
	k.db.reads.hurry(walHurry, walReason)
	var wait time.Duration
	if time.Since(k.waited) >= walHurry {
		wait, k.waited = walTry, time.Now()
	}
	switch {
	case k.db.emptyWAL(wait):
		k.full, k.pause = time.Time{}, 0
	case !k.full.IsZero() && time.Since(k.full) > walLongestWait:
		k.pause = min(max(2*k.pause, walFirstRest), walLastRest)
		k.full, k.rest = time.Time{}, time.Now().Add(k.pause)
	}
}

// emptyWAL checkpoints the whole -wal and reports whether it is empty.
func (db *DB) emptyWAL(wait time.Duration) bool {
	if db.CheckPath() != nil { // the open -wal may not belong to the files at the path
		return false
	}
	defer db.activity.enter(Idle)
	db.activity.enter(Syncing)
	db.writerWaits(wait)
	defer db.writerWaits(0)
	return checkpoint(context.Background(), db.writer.sql, sqlEmptyWAL) == nil
}

// writerWaits sets SQLite's busy timeout on the writer's connection. It is normally 0, because begin polls by itself.
func (db *DB) writerWaits(d time.Duration) {
	_, _ = db.writer.sql.ExecContext(context.Background(), fmt.Sprintf(`PRAGMA busy_timeout = %d`, d.Milliseconds()))
}

// WALReaches reports whether the frames in use fill the first n bytes of the -wal. Its size does not tell: a -wal that is
// restarted without being emptied, as Litestream does it, keeps its stale frames (TestRestartedWALIsShort).
func (db *DB) WALReaches(n int64) bool {
	if db.WALBytes() < n {
		return false
	}
	wal, err := openWAL(db.path + "-wal")
	if err != nil {
		return true
	}
	defer wal.Close()
	head, frame := make([]byte, walHeader), make([]byte, frameHeader)
	if _, err := wal.ReadAt(head, 0); err != nil {
		return true
	}
	size := frameHeader + int64(binary.BigEndian.Uint32(head[8:]))
	_, err = wal.ReadAt(frame, walHeader+(n-walHeader-frameHeader)/size*size)
	return err != nil || sameSalts(head, frame)
}

// sameSalts is false for a stale frame, which was written before the last restart of the -wal.
func sameSalts(head, frame []byte) bool { return bytes.Equal(frame[8:16], head[16:24]) }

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

// hasWAL reports whether commits lie beside the file at path.
func hasWAL(path string) bool {
	wal, err := os.Stat(path + "-wal")
	return err == nil && wal.Size() > 0
}

// Time limits of one step of upkeep.
const (
	upkeepAtWriter = time.Second      // on the writer's connection, where commits wait
	upkeepAside    = 10 * time.Minute // on a separate connection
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
	err = db.onWriterConn(ctx, upkeepAtWriter, func(ctx context.Context, c *sql.Conn) error {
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
	ctx, cancel := context.WithTimeout(ctx, upkeepAside)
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

// WALFile is the -wal as Open rewrites it. An *os.File is one.
type WALFile interface {
	io.ReaderAt
	io.WriterAt
	io.Closer
	Sync() error
}

// openWAL opens the -wal beside SQLite. Closing a descriptor drops all POSIX locks of the process on that file, so
// this must never be done to the database or its -shm. SQLite takes no lock on the -wal (TestNothingOpensAnOpenFile).
func openWAL(name string) (WALFile, error) {
	return platform.OpenFile(name, os.O_RDWR|platform.NoFollow)
}

// rewriteChunk is how many bytes are rewritten under one hold of the write lock.
const rewriteChunk = 64 << 10

// rewriteWAL writes the -wal once more, byte for byte, and syncs it.
//
// The -wal of a killed process may be in the page cache only: its sync was never made, or failed, and no later sync
// writes the pages of a failed one (https://lwn.net/Articles/752063/). A power cut would lose that transaction and
// all after it (TestFailedSyncThenKillThenPowerLoss).
func (db *DB) rewriteWAL(ctx context.Context) (err error) {
	if db.WALBytes() == 0 {
		return nil
	}
	wal, err := db.opt.OpenWAL(db.path + "-wal")
	if err != nil {
		return diskFault(err)
	}
	defer func() { err = errors.Join(err, diskFault(wal.Close())) }()
	buf := make([]byte, rewriteChunk)
	for offset := int64(0); ; offset += rewriteChunk {
		n, err := db.rewriteAt(ctx, wal, buf, offset)
		// Busy for the whole timeout means a living writer, which rewrote the -wal at its own start.
		if err != nil && !errors.Is(err, ErrBusy) {
			return err
		}
		if n < len(buf) {
			return diskFault(wal.Sync())
		}
	}
}

// rewriteAt rewrites one chunk and returns its length. The write lock keeps other processes from changing the bytes
// between the read and the write.
func (db *DB) rewriteAt(ctx context.Context, wal WALFile, buf []byte, offset int64) (int, error) {
	if _, err := db.writer.sql.ExecContext(ctx, sqlBeginWrite); err != nil {
		return 0, translate(err)
	}
	n, err := wal.ReadAt(buf, offset)
	if err == nil || errors.Is(err, io.EOF) {
		_, err = wal.WriteAt(buf[:n], offset)
	}
	_, unlock := db.writer.sql.ExecContext(context.WithoutCancel(ctx), sqlRollback)
	return n, errors.Join(diskFault(err), unlock)
}
