package shop

import (
	"encoding/json"
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/outbox"
)

// Refunds that were closed in the file that a restore replaces stay closed. The restored file keeps each as remarks, since
// its ticket may appear only later, when a sender repeats the order.

// The words of the remark book.Closed. One with ClosedPaid stands for one refund that paid the return: its Names are that
// refund's way, the gateway's id, the id of a person's act, and our key.
const (
	ClosedUndone    = "undone"
	ClosedDiscarded = "discarded"
	ClosedPaid      = "paid"
)

// byRestoring stands in the operator log for a person.
const byRestoring = "restore"

// ClosedRefund is a refund that the replaced file had closed without sending it.
type ClosedRefund struct {
	backup.GapRefund
	Remarks []book.Remark
	Part    *book.Return // nil unless it is a part that was not undone

	// OfInterim says that a shop with other credit limits has decided its order. This one may decide otherwise, and
	// never have a ticket with its key.
	OfInterim bool
}

// KeepClosed closes the same refunds in the restored file, and returns those that were news to it.
func KeepClosed(tx *Tx, all []ClosedRefund) (backup.GapRefunds, error) {
	kept := backup.GapRefunds{}
	for _, c := range all {
		ended, err := tx.hasEnded(c)
		if err != nil {
			return nil, err
		}
		if ended {
			continue
		}
		for _, r := range c.Remarks {
			if err := tx.Remark(c.OrderID, r); err != nil {
				return nil, err
			}
		}
		if err := tx.enterAgain(c); err != nil {
			return nil, err
		}
		if err := tx.closeAgain(c.OrderID); err != nil {
			return nil, err
		}
		if err := tx.noteWithoutTicket(c); err != nil {
			return nil, err
		}
		if err := tx.followTouched(); err != nil {
			return nil, err
		}
		t, _, err := outbox.TicketByKey(tx.outboxTx, c.Key)
		if err != nil {
			return nil, err
		}
		c.TicketID = t.ID
		kept = append(kept, c.GapRefund)
	}
	return kept, nil
}

// noteWithoutTicket books an interim shop's refund at once, even for an order that is still to come. So that order's goods
// do not leave, and its money does not go back under another key.
func (tx *Tx) noteWithoutTicket(c ClosedRefund) error {
	if !c.OfInterim {
		return nil
	}
	_, hasTicket, err := outbox.TicketByKey(tx.outboxTx, c.Key)
	if err != nil {
		return err
	}
	if hasTicket {
		return nil
	}
	var notes []book.Movement
	for _, r := range c.Remarks {
		if r.Word == ClosedPaid && !r.Amount.IsZero() {
			note := noteIn(r)
			note.OrderID = c.OrderID
			note.Currency = c.Currency
			notes = append(notes, note)
		}
	}
	tx.touch(c.OrderID)
	return tx.insertMovements(notes...)
}

const sqlHasEnded = `SELECT 1 FROM ledger WHERE effect_key = $2
	UNION ALL SELECT 1 FROM outbox WHERE idempotency_key = $2 AND status || '' IN ('done', 'discarded')
	UNION ALL SELECT 1 FROM returns WHERE order_id = $1 AND effect_key = $2 AND state <> 'standing'
	UNION ALL SELECT 1 FROM remarks WHERE order_id = $1 AND effect_key = $2 AND says = 'closed'
	UNION ALL SELECT 1 FROM pruned_orders WHERE order_id = $1 AND EXISTS (SELECT 1 FROM pruned_tickets WHERE order_id = $1 AND effect_key = $2) LIMIT 1`

// hasEnded reports whether the backup knows how a refund has ended.
func (tx *Tx) hasEnded(c ClosedRefund) (bool, error) {
	return tx.sql.Find(sqlHasEnded, []any{c.OrderID, c.Key}, new(int64))
}

// enterAgain records a part that is younger than the backup, so that its money and its articles count as given back. It
// does nothing if the restored order has no room for it.
func (tx *Tx) enterAgain(c ClosedRefund) error {
	if c.Part == nil {
		return nil
	}
	b, err := OpenBook(tx, c.OrderID)
	if NoBook(err) {
		return nil
	}
	if err != nil {
		return err
	}
	hasRoom := b.mayPromise(c.Part.Amount) == nil && !c.Part.ToAccount.Above(b.OnCredit())
	if b.usesID(c.Part.ID) || !hasRoom {
		return nil
	}
	return tx.promise(b, c.Part, 0)
}

// By remarks_order, the key of outbox, and operator_log_subject. A person may open a ticket again that was closed so.
const sqlClosedBefore = `SELECT effect_key, word, names, amount, at FROM remarks AS r WHERE order_id = $1 AND says = 'closed'
	AND NOT EXISTS (SELECT 1 FROM outbox AS t, operator_log AS l
		WHERE t.idempotency_key IN (r.effect_key, r.effect_key || '` + outbox.FallbackSuffix + `', replace(r.effect_key, '` + outbox.FallbackSuffix + `', ''))
		AND l.subject = 'ticket ' || CAST(t.id AS TEXT) AND l.act = '` + string(outbox.LogClosedAgain) + `') ORDER BY seq`

// closedBefore returns the remarks about an order's refunds that are still to be closed, by their usual key.
func (tx *Tx) closedBefore(orderID string) (map[string][]book.Remark, error) {
	all, err := db.Collect(tx.sql, sqlClosedBefore, []any{orderID}, ScanClosed)
	byKey := map[string][]book.Remark{}
	for _, r := range all {
		key := outbox.UsualKey(r.Return) // only one of the two files may have an application's ticket with this key
		byKey[key] = append(byKey[key], r)
	}
	return byKey, err
}

