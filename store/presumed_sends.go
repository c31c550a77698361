package store

// A presumed send is an attempt that stands for whatever the original file did with a ticket in the gap before an epoch.
// Its outcome is unknown, so every rule for unknown sends holds for it. A ticket gets it when the epoch begins, or else
// just before its first request, whichever program has inserted the ticket.

// PerhapsSent tells a person of a presumed send.
const PerhapsSent = "this file was restored or copied, and the original may have sent this since, also under a later key: ask the target whether it happened"

// Presumed reports whether the attempt is a presumed send, which has no address.
func (a Attempt) Presumed() bool { return a.ClaimToken == presumedToken }

const (
	presumedToken = "epoch"
	isPresumed    = `claim_token = '` + presumedToken + `'`

	// The rest are conditions on a row of outbox.
	ofRealTarget = `EXISTS (SELECT 1 FROM targets WHERE mode = 'real' AND name <> '` + Centre + `' AND name IN (outbox.effect_type, CASE outbox.effect_type
		WHEN '` + TicketIssueRefund + `' THEN '` + LedgerRefund + `' WHEN '` + TicketInventorySync + `' THEN '` + LedgerInventory + `'
		WHEN '` + TicketPartRefund + `' THEN '` + LedgerRefund + `'
		WHEN '` + TicketInventoryRelease + `' THEN '` + LedgerRelease + `' ELSE substr(outbox.idempotency_key, 1, CAST(max(1, instr(outbox.idempotency_key, ':')) AS INT) - 1) END))`

	orderCame = `coalesce((SELECT seq FROM orders WHERE order_id = outbox.aggregate_id), (SELECT min(+t.seq) FROM outbox AS t WHERE t.aggregate_id = outbox.aggregate_id))`
	orderTime = `(SELECT coalesce(paid_at, CASE WHEN json_valid(sale) THEN 1000 * unixepoch(json_extract(sale, '$.created_at')) END) FROM sales WHERE order_id = outbox.aggregate_id)`
	// The original may have known the order: it is older than epoch e by the file or by its own time, or it has no
	// time to compare and came before the senders had caught up.
	inGap = `(min(outbox.seq, ` + orderCame + `) < e.seq OR coalesce(
		CASE WHEN e.synchronised <> 0 AND e.began_at >= e.known_at OR e.caught_up_seq IS NOT NULL THEN ` + orderTime + ` <= e.began_at END,
		e.caught_up_seq IS NULL OR ` + orderCame + ` < e.caught_up_seq
			OR EXISTS (SELECT 1 FROM sales WHERE order_id = outbox.aggregate_id AND first_at < e.caught_up_at)))`
	lacksPresumed = `EXISTS (SELECT 1 FROM epochs AS e WHERE ` + inGap + `
		AND NOT EXISTS (SELECT 1 FROM attempts WHERE ticket_id = outbox.id AND ` + isPresumed + ` AND seq > e.seq))`
	awaitsPresumed = `(` + lacksPresumed + ` AND ` + ofRealTarget + `)`
)

const (
	sqlAwaitsPresumed = `SELECT 1 FROM outbox WHERE id = $1 AND ` + awaitsPresumed
	sqlNeedsPresumed  = `SELECT 1 FROM outbox WHERE id = $1 AND (` + lacksPresumed + `
	OR $2 AND (SELECT ` + isPresumed + ` AND closed_seq > 0 FROM attempts WHERE ticket_id = $1 AND kind <> 'claim' ORDER BY id DESC LIMIT 1))`
	sqlPresumeSend = `INSERT INTO attempts (ticket_id, claim_token, kind, begun_at, ended_at, outcome, detail, seq, ended_seq)
	VALUES ($1, '` + presumedToken + `', 'send', $2, $2, 'unknown', '` + PerhapsSent + `', $3, $3)`
)

// MindGap gives a ticket of a real target its presumed send, if it is due one. A target with a look-up is asked once
// even after a person's "send again", which is also the everyday answer to other troubles.
func (tx *Tx) MindGap(ticket int64, canLookup bool) error {
	if err := tx.dateEpochs(); err != nil {
		return err
	}
	if due, err := tx.find(sqlNeedsPresumed, []any{ticket, canLookup}, new(int64)); err != nil || !due {
		return err
	}
	return tx.presumeSend(ticket)
}

