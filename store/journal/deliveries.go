package journal

import (
	"errors"
	"fmt"

	"comanda/schema/till"
	"comanda/store/stock"
)

// ReceiveGoods books a delivery: one entry, and a movement for each of its lines. So one approval covers all of it, and it
// is whole or absent.
func (tx *Tx) ReceiveGoods(g till.Goods, preview bool) (Outcome, error) {
	r := request{till.Delivery, g.Request, g.Digest()}
	p, err := tx.planUnlessRepeat(r, func() (plan, error) { return tx.planDelivery(g) })
	if err != nil {
		return p.Outcome, err
	}
	if p.Repeat || preview {
		return p.Outcome, nil
	}
	if err := tx.number(&p.Entry, r.digest); err != nil {
		return p.Outcome, err
	}
	for i, l := range g.Lines {
		act := till.StockAction{ID: fmt.Sprintf("%s/%d", p.Number, i+1), Kind: till.Received, Quantity: l.Quantity, Note: movementNote(p.Entry)}
		if _, _, err := tx.stock.MoveStock(l.SKU, act, p.Who); err != nil {
			// Not wrapped: a caller commits after a *till.Refusal, and the lines before this one are written.
			if refusal, is := errors.AsType[*till.Refusal](err); is {
				err = fmt.Errorf("line %d of a planned delivery was refused: %s", i+1, refusal.Why)
			}
			return p.Outcome, err
		}
	}
	err = tx.enter(&p.Entry)
	return p.Outcome, err
}

// movementNote leads from an article's history to the delivery, and names the supplier. It is cut to fit a note.
func movementNote(delivery till.Entry) string {
	const mostRunes = 40
	if delivery.Note == "" {
		return delivery.Number.String()
	}
	return fmt.Sprintf("%s · %.*s", delivery.Number, mostRunes, delivery.Note)
}

func (tx *Tx) planDelivery(g till.Goods) (p plan, err error) {
	currency, err := tx.stock.ArticlesCurrency()
	if err != nil {
		return p, err
	}
	p.Entry, err = g.Begin(currency)
	if err != nil {
		return p, err
	}
	var skus []string
	for _, l := range g.Lines {
		skus = append(skus, l.SKU)
	}
	articles, err := tx.stock.ArticlesWith(skus)
	if err != nil {
		return p, err
	}
	for i, asked := range g.Lines {
		line, err := tx.receivedLine(asked, articles)
		if refusal, is := errors.AsType[*till.Refusal](err); is {
			refusal.Line = i + 1
		}
		if err != nil {
			return p, err
		}
		p.Lines = append(p.Lines, line)
	}
	return p, nil
}

// receivedLine refuses all that MoveStock would. The line has no amounts.
func (tx *Tx) receivedLine(asked till.GoodsLine, articles map[string]till.Article) (till.Line, error) {
	a, known := articles[asked.SKU]
	switch {
	case !known:
		return till.Line{}, till.Refuse(till.NoArticle, asked.SKU, "", "no article has the code %.100q", asked.SKU)
	case a.Untracked:
		return till.Line{}, till.Refuse(till.NoStockKept, a.Name, "", "no stock is kept of %q: leave it out", a.Name)
	case a.Stock == nil:
		return till.Line{}, till.Refuse(till.HasWarehouse, "", "", "your warehouse keeps the stock, so change it there")
	}
	move, err := till.StockAction{ID: "planned", Kind: till.Received, Quantity: asked.Quantity}.Move(a)
	if err != nil {
		return till.Line{}, err
	}
	if err := stock.RefuseCode(tx.stock, asked.Quantity); err != nil {
		return till.Line{}, err
	}
	return till.Line{SKU: a.SKU, Name: a.Name, Unit: a.Unit, Quantity: move.Quantity}, nil
}
