package outbox

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"time"

	"comanda/store/platform"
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
	lock   platform.Lock
}

// testimonies are those of the dead processes whose lock files no start has read yet. dismiss must be called with them.
func (d *DB) testimonies() (heard []Testimony) {
	names := LockFiles(d)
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
		heard = append(heard, Testimony{Holder: d.holderOf(name), seq: seq, lock: lock})
	}
	return heard
}

// sharersWait is how long a start waits for the processes that share a dead holder's lock. The slowest of them frees that
// holder's tickets, which takes one commit.
const sharersWait = 5 * time.Second

// lockOfDead takes the lock of a dead process for this one alone. It returns nil if the holder lives, or if another start
// keeps the lock. Only a dead holder's lock can be shared, so sharers are waited for. A start that sweeps has the lock
// for a moment only, so it is tried three times.
func lockOfDead(name string) platform.Lock {
	lock := platform.NewLock(name, os.O_RDWR)
	began := time.Now()
	for refusals := 0; refusals < 3 && time.Since(began) < sharersWait; {
		if tryLock(lock) {
			return lock
		}
		if !canShare(lock) {
			refusals++
		}
		time.Sleep(2 * time.Millisecond)
	}
	_ = lock.Unlock()
	return nil
}

// canShare reports whether a lock is free or shared. It does not keep the lock.
func canShare(lock platform.Lock) bool {
	shared, err := lock.TryRLock()
	if err != nil {
		return false
	}
	_ = lock.Unlock()
	return shared
}

// dismiss gives the locks back. If the testimonies were noted in the database, it removes the witness lines.
func (d *DB) dismiss(heard []Testimony, noted bool) {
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
	names := LockFiles(db)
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
