package shop

import (
	"encoding/json"
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/outbox"
)

// Part is one part refund of a delivered order. Amounts are decimal text in the order's currency.
type Part struct {
	ID        string     `json:"id"` // the caller's, unique within the order
	Key       string     `json:"idempotency_key"`
	Amount    string     `json:"amount"`
	ToAccount string     `json:"to_account"` // so much of Amount comes off the customer's debt
	Lines     []PartLine `json:"line_items"`
	Restock   bool       `json:"restock"`
	Status    string     `json:"status"`    // its ticket's, or "undone"
	TicketID  int64      `json:"ticket_id"` // 0 if it has none, or a pruned one
	Receipt   string     `json:"receipt"`   // the gateway's id of it, or ""
	CreatedAt int64      `json:"created_at"`
	Seq       int64      `json:"seq"`

	promise book.Promise
	money   money.Amount
}

// PartLine is an article of a Part.
type PartLine struct {
	SKU      string      `json:"sku"`
	Quantity json.Number `json:"quantity"`
	PutBack  json.Number `json:"put_back,omitempty"` // so much of Quantity returns to the stock with this part
}

func quantityOf(a money.Amount) json.Number { return json.Number(a.Short().String()) }

func partLines(lines []book.Line) []PartLine {
	all := make([]PartLine, len(lines))
	for i, l := range lines {
		all[i] = (PartLine{SKU: l.SKU, Quantity: quantityOf(l.Quantity)})
		if !l.PutBack.IsZero() {
			all[i].PutBack = quantityOf(l.PutBack)
		}
	}
	return all
}

// Counts reports whether a part is taken off the order's money. A rejected one is, until a person discards it, so that
// its retry always finds the money there.
func (p Part) Counts() bool {
	return p.promise == book.Stands || p.promise == book.Waived || p.Status == outbox.StatusDone
}

// Money is the share of a part that is paid out.
func (p Part) Money() string { return p.money.String() }

// OnAccount reports whether a part has lowered a debt.
func (p Part) OnAccount() bool { return SignOf(p.ToAccount) > 0 }

// GivenBack is an order's statement by who gave back. Refunds that are pending, unknown or in review count.
type GivenBack struct {
	Currency string     `json:"currency"`
	Paid     string     `json:"paid"` // the order's amount, whether it is on credit or not
	InParts  string     `json:"in_parts"`
	AtShop   string     `json:"at_shop"`  // outside comanda, or by the shop's word
	Whole    string     `json:"whole"`    // by the one refund of an order that was refused or taken back
	Total    string     `json:"total"`    // of those three
	GivenUp  string     `json:"given_up"` // parts that were discarded after the order was taken back: neither in Total nor in Left
	InDoubt  string     `json:"in_doubt"` // the shop may have given back so much more than AtShop
	Left     string     `json:"left"`
	Articles []LeftLine `json:"line_items"`
	Parts    []Part     `json:"parts"`
	Drawn    bool       `json:"-"` // the order has drawn an account down

	Statement book.Statement `json:"-"`
}

// LeftLine is an article of an order, and how much of it has not been given back.
type LeftLine struct {
	SKU      string      `json:"sku"`
	Quantity json.Number `json:"quantity"`
	Back     json.Number `json:"given_back"`
	Left     json.Number `json:"left"`

	// As in SoldLine.
	Name  string `json:"name,omitempty"`
	Price string `json:"price,omitempty"`
	Total string `json:"total,omitempty"`
	Tax   string `json:"tax,omitempty"`
}

// AnyLeft reports whether Left is above 0.
func (g GivenBack) AnyLeft() bool { return SignOf(g.Left) > 0 }

// All reports whether money was given back or given up, and none is left.
func (g GivenBack) All() bool { return !g.AnyLeft() && SignOf(g.Paid) > 0 }

// Doubtful reports whether a further amount would be too much if the shop has given back InDoubt too.
func (g GivenBack) Doubtful(amount string) bool {
	if SignOf(g.InDoubt) <= 0 {
		return false
	}
	over, err := AddSigned(g.Total, g.InDoubt, amount, Negated(g.Paid))
	if err != nil { // an amount that can't be read may be too much
		return true
	}
	return SignOf(over) > 0
}

// Part returns the part with a caller's id.
func (g GivenBack) Part(id string) (Part, bool) {
	i := slices.IndexFunc(g.Parts, func(p Part) bool { return p.ID == id })
	if i < 0 {
		return Part{}, false
	}
	return g.Parts[i], true
}

// AllPutBack reports whether the parts return the whole of an article to the stock.
func (g GivenBack) AllPutBack(l LeftLine) bool {
	return slices.ContainsFunc(g.Statement.Articles, func(a book.Article) bool {
		taken := a.Quantity.Less(a.Added) // pieces that the shop added later were never taken from the stock
		return a.SKU == l.SKU && !a.PutBack.IsZero() && !taken.Above(a.PutBack)
	})
}

