// Package guest inserts a ticket inside a transaction that an application has begun on a connection of its own, by
// database/sql or by pgx. Its statements name no table but outbox.
package guest

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"reflect"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
)

// guest is such a transaction, whichever its driver is.
type guest struct {
	exec func(text string, args ...any) (rows int64, err error)
	row  func(text string, args ...any) scanner
}

type scanner interface{ Scan(into ...any) error }

// The two kinds of transaction. Rollback tells them from pools and connections.
type (
	sqlTx interface {
		ExecContext(context.Context, string, ...any) (sql.Result, error)
		QueryRowContext(context.Context, string, ...any) *sql.Row
		Rollback() error
	}
	pgxTx interface {
		Exec(context.Context, string, ...any) (pgconn.CommandTag, error)
		Rollback(context.Context) error
	}
)

func guestOf(ctx context.Context, tx any) (guest, error) {
	switch tx := tx.(type) {
	case sqlTx:
		return sqlGuest(ctx, tx), nil
	case pgxTx:
		// No interface can name QueryRow without package pgx, which every program would then contain.
		queryRow := reflect.ValueOf(tx).MethodByName("QueryRow")
		if queryRow.IsValid() {
			return pgxGuest(ctx, tx, queryRow), nil
		}
	}
	return guest{}, fmt.Errorf("a %T is no transaction: give a *sql.Tx or a pgx.Tx", tx)
}

func sqlGuest(ctx context.Context, tx sqlTx) guest {
	return guest{
		exec: func(text string, args ...any) (int64, error) {
			result, err := tx.ExecContext(ctx, text, args...)
			if err != nil {
				return 0, err
			}
			return result.RowsAffected()
		},
		row: func(text string, args ...any) scanner { return tx.QueryRowContext(ctx, text, args...) },
	}
}

func pgxGuest(ctx context.Context, tx pgxTx, queryRow reflect.Value) guest {
	return guest{
		exec: func(text string, args ...any) (int64, error) {
			tag, err := tx.Exec(ctx, text, args...)
			return tag.RowsAffected(), err
		},
		row: func(text string, args ...any) scanner {
			results := queryRow.CallSlice([]reflect.Value{reflect.ValueOf(ctx), reflect.ValueOf(text), reflect.ValueOf(args)})
			return results[0].Interface().(scanner)
		},
	}
}

const (
	insertRow = `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, not_before) SELECT $1, $2, $3, $4, $5 WHERE TRUE`
	sqlInsert = insertRow + ` ON CONFLICT (idempotency_key) DO NOTHING`
	// A guest's driver does not say which database it is. PostgreSQL's comments nest, and SQLite's do not, so only
	// PostgreSQL reads the condition.
	sqlInsertIfSafe = insertRow + ` /* /* */ -- */ AND current_setting('transaction_isolation') = 'read committed'
	ON CONFLICT (idempotency_key) DO NOTHING`
	sqlHas = `SELECT aggregate_id, effect_type, payload, not_before FROM outbox WHERE idempotency_key = $1`
)

// Insert inserts a ticket inside an application's *sql.Tx or pgx.Tx, and reports whether its key was new. If not,
// has is the content of the ticket with that key. schema is that of the tables on PostgreSQL, or "".
//
// Above READ COMMITTED, ON CONFLICT fails if the key's row has changed since the snapshot, as it does when a relay claims
// it. Reading the key first would make SERIALIZABLE transactions with neighbouring keys fail each other. So there the
// insert comes first too, behind a savepoint.
func Insert(ctx context.Context, tx any, schema string, n outbox.NewTicket) (has outbox.Ticket, added bool, err error) {
	g, err := guestOf(ctx, tx)
	if err != nil {
		return has, false, err
	}
	in := func(text string) string {
		if schema == "" {
			return text
		}
		return strings.Replace(text, " outbox ", " "+engine.Quote(schema)+".outbox ", 1)
	}
	notBefore, err := n.NotBeforeMS()
	if err != nil {
		return has, false, err
	}
	args := []any{n.OrderID, n.EffectType, n.Payload, n.Key, notBefore}
	rows, err := g.exec(in(sqlInsertIfSafe), args...)
	if err != nil {
		return has, false, withAdvice(err)
	}
	if rows > 0 {
		return has, true, nil
	}
	rows, refused, err := g.attempt(in(sqlInsert), args)
	if err != nil {
		return has, false, err
	}
	if rows > 0 {
		return has, true, nil
	}
	err = g.row(in(sqlHas), n.Key).Scan(&has.AggregateID, &has.EffectType, &has.Payload, &has.NotBefore)
	if errors.Is(err, sql.ErrNoRows) {
		err = cmp.Or(refused, outbox.ErrIgnored)
	}
	return has, false, withAdvice(err)
}

// attempt runs a statement whose own error, refused, leaves the transaction usable.
func (g guest) attempt(text string, args []any) (rows int64, refused, err error) {
	if _, err := g.exec(`SAVEPOINT comanda_ticket`); err != nil {
		return 0, nil, err
	}
	rows, refused = g.exec(text, args...)
	if refused != nil {
		if _, err := g.exec(`ROLLBACK TO SAVEPOINT comanda_ticket`); err != nil {
			return 0, nil, refused
		}
	}
	_, err = g.exec(`RELEASE SAVEPOINT comanda_ticket`)
	return rows, refused, err
}

// withAdvice adds the usual cause to an error of a guest's statement.
func withAdvice(err error) error {
	var server interface{ SQLState() string }
	var file interface{ Code() int }
	switch {
	case errors.As(err, &server) && server.SQLState() == "42P01":
		return fmt.Errorf("%w: start comanda on this database once, and name the schema of its tables", err)
	case errors.As(err, &server) && server.SQLState() == "42501":
		return fmt.Errorf("%w: the role needs USAGE on comanda's schema, and INSERT and SELECT on its table outbox", err)
	case errors.As(err, &file) && file.Code()&0xff == sqliteBusy:
		return fmt.Errorf("%w: a transaction must begin IMMEDIATE and wait for the lock, as with ticket.SQLiteDSN", err)
	}
	return err
}

const sqliteBusy = 5
