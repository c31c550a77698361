package salvage

import (
	"context"
	"slices"
	"strings"

	"comanda/store/db"
)

// An application's virtual table, such as a full-text index, keeps its data in shadow tables, which are copied like any other.

var shadowSuffixes = strings.Fields(`_config _content _data _docsize _idx _node _parent _rowid _segdir _segments _stat`)

const sqlDeclareVirtualTable = `PRAGMA writable_schema = ON; INSERT INTO sqlite_schema VALUES ('table', $1, $1, 0, $2); PRAGMA writable_schema = RESET`

// createVirtualTables only declares one whose data is whole, as sqlite3's .dump does.
func (c *copier) createVirtualTables(ctx context.Context, plan *schemaPlan) error {
	for _, o := range plan.application {
		if o.kind != "table" || o.root != 0 {
			continue
		}
		shadows := c.shadowsOf(o)
		var err error
		if c.Lost(schemaTable) || slices.ContainsFunc(shadows, func(name string) bool { return c.Losses[name] != nil }) {
			err = c.createEmpty(ctx, plan, o, shadows)
		} else {
			_, err = c.to.ExecContext(ctx, sqlDeclareVirtualTable, o.name, o.sql)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *copier) shadowsOf(virtual object) (names []string) {
	for _, t := range c.tables {
		suffix, hasPrefix := strings.CutPrefix(t.name, virtual.name)
		if !t.isOwn && hasPrefix && slices.Contains(shadowSuffixes, suffix) {
			names = append(names, t.name)
		}
	}
	return names
}

// createEmpty keeps the remaining data under other names. With a hole in it, every check of the file would fail.
func (c *copier) createEmpty(ctx context.Context, plan *schemaPlan, virtual object, shadows []string) error {
	for _, name := range shadows {
		aside := "damaged_" + name
		for plan.found["table "+aside].name != "" { // from an earlier repair
			aside = "damaged_" + aside
		}
		if _, err := c.to.ExecContext(ctx, `ALTER TABLE `+db.Quote(name)+` RENAME TO `+db.Quote(aside)); err != nil {
			return err
		}
	}
	c.Losses[virtual.name] = &Loss{Emptied: true}
	_, err := c.createForApplication(ctx, virtual)
	return err
}