// GivenBack is GivenBackOf for an order that was read already.
func (tx *Tx) GivenBack(o Order) (GivenBack, error) { return tx.GivenBackOf(o.OrderID) }

// GivenBackOf returns an order's statement by who gave back, or ErrNotFound for an order that was not decided.
func (tx *Tx) GivenBackOf(orderID string) (GivenBack, error) {
	b, err := tx.readDecided(orderID)
	if err != nil {
		return GivenBack{}, err
	}
	return GivenBackOf(tx, b)
}

func (tx *Tx) readDecided(orderID string) (*OrderBook, error) {
	b, err := ReadBook(tx, orderID)
	if err != nil {
		return nil, err
	}
	if b.Rows.Order.Standing == book.Undecided {
		return b, outbox.ErrNotFound
	}
	return b, nil
}

// GivenBackOf sums up what an order's book has given back.
func GivenBackOf(tx *Tx, b *OrderBook) (g GivenBack, err error) {
	s := b.Statement
	g = GivenBack{Currency: s.Currency, Paid: s.Amount.String(), InDoubt: s.InDoubt.String(), Articles: []LeftLine{}, Parts: []Part{}, Statement: s}
	var inParts, whole, givenUp money.Amount
	atShop := s.Outside
	for _, r := range s.Reduced {
		if r.Return == "" {
			atShop = atShop.Add(r.Amount)
			continue
		}
		of, _ := s.Return(r.Return)
		if IsPart(of.Return) {
			inParts = inParts.Add(r.Amount)
		} else {
			whole = whole.Add(r.Amount)
		}
	}
	receipts := receiptsOf(s)
	for _, r := range s.Returns {
		root := r // a return that completes another counts where that one does
		if r.Completes != "" {
			root, _ = s.Return(r.Completes)
		}
		if !IsPart(root.Return) {
			whole = whole.Add(r.Paid).Add(r.Lacks)
			continue
		}
		inParts = inParts.Add(r.Paid).Add(r.Lacks)
		givenUp = givenUp.Add(r.Waived)
		if r.Completes == "" {
			g.Parts = append(g.Parts, partOf(r, receipts[r.Key]))
		}
	}
	text := func(a money.Amount) string { return a.Like(s.Amount).String() }
	total := inParts.Add(whole).Add(atShop)
	g.InParts, g.Whole, g.AtShop, g.Total, g.GivenUp = text(inParts), text(whole), text(atShop), text(total), text(givenUp)
	g.Left = text(s.Amount.Less(total).Less(givenUp))
	if !s.OwedAll() && b.Rows.Order.Standing != book.Refused {
		g.Left = s.Left.String()
	}
	lines, err := tx.soldLines(b)
	if err != nil {
		return g, err
	}
	sold := map[string]SoldLine{}
	for _, l := range lines {
		sold[l.SKU] = l
	}
	for _, a := range s.Articles {
		l := sold[a.SKU]
		g.Articles = append(g.Articles, LeftLine{a.SKU, quantityOf(a.Quantity), quantityOf(a.Back), quantityOf(a.Left), l.Name, l.Price, l.Total, l.Tax})
	}
	g.Drawn, err = tx.sql.Find(sqlDrawn, []any{s.OrderID}, new(int64))
	return g, err
}

// IsPart reports whether a return is for a part of an order, or for its cancellation.
func IsPart(r book.Return) bool { return r.Cause == book.ForPart || r.Cause == book.ForCancellation }

// receiptsOf has the gateway's id of the newest refund for each return, by the return's key.
func receiptsOf(s book.Statement) map[string]string {
	receipts := map[string]string{}
	for _, r := range s.Refunds {
		for _, key := range r.Pays {
			if r.Reference != "" {
				receipts[key] = r.Reference
			}
		}
	}
	return receipts
}

func partOf(r book.Promised, receipt string) Part {
	p := Part{ID: r.ID, Key: r.Key, Amount: r.Amount.String(), ToAccount: r.ToAccount.String(), Lines: partLines(r.Lines), Restock: r.Restock,
		Status: r.Status, TicketID: r.TicketID, Receipt: receipt, CreatedAt: r.At, Seq: r.Seq, promise: r.Promise, money: r.Money()}
	paidInFull := !r.Paid.IsZero() && !r.Money().Above(r.Paid)
	switch {
	case r.Promise == book.Undone && r.Paid.IsZero():
		p.Status = "undone"
	case r.Status == "": // it needed no ticket, or that is pruned
		p.Status = outbox.StatusDone
	case r.Status == outbox.StatusDiscarded && paidInFull: // another refund has paid it
		p.Status = outbox.StatusDone
	}
	return p
}
