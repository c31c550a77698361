package views

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/journal"
	"comanda/store/stock"
)

// An entry is summed with the corrections of costs that precede it in the journal. When the cursor comes to a correction, it
// waits there while a sweep finds the earlier sales with the wrong cost, and adds what changes on their own days. So a recount
// takes the same steps (TestCorrectedCostChangesExactlyItsSales).

// sweepRows is the most entries, and the most web orders, that one step of a sweep looks at.
const sweepRows = 4096

// mostSweeps is the most corrections in one set.
const mostSweeps = 8

// sweep is how far the sweep of the correction that follows the cursor has come.
type sweep struct{ entry, order int64 }

// sweepCorrections adds what the set's corrections of costs change. It ends the set before one that it can't finish.
func (s *salesSet) sweepCorrections(tx *Tx) error {
	var sweeps int
	for i, e := range s.entries {
		if e.Corrects == nil || e.Corrects.Subject != till.OfCost {
			continue
		}
		var done bool
		if sweeps < mostSweeps {
			var err error
			done, err = s.sweepStep(tx, e)
			if err != nil {
				return err
			}
		}
		if !done {
			s.entries = s.entries[:i]
			s.isCut = true
			return nil
		}
		sweeps++
		s.swept = sweep{}
	}
	return nil
}

// Each row says whether it may have the wrong cost. Both by the primary key.
const (
	sqlSweepEntries = `SELECT seq, EXISTS (SELECT 1 FROM json_each($3, '$') AS wrong WHERE instr(line_items, wrong.value) > 0)
	FROM till_journal WHERE seq > $1 AND seq < $4 ORDER BY seq LIMIT $2`
	sqlSweepOrders = `SELECT number, instr(sums, $3) > 0 AND EXISTS (SELECT 1 FROM orders AS o WHERE o.rowid = s.number AND o.seq >= $4)
	FROM sales_of_orders AS s WHERE number > $1 ORDER BY number LIMIT $2`
)

func (s *salesSet) sweepStep(tx *Tx, correction till.Entry) (done bool, err error) {
	reach, err := stock.ReachOf(stock.In(tx.outboxTx), correction)
	if err != nil {
		return false, err
	}
	var inLines []string
	for _, cost := range reach.Costs {
		inLines = append(inLines, `"cost":"`+cost.String()+`"`)
	}
	wrongCosts, _ := json.Marshal(inLines)                                    // texts always can be
	inSums, _ := json.Marshal("\t" + oneField(correction.Corrects.Of) + "\t") // likewise

	s.swept.entry = max(s.swept.entry, reach.From)
	seqs, entriesDone, err := tx.sweepWindow(sqlSweepEntries, &s.swept.entry, string(wrongCosts), correction.Seq)
	if err != nil {
		return false, err
	}
	numbers, ordersDone, err := tx.sweepWindow(sqlSweepOrders, &s.swept.order, strings.Trim(string(inSums), `"`), reach.From)
	if err != nil {
		return false, err
	}
	if err := s.sumAgain(tx, seqs, correction.Seq); err != nil {
		return false, err
	}
	return entriesDone && ordersDone, s.addOrders(tx, numbers)
}

// sweepWindow returns the next keys that a sweep's query marks, and moves the position past them.
func (tx *Tx) sweepWindow(query string, position *int64, wanted string, bound int64) (keys []int64, done bool, err error) {
	type row struct {
		key      int64
		isMarked bool
	}
	rows, err := db.Collect(tx.sql, query, []any{*position, sweepRows, wanted, bound}, func(scan func(...any) error, r *row) error {
		return scan(&r.key, &r.isMarked)
	})
	if err != nil {
		return nil, false, err
	}
	for _, r := range rows {
		if len(keys) == salesSetSize {
			return keys, false, nil
		}
		if r.isMarked {
			keys = append(keys, r.key)
		}
		*position = r.key
	}
	return keys, len(rows) < sweepRows, nil
}

// sumAgain adds the difference that the correction with a sequence number makes to some earlier entries.
func (s *salesSet) sumAgain(tx *Tx, seqs []int64, correction int64) error {
	if len(seqs) == 0 {
		return nil
	}
	entries, err := journal.EntriesWith(journal.In(tx.outboxTx), seqs)
	if err != nil {
		return err
	}
	entries = slices.DeleteFunc(entries, func(e till.Entry) bool { return e.Kind != till.Sale && e.Kind != till.Return })
	goods, err := tx.goodsOfEntries(entries)
	if err != nil {
		return err
	}
	before := placedSums{}
	err = tx.sql.ForAll(len(entries), func(i int) error {
		was, err := tx.withCorrectedCosts(entries[i], goods.articles[i], correction-1)
		if err != nil {
			return err
		}
		is, err := tx.withCorrectedCosts(entries[i], goods.articles[i], correction)
		if err != nil {
			return err
		}
		before.addEntry(was, goods.articles[i], goods.isRestocked(was))
		s.changes.addEntry(is, goods.articles[i], goods.isRestocked(is))
		return nil
	})
	for place, some := range before {
		for key, f := range some {
			s.changes.at(place).add(key, f.neg())
		}
	}
	return err
}

// correctReturns gives the set's returns the corrections before them. A return has copied the costs of its sale as booked.
func (s *salesSet) correctReturns(tx *Tx, goods entryGoods) error {
	return tx.sql.ForAll(len(s.entries), func(i int) (err error) {
		e := s.entries[i]
		if e.Kind == till.Return {
			s.entries[i], err = tx.withCorrectedCosts(e, goods.articles[i], e.Seq)
		}
		return err
	})
}

// withCorrectedCosts returns a copy of a sale or a return whose lines have the corrections up to a sequence number.
func (tx *Tx) withCorrectedCosts(e till.Entry, articles []string, upTo int64) (till.Entry, error) {
	costs, err := db.Map(tx.sql, articles, func(id string) (*money.Amount, error) {
		return stock.CorrectedCost(stock.In(tx.outboxTx), id, e.OrderID, upTo)
	})
	if err != nil {
		return e, err
	}
	e.Lines = slices.Clone(e.Lines)
	for i := range e.Lines {
		e.Lines[i].Cost = cmp.Or(costs[i], e.Lines[i].Cost)
	}
	return e, nil
}
