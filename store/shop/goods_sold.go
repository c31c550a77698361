package shop

import (
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/db"
	"comanda/store/stock"
)

// The reports have no sums of their own. They share out over an order's lines the money that the day's totals count
// (goods_money.go), and their cost is that of the pieces which the stock has out (goods_cost.go). The book's returns and
// refunds only say which line and which day that belongs to.

// GoodsSold is a line of a web order whose article this database knows, with what has become of it.
type GoodsSold struct {
	stock.Former
	Quantity money.Amount
	Lost     money.Amount // beside Quantity: an edit has taken them off the order, and they are still out of the stock
	Total    money.Amount // with tax, after its share of a discount on the whole order
	Tax      money.Amount
	Priced   bool // the order says what the line cost its customer; if not, Total is 0
	Back     []GoodsBack
}

// GoodsBack is a part of a line that was undone. It may be money alone.
type GoodsBack struct {
	At       int64
	Quantity money.Amount
	Saved    money.Amount // pieces that are in stock again, or have never left
	Total    money.Amount
}

// GoodsOfOrders returns the goods of each of some web orders, which need their OrderID and Seq. An order that was refused
// or can't be read has none.
func GoodsOfOrders(tx *Tx, orders []Order, inDay func(book.Statement) DaySums) ([][]GoodsSold, error) {
	return tx.goodsOfOrders(todaysBook, orders, tx.byDayAndStock(inDay))
}

func (tx *Tx) byDayAndStock(inDay func(book.Statement) DaySums) undoGoods {
	return func(b *OrderBook, u *undoing) error {
		u.followMoney(b.Statement, inDay(b.Statement))
		return tx.followCosts(b, u)
	}
}

// undoGoods fills in what has come back of an order's goods.
type undoGoods func(*OrderBook, *undoing) error

func (tx *Tx) goodsOfOrders(q bookQueries, orders []Order, back undoGoods) ([][]GoodsSold, error) {
	ids := make([]string, len(orders))
	for i, o := range orders {
		ids[i] = o.OrderID
	}
	books, err := tx.readBooks(q, ids)
	if NoBook(err) { // one unreadable order must not hide the others
		books, err = tx.readableBooks(q, ids)
	}
	if err != nil {
		return nil, err
	}
	return db.Map(tx.sql, orders, func(o Order) ([]GoodsSold, error) {
		b := books[o.OrderID]
		if b == nil || b.Rows.Order.Standing == book.Refused {
			return nil, nil
		}
		b.Statement = book.State(b.Rows)
		return tx.goodsOf(q, b, o, back)
	})
}

func (tx *Tx) readableBooks(q bookQueries, ids []string) (map[string]*OrderBook, error) {
	books := map[string]*OrderBook{}
	for _, id := range ids {
		one, err := tx.readBooks(q, []string{id})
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

func (tx *Tx) goodsOf(q bookQueries, b *OrderBook, o Order, back undoGoods) (known []GoodsSold, err error) {
	asked := make([]stock.SoldAs, len(b.Articles))
	told := tx.orderLines(o.OrderID)
	for i, a := range b.Articles {
		asked[i] = told.soldAs(a.SKU)
	}
	asOfOrder := stock.AsOfOrder
	if !q.hasCostCorrections {
		asOfOrder = stock.AsOfOrderUncorrected
	}
	var articles []stock.Former
	var lines []SoldLine
	var sale Sale
	err = tx.Together(
		func() (err error) { articles, err = asOfOrder(stock.In(tx.outboxTx), asked, o.Seq); return err },
		func() (err error) { lines, err = tx.soldLines(b); return err },
		func() (err error) { sale, _, err = tx.Sale(o.OrderID); return err })
	if err != nil {
		return nil, err
	}
	shipping, _ := sale.Shipping().Worth(b.Amount.Places())
	goods := priceGoods(b.Statement, lines, articles, shipping)
	if err := back(b, newUndoing(b.Statement, goods, shipping, o.DecidedAt)); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(goods, func(g GoodsSold) bool { return g.ID == "" || g.Quantity.Add(g.Lost).IsZero() }), nil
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
			g.Priced = true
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
