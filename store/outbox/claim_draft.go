package outbox

import (
	"context"
	"slices"

	"comanda/store/db"
)

// All relays want the oldest tickets, and new ones come all the time. So the draft of a claim only glances at the queue,
// and under the lock takes those of its choice that are still due. The pause and the targets are checked like any read.

const (
	spareTimes   = 4 // a draft chooses so many times its limit while another relay is at work
	claimsInVain = 3 // in a row, after which a claim gives up
)

const sqlClaimAmong = `UPDATE outbox ` + setClaimed + ` WHERE id IN (SELECT id FROM outbox WHERE ` + isChosen + ` AND (due_at <= $5 OR due_at > $7 AND due_at <> not_before AND ` + NotHeldBack + `)
	ORDER BY /*SQLite*/ id /*PostgreSQL array_position(ARRAY(SELECT value FROM json_each($1)), id)*/ LIMIT $8)
	RETURNING ` + claimedColumns

// draftClaim has claim fill c. A claim that other relays keep overtaking comes back empty, since they do the work.
func (d *DB) draftClaim(ctx context.Context, c *Claim, claim func(*Tx) error) error {
	if d.floorsInDoubt(d.Now().UnixMilli()) { // first, since a glance does not see the claim's own writes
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
