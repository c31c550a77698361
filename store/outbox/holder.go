package outbox

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"comanda/store/db"
	"comanda/store/db/postgres"
	"comanda/store/platform"
)

// Holder is a relay's identity on the file: an exclusive lock on a small file of its own beside the database. While the
// process lives the kernel keeps the lock; when it dies, however it dies, the kernel lets go, and a process that can take
// the lock knows that every lease in this name is void.
//
// The lock file also says which tickets are being carried out at this moment, one line a worker, and has the
// process's marks (see Mark). It is written without a sync: a process that is killed leaves it as it was.
type Holder struct {
	ID     string           // 16 hex digits
	server *postgres.Server // keeps its heartbeat, in place of all the rest; nil for a file

	path string
	lock platform.Lock
	file *os.File

	watermark backgroundWatermark

	slots   int     // one a worker, and those of marks
	witness bool    // Close leaves the lock file
	missing int64   // see UncleanStop; counted by NewHolder, since the start's own writes fill the gap
	left    []int64 // see LeftMarks

	mu              sync.Mutex
	free, freeMarks []int // slots
}

const (
	lockSuffix = ".lock"
	slotWidth  = 20 // 19 digits and a newline
)

// LockPath is the path of a holder's lock file.
func LockPath(db *DB, holder string) string { return db.Path() + ".relay-" + holder + lockSuffix }

// NewHolder makes a lock file and takes its lock. It also removes dead relays' lock files that have neither a lease nor a
// witness line, which is left for Arrive. workers is the most tickets carried out at the same time.
func (d *DB) NewHolder(ctx context.Context, workers int) (*Holder, error) {
	if d.OnServer() {
		return d.holderOnServer(ctx)
	}
	left := d.leftMarks(ctx)
	if err := d.sweepLocks(ctx); err != nil {
		return nil, err
	}
	h, err := d.lockWithSlots(workers + markSlots)
	if db.IsFull(err) && d.GiveUpBallast() { // no statement of SQLite's met the full disk
		h, err = d.lockWithSlots(workers + markSlots)
	}
	if err != nil {
		return nil, err
	}
	for slot := range h.slots {
		h.free = append(h.free, slot)
	}
	h.freeMarks = h.free[workers:]
	h.free = h.free[:workers:workers]
	h.left = left
	if lines := UnreadWitnessLines(d); len(lines) > 0 {
		h.missing = MissingCommits(ctx, d, lines)
	}
	return h, nil
}

// holderOnServer is NewHolder with a heartbeat in place of the lock file.
func (d *DB) holderOnServer(ctx context.Context) (*Holder, error) {
	h := &Holder{ID: NewToken(), server: d.server(), left: d.leftMarks(ctx)}
	h.server.OnDeath(d.signal) // the dead holder's tickets can be claimed
	if err := d.forgetRelays(ctx); err != nil {
		return nil, err
	}
	return h, h.server.Arrive(ctx, h.ID)
}

func (d *DB) lockWithSlots(n int) (*Holder, error) {
	h, err := d.lockNew()
	if err != nil {
		return nil, err
	}
	h.slots = n
	if err := h.makeSlots(); err != nil {
		err = errors.Join(fmt.Errorf("prepare the lock file: %w", err), platform.Remove(h.path), h.lock.Unlock())
		return nil, db.OrFull(err)
	}
	return h, nil
}

// makeSlots opens the lock file and takes the room of every note: one that is taken later needs none.
func (h *Holder) makeSlots() (err error) {
	if h.file, err = platform.OpenFile(h.path, os.O_RDWR); err != nil {
		return err
	}
	if _, err = h.file.Write(make([]byte, h.slots*slotWidth)); err != nil {
		return errors.Join(err, h.file.Close())
	}
	return nil
}

// lockNew makes and locks a file under a new name. A relay that starts at the same time and sweeps may
// lock or remove the file between its making and its locking: then another name is tried.
func (d *DB) lockNew() (*Holder, error) {
	for {
		id := NewToken()
		h := &Holder{ID: id, path: LockPath(d, id)}
		h.lock = platform.NewLock(h.path, os.O_RDONLY|os.O_CREATE)
		ok, err := h.lock.TryLock()
		if db.IsFull(err) {
			return nil, db.OrFull(fmt.Errorf("make the lock file: %w", err))
		}
		if err != nil {
			return nil, db.Refuse("the lock file %s can't be made or locked: %v: check that its directory can be written", h.path, err)
		}
		if ok && sameFile(h.lock, h.path) {
			return h, nil
		}
		_ = h.lock.Unlock()
	}
}

