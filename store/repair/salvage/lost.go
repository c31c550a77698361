package salvage

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"comanda/store/db"
	"comanda/store/repair/btree"
)

// The indexes of the damaged file are not copied. They are witnesses of the rows that their table has lost.

const mostNames = 100

// AddName adds the key of a lost row, unless there are many already.
func (l *Loss) AddName(name string) {
	if len(l.Names) < mostNames && !slices.Contains(l.Names, name) {
		l.Names = append(l.Names, name)
	}
}

func (c *copier) countEntries(ctx context.Context, t *table) error {
	for _, x := range t.indexes {
		if x.root == 0 {
			continue
		}
		damage, err := c.from.Walk(ctx, x.root, false, func(btree.Row) error {
			x.entries++
			return nil
		})
		if err != nil {
			return err
		}
		x.isIntact = damage.Pages == 0
		c.BrokenPages += damage.Pages
	}
	return nil
}

// entry is a row's values in an index, by the names of the columns.
type entry map[string]any

// eachEntry visits the entries of an index that can be read.
func (c *copier) eachEntry(ctx context.Context, x *index, visit func(entry) error) error {
	_, err := c.from.Walk(ctx, x.root, false, func(row btree.Row) error {
		values, ok := row.Values()
		if !ok || len(values) != len(x.columns) || row.HasBlankSector() {
			return nil
		}
		e := make(entry, len(values))
		for i, value := range values {
			e[x.columns[i].name] = value
		}
		return visit(e)
	})
	return err
}

// eachLost visits those whose row is not in the new file.
func (c *copier) eachLost(ctx context.Context, t *table, x *index, visit func(entry) error) error {
	conditions := make([]string, len(t.key))
	for i, name := range t.key {
		conditions[i] = db.Quote(name) + ` = ?`
	}
	exists, err := c.to.PrepareContext(ctx, `SELECT EXISTS (SELECT 1 FROM `+db.Quote(t.name)+` WHERE `+strings.Join(conditions, " AND ")+`)`)
	if err != nil {
		return err
	}
	defer exists.Close()
	uncancelled := context.WithoutCancel(ctx) // as in copyTable
	return c.eachEntry(ctx, x, func(e entry) error {
		key := make([]any, len(t.key))
		for i, name := range t.key {
			key[i] = e[name]
		}
		var isThere bool
		if err := exists.QueryRowContext(uncancelled, key...).Scan(&isThere); err != nil {
			return err
		}
		if isThere {
			return nil
		}
		return visit(e)
	})
}

// countMissing asks the intact indexes about a table whose pages look whole. It is needed only if none has an entry for
// each copied row: a partial one still knows its own rows, and another table's page may have brought more rows than it hid.
func (c *copier) countMissing(ctx context.Context, t *table, copied int64) (most int64, err error) {
	agrees := func(x *index) bool { return x.isIntact && !x.partial && x.entries == copied }
	if slices.ContainsFunc(t.indexes, agrees) {
		return 0, nil
	}
	for _, x := range t.indexes {
		if !x.isIntact {
			continue
		}
		var missing int64
		err := c.eachLost(ctx, t, x, func(entry) error {
			missing++
			return nil
		})
		if err != nil {
			return 0, err
		}
		most = max(most, missing)
	}
	return most, nil
}

// nameLostRows asks the index that says most: an intact one of all rows, and a unique one before others.
func (c *copier) nameLostRows(ctx context.Context, t *table, loss *Loss) error {
	var best *index
	for _, x := range t.indexes {
		if x.root != 0 && (best == nil || x.worthAsWitness() > best.worthAsWitness()) {
			best = x
		}
	}
	if best == nil {
		return nil
	}
	var named int64
	err := c.eachLost(ctx, t, best, func(e entry) error {
		named++
		loss.AddName(t.nameOf(best, e))
		return nil
	})
	loss.Rows = max(loss.Rows, named)
	if err != nil {
		return err
	}
	if t.isOwn && t.name == "till_journal" {
		return c.nameLostReceipts(ctx, t, loss)
	}
	return nil
}

func (x *index) worthAsWitness() (worth int) {
	if !x.partial {
		worth += 4
	}
	if x.isIntact {
		worth += 2
	}
	if x.isUnique {
		worth++
	}
	return worth
}

// nameOf is a row's primary key, or for a table with rowids the values in the index. Blobs are left out, since some are the
// hashes of secrets.
func (t *table) nameOf(x *index, e entry) string {
	names := t.key
	if t.hasRowIDs {
		names = nil
		for _, c := range x.columns {
			if c.name != t.key[0] || !x.isUnique {
				names = append(names, c.name)
			}
		}
	}
	var parts []string
	for _, name := range names {
		switch value := e[name].(type) {
		case string, int64, float64:
			parts = append(parts, fmt.Sprint(value))
		}
	}
	if len(parts) == 0 {
		return fmt.Sprint(e[t.key[0]])
	}
	return strings.Join(parts, " ")
}
