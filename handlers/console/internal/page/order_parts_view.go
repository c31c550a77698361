package page

import (
	"html/template"
	"slices"
	"strings"

	"comanda/store/views"
)

func (l *Language) orderChip(state string) chip {
	return chip{Class: "order-" + state, Label: l.Say("orders.state." + state)}
}

type orderRow struct {
	Href      string
	Heading   string // the buyer, or the goods of a sale that names none
	Goods     string // of a sale that names its buyer
	Cashier   string
	Amount    string
	IsSale    bool
	Name      template.HTML
	DecidedAt int64
	State     chip
	Returned  string // "" unless a part was given back
	Simulated string // the sum that was given back only in simulation, or ""
	IsTwin    bool
	Matches   []orderMatch // why a search has found it
}

type orderMatch struct {
	Separator string
	Field     string
	Value     string
}

func (l *Language) orderRows(orders []views.OrderRow) (rows []orderRow) {
	for _, o := range orders {
		row := orderRow{
			Href:      OrderPath(o.OrderID),
			Heading:   l.Buyer(o.CustomerName),
			Goods:     l.goodsOfSale(o.Goods),
			Cashier:   o.Cashier,
			Amount:    l.Amount(o.Amount, o.Currency),
			IsSale:    o.AtTill(),
			Name:      orderName(o.Number, o.OrderID),
			DecidedAt: o.DecidedAt,
			State:     l.listedOrderChip(o),
			IsTwin:    o.Twin,
		}
		if o.WalkIn() && row.Goods != "" {
			row.Heading = row.Goods
			row.Goods = ""
		}
		if o.State == "part_refunded" {
			row.Returned = l.Amount(o.Returned(), o.Currency)
		}
		if o.Simulated != "" {
			row.Simulated = l.Amount(o.Simulated, o.Currency)
		}
		for i, m := range o.Why {
			match := orderMatch{Separator: separatorBefore(i), Field: l.Say("orders.match." + m.Field), Value: l.matchedValue(o, m)}
			row.Matches = append(row.Matches, match)
		}
		rows = append(rows, row)
	}
	return rows
}

// goodsOfSale names the first few articles, and counts the others.
func (l *Language) goodsOfSale(names []string) string {
	const mostNamed = 3
	named := Visible(strings.Join(names[:min(len(names), mostNamed)], ", "))
	if len(names) <= mostNamed {
		return named
	}
	return l.Say("orders.more_goods", "Names", named, "Count", len(names)-mostNamed)
}

// listedOrderChip words a state by where the order came from.
func (l *Language) listedOrderChip(o views.OrderRow) chip {
	state := l.orderChip(o.State)
	switch {
	case o.AtTill() && slices.Contains([]string{"delivered", "refunded", "part_refunded"}, o.State):
		state.Label = l.Say("orders.at_till." + o.State)
	case o.State == "delivered" && o.FromShop:
		state.Label = l.Say("orders.one.accepted")
	case o.State == "delivered":
		state.Label = l.Say("orders.one.delivered")
	}
	return state
}

func (l *Language) matchedValue(o views.OrderRow, m views.Match) string {
	switch {
	case m.Field == "amount", m.Field == "refund":
		return l.Amount(m.Value, o.Currency)
	case m.Field == "customer":
		return l.Buyer(o.CustomerName)
	}
	return Visible(m.Value)
}
