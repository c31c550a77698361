package move

import (
	"context"
	"database/sql"
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"comanda/schema"
	"comanda/store/db"
)

var (
	// staying are the tables about one machine's processes and clock. Any other table of the schema moves.
	staying = []string{"processes", "deployments", "relays", "sessions", "approvals", "login_debts", "clock", "home", "comanda_app_db"}
	// machinery are a file's own tables. The sequence's value is set last.
	machinery = []string{"schema_steps", "sequence", "ticket_replaced"}
)

// table is a table of this program's schema.
type table struct {
	name    string
	columns []string // the key first
	keys    int      // how many columns the key has
	parents []string // tables that it refers to
	ddl     string   // SQLite's
	seeded  int64    // rows in a new database
}

const (
	sqlFileTables = `SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite_%' ORDER BY rowid`
	sqlColumns    = `SELECT name FROM pragma_table_info($1) ORDER BY pk = 0, pk, cid`
	sqlParents    = `SELECT "table" FROM pragma_foreign_key_list($1) WHERE "table" <> $1`
	sqlTable      = `SELECT sql, (SELECT max(pk) FROM pragma_table_info($1)) FROM sqlite_schema WHERE name = $1`
)

// schemaTables builds the schema in memory and returns the tables that move, each after those that it refers to.
func schemaTables(ctx context.Context) (all []table, err error) {
	steps, err := schema.Steps()
	if err != nil {
		return nil, err
	}
	pool, err := sql.Open(db.DriverName, ":memory:")
	if err != nil {
		return nil, err
	}
	model, err := connect(ctx, pool)
	if err != nil {
		return nil, err
	}
	defer model.close()
	if err := db.CreateSchema(ctx, model.Conn, steps); err != nil {
		return nil, err
	}
	names, err := model.texts(ctx, sqlFileTables)
	if err != nil {
		return nil, err
	}
	for _, name := range without(names, slices.Concat(staying, machinery)) {
		t := table{name: name}
		var parentsErr error
		t.columns, err = model.texts(ctx, sqlColumns, name)
		t.parents, parentsErr = model.texts(ctx, sqlParents, name)
		err = errors.Join(err, parentsErr, model.QueryRowContext(ctx, sqlTable, name).Scan(&t.ddl, &t.keys), model.scan(ctx, `SELECT count(*) FROM `+name, &t.seeded))
		if err != nil {
			return nil, err
		}
		all = append(all, t)
	}
	return parentsFirst(all)
}

// othersTables returns the names that are no tables of comanda's. PostgreSQL's steps name all but the machinery.
func othersTables(names []string) ([]string, error) {
	steps, err := schema.PostgresSteps()
	return slices.DeleteFunc(without(names, machinery), func(name string) bool {
		return name == "move_progress" || slices.ContainsFunc(steps, func(s schema.Step) bool { return strings.Contains(s.SQL, " TABLE "+name+" (") })
	}), err
}

func parentsFirst(rest []table) (sorted []table, err error) {
	for len(rest) > 0 {
		i := slices.IndexFunc(rest, func(t table) bool {
			return !slices.ContainsFunc(rest, func(other table) bool { return slices.Contains(t.parents, other.name) })
		})
		if i < 0 {
			return nil, errors.New("the schema's tables refer to each other in a circle")
		}
		sorted = append(sorted, rest[i])
		rest = slices.Delete(rest, i, i+1)
	}
	return sorted, nil
}

// fit compares t with its table on one side. Where PostgreSQL keeps a rowid, the rowid moves too, and is the key.
func (t *table) fit(ctx context.Context, s *side) error {
	rows, err := s.QueryContext(ctx, `SELECT * FROM `+t.name+` LIMIT 0`)
	if err != nil {
		return err
	}
	defer rows.Close()
	has, err := rows.Columns()
	if slices.Contains(has, "rowid") {
		t.columns, t.keys = append([]string{"rowid"}, t.columns...), 1
	}
	if added := without(has, t.columns); len(added) > 0 {
		return db.Refuse("%s has a column %s.%s that this comanda does not know: save and drop it first", s.name, t.name, added[0])
	}
	return err
}

func (t table) key() []string { return t.columns[:t.keys] }

// into is the table with its columns, as INSERT and COPY name them.
func (t table) into() string { return t.name + ` (` + list(t.columns, "") + `)` }

// rowsAfter is the query for the rows after a key, or for all. Both databases sort texts by their bytes.
func (t table) rowsAfter(key []any) string {
	where := ""
	if key != nil {
		where = ` WHERE (` + list(t.key(), "") + `) > (` + binds(t.keys) + `)`
	}
	return `SELECT ` + list(t.columns, "") + ` FROM ` + t.name + where + ` ORDER BY ` + list(t.key(), "")
}

var checkBegins = regexp.MustCompile(`(?:CONSTRAINT\s+(\w+)\s+)?CHECK\s*\(`)

// brokenRule is an expression that names the first CHECK that a row breaks, or is NULL. SQLite's own check names no row.
func (t table) brokenRule() string {
	cases := `CASE WHEN 0 THEN NULL`
	for _, at := range checkBegins.FindAllStringSubmatchIndex(t.ddl, -1) {
		end := at[1]
		for depth, quoted := 1, false; depth > 0; end++ {
			switch c := t.ddl[end]; {
			case c == '\'':
				quoted = !quoted
			case c == '(' && !quoted:
				depth++
			case c == ')' && !quoted:
				depth--
			}
		}
		cases += ` WHEN NOT (` + t.ddl[at[1]:end] + ` THEN '` + string(checkBegins.ExpandString(nil, "$1", t.ddl, at)) + `'`
	}
	return cases + ` END`
}

func list(columns []string, suffix string) string {
	return `"` + strings.Join(columns, `"`+suffix+`, "`) + `"` + suffix
}

func binds(n int) string {
	all := make([]string, n)
	for i := range all {
		all[i] = "$" + strconv.Itoa(i+1)
	}
	return strings.Join(all, ", ")
}

func without(all, some []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(name string) bool { return slices.Contains(some, name) })
}
