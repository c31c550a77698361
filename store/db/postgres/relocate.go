package postgres

import (
	"context"
	"database/sql/driver"
	"fmt"
	"slices"
	"strings"

	"comanda/schema"
)

// SameDatabase reports whether two URLs differ in nothing but their schema and their parameters.
func SameDatabase(one, other string) bool {
	a, _, _ := strings.Cut(Redact(one), "?")
	b, _, _ := strings.Cut(Redact(other), "?")
	return IsURL(one) && IsURL(other) && a == b
}

const (
	// These functions have their schema's name in a setting.
	sqlBound = `SELECT pg_get_functiondef(oid) FROM pg_proc WHERE proconfig IS NOT NULL AND pronamespace = ` + ourSchema
	// The roles with rights on the schema's tables or their columns.
	sqlGrantees = `SELECT DISTINCT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END
	FROM pg_class AS c JOIN pg_attribute ON attrelid = c.oid, aclexplode(nullif(relacl || attacl, '{}')) WHERE relnamespace = ` + ourSchema
)

// Relocate moves comanda's objects to a new schema of the same database, in one transaction and without copying a row.
// Other programs' objects stay. With onlyCheck it rolls back.
func Relocate(ctx context.Context, from, to string, steps []schema.Step, onlyCheck bool) error {
	old, err := parseAddress(from)
	if err != nil {
		return err
	}
	target, err := parseAddress(to)
	if err != nil {
		return err
	}
	if target.schema == "" {
		return refuse("name the new schema in --to, as in ?search_path=comanda")
	}
	c := &Conn{address: old, settings: everySession + "; " + durableCommits + `; SET statement_timeout = 0; SET lock_timeout = '5s'`}
	defer c.Close()
	if err = c.connect(ctx); err == nil {
		err = relocate(ctx, c, target, steps)
	}
	if err == nil && !onlyCheck {
		_, err = c.script(ctx, `COMMIT`)
	}
	switch code := sqlState(err); {
	case slices.Contains(heldByAnother, code):
		return refuse("nothing was moved, because another client uses comanda's tables: stop the programs that add tickets, and let a pg_dump end")
	case code == "42501":
		return refuse("nothing was moved (%v): use the role that owns comanda's tables, and let it own the database or the new schema", err)
	}
	return err
}

func relocate(ctx context.Context, c *Conn, target address, steps []schema.Step) error {
	r, err := c.script(ctx, `BEGIN; `+sqlLockAnySchema+`; SELECT current_schema()`)
	if err != nil {
		return err
	}
	from, to := quoteName(r.text(0)), quoteName(target.schema)
	if r, err = c.script(ctx, `SET LOCAL search_path = `+to+`; `+sqlInventory); err != nil {
		return err
	}
	if r.number(1) > 0 {
		return refuse("%s is not empty, and a move neither merges nor overwrites: give --to a new ?search_path=NAME", target)
	}
	if r.text(0) == "" {
		if _, err = c.script(ctx, `CREATE SCHEMA `+to); err != nil {
			return err
		}
	}
	script, err := planRelocation(ctx, c, steps, from, to)
	if err == nil {
		r, err = c.script(ctx, script+sqlGrantees)
	}
	if err != nil {
		return err
	}
	// Without this view a start with the old address would open a new, empty shop.
	script = fmt.Sprintf(`CREATE VIEW %s.move_progress AS SELECT '%s'::text AS sentence;`, from,
		strings.ReplaceAll("the shop is now in "+target.String(), "'", "''"))
	for _, role := range r.rows {
		script += fmt.Sprintf(`GRANT USAGE ON SCHEMA %s TO %s;`, to, role[0])
	}
	_, err = c.script(ctx, script)
	return err
}

// planRelocation learns which objects are comanda's by making them in the new schema and undoing that. Their names alone
// would not do, since an application may have a function min or hex of its own.
func planRelocation(ctx context.Context, c *Conn, steps []schema.Step, from, to string) (script string, err error) {
	before, err := c.Send(ctx, Statement{Text: `DROP VIEW IF EXISTS move_progress`}, Statement{Text: sqlParts}, Statement{Text: sqlBound}, Statement{Text: `SAVEPOINT trial`})
	if err != nil {
		return "", err
	}
	if err := applyAll(ctx, c, steps, true); err != nil {
		return "", err
	}
	all, err := c.Send(ctx, Statement{Text: sqlParts}, Statement{Text: sqlBound}, Statement{Text: `ROLLBACK TO trial`})
	if err != nil {
		return "", err
	}
	for _, part := range all[0].without(before[1]) {
		kind, name, _ := strings.Cut(fmt.Sprint(part[0]), " ")
		script += fmt.Sprintf("ALTER %s %s.%s SET SCHEMA %s;\n", kind, from, name, to)
	}
	for _, definition := range all[1].without(before[2]) {
		script += fmt.Sprintf("%s;\n", definition[0])
	}
	return script, nil
}

func (r Result) without(other Result) [][]driver.Value {
	return slices.DeleteFunc(r.rows, func(row []driver.Value) bool {
		return slices.ContainsFunc(other.rows, func(was []driver.Value) bool { return slices.Equal(row, was) })
	})
}
