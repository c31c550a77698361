package apptable

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"errors"
	"fmt"
	"math"
)

// LargestValue is the size in bytes above which a value is not read.
const LargestValue = 1 << 20

// BeforeFirst is below every id.
const BeforeFirst = math.MinInt64

// Row has the values of one row as text, whatever their types are. NULL is "".
type Row struct {
	ID int64

	AggregateID, EffectType, Payload, Key, NotBefore, Traceparent Value
}

// Value has no Text if its Size is above LargestValue.
type Value struct {
	Size int64
	Text string
}

// Digest stands for the row's content, whichever id it has.
func (r Row) Digest() string {
	content := fmt.Appendf(nil, "%d %q %q %q %q", r.Payload.Size, r.AggregateID.Text, r.EffectType.Text, r.Payload.Text, r.Key.Text)
	return fmt.Sprintf("%.16x", sha256.Sum256(content))
}

func scanRow(rows *sql.Rows) (r Row, bytes int, err error) {
	values := []*Value{&r.AggregateID, &r.EffectType, &r.Payload, &r.Key, &r.NotBefore, &r.Traceparent}
	texts := make([]sql.NullString, len(values))
	fields := []any{&r.ID}
	for i, value := range values {
		fields = append(fields, &value.Size, &texts[i])
	}
	if err := rows.Scan(fields...); err != nil {
		return r, 0, err
	}
	for i, value := range values {
		value.Text = texts[i].String
		bytes += len(value.Text)
	}
	return r, bytes, nil
}

// The bounds of a page. The application's commits may wait for its read, and comanda's other writes for its tickets.
const (
	pageRows  = 500
	pageBytes = 4 << 20
)

// Page is one snapshot of the rows around an id.
type Page struct {
	Previous *Row  // the newest row up to that id, or nil
	Rows     []Row // some of those above it, oldest first
	NewestID int64 // of the table, if there are Rows
}

// After reads the page above an id. It is empty if the table does not exist.
func (t *Table) After(ctx context.Context, id int64) (page Page, err error) {
	if !t.Exists {
		return page, nil
	}
	page, err = t.readPage(ctx, id)
	if err != nil {
		return page, err
	}
	if len(page.Rows) == 0 {
		return page, nil
	}
	page.NewestID, err = t.IDBefore(ctx, math.MaxInt64, 0)
	return page, err
}

func (t *Table) readPage(ctx context.Context, id int64) (page Page, err error) {
	const fromPrevious = ` FROM comanda_outbox WHERE id >= coalesce((SELECT max(id) FROM comanda_outbox WHERE id <= ?), ?) ORDER BY id LIMIT ?`
	rows, err := t.conn.QueryContext(ctx, "SELECT "+t.columns+fromPrevious, id, id, pageRows+1)
	if err != nil {
		return page, err
	}
	defer rows.Close()
	for room := pageBytes; room > 0 && rows.Next(); {
		row, bytes, err := scanRow(rows)
		if err != nil {
			return page, err
		}
		if row.ID <= id {
			page.Previous = &row
			continue
		}
		page.Rows = append(page.Rows, row)
		room -= bytes
	}
	return page, rows.Err()
}

// IDBefore goes back so many rows from the newest one up to an id. It returns BeforeFirst if there are not that many.
func (t *Table) IDBefore(ctx context.Context, id int64, rows int) (before int64, err error) {
	if !t.Exists {
		return BeforeFirst, nil
	}
	err = t.conn.QueryRowContext(ctx, `SELECT id FROM comanda_outbox WHERE id <= ? ORDER BY id DESC LIMIT 1 OFFSET ?`, id, rows).Scan(&before)
	if errors.Is(err, sql.ErrNoRows) {
		return BeforeFirst, nil
	}
	return before, err
}

// CountAfter counts the rows above an id.
func (t *Table) CountAfter(ctx context.Context, id int64) (n int64, err error) {
	if !t.Exists {
		return 0, nil
	}
	err = t.conn.QueryRowContext(ctx, `SELECT count(*) FROM comanda_outbox WHERE id > ?`, id).Scan(&n)
	return n, err
}

// CountThrough counts the rows up to an id.
func (t *Table) CountThrough(ctx context.Context, id int64) (n int64, err error) {
	if !t.Exists {
		return 0, nil
	}
	err = t.conn.QueryRowContext(ctx, `SELECT count(*) FROM comanda_outbox WHERE id <= ?`, id).Scan(&n)
	return n, err
}

// WithIDs reads rows by their ids, until they fill a page. asked is the number of ids that it has looked for.
func (t *Table) WithIDs(ctx context.Context, ids []int64) (found map[int64]Row, asked int, err error) {
	found = map[int64]Row{}
	if !t.Exists {
		return found, len(ids), nil
	}
	statement, err := t.conn.PrepareContext(ctx, "SELECT "+t.columns+" FROM comanda_outbox WHERE id = ?")
	if err != nil {
		return nil, 0, err
	}
	defer statement.Close()
	for room := pageBytes; room > 0 && asked < len(ids); asked++ {
		rows, err := statement.QueryContext(ctx, ids[asked])
		if err != nil {
			return nil, 0, err
		}
		if rows.Next() {
			var bytes int
			found[ids[asked]], bytes, err = scanRow(rows)
			room -= bytes
		}
		err = errors.Join(err, rows.Err(), rows.Close())
		if err != nil {
			return nil, 0, err
		}
	}
	return found, asked, nil
}

// IdentityNow reads the schema version again. Rows that were read since Identity may be those of a restore in between.
func (t *Table) IdentityNow(ctx context.Context) (Identity, error) {
	identity := t.Identity
	err := t.conn.QueryRowContext(ctx, `PRAGMA schema_version`).Scan(&identity.SchemaVersion)
	return identity, err
}
