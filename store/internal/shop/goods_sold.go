package shop

import (
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
	"comanda/store/internal/stock"
)

// GoodsSold is a line of a web order whose article this database knows, with what has become of it.
type GoodsSold struct {
	stock.Former
	Quantity money.Amount
	Total    money.Amount // with tax, after its share of a discount on the whole order
	Tax      money.Amount
	Priced   bool // the order says what the line cost its customer; if not, Total is 0
	Back     []GoodsBack
}

// GoodsBack is a part of a line that was undone. It may be money alone.
type GoodsBack struct {
	At       int64
	Quantity money.Amount
	Saved    money.Amount // so much of Quantity is in stock again, or has never left
	Total    money.Amount
}

// GoodsOfOrders returns the goods of each of some web orders, which need their OrderID and Seq. An order that was refused
// or can't be read has none.
func GoodsOfOrders(tx *Tx, orders []Order) ([][]GoodsSold, error) {
	ids := make([]string, len(orders))
	for i, o := range orders {
		ids[i] = o.OrderID
	}
	books, err := tx.readBooks(todaysBook, ids)
	if NoBook(err) { // one unreadable order must not hide the others
		books, err = tx.readableBooks(ids)
	}
	if err != nil {
		return nil, err
	}
	return engine.Map(tx.sql, orders, func(o Order) ([]GoodsSold, error) {
		b := books[o.OrderID]
		if b == nil || b.Rows.Order.Standing == book.Refused {
			return nil, nil
		}
		b.Statement = book.State(b.Rows)
		return tx.goodsOf(b, o)
	})
}

