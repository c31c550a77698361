package mapping

import (
	"fmt"

	"comanda/handlers/shop/order"
	"comanda/schema/book"
	"comanda/schema/money"
)

// stockUnchanged is the stock_out of an order that has ended without giving its pieces back.
const stockUnchanged = "unchanged"

const stockLineFields = refundLineFields + " retaken"

// stockOut reads how many pieces of each article the shop counts as out of its stock, or nil if it does not say. An order
// that is called off has none out, unless the mapping says otherwise.
func (r *reader) stockOut(calledOff bool) *book.StockOut {
	given := r.fields["stock_out"]
	switch {
	case given == nil && calledOff:
		return &book.StockOut{None: true}
	case given == nil, given == stockUnchanged:
		return nil
	}
	out := &book.StockOut{}
	for i, v := range r.list("stock_out", maxLines) {
		r.within(fmt.Sprintf("stock_out[%d]", i), v, stockLineFields, func(line *reader) {
			sku, err := ownID("sku", line.fields["sku"], order.Sender{})
			if err != nil { // a fee is no article
				return
			}
			article := book.Line{SKU: sku, Alias: aliasOf(v)}
			if line.fields["quantity"] == nil {
				out.Uncounted = append(out.Uncounted, article)
				return
			}
			article.Quantity, err = piecesOut(line.fields["quantity"])
			line.wrong("quantity", err)
			out.Counted = append(out.Counted, article)
			if line.fields["retaken"] == nil {
				return
			}
			article.Quantity, err = piecesOut(line.fields["retaken"])
			line.wrong("retaken", err)
			out.Retaken = append(out.Retaken, article)
		})
	}
	return out
}

// piecesOut reads a quantity that may be 0. A shop's count falls below 0 if it has put back more than was out.
func piecesOut(v any) (money.Amount, error) {
	text, err := exact(v)
	if err != nil {
		return money.Amount{}, err
	}
	quantity, err := money.Parse(text)
	return money.Max(quantity, money.Amount{}), err
}
