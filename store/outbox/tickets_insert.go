package outbox

import (
	"fmt"
	"strings"
	"time"

	"comanda/store/db"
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

const sqlInsertTickets = `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, status, created_at, seq)
	SELECT * FROM ( VALUES `

// unlessPruned ends the rows. The trigger outbox_key_was_pruned lets refunds and lines through, and the ledger row of an
// application's pruned ticket would then pass for theirs.
const unlessPruned = `) AS new_rows WHERE (SELECT 1 FROM pruned_keys WHERE effect_key = column4) IS NULL`

// onKeyConflict lets a ticket that is on the rail already stand as it is.
const onKeyConflict = ` ON CONFLICT (idempotency_key) DO NOTHING`

// TicketInserts are the statements that put so many tickets on the rail at once, the most first. SQLite's overhead for a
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

// InsertTickets puts tickets on the rail in their order, and returns how many keys were new.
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

const sqlTicketByKey = `SELECT ` + TicketColumns + ` FROM outbox WHERE idempotency_key = $1`

// TicketByKey returns the ticket that has an idempotency key, if there is one.
func TicketByKey(tx *Tx, key string) (Ticket, bool, error) {
	return db.First(tx.sql, sqlTicketByKey, []any{key}, ScanTicket)
}

// TicketLater is TicketByKey for a ticket that a draft has added: see [db.Tx.Later].
func TicketLater(tx *Tx, t *Ticket, key string) error {
	return tx.sql.Later(sqlTicketByKey, []any{key}, func(scan func(...any) error) error { return ScanTicket(scan, t) })
}
