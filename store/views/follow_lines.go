package views

import (
	"fmt"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Change is one line of `comanda watch`. Changes come in the order of Seq, the one sequence over all tables.
type Change struct {
	Seq      int64  `json:"seq"`
	At       int64  `json:"at"` // Unix milliseconds, as the clock was then
	Kind     string `json:"kind"`
	Text     string `json:"text"`
	OrderID  string `json:"order_id,omitempty"`
	TicketID int64  `json:"ticket_id,omitempty"`
	Target   string `json:"target,omitempty"`
}

// teller adds the changes of the row with an id.
type teller func(tx *Tx, id int64, add func(Change, ...Moment)) error

const (
	sqlOrderRow   = `SELECT ` + shop.OrderColumns + ` FROM orders WHERE rowid = $1`
	sqlEventRow   = `SELECT ` + shop.EventColumns + ` FROM events WHERE rowid = $1`
	sqlActRow     = `SELECT ` + outbox.ActColumns + ` FROM operator_log WHERE id = $1`
	sqlAttemptRow = `SELECT ` + outbox.AttemptColumns + ` FROM attempts WHERE id = $1`
)

func tellOrder(tx *Tx, id int64, add func(Change, ...Moment)) error {
	o, ok, err := db.First(tx.sql, sqlOrderRow, []any{id}, shop.ScanOrder)
	if ok {
		add(Change{OrderID: o.OrderID}, orderMoment(o))
	}
	return err
}

func tellEvent(tx *Tx, id int64, add func(Change, ...Moment)) error {
	e, ok, err := db.First(tx.sql, sqlEventRow, []any{id}, shop.ScanEvent)
	if !ok {
		return err
	}
	for _, m := range eventMoments(e) {
		if m.Kind != "event" { // its order's decision says that
			add(Change{OrderID: e.OrderID}, m)
		}
	}
	return err
}

func tellAct(tx *Tx, id int64, add func(Change, ...Moment)) error {
	a, ok, err := db.First(tx.sql, sqlActRow, []any{id}, outbox.ScanAct)
	if !ok {
		return err
	}
	about := Change{}
	if _, scanErr := fmt.Sscanf(a.Subject, "ticket %d", &about.TicketID); scanErr == nil {
		t, err := tx.Ticket(about.TicketID)
		if err == nil {
			about.OrderID = t.AggregateID
		}
	}
	m := actMoment(a)
	if a.Subject != "" {
		m.Text = a.Subject + ": " + m.Text
	}
	add(about, m)
	return nil
}

// tellAttempt passes an attempt to say, with its order, ticket and target.
func tellAttempt(tx *Tx, id int64, say func(outbox.Attempt, Change)) error {
	a, ok, err := db.First(tx.sql, sqlAttemptRow, []any{id}, outbox.ScanAttempt)
	if err != nil || !ok {
		return err
	}
	t, err := tx.Ticket(a.TicketID)
	if err == nil {
		say(a, Change{OrderID: t.AggregateID, TicketID: a.TicketID, Target: a.Target})
	}
	return ignoreGone(err)
}

func tellBegun(tx *Tx, id int64, add func(Change, ...Moment)) error {
	return tellAttempt(tx, id, func(a outbox.Attempt, about Change) {
		add(about, attemptMoments(a)[0])
	})
}

func tellEnded(tx *Tx, id int64, add func(Change, ...Moment)) error {
	return tellAttempt(tx, id, func(a outbox.Attempt, about Change) {
		add(about, attemptMoments(a)[1:]...)
	})
}

func tellBeginning(tx *Tx, id int64, add func(Change, ...Moment)) error {
	t, err := tx.Ticket(id)
	if err != nil {
		return ignoreGone(err)
	}
	add(Change{OrderID: t.AggregateID, TicketID: id}, beginMoments(t)...)
	return nil
}

func tellEnd(tx *Tx, id int64, add func(Change, ...Moment)) error {
	t, err := tx.Ticket(id)
	if err != nil {
		return ignoreGone(err)
	}
	s := Story{}
	if t.ProcessedAt == nil {
		if s.Attempts, err = tx.Attempts(id); err != nil {
			return err
		}
	}
	add(Change{OrderID: t.AggregateID, TicketID: id}, endMoments(t, s.lastAt(t))...)
	return nil
}

// ignoreGone drops the error for a ticket that another client has deleted meanwhile.
func ignoreGone(err error) error {
	if err == outbox.ErrNotFound {
		return nil
	}
	return err
}