func sameFile(lock platform.Lock, path string) bool {
	mine, err := lock.Stat()
	if err != nil {
		return false
	}
	_, same := platform.SizeIfSame(path, mine.ID)
	return same
}

// tryLock reports whether it has taken a lock. One that can't be tried counts as another process's.
func tryLock(lock platform.Lock) bool {
	taken, err := lock.TryLock()
	if err != nil {
		return false
	}
	return taken
}

// NewToken returns a fresh random token, 16 hex digits.
func NewToken() string {
	var b [8]byte
	_, _ = rand.Read(b[:]) // never fails (crypto/rand)
	return fmt.Sprintf("%x", b)
}

// Begin notes in the lock file that a ticket is being carried out, and returns the function that ends that note. If this
// process dies in between, the crash is charged to this ticket.
func (h *Holder) Begin(ticket int64) (end func(), err error) {
	if h.server != nil {
		return h.server.NoteBegun(h.ID, ticket)
	}
	return h.noteInSlot(&h.free, ticket)
}

func (h *Holder) noteInSlot(free *[]int, n int64) (end func(), err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(*free) == 0 {
		return nil, errors.New("more tickets begun than there are workers")
	}
	slot := (*free)[len(*free)-1]
	if err := h.note(slot, n); err != nil {
		return nil, err
	}
	*free = (*free)[:len(*free)-1]
	return func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		_ = h.note(slot, 0) // a stale note costs the ticket one charge of five, nothing else
		*free = append(*free, slot)
	}, nil
}

func (h *Holder) note(slot int, ticket int64) error {
	line := fmt.Appendf(nil, "%0*d\n", slotWidth-1, ticket)
	if _, err := h.file.WriteAt(line, int64(slot*slotWidth)); err != nil {
		return fmt.Errorf("note a begun ticket in the lock file: %w", err)
	}
	return nil
}

// Close gives the lock back and removes the lock file.
func (h *Holder) Close() error {
	if h.server != nil {
		h.server.Depart(h.ID)
		return nil
	}
	h.watermark.end()
	if h.witness {
		return errors.Join(h.file.Close(), h.lock.Unlock())
	}
	closeErr := h.file.Close() // on Windows this handle would keep the file from being removed
	err := platform.Remove(h.path)
	if errors.Is(err, os.ErrNotExist) { // removed already
		err = nil
	}
	return errors.Join(closeErr, err, h.lock.Unlock())
}

// begunBy returns the tickets that a dead holder was carrying out.
func (d *DB) begunBy(holder string) []int64 {
	if d.OnServer() {
		return d.server().BegunBy(holder)
	}
	return begunIn(LockPath(d, holder))
}

// begunIn reads the tickets of a lock file.
func begunIn(path string) []int64 {
	return slices.DeleteFunc(notesIn(path), func(n int64) bool { return n < 0 })
}

// notesIn reads the notes of a lock file. An unreadable note charges nothing.
func notesIn(path string) []int64 {
	text, err := os.ReadFile(path) // a lock file of ours, not the database
	if err != nil {
		return nil
	}
	var ids []int64
	for line := range slices.Chunk(text, slotWidth) {
		id, err := strconv.ParseInt(string(bytes.TrimSpace(line)), 10, 64)
		if err != nil { // a slot that was never used is a hole of zero bytes
			continue
		}
		if id != 0 {
			ids = append(ids, id)
		}
	}
	return ids
}

// LockFiles lists the lock files of all holders, living or dead. A server has none.
func LockFiles(db *DB) []string {
	if db.OnServer() {
		return nil
	}
	return slices.DeleteFunc(LocksBeside(db.Path()), func(path string) bool { return !strings.HasSuffix(path, lockSuffix) })
}

// IsServed reports whether a server or a relay runs on the SQLite file at path, whatever its release.
func IsServed(path string) bool {
	return slices.ContainsFunc(LocksBeside(path), func(name string) bool {
		if !strings.HasSuffix(name, lockSuffix) {
			return false
		}
		isHeld, _ := isLocked(name) // a lock that can't be tried stops no command
		return isHeld
	})
}

func (d *DB) holderOf(lockFile string) string {
	return strings.TrimSuffix(strings.TrimPrefix(lockFile, d.Path()+".relay-"), lockSuffix)
}

