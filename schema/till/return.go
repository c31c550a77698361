package till

import (
	"cmp"
	"slices"
	"strconv"

	"comanda/schema/money"
)

// Back asks for a return.
type Back struct {
	Request
	Sale    string     `json:"sale"` // a sale's number, or the id of any order
	Lines   []BackLine `json:"line_items"`
	All     bool       `json:"all"` // in place of Lines: all that has not come back yet. This cancels a sale.
	Restock bool       `json:"restock"`
	Way     Way        `json:"way"`   // "" is the way in which it was paid
	Total   Typed      `json:"total"` // that the cashier saw. For an order that was not sold at the till: the amount to give back, or "" for its prices.
	Pays    string     `json:"pays"`  // for such an order: the key of a return that lacks money, in place of a new one
	Note    string     `json:"note"`
}

// BackLine names a line of the sale, or else an article.
type BackLine struct {
	Line     int    `json:"line"` // from 1
	SKU      string `json:"sku"`
	Quantity Typed  `json:"quantity"`
}

// Digest is the same for requests that ask for the same return.
func (b Back) Digest() string {
	b.Request, b.Total, b.Lines = b.canonical(), b.Total.canonical(), slices.Clone(b.Lines)
	if n, is := ParseNumber(b.Sale); is {
		b.Sale = n.OrderID()
	}
	for i, l := range b.Lines {
		b.Lines[i].Quantity = l.Quantity.canonical()
	}
	return digestOf(b)
}

// Begin begins the entry of a return for an order.
func (b Back) Begin(orderID string, c Currency) (e Entry, err error) {
	if e, err = b.Entry(Return, c); err != nil {
		return e, err
	}
	if len(b.Lines) > MostLines {
		return e, Refuse(BadLines, "", strconv.Itoa(MostLines), "a return has %d lines at most", MostLines)
	}
	e.OrderID = orderID
	e.Note, err = plainText("a note", b.Note, mostNote)
	return e, cmp.Or(err, cmp.Or(b.Way, Cash).Check(Cash, Card, Transfer))
}

// Some reads the line's quantity.
func (l BackLine) Some() (money.Amount, error) { return l.Quantity.some(mostQuantity) }

// Left is the quantity of each line of a sale that can still come back after some returns.
func (e Entry) Left(returns []Entry) []money.Amount {
	left := make([]money.Amount, len(e.Lines))
	for i, l := range e.Lines {
		left[i] = l.Quantity
	}
	for _, r := range returns {
		for _, l := range r.Lines {
			left[l.Of-1] = left[l.Of-1].Sub(l.Quantity).Short()
		}
	}
	return left
}

// Debt is what has become of the part of a sale that went on account.
type Debt struct {
	Open money.Amount
	Paid []Paid // since the sale, without the rounding of cash
}

// Reckon works out the return of goods of a sale, after its earlier returns.
func (b Back) Reckon(sale Entry, earlier []Entry, debt Debt, shop Shop) (Entry, error) {
	e, err := b.Begin(sale.OrderID, sale.Currency)
	if err != nil {
		return e, err
	}
	left := sale.Left(earlier)
	taken, err := b.take(sale, left)
	if err != nil {
		return e, err
	}
	for i, quantity := range taken {
		if !quantity.IsZero() {
			l := sale.Lines[i].part(left[i], quantity)
			l.Of = i + 1
			e.Lines, e.Total = append(e.Lines, l), e.Total.Add(l.Total)
		}
	}
	if len(e.Lines) == 0 {
		return e, Refuse(NothingLeft, sale.Number.String(), "", "everything of the sale %s has come back already", sale.Number)
	}
	e.CustomerID, e.CustomerName = sale.CustomerID, sale.CustomerName
	e.payBack(b.Way, sale, earlier, debt, shop)
	e.OtherWay = e.inOtherWays(sale, earlier, debt)
	return e, e.Expect(b.Total)
}

