package queue

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"time"

	"comanda/relay/node"
	"comanda/store/enqueue"
)

// NewTxEffect returns an effect whose function writes the program's own tables exactly once, with no deduplication of its own.
//
// The function gets a transaction on [Config.AppDB], and must neither commit nor roll it back. The ticket's key and the result
// commit together with the function's rows, in the table comanda_tx_results. A repeat of the ticket, as after a crash, gets that
// result without a call. Use struct{} for R if there is none.
//
// Errors mean what they do for [NewEffect], and each rolls the function's writes back. [ErrPermanent] is stored like a result,
// so [EffectOptions.RemembersRejections] is implied. Only an operator's retry calls the function again after it.
//
// Do nothing outside the database in the function, since its transaction may yet fail. Add a ticket in tx instead.
func NewTxEffect[P, R any](name string, do func(context.Context, *sql.Tx, Ticket[P]) (R, error), options *EffectOptions) *Effect[P] {
	e := newEffect[P](name, options)
	e.options.RemembersRejections = true
	if do == nil {
		return e
	}
	e.result = reflect.TypeFor[R]()
	e.inTx = func(ctx context.Context, tx *sql.Tx, t enqueue.Ticket, attempt int) (json.RawMessage, error) {
		ticket, err := typedTicket[P](t, attempt)
		if err != nil {
			return nil, err
		}
		result, err := do(ctx, tx, ticket)
		if err != nil {
			return nil, err
		}
		return json.Marshal(&result)
	}
	return e
}

type txFunc func(ctx context.Context, tx *sql.Tx, t enqueue.Ticket, attempt int) (result json.RawMessage, err error)

// transactions runs the functions of NewTxEffect on the program's database.
type transactions struct {
	isUsed bool
	db     *sql.DB
	// turn is nil on PostgreSQL. SQLite has one writer, and its busy handler would have the others sleep for up to 100 ms at a time.
	turn chan struct{}
}

// All statements serve SQLite and PostgreSQL. Their parameters first appear in their order, as mattn/go-sqlite3 needs it.
const (
	sqlCreateResults = `CREATE TABLE IF NOT EXISTS comanda_tx_results (
	idempotency_key TEXT NOT NULL PRIMARY KEY,
	retired_keys    INTEGER NOT NULL,
	created_at      BIGINT NOT NULL,
	result          TEXT,
	rejection       TEXT
)`
	sqlProbeResults = `SELECT count(*) FROM (SELECT idempotency_key, retired_keys, created_at, result, rejection FROM comanda_tx_results WHERE 1 = 0) AS probe`

	// A success is final. A rejection gives way to a call whose ticket has had more keys retired, so a restored comanda, whose
	// count is lower, can't repeat a success.
	sqlReserveKey = `INSERT INTO comanda_tx_results (idempotency_key, retired_keys, created_at) VALUES ($1, $2, $3)
	ON CONFLICT (idempotency_key) DO UPDATE SET retired_keys = excluded.retired_keys, created_at = excluded.created_at, rejection = NULL
	WHERE comanda_tx_results.rejection IS NOT NULL AND comanda_tx_results.retired_keys < excluded.retired_keys`
	sqlReadOutcome  = `SELECT result, rejection FROM comanda_tx_results WHERE idempotency_key = $1`
	sqlStoreOutcome = `UPDATE comanda_tx_results SET result = $1, rejection = $2 WHERE idempotency_key = $3`
)

// open creates the table unless it exists, so a role that may not create one can be given it by a migration.
func (t *transactions) open(ctx context.Context, db *sql.DB) error {
	if !t.isUsed {
		return nil
	}
	t.db = db
	if isSQLite(ctx, db) {
		t.turn = make(chan struct{}, 1)
	}
	probe := func() error { return db.QueryRowContext(ctx, sqlProbeResults).Scan(new(int)) }
	if probe() == nil {
		return nil
	}
	_, notCreated := db.ExecContext(ctx, sqlCreateResults) // on PostgreSQL it fails if another process is faster
	if err := probe(); err != nil {
		return fmt.Errorf("create the table comanda_tx_results in Config.AppDB: %w", errors.Join(notCreated, err))
	}
	return nil
}

