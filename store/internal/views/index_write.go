package views

import (
	"cmp"
	"maps"
	"slices"

	"comanda/store/internal/engine"
	"comanda/store/internal/shop"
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
	orders, err := Summaries(tx, numbers)
	totals, terms := shop.TotalRows{}, make(map[termRow]int64, 6*len(orders))
	if err == nil && again {
		err = tx.unindex(numbers, orders, totals)
	}
	if err != nil {
		return err
	}
	known := phraseCache{}
	for _, s := range orders {
		CountOrder(totals, s, 1)
		for _, term := range s.terms(known) {
			terms[termOf(s.number, term)] |= bitOf(s.number)
		}
		for i, r := range slices.Concat(s.Refunds, s.credit) {
			if _, err := tx.sql.Exec(sqlIndexRefund, s.number, i, r.Outcome, r.At, r.Amount, r.Currency); err != nil {
				return err
			}
		}
		for _, t := range s.open {
			if _, err := tx.sql.Exec(sqlIndexOpen, s.number, t.id, t.phase); err != nil {
				return err
			}
		}
	}
	if err := tx.addTerms(terms); err != nil {
		return err
	}
	if _, err := tx.sql.Exec(sqlMarkDue, engine.IDList(numbers)); err != nil { // no row without a centre
		return err
	}
	return shop.AddTotals(tx.shopTx, totals)
}

// unindex takes back the rows that can change. Of the terms that is the state alone.
func (tx *Tx) unindex(numbers []int64, orders []OrderSummary, totals shop.TotalRows) error {
	states := map[termRow]int64{}
	for _, s := range orders {
		was, err := tx.asIndexed(s)
		if err != nil {
			return err
		}
		CountOrder(totals, was, -1)
		states[termOf(s.number, statePrefix+was.State)] |= bitOf(s.number)
	}
	for row, bits := range states {
		if err := tx.sql.ExecAll(sqlRemoveTerm, row.args(bits)...); err != nil {
			return err
		}
	}
	return tx.sql.ExecAll(sqlUnindex, engine.IDList(numbers))
}

// Six terms of one block, since a statement costs as much as a row. With more, the driver's search for the binds costs more.
const (
	termsAtOnce = 6
	addTerm     = `INSERT INTO index_terms (segment, block, term, bits) VALUES ($1, $2, $3, $4)`
	onSameTerm  = ` ON CONFLICT (segment, term, block) DO UPDATE SET bits = index_terms.bits | excluded.bits`
	sqlAddTerm  = addTerm + onSameTerm
	sqlAddTerms = addTerm + `, ($1, $2, $5, $6), ($1, $2, $7, $8), ($1, $2, $9, $10), ($1, $2, $11, $12), ($1, $2, $13, $14)` + onSameTerm
)

func (tx *Tx) addTerms(terms map[termRow]int64) error {
	blocks := map[termRow][]any{} // pairs of term and bits
	for _, row := range slices.SortedFunc(maps.Keys(terms), func(a, b termRow) int { return cmp.Compare(a.term, b.term) }) {
		block := termRow{segment: row.segment, block: row.block}
		blocks[block] = append(blocks[block], row.term, terms[row])
	}
	for at, pairs := range blocks {
		for len(pairs) > 0 {
			text, n := sqlAddTerms, 2*termsAtOnce
			if len(pairs) < n {
				text, n = sqlAddTerm, 2
			}
			if _, err := tx.sql.Exec(text, append([]any{at.segment, at.block}, pairs[:n]...)...); err != nil {
				return err
			}
			pairs = pairs[n:]
		}
	}
	return nil
}

const sqlNumberOfCustomers = sqlOrderNumber + ` AND customer_id = $2`

// ForgetTerms removes a customer's words, and those of some lines' names, from an order's terms.
func ForgetTerms(tx *Tx, orderID, customer string, names ...string) error {
	terms := customerTerms(customer)
	for _, name := range names {
		terms = append(terms, nameTerms(name)...)
	}
	number, found, err := engine.First(tx.sql, sqlNumberOfCustomers, []any{orderID, customer}, engine.ScanID)
	for _, term := range terms {
		if found && err == nil {
			err = tx.sql.ExecAll(sqlRemoveTerm, termOf(number, term).args(bitOf(number))...)
		}
	}
	return err
}

const sqlMarkDue = `INSERT INTO forward_due (number) SELECT value FROM forwarding CROSS JOIN json_each($1) WHERE TRUE ON CONFLICT DO NOTHING`