// take returns how much comes back of each line of the sale.
func (b Back) take(sale Entry, left []money.Amount) ([]money.Amount, error) {
	if b.All == (len(b.Lines) > 0) || b.Pays != "" {
		return nil, Refuse(BadLines, "", strconv.Itoa(MostLines), "name the lines that come back, or else ask for all")
	}
	if b.All {
		return left, nil
	}
	taken := make([]money.Amount, len(left))
	for at, asked := range b.Lines {
		quantity, err := asked.Some()
		var name string
		wanted := quantity
		for i, l := range sale.Lines {
			if asked.Line == i+1 || (asked.Line == 0 && asked.SKU == l.SKU && l.SKU != "") {
				share := money.Min(wanted, left[i].Sub(taken[i]))
				name, taken[i], wanted, err = l.Name, taken[i].Add(share).Short(), wanted.Sub(share), cmp.Or(err, l.Unit.fits(l.Name, quantity))
			}
		}
		switch most := quantity.Sub(wanted).Short(); {
		case err == nil && name == "":
			name = cmp.Or(asked.SKU, strconv.Itoa(asked.Line))
			err = Refuse(NotInSale, name, "", "the sale %s has no line %.100q", sale.Number, name)
		case err == nil && !wanted.IsZero():
			err = Refuse(TooMany, name, most.String(), "only %s of %q can still come back", most, name)
		}
		if err != nil {
			return nil, inLine(at, err)
		}
	}
	return taken, nil
}

// part is a quantity of a line of which so much is left. All parts add up to the line.
func (l Line) part(left, quantity money.Amount) Line {
	before := l.Quantity.Sub(left)
	share := func(a money.Amount) money.Amount { return a.Share(before, quantity, l.Quantity, l.Total.Places()) }
	// Each tax is shared by itself, or the rounding could give one of them a part below 0.
	l.Tax = share(l.Tax.Sub(l.FirstTax))
	if !l.FirstTaxRate.IsZero() {
		l.FirstTax = share(l.FirstTax)
		l.Tax = l.Tax.Add(l.FirstTax)
	}
	l.Total, l.Discount, l.Quantity = share(l.Total), share(l.Discount), quantity
	return l
}

// payBack shares a return's total out: open debt first, then the ways in which the sale or its debt was paid, and cash last.
func (e *Entry) payBack(chosen Way, sale Entry, earlier []Entry, debt Debt, shop Shop) {
	offDebt := money.Min(e.Total, debt.Open)
	rest := e.Total.Sub(offDebt)
	e.pay(Account, offDebt)
	for _, w := range []Way{Card, Transfer} {
		room := sale.stillPaid(w, earlier, debt)
		if chosen == w {
			room = rest
		} else if chosen != "" {
			continue
		}
		e.pay(w, money.Min(rest, room))
		rest = rest.Less(room)
	}
	e.PayOutCash(rest, sale, earlier, shop)
}

// stillPaid is the money that a sale and the payments of its debt have brought in a way, less what has gone back in it.
func (e Entry) stillPaid(w Way, returns []Entry, debt Debt) money.Amount {
	paid := e.Exactly(w)
	for _, p := range debt.Paid {
		if p.Way == w {
			paid = paid.Add(p.Amount)
		}
	}
	for _, r := range returns {
		paid = paid.Less(r.Exactly(w))
	}
	return paid
}

// inOtherWays is the money of a return that goes back in a way beyond what the sale has brought in that way.
func (e Entry) inOtherWays(sale Entry, earlier []Entry, debt Debt) (beyond money.Amount) {
	for _, w := range []Way{Cash, Card, Transfer} {
		beyond = beyond.Add(e.Exactly(w).Less(sale.stillPaid(w, earlier, debt)))
	}
	return beyond.Like(e.Total)
}

// PayOutCash has an amount go back in cash. It is rounded together with the earlier returns of its order, so that many
// small returns cost the shop no more than one. All the cash of a sale goes back as it came. sale may be the zero value.
func (e *Entry) PayOutCash(amount money.Amount, sale Entry, earlier []Entry, shop Shop) {
	if amount.IsZero() {
		return
	}
	exact, paid := amount.Like(e.Total), e.Currency.Zero()
	for _, r := range earlier {
		exact, paid = exact.Add(r.Exactly(Cash)), paid.Add(r.By(Cash))
	}
	rounded := shop.round(exact, e.Currency)
	if came := sale.Exactly(Cash); exact.Equal(came) || (came.Above(exact) && rounded.Above(sale.By(Cash))) {
		rounded = sale.By(Cash)
	}
	cash := rounded.Less(paid)
	e.Rounding = cash.Sub(amount).Like(e.Total)
	e.pay(Cash, cash)
}
