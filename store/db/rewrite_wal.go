package db

import (
	"context"
	"errors"
	"io"
	"os"

	"comanda/store/platform"
)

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
