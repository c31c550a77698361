package outbox

import (
	"time"

	"comanda/store/db"
)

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
