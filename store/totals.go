package store

import (
	"cmp"
	"maps"
	"slices"
)

const (
	quarterMS   = 15 * 60 * 1000
	lastQuarter = 999_999_999
)

// totalSpans are the spans of index_totals in quarters. The longer ones keep the sum of years short.
var totalSpans = []int64{1, 16, 1024}

func quarterOf(ms int64) int64 { return min(max(ms, 0)/quarterMS, lastQuarter) }

type totalKey struct {
	quarter                int64
	source, currency, kind string
}

type countedSum struct {
	n   int64
	sum exactSum
}

func (c countedSum) plus(o countedSum) countedSum { return countedSum{c.n + o.n, c.sum.plus(o.sum, 1)} }

type totalRows map[totalKey]countedSum

// count adds an order and its refunds, or with the sign -1 takes them out.
func (t totalRows) count(s OrderSummary, sign int64) {
	add := func(at int64, kind, amount, currency string) {
		key := totalKey{quarterOf(at), s.Source, currency, kind}
		t[key] = t[key].plus(countedSum{sign, exactSum{}.plus(exactSumOf(amount), sign)})
	}
	add(s.DecidedAt, s.State, s.Amount, s.Currency)
	for _, r := range slices.Concat(s.Refunds, s.credit) {
		if r.Outcome != moneyKept {
			add(r.At, r.Outcome, r.Amount, r.Currency)
		}
	}
}

// The kinds of totals that tell credit from money.
const (
	soldOnCredit = "on_credit"
	takenOffDebt = "off_debt"
	collected    = "collected"
)

// countPayment adds a payment of debt to the totals. It has no source.
func (tx *Tx) countPayment(amount, currency string) error {
	return tx.addTotals(totalRows{{quarterOf(tx.now), "", currency, collected}: {1, exactSumOf(amount)}})
}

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
	all := totalRows{}
	for i := range times[1:] {
		rows, err := tx.sumQuarters(u, quarterOf(times[i]), quarterOf(times[i+1]))
		if err != nil {
			return whole, nil, err
		}
		for key, c := range rows {
			all[key] = all[key].plus(c)
		}
		steps = append(steps, rows.totals())
	}
	whole = all.totals()
	whole.Behind = u.behind
	return whole, steps, nil
}

const sqlSumTotals = `SELECT source, currency, kind, sum(n), sum(high), sum(low) FROM index_totals
	WHERE span = $1 AND quarter >= $2 AND quarter < $3 GROUP BY source, currency, kind`

// sumQuarters adds up the quarters from one up to another. The keys of the result have no quarter.
func (tx *Tx) sumQuarters(u unindexed, from, to int64) (totalRows, error) {
	rows := totalRows{}
	for key, c := range u.totals {
		if from <= key.quarter && key.quarter < to {
			key.quarter = 0
			rows[key] = rows[key].plus(c)
		}
	}
	for _, piece := range cover(from, to, totalSpans) {
		err := tx.each(sqlSumTotals, piece, func(scan func(...any) error) error {
			var key totalKey
			var c countedSum
			err := scan(&key.source, &key.currency, &key.kind, &c.n, &c.sum.high, &c.sum.low)
			rows[key] = rows[key].plus(c)
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	maps.DeleteFunc(rows, func(_ totalKey, c countedSum) bool { return c.n == 0 })
	return rows, nil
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

func (t totalRows) totals() Totals {
	all := Totals{ByCurrency: []Total{}, BySource: []SourceTotal{}, States: map[string]int64{}}
	currencies, sources := map[string]bool{}, map[totalKey]bool{}
	for key, c := range t {
		currencies[key.currency], sources[totalKey{source: key.source, currency: key.currency}] = true, true
		if slices.Contains(OrderStates, key.kind) {
			all.States[key.kind] += c.n
		}
	}
	for _, code := range slices.Sorted(maps.Keys(currencies)) {
		all.ByCurrency = append(all.ByCurrency, t.total(code, nil))
	}
	for key := range sources {
		all.BySource = append(all.BySource, SourceTotal{key.source, t.total(key.currency, &key.source)})
	}
	slices.SortFunc(all.BySource, func(a, b SourceTotal) int {
		return cmp.Or(cmp.Compare(a.Currency, b.Currency), cmp.Compare(a.Source, b.Source))
	})
	return all
}

// total sums up a currency, of one source or with nil of all.
func (t totalRows) total(code string, source *string) Total {
	const sold = "sold"
	sums := map[string]countedSum{}
	for key, c := range t {
		if slices.Contains(OrderStates, key.kind) && key.kind != OrderDeclined {
			key.kind = sold
		}
		if key.currency == code && (source == nil || key.source == *source) {
			sums[key.kind] = sums[key.kind].plus(c)
		}
	}
	tally := func(kind string) Tally { return Tally{sums[kind].n, sums[kind].sum.text(code)} }
	net := sums[sold].sum.plus(sums[moneyReturned].sum, -1).plus(sums[moneyCancelled].sum, -1)
	takings := net.plus(sums[soldOnCredit].sum, -1).plus(sums[takenOffDebt].sum, 1).plus(sums[collected].sum, 1)
	return Total{code, tally(sold), tally(moneyReturned), tally(moneyWaiting), tally(moneyFailed), net.text(code), tally(moneyCancelled),
		tally(soldOnCredit), tally(takenOffDebt), tally(collected), takings.text(code)}
}
