package shop

import (
	"slices"
	"strings"

	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/outbox"
)

// owns reports whether a ticket is a part's refund, one of its releases, or a rule's announcement of it.
func (p Part) owns(t outbox.Ticket) bool {
	usual := outbox.UsualKey(t.Key)
	return t.Key == p.Key || strings.HasSuffix(usual, ":"+stageDecided+":"+p.Key) ||
		(t.EffectType == outbox.TicketInventoryRelease && slices.Contains(p.ReleaseKeys(t.AggregateID), usual))
}

// MayUndo reports whether a part stands and none of its tickets can have left. The parts of an order that is
// taken back stay: its rest was reckoned with them.
func (tx *Tx) MayUndo(orderID string, p Part) (bool, error) {
	compensating, err := tx.Compensating(orderID)
	if err != nil {
		return false, err
	}
	if compensating || p.promise != book.Stands {
		return false, nil
	}
	o, _, err := tx.Order(orderID)
	if err != nil {
		return false, err
	}
	accountSettled := !o.Unpaid || o.CustomerID == Forgotten
	if p.OnAccount() && accountSettled { // its customer has paid without this part
		return false, nil
	}
	b, err := ReadBook(tx, orderID)
	if err != nil {
		return false, err
	}
	r, _ := b.Return(p.Key)
	completed := slices.ContainsFunc(b.Returns, func(other book.Promised) bool { return other.Completes == p.Key })
	if b.AtTill || r.Cause != book.ForPart || !r.Paid.IsZero() || completed {
		return false, nil
	}
	tickets, err := tx.ticketsOfPart(orderID, p)
	if err != nil {
		return false, err
	}
	keys := append([]string{p.Key}, p.ReleaseKeys(orderID)...) // their tickets may be pruned
	for _, t := range tickets {
		if !slices.Contains(keys, t.Key) {
			keys = append(keys, t.Key)
		}
	}
	for _, key := range keys {
		left, err := tx.mayHaveLeft(key)
		if err != nil {
			return false, err
		}
		if left {
			return false, nil
		}
	}
	return true, nil
}

func (tx *Tx) mayHaveLeft(key string) (bool, error) {
	t, found, err := outbox.TicketByKey(tx.outboxTx, key)
	if err != nil {
		return true, err
	}
	if !found {
		return tx.inLedger(key)
	}
	s, err := tx.ticketFacts(t.ID)
	return s.Unknown || s.InLedger || t.Status == outbox.StatusProcessing || t.Cause.Code == outbox.CausePerhapsTwice, err
}

// UndoPart takes a part refund back with all its tickets. Its id stays used. It returns a *PartRefusal or ErrNotFound.
func (tx *Tx) UndoPart(orderID, id, who string) (PartResult, error) {
	r, err := tx.partResult(orderID, id)
	if err != nil {
		return r, err
	}
	r.Repeat = r.Part.promise == book.Undone
	if r.Repeat {
		return r, nil
	}
	may, err := tx.MayUndo(orderID, r.Part)
	if err != nil {
		return r, err
	}
	if !may {
		return r, &PartRefusal{Code: "too_late", Why: "this refund can't be undone: its money, its stock or its announcement may have left, it was discarded, or its order was taken back; see `comanda order show`"}
	}
	if err := tx.Log(who, "order part undone", orderID, id); err != nil {
		return r, err
	}
	if err := tx.setPromise(orderID, r.Part.Key, book.Undone); err != nil {
		return r, err
	}
	if err := tx.discardTicketsOf(orderID, r.Part); err != nil {
		return r, err
	}
	return tx.partResult(orderID, id)
}

func (tx *Tx) ticketsOfPart(orderID string, p Part) ([]outbox.Ticket, error) {
	tickets, err := db.Collect(tx.sql, outbox.SQLOrderTickets, []any{orderID}, outbox.ScanTicket)
	return slices.DeleteFunc(tickets, func(t outbox.Ticket) bool { return !p.owns(t) }), err
}

func (tx *Tx) discardTicketsOf(orderID string, p Part) error {
	tickets, err := tx.ticketsOfPart(orderID, p)
	if err != nil {
		return err
	}
	for _, t := range tickets {
		if err := tx.discard(t, whyUndone); err != nil {
			return err
		}
	}
	return nil
}
