package inbox

import (
	"comanda/handlers/mapping"
	"comanda/handlers/strictjson"
	"comanda/store"
)

// details is the sale for the rules that hand orders on. Without such a rule it is not needed, and no address is kept.
func (s *sale) details(tx *store.Tx) (d store.Details, needed bool, err error) {
	if needed, err = tx.HasOrderRules(); err != nil || !needed {
		return d, false, err
	}
	sale, o := *s.Sale.Sale, *s.Order
	sale.Order, o.EventID = &o, "" // the same order has another id in each message
	d = store.Details{Source: s.source.Name, At: s.result.Report.At, Sale: string(sale.JSON())}
	if s.Buyer != (mapping.Buyer{}) {
		d.Buyer = strictjson.Text(s.Buyer)
	}
	return d, true, nil
}

func (s *sale) noteDetails(tx *store.Tx) error {
	d, needed, err := s.details(tx)
	if err != nil || !needed {
		return err
	}
	return tx.NoteDetails(s.Order.OrderID, d)
}

// hasNewDetails reports whether noteDetails would keep anything.
func (s *sale) hasNewDetails(tx *store.Tx) (bool, error) {
	d, needed, err := s.details(tx)
	if err != nil || !needed {
		return false, err
	}
	return tx.WouldNoteDetails(s.Order.OrderID, d)
}
