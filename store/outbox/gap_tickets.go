package outbox

import "comanda/store/db"

// After a restore or a failover, an application may add again the tickets that the copy has lost, until an operator runs
// --caught-up. So a ticket that it adds in that time gets a presumed send, marked added_in_gap. Unlike any other presumed
// send, that one has an age: the time since the parting. The relay repeats it like any unknown send, while the service
// remembers its keys. A ticket that is added after --caught-up is new, whatever its aggregate had before.

// Conditions on a row of outbox, and on an epoch e.
const (
	shopNames = `('` + TicketIssueRefund + `', '` + TicketPartRefund + `', '` + TicketInventorySync + `', '` + TicketInventoryRelease + `', '` +
		Record + `', '` + LedgerRefund + `', '` + LedgerInventory + `', '` + LedgerRelease + `', '` + Centre + `')`
	keyPrefix = `substr(outbox.idempotency_key, 1, CAST(max(1, instr(outbox.idempotency_key, ':')) AS INT) - 1)`

	// ofApplication selects the tickets of own effects that belong to no order of the shop. An effect in code that has no
	// target of its own goes to the target of its key's prefix, which may be the gateway or the warehouse.
	ofApplication = `(outbox.effect_type || '' NOT IN ` + shopNames + `
		AND (` + keyPrefix + ` NOT IN ` + shopNames + ` OR EXISTS (SELECT 1 FROM targets WHERE name = outbox.effect_type))
		AND NOT ` + ofOrder + `)`

	// ticketInGap says whether the original may have known the ticket.
	ticketInGap = `(CASE WHEN ` + ofApplication + ` THEN e.caught_up_seq IS NULL OR outbox.seq < e.caught_up_seq ELSE ` + orderInGap + ` END)`

	addedSinceEpoch = `(` + ofApplication + ` AND outbox.seq > (SELECT max(seq) FROM epochs))`
)

const sqlPastEveryGap = `SELECT id FROM outbox WHERE ` + isAmong + ` AND ` + ofApplication + `
	AND outbox.seq > (SELECT max(caught_up_seq) FROM epochs) AND NOT EXISTS (SELECT 1 FROM epochs WHERE caught_up_seq IS NULL)
	AND (SELECT 1 FROM attempts WHERE ticket_id = outbox.id AND ` + IsPresumed + ` LIMIT 1) IS NULL ORDER BY id`

// PastEveryGap returns those of the tickets that an application has added since the last catch-up. They need no PresumeSent.
func PastEveryGap(tx *Tx, tickets []int64) ([]int64, error) {
	return db.Collect(tx.sql, tx.db.orders.Fill(sqlPastEveryGap), []any{db.IDList(tickets)}, db.ScanID)
}

const sqlUnnumbered = `SELECT id FROM outbox WHERE status = 'pending' AND seq = 0 AND ` + ofApplication + ` AND ` + ofRealTarget + `
	AND EXISTS (SELECT 1 FROM epochs WHERE caught_up_seq IS NULL)
	AND NOT EXISTS (SELECT 1 FROM attempts WHERE ticket_id = outbox.id AND ` + IsPresumed + `)`

// doubtUnnumbered precedes a catch-up. On PostgreSQL a plain INSERT gets its sequence number only when a relay admits it, and
// would then pass for a ticket from after the catch-up.
func (tx *Tx) doubtUnnumbered() error {
	tickets, err := db.Collect(tx.sql, tx.db.orders.Fill(sqlUnnumbered), nil, db.ScanID)
	if err != nil {
		return err
	}
	for _, id := range tickets {
		if err := tx.presumeSend(id, true); err != nil {
			return err
		}
	}
	return nil
}

// A ticket's open presumed sends, if all are added_in_gap: a sequence number from the time when the doubt began, whether the
// ticket has an unknown send from before the oldest, and whether a lookup has found nothing since the newest.
const sqlAddedInGap = `SELECT min(min(coalesce(nullif(a.doubted_seq, 0), a.seq)), (SELECT seq FROM outbox WHERE id = $1)),
	min(a.id) > (SELECT min(id + 0) FROM attempts WHERE ticket_id = $1 AND ` + IsUnknown + `),
	max(a.seq) < (SELECT coalesce(max(seq), 0) FROM attempts WHERE ticket_id = $1 AND kind = 'lookup' AND +outcome = '` + string(Absent) + `')
	FROM attempts AS a WHERE ticket_id = $1 AND ` + IsUnknown + ` AND ` + IsPresumed + ` HAVING min(added_in_gap) = 1`

// addGapAge gives p the age of the gap, if its presumed sends have one. ownAge is the proof for the ticket's own sends.
func (tx *Tx) addGapAge(p *Past, ownAge Proof, ticket int64, target string) error {
	var addedSeq int64
	var hasOlderSend, lookedUp bool
	added, err := tx.sql.Find(sqlAddedInGap, []any{ticket}, &addedSeq, &hasOlderSend, &lookedUp)
	if err != nil {
		return err
	}
	if !added || (hasOlderSend && ownAge != AgeProven) {
		return nil
	}
	gap, err := tx.ageOfGap(addedSeq)
	if err != nil {
		return err
	}
	lifetime, err := tx.keyLifetime(target)
	if err != nil {
		return err
	}
	ttl := lifetime.since(gap)
	if gap.proof == AgeUnproven || ttl == 0 {
		return nil
	}
	hasOwnSends := p.Unknown > 1
	if hasOwnSends {
		ttl = min(ttl, p.KeyTTL)
	}
	p.AddedInGap = true
	p.LookedUp = lookedUp
	p.KeyTTL = ttl
	p.Age = gap.proof
	p.FirstMS = max(p.FirstMS, gap.ms)
	return nil
}
