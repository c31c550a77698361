package outbox

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/gofrs/flock"
)

// witnessPrefix begins the witness line of a lock file: the last sequence number that its process acknowledged. No
// ticket's id begins so.
const witnessPrefix = "s"

// testify writes the witness line after each commit, before any caller is answered. The line is not synced and not in the
// database. It outlives a kill, and then says how far the file must reach at least.
func (h *Holder) testify(seq int64) {
	line := fmt.Appendf(nil, "%s%0*d\n", witnessPrefix, slotWidth-2, seq)
	_, _ = h.file.WriteAt(line, int64(h.slots*slotWidth)) // a note that fails proves nothing, and breaks nothing
}

// Testimony is the witness line of a dead process, with the lock on its file, so that only one starting process reads it.
type Testimony struct {
	Holder string
	seq    int64
	lock   *flock.Flock
}

// testimonies are those of the dead processes whose lock files no start has read yet. dismiss must be called with them.
func (db *DB) testimonies() (heard []Testimony) {
	names, _ := LockFiles(db)
	for _, name := range names {
		if seq, _ := witnessIn(name); seq == 0 {
			continue
		}
		lock := lockOfDead(name)
		if lock == nil {
			continue
		}
		seq, _ := witnessIn(name) // again, under the lock: another start may have read and removed it
		if seq == 0 {
			_ = lock.Unlock()
			continue
		}
		heard = append(heard, Testimony{Holder: db.holderOf(name), seq: seq, lock: lock})
	}
	return heard
}

// lockOfDead takes the lock of a dead process. A process that only probes it shares it for a moment, so it is tried again.
func lockOfDead(name string) *flock.Flock {
	lock := flock.New(name, flock.SetFlag(os.O_RDWR))
	for range 3 {
		if tryLock(lock) {
			return lock
		}
		time.Sleep(2 * time.Millisecond)
	}
	_ = lock.Close()
	return nil
}

// dismiss gives the locks back. If the testimonies were noted in the database, it removes the witness lines.
func (db *DB) dismiss(heard []Testimony, noted bool) {
	for _, t := range heard {
		if _, at := witnessIn(t.lock.Path()); noted && at >= 0 {
			_ = os.Truncate(t.lock.Path(), at)
		}
		_ = t.lock.Unlock()
	}
}

// missing is how far the testimonies reach beyond the file.
func missing(heard []Testimony, reached int64) (n int64) {
	for _, t := range heard {
		n = max(n, t.seq-reached)
	}
	return n
}

func hasTestimony(heard []Testimony, holder string) bool {
	return slices.ContainsFunc(heard, func(t Testimony) bool { return t.Holder == holder })
}

// witnessIn reads a lock file's witness line and its offset; 0 and -1 without one.
func witnessIn(name string) (seq, at int64) {
	text, err := os.ReadFile(name) // a lock file of ours, not the database
	if err != nil {
		return 0, -1
	}
	at = int64(bytes.LastIndex(text, []byte(witnessPrefix)))
	if at < 0 {
		return 0, -1
	}
	digits, _, _ := bytes.Cut(text[at+int64(len(witnessPrefix)):], []byte("\n"))
	seq, err = strconv.ParseInt(string(digits), 10, 64)
	if err != nil {
		return 0, at
	}
	return max(seq, 0), at
}

// Unheard reads the testimonies of dead processes, and leaves them for the next start.
func Unheard(db *DB) (all []Testimony) {
	names, _ := LockFiles(db)
	for _, name := range names {
		if seq, _ := witnessIn(name); seq > 0 && !HolderLives(db, db.holderOf(name)) {
			all = append(all, Testimony{Holder: db.holderOf(name), seq: seq})
		}
	}
	return all
}

// MissingCommits is how many acknowledged sequence numbers the testimonies name beyond the file's.
func MissingCommits(ctx context.Context, db *DB, heard []Testimony) (n int64) {
	_ = db.View(ctx, func(tx *Tx) error {
		reached, err := tx.sql.CommittedSeq()
		if err != nil {
			return err
		}
		n = missing(heard, reached)
		return nil
	})
	return n
}
