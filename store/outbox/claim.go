package outbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"comanda/store/db"
	"comanda/store/db/postgres"
)

// The rules of a claim that are not settings.
const (
	// LongestWait bounds a ticket's wait. A due time further ahead was written under a wrong clock, and counts as due.
	LongestWait = 24 * time.Hour
	// aloneAfter is how many crashes a ticket may be charged with before it is carried out alone, so
	// that the next crash says for sure whether it was this one.
	aloneAfter = 2
	// reviewAfter is how many crashes park a ticket for a person.
	reviewAfter = 5
)

// ClaimRequest asks for tickets.
type ClaimRequest struct {
	Limit  int           // at most this many, and fewer if their payloads exceed claimBytes
	Lease  time.Duration // counted from before the claim, whole milliseconds
	Holder string
	Token  string      // of the claim; "" makes a new one
	Void   []VoidLease // to be freed first, in the same transaction

	Scope    Scope             // whose tickets; the zero value is LocalEffects()
	TargetOf map[string]string // the target of each ticket type; a type that is not in it has none

	// Prefetch is how many tickets of an at-least-once effect may be claimed beyond Limit, which may then be 0. They are the
	// last ones of the claim.
	Prefetch int
	// Template is the attempt of any ticket of an own effect, whose request lacks only the key and the body. Request.Mapped
	// says that the body is the payload. With it a plain claim begins the sends by itself: see Claim.Begun.
	Template *Begin
	// StepsNeedRead says that it must only claim the steps of runs, since the application's table is read before each.
	StepsNeedRead bool

	RetryPolicy    RetryPolicy                 // with tickets that can't be claimed or freed
	OnWriteFailure func(WriteFailure, Outcome) // is told of each; may be nil
}

// Claim is a set of tickets that belong to one holder until its lease is void.
type Claim struct {
	Token   string
	Tickets []Ticket // by id; of their fields only those of claimedColumns are set
	Freed   int      // tickets whose void lease was freed
	Parked  int      // of these, sent to review because they keep crashing the process
	Paused  bool     // nothing was claimed because the relay is paused
	Halted  Halt     // why nothing was claimed for a real target
	Probe   bool     // one ticket was claimed to try a target that is failing
	// Elsewhere are the real targets, and the types of Signals, whose pending tickets a claim of local effects left alone.
	Elsewhere []string

	until time.Time // on Go's clock, which stops while the machine is suspended; Left corrects for that
	made  reading
	boot  db.BootClock // this machine's, like made. A server's clock counts from another moment

	timeline  postgres.Timeline // see Outlived
	chosen    []int64           // by an optimistic transaction, before it had the lock
	slot      probeSlot         // of a probe
	failAlone []int64           // see FailsAlone
	most      int               // tickets that it may take
	// metFailing says that a due ticket fails alone, whether or not it was claimed.
	metFailing bool
	// ofOtherAggregate is the ticket that probeByOtherAggregate has chosen, or 0.
	ofOtherAggregate int64

	target       *targetState // nil for local effects
	haltsBefore  int64        // see Interrupted
	trimsResults bool         // see TrimsResults

	begun map[int64]Begun // by ticket: see Begun
	past  Past            // of each of those
}

// Left is how much of the lease is left, by Go's clock and by the time since boot, whichever is further.
func (c Claim) Left() time.Duration {
	left := time.Until(c.until)
	if c.boot == nil {
		return left
	}
	_, ms := c.boot()
	return left - reading{time.Now(), ms}.asleep(c.made)
}

// Claim frees void leases and claims due tickets, oldest first, in one write transaction: 'processing' is on disk
// before Claim returns, and so before any effect. The lease counts from before the claim, so the holder gives up before
// another process may take over.
//
// If a row makes the claim fail, it is repeated ticket by ticket. The faulty ones are delayed or parked, and the others claimed.
func (d *DB) Claim(ctx context.Context, r ClaimRequest) (Claim, error) {
	began := time.Now()
	c, err := d.tryClaim(ctx, r, began, false)
	if mayBeOneRow(err) {
		c, err = d.claimOneByOne(ctx, r, began)
	}
	if err != nil {
		return Claim{}, fmt.Errorf("claim tickets: %w", err)
	}
	return c, nil
}

func mayBeOneRow(err error) bool { return IsRowFault(err) || IsRowHeld(err) }

