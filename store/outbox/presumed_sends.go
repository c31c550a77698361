package outbox

import "comanda/store/db"

// A presumed send is an attempt that stands for whatever the original file did with a ticket in the gap before an epoch.
// Its outcome is unknown, so every rule for unknown sends holds for it. A ticket gets it when the epoch begins, or else
// just before its first request, whichever program has inserted the ticket.

// PerhapsSent tells a person of a presumed send.
const PerhapsSent = "this file was restored or copied, and the original may have sent this since, also under a later key: ask the target whether it happened"

// Presumed reports whether the attempt is a presumed send, which has no address.
func (a Attempt) Presumed() bool { return a.ClaimToken == PresumedToken }

const (
	// PresumedToken stands in a presumed send for the token of a claim.
	PresumedToken = "epoch"
	// IsPresumed selects the presumed sends among the attempts.
	IsPresumed = `claim_token = '` + PresumedToken + `'`

	// The rest are conditions on a row of outbox.
	hasPresumed = `(SELECT 1 FROM attempts WHERE ticket_id = outbox.id AND ` + IsPresumed + ` LIMIT 1) IS NOT NULL`

	ofRealTarget = `EXISTS (SELECT 1 FROM targets WHERE mode = 'real' AND name <> '` + Centre + `' AND name IN (outbox.effect_type, CASE outbox.effect_type
		WHEN '` + TicketIssueRefund + `' THEN '` + LedgerRefund + `' WHEN '` + TicketInventorySync + `' THEN '` + LedgerInventory + `'
		WHEN '` + TicketPartRefund + `' THEN '` + LedgerRefund + `' WHEN '` + Record + `' THEN '` + LedgerRefund + `'
		WHEN '` + TicketInventoryRelease + `' THEN '` + LedgerRelease + `' ELSE ` + keyPrefix + ` END) AND NOT ` + goesToRun + `)`

	lacksPresumed = `EXISTS (SELECT 1 FROM epochs AS e WHERE /*SQLite*/ /*PostgreSQL e.id > 0 AND*/ ` + ticketInGap + ` AND NOT ` + outOfReach + `
		AND NOT EXISTS (SELECT 1 FROM attempts WHERE ticket_id = outbox.id AND ` + IsPresumed + ` AND seq > e.seq))`
	awaitsPresumed = `(` + lacksPresumed + ` AND ` + ofRealTarget + `)`
)

const (
	sqlAwaitsPresumed = `SELECT 1 FROM outbox WHERE id = $1 AND ` + awaitsPresumed
	sqlNeedsPresumed  = `SELECT ` + addedSinceEpoch + ` AND ` + lacksPresumed + ` FROM outbox WHERE id = $1 AND (` + lacksPresumed + `
	OR $2 AND (SELECT ` + IsPresumed + ` AND closed_seq > 0 FROM attempts WHERE ticket_id = $1 AND kind <> 'claim' ORDER BY ` + db.Sorted + `id DESC LIMIT 1))`
	presumedColumns = `(ticket_id, begun_at, ended_at, claim_token, kind, outcome, detail, cause, cause_args,
	seq, ended_seq, added_in_gap, doubted_seq, number)`
	presumedValues = `'` + PresumedToken + `', 'send', 'unknown', ` + gapSentence + `, ` + promotedCause + `, ` + promotedArgs
	sqlPresumeSend = `INSERT INTO attempts ` + presumedColumns + ` VALUES ($1, $2, $2, ` + presumedValues + `, $3, $3, $4, $5,
	coalesce((SELECT attempts FROM outbox WHERE id = $1), 0))`
)

// PresumeSent gives a ticket of a real target its presumed send, if it is due one. A target with a look-up is asked once
// even after a person's "send again", which is also the everyday answer to other troubles.
func (tx *Tx) PresumeSent(ticket int64, canLookup bool) error {
	if err := tx.dateEpochs(); err != nil {
		return err
	}
	var addedInGap bool
	due, err := tx.sql.Find(tx.db.orders.Fill(sqlNeedsPresumed), []any{ticket, canLookup}, &addedInGap)
	if err != nil {
		return err
	}
	if !due {
		return nil
	}
	return tx.presumeSend(ticket, addedInGap)
}

// DuePresumed reports whether a ticket is due a presumed send that it does not have yet.
func DuePresumed(tx *Tx, ticket int64) (bool, error) {
	return tx.sql.Find(tx.db.orders.Fill(sqlAwaitsPresumed), []any{ticket}, new(int64))
}

const sqlOrderAwaitsPresumed = `SELECT id FROM outbox WHERE aggregate_id = $1 AND +status = 'pending' AND ` + awaitsPresumed

// PresumeSentOf is PresumeSent for an order's pending tickets, before any of them is ended as never sent.
func PresumeSentOf(tx *Tx, order string) error {
	tickets, err := db.Collect(tx.sql, tx.db.orders.Fill(sqlOrderAwaitsPresumed), []any{order}, db.ScanID)
	if err != nil {
		return err
	}
	for _, id := range tickets {
		if err := PresumeSend(tx, id); err != nil {
			return err
		}
	}
	return nil
}

// PresumeSend gives a ticket a presumed send.
func PresumeSend(tx *Tx, ticket int64) error { return tx.presumeSend(ticket, false) }

func (tx *Tx) presumeSend(ticket int64, addedInGap bool) error {
	return tx.presumeSendSince(ticket, addedInGap, 0)
}

func (tx *Tx) presumeSendSince(ticket int64, addedInGap bool, doubtedSeq int64) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	_, err = tx.sql.Exec(sqlPresumeSend, ticket, tx.now, seq, addedInGap, doubtedSeq)
	return err
}