// isSQLite asks the database, since a driver may have any name. PostgreSQL's comments nest and SQLite's do not, so each reads
// another constant.
func isSQLite(ctx context.Context, db *sql.DB) bool {
	var isPostgres int
	err := db.QueryRowContext(ctx, "SELECT 0 /* /* */ -- */ + 1\n").Scan(&isPostgres)
	return err == nil && isPostgres == 0
}

func (t *transactions) wrap(do txFunc) node.Func {
	t.isUsed = true
	return func(ctx context.Context, ticket enqueue.Ticket, attempt int) (any, error) {
		if t.turn != nil {
			select {
			case t.turn <- struct{}{}:
				defer func() { <-t.turn }()
			case <-ctx.Done():
				return nil, fmt.Errorf("wait for the transactions of other tickets: %w", ctx.Err())
			}
		}
		outcome, err := t.runOnce(ctx, ticket.Key, func(tx *sql.Tx) (json.RawMessage, error) { return do(ctx, tx, ticket, attempt) })
		switch {
		case err != nil:
			return nil, err
		case outcome.rejection.Valid:
			return nil, errorOf(ErrPermanent, "%s", outcome.rejection.String)
		case !outcome.result.Valid:
			return nil, errTxEnded
		}
		return json.RawMessage(outcome.result.String), nil
	}
}

var errTxEnded = errors.New("its function has committed the transaction by itself, so its outcome was not stored")

// txOutcome is a row of comanda_tx_results.
type txOutcome struct{ result, rejection sql.NullString }

// runOnce returns the committed outcome of a key, after a call of do if there is none yet.
func (t *transactions) runOnce(ctx context.Context, key string, do func(*sql.Tx) (json.RawMessage, error)) (o txOutcome, err error) {
	tx, err := t.db.BeginTx(ctx, nil)
	if err != nil {
		return o, errorOf(ErrUnavailable, "begin a transaction: %w", err)
	}
	defer func() { _ = tx.Rollback() }() // it does nothing after the commit

	// This write comes first. It has a second call with the key wait, and on SQLite it takes the write lock before any read.
	reserved, err := tx.ExecContext(ctx, sqlReserveKey, key, node.RetiredKeys(ctx), time.Now().UnixMilli())
	if err != nil {
		return o, fmt.Errorf("reserve the key in comanda_tx_results: %w", err)
	}
	rows, err := reserved.RowsAffected()
	if err != nil {
		return o, fmt.Errorf("reserve the key in comanda_tx_results: %w", err)
	}
	if rows == 0 {
		if err := tx.QueryRowContext(ctx, sqlReadOutcome, key).Scan(&o.result, &o.rejection); err != nil {
			return o, fmt.Errorf("read the stored outcome: %w", err)
		}
		return o, nil
	}

	o, err = callBehindSavepoint(ctx, tx, do)
	if err != nil {
		return o, err
	}
	if _, err := tx.ExecContext(ctx, sqlStoreOutcome, o.result, o.rejection, key); err != nil {
		return o, fmt.Errorf("store the outcome: %w", err)
	}
	if err := tx.Commit(); err != nil {
		return o, fmt.Errorf("commit: %w", err)
	}
	return o, nil
}

// callBehindSavepoint keeps the key's row, and none of the function's, after a rejection.
func callBehindSavepoint(ctx context.Context, tx *sql.Tx, do func(*sql.Tx) (json.RawMessage, error)) (o txOutcome, err error) {
	if _, err := tx.ExecContext(ctx, `SAVEPOINT comanda_step`); err != nil {
		return o, fmt.Errorf("set a savepoint: %w", err)
	}
	// Either end fails if SQLite has rolled the transaction back by itself, and the function has ignored that error.
	end := `RELEASE SAVEPOINT comanda_step`
	result, err := do(tx)
	switch {
	case errors.Is(err, ErrPermanent):
		end = `ROLLBACK TO SAVEPOINT comanda_step`
		text := strings.ReplaceAll(fmt.Sprintf("%.500s", err), "\x00", " ") // PostgreSQL stores only text
		o.rejection = sql.NullString{String: strings.ToValidUTF8(text, "?"), Valid: true}
	case err != nil:
		return o, err
	default:
		o.result = sql.NullString{String: string(result), Valid: true}
	}
	if _, err := tx.ExecContext(ctx, end); err != nil {
		return o, fmt.Errorf("the function has ended or broken its transaction: %w", err)
	}
	return o, nil
}
