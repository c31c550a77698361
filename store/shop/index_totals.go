package shop

import (
	"comanda/schema/book"
	"comanda/schema/till"
	"comanda/store/db"
)

const sqlAddTotals = `INSERT INTO index_totals (span, quarter, source, currency, kind, n, high, low)
	SELECT CAST(value ->> 0 AS BIGINT), CAST(value ->> 1 AS BIGINT), value ->> 2, value ->> 3, value ->> 4,
	CAST(value ->> 5 AS BIGINT), CAST(value ->> 6 AS BIGINT), CAST(value ->> 7 AS BIGINT)` + db.InRows + `
	ON CONFLICT (span, quarter, source, currency, kind) DO UPDATE
	SET n = index_totals.n + excluded.n, high = index_totals.high + excluded.high, low = index_totals.low + excluded.low`

// AddTotals adds changes to the totals of every span.
func AddTotals(tx *Tx, totals TotalRows) error {
	var all [][]string
	for _, span := range TotalSpans {
		rows := TotalRows{}
		for key, c := range totals {
			key.Quarter -= key.Quarter % span
			rows[key] = rows[key].Plus(c)
		}
		for key, c := range rows {
			all = append(all, []string{Digits(span), Digits(key.Quarter), key.Source, key.Currency, key.Kind, Digits(c.N), Digits(c.Sum.High), Digits(c.Sum.Low)})
		}
	}
	return tx.sql.ExecRows(sqlAddTotals, all)
}

const (
	// QuarterMS is a quarter of an hour, the shortest span of the totals.
	QuarterMS = 15 * 60 * 1000
	// LastQuarter bounds the quarters of a clock that is far ahead.
	LastQuarter = 999_999_999
)

// TotalSpans are the spans of index_totals in quarters. The longer ones keep the sum of years short.
var TotalSpans = []int64{1, 16, 1024}

// QuarterOf is the number of the quarter in which a time lies.
func QuarterOf(ms int64) int64 { return min(max(ms, 0)/QuarterMS, LastQuarter) }

// TotalKey names a row of the totals.
type TotalKey struct {
	Quarter                int64
	Source, Currency, Kind string
}

// CountedSum is a number of orders or refunds, and their sum.
type CountedSum struct {
	N   int64
	Sum ExactSum
}

// Plus adds two counted sums.
func (c CountedSum) Plus(o CountedSum) CountedSum { return CountedSum{c.N + o.N, c.Sum.Plus(o.Sum, 1)} }

// TotalRows are totals, or changes to them.
type TotalRows map[TotalKey]CountedSum

// Collected is the kind of total for payments of debt.
const Collected = "collected"

// countPayment adds a payment of debt to the totals of a time, or with the sign -1 takes it out. It is the till's if its id
// is a number of the till, and else has no source.
func (tx *Tx) countPayment(id string, at int64, amount, currency string, sign int64) error {
	key := TotalKey{Quarter: QuarterOf(at), Currency: currency, Kind: Collected}
	n, isNumber := till.ParseNumber(id)
	if isNumber && n.Kind == till.Payment && n.String() == id {
		ours, err := tx.sql.Find(sqlIsSeries, []any{n.Series}, new(int64))
		if err != nil {
			return err
		}
		if ours {
			key.Source = book.Till
		}
	}
	return AddTotals(tx, TotalRows{key: {sign, ExactSum{}.Plus(ExactSumOf(amount), sign)}})
}
