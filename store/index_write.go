package store

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

const blockOrders, segmentBlocks, segmentOrders = 64, 64, 4096

// termRow is the key of a row of index_terms.
type termRow struct {
	segment int64
	term    string
	block   int64
}

func termOf(number int64, term string) termRow {
	return termRow{number / segmentOrders, term, number / blockOrders % segmentBlocks}
}

func bitOf(number int64) int64 { return 1 << (number % blockOrders) }

func (r termRow) args(bits int64) []any { return []any{r.segment, r.term, r.block, bits} }

const (
	sqlIndexRefund = `INSERT INTO index_refunds (number, nth, standing, at, amount, currency) VALUES ($1, $2, $3, $4, $5, $6)`
	sqlIndexOpen   = `INSERT INTO index_open (number, ticket_id, phase) VALUES ($1, $2, $3)`
	sqlAddTerm     = `INSERT INTO index_terms (segment, term, block, bits) VALUES ($1, $2, $3, $4)
	ON CONFLICT (segment, term, block) DO UPDATE SET bits = index_terms.bits | excluded.bits`
	sqlAddTotal = `INSERT INTO index_totals (span, quarter, source, currency, kind, n, high, low) VALUES ($1, $2, $3, $4, $5, $6, $7, $8)
	ON CONFLICT (span, quarter, source, currency, kind) DO UPDATE
	SET n = index_totals.n + excluded.n, high = index_totals.high + excluded.high, low = index_totals.low + excluded.low`
)

var (
	sqlUnindex = []string{
		`DELETE FROM index_refunds WHERE number IN (SELECT value FROM json_each($1))`,
		`DELETE FROM index_open WHERE number IN (SELECT value FROM json_each($1))`,
	}
	sqlRemoveTerm = []string{
		`DELETE FROM index_terms WHERE segment = $1 AND term = $2 AND block = $3 AND bits = $4`,
		`UPDATE index_terms SET bits = bits - (bits & $4) WHERE segment = $1 AND term = $2 AND block = $3`,
	}
)

// writeIndex indexes orders. again says that the index has them already.
func (tx *Tx) writeIndex(numbers []int64, again bool) error {
	orders, err := tx.summaries(numbers)
	totals, terms := totalRows{}, make(map[termRow]int64, 6*len(orders))
	if err == nil && again {
		err = tx.unindex(numbers, orders, totals)
	}
	if err != nil {
		return err
	}
	known := phraseCache{}
	for _, s := range orders {
		totals.count(s, 1)
		for _, term := range s.terms(known) {
			terms[termOf(s.number, term)] |= bitOf(s.number)
		}
		for i, r := range s.Refunds {
			if _, err := tx.exec(sqlIndexRefund, s.number, i, r.Standing, r.At, r.Amount, r.Currency); err != nil {
				return err
			}
		}
		for _, t := range s.open {
			if _, err := tx.exec(sqlIndexOpen, s.number, t.id, t.phase); err != nil {
				return err
			}
		}
	}
	if err := tx.addTerms(terms); err != nil {
		return err
	}
	return tx.addTotals(totals)
}

// unindex takes back the rows that can change. Of the terms that is the state alone.
func (tx *Tx) unindex(numbers []int64, orders []OrderSummary, totals totalRows) error {
	states := map[termRow]int64{}
	for _, s := range orders {
		was, err := tx.asIndexed(s)
		if err != nil {
			return err
		}
		totals.count(was, -1)
		states[termOf(s.number, stateMark+was.State)] |= bitOf(s.number)
	}
	for row, bits := range states {
		if err := tx.execAll(sqlRemoveTerm, row.args(bits)...); err != nil {
			return err
		}
	}
	return tx.execAll(sqlUnindex, idList(numbers))
}

const termsAtOnce = 8

// sqlAddTerms is sqlAddTerm for several rows, since a statement costs as much as a row.
var sqlAddTerms = func() string {
	rows := make([]string, termsAtOnce)
	for i := range rows {
		rows[i] = fmt.Sprintf("($%d, $%d, $%d, $%d)", 4*i+1, 4*i+2, 4*i+3, 4*i+4)
	}
	return strings.Replace(sqlAddTerm, rows[0], strings.Join(rows, ", "), 1)
}()

func (tx *Tx) addTerms(terms map[termRow]int64) error {
	rows := slices.SortedFunc(maps.Keys(terms), func(a, b termRow) int { return cmp.Compare(a.term, b.term) })
	for args := []any{}; len(rows) > 0; args = args[:0] {
		text, n := sqlAddTerms, termsAtOnce
		if len(rows) < n {
			text, n = sqlAddTerm, 1
		}
		for _, row := range rows[:n] {
			args = append(args, row.args(terms[row])...)
		}
		if _, err := tx.exec(text, args...); err != nil {
			return err
		}
		rows = rows[n:]
	}
	return nil
}

func (tx *Tx) addTotals(totals totalRows) error {
	for _, span := range totalSpans {
		rows := totalRows{}
		for key, c := range totals {
			key.quarter -= key.quarter % span
			rows[key] = rows[key].plus(c)
		}
		for key, c := range rows {
			if _, err := tx.exec(sqlAddTotal, span, key.quarter, key.source, key.currency, key.kind, c.n, c.sum.high, c.sum.low); err != nil {
				return err
			}
		}
	}
	return nil
}

const sqlNumberOfCustomers = sqlOrderNumber + ` AND customer_id = $2`

// forgetTerms removes a customer's words from an order's terms.
func (tx *Tx) forgetTerms(orderID, customer string) error {
	number, found, err := first(tx, sqlNumberOfCustomers, []any{orderID, customer}, scanID)
	for _, term := range customerTerms(customer) {
		if found && err == nil {
			err = tx.execAll(sqlRemoveTerm, termOf(number, term).args(bitOf(number))...)
		}
	}
	return err
}
