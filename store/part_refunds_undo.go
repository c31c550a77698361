package store

import (
	"slices"
	"strings"
)

// undoneDetail is the detail of the tickets of a part that was undone.
const undoneDetail = "undone before anything was sent"

// owns reports whether a ticket is a part's refund, one of its releases, or a rule's announcement of it.
func (p Part) owns(t Ticket) bool {
	return t.Key == p.Key || strings.HasSuffix(t.Key, ":"+stageDecided+":"+p.Key) ||
		t.EffectType == TicketInventoryRelease && slices.Contains(p.ReleaseKeys(t.AggregateID), t.Key)
}

// MayUndo reports whether a part stands and none of its tickets can have left. The parts of an order that is
// taken back stay: its rest was reckoned with them.
func (tx *Tx) MayUndo(orderID string, p Part) (bool, error) {
	if compensating, err := tx.Compensating(orderID); err != nil || compensating || p.state != partInForce {
		return false, err
	}
	if o, _, err := tx.Order(orderID); err != nil || p.OnAccount() && (!o.Unpaid || o.CustomerID == Forgotten) { // its customer has paid without this part
		return false, err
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
		if left, err := tx.mayHaveLeft(key); err != nil || left {
			return false, err
		}
	}
	return true, nil
}

func (tx *Tx) mayHaveLeft(key string) (bool, error) {
	t, found, err := tx.ticketByKey(key)
	if err != nil {
		return true, err
	}
	if !found {
		return tx.inLedger(key)
	}
	s, err := tx.ticketFacts(t.ID)
	return s.unknown || s.inLedger || t.Status == "processing" || t.Detail == perhapsTwice, err
}

const sqlUndoPart = `UPDATE part_refunds SET state = 'undone', awaits_stock = 0 WHERE order_id = $1 AND refund_id = $2`

// UndoPart takes a part refund back with all its tickets. Its id stays used. It returns a *PartRefusal or ErrNotFound.
func (tx *Tx) UndoPart(orderID, id, who string) (PartResult, error) {
	r, err := tx.partResult(orderID, id)
	if r.Repeat = r.Part.state == partUndone; err != nil || r.Repeat {
		return r, err
	}
	if may, err := tx.MayUndo(orderID, r.Part); err != nil {
		return r, err
	} else if !may {
		return r, &PartRefusal{Code: "too_late", Why: "this refund can't be undone: its money, its stock or its announcement may have left, it was discarded, or its order was taken back; see `comanda order show`"}
	}
	if err := tx.Log(who, "order part undone", orderID, id); err != nil {
		return r, err
	}
	if _, err := tx.exec(sqlUndoPart, orderID, id); err != nil {
		return r, err
	}
	if err := tx.orderChanged(orderID); err != nil {
		return r, err
	}
	if err := tx.discardTicketsOf(orderID, r.Part); err != nil {
		return r, err
	}
	if err := tx.followDebt(r.GivenBack.order); err != nil {
		return r, err
	}
	return tx.partResult(orderID, id)
}

func (tx *Tx) ticketsOfPart(orderID string, p Part) ([]Ticket, error) {
	tickets, err := collect(tx, sqlOrderTickets, []any{orderID}, scanTicket)
	return slices.DeleteFunc(tickets, func(t Ticket) bool { return !p.owns(t) }), err
}

func (tx *Tx) discardTicketsOf(orderID string, p Part) error {
	tickets, err := tx.ticketsOfPart(orderID, p)
	for _, t := range tickets {
		if err == nil {
			err = tx.endByOperator(t, "discarded", undoneDetail)
		}
	}
	return err
}

// A part of an order that is taken back keeps its money, as GivenBack.GivenUp.
// Otherwise discarding it would bring a refund of its money about.
const sqlGiveUpPart = `UPDATE part_refunds SET state = 'given_up' WHERE order_id = $1 AND effect_key = $2 AND state = 'standing'
	AND NOT EXISTS (` + sqlCompensating + `)`

// discardByOperator gives a ticket up. The money of a part is then free to be given back anew.
func (tx *Tx) discardByOperator(t Ticket, reason string) error {
	if _, err := tx.exec(sqlGiveUpPart, t.AggregateID, t.Key); err != nil {
		return err
	}
	return tx.endByOperator(t, "discarded", reason)
}
