package outbox

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"comanda/store/db"
	"comanda/store/platform"
)

// VoidLease is a claim whose lease no longer counts: its tickets may be claimed again.
type VoidLease struct {
	Token  string
	Holder string
	Dead   bool    // the holder is dead, not merely late
	Begun  []int64 // tickets that a dead holder had begun and not ended
	lock   platform.Lock

	renewedAt int64 // of a lease that has run out, as in Lease; otherwise 0
}

// Watch tells which leases are void. No wall clock takes part: a holder's death is told by its lock,
// and lateness by this process having itself seen the same token for the lease's whole length.
//
// Go's own clock stands still while the machine sleeps, the time since boot does not. Once the machine is awake
// again its holders have handover to hear that their time is up; then its sleep counts too.
type Watch struct {
	db    *DB
	mine  string // the holder that this process is
	mu    sync.Mutex
	inUse map[string]bool   // tokens of claims that this process works on
	seen  map[Lease]reading // when this process first saw it; a renewed lease is a new one

	last reading   // of the clocks
	woke time.Time // the first call after the machine had slept
}

// reading is one moment on the two clocks that can't be set.
type reading struct {
	at   time.Time // stands still while the machine sleeps
	upMS int64     // since boot
}

func readClocks(boot db.BootClock) reading {
	_, ms := boot()
	return reading{platform.AwakeNow(), ms}
}

// asleep is how long the machine has slept between two readings; less than a second is how clocks differ.
func (r reading) asleep(since reading) time.Duration {
	slept := time.Duration(r.upMS-since.upMS)*time.Millisecond - r.at.Sub(since.at)
	if slept < time.Second {
		return 0
	}
	return slept
}

// handover is how long after its sleep a machine's relays have to let go of expired leases.
const handover = 2 * time.Second

// age is how long ago a token was first seen. The machine's sleep counts once its relays have had time to hear of it.
func (w *Watch) age(first, now reading) time.Duration {
	age := now.at.Sub(first.at)
	if now.at.Sub(w.woke) >= handover {
		age += now.asleep(first)
	}
	return age
}

// NewWatch begins to watch the file's leases for the process that is holder.
func (d *DB) NewWatch(holder string) *Watch {
	return &Watch{db: d, mine: holder, inUse: map[string]bool{}, seen: map[Lease]reading{}, last: readClocks(d.opt.Boot)}
}

// Take notes that this process works, or is about to work, on a claim. A claim in its name that it does not work on is
// void at once: its pass panicked, or its commit was unsure.
func (w *Watch) Take(token string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.inUse[token] = true
}

// Drop undoes Take.
func (w *Watch) Drop(token string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.inUse, token)
}

// SQLLeases runs at every pass of a relay; the partial index holds only claimed tickets. A row without a whole lease is left to
// IndexCheck.
const SQLLeases = `SELECT claim_token, lease_holder, max(lease_ms), coalesce(max(claimed_at), 0) FROM outbox
	WHERE status = 'processing' AND ` + hasLease + ` GROUP BY claim_token, lease_holder`

const hasLease = `claim_token <> '' AND lease_holder IS NOT NULL AND lease_ms BETWEEN 1 AND 86400000`

// Lease is a claim as the outbox's rows show it.
type Lease struct {
	Token, Holder string
	ms            int64
	renewedAt     int64 // it is only compared with an earlier reading, so no clock need be right
}

func scanLease(scan func(...any) error, l *Lease) error {
	return scan(&l.Token, &l.Holder, &l.ms, &l.renewedAt)
}

// Leases lists the claims that stand.
func Leases(tx *Tx) ([]Lease, error) {
	return db.Collect(tx.sql, SQLLeases, nil, scanLease)
}

const (
	sqlClaimedIDs = `SELECT id FROM outbox WHERE status = 'processing'`
	sqlLeaseOf    = `SELECT claim_token, lease_holder, lease_ms, coalesce(claimed_at, 0) FROM outbox WHERE id = $1 AND ` + hasLease
)

// readLeases returns the leases that can be read. After a bad page it reads ticket by ticket, and leaves the unreadable
// ones for IndexCheck to report.
func (d *DB) readLeases(ctx context.Context) (leases []Lease, err error) {
	var ids []int64
	err = d.ViewOptimistic(ctx, func(tx *Tx) (err error) {
		ids, err = db.Collect(tx.sql, sqlClaimedIDs, nil, db.ScanID)
		if err != nil {
			return err
		}
		leases, err = Leases(tx)
		return err
	})
	if !db.IsDamage(err) {
		return leases, err
	}
	for _, id := range ids {
		_ = d.View(ctx, func(tx *Tx) error {
			l, found, err := db.First(tx.sql, sqlLeaseOf, []any{id}, scanLease)
			if err != nil {
				return err
			}
			if found && !slices.Contains(leases, l) {
				leases = append(leases, l)
			}
			return nil
		})
	}
	return leases, nil
}

