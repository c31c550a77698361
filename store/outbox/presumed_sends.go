package outbox

import (
	"time"

	"comanda/store/db"
)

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
// even after a person's "send again", which is also the everyday answer to other problems.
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

// After a restore or a failover, an application may add again the tickets that the copy has lost, until an operator runs
// --caught-up. So a ticket that it adds in that time gets a presumed send, marked added_in_gap. Unlike any other presumed
// send, that one has an age: the time since the divergence. The relay repeats it like any unknown send, while the service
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

// comanda adds steps and periodic tickets itself, so a lost database may have had one that is added long after --caught-up.

const (
	// outOfReach selects the tickets that the database which epoch e has replaced can't have sent.
	outOfReach = `(` + aheadOfEpoch + ` OR outbox.seq > e.seq AND ` + plannedAsUnsent + `)`

	// CertainlyUnsent selects the tickets that were unfinished or unplanned at the last epoch, and that no lost database can
	// have sent. It needs Fill.
	CertainlyUnsent = `EXISTS (SELECT 1 FROM epochs AS e WHERE e.id = (SELECT max(id) FROM epochs) AND ` + outOfReach + `
		AND (outbox.processed_at IS NULL OR outbox.ended_seq > e.seq)) AND NOT ` + hasPresumed + ` AND NOT ` + lacksPresumed

	// FoundUnsent selects the tickets that were sent after a lookup or an operator had ruled out their presumed send of the last epoch.
	FoundUnsent = `coalesce((SELECT lost.closed_seq > (SELECT max(seq) FROM epochs) AND lost.closed_seq <= (SELECT max(seq) FROM attempts
		WHERE ticket_id = outbox.id AND kind = 'send') FROM attempts AS lost WHERE ticket_id = outbox.id AND ` + IsPresumed + `
		ORDER BY ` + db.Sorted + `id DESC LIMIT 1), FALSE) AND (SELECT delivery FROM targets WHERE name = outbox.effect_type) = ''`

	// HonoursKeys is false for the tickets of exactly-once HTTP effects whose key-ttl is 0.
	HonoursKeys = `NOT ` + honoursNoKeys
)

// DelayOutlastsGap reports whether a delay that began in a lost database provably has not ended yet. It concerns the epochs
// since the sequence number sinceSeq. The delay has had its length since setSeq.
func DelayOutlastsGap(tx *Tx, sinceSeq int64, delay time.Duration, setSeq int64) (bool, error) {
	gap, err := tx.ageOfGap(sinceSeq)
	if err != nil {
		return false, err
	}
	return gap.proof == AgeProven && setSeq <= gap.seq && gap.ms < delay.Milliseconds(), nil
}

const sqlKeyToPresume = `SELECT id, ` + ofApplication + ` FROM outbox WHERE idempotency_key = $1`

// PresumeSentSince gives a new ticket a presumed send for the epochs since a sequence number.
func PresumeSentSince(tx *Tx, key string, sinceSeq int64) error {
	var id int64
	var addedInGap bool
	if _, err := tx.sql.Find(tx.db.orders.Fill(sqlKeyToPresume), []any{key}, &id, &addedInGap); err != nil {
		return err
	}
	return tx.presumeSendSince(id, addedInGap, sinceSeq)
}

const sqlEpochAfter = `SELECT seq FROM epochs WHERE id > 0 AND began_at >= $1 AND caught_up_seq IS NOT NULL ORDER BY id LIMIT 1`

// PresumeSlotSent is PresumeSentSince for a periodic ticket whose slot lies before an epoch that has ended. An open epoch
// doubts every new ticket anyway.
func PresumeSlotSent(tx *Tx, key string, slot time.Time) error {
	var seq int64
	found, err := tx.sql.Find(sqlEpochAfter, []any{slot.UnixMilli()}, &seq)
	if err != nil {
		return err
	}
	if !found {
		return nil
	}
	return PresumeSentSince(tx, key, seq)
}

const (
	lacksAge = IsUnknown + ` AND ` + IsPresumed + ` AND added_in_gap = 0`
	// AwaitsRepeat selects the tickets that AllowRepeats takes out of review. It needs Fill.
	AwaitsRepeat = `outbox.status || '' = 'review' AND outbox.cause = '` + string(CausePerhapsSent) + `' AND ` + ofApplication + `
	AND (SELECT 1 FROM attempts WHERE ticket_id = outbox.id AND ` + lacksAge + ` LIMIT 1) IS NOT NULL`

	sqlAwaitingRepeat = `SELECT id FROM outbox WHERE ` + isAmong + ` AND ` + AwaitsRepeat
	sqlAllowRepeats   = `UPDATE attempts SET added_in_gap = 1, doubted_seq = $2 WHERE ticket_id IN (SELECT value FROM json_each($1))
	AND ` + lacksAge + ` AND (SELECT ` + ofApplication + ` FROM outbox WHERE outbox.id = ticket_id)`
)

// AllowRepeats gives the presumed sends of some tickets the age of the gap. The relay then repeats them under their keys while
// their services remember those, or else sends them to review again.
func AllowRepeats(tx *Tx, tickets []int64, sinceSeq int64) error {
	if err := tx.mindGapOfSteps(tickets, tx.now); err != nil {
		return err
	}
	parked, err := db.Collect(tx.sql, tx.db.orders.Fill(sqlAwaitingRepeat), []any{db.IDList(tickets)}, db.ScanID)
	if err != nil {
		return err
	}
	for _, id := range parked {
		if err := Unpark(tx, id); err != nil {
			return err
		}
	}
	return tx.sql.Do(tx.db.orders.Fill(sqlAllowRepeats), db.IDList(tickets), sinceSeq)
}

const sqlStepsAwaitingPresumed = `SELECT id FROM outbox WHERE ` + isAmong + ` AND status || '' = 'pending' AND not_before <= $2 AND ` + awaitsPresumed

// mindGapOfSteps is PresumeSent for those of some tickets whose delay ends by a time.
func (tx *Tx) mindGapOfSteps(tickets []int64, dueBy int64) error {
	inGap, err := db.Collect(tx.sql, tx.db.orders.Fill(sqlStepsAwaitingPresumed), []any{db.IDList(tickets), dueBy}, db.ScanID)
	if err != nil {
		return err
	}
	for _, id := range inGap {
		if err := PresumeSend(tx, id); err != nil {
			return err
		}
	}
	return nil
}
