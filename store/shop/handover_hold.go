package shop

import (
	"comanda/schema/book"
	"comanda/store/outbox"
)

// askOfUntoldHold asks a person to pass a hold on, if a system has got the order and no rule tells it of changes. A request
// that has not left needs no question, since the gate stops it.
func (tx *Tx) askOfUntoldHold(orderID string) error {
	rules, err := tx.orderRules()
	if err != nil {
		return err
	}
	for _, r := range rules {
		if r.On != OrderAccepted || rules.tell(r.Ticket, OrderChanged) {
			continue
		}
		t, found, err := outbox.ShopTicket(tx.outboxTx, r.Ticket, r.Ticket+":"+OrderAccepted+":"+orderID)
		if err != nil {
			return err
		}
		mayBePruned := !found
		if mayBePruned || t.Status == outbox.StatusDone || t.Status == outbox.StatusProcessing {
			return tx.Remark(orderID, book.Remark{Says: book.Ask, Word: string(book.AskOnHold)})
		}
	}
	return nil
}
