package outbox

import (
	"context"
	"errors"
	"slices"
	"time"

	"comanda/store/db"
)

// An optimistic transaction that reads what it has written must rehearse those writes under the lock. So a claim that shares its
// transaction with the first steps of its tickets reads them while they are still pending, and marks them after the last read.

// claiming is the claim of a ClaimWith.
type claiming struct {
	request ClaimRequest
	tickets []int64
	marked  bool

	// All that the beginning of a send asks of the tickets. It is read with them, and holds until they are marked.
	outgoing map[int64]Outgoing
	happened map[int64]happenedRow
	frozen   map[int64]frozen
}

func newClaiming(r ClaimRequest) *claiming {
	return &claiming{request: r, outgoing: map[int64]Outgoing{}, happened: map[int64]happenedRow{}, frozen: map[int64]frozen{}}
}

func (c *claiming) has(token string, ticket int64) bool {
	return c != nil && c.request.Token == token && slices.Contains(c.tickets, ticket)
}

// hasRead reports whether all the tickets are the claim's, and their rows are still as it has read them.
func (c *claiming) hasRead(tickets []int64) bool {
	if c == nil || c.marked {
		return false
	}
	return !slices.ContainsFunc(tickets, func(id int64) bool { return !slices.Contains(c.tickets, id) })
}

// isToMark reports whether just these tickets are still to be marked.
func (c *claiming) isToMark(tickets []int64) bool {
	return c.hasRead(tickets) && len(tickets) == len(c.tickets)
}

var errClaimApart = errors.New("this claim needs a transaction of its own")

// apartFor is how long claims stay apart after another relay has overtaken one. Its transaction is then refused whole, while
// Claim takes what is left of its choice.
const apartFor = 2 * time.Second

func (d *DB) mustClaimApart() bool {
	overtaken := d.overtakenAt.Load()
	contested := overtaken != nil && time.Since(*overtaken) < apartFor
	return contested || d.floorsInDoubt(d.Now().UnixMilli())
}

// ClaimWith claims tickets and runs with in the same transaction, also if it has claimed none. with may begin
// the attempts of the claim's tickets, and after that end other tickets. It must not change the claim's tickets before
// their attempts, since their rows are read only once. It runs as an optimistic transaction with the given keys.
//
// It searches for no faulty ticket and frees no lease. After any error but an unknown outcome, nothing was written, and
// DB.Claim may still succeed.
func (d *DB) ClaimWith(ctx context.Context, r ClaimRequest, keys []string, with func(*Tx, Claim) error) (Claim, error) {
	if len(r.Void) > 0 || d.mustClaimApart() {
		return Claim{}, errClaimApart
	}
	if r.Token == "" {
		r.Token = NewToken()
	}
	db.AdmitArrivals(ctx, d.file)
	j := joinedClaim{request: r, with: with, made: readClocks(d.opt.Boot), began: time.Now()}
	if err := d.UpdateOptimistic(ctx, keys, j.run); err != nil {
		return Claim{}, err
	}
	return j.claim, nil
}

// joinedClaim is the state of a ClaimWith, whose transaction may run several times.
type joinedClaim struct {
	request ClaimRequest
	with    func(*Tx, Claim) error
	made    reading
	began   time.Time

	claim   Claim
	wasSure bool // a run of it has gone to the server
}

func (j *joinedClaim) run(tx *Tx) error {
	tx.claimBegan = j.began
	tx.claiming = newClaiming(j.request)
	if err := j.readOrGiveWay(tx); err != nil {
		return err
	}
	tx.sql.WhenSure(func() { j.wasSure = true })
	if err := j.with(tx, j.claim); err != nil {
		return err
	}
	return tx.markClaiming()
}

func (j *joinedClaim) readOrGiveWay(tx *Tx) error {
	wasRefused := j.wasSure && tx.sql.IsOptimistic()
	if !wasRefused {
		return tx.readClaim(&j.claim, j.made)
	}
	tx.giveWay(&j.claim, j.made)
	_, _, err := tx.checkClaim(&j.claim, j.request) // the cause may be a pause, which must stop the caller's prefetch
	j.claim.Probe = false                           // it has taken no turn to probe
	return err
}

