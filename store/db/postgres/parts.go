package postgres

import (
	"context"
	"fmt"
)

// withParts has the current schema's parts: its tables, views, routines and operators. Indexes, triggers and sequences follow
// their tables. A part is named as DROP and ALTER do, such as "TABLE outbox".
const withParts = `WITH RECURSIVE parts (classid, objid, part) AS (
	SELECT tableoid, oid, CASE relkind WHEN 'v' THEN 'VIEW ' ELSE 'TABLE ' END || oid::regclass::text FROM pg_class
		WHERE relkind IN ('r', 'v') AND relnamespace = ` + ourSchema + `
	UNION ALL SELECT tableoid, oid, format('ROUTINE %I(%s)', proname, oidvectortypes(proargtypes)) FROM pg_proc WHERE pronamespace = ` + ourSchema + `
	UNION ALL SELECT tableoid, oid, format('OPERATOR %s (%s, %s)', oprname, CASE oprleft WHEN 0 THEN 'NONE' ELSE oprleft::regtype::text END, oprright::regtype)
		FROM pg_operator WHERE oprnamespace = ` + ourSchema + `)`

const sqlParts = withParts + ` SELECT part FROM parts`

// texts returns the first column of a query.
func (c *Conn) texts(ctx context.Context, query string, args ...any) (all []string, err error) {
	r, err := c.one(ctx, query, args...)
	for _, row := range r.rows {
		all = append(all, fmt.Sprint(row[0]))
	}
	return all, err
}
