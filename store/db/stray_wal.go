package db

import (
	"context"
	"database/sql"
	"errors"
	"os"
	"time"

	"comanda/store/platform"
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
	file, err := platform.Stat(path)
	if errors.Is(err, os.ErrNotExist) || (err == nil && file.Size() == 0) { // SQLite would delete the -wal
		return Refuse("%[1]s is missing or empty, and %[1]s-wal holds its latest commits: put the file back, or move the -wal away to begin anew; nothing was touched", path)
	}
	if err != nil || (!changedAfter(file, wal) && !behindWAL(ctx, path)) {
		return nil
	}
	opt.Report("checking that the file and its -wal belong together")
	if whole, err := isWhole(ctx, probeDSN(path, false)); err != nil || whole {
		return nil // Open reports other errors
	}
	if whole, err := isWhole(ctx, probeDSN(path, true)); (err != nil || !whole) && !behindWAL(ctx, path) {
		return nil // the file's own damage
	}
	return Refuse("%[1]s does not belong to the -wal beside it: another copy was put in its place, and together they are damaged. "+
		"Put back the file that was there. To go on with this copy and without the later orders, move %[1]s-wal and %[1]s-shm away "+
		"and run `comanda doctor --accept-loss`; nothing was touched", path)
}

// changedAfter reports whether the file was written or renamed after the last commit. A kill in a checkpoint looks the
// same, and must not delay the start on a large file.
func changedAfter(file *platform.FileInfo, wal os.FileInfo) bool {
	after := file.Changed.Sub(wal.ModTime())
	return after > checkpointLag || (after > 0 && file.Size() <= SmallFile)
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
