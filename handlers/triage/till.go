package triage

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"comanda/handlers/order"
	"comanda/handlers/strictjson"
	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store"
)

// Sell decides a cart of the shop's own till. One transaction books its number, order, money, debt and tickets. Only the
// part on account needs credit; without it the sale is refused, and nothing is booked or refunded. Its errors are
// *till.Refusal, ErrNoCreditAnswer and those of store.DB.Accept.
func (d *Director) Sell(ctx context.Context, cart till.Cart, clockUntrusted string) (out store.TillOutcome, err error) {
	outside, err := d.creditOfCart(ctx, cart)
	if err != nil {
		return out, err
	}
	crashed := false // the transaction may run more than once, the crash point counts sales
	out, err = d.DB.SellAtTill(ctx, func(tx *store.Tx) (store.TillOutcome, error) {
		out, err := tx.BookSale(cart, func(sale till.Entry) (func(till.Entry) error, error) {
			credit, err := saleCredit(tx, sale, outside)
			return func(sale till.Entry) error { return d.recordSale(tx, sale, credit, clockUntrusted) }, err
		})
		if err == nil && !out.Repeat && !crashed {
			tx.WhenSure(func() { d.CrashAt("triage.before_commit"); crashed = true })
		}
		return out, err
	})
	if err == nil && !out.Repeat {
		d.CrashAt("triage.after_commit")
	}
	return out, err
}

// PreviewSale prices a cart, and books nothing.
func (d *Director) PreviewSale(ctx context.Context, cart till.Cart) (out store.TillOutcome, err error) {
	err = d.DB.View(ctx, func(tx *store.Tx) (err error) {
		out, err = tx.BookSale(cart, nil)
		return err
	})
	return out, err
}

// askedOutside is the verdict of a credit source outside, with the sale for which it was asked.
type askedOutside struct {
	verdict Verdict
	sale    till.Entry
}

// creditOfCart asks a credit source outside, if there is one and the cart needs it.
func (d *Director) creditOfCart(ctx context.Context, cart till.Cart) (*askedOutside, error) {
	if d.Credit == nil || !slices.ContainsFunc(cart.Payments, func(o till.Offer) bool { return o.Way == till.Account }) {
		return nil, nil
	}
	priced, err := d.PreviewSale(ctx, cart)
	if err != nil || priced.Repeat {
		return nil, err
	}
	o := orderOf(priced.Entry)
	o.EventID, o.OrderID = cart.ID, cart.ID // a sale that is refused uses up no number
	if !o.Unpaid {
		return &askedOutside{sale: priced.Entry}, nil
	}
	verdict, err := d.AskCredit(ctx, o)
	return &askedOutside{verdict, priced.Entry}, err
}

// saleCredit checks the part of a sale that goes on account.
func saleCredit(tx *store.Tx, sale till.Entry, outside *askedOutside) (c Credit, err error) {
	owed := sale.By(till.Account)
	switch {
	case owed.IsZero():
		return Credit{OK: true, Source: SourceNobody}, nil
	case outside == nil:
		c, err = askBook(tx, CreditQuestion{CustomerID: sale.CustomerID, Amount: owed, Currency: string(sale.Currency), Unpaid: true}, SourceBook)
	case !owed.Equal(outside.sale.By(till.Account)) || sale.CustomerID != outside.sale.CustomerID:
		return c, till.Refuse(till.TotalChanged, "", sale.Total.String(), "a price has changed during the credit check, and the total is %s %s: confirm again", sale.Total, sale.Currency)
	default:
		c, err = outside.verdict(tx)
	}
	if err != nil {
		return c, err
	}
	return c, withinAccount(tx, sale, c)
}

// withinAccount refuses a sale without credit. At a till the limit bounds the customer's whole debt, whatever the shop's mode
// is, unless the owner has given this very customer a limit for each order.
func withinAccount(tx *store.Tx, sale till.Entry, c Credit) error {
	customer, _, err := tx.Customer(sale.CustomerID)
	name, balance := customer.Label(), "0"
	if err == nil && customer.Mode != store.ModeOrder {
		balance, err = tx.Balance(sale.CustomerID, string(sale.Currency))
	}
	switch {
	case err != nil:
		return err
	case !c.OK && c.Source == SourceRemote:
		return till.Refuse(till.NoCredit, name, "", "the credit check has refused %s: take another payment", name)
	case !c.OK && c.Unknown:
		return till.Refuse(till.NoLimit, name, "", "%s has no credit limit in %s: take another payment, or have the owner set one", name, sale.Currency)
	case c.OK && (c.Terms.Limit == "" || customer.Mode == store.ModeOrder):
		return nil
	}
	limit, err := money.Parse(c.Terms.Limit)
	owes, unread := money.Parse(balance)
	left := limit.Less(owes).Like(sale.Total)
	if err = cmp.Or(err, unread); err != nil || (c.OK && !sale.By(till.Account).Above(left)) {
		return err
	}
	return till.Refuse(till.OverLimit, name, left.String(), "%s has only %s %s of credit left: take the rest in another way", name, left, sale.Currency)
}

// orderOf is the order of a sale. Free lines are in its amount, but move no stock and so are none of its lines.
func orderOf(sale till.Entry) *order.Order {
	o := &order.Order{EventID: sale.OrderID, OrderID: sale.OrderID, CustomerID: cmp.Or(sale.CustomerID, till.WalkIn), Amount: sale.Total, Currency: string(sale.Currency)}
	if owed := sale.By(till.Account); !owed.IsZero() {
		o.Unpaid, o.Deposit = true, sale.Total.Sub(owed)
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
func (d *Director) recordSale(tx *store.Tx, sale till.Entry, credit Credit, clockUntrusted string) error {
	o := orderOf(sale)
	digest := o.Digest()
	body := strictjson.Text(map[string]string{"number": sale.Number.String(), "till": sale.Till})
	in := incoming{order: o, body: []byte(body), digest: digest[:], from: Arrival{Source: book.Till, ClockUntrusted: clockUntrusted}}
	decision := Decide(o, true)
	if err := credit.record(tx, store.Decision{Event: in.event(outcomeDecided, nil), Order: Row(o, decision, credit.Source, d.Rules), Tickets: decision.Tickets}); err != nil {
		return fmt.Errorf("record the sale: %w", err)
	}
	return nil
}