// closeAgain closes those of an order's refunds that the replaced file had closed. It leaves a claimed one to the gate.
func (tx *Tx) closeAgain(orderID string) error {
	closed, err := tx.closedBefore(orderID)
	if err != nil {
		return err
	}
	if len(closed) == 0 {
		return nil
	}
	tickets, err := db.Collect(tx.sql, outbox.SQLOrderTickets, []any{orderID}, outbox.ScanTicket)
	if err != nil {
		return err
	}
	for _, t := range tickets {
		said := closed[outbox.UsualKey(t.Key)]
		if said == nil || outbox.IsOwnEffect(t.EffectType) || !isUnclaimed(t) {
			continue
		}
		if err := tx.closeTicketAgain(t, said); err != nil {
			return err
		}
	}
	for key, said := range closed {
		if said[0].Word != ClosedUndone {
			continue
		}
		if err := tx.undoAgain(orderID, key); err != nil {
			return err
		}
	}
	return nil
}

func isUnclaimed(t outbox.Ticket) bool {
	return slices.Contains([]string{outbox.StatusPending, outbox.StatusDead, outbox.StatusReview}, t.Status)
}

func (tx *Tx) closeTicketAgain(t outbox.Ticket, said []book.Remark) error {
	happened, err := tx.inLedger(t.Key)
	if err != nil {
		return err
	}
	if happened {
		return nil
	}
	if err := outbox.LogOnTicket(tx.outboxTx, byRestoring, outbox.LogClosedAgain, t, outbox.Remarks{Reason: said[0].Word}); err != nil {
		return err
	}
	ours := slices.ContainsFunc(said, func(r book.Remark) bool { return r.Word == ClosedPaid && noteIn(r).Key != "" })
	if !ours { // what the backup had pending at the gateway has failed since
		if err := tx.strikePayers(t, book.Comanda); err != nil {
			return err
		}
	}
	if err := tx.CloseUnknown(t.ID); err != nil {
		return err
	}
	switch said[0].Word {
	case ClosedUndone:
		return tx.discard(t, whyUndone)
	case ClosedDiscarded:
		return tx.giveUp(t, whyClosedBefore)
	}
	return tx.payAgain(t, said)
}

// payAgain notes the refunds that paid a ticket's return in its place, and ends the ticket.
func (tx *Tx) payAgain(t outbox.Ticket, said []book.Remark) error {
	b, err := tx.bookOfRefund(t)
	if err != nil {
		return err
	}
	if b == nil {
		return outbox.DoneByHand(tx.outboxTx, t.ID, ruled[t.EffectType])
	}
	var notes []book.Movement
	for _, r := range said {
		note := noteIn(r)
		isNoted := slices.ContainsFunc(b.Rows.Movements, func(m book.Movement) bool { // by noteWithoutTicket
			return m.Teller == book.Person && m.OwnID == note.OwnID && m.Pays == note.Pays
		})
		if !r.Amount.IsZero() && !isNoted {
			note.OrderID, note.Payment, note.Currency = b.OrderID, b.payment, b.Currency
			note.Pays = t.Key // one of the two may be a fallback key
			notes = append(notes, note)
		}
	}
	if err := tx.addNotes(b, notes...); err != nil {
		return err
	}
	return tx.endTicketOf(b.OrderID, t.Key, byRestoring)
}

// PaidBy is the remark for a refund that paid the return with a key; noteIn is its opposite.
func PaidBy(key string, amount money.Amount, m book.Movement) book.Remark {
	return book.Remark{Says: book.Closed, Return: key, Word: ClosedPaid, Amount: amount, At: m.At, Names: []string{string(m.Way), m.GatewayID, m.OwnID, m.Key}}
}

func noteIn(r book.Remark) book.Movement {
	names := append(slices.Clone(r.Names), "", "", "", "")
	return book.Movement{Kind: book.Refunded, Teller: book.Person, State: book.Done, Amount: r.Amount.String(), At: r.At, Pays: r.Return,
		Way: book.Way(names[0]), GatewayID: names[1], OwnID: names[2], Key: names[3]}
}

// undoAgain takes a part back with its releases and announcements, none of which had left the replaced file.
func (tx *Tx) undoAgain(orderID, key string) error {
	b, err := ReadBook(tx, orderID)
	if NoBook(err) {
		return nil
	}
	if err != nil {
		return err
	}
	r, found := b.Return(key)
	if !found || r.Promise != book.Stands || !r.Paid.IsZero() || r.Status == outbox.StatusProcessing {
		return nil
	}
	if err := tx.Log(byRestoring, "order part undone", orderID, r.ID); err != nil {
		return err
	}
	if err := tx.setPromise(orderID, key, book.Undone); err != nil {
		return err
	}
	tickets, err := tx.ticketsOfPart(orderID, partOf(r, ""))
	if err != nil {
		return err
	}
	for _, t := range tickets {
		if !isUnclaimed(t) {
			continue
		}
		if err := tx.clearUpAndDiscard(t, whyUndone); err != nil {
			return err
		}
	}
	return nil
}

// ScanClosed reads a remark book.Closed: its key, word, names, amount and time.
func ScanClosed(scan func(...any) error, r *book.Remark) (err error) {
	var names, amount string
	if err := scan(&r.Return, &r.Word, &names, &amount, &r.At); err != nil {
		return err
	}
	r.Says = book.Closed
	r.Amount, err = money.Parse(amount)
	if err != nil {
		return unreadable(err, "a remark on the refund", r.Return)
	}
	if names != "" {
		err = json.Unmarshal([]byte(names), &r.Names)
	}
	return unreadable(err, "a remark on the refund", r.Return)
}
