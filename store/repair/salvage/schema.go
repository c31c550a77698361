package salvage

import (
	"cmp"
	"context"
	"database/sql"
	"slices"
	"strings"

	"comanda/schema"
	"comanda/store/db"
	"comanda/store/repair/btree"
)

// comanda's own definitions come from its migrations, so damage to them costs nothing. Only an application's are taken from
// the damaged file.

const schemaTable = "sqlite_schema"

// object is a row of sqlite_schema.
type object struct {
	rowID             int64
	kind, name, table string
	root              uint32 // 0 for a trigger, a view and a virtual table
	sql               string // "" for the index of a constraint
}

// isImplicit reports whether SQLite makes the object by itself.
func (o object) isImplicit() bool { return strings.HasPrefix(o.name, "sqlite_") }

// schemaPlan is the objects of the new file.
type schemaPlan struct {
	own         []object          // as the migrations make them, with the root pages that they have in a new file
	application []object          // the others in the damaged file
	found       map[string]object // all that the damaged file still defines, by key
	damage      btree.Damage      // of its sqlite_schema
}

// key tells a trigger from a table of the same name.
func (o object) key() string { return o.kind + " " + o.name }

func (c *copier) readSchema(ctx context.Context) (*schemaPlan, error) {
	plan := &schemaPlan{found: map[string]object{}}
	var malformed int64
	damage, err := c.from.Walk(ctx, 1, true, func(row btree.Row) error {
		o, ok := parseObject(row)
		if ok {
			plan.found[o.key()] = o
		} else {
			malformed++
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	plan.damage = damage
	plan.damage.Rows += malformed
	c.BrokenPages += damage.Pages
	if !c.from.Header.IsValid && damage.Pages > 0 { // the header and the root of sqlite_schema share a page
		c.BrokenPages--
	}

	if err := c.findVersion(ctx, plan); err != nil {
		return nil, err
	}
	plan.own, err = ownObjects(ctx, c.steps)
	if err != nil {
		return nil, err
	}
	for _, o := range plan.found {
		isOwn := slices.ContainsFunc(plan.own, func(own object) bool { return own.key() == o.key() })
		if !isOwn && !o.isImplicit() {
			plan.application = append(plan.application, o)
		}
	}
	slices.SortFunc(plan.application, func(a, b object) int { return cmp.Compare(a.rowID, b.rowID) })
	return plan, nil
}

func parseObject(row btree.Row) (object, bool) {
	values, ok := row.Values()
	if !ok || len(values) != 5 || row.HasBlankSector() {
		return object{}, false
	}
	o := object{rowID: row.ID}
	o.kind, _ = values[0].(string)
	o.name, _ = values[1].(string)
	o.table, _ = values[2].(string)
	root, _ := values[3].(int64)
	o.root = uint32(root)
	o.sql, _ = values[4].(string)
	isKnownKind := slices.Contains([]string{"table", "index", "trigger", "view"}, o.kind)
	return o, isKnownKind && (o.isImplicit() || strings.HasPrefix(o.sql, "CREATE "))
}

// findVersion sets c.steps by the header, or else by the table schema_steps.
func (c *copier) findVersion(ctx context.Context, plan *schemaPlan) error {
	file := c.request.From
	header := c.from.Header
	if header.ApplicationID != 0 && header.ApplicationID != schema.ApplicationID {
		return db.Refuse("%s is a SQLite file of another program: give --db another path; nothing was touched", file)
	}
	var recorded int
	isMidUpgrade := false
	damage, err := c.from.Walk(ctx, plan.found["table schema_steps"].root, true, func(row btree.Row) error {
		recorded = max(recorded, int(row.ID))
		values, ok := row.Values()
		if ok && len(values) > 2 {
			checksum, _ := values[2].(string)
			isMidUpgrade = isMidUpgrade || db.IsPartlyApplied(checksum)
		}
		return nil
	})
	if err != nil {
		return err
	}
	version := header.UserVersion
	if version == 0 && damage.Pages == 0 {
		version = recorded
	}
	steps, err := c.opt.Steps()
	if err != nil {
		return err
	}
	switch {
	case version <= 0 || len(plan.found) == 0:
		return db.Refuse("too little of %s is left to repair it, or it is no file of comanda: restore a backup; nothing was touched", file)
	case version > len(steps):
		return db.Refuse("%s was written by a newer comanda (schema %d, this one knows %d): repair it with that one; nothing was touched", file, version, len(steps))
	case isMidUpgrade:
		return db.Refuse("the upgrade of %s was interrupted: restore the backup that was made before it, which lies beside the file; nothing was touched", file)
	}
	c.steps = steps[:version]
	return nil
}

const sqlObjects = `SELECT rowid, type, name, tbl_name, rootpage, coalesce(sql, '') FROM sqlite_schema ORDER BY rowid`

func ownObjects(ctx context.Context, steps []schema.Step) (all []object, err error) {
	err = db.InMemory(ctx, func(conn *sql.Conn) error {
		if _, err := conn.ExecContext(ctx, `PRAGMA auto_vacuum = INCREMENTAL`); err != nil { // it moves the root pages
			return err
		}
		if err := db.CreateSchema(ctx, conn, steps); err != nil {
			return err
		}
		var o object
		return each(ctx, conn, sqlObjects, nil, []any{&o.rowID, &o.kind, &o.name, &o.table, &o.root, &o.sql}, func() { all = append(all, o) })
	})
	return all, err
}

// createTables creates the tables with their indexes, so that a row which breaks a unique key is refused alone.
func (c *copier) createTables(ctx context.Context, plan *schemaPlan) error {
	for _, o := range plan.own {
		if o.root == 0 || o.isImplicit() {
			continue
		}
		text := o.sql
		if found := plan.found[o.key()]; o.kind == "table" && extends(ctx, found, o) {
			text = found.sql
		}
		if _, err := c.to.ExecContext(ctx, text); err != nil {
			return err
		}
		if o.kind == "table" {
			c.tables = append(c.tables, &table{name: o.name, isOwn: true})
		}
	}
	for _, o := range plan.application {
		if o.root == 0 {
			continue
		}
		created, err := c.createForApplication(ctx, o)
		if err != nil {
			return err
		}
		if created && o.kind == "table" {
			c.tables = append(c.tables, &table{name: o.name})
		}
	}
	for _, t := range c.tables {
		if err := t.describe(ctx, c.to, plan); err != nil {
			return err
		}
	}
	return nil
}

// extends reports whether an application has added columns to a table of comanda's.
func extends(ctx context.Context, found, own object) bool {
	if found.sql == "" || db.SameSQL(found.sql, own.sql) {
		return false
	}
	has := columnsDefinedBy(ctx, found)
	wanted := columnsDefinedBy(ctx, own)
	return len(wanted) > 0 && len(has) > len(wanted) && slices.Equal(has[:len(wanted)], wanted)
}

// columnsDefinedBy returns nil for a definition that SQLite refuses.
func columnsDefinedBy(ctx context.Context, o object) (names []string) {
	_ = db.InMemory(ctx, func(conn *sql.Conn) (err error) {
		if _, err := conn.ExecContext(ctx, o.sql); err != nil {
			return err
		}
		names, err = db.Texts(ctx, conn, `SELECT name FROM pragma_table_xinfo($1) ORDER BY cid`, o.name)
		return err
	})
	return names
}

// createForApplication reports a definition as lost that SQLite refuses. It is damaged, or needs the application's own
// collation or function.
func (c *copier) createForApplication(ctx context.Context, o object) (created bool, err error) {
	_, err = c.to.ExecContext(ctx, o.sql)
	if !db.Unprepared(err) {
		return err == nil, err
	}
	loss := c.schemaLoss()
	loss.Rows++
	loss.AddName(o.name)
	if o.kind == "table" {
		c.Losses[o.name] = &Loss{}
	}
	return false, nil
}

func (c *copier) schemaLoss() *Loss {
	loss := c.Of(schemaTable)
	loss.IsOwn = false
	return loss
}

// createTriggersAndViews keeps the order of the triggers, which is their firing order.
func (c *copier) createTriggersAndViews(ctx context.Context, plan *schemaPlan) error {
	for _, o := range plan.own {
		if o.root != 0 {
			continue
		}
		if _, err := c.to.ExecContext(ctx, o.sql); err != nil {
			return err
		}
	}
	for _, o := range plan.application {
		if o.root != 0 || o.kind == "table" {
			continue
		}
		if _, err := c.createForApplication(ctx, o); err != nil {
			return err
		}
	}
	return nil
}
