package salvage

import (
	"context"
	"database/sql"
	"slices"
	"strings"

	"comanda/store/db"
)

// tree is a table or an index, with the place of its b-tree in the damaged file.
type tree struct {
	root      uint32 // 0 if that is not known
	hasRowIDs bool
	columns   []column // in the order of a stored record
}

type column struct {
	name      string // "" for an expression
	declared  string // its type
	notNull   bool
	required  bool // a record can't end before it
	isRowID   bool // it is the rowid, or a table's INTEGER PRIMARY KEY, which is stored as NULL
	generated bool
}

type table struct {
	tree
	name    string
	isOwn   bool
	isEmpty bool     // its root is not known, and it had no rows
	key     []string // the columns that identify a row
	indexes []*index
}

type index struct {
	tree
	name              string
	isUnique, partial bool

	isIntact bool // this and entries are known after countEntries
	entries  int64
}

func (t tree) position(name string) int {
	return slices.IndexFunc(t.columns, func(c column) bool { return c.name == name })
}

const (
	sqlHasRowIDs    = `SELECT NOT wr FROM pragma_table_list($1) WHERE schema = 'main'`
	sqlColumns      = `SELECT name, upper(type), "notnull", "notnull" AND dflt_value IS NULL, pk > 0, hidden FROM pragma_table_xinfo($1) ORDER BY cid`
	sqlIndexes      = `SELECT name, "unique", partial, origin = 'pk' FROM pragma_index_list($1) ORDER BY seq DESC`
	sqlIndexColumns = `SELECT cid FROM pragma_index_xinfo($1) ORDER BY seqno`

	virtualColumn = 2 // as the pragma's column hidden has it; it is not stored
	rowIDInIndex  = -1
)

// describe asks the new file how the table and its indexes are stored, and takes their roots from the damaged one.
func (t *table) describe(ctx context.Context, conn *sql.Conn, plan *schemaPlan) error {
	t.root = plan.found["table "+t.name].root
	if err := conn.QueryRowContext(ctx, sqlHasRowIDs, t.name).Scan(&t.hasRowIDs); err != nil {
		return err
	}
	var declared []column
	var c column
	var isKey bool
	var hidden int
	err := each(ctx, conn, sqlColumns, []any{t.name}, []any{&c.name, &c.declared, &c.notNull, &c.required, &isKey, &hidden}, func() {
		c.generated = hidden != 0
		declared = append(declared, c)
		if hidden != virtualColumn {
			t.columns = append(t.columns, c)
		}
		if isKey {
			t.key = append(t.key, c.name)
		}
	})
	if err != nil {
		return err
	}

	var primary *index
	var x index
	var isPrimary bool
	err = each(ctx, conn, sqlIndexes, []any{t.name}, []any{&x.name, &x.isUnique, &x.partial, &isPrimary}, func() {
		one := x
		one.root = plan.found["index "+x.name].root
		t.indexes = append(t.indexes, &one)
		if isPrimary {
			primary = &one
		}
	})
	if err != nil {
		return err
	}
	for _, x := range t.indexes {
		if err := x.describe(ctx, conn, declared, rowIDName(declared)); err != nil {
			return err
		}
	}

	if !t.hasRowIDs { // the table is its own primary index
		t.columns = primary.columns
		t.indexes = slices.DeleteFunc(t.indexes, func(x *index) bool { return x == primary })
		return nil
	}
	if len(t.key) == 1 && primary == nil {
		t.columns[t.position(t.key[0])].isRowID = true
	}
	t.key = []string{rowIDName(declared)}
	return nil
}

// rowIDName is a name of the rowid that no column has taken.
func rowIDName(columns []column) string {
	for _, name := range []string{"rowid", "_rowid_"} {
		if !slices.ContainsFunc(columns, func(c column) bool { return strings.EqualFold(c.name, name) }) {
			return name
		}
	}
	return "oid"
}

func (x *index) describe(ctx context.Context, conn *sql.Conn, ofTable []column, rowID string) error {
	var number int
	return each(ctx, conn, sqlIndexColumns, []any{x.name}, []any{&number}, func() {
		var c column // an expression
		if number == rowIDInIndex {
			c = column{name: rowID, declared: "INTEGER", notNull: true}
		} else if number >= 0 {
			c = ofTable[number]
		}
		x.columns = append(x.columns, c)
	})
}

// insertText is the statement for a record of n values. A shorter one was written before the last columns were added, and
// gets their defaults. Its arguments are those of insertArgs.
func (t *table) insertText(n int) string {
	var names []string
	if t.hasRowIDs {
		names = append(names, t.key[0])
	}
	for i, c := range t.columns[:n] {
		if t.isInserted(i) {
			names = append(names, db.Quote(c.name))
		}
	}
	// OR ABORT overrules an application's ON CONFLICT REPLACE, which would drop a row in silence.
	return `INSERT OR ABORT INTO ` + db.Quote(t.name) + ` (` + strings.Join(names, ", ") + `) VALUES (?` + strings.Repeat(", ?", len(names)-1) + `)`
}

func (t *table) insertArgs(rowID int64, values []any) []any {
	args := make([]any, 0, 1+len(values))
	if t.hasRowIDs {
		args = append(args, rowID)
	}
	for i, value := range values {
		if t.isInserted(i) {
			args = append(args, value)
		}
	}
	return args
}

func (t *table) isInserted(position int) bool {
	return !t.columns[position].isRowID && !t.columns[position].generated
}
