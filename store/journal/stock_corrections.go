package journal

import (
	"comanda/schema/till"
	"comanda/store/stock"
)

// CorrectStock corrects a cost of the article with a code, or the quantity of one of its deliveries, losses or counts.
func (tx *Tx) CorrectStock(sku string, c till.StockCorrection) (Outcome, error) {
	r := request{kind: till.Correction, Request: c.Request, digest: c.Digest(sku)}
	var planned stock.PlannedCorrection
	p, err := tx.planUnlessRepeat(r, func() (p plan, err error) {
		planned, err = stock.PlanCorrection(tx.stock, sku, c)
		p.Entry = planned.Entry
		return p, err
	})
	if err != nil {
		return p.Outcome, err
	}
	if p.Repeat {
		return p.Outcome, nil
	}
	if err := tx.number(&p.Entry, r.digest); err != nil {
		return p.Outcome, err
	}
	if err := tx.enter(&p.Entry); err != nil {
		return p.Outcome, err
	}
	return p.Outcome, stock.BookCorrection(tx.stock, planned, p.Entry)
}
