package engine

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/binary"
	"errors"
	"os"
	"time"
)

// SmallFile is the size in bytes up to which a check of the whole file hardly delays a start.
const SmallFile = 4 << 20

// checkpointLag is how long after the last commit a checkpoint may still write to the file.
const checkpointLag = 10 * time.Second

// checkPair refuses a file beside a -wal that was written for another state of it, as when an old copy was put back after
// a power cut. SQLite would lay that -wal over the copy and ruin both. The proof is a file that is whole alone and broken
// with its -wal. That reads every page, so it is sought only on a suspicion.
func checkPair(ctx context.Context, path string, opt Options) error {
	wal, err := os.Stat(path + "-wal")
	if err != nil || wal.Size() == 0 {
		return nil
	}
	file, err := os.Stat(path)
	if errors.Is(err, os.ErrNotExist) || err == nil && file.Size() == 0 { // SQLite would delete the -wal
		return Refuse("%[1]s is missing or empty, and %[1]s-wal holds its latest commits: put the file back, or move the -wal away to begin anew; nothing was touched", path)
	}
	if err != nil || !changedAfter(file, wal) && !lacksPages(path) {
		return nil
	}
	opt.report("checking that the file and its -wal belong together")
	if whole, err := isWhole(ctx, probeDSN(path, false)); err != nil || whole {
		return nil // Open reports other errors
	}
	if whole, err := isWhole(ctx, probeDSN(path, true)); (err != nil || !whole) && !lacksPages(path) {
		return nil // the file's own damage
	}
	return Refuse("%[1]s does not belong to the -wal beside it: another copy was put in its place, and together they are damaged. "+
		"Put back the file that was there. To go on with this copy and without the later orders, move %[1]s-wal and %[1]s-shm away "+
		"and run `comanda doctor --accept-loss`; nothing was touched", path)
}

// changedAfter reports whether the file was written or renamed after the last commit. A kill in a checkpoint looks the
// same, and must not delay the start on a large file.
func changedAfter(file, wal os.FileInfo) bool {
	after := changedAt(file).Sub(wal.ModTime())
	return after > checkpointLag || after > 0 && file.Size() <= SmallFile
}

func isWhole(ctx context.Context, dsn string) (bool, error) {
	db, err := sql.Open(DriverName, dsn)
	if err != nil {
		return false, err
	}
	defer db.Close()
	var found Findings
	err = found.Check(ctx, db, `PRAGMA integrity_check`)
	return found.None(), err
}

// The layout of a -wal, and the one page of a file that is never written (https://sqlite.org/fileformat2.html).
const (
	walHeader   = 32
	frameHeader = 24
	lockByte    = 1 << 30
)

// lacksPages reports whether the last commit counts on pages that are neither in the file nor in its -wal. An older copy
// is shorter, so it does.
func lacksPages(path string) bool {
	inWAL, pages, pageSize := readFrames(path + "-wal")
	file, err := os.Stat(path) // afterwards, since a checkpoint may run meanwhile
	if err != nil || pageSize == 0 {
		return false
	}
	for page := file.Size()/pageSize + 1; page <= pages; page++ {
		if !inWAL[page] && page != lockByte/pageSize+1 {
			return true
		}
	}
	return false
}

// readFrames returns the pages in a -wal, and how many the database has after its last commit.
func readFrames(name string) (inWAL map[int64]bool, pages, pageSize int64) {
	wal, err := openWAL(name)
	if err != nil {
		return nil, 0, 0
	}
	defer wal.Close()
	head, frame := make([]byte, walHeader), make([]byte, frameHeader)
	if _, err := wal.ReadAt(head, 0); err != nil {
		return nil, 0, 0
	}
	number := func(b []byte) int64 { return int64(binary.BigEndian.Uint32(b)) }
	inWAL, pageSize = map[int64]bool{}, number(head[8:])
	for at := int64(walHeader); ; at += frameHeader + pageSize {
		if _, err := wal.ReadAt(frame, at); err != nil || !bytes.Equal(frame[8:16], head[16:24]) { // other salts mark a stale frame
			return inWAL, pages, pageSize
		}
		inWAL[number(frame)] = true
		if after := number(frame[4:]); after > 0 {
			pages = after
		}
	}
}
