package db

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// Collect returns the rows of the answer as scanned by row.
func Collect[T any](tx *Tx, text string, args []any, row func(scan func(...any) error, into *T) error) ([]T, error) {
	all := []T{}
	err := tx.Each(text, args, func(scan func(...any) error) error {
		var one T
		if err := row(scan, &one); err != nil {
			return err
		}
		all = append(all, one)
		return nil
	})
	return all, err
}

// First returns the first row of the answer, if there is one.
func First[T any](tx *Tx, text string, args []any, row func(scan func(...any) error, into *T) error) (T, bool, error) {
	all, err := Collect(tx, text, args, row)
	if err != nil || len(all) == 0 {
		var none T
		return none, false, err
	}
	return all[0], true, nil
}

// ScanID reads a row that is one integer.
func ScanID(scan func(...any) error, id *int64) error { return scan(id) }

// ScanText reads a row that is one text.
func ScanText(scan func(...any) error, text *string) error { return scan(text) }

// IDList is ids as a JSON array, for json_each.
func IDList(ids []int64) string {
	b := []byte{'['}
	for i, id := range ids {
		if i > 0 {
			b = append(b, ',')
		}
		b = strconv.AppendInt(b, id, 10)
	}
	return string(append(b, ']'))
}

// TextList is texts as a JSON array, for json_each($1, '$').
func TextList(texts []string) string { return string(appendRow(nil, texts)) }

// ExecAll runs statements that share their arguments, in their order and in one round trip.
func (tx *Tx) ExecAll(texts []string, args ...any) error {
	return tx.ForAll(len(texts), func(i int) error { return tx.Do(texts[i], args...) })
}

// ExecEach runs one statement with each list of arguments, likewise.
func (tx *Tx) ExecEach(text string, args [][]any) error {
	return tx.ForAll(len(args), func(i int) error { return tx.Do(text, args[i]...) })
}

// InRows reads the rows of the JSON array $1, each an array of texts. PostgreSQL's json_extract would parse a row once a column.
const InRows = ` FROM /*SQLite*/ jsonb_each($1) /*PostgreSQL jsonb_array_elements($1::text::jsonb)*/ WHERE true`

// RowsAtOnce keeps the pauses between statements short. A server ends a transaction that is idle for 2 s.
const RowsAtOnce = 2000

// ExecRows runs a statement that has InRows. more are its arguments from $2 on.
func (tx *Tx) ExecRows(text string, rows [][]string, more ...any) error {
	for some := range slices.Chunk(rows, RowsAtOnce) {
		if err := tx.Do(text, append([]any{RowList(some)}, more...)...); err != nil {
			return err
		}
	}
	return nil
}

// RowList is rows as a JSON array. Texts keep their bytes, except for NUL, which PostgreSQL can't store.
func RowList(rows [][]string) string {
	b := []byte{'['}
	for _, row := range rows {
		b = append(appendRow(b, row), ',')
	}
	return string(append(bytes.TrimSuffix(b, []byte{','}), ']'))
}

// OfOwnRow ends `UPDATE t SET (a, b) = (SELECT value ->> 0, value ->> 1`, which gives each row that the RowsByID in $1 names
// its own values. Further conditions may follow. PostgreSQL gets no join: a plan from the time when the table was small
// would walk all of it.
const OfOwnRow = ` /*SQLite*/ ) FROM (SELECT key AS own_id, value FROM jsonb_each($1)) WHERE id = CAST(own_id AS BIGINT)
	/*PostgreSQL FROM (SELECT (SELECT $1::text::jsonb) -> id::text AS value OFFSET 0) AS own)
	WHERE id = ANY (ARRAY(SELECT jsonb_object_keys($1::text::jsonb)::bigint))*/`

// RowsByID is RowList as a JSON object, for OfOwnRow.
func RowsByID(rows map[int64][]string) string {
	b := []byte{'{'}
	for _, id := range slices.Sorted(maps.Keys(rows)) {
		b = append(appendJSON(b, strconv.FormatInt(id, 10)), ':')
		b = append(appendRow(b, rows[id]), ',')
	}
	return string(append(bytes.TrimSuffix(b, []byte{','}), '}'))
}

func appendRow(b []byte, row []string) []byte {
	b = append(b, '[')
	for _, text := range row {
		b = append(appendJSON(b, text), ',')
	}
	return append(bytes.TrimSuffix(b, []byte{','}), ']')
}

func appendJSON(b []byte, text string) []byte {
	b = append(b, '"')
	for _, c := range []byte(text) {
		switch {
		case c == 0:
			b = append(b, "\uFFFD"...)
		case c == '"' || c == '\\':
			b = append(b, '\\', c)
		case c < ' ':
			b = fmt.Appendf(b, `\u%04x`, c)
		default:
			b = append(b, c)
		}
	}
	return append(b, '"')
}

