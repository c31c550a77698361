package sales

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"comanda/handlers/shop/report"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/views"
)

// Seller is a person at the till, or the web.
type Seller struct {
	Who string `json:"who"` // "" at this machine without a login
	Web bool   `json:"web,omitempty"`
}

func sellerOf(row views.SalesRow) Seller { return Seller{row.Name, row.Kind == views.SoldOnWeb} }

// Cashier is a seller's sales, less the returns that the same seller has taken.
type Cashier struct {
	Seller
	Compared
	Exceptions []Tally `json:"exceptions"`
}

// CashierDay is what a person did on a day. In a period of more than two months it is a month or a year.
type CashierDay struct {
	From time.Time `json:"from"`
	Seller
	Figures
	Exceptions []Tally `json:"exceptions"`
}

// Tally is the number and the sum of the exceptions of one kind.
type Tally struct {
	Kind   till.ExceptionKind `json:"kind"`
	Count  int64              `json:"count"`
	Amount money.Amount       `json:"amount"`
	Shared money.Amount       `json:"shared,omitzero"` // so much of Amount is a person's shares of what stands with several
}

// Tallies adds up the exceptions of some entries in one currency.
func Tallies(entries []till.Entry) (all []Tally) {
	byKind := map[till.ExceptionKind]Tally{}
	for _, e := range entries {
		for _, x := range e.Exceptions() {
			had := byKind[x.Kind]
			byKind[x.Kind] = Tally{Kind: x.Kind, Count: had.Count + 1, Amount: had.Amount.Add(x.Amount)}
		}
	}
	for _, kind := range till.ExceptionKinds() {
		if byKind[kind].Count > 0 {
			all = append(all, byKind[kind])
		}
	}
	return all
}

func count(n money.Amount) int64 {
	whole, _ := strconv.ParseInt(n.Short().String(), 10, 64) // the sums count in whole numbers
	return whole
}

func (c inCurrency) bySeller(rows sums) map[Seller]sums {
	all := map[Seller]sums{}
	for _, row := range rows {
		if row.Currency == c.code {
			all[sellerOf(row)] = append(all[sellerOf(row)], row)
		}
	}
	return all
}

func (c inCurrency) tallies(rows sums) []Tally {
	all := []Tally{}
	for _, kind := range till.ExceptionKinds() {
		t := Tally{Kind: kind, Amount: c.zero, Shared: c.zero}
		for _, row := range rows {
			if row.Kind == string(kind) {
				t.Count, t.Amount = t.Count+count(row.N), t.Amount.Add(row.Total)
				t.Shared = t.Shared.Add(row.Net)
			}
		}
		if t.Count > 0 {
			all = append(all, t)
		}
	}
	return all
}

// cashiers lists the sellers of either period, the one who has sold most first.
func (c inCurrency) cashiers(whole sums) []Cashier {
	now, before := c.bySeller(whole), c.bySeller(c.before)
	all := []Cashier{}
	for seller := range c.bySeller(slices.Concat(whole, c.before)) {
		all = append(all, Cashier{seller, Compared{c.sold(now[seller]), c.sold(before[seller])}, c.tallies(now[seller])})
	}
	slices.SortFunc(all, func(a, b Cashier) int {
		return cmp.Or(b.Total.Cmp(a.Total), cmp.Compare(a.Who, b.Who), cmp.Compare(strconv.FormatBool(a.Web), strconv.FormatBool(b.Web)))
	})
	return all
}

func (c inCurrency) cashierDays(whole sums) []CashierDay {
	days := c.steps
	if c.Step() == report.Hour {
		days = []sums{whole}
	}
	all := []CashierDay{}
	for i, day := range days {
		for seller, rows := range c.bySeller(day) {
			if !seller.Web {
				all = append(all, CashierDay{c.begin(i), seller, c.sold(rows), c.tallies(rows)})
			}
		}
	}
	slices.SortFunc(all, func(a, b CashierDay) int { return cmp.Or(a.From.Compare(b.From), cmp.Compare(a.Who, b.Who)) })
	return all
}

// ExceptionFilter chooses the exceptions that the report has counted: of one person unless who is nil, and of one kind
// unless that is "".
func (r Report) ExceptionFilter(p report.Period, who *string, kind till.ExceptionKind) views.ExceptionFilter {
	f := views.ExceptionFilter{From: p.From.UnixMilli(), Until: p.To.UnixMilli()}
	for _, in := range r.Sales {
		for _, c := range in.Cashiers {
			if who != nil && c.Who != *who {
				continue
			}
			for _, t := range c.Exceptions {
				if kind == "" || t.Kind == kind {
					f.Of = append(f.Of, views.SalesKey{Name: c.Who, Kind: string(t.Kind)})
				}
			}
		}
	}
	return f
}
