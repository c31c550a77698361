package guest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"comanda/store/outbox/form"
)

// AppTable is the table comanda_outbox, in a transaction on an application's own SQLite database.
type AppTable struct {
	File string // "" in memory

	tx      guest
	columns []string // none if it does not exist
}

const sqlAppTable = `SELECT file, coalesce((SELECT group_concat(lower(name)) FROM pragma_table_info('comanda_outbox')), '')
	FROM pragma_database_list WHERE name = 'main'`

// FindAppTable asks a transaction for its file, and for the table's columns.
func FindAppTable(ctx context.Context, tx any) (t AppTable, err error) {
	t.tx, err = guestOf(ctx, tx)
	if err != nil {
		return t, err
	}
	err = t.tx.mustBeOn(sqlite)
	if err != nil {
		return t, err
	}
	var columns string
	if err := t.tx.row(sqlAppTable).Scan(&t.File, &columns); err != nil {
		return t, fmt.Errorf("ask which database the transaction is on: %w", err)
	}
	t.columns = strings.FieldsFunc(columns, func(r rune) bool { return r == ',' })
	return t, nil
}

// HasColumn takes a name in lower case.
func (t AppTable) HasColumn(name string) bool { return slices.Contains(t.columns, name) }

// Insert reports whether the ticket's key was new. If not, has is the content of the row with that key.
func (t AppTable) Insert(n form.Ticket) (has form.Ticket, added bool, err error) {
	if len(t.columns) == 0 {
		return has, false, errors.New("the database has no table comanda_outbox: create it in a migration, as `comanda help effects` shows")
	}
	columns := "aggregate_id, effect_type, payload, idempotency_key"
	args := []any{n.AggregateID, n.EffectType, n.Payload, n.Key}
	notBefore := "0"
	if t.HasColumn("not_before") {
		columns += ", not_before"
		args = append(args, n.NotBefore)
		notBefore = "coalesce(not_before, 0)"
	}
	if t.HasColumn("traceparent") {
		columns += ", traceparent"
		args = append(args, n.Traceparent)
	}
	values := "?" + strings.Repeat(", ?", len(args)-1)
	rows, err := t.tx.exec(`INSERT INTO comanda_outbox (`+columns+`) VALUES (`+values+`) ON CONFLICT (idempotency_key) DO NOTHING`, args...)
	if err != nil {
		return has, false, err
	}
	if rows > 0 {
		return has, true, nil
	}
	row := t.tx.row(`SELECT aggregate_id, effect_type, payload, `+notBefore+` FROM comanda_outbox WHERE idempotency_key = ?`, n.Key)
	err = row.Scan(&has.AggregateID, &has.EffectType, &has.Payload, &has.NotBefore)
	return has, false, err
}