// HolderLives reports whether a holder has its lock. A start that sweeps in the same moment looks like a holder, so
// a lock that is taken is asked for again.
func HolderLives(db *DB, holder string) bool {
	if db.OnServer() {
		return mayHaveLock(db, holder)
	}
	for range 3 {
		if !mayHaveLock(db, holder) {
			return false
		}
		time.Sleep(2 * time.Millisecond)
	}
	return true
}

// mayHaveLock is HasLock, and true if that fails: a holder must not lose its tickets on a guess.
func mayHaveLock(db *DB, holder string) bool {
	alive, err := HasLock(db, holder)
	if err != nil {
		return true
	}
	return alive
}

// HasLock reports whether a holder still has its lock. A missing lock file is a dead holder.
func HasLock(db *DB, holder string) (bool, error) {
	if db.OnServer() {
		return db.server().Lives(holder)
	}
	if strings.ContainsAny(holder, `/\`) {
		return false, nil // not a name that comanda gives
	}
	return isLocked(LockPath(db, holder))
}

// isLocked reports whether a process holds the lock file at path.
func isLocked(path string) (bool, error) {
	lock := platform.NewLock(path, os.O_RDWR) // as a relay opens it; never made
	free, err := lock.TryRLock()
	if errors.Is(err, os.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	if !free {
		return true, nil
	}
	return false, lock.Unlock() // closes it, removes nothing
}

// sweepLocks removes lock files that no process holds, no lease names and that have no witness line, and the rows of relays
// that have no lock file any more.
func (d *DB) sweepLocks(ctx context.Context) error {
	names := LockFiles(d)
	held := map[string]bool{}
	leases, err := d.readLeases(ctx)
	if err != nil {
		return fmt.Errorf("read leases: %w", err)
	}
	for _, l := range leases {
		held[LockPath(d, l.Holder)] = true
	}
	for _, name := range names {
		if held[name] {
			continue
		}
		lock := lockOfDead(name)
		if lock == nil {
			continue
		}
		if seq, _ := witnessIn(name); seq == 0 {
			_ = platform.Remove(name)
		}
		_ = lock.Unlock()
	}
	return d.forgetRelays(ctx)
}

func (d *DB) forgetRelays(ctx context.Context) error {
	return d.Update(ctx, func(tx *Tx) error {
		relays, err := tx.Relays()
		if err != nil {
			return err
		}
		for _, r := range relays {
			if !d.gone(r.Holder) {
				continue
			}
			if err := tx.forgetRelay(r.Holder); err != nil {
				return err
			}
		}
		return nil
	})
}

// gone reports whether a holder has left no lock file, or no heartbeat.
func (d *DB) gone(holder string) bool {
	if d.OnServer() {
		return !HolderLives(d, holder)
	}
	_, err := os.Stat(LockPath(d, holder))
	return errors.Is(err, os.ErrNotExist)
}

// LocksBeside lists the holders' lock files beside the file at path, which need not be open.
func LocksBeside(path string) []string { return platform.PathsWithPrefix(path + ".relay-") }

// markSlots is how many marks a lock file has room for.
const markSlots = 200

// Mark notes a positive number below 10¹⁸ until end is called, without a sync. If the process dies in between, the next
// holder has the number among its LeftMarks. A mark that can't be written is left out. With sync, end also waits until no
// power cut can bring the mark back.
func (h *Holder) Mark(n int64) (end func(sync bool)) {
	if h.server != nil {
		ended, _ := h.server.NoteBegun(h.ID, -n)
		return func(bool) { ended() } // PostgreSQL empties that table after a power cut
	}
	ended, err := h.noteInSlot(&h.freeMarks, -n)
	if err != nil {
		return func(bool) {}
	}
	return func(sync bool) {
		ended()
		if sync {
			_ = h.file.Sync() // as if the mark's work had been interrupted
		}
	}
}

// LeftMarks are the marks that dead holders had left when this one was made. On a server a living holder's may be among
// them, since a death shows there only after some seconds.
func (h *Holder) LeftMarks() []int64 { return slices.Clone(h.left) }

// leftMarks must be called before the lock files are swept. Marks are written as negative numbers, unlike tickets.
func (d *DB) leftMarks(ctx context.Context) (marks []int64) {
	if d.OnServer() {
		return d.server().TakeMarks(ctx)
	}
	names := LockFiles(d)
	for _, name := range names {
		notes := slices.DeleteFunc(notesIn(name), func(n int64) bool { return n > 0 })
		if len(notes) == 0 || HolderLives(d, d.holderOf(name)) {
			continue
		}
		for _, n := range notes {
			marks = append(marks, -n)
		}
	}
	return marks
}
