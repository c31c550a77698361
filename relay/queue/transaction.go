package queue

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"time"

	"comanda/relay/node"
	"comanda/store"
	"comanda/store/enqueue"
)

// NewTxEffect returns an effect whose function writes the program's own tables exactly once, with no deduplication of its own.
//
// The function gets a transaction on [Config.AppDB], and must neither commit nor roll it back. The ticket's key and the result
// commit together with the function's rows, in the table comanda_tx_results. A repeat of the ticket, as after a crash, gets that
// result without a call. Use struct{} for R if there is none.
//
// Errors mean what they do for [NewEffect], and a panic counts as one. Each rolls the function's writes back, and so leaves no
// doubt. [ErrPermanent] is stored like a result, so [EffectOptions.RemembersRejections] is implied. Only an operator's retry
// calls the function again after it.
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
	ticket_digest   TEXT NOT NULL,
	retired_keys    INTEGER NOT NULL,
	created_at      BIGINT NOT NULL,
	result          TEXT,
	rejection       TEXT
)`
	sqlProbeResults = `SELECT count(ticket_digest) FROM comanda_tx_results WHERE 1 = 0`

	// A success is final. A rejection gives way to another payload, or to a call whose ticket has had more keys retired. So a
	// restored comanda, whose count is lower, can't repeat a success.
	sqlReserveKey = `INSERT INTO comanda_tx_results AS kept (idempotency_key, ticket_digest, retired_keys, created_at)
	VALUES ($1, $2, $3, $4) ON CONFLICT (idempotency_key) DO UPDATE
	SET ticket_digest = excluded.ticket_digest, retired_keys = excluded.retired_keys, created_at = excluded.created_at, rejection = NULL
	WHERE kept.rejection IS NOT NULL AND (kept.retired_keys < excluded.retired_keys OR kept.ticket_digest <> excluded.ticket_digest)`
	sqlReadOutcome  = `SELECT ticket_digest, result, rejection FROM comanda_tx_results WHERE idempotency_key = $1`
	sqlStoreOutcome = `UPDATE comanda_tx_results SET result = $1, rejection = $2 WHERE idempotency_key = $3`
)

// open creates the table unless it exists, so a role that may not create one can be given it by a migration.
func (t *transactions) open(ctx context.Context, db *sql.DB) error {
	if !t.isUsed {
		return nil
	}
	t.db = db
	isSQLite, err := store.IsSQLite(ctx, db)
	if err != nil {
		return fmt.Errorf("reach Config.AppDB: %w", err)
	}
	if isSQLite {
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

// provenError tells the relay what an error proves about the function's writes.
type provenError struct {
	error
	evidence store.Evidence
}

func (e provenError) Unwrap() error            { return e.error }
func (e provenError) Evidence() store.Evidence { return e.evidence }

// rolledBack leaves the ticket in no doubt, so its run can roll back without an operator.
func rolledBack(err error) error { return provenError{err, store.NotSent} }

// needsReview sends the ticket to review at once.
func needsReview(text string) error { return provenError{errors.New(text), store.Doubtful} }

func (t *transactions) wrap(do txFunc) node.Func {
	t.isUsed = true
	return func(ctx context.Context, ticket enqueue.Ticket, attempt int) (any, error) {
		endTurn, err := t.takeTurn(ctx)
		if err != nil {
			return nil, err
		}
		defer endTurn()
		outcome, err := t.runOnce(ctx, ticket, func(tx *sql.Tx) (_ json.RawMessage, err error) {
			defer recoverInto(&err)
			return do(ctx, tx, ticket, attempt)
		})
		switch {
		case err != nil:
			return nil, err
		case outcome.rejection.Valid:
			return nil, errorOf(ErrPermanent, "%s", outcome.rejection.String)
		case !outcome.result.Valid:
			return nil, needsReview("its function has committed the transaction by itself, so its outcome was not stored")
		}
		return json.RawMessage(outcome.result.String), nil
	}
}

// takeTurn's turn also ends with ctx, which rolls the transaction back even if its function hangs.
func (t *transactions) takeTurn(ctx context.Context) (end func(), err error) {
	if t.turn == nil {
		return func() {}, nil
	}
	select {
	case t.turn <- struct{}{}:
	case <-ctx.Done(): // it is the fault of other tickets
		return nil, Later(0)
	}
	stopWaiting := context.AfterFunc(ctx, func() { <-t.turn })
	return func() {
		if stopWaiting() {
			<-t.turn
		}
	}, nil
}

// txOutcome is a row of comanda_tx_results.
type txOutcome struct{ result, rejection sql.NullString }

// digestOf tells two tickets apart that have one key, as those of two comanda databases may. It ignores the order of members.
func digestOf(ticket enqueue.Ticket) string {
	payload, _ := json.Marshal(treeOf(ticket.Payload)) // it was decoded from JSON
	return fmt.Sprintf("%.16x", sha256.Sum256(append([]byte(ticket.Type+" "), payload...)))
}

// runOnce returns the committed outcome of a ticket, after a call of do if there is none yet.
func (t *transactions) runOnce(ctx context.Context, ticket enqueue.Ticket, do func(*sql.Tx) (json.RawMessage, error)) (txOutcome, error) {
	var none txOutcome
	tx, err := t.db.BeginTx(ctx, nil)
	if err != nil {
		return none, rolledBack(errorOf(ErrUnavailable, "begin a transaction: %w", err))
	}
	defer func() { _ = tx.Rollback() }() // it does nothing after the commit

	isNew, err := reserve(ctx, tx, ticket)
	if err != nil {
		return none, rolledBack(fmt.Errorf("reserve the key in comanda_tx_results: %w", err))
	}
	if !isNew {
		return readOutcome(ctx, tx, ticket)
	}
	outcome, err := callBehindSavepoint(ctx, tx, do)
	if err != nil {
		return none, err
	}
	if _, err := tx.ExecContext(ctx, sqlStoreOutcome, outcome.result, outcome.rejection, ticket.Key); err != nil {
		return none, rolledBack(fmt.Errorf("store the outcome: %w", err))
	}
	if err := tx.Commit(); err != nil {
		return none, fmt.Errorf("commit: %w", err)
	}
	return outcome, nil
}

// reserve is the transaction's first statement. It has a second call with the key wait, and on SQLite it takes the write lock
// before any read.
func reserve(ctx context.Context, tx *sql.Tx, ticket enqueue.Ticket) (isNew bool, err error) {
	reserved, err := tx.ExecContext(ctx, sqlReserveKey, ticket.Key, digestOf(ticket), node.RetiredKeys(ctx), time.Now().UnixMilli())
	if err != nil {
		return false, err
	}
	rows, err := reserved.RowsAffected()
	return rows > 0, err
}

func readOutcome(ctx context.Context, tx *sql.Tx, ticket enqueue.Ticket) (o txOutcome, err error) {
	var digest string
	if err := tx.QueryRowContext(ctx, sqlReadOutcome, ticket.Key).Scan(&digest, &o.result, &o.rejection); err != nil {
		return o, fmt.Errorf("read the stored outcome: %w", err)
	}
	if digest != digestOf(ticket) {
		return o, needsReview("its function was not called, since comanda_tx_results has its key for another effect or payload")
	}
	return o, nil
}

// callBehindSavepoint keeps the key's row, and none of the function's, after a rejection.
func callBehindSavepoint(ctx context.Context, tx *sql.Tx, do func(*sql.Tx) (json.RawMessage, error)) (o txOutcome, err error) {
	if _, err := tx.ExecContext(ctx, `SAVEPOINT comanda_step`); err != nil {
		return o, rolledBack(fmt.Errorf("set a savepoint: %w", err))
	}
	end := `RELEASE SAVEPOINT comanda_step`
	result, failure := do(tx)
	switch {
	case errors.Is(failure, ErrPermanent):
		end = `ROLLBACK TO SAVEPOINT comanda_step`
		text := strings.ReplaceAll(fmt.Sprintf("%.500s", failure), "\x00", " ") // PostgreSQL stores only text
		o.rejection = sql.NullString{String: strings.ToValidUTF8(text, "?"), Valid: true}
	case failure != nil:
		return o, rolledBack(failure)
	default:
		o.result = sql.NullString{String: string(result), Valid: true}
	}
	if _, err := tx.ExecContext(ctx, end); err != nil {
		return o, explainLostSavepoint(ctx, tx, err)
	}
	return o, nil
}

func explainLostSavepoint(ctx context.Context, tx *sql.Tx, cause error) error {
	if ctx.Err() != nil {
		const advice = "its function has outlasted its timeout; an Add in it must be given its tx, or waits for the write lock"
		return rolledBack(fmt.Errorf("%s: %w", advice, ctx.Err()))
	}
	if errors.Is(cause, sql.ErrTxDone) { // the repeat finds out whether that was a commit
		return errors.New("its function has ended the transaction by itself")
	}
	if _, err := tx.ExecContext(ctx, `SELECT 1`); err != nil { // the connection is lost, or PostgreSQL has aborted the transaction
		return rolledBack(fmt.Errorf("its transaction has failed: %w", cause))
	}
	return needsReview("its transaction was rolled back while its function went on, so each later write was committed by itself")
}