// claimOneByOne repeats a claim until no single ticket makes it fail.
func (d *DB) claimOneByOne(ctx context.Context, r ClaimRequest, began time.Time) (c Claim, err error) {
	for range mostSkipped + 1 {
		c, err = d.tryClaim(ctx, r, began, true)
		var failure *WriteFailure
		if !mayBeOneRow(err) || !errors.As(err, &failure) {
			return c, err
		}
		if IsRowHeld(err) {
			if err := d.skipHeld(ctx, *failure); err != nil {
				return Claim{}, err
			}
			continue
		}
		outcome, err := d.HandleWriteFailure(ctx, *failure, r.RetryPolicy)
		if err != nil {
			return Claim{}, err
		}
		if outcome == OutcomeLost { // only an index shows the ticket in that state, and would offer it again
			d.skipped.add(*failure, r.RetryPolicy)
		}
		if r.OnWriteFailure != nil {
			r.OnWriteFailure(*failure, outcome)
		}
	}
	return c, err
}

func (d *DB) tryClaim(ctx context.Context, r ClaimRequest, began time.Time, oneByOne bool) (c Claim, err error) {
	made := readClocks(d.opt.Boot) // it may have to wait for its turn to write
	db.AdmitArrivals(ctx, d.file)
	claim := func(tx *Tx) error {
		tx.claimBegan, tx.oneByOne = began, oneByOne
		return tx.claimSince(&c, r, made)
	}
	if oneByOne || len(r.Void) > 0 || !d.HasOptimisticTx() {
		err = d.Update(ctx, claim)
	} else {
		err = d.claimOptimistically(ctx, &c, claim)
	}
	return c, err
}

// Claim is DB.Claim as a part of a transaction, such as the one that settles the claim before: 'processing' is on
// disk with its commit, and nothing of the claim may be begun before that.
func (tx *Tx) Claim(r ClaimRequest) (c Claim, err error) {
	if err := tx.sql.NeedLock(); err != nil { // an optimistic transaction learns its tickets only after the commit
		return c, err
	}
	err = tx.claimSince(&c, r, readClocks(tx.db.opt.Boot))
	return c, err
}

// Standby has fn run at the end of this process's next transaction that inserts tickets, so that their claim needs no
// commit of its own. Wake is signalled once fn's writes are on disk. [db.DB.Standby] describes end.
func (d *DB) Standby(fn func(*Tx) error) (end func() (committed bool)) {
	return d.file.Standby(d.inTx(func(tx *Tx) error {
		tx.wake = true
		return fn(tx)
	}))
}

func (tx *Tx) claimSince(c *Claim, r ClaimRequest, made reading) error {
	if r.Token == "" {
		r.Token = NewToken()
	}
	ids, err := tx.openClaim(c, r, made)
	if err != nil {
		return err
	}
	if len(ids) == 0 {
		return nil
	}
	if tx.sql.IsOptimistic() {
		return tx.claimAmong(c, ids, r)
	}
	slices.Sort(ids)
	return tx.forTickets(ids, "", func(ids []int64) error {
		claimed, err := SetClaimed(tx, ids, r)
		if err != nil {
			return err
		}
		if len(claimed) < len(ids) {
			return ErrIgnored
		}
		c.Tickets = append(c.Tickets, claimed...)
		return nil
	})
}

// emptyClaim is a claim before it has any tickets.
func (tx *Tx) emptyClaim(r ClaimRequest, made reading) Claim {
	c := Claim{Token: r.Token, timeline: tx.timeline(), until: made.at.Add(r.Lease), made: made, boot: tx.db.opt.Boot, most: r.Limit}
	if r.Scope.real {
		c.target = tx.db.stateOf(r.Scope.target)
		c.haltsBefore = c.target.halts.Load()
	}
	return c
}

// openClaim does all of a claim but to mark its tickets, and returns those that it has chosen, in the order of the queue.
func (tx *Tx) openClaim(c *Claim, r ClaimRequest, made reading) (ids []int64, err error) {
	*c = tx.emptyClaim(r, made)
	all, kinds, err := tx.checkClaim(c, r)
	if err != nil {
		return nil, err
	}
	if c.Paused || c.Halted != NotHalted {
		return nil, nil
	}
	err = tx.sql.AllowStale(func() (err error) {
		ids, err = tx.choose(c, r, all, kinds)
		return err
	})
	if err != nil {
		return nil, err
	}
	if (len(ids) > 0 && c.Probe) || c.slot.isUnused {
		return ids, tx.takeSlot(r.Scope.target, c.slot)
	}
	return ids, nil
}

