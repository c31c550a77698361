package outbox

import (
	"context"
	"errors"
	"slices"
	"time"

	"comanda/store/internal/engine"
)

// A draft that reads what it has written must rehearse those writes under the lock. So a claim that shares its transaction
// with the first steps of its tickets reads them while they are still pending, and marks them after the last read.

// claiming is the claim of a ClaimWith.
type claiming struct {
	request ClaimRequest
	tickets []int64
	marked  bool
}

func (c *claiming) has(token string, ticket int64) bool {
	return c != nil && c.request.Token == token && slices.Contains(c.tickets, ticket)
}

var errClaimApart = errors.New("this claim needs a transaction of its own")

// apartFor is how long claims stay apart after another relay has overtaken one. Such a draft is refused whole, while Claim takes
// what is left of its choice.
const apartFor = 2 * time.Second

func (db *DB) mustClaimApart(r ClaimRequest) bool {
	overtaken := db.overtakenAt.Load()
	contested := overtaken != nil && time.Since(*overtaken) < apartFor
	return contested || len(r.Void) > 0 || db.floorsInDoubt(db.Now().UnixMilli())
}

// ClaimWith claims tickets and runs with in the same transaction, also if it has claimed none. with may begin
// the attempts of the claim's tickets, and after that end other tickets. It is a draft with the given keys.
//
// It searches for no faulty ticket and frees no lease. After any error but an unknown outcome, nothing was written, and
// DB.Claim may still succeed.
func ClaimWith(ctx context.Context, db *DB, r ClaimRequest, keys []string, with func(*Tx, Claim) error) (Claim, error) {
	if db.mustClaimApart(r) {
		return Claim{}, errClaimApart
	}
	if r.Token == "" {
		r.Token = NewToken()
	}
	engine.AdmitArrivals(ctx, db.file)
	made, began := readClocks(db.opt.Boot), time.Now()
	var c Claim
	var wasSure bool
	err := db.UpdateDraft(ctx, keys, func(tx *Tx) error {
		tx.claimBegan = began
		tx.claiming = &claiming{request: r}
		wasRefused := wasSure && tx.sql.Drafted()
		if wasRefused {
			tx.giveWay(&c, made)
		} else if err := tx.readClaim(&c, made); err != nil {
			return err
		}
		tx.sql.WhenSure(func() { wasSure = true })
		if err := with(tx, c); err != nil {
			return err
		}
		return tx.markClaiming()
	})
	if err != nil {
		return Claim{}, err
	}
	return c, nil
}

// giveWay leaves the claim empty, since another relay wants the same tickets. Wake has the caller try again, by DB.Claim.
func (tx *Tx) giveWay(c *Claim, made reading) {
	*c = tx.emptyClaim(tx.claiming.request, made)
	now := time.Now()
	tx.db.overtakenAt.Store(&now)
	tx.wake = true
}

// The choice is a glance, so this read must find that the tickets are still due.
const sqlStillDue = `SELECT ` + claimedColumns + ` FROM outbox WHERE ` + isAmong + ` AND status || '' = 'pending'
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
	c.Tickets, err = engine.Collect(tx.sql, sqlStillDue, []any{engine.IDList(ids), tx.now, tx.now + LongestWait.Milliseconds()}, scanClaimed)
	if err != nil {
		return err
	}
	if err := tx.askAhead(r.Token, ids); err != nil {
		return err
	}
	if len(c.Tickets) < len(ids) && tx.sql.Drafted() && !c.Probe {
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

// askAhead has a draft ask in one round trip all that the beginning of a send will read, and then run again.
func (tx *Tx) askAhead(token string, tickets []int64) error {
	if !tx.sql.Guessing() {
		return nil
	}
	if _, err := tx.Outgoings(tickets); err != nil {
		return err
	}
	if _, err := tx.readHappened(tickets); err != nil {
		return err
	}
	if _, err := tx.readFrozen(tickets); err != nil {
		return err
	}
	if _, err := tx.drawAttempts(token, tickets); err != nil {
		return err
	}
	return tx.sql.AwaitAnswers()
}

const sqlMarkClaiming = `UPDATE outbox ` + setClaimed + isAmong + ` AND status || '' = 'pending'`

// markClaiming marks the tickets of a ClaimWith, unless that was done.
func (tx *Tx) markClaiming() error {
	c := tx.claiming
	if c == nil || c.marked || len(c.tickets) == 0 {
		return nil
	}
	c.marked = true
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	r := c.request
	err = tx.changeAll(len(c.tickets), sqlMarkClaiming, engine.IDList(c.tickets), r.Token, r.Holder, max(1, r.Lease.Milliseconds()), tx.now, seq)
	if err != nil {
		return err
	}
	return tx.raiseFloors(c.tickets)
}
