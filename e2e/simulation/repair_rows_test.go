//go:build integration

package simulation

import (
	"database/sql"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	_ "modernc.org/sqlite" // the judge reads a stopped box's file by itself
)

// page is one of a file's pages.
type page struct {
	number int64
	table  string
	tree   string // the table, or one of its indexes
}

// contents is the pages and rows of a stopped box's file.
type contents struct {
	pageSize int64
	pages    []page
	rows     map[string][]row // by table
}

type row struct {
	text    string
	orderID string // "" if it is about no order
}

var (
	// Counters, schedules, and the reports that are written later. The judge compares them through the views.
	derivedTable = regexp.MustCompile(`^(sqlite_|index_|sales_|customer_trigrams$|till_exceptions$|sequence$|questions$|rechecks$|ticket_counts$|delivery_counts$)`)
	// The columns of old rows that a repair changes.
	rewrittenColumns = []string{"outbox.detail", "outbox.cause", "outbox.cause_args", "customers.indexed_as", "losses.accepted", "sources.pull_at", "returns.parked",
		"home.inode", "home.born_at"} // the repaired file is a new one
)

// readContents needs a file without a -wal.
func (b *box) readContents() contents {
	db, err := sql.Open("sqlite", "file:"+b.path("comanda.db")+"?mode=ro&immutable=1")
	check(err)
	defer db.Close()
	c := contents{rows: map[string][]row{}}
	check(db.QueryRow(`PRAGMA page_size`).Scan(&c.pageSize))
	c.pages = collect(db, `SELECT d.pageno, s.tbl_name, d.name FROM dbstat AS d JOIN sqlite_schema AS s ON s.name = d.name ORDER BY d.pageno`,
		func(p *page) []any { return []any{&p.number, &p.table, &p.tree} })
	text := func(s *string) []any { return []any{s} }
	for _, table := range slices.DeleteFunc(collect(db, `SELECT name FROM sqlite_schema WHERE type = 'table'`, text), derivedTable.MatchString) {
		columns := collect(db, `SELECT name FROM pragma_table_info('`+table+`')`, text)
		var quoted []string
		for _, column := range columns {
			if !slices.Contains(rewrittenColumns, table+"."+column) {
				quoted = append(quoted, `quote("`+column+`")`)
			}
		}
		whole := strings.Join(quoted, ` || ' ' || `)
		if table == "outbox" { // an epoch has the unfinished tickets looked up anew
			whole = `CASE WHEN status IN ('done', 'discarded') THEN ` + whole + ` ELSE json_array(id, aggregate_id, effect_type, idempotency_key, payload, wire_key) END`
		}
		query := fmt.Sprintf(`SELECT %s, coalesce(%s, '') FROM "%s" AS r`, whole, orderOfRow(columns), table)
		c.rows[table] = collect(db, query, func(r *row) []any { return []any{&r.text, &r.orderID} })
	}
	return c
}

// orderOfRow is an expression for the order that a row r with these columns is about.
func orderOfRow(columns []string) string {
	switch {
	case slices.Contains(columns, "order_id"):
		return "order_id"
	case slices.Contains(columns, "aggregate_id"):
		return "aggregate_id"
	case slices.Contains(columns, "ticket_id"):
		return "(SELECT aggregate_id FROM outbox WHERE id = r.ticket_id)"
	}
	return "NULL"
}

func collect[T any](db *sql.DB, query string, fields func(*T) []any) (all []T) {
	rows, err := db.Query(query)
	check(err)
	defer rows.Close()
	for rows.Next() {
		var one T
		check(rows.Scan(fields(&one)...))
		all = append(all, one)
	}
	check(rows.Err())
	return all
}

// missingIn lists the rows of a table that another file lacks, or has in another form.
func (c contents) missingIn(other contents, table string) []row {
	kept := map[string]bool{}
	for _, r := range other.rows[table] {
		kept[r.text] = true
	}
	return those(c.rows[table], func(r row) bool { return !kept[r.text] })
}

func (b *box) blank(p page, size int64) {
	file, err := os.OpenFile(b.path("comanda.db"), os.O_WRONLY, 0)
	check(err)
	_, err = file.WriteAt(make([]byte, size), (p.number-1)*size)
	check(err)
	check(file.Close())
}
