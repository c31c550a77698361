package stock

import (
	"cmp"
	"errors"
	"slices"

	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/db"
)

// The values of stock_differences.kind.
const (
	ofLoss       = "lost"
	ofCount      = "counted"
	ofFirstCount = "first_count"
)

const (
	differenceTable    = `stock_differences (move, concerns, origin, article, kind, change, cost, cost_seq, currency, at) `
	sqlBeginDifference = `INSERT INTO ` + differenceTable + `VALUES ($2, $2, $2, $1, $3, $4, $5, ` + costSeqAt + `, $6, $7)`

	// These two copy a movement's own row, by the primary key. An opening stock and a delivery have none, and so get none.
	sqlAddToDifference = `INSERT INTO ` + differenceTable + `SELECT CAST($1 AS BIGINT), CAST($2 AS BIGINT), origin, article, kind, $3, cost, cost_seq, currency, at
	FROM stock_differences WHERE move = $4 AND concerns = $4`
	sqlSetOff = `INSERT INTO ` + differenceTable + `SELECT CAST($4 AS BIGINT), move, origin, article, kind, $5, cost, cost_seq, currency, at
	FROM stock_differences WHERE move = (` + sqlNextCount + `) AND concerns = move`

	// The first count of the article $1 after the sequence number $2 that includes what happened at $3. It has taken up any
	// error of the level, so later counts have none of it. By stock_moves_sku.
	sqlNextCount = `SELECT c.seq FROM stock_moves AS c WHERE c.sku = $1 AND c.seq > $2 AND c.cause_seq >= $3
	AND c.kind = 'counted' AND c.order_id = '' AND c.adds_to = 0 AND c.corrects = 0 ORDER BY c.seq LIMIT 1`

	sqlHasDifference = `SELECT 1 FROM stock_differences WHERE move = $1 AND concerns = $1`
)

// beginDifference records a loss or a count with the article's present cost. A count that fits gets its row too, since a
// ticket or a correction may still change it.
func (tx *Tx) beginDifference(s shelf, m till.Move, kind string) error {
	return tx.sql.Do(sqlBeginDifference, s.id, m.Seq, kind, m.Change.String(), textOf(s.Cost), string(s.Currency), m.At)
}

// joinDifference makes a count a part of an earlier one's difference.
func (tx *Tx) joinDifference(m till.Move, earlier int64) error {
	return tx.sql.Do(sqlAddToDifference, m.Seq, m.Seq, m.Change.String(), earlier)
}

// amendDifference has the movement by add a change to the difference of the movement of.
func (tx *Tx) amendDifference(by, of int64, change money.Amount) error {
	return tx.sql.Do(sqlAddToDifference, by, of, change.Short().String(), of)
}

// setOff takes the goods of a ticket that was waiting out of the difference of the count that has missed them.
func (tx *Tx) setOff(s shelf, m till.Move, cause int64) error {
	return tx.sql.Do(sqlSetOff, s.id, cause, cause, m.Seq, m.Change.String())
}

// StockDifference is what a loss has written off, or by how much a count has differed from the level.
type StockDifference struct {
	Seq       int64 // of the loss, or of the count's first part
	ArticleID string
	Kind      till.MoveKind // till.Lost or till.Counted
	Change    money.Amount  // of the level; never 0
	Cost      *money.Amount // of one unit at that moment, without tax and as last corrected; nil is none
	Currency  till.Currency
	At        int64
}

// By stock_differences_at and cost_corrections_of.
const sqlDifferences = `SELECT origin, article, kind, change, currency, at, coalesce((SELECT k.cost FROM cost_corrections AS k
	WHERE k.article = d.article AND k.cost_seq = d.cost_seq AND d.cost <> '' ORDER BY k.seq DESC LIMIT 1), d.cost)
	FROM stock_differences AS d WHERE at >= $1 AND at < $2 AND change <> '0'`

// differenceRow is a row of stock_differences.
type differenceRow struct {
	StockDifference
	kind string
}

func scanDifference(scan func(...any) error, d *differenceRow) error {
	var change, cost string
	if err := scan(&d.Seq, &d.ArticleID, &d.kind, &change, (*string)(&d.Currency), &d.At, &cost); err != nil {
		return err
	}
	d.Kind = till.Counted
	if d.kind == ofLoss {
		d.Kind = till.Lost
	}
	var faults [2]error
	d.Change, faults[0] = money.Parse(change)
	d.Cost, faults[1] = optional(cost)
	return errors.Join(faults[:]...)
}

// StockDifferences lists those from one time up to another, in Unix milliseconds, newest first. What an article's first count
// finds beyond the level is its opening stock, and is left out.
func (tx *Tx) StockDifferences(from, to int64) ([]StockDifference, error) {
	rows, err := db.Collect(tx.sql, sqlDifferences, []any{from, to}, scanDifference)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(rows, func(a, b differenceRow) int { return cmp.Compare(b.Seq, a.Seq) })
	var all []StockDifference
	var change money.Amount
	for i, row := range rows {
		change = change.Add(row.Change)
		hasMoreRows := i+1 < len(rows) && rows[i+1].Seq == row.Seq
		if hasMoreRows {
			continue
		}
		isOpeningStock := row.kind == ofFirstCount && change.Sign() > 0
		if !change.IsZero() && !isOpeningStock {
			row.Change = change.Short()
			all = append(all, row.StockDifference)
		}
		change = money.Amount{}
	}
	return all, nil
}

// By the primary key.
const sqlMovesWith = selectMoves + ` WHERE seq IN (SELECT value FROM json_each($1))`

// StockMovesWith returns the movements with some sequence numbers, in no order.
func (tx *Tx) StockMovesWith(seqs []int64) ([]till.Move, error) {
	return db.Collect(tx.sql, sqlMovesWith, []any{db.IDList(seqs)}, scanMove)
}