func (tx *Tx) readableBooks(ids []string) (map[string]*OrderBook, error) {
	books := map[string]*OrderBook{}
	for _, id := range ids {
		one, err := tx.readBooks(todaysBook, []string{id})
		if NoBook(err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		books[id] = one[id]
	}
	return books, nil
}

func (tx *Tx) goodsOf(b *OrderBook, o Order) (known []GoodsSold, err error) {
	asked := make([]stock.SoldAs, len(b.Articles))
	for i, a := range b.Articles {
		asked[i] = stock.SoldAs{SKU: a.SKU, Key: outbox.Key(outbox.LedgerInventory, o.OrderID, a.SKU), Names: func() (stock.Line, error) {
			sale, err := tx.saleRefs(o.OrderID)
			if err != nil {
				return stock.Line{}, err
			}
			return tx.namesOfLine(o.OrderID, a.SKU, sale.ofLine(a.SKU))
		}}
	}
	var articles []stock.Former
	var lines []SoldLine
	var sale Sale
	err = tx.Together(
		func() (err error) { articles, err = stock.AsOfOrder(stock.In(tx.outboxTx), asked, o.Seq); return err },
		func() (err error) { lines, err = tx.soldLines(b); return err },
		func() (err error) { sale, _, err = tx.Sale(o.OrderID); return err })
	if err != nil {
		return nil, err
	}
	shipping, _ := sale.Shipping().Worth(b.Amount.Places())
	goods := priceGoods(b.Statement, lines, articles, shipping)
	takeBack(b.Statement, goods, o.DecidedAt)
	return slices.DeleteFunc(goods, func(g GoodsSold) bool { return g.ID == "" || g.Quantity.IsZero() }), nil
}

// priceGoods gives each article of a statement its price. A discount on the whole order is spread over the lines.
func priceGoods(s book.Statement, lines []SoldLine, articles []stock.Former, shipping money.Amount) []GoodsSold {
	told := map[string]SoldLine{}
	for _, l := range lines {
		told[l.SKU] = l
	}
	places, paid := s.Amount.Places(), s.Worth().Less(shipping)
	goods := make([]GoodsSold, len(s.Articles))
	var listed money.Amount
	for i, a := range s.Articles {
		g := &goods[i]
		g.Former, g.Quantity = articles[i], a.Quantity
		if a.Quantity.IsZero() { // the shop has taken it out
			continue
		}
		g.Total, g.Priced = told[a.SKU].Worth(places)
		if !g.Priced && len(goods) == 1 {
			g.Total, g.Priced = paid, true
		}
		listed = listed.Add(g.Total)
	}
	var before money.Amount
	for i, a := range s.Articles {
		g := &goods[i]
		own := g.Total
		if listed.Above(paid) {
			g.Total = paid.Share(before, own, listed, places)
		}
		before = before.Add(own)
		if own.IsZero() {
			continue
		}
		tax, err := money.Parse(told[a.SKU].Tax)
		if err != nil { // the order does not say, so the article's rates count
			g.Tax = g.TaxIn(g.Total)
			continue
		}
		g.Tax = money.Min(tax, own).Of(g.Total, own, places)
	}
	return goods
}

// takeBack gives the goods of a statement what has come back of them.
func takeBack(s book.Statement, goods []GoodsSold, soldAt int64) {
	u := undoing{goods: goods, articles: s.Articles, places: s.Amount.Places(), beside: money.Max(s.Amount, s.Worth())}
	for _, g := range goods {
		u.left = append(u.left, GoodsBack{Quantity: g.Quantity, Total: g.Total})
		u.beside = u.beside.Less(g.Total)
	}
	for _, back := range s.CameBack() {
		u.at = max(back.At, soldAt)
		if back.Ends {
			u.end()
			continue
		}
		u.takeMoney(u.takeLines(back))
	}
	if s.Facts().Order.Standing == book.TakenBack { // an unpaid order has no return that tells of it
		u.at = max(u.at, soldAt)
		u.end()
	}
}

// undoing shares out what comes back of an order among its lines.
type undoing struct {
	goods    []GoodsSold
	articles []book.Article
	left     []GoodsBack  // of each line
	beside   money.Amount // was paid for no line, such as the shipping, and has not gone back
	places   int
	at       int64
}

func (u *undoing) take(i int, back GoodsBack) {
	if back.Quantity.IsZero() && back.Total.IsZero() {
		return
	}
	back.At = u.at
	u.left[i].Quantity, u.left[i].Total = u.left[i].Quantity.Sub(back.Quantity), u.left[i].Total.Sub(back.Total)
	u.goods[i].Back = append(u.goods[i].Back, back)
}

func (u *undoing) end() {
	for i, left := range u.left {
		u.take(i, GoodsBack{Quantity: left.Quantity, Saved: left.Quantity, Total: left.Total})
	}
}

// takeLines takes the named articles back, at their prices as far as the amount covers those. It returns the rest of the amount.
func (u *undoing) takeLines(back book.CameBack) (rest money.Amount) {
	rest = back.Amount
	for _, l := range back.Lines {
		i := slices.IndexFunc(u.articles, func(a book.Article) bool { return a.SKU == l.SKU || a.SKU == l.Alias })
		if i < 0 || u.left[i].Quantity.IsZero() {
			continue
		}
		left := u.left[i]
		part := GoodsBack{Quantity: money.Min(l.Quantity, left.Quantity)}
		part.Saved = money.Min(l.PutBack, part.Quantity)
		if back.Unsent {
			part.Saved = part.Quantity
		}
		part.Total = money.Min(rest, left.Total.Of(part.Quantity, left.Quantity, u.places))
		rest = rest.Sub(part.Total)
		u.take(i, part)
	}
	return rest
}

// takeMoney spreads money that names no article over the lines, once all that was paid beside them has gone back.
func (u *undoing) takeMoney(amount money.Amount) {
	amount, u.beside = amount.Less(u.beside), u.beside.Less(amount)
	var all, before money.Amount
	for _, left := range u.left {
		all = all.Add(left.Total)
	}
	if all.IsZero() {
		return
	}
	for i, left := range u.left {
		u.take(i, GoodsBack{Total: money.Min(amount, all).Share(before, left.Total, all, u.places)})
		before = before.Add(left.Total)
	}
}
