package views

import (
	"fmt"
	"slices"
	"strings"

	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// AtTill returns the sale of a story whose order was sold at the till, and otherwise nil.
func (s Story) AtTill() *till.Entry {
	if len(s.Till) == 0 || s.Till[0].Kind != till.Sale {
		return nil
	}
	return &s.Till[0]
}

// tillStory adds the order's entries in the till's journal, and the stock that its tickets have moved.
func (tx *Tx) tillStory(s *Story, orderID string) error {
	tills, shelves := journal.In(tx.outboxTx), stock.In(tx.outboxTx)
	var sale till.Entry
	var articles map[string]till.Article
	var skus []string
	s.Moved, s.Stocked = (map[string]bool{}), (map[string]bool{})
	if s.Order != nil {
		for _, l := range s.Order.SoldLines() {
			skus = append(skus, l.SKU)
		}
	}
	var releases []string
	for _, l := range s.Ledger {
		if l.EffectType == outbox.LedgerRelease {
			releases = append(releases, l.EffectKey)
		}
	}
	err := tx.Together(
		func() (err error) { s.AwaitingMatch, err = stock.AwaitingMatch(shelves, releases); return err },
		func() (err error) { sale, _, err = tills.TillEntry(orderID); return err },
		func() (err error) { s.Till, err = tills.TillReturns(orderID); return err },
		func() (err error) { articles, err = shelves.ArticlesWith(skus); return err },
		func() error {
			return tx.sql.ForAll(len(s.Ledger), func(i int) (err error) {
				_, s.Moved[s.Ledger[i].EffectKey], err = shelves.StockMoved(s.Ledger[i].EffectKey)
				return err
			})
		})
	if sale.OrderID == orderID {
		s.Till = slices.Insert(s.Till, 0, sale)
	}
	for _, sku := range skus { // a line that has moved stock may have found its article by another name
		s.Stocked[sku] = articles[sku].Stock != nil || articles[sku].Untracked || s.Moved[s.ShopKey(outbox.Key(outbox.LedgerInventory, orderID, sku))]
	}
	return err
}

func tillMoment(e till.Entry) Moment {
	number := e.Number.String()
	sum := fmt.Sprint(e.Total, " ", e.Currency)
	where := strings.TrimSuffix(e.Till+" by "+e.Who, " by ") // the box itself needs no login
	text := english("text.till", "Kind", e.Kind, "Number", number, "Where", where, "Sum", sum)
	var paid []string
	for _, p := range e.Payments {
		paid = append(paid, fmt.Sprint(p.Way, " ", p.Amount))
	}
	if len(paid) > 0 {
		text += " (" + strings.Join(paid, ", ") + ")"
	}
	names := []any{"Number", number, "Till", e.Till, "Who", e.Who, "Sum", sum}
	return Moment{Seq: e.Seq, At: e.At, Kind: "till", Text: text, Phrase: "till_" + string(e.Kind), Names: names}
}
