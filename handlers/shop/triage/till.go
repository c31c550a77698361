package triage

import (
	"cmp"
	"context"
	"fmt"

	"comanda/handlers/shop/order"
	"comanda/handlers/text/strictjson"
	"comanda/schema/book"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Sell decides a cart of the shop's own till. One transaction books its number, order, money, debt and tickets. Only the
// part on account needs credit; without it the sale is refused, and nothing is booked or refunded. Its errors are
// *till.Refusal, ErrNoCreditAnswer and those of store.DB.Accept.
func (d *Director) Sell(ctx context.Context, cart till.Cart, clockUntrusted string) (journal.Outcome, error) {
	outside, err := d.creditOfCart(ctx, cart)
	if err != nil {
		return journal.Outcome{}, err
	}
	crashed := false // the transaction may run more than once, the crash point counts sales
	out, err := d.DB.SellAtTill(ctx, func(tx *outbox.Tx) (journal.Outcome, error) {
		out, err := d.bookSale(tx, cart, outside, clockUntrusted)
		if err != nil {
			return out, err
		}
		if !out.Repeat && !crashed {
			tx.WhenSure(func() {
				d.CrashAt("triage.before_commit")
				crashed = true
			})
		}
		return out, nil
	})
	if err != nil {
		return out, err
	}
	if !out.Repeat {
		d.CrashAt("triage.after_commit")
	}
	return out, nil
}

// bookSale is the transaction of a sale. All that may refuse it comes before its number, so a refusal uses none up.
func (d *Director) bookSale(tx *outbox.Tx, cart till.Cart, outside *askedOutside, clockUntrusted string) (journal.Outcome, error) {
	sale, err := journal.In(tx).PriceSale(cart, false)
	if err != nil {
		return sale.Outcome, err
	}
	if sale.Repeat {
		return sale.Outcome, nil
	}
	credit, err := saleCredit(tx, sale.Entry, outside)
	if err != nil {
		return sale.Outcome, err
	}
	if err := sale.TakeNumber(); err != nil {
		return sale.Outcome, err
	}
	if err := d.recordSale(tx, sale.Entry, credit, clockUntrusted); err != nil {
		return sale.Outcome, err
	}
	err = sale.Book()
	return sale.Outcome, err
}

// PreviewSale prices a cart, and books nothing.
func (d *Director) PreviewSale(ctx context.Context, cart till.Cart) (out journal.Outcome, err error) {
	err = d.DB.View(ctx, func(tx *outbox.Tx) error {
		sale, err := journal.In(tx).PriceSale(cart, true)
		out = sale.Outcome
		return err
	})
	return out, err
}

// orderOf is the order of a sale. Free lines are in its amount, but move no stock and so are none of its lines.
func orderOf(sale till.Entry) *order.Order {
	o := &order.Order{EventID: sale.OrderID, OrderID: sale.OrderID, CustomerID: cmp.Or(sale.CustomerID, till.WalkIn), Amount: sale.Total, Currency: string(sale.Currency)}
	if owed := sale.By(till.Account); !owed.IsZero() {
		o.Unpaid = true
		o.Deposit = sale.Total.Sub(owed) // the part that was paid at the till
	}
	for _, sold := range sale.Goods() {
		l := order.Line{SKU: sold.SKU, Sold: order.Sold{Name: sold.Name, Total: sold.Total.String(), Tax: sold.Tax.String()}}
		l.Quantity, l.Part, _ = order.ParseQuantity(sold.Quantity.String()) // a cart's bounds are narrower
		if !sold.Price.IsZero() {
			l.Sold.Price = sold.Price.String()
		}
		o.Lines = append(o.Lines, l)
	}
	return o
}

// recordSale writes the event, the decision and the tickets of a sale. The body of its event only names its entry in the journal.
func (d *Director) recordSale(tx *outbox.Tx, sale till.Entry, credit Credit, clockUntrusted string) error {
	o := orderOf(sale)
	digest := o.Digest()
	body := strictjson.Text(map[string]string{"number": sale.Number.String(), "till": sale.Till})
	in := incoming{order: o, body: []byte(body), digest: digest[:], from: Arrival{Source: book.Till, ClockUntrusted: clockUntrusted}}
	decision := Decide(o, true) // a sale without credit was refused
	rows := shop.Decision{Event: in.event(outcomeDecided, nil), Order: Row(o, decision, credit.Source, d.Rules), Tickets: decision.Tickets}
	if err := credit.record(tx, rows); err != nil {
		return fmt.Errorf("record the sale: %w", err)
	}
	return nil
}
