package outbox

import "comanda/store/db"

// For a RETURNING clause SQLite decodes every column of each old row, and buffers the results in a temporary table. That is
// a seventh of the UPDATE that claims a batch, and a fifth of the one that settles it. So on a file these two go without
// the clause. On a server it is cheap, and saves a round trip.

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

const (
	sqlDoneOfType = setDone + isStillClaimed + ` AND +effect_type = $5`
	sqlJustDone   = `SELECT id FROM outbox WHERE id IN (SELECT value FROM json_each($1)) AND +status = 'done' AND ended_seq = $2`
)

// markDoneOnFile is markClaimedDone for a file. Nearly always the tickets are of one type and all still claimed, and then
// the row count says all that RETURNING would.
func (tx *Tx) markDoneOnFile(tickets []Ticket, token string, seq int64) ([]int64, error) {
	ids := idsOf(tickets)
	list := db.IDList(ids)
	kind := tickets[0].EffectType
	n, err := tx.sql.Exec(sqlDoneOfType, list, token, tx.now, seq, kind)
	if err != nil {
		return nil, err
	}
	if n > 0 {
		if err := tx.sql.Do(sqlCountDone, kind, n); err != nil {
			return nil, err
		}
	}
	if n == int64(len(ids)) {
		return ids, nil
	}
	// The remaining tickets are lost, or of other types.
	if _, err := tx.makeDone(sqlDone, list, token, tx.now, seq); err != nil {
		return nil, err
	}
	return db.Collect(tx.sql, sqlJustDone, []any{list, seq}, db.ScanID)
}
