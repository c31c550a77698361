package postgres

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"comanda/schema"
)

// SQLObjects names the schema's objects as Objects does. It leaves out an invalid index, a trigger that is switched off,
// and an unlogged table, which a crash would empty.
const SQLObjects = `WITH t AS (SELECT oid, relname, relkind FROM pg_class WHERE relnamespace = ` + ourSchema + ` AND relpersistence = 'p')
	SELECT CASE relkind WHEN 'v' THEN 'view ' ELSE 'table ' END || relname FROM t WHERE relkind IN ('r', 'v')
	UNION ALL SELECT 'index ' || relname FROM t JOIN pg_index ON indexrelid = t.oid WHERE indisvalid
	UNION ALL SELECT 'trigger ' || tgname FROM t JOIN pg_trigger ON tgrelid = t.oid WHERE tgenabled IN ('O', 'A') AND NOT tgisinternal
	UNION ALL SELECT 'constraint ' || conname FROM t JOIN pg_constraint ON conrelid = t.oid
	UNION ALL SELECT 'key ' || row_number() OVER (PARTITION BY relname) || ' of ' || relname FROM t JOIN pg_constraint ON conrelid = t.oid WHERE contype IN ('p', 'u')
	UNION ALL SELECT 'function ' || proname FROM pg_proc WHERE prokind = 'f' AND pronamespace = ` + ourSchema

// Objects names the objects that the steps make, such as "index outbox_pending". Unique keys mostly have no name, and are
// counted. It reads the steps' text, since a role may have no right to apply them a second time.
func Objects(steps []schema.Step) (all []string) {
	const skipped = `--.*|CREATE UNLOGGED TABLE (?s:.*?)\);\n`
	clause := regexp.MustCompile(skipped + `|\b(CREATE|ALTER|DROP) (?:OR REPLACE |UNIQUE |CONSTRAINT )?(TABLE|VIEW|INDEX|TRIGGER|FUNCTION|CONSTRAINT) (\w+)|\bCONSTRAINT (\w+)|\b(PRIMARY KEY|UNIQUE)\b`)
	table, keys := "", map[string]int{}
	for _, step := range steps {
		for _, m := range clause.FindAllStringSubmatch(step.SQL, -1) {
			if m[2] == "TABLE" {
				table = m[3]
			}
			switch verb, object, constraint, key := m[1], strings.ToLower(m[2])+" "+m[3], m[4], m[5]; {
			case verb == "CREATE":
				all = append(all, object)
			case verb == "DROP" && object == "constraint "+table+"_pkey": // the name that the server gives a primary key
				last := fmt.Sprintf("key %d of %s", keys[table], table)
				all = slices.DeleteFunc(all, func(o string) bool { return o == last })
				keys[table]--
			case verb == "DROP":
				all = slices.DeleteFunc(all, func(o string) bool { return o == object || (m[2] == "TABLE" && partOf(table, o)) })
			case constraint != "":
				all = append(all, "constraint "+constraint)
			case key != "":
				keys[table]++
				all = append(all, fmt.Sprintf("key %d of %s", keys[table], table))
			}
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// partOf reports whether an object goes with a table. The steps begin its name with the table's.
func partOf(table, object string) bool {
	kind, name, _ := strings.Cut(object, " ")
	return strings.HasSuffix(name, " of "+table) || (strings.HasPrefix(name, table+"_") && slices.Contains([]string{"index", "trigger", "constraint"}, kind))
}