// giveWay leaves the claim empty, since another relay wants the same tickets. Wake has the caller try again, by DB.Claim.
func (tx *Tx) giveWay(c *Claim, made reading) {
	*c = tx.emptyClaim(tx.claiming.request, made)
	now := time.Now()
	tx.db.overtakenAt.Store(&now)
	tx.wake = true
}

// The commit does not check the read that chose the tickets, so this read must find that the tickets are still due.
const sqlStillDue = `SELECT ` + claimedColumns + `, ` + outgoingColumns + `, ` + happenedColumns + `, ` + frozenColumns + `
	FROM ` + withPrivateRequests + ` WHERE ` + isAmong + ` AND status || '' = 'pending'
	AND (due_at <= $2 OR due_at > $3 AND due_at <> not_before AND ` + NotHeldBack + `) ORDER BY id`

// readClaim fills c with the tickets as they will be once they are marked.
func (tx *Tx) readClaim(c *Claim, made reading) error {
	r := tx.claiming.request
	ids, err := tx.openClaim(c, r, made)
	if err != nil {
		return err
	}
	if len(ids) == 0 {
		return nil
	}
	slices.Sort(ids)
	args := []any{db.IDList(ids), tx.now, tx.now + LongestWait.Milliseconds()}
	c.Tickets, err = db.Collect(tx.sql, tx.db.orders.Fill(sqlStillDue), args, tx.claiming.scan)
	if err != nil {
		return err
	}
	if _, err := tx.drawAttempts(r.Token, ids); err != nil { // now, so that an optimistic transaction needs no further round trip
		return err
	}
	if err := tx.sql.AwaitAnswers(); err != nil {
		return err
	}
	if len(c.Tickets) < len(ids) && tx.sql.IsOptimistic() && !c.Probe {
		tx.giveWay(c, made)
		return nil
	}
	if len(c.Tickets) < len(ids) {
		return ErrIgnored
	}
	for i := range c.Tickets {
		c.Tickets[i].Attempts++
	}
	tx.claiming.tickets = ids
	return nil
}

// scan reads a row of sqlStillDue.
func (c *claiming) scan(scan func(...any) error, t *Ticket) error {
	var o Outgoing
	var h happenedRow
	var f frozen
	if err := scan(slices.Concat(claimedFields(t), o.fields(), h.fields(), f.fields())...); err != nil {
		return err
	}
	o.Work = Work{AggregateID: t.AggregateID, Payload: t.Payload, EffectKey: t.Key}
	c.outgoing[t.ID] = o
	c.happened[t.ID] = h
	c.frozen[t.ID] = f
	return nil
}

// Both mark the tickets of a ClaimWith. sqlMarkAndFreeze also freezes the requests, so that each row is written once.
const (
	sqlMarkClaiming  = `UPDATE outbox ` + setClaimed + ` WHERE ` + isChosen
	sqlMarkAndFreeze = `UPDATE outbox ` + setClaimed + `, ` + setRequest + `$7` + endRequest + ` AND status || '' = 'pending'`
)

// markClaiming marks the tickets of a ClaimWith, unless that was done.
func (tx *Tx) markClaiming() error {
	c := tx.claiming
	if c == nil || c.marked || len(c.tickets) == 0 {
		return nil
	}
	return tx.markBy(sqlMarkClaiming, db.IDList(c.tickets))
}

// markBy runs sqlMarkClaiming or sqlMarkAndFreeze. tickets is the first argument, and more follow those of setClaimed.
func (tx *Tx) markBy(text, tickets string, more ...any) error {
	c := tx.claiming
	c.marked = true
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	r := c.request
	args := []any{tickets, r.Token, r.Holder, max(1, r.Lease.Milliseconds()), tx.now, seq}
	if err := tx.changeAll(len(c.tickets), text, append(args, more...)...); err != nil {
		return err
	}
	return tx.raiseFloors(c.tickets)
}
