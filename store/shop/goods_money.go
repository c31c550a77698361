package shop

import (
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
)

// DaySums is one order's money as the day's totals count it, over all days.
type DaySums struct {
	Sold   money.Amount
	Back   money.Amount // returned, cancelled, waiting and failed
	LastAt int64        // the time of the newest part of Back
}

// undoing shares out what comes back of an order among its lines.
type undoing struct {
	goods    []GoodsSold
	articles []book.Article
	left     []GoodsBack  // of each line
	beside   money.Amount // was charged for no line, such as the shipping, and has not gone back
	shipping money.Amount // of beside
	raise    money.Amount // the order's total has it, and the day's totals do not
	places   int
	soldAt   int64
	at       int64

	asReleased bool // release a269e49b spread a second part refund of a line over all lines
}

func newUndoing(s book.Statement, goods []GoodsSold, shipping money.Amount, soldAt int64) *undoing {
	u := &undoing{goods: goods, articles: s.Articles, shipping: shipping, places: s.Amount.Places(), soldAt: soldAt, at: soldAt}
	u.beside = money.Max(s.Amount, s.Worth())
	for _, g := range goods {
		u.left = append(u.left, GoodsBack{Quantity: g.Quantity, Total: g.Total})
		u.beside = u.beside.Less(g.Total)
	}
	return u
}

// followMoney takes off the goods all that the day's totals take off the order.
func (u *undoing) followMoney(s book.Statement, day DaySums) {
	listed := money.Max(s.Amount, s.Worth())
	u.raise = listed.Less(day.Sold)
	u.beside = u.beside.Add(day.Sold.Less(listed))

	cameBack := s.CameBack()
	u.takeAll(s, cameBack)
	if s.Trashed && s.OwedAll() { // it was cancelled in comanda too, which the trash does not undo
		u.at = max(s.CancelledAt, u.at)
		u.end()
	}
	if s.Cancelled { // it has ended, or it lies in the trash and its goods stay sold
		return
	}
	// The rest is money that no return accounts for, such as a second payout of one, or a debt that the shop has lowered.
	rest := day.Back.Less(raisedAgain(s, day))
	for _, back := range cameBack {
		rest = rest.Less(back.Amount)
	}
	u.at = max(day.LastAt, u.soldAt)
	u.takeMoney(rest)
}

// raisedAgain is the part of an uncollected amount that a later edit has put back on the order. An order of 300 is lowered to
// 200, collected, and raised to 400. The day's totals keep 100 as cancelled, but none of that comes off the new lines.
func raisedAgain(s book.Statement, day DaySums) money.Amount {
	if s.Edition() == 0 { // its lines are still the decided ones
		return money.Amount{}
	}
	notCollected, _ := s.NotCollected()
	total := s.Amount
	if s.Total != nil {
		total = *s.Total
	}
	collected := day.Sold.Less(notCollected)
	return money.Min(notCollected, total.Less(collected))
}

// takeAll takes an order's returns, its refunds and its end off the goods.
func (u *undoing) takeAll(s book.Statement, cameBack []book.CameBack) {
	for _, back := range cameBack {
		u.at = max(back.At, u.soldAt)
		if back.Ends {
			u.end()
			continue
		}
		u.takeMoney(u.takeLines(back))
	}
	if s.Facts().Order.Standing == book.TakenBack { // an unpaid order has no return that tells of it
		u.end()
	}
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
		if i < 0 || (u.asReleased && u.left[i].Quantity.IsZero()) {
			continue
		}
		left := u.left[i]
		part := GoodsBack{Quantity: money.Min(l.Quantity, left.Quantity)}
		part.Saved = money.Min(l.PutBack, part.Quantity)
		if back.Unsent {
			part.Saved = part.Quantity
		}
		price := left.Total // a second part refund names pieces that are back already
		if !left.Quantity.IsZero() {
			price = left.Total.Of(part.Quantity, left.Quantity, u.places)
		}
		part.Total = money.Min(rest, price)
		rest = rest.Sub(part.Total)
		u.take(i, part)
		u.exchange(i, price.Sub(part.Total))
	}
	return rest
}

// exchange takes off a line what was not paid back for returned pieces, as far as that has paid for a raise of the order. A
// shirt of 116 is exchanged for one of 87, and 29 go back: the other 87 are sold only once. The new shirt counts on the day
// of the order, and so does this.
func (u *undoing) exchange(i int, unpaid money.Amount) {
	offset := money.Min(unpaid, u.raise)
	if offset.IsZero() {
		return
	}
	u.raise = u.raise.Sub(offset)
	u.left[i].Total = u.left[i].Total.Sub(offset)
	u.goods[i].Back = append(u.goods[i].Back, GoodsBack{At: u.soldAt, Total: offset})
}

// takeMoney spreads money that names no article over the lines, once all that was paid beside them has gone back.
func (u *undoing) takeMoney(amount money.Amount) {
	// Nobody has paid for the raise, so it can't go back. The shipping was paid in any case.
	paidBeside := money.Max(u.beside.Less(u.raise), money.Min(u.beside, u.shipping))
	ofNoLine := money.Min(amount, paidBeside)
	u.beside = u.beside.Sub(ofNoLine)
	u.shipping = u.shipping.Less(ofNoLine)
	amount = amount.Sub(ofNoLine)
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
