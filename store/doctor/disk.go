package doctor

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"comanda/store/db"
	"comanda/store/platform"
)

// LeastFree is how many bytes the disk must have free; less is wrong, and a server is not ready.
const LeastFree = 16 << 20

// The bounds of the other checks of the disk.
const (
	fastestSync = 20 * time.Microsecond // no disk is faster: a quicker sync only reached memory
	largestWAL  = 128 << 20             // bytes; more means that a reader never ends
	syncsToTime = 5
	bytesToSync = 4096
)

func checkDisk(_ context.Context, db *DB) []Check {
	return append(append(db.checkSpace(), CheckBallast(db), db.checkSync(), db.checkWAL()), db.checkModes()...)
}

func (d *DB) checkSpace() []Check {
	space, err := d.Options().Space(filepath.Dir(d.Path()))
	if err != nil {
		return []Check{{Code: "disk", Name: "disk", Level: LevelWarning, Answer: err.Error()}}
	}
	return []Check{judgeSpace(space), judgeFilesystem(space.Filesystem)}
}

func judgeSpace(s db.Space) Check {
	c := Check{Code: "disk_space", Name: "disk space", Level: LevelOK, Answer: fmt.Sprintf("%d MiB free of %d MiB", s.Free>>20, s.Total>>20)}
	switch words := s.Warning(); {
	case s.Free < LeastFree:
		c.Level, c.Detail = LevelWrong, "there is no room to take new work: free some space"
	case words != "":
		c.Level, c.Detail = LevelWarning, words
	}
	return c
}

func judgeFilesystem(kind string) Check {
	c := Check{Code: "filesystem", Name: "filesystem", Level: LevelOK, Answer: kind}
	switch kind {
	case "FAT", "exFAT":
		c.Level, c.Detail = LevelWarning, "it has no journal: a power cut can damage it as a whole; put the file on ext4, NTFS, APFS or the like"
	case "FUSE":
		c.Level, c.Detail = LevelWarning, "a program provides it, and only that knows whether a sync reaches a disk; put the file on ext4, NTFS, APFS or the like"
	case "tmpfs":
		c.Level, c.Detail = LevelWarning, "it is kept in memory: a power cut forgets it; put the file on a disk"
	}
	return c
}

// checkSync measures a sync, for which every commit waits.
func (d *DB) checkSync() Check {
	times, err := TimeSyncs(filepath.Dir(d.Path()), syncsToTime)
	if err != nil {
		return Check{Code: "sync", Name: "sync", Level: LevelWarning, Answer: "can't be measured: " + err.Error()}
	}
	return judgeSync(times[len(times)/2].Round(time.Microsecond))
}

func judgeSync(took time.Duration) Check {
	c := Check{Code: "sync", Name: "sync", Level: LevelOK, Answer: took.String()}
	if TooFast(took) {
		c.Level, c.Detail = LevelWarning, "too fast to be true: the disk or the filesystem says that a write is safe before it is"
	}
	return c
}

// TooFast reports whether no disk could have put something on it in that time.
func TooFast(sync time.Duration) bool { return sync < fastestSync }

// TimeSyncs writes 4 KiB to a file of its own in dir, syncs it, and does so n times. It returns their durations, the
// shortest first.
func TimeSyncs(dir string, n int) (times []time.Duration, err error) {
	f, err := os.CreateTemp(dir, ".comanda-sync-*")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close(), platform.Remove(f.Name())) }()
	for range n {
		if _, err := f.Write(make([]byte, bytesToSync)); err != nil {
			return nil, err
		}
		elapsed := platform.Stopwatch()
		if err := f.Sync(); err != nil {
			return nil, err
		}
		times = append(times, elapsed())
	}
	slices.Sort(times)
	return times, nil
}

func (d *DB) checkWAL() Check {
	st, err := os.Stat(d.Path() + "-wal")
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return Check{Code: "wal", Name: "wal", Level: LevelWarning, Answer: err.Error()}
	}
	if err != nil {
		return judgeWAL(0)
	}
	if st.Size() > largestWAL && !d.WALReaches(largestWAL) {
		return Check{Code: "wal", Name: "wal", Level: LevelOK, Answer: fmt.Sprintf("%d KiB, not all in use", st.Size()>>10)}
	}
	return judgeWAL(st.Size())
}

func judgeWAL(size int64) Check {
	c := Check{Code: "wal", Name: "wal", Level: LevelOK, Answer: fmt.Sprintf("%d KiB", size>>10)}
	if size > largestWAL {
		c.Level, c.Detail = LevelWarning, "it grows while a read does not end: find the long query and stop it"
	}
	return c
}
