package salvage

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"strings"

	"comanda/store/db"
	"comanda/store/repair/btree"
)

// tableCopy is the copying of one table.
type tableCopy struct {
	*copier
	table   *table
	inserts map[int]*sql.Stmt // by the number of values
	seqs    []int             // the positions of the columns with sequence numbers

	copied, refused, suspect int64
}

// guardTables are copied with their CHECKs on, since such a row is another table's there, and would open a guard or stop a start.
var guardTables = strings.Fields(`accounts tokens targets relay_state credit_limits credit_book shop retention home`)

func (c *copier) copyTable(ctx context.Context, t *table) error {
	if t.isEmpty {
		return nil
	}
	isChecked := t.isOwn && slices.Contains(guardTables, t.name)
	if _, err := c.exec(ctx, fmt.Sprintf(`PRAGMA ignore_check_constraints = %t`, !isChecked)); err != nil {
		return err
	}
	tc := tableCopy{copier: c, table: t, inserts: map[int]*sql.Stmt{}}
	defer func() {
		for _, insert := range tc.inserts {
			_ = insert.Close() // each has reported its errors
		}
	}()
	for i, column := range t.columns {
		if t.isOwn && (column.name == "seq" || strings.HasSuffix(column.name, "_seq")) {
			tc.seqs = append(tc.seqs, i)
		}
	}
	// A statement that can be cancelled costs a goroutine. The walk heeds ctx at each page.
	uncancelled := context.WithoutCancel(ctx)
	damage, err := c.from.Walk(ctx, t.root, t.hasRowIDs, func(row btree.Row) error { return tc.copyRow(uncancelled, row) })
	if err != nil {
		return err
	}
	if t.root != 0 {
		c.BrokenPages += damage.Pages
	}
	if err := c.countEntries(ctx, t); err != nil {
		return err
	}
	loss := tc.loss(damage)
	if loss.Rows == 0 && loss.Exact {
		loss.Rows, err = c.countMissing(ctx, t, tc.copied)
		if err != nil {
			return err
		}
		loss.Exact = loss.Rows == 0
	}
	if loss.Rows == 0 && loss.Exact && loss.Suspect == 0 {
		return nil
	}
	c.Losses[t.name] = loss
	return c.nameLostRows(ctx, t, loss)
}

func (tc *tableCopy) copyRow(ctx context.Context, row btree.Row) error {
	values, ok := row.Values()
	if !ok || len(values) > len(tc.table.columns) {
		tc.refused++
		return nil
	}
	isBlanked := tc.table.isBlanked(row, values)
	if isBlanked && tc.table.isOwn { // an application judges its own rows
		tc.BrokenPages++
		tc.refused++
		return nil
	}
	insert := tc.inserts[len(values)]
	if insert == nil {
		var err error
		insert, err = tc.to.PrepareContext(ctx, tc.table.insertText(len(values)))
		if err != nil {
			return err
		}
		tc.inserts[len(values)] = insert
	}
	_, err := insert.ExecContext(ctx, tc.table.insertArgs(row.ID, values)...)
	if db.AgainstRules(err) { // a wrong type, a NULL, or a key that another row has
		tc.refused++
		return nil
	}
	if err != nil {
		return err
	}
	tc.copied++
	if isBlanked {
		tc.suspect++
	}
	tc.noteSeqs(row.ID, values)
	return nil
}

// noteSeqs passes over a number that no shop reaches, so that a flipped bit does not use up the sequence.
func (tc *tableCopy) noteSeqs(rowID int64, values []any) {
	const implausible = 1 << 48
	for _, i := range tc.seqs {
		if i >= len(values) {
			break
		}
		seq, _ := values[i].(int64)
		if tc.table.columns[i].isRowID {
			seq = rowID
		}
		if seq < implausible {
			tc.lastSeq = max(tc.lastSeq, seq)
		}
	}
}

// loss counts the lost rows. An intact index of all rows tells how many there were. It counts against a table that looks whole
// too, since a disk that has dropped a write leaves a valid page with fewer rows.
func (tc *tableCopy) loss(damage btree.Damage) *Loss {
	loss := &Loss{IsOwn: tc.table.isOwn, Rows: damage.Rows + tc.refused, Exact: len(damage.Gaps) == 0, Suspect: tc.suspect}
	for _, x := range tc.table.indexes {
		missing := x.entries - tc.copied
		if x.isIntact && !x.partial && missing >= loss.Rows {
			loss.Rows = missing
			loss.Exact = true
		}
	}
	return loss
}