const sqlOrderAwaitsPresumed = `SELECT id FROM outbox WHERE aggregate_id = $1 AND +status = 'pending' AND ` + awaitsPresumed

// mindGapOf is MindGap for an order's pending tickets, before any of them is ended as never sent.
func (tx *Tx) mindGapOf(order string) error {
	tickets, err := collect(tx, sqlOrderAwaitsPresumed, []any{order}, scanID)
	for _, id := range tickets {
		if err == nil {
			err = tx.presumeSend(id)
		}
	}
	return err
}

func (tx *Tx) presumeSend(ticket int64) error {
	seq, err := tx.seq()
	if err == nil {
		_, err = tx.exec(sqlPresumeSend, ticket, tx.now, seq)
	}
	return err
}

// OR IGNORE passes over an impossible row.
const sqlWarnOfGap = `UPDATE OR IGNORE outbox SET detail = $2 || '; last: ' || detail WHERE id = $1 AND status IN ('dead', 'review') AND instr(detail, $2) = 0 AND detail <> $3
	AND EXISTS (SELECT 1 FROM attempts WHERE ticket_id = $1 AND ` + isPresumed + `)`

// WarnOfGap puts PerhapsSent before the detail of a ticket that waits for a person and has a presumed send. The detail
// alone may advise to send it again.
func (tx *Tx) WarnOfGap(ticket int64) error {
	_, err := tx.exec(sqlWarnOfGap, ticket, PerhapsSent, perhapsTwice)
	return err
}

const renamedSince = PerhapsSent + ". The shop's name has changed since, so a lookup may ask for the wrong key"

const sqlGap = `SELECT boot, boot_ms, began_at, coalesce((SELECT value FROM json_each(addresses, '$') WHERE key = $2), ''),
	EXISTS (SELECT 1 FROM outbox, epochs AS e WHERE outbox.id = $1 AND ` + inGap + `
		AND EXISTS (SELECT 1 FROM operator_log AS l WHERE subject = '' AND action = '` + shopNamed + `' AND l.seq > e.seq)),
	EXISTS (SELECT 1 FROM attempts WHERE ticket_id = $1 AND ` + isPresumed + ` AND closed_seq > epochs.seq) FROM epochs
	WHERE EXISTS (SELECT 1 FROM attempts WHERE ticket_id = $1 AND ` + isUnknown + ` AND ` + isPresumed + `) ORDER BY id DESC LIMIT 1`

// addPresumed adds an open presumed send to p. It has no age, and its last byte left before the epoch began.
func (tx *Tx) addPresumed(p *Past, ticket int64, target, address string) (err error) {
	u := unknownSend{ended: true}
	var renamed, answered bool
	if p.Presumed, err = tx.find(sqlGap, []any{ticket, target}, &u.boot, &u.endMS, &u.wall, &u.address, &renamed, &answered); err != nil || !p.Presumed {
		return err
	}
	last := tx.sinceLastByte(u)
	if u.boot == "" {
		last = max(0, tx.now-u.wall)
	}
	if p.Unknown++; p.Unknown == 1 || last < p.LastMS {
		p.LastMS = last
	}
	if p.Age = AgeUnproven; answered { // or a person's "send again" would come back to them for ever
		return nil
	}
	if renamed {
		p.Doubtful = renamedSince
	}
	if u.address != "" && u.address != address {
		p.Elsewhere = u.address
	}
	return nil
}

const sqlTakeKey = `UPDATE outbox SET wire_key = $2 WHERE id = $1`

// SkipKeys retires a claimed ticket's present key and those between, because the target knows the one that follows them.
// The ticket stays in doubt under that key. False means that the claim was lost.
func (tx *Tx) SkipKeys(token string, ticket int64, between []string) (bool, error) {
	if n, err := tx.exec(sqlResetCharges, ticket, token); err != nil || n == 0 {
		return false, err
	}
	if err := tx.CloseUnknown(ticket); err != nil {
		return false, err
	}
	for _, key := range between {
		if err := tx.retireKey(ticket); err != nil {
			return false, err
		}
		if _, err := tx.exec(sqlTakeKey, ticket, key); err != nil {
			return false, err
		}
	}
	if err := tx.retireKey(ticket); err != nil {
		return false, err
	}
	return true, tx.presumeSend(ticket)
}
