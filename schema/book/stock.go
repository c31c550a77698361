package book

import (
	"slices"
	"strings"

	"comanda/schema/money"
)

// A shop has a count of its own of the pieces that an order has taken out of its stock. Its cancellations, edits and refunds
// lower that count, and so do those refunds and releases of ours that go through the order. The book keeps the shop's
// newest word on it, and what comanda has moved to follow it. The store compares the two.

// StockOut is a shop's word on the pieces that are out of its stock for an order.
type StockOut struct {
	None      bool   // all are back
	Counted   []Line // an article that is in neither list has all its pieces out
	Uncounted []Line // the shop keeps no stock of these, so the pieces that its refunds name are back; they have no quantity
	Retaken   []Line // beside Counted: the shop had restocked these, and has taken them out again although they stay on the shelf
}

// The remark Out has a quantity, a SKU and an alias in its Names for each line.
const (
	noneOut   = "none" // its Word if all pieces are back
	uncounted = "?"    // the quantity of an uncounted article
	retaken   = "+"    // begins the quantity of retaken pieces
)

// Remark is the word as the book keeps it. at is the time at the shop, or 0.
func (o StockOut) Remark(at int64) Remark {
	r := Remark{Says: Out, With: at}
	if o.None {
		r.Word = noneOut
	}
	for _, l := range o.Counted {
		r.Names = append(r.Names, l.Quantity.Short().String(), l.SKU, l.Alias)
	}
	for _, l := range o.Uncounted {
		r.Names = append(r.Names, uncounted, l.SKU, l.Alias)
	}
	for _, l := range o.Retaken {
		r.Names = append(r.Names, retaken+l.Quantity.Short().String(), l.SKU, l.Alias)
	}
	return r
}

// shopsCount is the shop's newest word on the order's stock, or the zero value. A reopened order takes its pieces again.
func (w *work) shopsCount() Remark {
	said := w.newest(Out)
	if said.Word == noneOut && said.Seq < w.newest(Reinstated).Seq {
		return Remark{}
	}
	return said
}

// ShopsStock is what an order's shop has made of its stock since the decision.
type ShopsStock struct {
	Changed  int64 // the sequence number of the shop's newest count, edit or reopening; 0 without any
	At       int64 // the time of that change at the shop, or 0
	None     bool
	Articles map[string]ArticleAtShop // by the order's SKUs

	Reopened int64 // the sequence number of the newest reopening, or 0
}

// ArticleAtShop is one article of ShopsStock.
type ArticleAtShop struct {
	Decided   money.Amount
	Sold      money.Amount // by the newest version, before any return
	Mirrored  money.Amount // of Sold: an edit has taken them off the order, and they are those of a return
	Out       money.Amount // by the shop's count
	Retaken   money.Amount // out of the shop's stock beside Out, although they are on the shelf
	Uncounted bool         // Out says nothing
	Refunded  money.Amount // named by refunds that are for no return of ours
}

// ShopsStock reads the shop's count of each article.
func (s Statement) ShopsStock() ShopsStock {
	w := s.work
	said, edit, change := w.shopsCount(), w.newest(Edited), w.newest(Out, Edited, Reinstated)
	stock := ShopsStock{Changed: change.Seq, At: change.With, None: said.Word == noneOut, Articles: map[string]ArticleAtShop{}}
	stock.Reopened = w.newest(Reinstated).Seq
	name := s.namer()
	counted, takenAgain, isUncounted := pieces{}, pieces{}, map[string]bool{}
	for entry := range slices.Chunk(said.Names, 3) {
		if len(entry) < 3 { // another client has written it
			continue
		}
		sku := name(Line{SKU: entry[1], Alias: entry[2]})
		digits, isRetaken := strings.CutPrefix(entry[0], retaken)
		quantity, err := money.Parse(digits)
		if isRetaken {
			takenAgain[sku] = takenAgain[sku].Add(quantity)
			continue
		}
		counted[sku] = counted[sku].Add(quantity)
		isUncounted[sku] = isUncounted[sku] || err != nil
	}
	refunded := pieces{}
	for _, e := range w.live() {
		for _, l := range w.ownLines(e) {
			refunded[name(l)] = refunded[name(l)].Add(l.Quantity)
		}
	}
	for _, a := range s.Articles {
		decided := a.Quantity.Add(a.Removed).Sub(a.Added)
		at := ArticleAtShop{Decided: decided, Sold: decided, Out: decided, Retaken: takenAgain[a.SKU], Refunded: refunded[a.SKU], Uncounted: isUncounted[a.SKU]}
		if edit.Seq != 0 { // pieces that an earlier release has noted as added were never taken from the stock
			at.Sold, at.Mirrored, at.Out = a.Quantity, w.mirrored[a.SKU], w.listed[a.SKU]
		}
		if out, named := counted[a.SKU]; named || stock.None {
			at.Out = out
		}
		// Net lines also lack a piece that came back without money, as in an even exchange. If the shop has not restocked
		// it, it is still out.
		if edit.Word == netLines && !at.Uncounted {
			at.Sold = money.Max(at.Sold, money.Min(at.Out, decided))
		}
		stock.Articles[a.SKU] = at
	}
	return stock
}