// Sorted stands before an id in ORDER BY where another index finds a few rows. PostgreSQL then sorts those. Without
// statistics it would take them for many, and walk the primary key to meet them in order.
const Sorted = `/*SQLite*/ /*PostgreSQL +*/`

// A row statement is written for one row, and serves any number. SQLite runs it once for each, which needs no temporary table.
// PostgreSQL gets one statement with all rows as JSON, since there a statement costs more than a row.
//
//	INSERT INTO ledger (effect_key, seq, created_at) VALUES {?text, ?int, $1}
//	UPDATE attempts SET ended_at = $1, (outcome, http_status) = {?text, ?int} WHERE id = ?key
//	SELECT id, version FROM runs WHERE id = ?key ORDER BY id
//	SELECT key FROM (SELECT {?text AS key}) AS own WHERE key IN (SELECT effect_key FROM ledger) ORDER BY key
//
// $1 and so on are shared by all rows. ?int, ?text and ?blob take a row's values in their order, and stand between the one pair of
// braces. ?key is an integer, and is a row's last value. No two rows have the same.

// Row has the values of one row. Each is nil, an integer, a bool, a string or a []byte.
type Row = []any

// RowTexts are the two forms of a row statement.
type RowTexts struct {
	OneRow  string // for SQLite
	AllRows string // for PostgreSQL. Its last argument has the rows
	isKeyed bool
}

var (
	rowValue       = regexp.MustCompile(`\?(int|text|blob|key)\b`)
	rowKey         = regexp.MustCompile(`([\w.]+) = \?key\b`)
	rowList        = regexp.MustCompile(`(?s)(VALUES |SELECT )?\{(.*)\}`)
	sharedArgument = regexp.MustCompile(`\$(\d+)`)

	rowTexts sync.Map // by statement
)

// IsRowStatement reports whether a statement takes rows.
func IsRowStatement(statement string) bool { return rowValue.MatchString(statement) }

// TextsOf returns the forms of a row statement.
func TextsOf(statement string) RowTexts {
	known, isKnown := rowTexts.Load(statement)
	if isKnown {
		return known.(RowTexts)
	}
	shared := 0
	for _, match := range sharedArgument.FindAllStringSubmatch(statement, -1) {
		n, _ := strconv.Atoi(match[1]) // it has only digits
		shared = max(shared, n)
	}
	texts := RowTexts{OneRow: forOneRow(statement, shared), AllRows: forAllRows(statement, shared), isKeyed: rowKey.MatchString(statement)}
	rowTexts.Store(statement, texts)
	return texts
}

func forOneRow(statement string, shared int) string {
	list := "$1($2)"
	if strings.Contains(statement, "SELECT {") {
		list = "$1$2"
	}
	return rowValue.ReplaceAllStringFunc(rowList.ReplaceAllString(statement, list), func(string) string {
		shared++
		return "$" + strconv.Itoa(shared)
	})
}

// forAllRows uses no join: a plan from the time when the table was small would walk all of it.
func forAllRows(statement string, shared int) string {
	rows := "$$" + strconv.Itoa(shared+1) + "::text::jsonb"
	list := "SELECT $2 FROM jsonb_array_elements(" + rows + ") WHERE true"
	if key := rowKey.FindStringSubmatch(statement); key != nil {
		list = "(SELECT $2 FROM (SELECT (SELECT " + rows + ") -> " + key[1] + "::text AS value OFFSET 0) AS own)"
	}
	statement = rowList.ReplaceAllString(statement, list)
	statement = rowKey.ReplaceAllString(statement, "$1 = ANY (ARRAY(SELECT jsonb_object_keys("+rows+")::bigint))")
	forms := map[string]string{"?int": "CAST(value ->> %d AS BIGINT)", "?text": "(value ->> %d)", "?blob": "decode(value ->> %d, 'base64')"}
	column := -1
	return rowValue.ReplaceAllStringFunc(statement, func(kind string) string {
		column++
		return fmt.Sprintf(forms[kind], column)
	})
}

// encode gives the last argument of AllRows: an array of rows, or an object with a row for each key.
func (t RowTexts) encode(rows []Row) string {
	brackets := "[]"
	if t.isKeyed {
		brackets = "{}"
	}
	b := []byte{brackets[0]}
	for i, row := range rows {
		if i > 0 {
			b = append(b, ',')
		}
		if t.isKeyed {
			b = append(appendJSON(b, fmt.Sprint(row[len(row)-1])), ':')
			row = row[:len(row)-1]
		}
		b = append(b, '[')
		for j, value := range row {
			if j > 0 {
				b = append(b, ',')
			}
			b = appendRowValue(b, value)
		}
		b = append(b, ']')
	}
	return string(append(b, brackets[1]))
}

