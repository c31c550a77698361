package journal

import "comanda/schema/till"

// Decider is the caller's part in BookSale. It may refuse the priced sale with a *till.Refusal. Otherwise it returns the
// write of the order, which is called once the sale has its number and its order's id.
type Decider func(priced till.Entry) (record func(numbered till.Entry) error, err error)

// BookSale books a cart. Without a decider it is a preview.
//
// Deprecated: use PriceSale, or Director.Sell of package triage.
func (tx *Tx) BookSale(c till.Cart, decide Decider) (Outcome, error) {
	preview := decide == nil
	sale, err := tx.PriceSale(c, preview)
	if err != nil {
		return sale.Outcome, err
	}
	if sale.Repeat || preview {
		return sale.Outcome, nil
	}
	record, err := decide(sale.Entry)
	if err != nil {
		return sale.Outcome, err
	}
	if err := sale.TakeNumber(); err != nil {
		return sale.Outcome, err
	}
	if err := record(sale.Entry); err != nil {
		return sale.Outcome, err
	}
	err = sale.Book()
	return sale.Outcome, err
}
