package db

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"sync/atomic"
	"time"

	"modernc.org/sqlite"

	"comanda/schema"
	"comanda/store/platform"
)

// Snapshot is one read transaction on a file that may be in use. It needs no write to the file's disk, so that may be
// full or read-only. It is for one goroutine, and ends with Close or with the context that it was opened with.
type Snapshot struct {
	path     string
	pool     *sql.DB
	conn     *sql.Conn
	unlocked *[2]stillness // of the file and its -wal, if no lock keeps a writer from changing the snapshot

	ctx      context.Context
	end      context.CancelCauseFunc
	released chan struct{}
	born     time.Time
	querying atomic.Bool
	usedAt   atomic.Int64 // the snapshot's age when it was last read
}

var (
	errStalled = errors.New("the copy stood still, and was given up so that new work need not wait for it")
	errWoken   = errors.New("another program began to write to the file during the copy: try again")
)

// OpenSnapshot returns ErrRefused as Open does.
func OpenSnapshot(ctx context.Context, path string) (*Snapshot, error) {
	path, err := Resolve(path, true)
	if err != nil {
		return nil, err
	}
	if sizeOf(path) == 0 { // SQLite would delete the -wal
		return nil, Refuse("%s is empty, and only its -wal is left: put the file back, or restore a backup; nothing was touched", path)
	}
	s := &Snapshot{path: path, released: make(chan struct{}), born: time.Now()}
	h, err := s.beginSomehow(ctx)
	if IsDamage(err) {
		return nil, Refuse("%s is not a SQLite file that can be read (%v): if it is comanda's database, %s; it was not touched", path, err, WayOut)
	}
	if err != nil {
		return nil, unlessInterrupted(ctx, path, fmt.Errorf("read %s: %w", path, translate(err)))
	}
	s.ctx, s.end = context.WithCancelCause(ctx)
	go s.watch()
	if err := h.check(path); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// beginSomehow tries the ways to read a -wal, from the usual one to the one that asks least of the disk
// (https://sqlite.org/wal.html#read_only_databases).
func (s *Snapshot) beginSomehow(ctx context.Context) (header, error) {
	h, err := s.begin(ctx, probeDSN(s.path, false))
	if !wantedToWrite(err) {
		return h, err
	}
	// The -shm can't grow. SQLite then takes its locks on it, and keeps the index of the -wal in memory.
	h, err = s.begin(ctx, probeDSN(s.path, false)+"&readonly_shm=1")
	if !wantedToWrite(err) {
		return h, err
	}
	_, noWAL := os.Stat(s.path + "-wal")
	_, noSHM := os.Stat(s.path + "-shm")
	if noWAL == nil && noSHM == nil { // a process may have it open
		return h, err
	}
	// One of the two is missing and can't be made. So no process has the file open, and none can open it.
	s.unlocked = new(s.stillness())
	if sizeOf(s.path+"-wal") == 0 {
		return s.begin(ctx, probeDSN(s.path, true))
	}
	return s.begin(ctx, FileURI(s.path, url.Values{"mode": {"ro"}, "vfs": {platform.LocklessVFS}, "_pragma": {"locking_mode(EXCLUSIVE)"}}))
}

// wantedToWrite reports whether a read may have failed only because the disk takes no write.
func wantedToWrite(err error) bool {
	return !IsDamage(err) && (IsDiskFault(err) || IsFull(err))
}

func (s *Snapshot) begin(ctx context.Context, dsn string) (h header, err error) {
	s.pool, err = sql.Open(DriverName, dsn)
	if err != nil {
		return h, err
	}
	s.conn, err = s.pool.Conn(ctx)
	if err != nil {
		return h, errors.Join(err, s.pool.Close())
	}
	_, err = s.conn.ExecContext(ctx, `PRAGMA temp_store = MEMORY; `+sqlBeginRead)
	if err == nil {
		h, err = scanHeader(ctx, s.conn) // the first read fixes the snapshot
	}
	if err != nil {
		s.release()
	}
	return h, err
}

func (s *Snapshot) release() {
	_ = s.conn.Close() // nothing was written
	_ = s.pool.Close()
}

func (s *Snapshot) stillness() [2]stillness {
	file, _ := stillnessOf(s.path)
	wal, _ := stillnessOf(s.path + "-wal")
	return [2]stillness{file, wal}
}

// watch has writers let the -wal grow while the snapshot is being read. If it is not, as when a stick hangs or a browser
// has paused its download, the snapshot is given up once the -wal is long.
func (s *Snapshot) watch() {
	defer close(s.released)
	defer removeNote(s.path + copyingNote)
	defer s.release()
	ticker := time.NewTicker(copyingStale / 3)
	defer ticker.Stop()
	for {
		unusedFor := time.Since(s.born) - time.Duration(s.usedAt.Load())
		if s.querying.Load() || unusedFor < copyingStale {
			_ = writeNote(s.path+copyingNote, "") // without it orders may wait
		} else if sizeOf(s.path+"-wal") >= walLong {
			s.end(errStalled)
		}
		select {
		case <-s.ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

// Close returns when the file is let go. A second call does nothing.
func (s *Snapshot) Close() {
	s.end(ErrClosed)
	<-s.released
}

// Query runs fn on the snapshot's connection.
func (s *Snapshot) Query(fn func(context.Context, *sql.Conn) error) error {
	s.querying.Store(true)
	defer s.querying.Store(false)
	defer s.used()
	return s.outcome(fn(s.ctx, s.conn))
}

func (s *Snapshot) used() { s.usedAt.Store(int64(time.Since(s.born))) }

// Pages writes the snapshot as a file of its own, with the commits of the -wal in it. instead has pages, by their
// numbers, that take the place of the snapshot's.
func (s *Snapshot) Pages(w io.Writer, instead map[int64][]byte) error {
	return s.outcome(s.pages(w, instead))
}

func (s *Snapshot) pages(w io.Writer, instead map[int64][]byte) error {
	rows, err := s.conn.QueryContext(s.ctx, `SELECT pgno, data FROM sqlite_dbpage ORDER BY pgno`)
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		var number int64
		var page []byte // no sql.RawBytes, which would hold the connection while w hangs
		if err := rows.Scan(&number, &page); err != nil {
			return err
		}
		if instead[number] != nil {
			page = instead[number]
		}
		s.used()
		if _, err := w.Write(page); err != nil {
			return err
		}
	}
	return rows.Err()
}

// outcome puts the reason why a snapshot has ended, or can't be trusted, in the place of a read's own result.
func (s *Snapshot) outcome(err error) error {
	if s.ctx.Err() != nil {
		return context.Cause(s.ctx)
	}
	if s.unlocked != nil && *s.unlocked != s.stillness() {
		return errWoken
	}
	return err
}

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
