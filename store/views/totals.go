package views

import (
	"cmp"
	"maps"
	"slices"

	"comanda/store/shop"
)

// CountOrder adds an order and its refunds, or with the sign -1 takes them out.
func CountOrder(t shop.TotalRows, s OrderSummary, sign int64) {
	add := func(at int64, kind, amount, currency string) {
		key := shop.TotalKey{Quarter: shop.QuarterOf(at), Source: s.Source, Currency: currency, Kind: kind}
		t[key] = t[key].Plus(shop.CountedSum{N: sign, Sum: shop.ExactSum{}.Plus(shop.ExactSumOf(amount), sign)})
	}
	add(s.DecidedAt, s.State, s.Amount, s.Currency)
	for _, r := range slices.Concat(s.Refunds, s.credit) {
		if r.Outcome != MoneyKept {
			add(r.At, r.Outcome, r.Amount, r.Currency)
		}
	}
}

// The kinds of totals that tell credit from money.
const (
	soldOnCredit = "on_credit"
	takenOffDebt = "off_debt"
)

// Tally is a number of orders or refunds, and their sum as decimal text.
type Tally struct {
	N      int64  `json:"count"`
	Amount string `json:"amount"`
}

// Total is the money of a period in one currency.
type Total struct {
	Currency string `json:"currency"`
	Sold     Tally  `json:"sold"`     // the orders that were decided in it, except the declined ones
	Returned Tally  `json:"returned"` // the refunds that were made in it, and have not failed since
	Waiting  Tally  `json:"waiting"`  // the refunds that were asked for in it, and are under way now
	Failed   Tally  `json:"failed"`   // the refunds that were asked for in it, and need a person now
	Net      string `json:"net"`      // sold less returned and cancelled

	Cancelled Tally `json:"cancelled"` // what was left of the sales that were cancelled in it

	OnCredit  Tally  `json:"on_credit"` // of Sold: not paid when it was decided
	OffDebt   Tally  `json:"off_debt"`  // of Returned: taken off a debt
	Collected Tally  `json:"collected"` // payments of debt
	Takings   string `json:"takings"`   // Net without OnCredit and OffDebt, and with Collected
}

// AnyCredit reports whether Takings are reckoned otherwise than Net.
func (t Total) AnyCredit() bool { return t.OnCredit.N+t.OffDebt.N+t.Collected.N > 0 }

// SourceTotal is the Total of one source; "" is the sender without a name.
type SourceTotal struct {
	Source string `json:"source"`
	Total
}

// Totals are the sums of a period.
type Totals struct {
	ByCurrency []Total          `json:"by_currency"`
	BySource   []SourceTotal    `json:"by_source"`
	States     map[string]int64 `json:"orders_by_state"`
	Behind     int64            `json:"-"` // orders that are not counted as they stand, since the index is catching up
}

// Totals returns the sums from one time up to another. Both are Unix milliseconds at a quarter of an hour.
func (tx *Tx) Totals(from, to int64) (Totals, error) {
	whole, _, err := tx.TotalsBetween([]int64{from, to})
	return whole, err
}

// TotalsBetween is Totals from the first time to the last, and from each to the next.
func (tx *Tx) TotalsBetween(times []int64) (whole Totals, steps []Totals, err error) {
	u, err := tx.unindexed()
	if err != nil {
		return whole, nil, err
	}
	all, each := shop.TotalRows{}, make([]shop.TotalRows, len(times)-1)
	err = tx.sql.ForAll(len(each), func(i int) (err error) {
		each[i], err = tx.sumQuarters(u, shop.QuarterOf(times[i]), shop.QuarterOf(times[i+1]))
		return err
	})
	if err != nil {
		return whole, nil, err
	}
	for _, rows := range each {
		for key, c := range rows {
			all[key] = all[key].Plus(c)
		}
		steps = append(steps, TotalsOf(rows))
	}
	whole = TotalsOf(all)
	whole.Behind = u.behind
	return whole, steps, nil
}

const sqlSumTotals = `SELECT source, currency, kind, sum(n), sum(high), sum(low) FROM index_totals
	WHERE span = $1 AND quarter >= $2 AND quarter < $3 GROUP BY source, currency, kind`