func appendRowValue(b []byte, value any) []byte {
	switch v := value.(type) {
	case string:
		return appendJSON(b, v)
	case []byte:
		if v != nil {
			return append(base64.StdEncoding.AppendEncode(append(b, '"'), v), '"')
		}
	case bool:
		if v {
			return append(b, '1')
		}
		return append(b, '0')
	case int64:
		return strconv.AppendInt(b, v, 10)
	case int:
		return strconv.AppendInt(b, int64(v), 10)
	case nil:
	default:
		panic(fmt.Sprintf("a row has a value of the type %T", value))
	}
	return append(b, "null"...)
}

// forRows calls run with the arguments of each statement that some rows need.
func (tx *Tx) forRows(text string, rows []Row, shared []any, run func(text string, args []any) error) error {
	if len(rows) == 0 {
		return nil
	}
	texts := TextsOf(text)
	args := make([]any, 0, len(shared)+len(rows[0])+1)
	for len(rows) > 0 {
		args = append(args[:0], shared...)
		form, n := texts.OneRow, 1
		if tx.conn.session != nil {
			form, n = texts.AllRows, min(len(rows), RowsAtOnce)
			args = append(args, texts.encode(rows[:n]))
		} else {
			args = appendStorable(args, rows[0])
		}
		if err := run(form, args); err != nil {
			return err
		}
		rows = rows[n:]
	}
	return nil
}

// appendStorable replaces NUL as appendJSON does, so that both databases store the same.
func appendStorable(args []any, row Row) []any {
	for _, value := range row {
		if text, isText := value.(string); isText && strings.IndexByte(text, 0) >= 0 {
			value = strings.ReplaceAll(text, "\x00", "\uFFFD")
		}
		args = append(args, value)
	}
	return args
}

// DoRows is Do for a row statement.
func (tx *Tx) DoRows(statement string, rows []Row, shared ...any) error {
	return tx.forRows(statement, rows, shared, func(text string, args []any) error { return tx.Do(text, args...) })
}

// ChangeRows is Exec for a row statement. An optimistic transaction expects it to change all rows.
func (tx *Tx) ChangeRows(statement string, rows []Row, shared ...any) (changed int, err error) {
	left := len(rows)
	err = tx.forRows(statement, rows, shared, func(text string, args []any) error {
		tx.Expect(min(left, RowsAtOnce))
		left -= RowsAtOnce
		n, err := tx.Exec(text, args...)
		changed += int(n)
		return err
	})
	return changed, err
}

// EachOfRows is Each for a row statement.
func (tx *Tx) EachOfRows(statement string, rows []Row, shared []any, row func(scan func(...any) error) error) error {
	return tx.forRows(statement, rows, shared, func(text string, args []any) error { return tx.Each(text, args, row) })
}

// Keys are the rows of a statement that has only ?key.
func Keys(ids []int64) []Row {
	rows := make([]Row, len(ids))
	for i, id := range ids {
		rows[i] = Row{id}
	}
	return rows
}

// The first argument keeps the optimistic transactions of a batch from sharing one answer.
const sqlDrawIDs = `SELECT /*SQLite*/ $2 + $3 /*PostgreSQL nextval($3::text::regclass) FROM generate_series(1, $2::bigint)*/ WHERE $1 <> ''`

// DrawIDs returns the ids for InsertRows. A server's are drawn now, since an optimistic transaction can't read the ids of
// its rows. A file's are all 0. unique is a text that no other caller gives. An optimistic transaction calls AwaitAnswers
// before it uses them.
func (tx *Tx) DrawIDs(table string, n int, unique string) ([]int64, error) {
	ids := make([]int64, n)
	if tx.conn.session == nil || n == 0 {
		return ids, nil
	}
	err := tx.AllowStale(func() error {
		drawn, err := Collect(tx, sqlDrawIDs, []any{unique, n, table + "_id_seq"}, ScanID)
		copy(ids, drawn)
		return err
	})
	return ids, err
}

// InsertRows runs a row statement whose first value is the id, which it takes from DrawIDs. On a file it fills ids in. It reports
// whether all rows were inserted.
func (tx *Tx) InsertRows(statement string, ids []int64, rows []Row, shared ...any) (areInserted bool, err error) {
	if tx.conn.session != nil {
		for i, id := range ids {
			rows[i][0] = id
		}
		n, err := tx.ChangeRows(statement, rows, shared...)
		return n == len(rows), err
	}
	for i := range rows {
		rows[i][0] = nil
		n, err := tx.ChangeRows(statement, rows[i:i+1], shared...)
		if err != nil || n == 0 {
			return false, err
		}
		ids[i] = tx.conn.direct.lastRowID()
	}
	return true, nil
}

var errNotInserted = errors.New("a trigger has left the row out")

// InsertOne inserts a row on a file, and returns its id.
func (tx *Tx) InsertOne(text string, args ...any) (id int64, err error) {
	n, err := tx.Exec(text, args...)
	if err == nil && n == 0 {
		err = errNotInserted
	}
	return tx.conn.direct.lastRowID(), err
}