// checkClaim does all that precedes the choice of tickets, and returns the types that the claim may take. It sets c.Paused,
// c.Halted and c.Probe.
func (tx *Tx) checkClaim(c *Claim, r ClaimRequest) (all overview, kinds []string, err error) {
	if err := tx.noteBusyPass(r.Holder); err != nil {
		return all, nil, err
	}
	if err := FollowClock(tx); err != nil {
		return all, nil, err
	}
	if err := tx.checkFloors(); err != nil {
		return all, nil, err
	}
	for _, v := range r.Void {
		freed, parked, err := Free(tx, v)
		if err != nil {
			return all, nil, err
		}
		c.Freed += freed
		c.Parked += parked
	}
	c.Paused, err = tx.Paused()
	if err != nil {
		return all, nil, err
	}
	if c.Paused {
		return all, nil, nil
	}
	all, err = tx.overviewFor(r)
	if err != nil {
		return all, nil, err
	}
	kinds = tx.typesInScope(all, r, c)
	target := all.targets[r.Scope.target]
	c.trimsResults = target.trimsResults
	return all, kinds, tx.probeByOtherAggregate(c, target)
}

// choose returns the tickets for a claim. An optimistic transaction may get more than it takes.
func (tx *Tx) choose(c *Claim, r ClaimRequest, all overview, kinds []string) ([]int64, error) {
	if c.Probe && r.Limit == 0 { // a probe needs a worker
		return nil, nil
	}
	if c.Probe {
		id, err := tx.chooseProbe(c, r.Scope, all.targets[r.Scope.target], kinds)
		if err != nil {
			return nil, err
		}
		if id == 0 {
			return nil, nil
		}
		ids, _, err := tx.together([]int64{id})
		return ids, err
	}
	prefetch := r.prefetchFor(all.targets[r.Scope.target].Delivery)
	c.most = r.Limit + prefetch
	limit := c.most
	if tx.sql.IsOptimistic() && tx.claiming == nil && tx.db.contested.Load() && prefetch == 0 {
		limit *= spareTimes
	}
	due, err := tx.dueIn(r.Scope, kinds, limit)
	if err != nil {
		return nil, err
	}
	if err := tx.sql.AwaitAnswers(); err != nil { // the guess is the last claim's tickets
		return nil, err
	}
	if prefetch > 0 {
		due, err = tx.cutPrefetch(due, r.Limit)
		if err != nil {
			return nil, err
		}
	}
	var ids []int64
	ids, c.metFailing, err = tx.together(due)
	if err != nil {
		return nil, err
	}
	if !c.metFailing || !r.Scope.back.applies {
		return ids, nil
	}
	if r.Limit == 0 { // the back of the line is for free workers only
		return nil, nil
	}
	due, c.failAlone, err = tx.frontFirst(r.Scope, kinds, r.Limit)
	if err != nil {
		return nil, err
	}
	ids, _, err = tx.together(due)
	return ids, err
}

// The columns that the relay needs. With all of them a drain took 6 % more processor time.
const claimedColumns = `id, aggregate_id, effect_type, payload, idempotency_key, attempts, failures, detail, cause, cause_args, wire_key, lookups, traceparent`

func claimedFields(t *Ticket) []any {
	return []any{&t.ID, &t.AggregateID, &t.EffectType, &t.Payload, &t.Key, &t.Attempts, &t.Failures, &t.Detail,
		(*string)(&t.Cause.Code), (*string)(&t.Cause.Args), &t.WireKey, &t.Lookups, &t.RawTraceparent}
}

func scanClaimed(scan func(...any) error, t *Ticket) error { return scan(claimedFields(t)...) }

// Claims the tickets that this transaction found due; the status is checked all the same. The concatenation keeps the
// planner from the partial indexes, so that it finds the rows by id.
const (
	setClaimed = `SET status = 'processing', attempts = min(attempts, 9223372036854775806) + 1, claim_token = $2, lease_holder = $3, lease_ms = $4,
	claimed_at = $5, claimed_seq = $6`
	isChosen      = `id IN (SELECT value FROM json_each($1)) AND status || '' = 'pending'`
	sqlSetClaimed = `UPDATE outbox ` + setClaimed + ` WHERE ` + isChosen + ` RETURNING ` + claimedColumns
)

// SetClaimed marks pending tickets as claimed, and returns them.
func SetClaimed(tx *Tx, ids []int64, r ClaimRequest) ([]Ticket, error) {
	seq, err := tx.sql.Seq()
	if err != nil {
		return nil, err
	}
	tickets, err := tx.markClaimed(ids, r, seq)
	if err != nil {
		return nil, err
	}
	return byID(tickets), tx.raiseFloors(ids)
}

