package articles

import (
	"maps"
	"slices"

	"comanda/handlers/console/internal/page"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// deliveryCosts are what gives the lines of a delivery their amounts.
type deliveryCosts struct {
	shop  till.Shop
	costs map[int64]*money.Amount // by the movement's Seq
}

func (d *deliveryCosts) read(tx *outbox.Tx, lines []till.Move) error {
	return tx.Together(db.Into(&d.shop, journal.In(tx).TillShop), func() (err error) { d.costs, err = stock.In(tx).CostsOfMoves(lines); return err })
}

// line returns the cost of one unit as the shop types it, and the line's amount. A supplier's paper rounds each line too.
func (d deliveryCosts) line(m till.Move, a till.Article) (unit, amount money.Amount, hasCost bool) {
	a.Cost = d.costs[m.Seq]
	unit, err := money.Parse(string(d.shop.TypedCost(a)))
	if err != nil { // it has none
		return unit, amount, false
	}
	return unit, unit.Of(m.Quantity, money.Whole(1), a.Currency.Zero().Places()), true
}

type deliveryTotal struct {
	Label       string
	Sums        []string // one for each currency
	Lines       int
	WithoutCost int // of the lines; they are in no sum
}

func (d deliveryCosts) total(l *page.Language, lines []till.Move, articles map[string]till.Article) *deliveryTotal {
	total := &deliveryTotal{Label: l.Say("receive.total"), Lines: len(lines)}
	sums := map[till.Currency]money.Amount{}
	for _, m := range lines {
		a := articles[m.SKU]
		_, amount, hasCost := d.line(m, a)
		if !hasCost {
			total.WithoutCost++
			continue
		}
		sums[a.Currency] = sums[a.Currency].Add(amount)
		if isTaxed(a) && d.shop.CostsWithTax {
			total.Label = l.Say("receive.total_with_tax")
		} else if isTaxed(a) {
			total.Label = l.Say("receive.total_without_tax")
		}
	}
	for _, currency := range slices.Sorted(maps.Keys(sums)) {
		total.Sums = append(total.Sums, l.Amount(sums[currency].String(), string(currency)))
	}
	return total
}
