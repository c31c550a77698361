// Package guest inserts a ticket inside a transaction that an application has begun on a connection of its own, by
// database/sql or by pgx. Its statements name no table of comanda's but outbox. Applications link it through package enqueue, so it
// imports no driver.
package guest

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"reflect"
	"strings"

	"comanda/schema/pgschema"
	"comanda/store/outbox/form"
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
		Rollback(context.Context) error
	}
)

func guestOf(ctx context.Context, tx any) (guest, error) {
	switch tx := tx.(type) {
	case sqlTx:
		return sqlGuest(ctx, tx), nil
	case pgxTx:
		// No interface can name these two without package pgx, which every program would then contain.
		exec, queryRow := reflect.ValueOf(tx).MethodByName("Exec"), reflect.ValueOf(tx).MethodByName("QueryRow")
		if fits[commandTag](exec, 2) && fits[scanner](queryRow, 1) {
			return pgxGuest(ctx, exec, queryRow), nil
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

// commandTag is the first result of pgx's Exec.
type commandTag interface{ RowsAffected() int64 }

// fits reports whether a method takes a context, a statement and its arguments, and has so many results, the first a T.
func fits[T any](method reflect.Value, results int) bool {
	if !method.IsValid() {
		return false
	}
	its := method.Type()
	takesStatement := its.IsVariadic() && its.NumIn() == 3
	return takesStatement && its.NumOut() == results && its.Out(0).Implements(reflect.TypeFor[T]())
}

func pgxGuest(ctx context.Context, exec, queryRow reflect.Value) guest {
	call := func(method reflect.Value, text string, args []any) []reflect.Value {
		return method.CallSlice([]reflect.Value{reflect.ValueOf(ctx), reflect.ValueOf(text), reflect.ValueOf(args)})
	}
	return guest{
		exec: func(text string, args ...any) (int64, error) {
			results := call(exec, text, args)
			err, _ := results[1].Interface().(error)
			return results[0].Interface().(commandTag).RowsAffected(), err
		},
		row: func(text string, args ...any) scanner { return call(queryRow, text, args)[0].Interface().(scanner) },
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
	// In the same way, SQLite answers this with an empty text.
	sqlFindSchema = `SELECT '' /* /* */ -- */ || coalesce(` + pgschema.SQLOnPath + `, '` + pgschema.Default + "')\n"
)

var withTraceparent = strings.NewReplacer("not_before)", "not_before, traceparent)", "$5", "$5, $6")

// Insert inserts a ticket inside an application's *sql.Tx or pgx.Tx, and reports whether its key was new. If not,
// has is the content of the ticket with that key. schema is that of the tables on PostgreSQL, or "" to look it up.
//
// Above READ COMMITTED, ON CONFLICT fails if the key's row has changed since the snapshot, as it does when a relay claims
// it. Reading the key first would make SERIALIZABLE transactions with neighbouring keys fail each other. So there the
// insert comes first too, behind a savepoint.
func Insert(ctx context.Context, tx any, schema string, n form.Ticket) (has form.Ticket, added bool, err error) {
	g, err := guestOf(ctx, tx)
	if err != nil {
		return has, false, err
	}
	if schema == "" {
		if err := g.row(sqlFindSchema).Scan(&schema); err != nil {
			return has, false, fmt.Errorf("look up comanda's schema: %w", err)
		}
	}
	in := func(text string) string {
		if n.Traceparent != "" { // only then, since an older schema lacks the column
			text = withTraceparent.Replace(text)
		}
		if schema == "" {
			return text
		}
		quoted := `"` + strings.ReplaceAll(schema, `"`, `""`) + `"`
		return strings.Replace(text, " outbox ", " "+quoted+".outbox ", 1)
	}
	args := []any{n.AggregateID, n.EffectType, n.Payload, n.Key, n.NotBefore}
	if n.Traceparent != "" {
		args = append(args, n.Traceparent)
	}
	rows, err := g.exec(in(sqlInsertIfSafe), args...)
	if err != nil {
		if schema != "" { // asked only now, which saves each ticket a round trip
			refusal := g.mustBeOn(postgreSQL)
			if errors.Is(refusal, errOtherDatabase) {
				return has, false, refusal
			}
		}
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
	if !errors.Is(err, sql.ErrNoRows) {
		return has, false, withAdvice(err)
	}
	if refused != nil {
		return has, false, withAdvice(refused)
	}
	// The schema has ignored the key of a pruned ticket. No content is left to differ from n.
	return n, false, nil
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
		return fmt.Errorf("%w: this transaction can't add tickets, since its database lacks comanda's tables: "+
			"start comanda on this database once, and name the schema of its tables", err)
	case errors.As(err, &server) && server.SQLState() == "42501":
		return fmt.Errorf("%w: the role needs USAGE on comanda's schema, and INSERT and SELECT on its table outbox", err)
	case errors.As(err, &file) && file.Code()&0xff == sqliteBusy:
		return fmt.Errorf("%w: a transaction must begin IMMEDIATE and wait for the lock, as with SQLiteDSN", err)
	}
	return err
}

const sqliteBusy = 5
