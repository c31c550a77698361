package outbox

import (
	"context"
	"fmt"
	"strings"
	"time"

	"comanda/store/db"
	"comanda/store/outbox/form"
	"comanda/store/outbox/guest"
)

// NewTicket is a ticket as the director writes it.
type NewTicket struct {
	AggregateID string
	EffectType  string
	Payload     string // JSON text
	Key         string
	NotBefore   time.Time // it waits until then; the zero time or a past one means at once

	Traceparent string // of W3C Trace Context; a malformed one is left out
}

// CheckTicketKey refuses a key by which an effect would be lost or doubled. ledgerType is the ledger's name for n's effect.
func CheckTicketKey(n NewTicket, ledgerType string) error {
	asked, err := formOf(n)
	if err != nil {
		return err
	}
	return form.CheckKey(asked, ledgerType)
}

// SameTicket reports whether n repeats t, the ticket that has its key: see [form.Same].
func SameTicket(n NewTicket, t Ticket, now time.Time) bool {
	asked, err := formOf(n)
	if err != nil {
		return false
	}
	return form.Same(asked, form.Ticket{AggregateID: t.AggregateID, EffectType: t.EffectType, Payload: t.Payload, NotBefore: t.NotBefore}, now)
}

func formOf(n NewTicket) (form.Ticket, error) {
	notBefore, err := n.NotBeforeMS()
	return form.Ticket{AggregateID: n.AggregateID, EffectType: n.EffectType, Payload: n.Payload, Key: n.Key, NotBefore: notBefore}, err
}

const sqlInsertTickets = `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, status, created_at, seq)
	SELECT * FROM ( VALUES `

// unlessPruned ends the rows. The trigger outbox_key_was_pruned lets refunds and lines through, and the ledger row of an
// application's pruned ticket would then pass for theirs.
const unlessPruned = `) AS new_rows WHERE (SELECT 1 FROM pruned_keys WHERE effect_key = column4) IS NULL`

// onKeyConflict leaves an existing ticket with the same key unchanged.
const onKeyConflict = ` ON CONFLICT (idempotency_key) DO NOTHING`

// TicketInserts are the statements that insert so many tickets at once, the most first. SQLite's overhead for a
// statement costs as much as a row, so a statement a ticket is half as fast.
var TicketInserts = []ticketInsert{insertOf(64), insertOf(16), insertOf(8), insertOf(4), insertOf(3), insertOf(2), insertOf(1)}

type ticketInsert struct {
	rows int
	Text string
}

// insertOf is the statement for n rows: $1 is the time, $2 the first one's sequence number, and each row has four of its
// own.
func insertOf(n int) ticketInsert {
	rows := make([]string, n)
	for i := range rows {
		rows[i] = fmt.Sprintf("($%d, $%d, $%d, $%d, 'pending', CAST($1 AS BIGINT), $2 + %d)", 4*i+3, 4*i+4, 4*i+5, 4*i+6, i)
	}
	text := sqlInsertTickets + strings.Join(rows, ", ") + unlessPruned
	if db.WithUniqueKey {
		text += onKeyConflict
	}
	return ticketInsert{n, text}
}

// InsertTickets adds tickets to the outbox in their order, and returns how many keys were new.
func (tx *Tx) InsertTickets(tickets ...NewTicket) (added int, err error) {
	if err := tx.hooks.BeforeInsert(tickets); err != nil {
		return 0, err
	}
	return tx.insertAndWake(tickets)
}

func (tx *Tx) insertAndWake(tickets []NewTicket) (added int, err error) {
	added, err = tx.insertAll(tickets)
	if added > 0 {
		tx.wake = true
		tx.sql.InviteStandby()
	}
	return added, err
}

// InsertSteps is InsertTickets for the steps of runs. It does not signal Wake or invite the standby: a step is never a local
// effect, and the relay that has planned it wakes just its lane.
func InsertSteps(tx *Tx, tickets []NewTicket) (added int, err error) {
	if err := tx.hooks.BeforeInsert(tickets); err != nil {
		return 0, err
	}
	return tx.insertAll(tickets)
}

func (tx *Tx) insertAll(tickets []NewTicket) (added int, err error) {
	for _, insert := range TicketInserts {
		for len(tickets) >= insert.rows {
			n, err := tx.insertRows(insert.Text, tickets[:insert.rows])
			if err != nil {
				return 0, err
			}
			added, tickets = added+int(n), tickets[insert.rows:]
		}
	}
	return added, nil
}

func (tx *Tx) insertRows(text string, tickets []NewTicket) (int64, error) {
	first, err := tx.sql.Seqs(int64(len(tickets)))
	if err != nil {
		return 0, err
	}
	args := make([]any, 0, 2+4*len(tickets))
	args = append(args, tx.now, first)
	for _, t := range tickets {
		args = append(args, t.AggregateID, t.EffectType, t.Payload, t.Key)
	}
	n, err := tx.sql.Insert(text, args...)
	if err != nil {
		return 0, err
	}
	if err := tx.schedule(tickets, first); err != nil {
		return 0, err
	}
	if err := tx.setTraceparents(tickets, first); err != nil {
		return 0, err
	}
	return n, tx.hooks.Inserted(tickets, first)
}

const sqlInsertDeadLetter = `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, status, created_at, processed_at,
	seq, ended_seq, detail, cause, cause_args) VALUES ($7, $8, $9, $1, 'dead', $2, $2, $3, $3, $4, $5, $6)`

// InsertDeadLetter adds a ticket that is never sent, under a new key. It stands for input that could not become a ticket.
func InsertDeadLetter(tx *Tx, t NewTicket, reason Reason) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	return tx.sql.Do(sqlInsertDeadLetter, append(reason.after(t.Key, tx.now, seq), t.AggregateID, t.EffectType, t.Payload)...)
}

// The sequence number tells a new ticket from one that had the key before.
const sqlSetTraceparent = `UPDATE outbox SET traceparent = $3 WHERE idempotency_key = $1 AND seq = $2`

// setTraceparents follows an insert, so that a ticket without one pays nothing for the column.
func (tx *Tx) setTraceparents(tickets []NewTicket, firstSeq int64) error {
	for i, t := range tickets {
		value := form.Traceparent(t.Traceparent)
		if value == "" {
			continue
		}
		if err := tx.sql.Do(sqlSetTraceparent, t.Key, firstSeq+int64(i), value); err != nil {
			return err
		}
	}
	return nil
}

// traceparent is the value of that column.
func (t NewTicket) traceparent() any {
	if value := form.Traceparent(t.Traceparent); value != "" {
		return value
	}
	return nil
}

// HostOf reads what an application's own transaction must match to add tickets to this database.
func HostOf(ctx context.Context, db *DB) (guest.Host, error) {
	return guest.HostOf(db.OnServer(), func(text string) ([]any, error) {
		a, err := db.Query(ctx, text)
		if err != nil {
			return nil, err
		}
		return a.Rows[0], nil
	})
}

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
