package views

import (
	"cmp"
	"maps"
	"slices"

	"comanda/store/db"
	"comanda/store/shop"
)

const blockOrders, segmentBlocks, segmentOrders = 64, 64, 4096

// termRow is the key of a row of index_terms, or of customer_trigrams.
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
	sqlIndexRefunds = `INSERT INTO index_refunds (number, nth, standing, at, amount, currency)
	SELECT CAST(value ->> 0 AS BIGINT), CAST(value ->> 1 AS BIGINT), value ->> 2, CAST(value ->> 3 AS BIGINT), value ->> 4, value ->> 5` + db.InRows
	sqlIndexOpen = `INSERT INTO index_open (number, ticket_id, phase) SELECT CAST(value ->> 0 AS BIGINT), CAST(value ->> 1 AS BIGINT), value ->> 2` + db.InRows
	sqlAddTerms  = `INSERT INTO index_terms (segment, block, term, bits) SELECT $2, $3, value ->> 0, CAST(value ->> 1 AS BIGINT)` + db.InRows + `
	ON CONFLICT (segment, term, block) DO UPDATE SET bits = index_terms.bits | excluded.bits`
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

// writeIndex indexes orders and sets the cursor, in one round trip. had is what the index has of them already.
func (tx *Tx) writeIndex(cursor int64, numbers []int64, orders []OrderSummary, had indexed) error {
	totals, terms, known := shop.TotalRows{}, make(map[termRow]int64, 6*len(orders)), phraseCache{}
	var refunds, open [][]string
	for _, s := range orders {
		CountOrder(totals, s, 1)
		for _, term := range s.terms(known) {
			terms[termOf(s.number, term)] |= bitOf(s.number)
		}
		for i, r := range slices.Concat(s.Refunds, s.credit) {
			refunds = append(refunds, []string{shop.Digits(s.number), shop.Digits(int64(i)), r.Outcome, shop.Digits(r.At), r.Amount, r.Currency})
		}
		for _, t := range s.open {
			open = append(open, []string{shop.Digits(s.number), shop.Digits(t.id), t.phase})
		}
	}
	list := db.IDList(numbers)
	first := func() error { return tx.sql.Do(sqlMoveCursor, cursor) }
	if had.states != nil {
		first = tx.unindex(list, orders, had, totals)
	}
	return tx.Together(first, // it has one round of statements, which so come before the others
		func() error { return tx.sql.ExecRows(sqlIndexRefunds, refunds) },
		func() error { return tx.sql.ExecRows(sqlIndexOpen, open) },
		func() error { return tx.addBits(sqlAddTerms, terms) },
		func() error { return tx.sql.Do(sqlMarkDue, list) }, // no row without a centre
		func() error { return tx.sql.Do(sqlMarkSalesDue, list) },
		func() error { return shop.AddTotals(tx.shop, totals) })
}

// unindex takes orders out of the totals, and returns the removal of their rows that can change. Of the terms that is the
// state alone.
func (tx *Tx) unindex(list string, orders []OrderSummary, had indexed, totals shop.TotalRows) func() error {
	states := map[termRow]int64{}
	for _, s := range orders {
		was := had.of(s)
		CountOrder(totals, was, -1)
		if was.State != s.State {
			states[termOf(s.number, statePrefix+was.State)] |= bitOf(s.number)
		}
	}
	return func() error {
		return tx.Together(func() error { return tx.removeBits(sqlRemoveTerm, states) }, func() error { return tx.sql.ExecAll(sqlUnindex, list) })
	}
}

// removeBits runs the statements for each row.
func (tx *Tx) removeBits(statements []string, terms map[termRow]int64) error {
	rows := slices.Collect(maps.Keys(terms))
	return tx.sql.ForAll(len(rows), func(i int) error { return tx.sql.ExecAll(statements, rows[i].args(terms[rows[i]])...) })
}

// addBits writes the terms of each block in one statement.
func (tx *Tx) addBits(statement string, terms map[termRow]int64) error {
	rows := map[termRow][][]string{}
	for _, row := range slices.SortedFunc(maps.Keys(terms), func(a, b termRow) int { return cmp.Compare(a.term, b.term) }) {
		block := termRow{segment: row.segment, block: row.block}
		rows[block] = append(rows[block], []string{row.term, shop.Digits(terms[row])})
	}
	blocks := slices.Collect(maps.Keys(rows))
	return tx.sql.ForAll(len(blocks), func(i int) error {
		return tx.sql.ExecRows(statement, rows[blocks[i]], blocks[i].segment, blocks[i].block)
	})
}

const sqlNumberOfCustomers = sqlOrderNumber + ` AND customer_id = $2`

// ForgetTerms removes a customer's words, and those of some lines' names, from an order's terms.
func ForgetTerms(tx *Tx, orderID, customer string, names ...string) error {
	terms := customerTerms(customer)
	for _, name := range names {
		terms = append(terms, nameTerms(name)...)
	}
	number, found, err := db.First(tx.sql, sqlNumberOfCustomers, []any{orderID, customer}, db.ScanID)
	if !found {
		return err
	}
	rows := map[termRow]int64{}
	for _, term := range terms {
		rows[termOf(number, term)] = bitOf(number)
	}
	return tx.removeBits(sqlRemoveTerm, rows)
}

const sqlMarkDue = `INSERT INTO forward_due (number) SELECT value FROM forwarding CROSS JOIN json_each($1) WHERE TRUE ON CONFLICT DO NOTHING`
