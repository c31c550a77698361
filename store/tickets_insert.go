package store

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"comanda/store/internal/engine"
)

// NewTicket is a ticket as the director writes it.
type NewTicket struct {
	OrderID    string
	EffectType string
	Payload    string // JSON text
	Key        string
}

const sqlInsertTickets = `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, status, created_at, seq) VALUES `

// onKeyConflict lets a ticket that is on the rail already stand as it is.
const onKeyConflict = ` ON CONFLICT (idempotency_key) DO NOTHING`

// ticketInserts are the statements that put so many tickets on the rail at once, the most first. SQLite's overhead for a
// statement costs as much as a row, so a statement a ticket is half as fast.
var ticketInserts = []ticketInsert{insertOf(64), insertOf(16), insertOf(8), insertOf(4), insertOf(3), insertOf(2), insertOf(1)}

type ticketInsert struct {
	rows int
	text string
}

// insertOf is the statement for n rows: $1 is the time, $2 the first one's sequence number, and each row has four of its
// own.
func insertOf(n int) ticketInsert {
	rows := make([]string, n)
	for i := range rows {
		rows[i] = fmt.Sprintf("($%d, $%d, $%d, $%d, 'pending', $1, $2 + %d)", 4*i+3, 4*i+4, 4*i+5, 4*i+6, i)
	}
	text := sqlInsertTickets + strings.Join(rows, ", ")
	if engine.WithUniqueKey {
		text += onKeyConflict
	}
	return ticketInsert{n, text}
}

// InsertTickets puts tickets on the rail in their order, due at once, and returns how many keys were new.
func (tx *Tx) InsertTickets(tickets ...NewTicket) (added int, err error) {
	for _, t := range tickets {
		if err := tx.orderChanged(t.OrderID); err != nil {
			return 0, err
		}
	}
	return tx.insertTickets(tickets)
}

// insertTickets is InsertTickets for a new order, which the order index has not seen.
func (tx *Tx) insertTickets(tickets []NewTicket) (added int, err error) {
	for _, insert := range ticketInserts {
		for len(tickets) >= insert.rows {
			n, err := tx.insertRows(insert.text, tickets[:insert.rows])
			if err != nil {
				return 0, err
			}
			added, tickets = added+int(n), tickets[insert.rows:]
		}
	}
	if added > 0 {
		tx.wake = true
		tx.sql.InviteStandby()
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
		args = append(args, t.OrderID, t.EffectType, t.Payload, t.Key)
	}
	n, err := tx.sql.Insert(text, args...)
	if err != nil {
		return 0, err
	}
	return n, tx.rulesOnDecided(tickets, first)
}

const sqlTicketByKey = `SELECT ` + ticketColumns + ` FROM outbox WHERE idempotency_key = $1`

func (tx *Tx) ticketByKey(key string) (Ticket, bool, error) {
	return first(tx, sqlTicketByKey, []any{key}, scanTicket)
}

// ErrUnpaid is AddTicket's answer to a refund of an unpaid order.
var ErrUnpaid = errors.New("this order was never paid, so no money is refunded for it")

// AddTicket puts an operator's ticket on the rail unless its key is taken, and returns the ticket that has the key.
func (tx *Tx) AddTicket(n NewTicket, who string) (t Ticket, added bool, err error) {
	t, found, err := tx.ticketByKey(n.Key)
	if err != nil || found {
		return t, false, err
	}
	if n.EffectType == Centre {
		return t, false, ErrReport
	}
	if err := tx.refuseForwarded(n.OrderID); err != nil {
		return t, false, err
	}
	if o, _, err := tx.Order(n.OrderID); err != nil || o.Unpaid && o.Deposit == "" && IsRefund(n.EffectType) {
		return t, false, cmp.Or(err, ErrUnpaid)
	}
	if _, err = tx.InsertTickets(n); err != nil {
		return t, false, err
	}
	tx.touch(n.OrderID)
	if err := tx.followTouched(); err != nil {
		return t, false, err
	}
	if t, _, err = tx.ticketByKey(n.Key); err != nil {
		return t, false, err
	}
	return t, true, tx.Log(who, "ticket added", TicketSubject(t.ID), n.Key)
}
