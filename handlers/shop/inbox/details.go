package inbox

import (
	"comanda/handlers/shop/mapping"
	"comanda/handlers/text/strictjson"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// details is the sale for the rules that hand orders on. Without such a rule it is not needed, and no address is kept.
func (s *sale) details(tx *outbox.Tx) (d shop.Details, needed bool, err error) {
	needed, err = shop.In(tx).HasOrderRules()
	if err != nil {
		return d, false, err
	}
	if !needed {
		return d, false, nil
	}
	o := *s.Order
	o.EventID = "" // the same order has another id in each message
	sale := *s.Sale.Sale
	sale.Order = &o
	d = shop.Details{Source: s.source.Name, At: s.result.Report.At, Sale: string(sale.JSON())}
	if s.Buyer != (mapping.Buyer{}) {
		d.Buyer = strictjson.Text(s.Buyer)
	}
	return d, true, nil
}

func (s *sale) noteDetails(tx *outbox.Tx) error {
	d, needed, err := s.details(tx)
	if err != nil {
		return err
	}
	if !needed {
		return nil
	}
	return shop.In(tx).NoteDetails(s.Order.OrderID, d)
}

// hasNewDetails reports whether noteDetails would keep anything.
func (s *sale) hasNewDetails(tx *outbox.Tx) (bool, error) {
	d, needed, err := s.details(tx)
	if err != nil {
		return false, err
	}
	if !needed {
		return false, nil
	}
	return shop.In(tx).WouldNoteDetails(s.Order.OrderID, d)
}
