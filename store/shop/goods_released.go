package shop

import (
	"slices"
	"strings"

	"comanda/schema/book"
	"comanda/schema/money"
)

// releasedBook reads a database that may still have schema 71, since `upgrade --check` changes no schema on a server.
var releasedBook = bookQueries{
	orders:    sqlBookOrders,
	movements: strings.Replace(olderBook.movements, "known_at, 0, 0, 0", "known_at, sent_at, clock_doubted, original", 1),
}

// CompareGoods is GoodsOfOrders as release a269e49b calculated it, and as it is today.
func CompareGoods(tx *Tx, orders []Order, inDay func(book.Statement) DaySums) (before, after [][]GoodsSold, err error) {
	before, err = tx.goodsOfOrders(releasedBook, orders, asReleased)
	if err != nil {
		return nil, nil, err
	}
	after, err = tx.goodsOfOrders(releasedBook, orders, tx.byDayAndStock(inDay))
	return before, after, err
}

// asReleased reads neither the day's totals nor the stock, and takes no money off for a shop's refund that lowered a debt.
func asReleased(b *OrderBook, u *undoing) error {
	cameBack := b.CameBack()
	for i, back := range cameBack {
		loweredDebt := slices.ContainsFunc(b.Reduced, func(r book.Reduced) bool {
			return r.Return == "" && r.At == back.At && r.Amount.Equal(back.Amount)
		})
		if loweredDebt {
			cameBack[i].Amount = money.Amount{}
		}
	}
	u.asReleased = true
	u.takeAll(b.Statement, cameBack)
	return nil
}

// ReleasedGivenBack is GivenBackOf in a database that may still have schema 71.
func ReleasedGivenBack(tx *Tx, orderID string) (GivenBack, error) {
	b, err := readBookBy(tx, releasedBook, orderID)
	if err != nil {
		return GivenBack{}, err
	}
	return GivenBackOf(tx, b)
}
