//go:build integration

package simulation

import (
	"maps"
	"slices"
	"strings"
)

// The judge's own profit, and what each cashier did. The till at the door has a cashier with a token, and the other none.

const doorCashier = "door-cashier"

func (w *walk) hireCashier() {
	var made struct{ Token string }
	w.box.decode([]byte(w.box.mustRun("token", "add", doorCashier, "--role", "operate", "--json")), &made)
	w.traces.token = made.Token
}

func (w *walk) loginAt(till string) map[string]string {
	if till != "door" {
		return nil
	}
	return map[string]string{"Authorization": "Bearer " + w.traces.token}
}

// whoDoes names the person of a deed that is about to be booked.
func (w *walk) whoDoes(d *deed) string {
	isOwners := d.is("stock", "correction")
	switch {
	case d.who != "":
		return d.who
	case d.kind == "unpayment" && w.staffed: // it is done on the customer's page, and so has the operator log's name
		return "api " + office + " from 127.0.0.1"
	case d.kind == "unpayment":
		return "api 127.0.0.1"
	case w.staffed && isOwners:
		return office
	case w.staffed:
		return w.personAt(d.till)
	case d.till == "door":
		return "token " + doorCashier
	}
	return ""
}

// cashierFigure names a sum of one till's cashier.
type cashierFigure struct{ who, what string }

// cashierSums have counts as whole pesos.
type cashierSums map[cashierFigure]cents

func (s cashierSums) add(who, what string, amount cents) { s[cashierFigure{who, what}] += amount }

func (s cashierSums) exception(who, kind string, amount cents) {
	s.add(who, "the number of "+kind, peso)
	s.add(who, kind, amount)
}

func (c *counter) cashierSums() cashierSums {
	s, all := cashierSums{}, c.corrections()
	for _, d := range c.deeds {
		s.addTypingError(d, all)
		switch {
		case d.kind == "sale":
			s.addSale(d.who, d, all)
		case d.kind == "return":
			s.exception(d.who, "return", d.total)
			if d.otherWay > 0 {
				s.exception(d.who, "return_other_way", d.otherWay)
			}
			for _, it := range d.items {
				s.addGoods(d.who, all.costed(it), -1, d.restock)
			}
		case d.kind == "payment" && d.card > 0:
			s.exception(d.who, "debt_no_cash", d.card)
		case d.kind == "unpayment":
			s.exception(d.of.who, "unpayment", d.total)
		case d.kind == "in":
			s.exception(d.who, "cash_in", all.amountOf(d))
		case d.kind == "out":
			s.exception(d.who, "cash_out", all.amountOf(d))
		case d.kind == "no_sale" && !d.toCount:
			s.exception(d.who, "no_sale", 0)
		case d.kind == "void":
			s.exception(d.standsWith, d.mark, d.total)
		}
	}
	for _, till := range tills {
		for _, in := range c.shifts(till) {
			s.addShift(in)
		}
	}
	return s
}

// costed gives an item the cost of its moment as that is corrected.
func (all corrections) costed(it item) item {
	if it.costBy != nil {
		it.cost = all.costOf(it.costBy).cents()
	}
	return it
}

func (s cashierSums) addSale(who string, sale *deed, all corrections) {
	s.add(who, "the number of sales", peso)
	if sale.debt > 0 {
		s.exception(who, "sale_account", sale.debt)
	}
	for _, it := range sale.items {
		s.addGoods(who, all.costed(it), +1, true)
		if it.ware == freeLine {
			s.exception(who, "free_line", it.total)
		}
		if it.discount != 0 {
			s.exception(who, "discount", it.discount)
		}
		if it.repriced {
			s.exception(who, map[bool]string{false: "price_lowered", true: "price_raised"}[it.raised], it.priceChange)
		}
	}
}

// addGoods counts a line's cost only if its goods have moved: broken ones stay a loss.
func (s cashierSums) addGoods(who string, it item, sign cents, moved bool) {
	net := it.total - it.tax
	s.add(who, "total", sign*it.total)
	if it.cost == 0 {
		s.add(who, "without_cost", sign*net)
		return
	}
	s.add(who, "profit", sign*net)
	if moved {
		s.add(who, "profit", -sign*share(it.cost, it.quantity, piece))
	}
}

// reportedSales are a report's sales in one currency.
type reportedSales struct {
	Cashiers []struct {
		Who           string
		Web           bool
		Count         int
		Total, Profit cents
		Cost          cents
		WithoutCost   cents `json:"without_cost"`
		Exceptions    []struct {
			Kind   string
			Count  int
			Amount cents
		}
	}
}

func (s cashierSums) addReport(all []reportedSales) {
	for _, sales := range all {
		for _, c := range sales.Cashiers {
			if c.Web {
				continue
			}
			s.add(c.Who, "the number of sales", cents(c.Count)*peso)
			s.add(c.Who, "total", c.Total)
			s.add(c.Who, "profit", c.Profit)
			s.add(c.Who, "without_cost", c.WithoutCost)
			for _, x := range c.Exceptions {
				s.add(c.Who, "the number of "+x.Kind, cents(x.Count)*peso)
				s.add(c.Who, x.Kind, x.Amount)
			}
		}
	}
}

func (s cashierSums) compare(f *figures, right cashierSums) {
	named := maps.Clone(s)
	maps.Copy(named, right)
	byName := func(a, b cashierFigure) int { return strings.Compare(a.who+a.what, b.who+b.what) }
	for _, figure := range slices.SortedFunc(maps.Keys(named), byName) {
		f.same("in the reports, "+figure.what+" of the cashier '"+figure.who+"'", s[figure], right[figure])
	}
}
