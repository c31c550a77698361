package db

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strconv"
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

// Seq hands out the next number of the one sequence over all tables.
func (tx *Tx) Seq() (int64, error) { return tx.Seqs(1) }

// Sorted stands before an id in ORDER BY where another index finds a few rows. PostgreSQL then sorts those. Without
// statistics it would take them for many, and walk the primary key to meet them in order.
const Sorted = `/*SQLite*/ /*PostgreSQL +*/`