// sumQuarters adds up the quarters from one up to another. The keys of the result have no quarter.
func (tx *Tx) sumQuarters(u unindexed, from, to int64) (shop.TotalRows, error) {
	rows := shop.TotalRows{}
	for key, c := range u.totals {
		if from <= key.Quarter && key.Quarter < to {
			key.Quarter = 0
			rows[key] = rows[key].Plus(c)
		}
	}
	pieces := cover(from, to, shop.TotalSpans)
	err := tx.sql.ForAll(len(pieces), func(i int) error {
		return tx.sql.Each(sqlSumTotals, pieces[i], func(scan func(...any) error) error {
			var key shop.TotalKey
			var c shop.CountedSum
			err := scan(&key.Source, &key.Currency, &key.Kind, &c.N, &c.Sum.High, &c.Sum.Low)
			rows[key] = rows[key].Plus(c)
			return err
		})
	})
	maps.DeleteFunc(rows, func(_ shop.TotalKey, c shop.CountedSum) bool { return c.N == 0 })
	return rows, err
}

// cover cuts quarters into pieces of the longest spans that fit, as arguments of sqlSumTotals.
func cover(from, to int64, spans []int64) [][]any {
	if from >= to {
		return nil
	}
	span, shorter := spans[len(spans)-1], spans[:len(spans)-1]
	begin, end := (from+span-1)/span*span, to/span*span
	if begin >= end {
		return cover(from, to, shorter)
	}
	return slices.Concat(cover(from, begin, shorter), [][]any{{span, begin, end}}, cover(end, to, shorter))
}

// TotalsOf sums rows up by currency, source and state.
func TotalsOf(t shop.TotalRows) Totals {
	all := Totals{ByCurrency: []Total{}, BySource: []SourceTotal{}, States: map[string]int64{}}
	currencies, sources := map[string]bool{}, map[shop.TotalKey]bool{}
	for key, c := range t {
		currencies[key.Currency], sources[shop.TotalKey{Source: key.Source, Currency: key.Currency}] = true, true
		if slices.Contains(OrderStates, key.Kind) {
			all.States[key.Kind] += c.N
		}
	}
	for _, code := range slices.Sorted(maps.Keys(currencies)) {
		all.ByCurrency = append(all.ByCurrency, totalIn(t, code, nil))
	}
	for key := range sources {
		all.BySource = append(all.BySource, SourceTotal{key.Source, totalIn(t, key.Currency, &key.Source)})
	}
	slices.SortFunc(all.BySource, func(a, b SourceTotal) int {
		return cmp.Or(cmp.Compare(a.Currency, b.Currency), cmp.Compare(a.Source, b.Source))
	})
	return all
}

// totalIn sums up a currency, of one source or with nil of all.
func totalIn(t shop.TotalRows, code string, source *string) Total {
	const sold = "sold"
	sums := map[string]shop.CountedSum{}
	for key, c := range t {
		if slices.Contains(OrderStates, key.Kind) && key.Kind != OrderDeclined {
			key.Kind = sold
		}
		if key.Kind == MoneyRaised { // it is no further order
			key.Kind, c.N = sold, 0
		}
		if key.Currency == code && (source == nil || key.Source == *source) {
			sums[key.Kind] = sums[key.Kind].Plus(c)
		}
	}
	tally := func(kind string) Tally { return Tally{sums[kind].N, sums[kind].Sum.Text(code)} }
	net := sums[sold].Sum.Plus(sums[MoneyReturned].Sum, -1).Plus(sums[MoneyCancelled].Sum, -1)
	takings := net.Plus(sums[soldOnCredit].Sum, -1).Plus(sums[takenOffDebt].Sum, 1).Plus(sums[shop.Collected].Sum, 1)
	return Total{code, tally(sold), tally(MoneyReturned), tally(MoneyWaiting), tally(MoneyFailed), net.Text(code), tally(MoneyCancelled),
		tally(soldOnCredit), tally(takenOffDebt), tally(shop.Collected), takings.Text(code)}
}
