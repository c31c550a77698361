package outbox

import (
	"comanda/store/db"
	"comanda/store/outbox/form"
)

// A ticket that waits until a given time has that time in not_before, and the schema's triggers copy it to due_at. So it
// lies in outbox_pending behind the due tickets, where no claim reads. Every other wait is a backoff: it keeps its length
// when the clock is set, lasts LongestWait at most, and ends when its target is resumed.

const (
	// isBackoff is the condition of the index outbox_backoff. SQLite seeks by the first lower bound of due_at, so a narrower one
	// must precede it.
	isBackoff = `due_at > 0 AND due_at <> not_before AND ` + NotHeldBack + ` AND status || '' = 'pending'`
	inBackoff = byBackoff + isBackoff
	byBackoff = `outbox /*SQLite*/ INDEXED BY outbox_backoff /*PostgreSQL*/ WHERE `

	// ScheduledAfter, followed by a time, selects the pending tickets that wait until a later one. SQLite reads no row for it.
	ScheduledAfter = `/*SQLite*/ id NOT IN (SELECT id FROM outbox INDEXED BY outbox_backoff WHERE ` + isBackoff + `) AND ` + NotHeldBack + `
	/*PostgreSQL due_at = not_before*/ AND due_at > `

	// InBackoffAfter selects in outbox_backoff the tickets whose backoff ends after $3.
	InBackoffAfter = `due_at > $3 AND ` + isBackoff

	isOwnType = `effect_type NOT IN ` + RefundTypeList + ` AND effect_type NOT IN ('` + TicketInventorySync + `', '` + TicketInventoryRelease + `')`
	// honoursNoKeys selects the tickets of exactly-once HTTP effects whose key-ttl is 0.
	honoursNoKeys = `EXISTS (SELECT 1 FROM targets WHERE name = outbox.effect_type AND ` + hasNoKeyTTL + `)`
	hasNoKeyTTL   = `key_ttl_ms = 0 AND delivery = '' AND url LIKE 'http%'`
	// clockRanOn says that epoch e began by the original's own clock, which was not set in between.
	clockRanOn = `(e.boot <> '' AND e.boot = e.parted_boot AND abs(e.began_at - e.parted_at - (e.boot_ms - e.parted_boot_ms)) < 2000)`
	// aheadOfEpoch selects the tickets of a backup whose time had not come when epoch e began, by a clock that can be
	// trusted. A person may have sent one early, so money and stock stay in doubt, and so does an effect
	// whose service honours no keys.
	aheadOfEpoch = `(outbox.not_before > e.began_at AND outbox.seq < e.seq AND ` + isOwnType + ` AND NOT ` + honoursNoKeys + `
		AND ((e.synchronised <> 0 OR ` + clockRanOn + `) AND e.began_at >= e.known_at OR e.caught_up_seq IS NOT NULL))`
)

// Scheduled reports whether the ticket is pending with NotBefore as its due time, which may have come.
func (t Ticket) Scheduled() bool {
	return t.Status == StatusPending && t.NotBefore > 0 && t.DueAt == t.NotBefore
}

// NotBeforeMS is NotBefore as the column not_before takes it. It returns ErrRefused for a time that does not fit.
func (t NewTicket) NotBeforeMS() (int64, error) {
	at, err := form.NotBeforeMS(t.NotBefore)
	if err != nil {
		return 0, db.Refuse("%s", err)
	}
	return at, nil
}

// The sequence number tells a new ticket from one that had the key before.
const sqlSchedule = `UPDATE outbox SET not_before = $3 WHERE idempotency_key = $1 AND seq = $2`

// schedule gives the tickets that were just inserted their times.
func (tx *Tx) schedule(tickets []NewTicket, firstSeq int64) error {
	for i, t := range tickets {
		at, err := t.NotBeforeMS()
		if err != nil {
			return err
		}
		if at == 0 {
			continue
		}
		if _, err := tx.sql.Exec(sqlSchedule, t.Key, firstSeq+int64(i), at); err != nil {
			return err
		}
	}
	return nil
}