const warnedArgs = `json_set(` + argsOrNone + `, '$.` + ArgPerhapsSent + endWarning

// OR IGNORE passes over an impossible row, which no client can put into PostgreSQL. A sentence that has the warning does not
// repeat it.
const sqlWarnOfGap = `UPDATE /*SQLite*/ OR IGNORE /*PostgreSQL*/ outbox
	SET detail = CASE WHEN instr(detail, $2) + instr(detail, $3) = 0 THEN ` + gapSentence + ` || '; last: ' || detail ELSE detail END,
	` + causeOrOther + `, cause_args = CASE WHEN ` + wasPromoted + ` THEN json_set(` + warnedArgs + `, '$.` + ArgPromoted + `', 'yes') ELSE ` + warnedArgs + ` END
	WHERE ` + isAmong + ` AND status || '' IN ('dead', 'review') AND cause <> '` + string(CausePerhapsTwice) + `'
	AND +effect_type NOT IN (` + atLeastOnceEffects + `) AND ` + hasPresumed

// WarnOfGap puts PerhapsSent before the detail of a ticket that waits for a person and has a presumed send. The detail
// alone may advise to send it again. An at-least-once ticket gets no warning, since nobody needs to ask what happened.
func (tx *Tx) WarnOfGap(ticket int64) error { return tx.warnOfGap(db.IDList([]int64{ticket})) }

func (tx *Tx) warnOfGap(ids string) error {
	_, err := tx.sql.Exec(sqlWarnOfGap, ids, PerhapsSent, perhapsSentPromoted)
	return err
}

// RenamedSince is PerhapsSent for a file whose keys have changed.
const RenamedSince = PerhapsSent + ". The shop's name has changed since, so a lookup may ask for the wrong key"

const sqlGap = `SELECT promoted <> 0, boot, boot_ms, began_at, coalesce((SELECT value FROM json_each(addresses, '$') WHERE key = $2), ''),
	EXISTS (SELECT 1 FROM outbox, epochs AS e WHERE outbox.id = $1 AND ` + ticketInGap + `
		AND EXISTS (SELECT 1 FROM operator_log AS l WHERE subject = '' AND act = '` + string(LogShopNamed) + `' AND l.seq > e.seq)),
	EXISTS (SELECT 1 FROM attempts WHERE ticket_id = $1 AND ` + IsPresumed + ` AND closed_seq > epochs.seq) FROM epochs
	WHERE EXISTS (SELECT 1 FROM attempts WHERE ticket_id = $1 AND ` + IsUnknown + ` AND ` + IsPresumed + `) ORDER BY id DESC LIMIT 1`

// The attempt before the open presumed send is a closed one. No request lies between them, so a person has closed it.
const sqlConfirmed = `SELECT ` + IsPresumed + ` AND closed_seq > (SELECT max(seq) FROM epochs) FROM attempts WHERE ticket_id = $1 AND kind <> 'claim'
	AND id < (SELECT min(id) FROM attempts WHERE ticket_id = $1 AND ` + IsUnknown + `) ORDER BY ` + db.Sorted + `id DESC LIMIT 1`

// addPresumed adds an open presumed send to p. It has no age unless its ticket was added in the gap. Its last byte left before the epoch began.
func (tx *Tx) addPresumed(p *Past, ticket int64, target, address string) (err error) {
	u := unknownSend{ended: true}
	var renamed, answered bool
	p.Presumed, err = tx.sql.Find(tx.db.orders.Fill(sqlGap), []any{ticket, target}, &p.Promoted, &u.boot, &u.endMS, &u.wall, &u.address, &renamed, &answered)
	if err != nil {
		return err
	}
	if !p.Presumed {
		return nil
	}
	last := tx.sinceLastByte(u)
	if u.boot == "" {
		last = max(0, tx.now-u.wall)
	}
	p.Unknown++
	if p.Unknown == 1 || last < p.LastMS {
		p.LastMS = last
	}
	ownAge := p.Age
	p.Age = AgeUnproven
	if answered { // or a person's "send again" would come back to them for ever
		_, err = tx.sql.Find(sqlConfirmed, []any{ticket}, &p.Confirmed)
		return err
	}
	if renamed {
		p.NeedsPerson = true
		p.Renamed = true
		p.Doubtful = RenamedSince
	}
	if u.address != "" && u.address != address {
		p.Elsewhere = Redact(target, u.address, u.address)
	}
	if !IsOwnEffect(target) {
		return nil
	}
	return tx.addGapAge(p, ownAge, ticket, target)
}

const sqlTakeKey = `UPDATE outbox SET wire_key = $2 WHERE id = $1`

// SkipKeys retires a claimed ticket's present key and those between, because the target knows the one that follows them, or may.
// The ticket stays in doubt under that key. False means that the claim was lost.
func (tx *Tx) SkipKeys(token string, ticket int64, between []string) (bool, error) {
	n, err := tx.sql.Exec(sqlResetCharges, ticket, token)
	if err != nil {
		return false, err
	}
	if n == 0 {
		return false, nil
	}
	if err := tx.CloseUnknown(ticket); err != nil {
		return false, err
	}
	for _, key := range between {
		if err := RetireKey(tx, ticket); err != nil {
			return false, err
		}
		if _, err := tx.sql.Exec(sqlTakeKey, ticket, key); err != nil {
			return false, err
		}
	}
	if err := RetireKey(tx, ticket); err != nil {
		return false, err
	}
	return true, PresumeSend(tx, ticket)
}