// Void returns the leases that are void now. Done must be called with them, whatever became of them.
func (w *Watch) Void(ctx context.Context) ([]VoidLease, error) {
	leases, err := w.db.readLeases(ctx)
	if err != nil {
		return nil, fmt.Errorf("read leases: %w", err)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	now := readClocks(w.db.opt.Boot)
	if now.asleep(w.last) > 0 {
		w.woke = now.at
	}
	w.last = now
	holders := holderCheck{db: w.db, alive: map[string]bool{}, locked: map[string]bool{}}
	if w.db.OnServer() {
		holders.alive[w.mine] = true // though another process may have missed its heartbeat
	}
	current := make(map[Lease]reading, len(leases))
	var void []VoidLease
	for _, l := range leases {
		first, ok := w.seen[l]
		if !ok {
			first = now
		}
		current[l] = first
		if l.Holder == w.mine && !w.inUse[l.Token] {
			void = append(void, VoidLease{Token: l.Token, Holder: l.Holder})
			continue
		}
		dead, lock := holders.isDead(l.Holder)
		switch {
		case dead:
			void = append(void, VoidLease{Token: l.Token, Holder: l.Holder, Dead: true, Begun: w.db.begunBy(l.Holder), lock: lock})
		case w.age(first, now) >= time.Duration(l.ms)*time.Millisecond:
			void = append(void, VoidLease{Token: l.Token, Holder: l.Holder, renewedAt: l.renewedAt})
		}
	}
	w.seen = current
	return void, nil
}

// holderCheck remembers what one call of Void has found out about the holders, since each may have several leases.
type holderCheck struct {
	db     *DB
	alive  map[string]bool
	locked map[string]bool // dead, and this call has its lock
}

// isDead is takeIfDead. It returns a holder's lock only the first time.
func (c holderCheck) isDead(holder string) (dead bool, lock platform.Lock) {
	if c.alive[holder] {
		return false, nil
	}
	if c.locked[holder] {
		return true, nil
	}
	dead, lock = c.db.takeIfDead(holder)
	c.alive[holder] = !dead
	c.locked[holder] = lock != nil
	return dead, lock
}

// takeIfDead reports whether a holder is dead, and shares its lock if it has left one. A missing lock file is a dead holder.
// A lock that is taken whole would make the holder seem alive to a start, which would then not examine its crash.
func (d *DB) takeIfDead(holder string) (dead bool, lock platform.Lock) {
	if d.OnServer() {
		return !HolderLives(d, holder), nil
	}
	if strings.ContainsAny(holder, `/\`) {
		return true, nil // not a name that comanda gives
	}
	path := LockPath(d, holder)
	if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) {
		return true, nil
	}
	lock = platform.NewLock(path, os.O_RDWR)
	taken, err := lock.TryRLock()
	if err != nil { // any other error proves no death
		return errors.Is(err, os.ErrNotExist), nil
	}
	if !taken {
		return false, nil
	}
	return true, lock
}

// Done gives back the locks of dead holders; after their leases were freed it removes the files, except those with a
// witness line that no start has read yet.
func (w *Watch) Done(void []VoidLease, freed bool) {
	for _, v := range void {
		if v.lock == nil {
			continue
		}
		if seq, _ := witnessIn(v.lock.Path()); freed && seq == 0 {
			_ = platform.Remove(v.lock.Path()) // while the lock is ours; a leftover is swept at the next start
		}
		_ = v.lock.Unlock()
	}
}

// claimed_at must change also if the clock stands still or was set back, since a Watch knows a renewal by that change.
const sqlRenewLease = `UPDATE outbox SET claimed_at = max(claimed_at + 1, $3) WHERE id = $1 AND claim_token || '' = $2`

// RenewLease begins the lease of a ticket's claim again, unless the claim was lost.
func RenewLease(tx *Tx, c Claim, ticket int64) error {
	if tx.Outlived(c) {
		return nil
	}
	return tx.sql.Do(sqlRenewLease, ticket, c.Token, tx.now)
}

// The tickets of a claim, by outbox_processing alone.
const sqlOfClaim = `SELECT id FROM outbox WHERE status = 'processing' AND claim_token = $1`

const sqlWasRenewed = sqlOfClaim + ` AND claimed_at > $2 LIMIT 1`

// Free makes the tickets of a void lease pending again. A ticket that was begun when its holder died
// is charged with the crash; the others are not.
func Free(tx *Tx, v VoidLease) (freed, parked int, err error) {
	if v.renewedAt != 0 { // the renewal may have been waiting for the write lock too
		wasRenewed, err := tx.sql.Find(sqlWasRenewed, []any{v.Token, v.renewedAt}, new(int64))
		if err != nil {
			return 0, 0, err
		}
		if wasRenewed {
			return 0, 0, nil
		}
	}
	ids, err := db.Collect(tx.sql, sqlOfClaim, []any{v.Token}, db.ScanID)
	if err != nil {
		return 0, 0, err
	}
	err = tx.forTickets(tx.unskipped(ids), v.Token, func(some []int64) error {
		return tx.sql.ForAll(len(some), func(i int) error {
			inReview, err := tx.freeOrPark(some[i], v)
			freed++
			if inReview {
				parked++
			}
			return err
		})
	})
	if err != nil {
		return freed, parked, err
	}
	if v.Dead {
		return freed, parked, tx.forgetRelay(v.Holder)
	}
	return freed, parked, nil
}

func (tx *Tx) freeOrPark(id int64, v VoidLease) (parked bool, err error) {
	parked, err = tx.parkImpossible(id)
	if err != nil {
		return parked, err
	}
	if !parked && slices.Contains(v.Begun, id) {
		parked, err = tx.chargeCrash(id, v.Token)
		if err != nil {
			return parked, err
		}
	}
	if parked {
		return true, nil
	}
	return false, tx.freeTicket(id, v)
}

// Charges a crash to a ticket that a dead holder had begun, while its void claim still stands.
const sqlCharge = `UPDATE outbox SET crashes = min(crashes, 9223372036854775000) + 1 WHERE id = $1 AND status = 'processing' AND claim_token = $2`

// Sends a ticket that has crashed the process too often to review.
const sqlParkCrashing = `UPDATE outbox SET status = 'review', claim_token = NULL, lease_holder = NULL, lease_ms = NULL, ended_seq = $4, detail = $5, cause = $6, cause_args = $7
	WHERE id = $1 AND status = 'processing' AND claim_token = $2 AND crashes >= $3`

func (tx *Tx) chargeCrash(id int64, token string) (parked bool, err error) {
	charged, err := tx.sql.Exec(sqlCharge, id, token)
	if err != nil {
		return false, err
	}
	if charged == 0 {
		return false, nil
	}
	died := NewReason("the process died while it carried this ticket out", CauseNoted, "kind", "crashed")
	if err := tx.noteAttempt(id, token, "crashed", died); err != nil {
		return false, err
	}
	seq, err := tx.sql.Seq()
	if err != nil {
		return false, err
	}
	detail := fmt.Sprintf("crashes the process: it died %d times while carrying this ticket out", reviewAfter)
	reason := NewReason(detail, CauseCrashes, "times", strconv.Itoa(reviewAfter))
	n, err := tx.sql.Exec(sqlParkCrashing, reason.after(id, token, reviewAfter, seq)...)
	return n > 0, err
}

// Adds an 'interrupted' attempt to a ticket that has no attempt under its void claim, for the ticket's story.
const sqlNoteInterrupted = `INSERT INTO attempts (ticket_id, claim_token, begun_at, ended_at, outcome, detail, seq, ended_seq)
	SELECT id, claim_token, claimed_at, $3, 'interrupted', $4, $5, $5 FROM outbox
	WHERE id = $1 AND claim_token = $2 AND claimed_at IS NOT NULL
	AND NOT EXISTS (SELECT 1 FROM attempts AS a WHERE a.ticket_id = $1 AND a.claim_token = $2)`

// Frees a ticket of a void claim. Its former holder then finds another token, or none, and changes nothing.
const sqlFree = `UPDATE outbox SET status = 'pending', claim_token = NULL, lease_holder = NULL, lease_ms = NULL, ` + tellsItsRun + `
	WHERE id = $1 AND status = 'processing' AND claim_token = $2`

func (tx *Tx) freeTicket(id int64, v VoidLease) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	detail := "its relay did not settle it within the lease"
	if v.Dead {
		detail = "its relay died before it was settled"
	}
	if _, err := tx.sql.Exec(sqlNoteInterrupted, id, v.Token, tx.now, detail, seq); err != nil {
		return err
	}
	tx.wake = true
	return tx.change(1, sqlFree, id, v.Token)
}