// CancelledSince reports whether an order stands cancelled at its shop, and did not at a sequence number. The trash is no
// cancellation here, since it moves no stock.
func (s Statement) CancelledSince(seq int64) bool {
	var then, now bool
	for _, r := range s.work.Remarks {
		switch r.Says {
		case Cancelled, Released:
			now = now || r.Word != InTrash
		case Reinstated:
			now = false
		}
		if r.Seq < seq {
			then = now
		}
	}
	return now && !then
}

// restockedByShop reports whether the shop has put back those pieces of an article that came back without a release of ours.
// Its count shows that. Of an article that it does not count, the pieces that its refunds name are back.
func (w *work) restockedByShop(a Article) bool {
	at := w.statement.ShopsStock().Articles[a.SKU]
	restocked := at.Sold.Less(at.Mirrored).Less(at.Out)
	if at.Uncounted {
		restocked = at.Refunded
	}
	withoutRelease := a.Back.Less(a.PutBack)
	return !withoutRelease.Above(restocked)
}

// namer gives the SKU by which the order knows a vendor's line.
func (s Statement) namer() func(Line) string {
	known := make(map[string]bool, len(s.Articles))
	for _, a := range s.Articles {
		known[a.SKU] = true
	}
	return func(l Line) string {
		if l.Alias != "" && known[l.Alias] {
			return l.Alias
		}
		return l.SKU
	}
}

// RecordedByStaff are the pieces of a return, by SKU, that a person has entered at the shop too, in a refund that pays it.
func (s Statement) RecordedByStaff(key string) map[string]money.Amount {
	name, all := s.namer(), pieces{}
	for _, e := range s.work.live() {
		record, found := e.shopsRecord()
		sentByUs := slices.ContainsFunc(e.Movements, func(m Movement) bool { return m.Teller == Shop && m.Key != "" })
		if !found || sentByUs || !slices.Contains(e.Pays, key) {
			continue
		}
		for _, l := range record.Lines {
			all[name(l)] = all[name(l)].Add(l.Quantity)
		}
	}
	return all
}

// Following is a reason for which an order's stock moves beside its lines and its returns.
type Following string

// The reasons.
const (
	ForChange  Following = "change"  // the order has changed at its shop
	ForTwice   Following = "twice"   // the shop has put back pieces that were back in its stock already
	ForRetaken Following = "retaken" // the shop has taken pieces out again that it had restocked, or has undone that
	ForUnsent  Following = "unsent"  // the line was discarded before it went out, which is as good as putting it back
)

// StockMove is one such movement.
type StockMove struct {
	For  Following
	SKU  string
	More money.Amount // pieces out; below 0 if they come back
	Key  string       // of its ticket; "" if it needed none
}

// Remark is the movement as the book keeps it.
func (m StockMove) Remark() Remark {
	return Remark{Says: Moved, Word: string(m.For), Return: m.Key, Names: []string{m.More.Short().String(), m.SKU}}
}

// StockMoves lists the order's movements, oldest first.
func (s Statement) StockMoves() (all []StockMove) {
	for _, r := range s.Facts().Remarks {
		if r.Says != Moved || len(r.Names) != 2 {
			continue
		}
		more, _ := money.Parse(r.Names[0]) // an unreadable quantity is none
		all = append(all, StockMove{For: Following(r.Word), SKU: r.Names[1], More: more, Key: r.Return})
	}
	return all
}

// FollowsShop reports whether a key is that of the ticket of a StockMove.
func (s Statement) FollowsShop(key string) bool {
	return key != "" && slices.ContainsFunc(s.Facts().Remarks, func(r Remark) bool { return r.Says == Moved && r.Return == key })
}

// SentAfterAll is the sequence number at which a person let a stopped ticket go, or 0.
func (s Statement) SentAfterAll(key string) int64 { return s.work.confirmed(key, AskStopped) }
