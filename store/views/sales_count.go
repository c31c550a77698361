package views

import (
	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/shop"
)

var one = money.Whole(1)

// mostOfLine is beyond any real line. A web order may name more, and a few of those would overflow a sum.
var mostOfLine = money.Whole(1_000_000_000_000)

// lineFigures are those of a quantity that went for a total. cost is that of one unit, or nil; costed is the quantity whose
// cost counts.
func lineFigures(quantity, total, tax money.Amount, cost *money.Amount, costed money.Amount) SalesFigures {
	f := SalesFigures{N: quantity, Total: total, Net: total.Sub(tax)}
	if cost == nil {
		f.Uncosted = f.Net
		return f
	}
	const exact = 9
	f.Cost = cost.Of(costed, one, exact)
	return f
}

// believable returns the cost of a unit, or nil if that of the quantity would be beyond mostOfLine.
func believable(cost *money.Amount, quantity money.Amount) *money.Amount {
	if cost == nil || cost.Above(mostOfLine.Of(one, money.Max(quantity, one), 0)) {
		return nil
	}
	return cost
}

// addGoods adds a line to its article and to its seller.
func (p placedSums) addGoods(at int64, seller SalesKey, article, department string, f SalesFigures) {
	p.add(ofArticles, at, SalesKey{Currency: seller.Currency, Name: article, Department: department}, f)
	f.N = money.Amount{}
	p.add(ofPeople, at, seller, f)
}

// addEntry adds an act at a till. articles has the id of each line's article. A return takes its cost back only if its
// goods went into stock.
func (p placedSums) addEntry(e till.Entry, articles []string, restocked bool) {
	seller := SalesKey{Currency: string(e.Currency), Kind: SoldAtTill, Name: e.Who}
	if e.Kind == till.Sale {
		p.add(ofPeople, e.At, seller, SalesFigures{N: one})
	}
	for i, l := range e.Lines {
		if e.Kind.IsMemo() {
			break // its goods were not sold
		}
		costed := l.Quantity
		if e.Kind == till.Return && !restocked {
			costed = money.Amount{}
		}
		f := lineFigures(l.Quantity, l.Total, l.Tax, believable(l.Cost, l.Quantity), costed)
		if e.Kind == till.Return {
			f = f.neg()
		}
		p.addGoods(e.At, seller, articles[i], l.Department, f)
	}
	p.addExceptions(e, asItIs)
}

func asItIs(f SalesFigures) SalesFigures { return f }

// addExceptions adds each person's share of an entry's exceptions, or with SalesFigures.neg takes it out.
func (p placedSums) addExceptions(e till.Entry, sign func(SalesFigures) SalesFigures) {
	for _, x := range e.Exceptions() {
		shares := e.Shares(x)
		for _, share := range shares {
			f := SalesFigures{N: one, Total: share.Amount}
			if len(shares) > 1 {
				f.Net = share.Amount
			}
			p.add(ofPeople, e.At, SalesKey{Currency: string(e.Currency), Kind: string(x.Kind), Name: share.Who}, sign(f))
		}
	}
}

// daySums adds up the rows that an accepted order has in the day's totals.
func daySums(st book.Statement) shop.DaySums {
	summary := OrderSummary{Order: shop.Order{OrderID: st.OrderID, Currency: st.Currency, CreditOK: true, Unpaid: st.Facts().Order.Unpaid}}
	summary.addStatement(st)
	raised, _ := st.CollectedBeyond()
	day := shop.DaySums{Sold: st.Amount.Add(raised)}
	for _, r := range summary.Refunds {
		if r.Outcome == MoneyKept {
			continue
		}
		amount, _ := money.Parse(r.Amount) // addMoney wrote it
		day.Back = day.Back.Add(amount)
		day.LastAt = max(day.LastAt, r.At)
	}
	return day
}

// sumsOfOrder are the sums of a web order's known articles.
func sumsOfOrder(o shop.Order, goods []shop.GoodsSold) placedSums {
	p, seller := placedSums{}, SalesKey{Currency: o.Currency, Kind: SoldOnWeb}
	for _, g := range goods {
		if g.Total.Above(mostOfLine) {
			continue
		}
		costed := g.Quantity.Add(g.Lost)
		cost := believable(g.Cost, costed)
		if !g.Priced || string(g.Currency) != o.Currency { // its cost has nothing to be taken from
			cost = nil
		}
		p.addGoods(o.DecidedAt, seller, g.ID, g.Department, lineFigures(g.Quantity, g.Total, g.Tax, cost, costed))
		var before money.Amount
		for _, back := range g.Back {
			var tax money.Amount
			if !g.Total.IsZero() {
				tax = g.Tax.Share(before, back.Total, g.Total, g.Total.Places())
			}
			before = before.Add(back.Total)
			p.addGoods(back.At, seller, g.ID, g.Department, lineFigures(back.Quantity, back.Total, tax, cost, back.Saved).neg())
		}
	}
	if len(p) > 0 {
		p.add(ofPeople, o.DecidedAt, seller, SalesFigures{N: one})
	}
	return p
}