// For a RETURNING clause SQLite decodes every column of each old row, and buffers the results in a temporary table. That is
// a seventh of the UPDATE that claims a batch, and a fifth of the one that settles it (markDoneOnFile). So on a file these two go
// without the clause. On a server it is cheap, and saves a round trip.

const (
	sqlSetClaimedQuietly = `UPDATE outbox ` + setClaimed + ` WHERE ` + isChosen
	sqlJustClaimed       = `SELECT ` + claimedColumns + ` FROM outbox WHERE id IN (SELECT value FROM json_each($1)) AND +claim_token = $2 AND claimed_seq = $3`
)

// markClaimed marks those of the tickets as claimed that are pending, and returns them in any order.
func (tx *Tx) markClaimed(ids []int64, r ClaimRequest, seq int64) ([]Ticket, error) {
	list := db.IDList(ids)
	args := []any{list, r.Token, r.Holder, max(1, r.Lease.Milliseconds()), tx.now, seq}
	if tx.db.OnServer() {
		return db.Collect(tx.sql, sqlSetClaimed, args, scanClaimed)
	}
	if _, err := tx.sql.Exec(sqlSetClaimedQuietly, args...); err != nil {
		return nil, err
	}
	return db.Collect(tx.sql, sqlJustClaimed, []any{list, r.Token, seq}, scanClaimed)
}

// byID sorts the rows of a RETURNING, which promises no order.
func byID(tickets []Ticket) []Ticket {
	slices.SortFunc(tickets, func(a, b Ticket) int { return cmp.Compare(a.ID, b.ID) })
	return tickets
}

// All relays want the oldest tickets, and new ones come all the time. So an optimistic claim reads the queue without having
// its commit check that read. Under the lock it takes those of its choice that are still due. The pause and the targets are
// checked like any read.

const (
	spareTimes   = 4 // an optimistic claim chooses so many times its limit while another relay is at work
	claimsInVain = 3 // in a row, after which a claim gives up
)

const sqlClaimAmong = `UPDATE outbox ` + setClaimed + ` WHERE id IN (SELECT id FROM outbox WHERE ` + isChosen + ` AND (due_at <= $5 OR due_at > $7 AND due_at <> not_before AND ` + NotHeldBack + `)
	ORDER BY /*SQLite*/ id /*PostgreSQL array_position(ARRAY(SELECT value FROM json_each($1)), id)*/ LIMIT $8)
	RETURNING ` + claimedColumns

// claimOptimistically runs claim, which fills c, as an optimistic transaction. A claim that other relays keep overtaking comes
// back empty, since they do the work.
func (d *DB) claimOptimistically(ctx context.Context, c *Claim, claim func(*Tx) error) error {
	if d.floorsInDoubt(d.Now().UnixMilli()) { // first, since the read of the queue does not see the claim's own writes
		if err := d.UpdateOptimistic(ctx, nil, (*Tx).checkFloors); err != nil {
			return err
		}
	}
	var missed int64
	for range claimsInVain {
		if err := d.UpdateOptimistic(ctx, nil, claim); err != nil {
			return err
		}
		if len(c.chosen) == 0 {
			return nil
		}
		won := len(byID(c.Tickets))
		d.contested.Store(won < len(c.chosen) || c.Tickets[won-1].ID != c.chosen[won-1])
		if won > 0 {
			return nil
		}
		if c.chosen[0] == missed { // no other relay has taken it, so its row is at fault
			return d.Update(ctx, claim)
		}
		missed = c.chosen[0]
	}
	d.signal()
	return nil
}

func (tx *Tx) claimAmong(c *Claim, ids []int64, r ClaimRequest) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	c.chosen = slices.Sorted(slices.Values(ids[:min(len(ids), c.most)]))
	args := []any{db.IDList(ids), r.Token, r.Holder, max(1, r.Lease.Milliseconds()), tx.now, seq, tx.now + LongestWait.Milliseconds(), c.most}
	err = tx.sql.Later(sqlClaimAmong, args, func(scan func(...any) error) error {
		c.Tickets = append(c.Tickets, Ticket{})
		return scanClaimed(scan, &c.Tickets[len(c.Tickets)-1])
	})
	if err != nil {
		return err
	}
	return tx.raiseFloors(c.chosen)
}
