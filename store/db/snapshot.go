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
		return nil, Refuse("%s is not a SQLite file that can be read (%v): if it is the shop's file, %s; it was not touched", path, err, WayOut)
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

// InMemory runs fn on an empty database that has no file.
func InMemory(ctx context.Context, fn func(*sql.Conn) error) error {
	return withConn(ctx, ":memory:", fn)
}

func sizeOf(path string) int64 {
	st, err := os.Stat(path)
	if err != nil {
		return 0
	}
	return st.Size()
}
