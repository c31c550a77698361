package queue

import (
	"cmp"
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"time"

	"comanda/relay/internal/send"
	"comanda/relay/node"
	"comanda/schema/translate"
	"comanda/store/appdb"
	"comanda/store/enqueue"
	"comanda/store/outbox"
)

// NewTxEffect returns an effect whose function writes the program's own tables exactly once, with no deduplication of its own.
//
// The function gets a transaction on [Config.AppDB], and must neither commit nor roll it back. The ticket's key and the result
// commit together with the function's rows, in the table comanda_tx_results. A repeat of the ticket, as after a crash, gets that
// result without a call. Use struct{} for R if there is none. After a crash or a restore that table says whether the function
// has committed, so no operator is asked. The commit is durable whatever the pool's settings are.
//
// Errors mean what they do for [NewEffect], and a panic counts as one. Each rolls the function's writes back, and so leaves no
// doubt. [ErrPermanent] is stored like a result, so [EffectOptions.RemembersRejections] is implied. Only an operator's retry
// calls the function again after it. A commit that the database refuses, and a step's result of over 64 KiB, are ordinary errors.
//
// The transaction is serializable, unless [EffectOptions.Isolation] says otherwise. After a conflict with another transaction the
// function is called again, which uses no retry budget. So return a statement's error as it is, or wrap it with %w.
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
	isUsed   bool
	db       *sql.DB
	isSQLite bool
	ownFile  ownFile
	// Another SQLite file has one turn, since its busy handler would have the others sleep for up to 100 ms at a time. On PostgreSQL
	// an effect with a Concurrency of its own needs none. It is nil for comanda's own file.
	turns  *turns
	shared map[string]*turns // of the effects without a Concurrency of their own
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

	// The update changes nothing. On PostgreSQL it locks a row that exists.
	insertKey  = `INSERT INTO comanda_tx_results AS kept (idempotency_key, ticket_digest, retired_keys, created_at) `
	orLockKey  = ` ON CONFLICT (idempotency_key) DO UPDATE SET created_at = kept.created_at WHERE 1 = 0`
	sqlLockKey = insertKey + `VALUES ($1, $2, $3, $4)` + orLockKey
	// Only for PostgreSQL, where it saves a round trip.
	sqlSetAndLockKey = insertKey + `SELECT $1::text, $2::text, $3::int, $4::bigint FROM (` + sqlSetLocal + ` OFFSET 0) AS settings` + orLockKey
	sqlReplaceRow    = `UPDATE comanda_tx_results SET ticket_digest = $1, retired_keys = $2, created_at = $3, rejection = NULL
	WHERE idempotency_key = $4`
	sqlReadOutcome = `SELECT ticket_digest, retired_keys, result, rejection FROM comanda_tx_results WHERE idempotency_key = $1`
	// The row exists. An UPDATE would read the key's page of the index, and so make serializable neighbours conflict.
	sqlStoreOutcome = `INSERT INTO comanda_tx_results (result, rejection, idempotency_key, ticket_digest, retired_keys, created_at)
	VALUES ($1, $2, $3, '', 0, 0) ON CONFLICT (idempotency_key) DO UPDATE SET result = excluded.result, rejection = excluded.rejection`
)

// fenceDigest marks a row as a fence, which has neither a result nor a rejection. A program that knows no fences takes it for the
// row of another ticket, so it neither calls the function nor reports an outcome.
const fenceDigest = "fence"

// open creates the table unless it exists, so a role that may not create one can be given it by a migration.
func (t *transactions) open(ctx context.Context, db *sql.DB) error {
	if !t.isUsed {
		return nil
	}
	t.db = db
	isSQLite, err := appdb.IsSQLite(ctx, db)
	if err != nil {
		return fmt.Errorf("reach Config.AppDB: %w", err)
	}
	t.isSQLite = isSQLite
	switch {
	case !isSQLite:
		t.turns = newTurns(connectionsFor(db))
	case t.ownFile.pool == nil:
		t.turns = newTurns(1)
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
	evidence outbox.Evidence
}

func (e provenError) Unwrap() error             { return e.error }
func (e provenError) Evidence() outbox.Evidence { return e.evidence }

// rolledBack leaves the ticket in no doubt, so its run can roll back without an operator.
func rolledBack(err error) error { return provenError{err, outbox.NotSent} }

// needsReview sends the ticket to review at once.
func needsReview(text string) error { return provenError{errors.New(text), outbox.Doubtful} }

// txOptions are those of an effect that concern its transactions.
type txOptions struct {
	level   sql.IsolationLevel
	timeout time.Duration
	turns   *turns // of the effect; nil if it has a Concurrency of its own
}

// longestWait is how long a call waits for a turn, or repeats a conflict. So its function has nearly all of its timeout.
func longestWait(timeout time.Duration) time.Duration { return min(timeout/10, time.Second) }

func (t *transactions) turnsOf(o txOptions) *turns {
	if o.turns == nil && !t.isSQLite {
		return nil
	}
	return t.turns
}

func (t *transactions) wrap(do txFunc, o txOptions) node.Func {
	t.isUsed = true
	return func(ctx context.Context, ticket enqueue.Ticket, attempt int) (any, error) {
		giveUp := time.Now().Add(longestWait(o.timeout))
		if t.isSQLite { // its few workers wait for its one writer
			giveUp = time.Now().Add(o.timeout)
		}
		for _, turns := range []*turns{o.turns, t.turnsOf(o)} {
			endTurn, hasTurn := turns.take(ctx, giveUp)
			if !hasTurn { // it is the fault of other tickets
				return nil, Later(0)
			}
			defer endTurn()
		}
		call := func(tx *sql.Tx) (json.RawMessage, error) { return callChecked(ctx, do, tx, ticket, attempt) }
		return retryConflicts(ctx, o.timeout, func() (json.RawMessage, error) {
			result, err := t.runAt(ctx, ticket, o.level, o.timeout, call)
			if isConflict(err) {
				o.turns.lower(afterConflict)
			}
			return result, err
		})
	}
}

// callChecked fails while the function's writes can still be rolled back, after a panic or if its result can't be kept.
func callChecked(ctx context.Context, do txFunc, tx *sql.Tx, ticket enqueue.Ticket, attempt int) (_ json.RawMessage, err error) {
	defer recoverInto(&err)
	result, err := do(ctx, tx, ticket, attempt)
	if err != nil {
		return nil, err
	}
	return result, node.CheckResult(ctx, result)
}

// txOutcome is a row of comanda_tx_results.
type txOutcome struct {
	digest            string
	retiredKeys       int
	result, rejection sql.NullString
}

// givesWay reports whether a row holds no outcome for a ticket. A success is final. A rejection gives way to another payload, or to
// a ticket that has had more keys retired. So a restored comanda, whose count is lower, can't repeat a success.
func (o txOutcome) givesWay(digest string, retiredKeys int) bool {
	isOfEarlierCall := o.retiredKeys < retiredKeys || o.digest != digest
	return o.digest == fenceDigest || (o.rejection.Valid && isOfEarlierCall)
}

// replay returns what the function has returned, if the row is that of the ticket with this digest.
func (o txOutcome) replay(digest string) (json.RawMessage, error) {
	switch {
	case o.digest != digest:
		return nil, needsReview("its function was not called, since comanda_tx_results has its key for another effect or payload")
	case o.rejection.Valid:
		return nil, errorOf(ErrPermanent, "%s", o.rejection.String)
	case !o.result.Valid:
		return nil, needsReview("its function has committed the transaction by itself, so its outcome was not stored")
	}
	return json.RawMessage(o.result.String), nil
}

// digestOf tells two tickets apart that have one key, as those of two comanda databases may. It ignores the order of members.
func digestOf(ticket enqueue.Ticket) string {
	payload, _ := json.Marshal(treeOf(ticket.Payload)) // it was decoded from JSON
	return fmt.Sprintf("%.16x", sha256.Sum256(append([]byte(ticket.Type+" "), payload...)))
}

// runOnce returns the committed outcome of a ticket, after a call of do if there is none yet. An error that proves nothing has the
// relay look the ticket up.
func (t *transactions) runOnce(
	ctx context.Context, ticket enqueue.Ticket, level sql.IsolationLevel, timeout time.Duration, do func(*sql.Tx) (json.RawMessage, error),
) (json.RawMessage, error) {
	digest := digestOf(ticket)
	var outcome txOutcome
	err := t.inTx(ctx, level, func(tx *sql.Tx) error {
		kept, err := t.lockKey(ctx, tx, ticket.Key, digest, timeout)
		if err != nil {
			return rolledBack(fmt.Errorf("reserve the key in comanda_tx_results: %w", err))
		}
		if kept != nil && !kept.givesWay(digest, node.RetiredKeys(ctx)) {
			outcome = *kept
			return errIsKept
		}
		if kept != nil {
			err := passFence(ctx, tx, ticket.Key, digest)
			if err != nil {
				return rolledBack(err)
			}
		}
		outcome, err = t.callBehindSavepoint(ctx, tx, ticket.Key, do)
		if err != nil {
			return err
		}
		outcome.digest = digest
		store := sqlStoreOutcome
		if !t.isSQLite {
			store += andRestoreIdentity
		}
		_, err = tx.ExecContext(ctx, store, outcome.result, outcome.rejection, ticket.Key)
		if err != nil {
			return rolledBack(fmt.Errorf("store the outcome: %w", err))
		}
		return nil
	})
	if err != nil && !errors.Is(err, errIsKept) {
		return nil, err
	}
	return outcome.replay(digest)
}

// errIsKept ends a transaction that has found its ticket's outcome, and has nothing to commit.
var errIsKept = errors.New("comanda_tx_results has the outcome")

// inTx runs body in a transaction, and commits that unless body fails.
func (t *transactions) inTx(ctx context.Context, level sql.IsolationLevel, body func(*sql.Tx) error) error {
	if t.ownFile.pool != nil {
		return t.ownFile.inTx(ctx, body)
	}
	tx, end, err := t.begin(ctx, level)
	if sqlStateOf(err) == tooManyClients {
		t.turns.lower(afterTooManyClients)
		return fmt.Errorf("the database has too many clients: %w", Later(0))
	}
	if err != nil {
		return rolledBack(errorOf(ErrUnavailable, "begin a transaction: %w", err))
	}
	defer end()
	if err := body(tx); err != nil {
		return err
	}
	if err := tx.Commit(); err != nil {
		return fmt.Errorf("commit: %w", err)
	}
	return nil
}

// lookup is the effect's node.Effect.Lookup.
func (t *transactions) lookup(ctx context.Context, ticket enqueue.Ticket, _ int) (any, error) {
	deadline, _ := ctx.Deadline() // the relay sets one
	endTurn, hasTurn := t.turns.take(ctx, deadline)
	if !hasTurn {
		return nil, fmt.Errorf("wait for other transactions on Config.AppDB: %w", cmp.Or(ctx.Err(), context.DeadlineExceeded))
	}
	defer endTurn()
	digest := digestOf(ticket)
	var kept *txOutcome
	// At this level it sees the outcome of a transaction for which it has waited.
	err := t.inTx(ctx, sql.LevelReadCommitted, func(tx *sql.Tx) (err error) {
		kept, err = t.lockKey(ctx, tx, ticket.Key, fenceDigest, time.Until(deadline))
		switch {
		case err != nil:
			return fmt.Errorf("lock the key: %w", err)
		case kept == nil:
			return nil
		case !kept.givesWay(digest, node.RetiredKeys(ctx)):
			return errIsKept
		}
		return replaceRow(ctx, tx, ticket.Key, fenceDigest)
	})
	if errors.Is(err, errIsKept) {
		return kept.replay(digest)
	}
	if err != nil { // it is not wrapped, since it proves nothing about the function's call
		return nil, errors.New("put a fence into comanda_tx_results: " + translate.Text(err))
	}
	return nil, rolledBack(errors.New("comanda_tx_results has no outcome, so its function has committed nothing"))
}

// lockKey inserts a key's row and returns nil, or returns the row that exists. It has any other transaction with the key wait.
// It is a transaction's first statement, so that on SQLite it takes the write lock, and on PostgreSQL makes its settings.
func (t *transactions) lockKey(ctx context.Context, tx *sql.Tx, key, digest string, timeout time.Duration) (*txOutcome, error) {
	statement, args := sqlLockKey, []any{key, digest, node.RetiredKeys(ctx), time.Now().UnixMilli()}
	if !t.isSQLite {
		statement, args = sqlSetAndLockKey, append(args, strconv.FormatInt(max(1, timeout.Milliseconds()), 10))
	}
	locked, err := tx.ExecContext(ctx, statement, args...)
	if err != nil {
		return nil, err
	}
	inserted, err := locked.RowsAffected()
	if err != nil {
		return nil, err
	}
	if inserted > 0 {
		return nil, nil
	}
	kept, err := readOutcome(ctx, tx, key)
	return &kept, err
}

func readOutcome(ctx context.Context, tx *sql.Tx, key string) (o txOutcome, err error) {
	err = tx.QueryRowContext(ctx, sqlReadOutcome, key).Scan(&o.digest, &o.retiredKeys, &o.result, &o.rejection)
	return o, err
}

// passFence lets a call replace a locked row, unless the relay has given up on that call. The row may also be a rejection that has
// replaced the fence since.
func passFence(ctx context.Context, tx *sql.Tx, key, digest string) error {
	err := send.CheckLease(ctx)
	if err != nil {
		return err
	}
	return replaceRow(ctx, tx, key, digest)
}

func replaceRow(ctx context.Context, tx *sql.Tx, key, digest string) error {
	_, err := tx.ExecContext(ctx, sqlReplaceRow, digest, node.RetiredKeys(ctx), time.Now().UnixMilli(), key)
	if err != nil {
		return fmt.Errorf("replace the key's row in comanda_tx_results: %w", err)
	}
	return nil
}

// callBehindSavepoint keeps the key's row, and none of the function's, after a rejection. The savepoint also proves that the
// function has not ended the transaction.
func (t *transactions) callBehindSavepoint(
	ctx context.Context, tx *sql.Tx, key string, do func(*sql.Tx) (json.RawMessage, error),
) (o txOutcome, err error) {
	if _, err := tx.ExecContext(ctx, `SAVEPOINT comanda_step`); err != nil {
		return o, rolledBack(fmt.Errorf("set a savepoint: %w", err))
	}
	end := `RELEASE SAVEPOINT comanda_step`
	if !t.isSQLite {
		end += `; ` + sqlSwapIdentity
	}
	result, failure := do(tx)
	if failure != nil {
		end = `ROLLBACK TO SAVEPOINT comanda_step`
	}
	_, err = tx.ExecContext(ctx, end)
	switch {
	case err != nil:
		return o, t.explainLostSavepoint(ctx, tx, key, failure, err)
	case errors.Is(failure, ErrPermanent) && !isConflict(failure):
		text := strings.ReplaceAll(fmt.Sprintf("%.500s", failure), "\x00", " ") // PostgreSQL stores only text
		o.rejection = sql.NullString{String: strings.ToValidUTF8(text, "?"), Valid: true}
	case failure != nil:
		return o, rolledBack(failure)
	default:
		o.result = sql.NullString{String: string(result), Valid: true}
	}
	return o, nil
}

// explainLostSavepoint leaves it to the lookup whether the function has committed, so it never wraps the function's failure, which
// might say that nothing has happened. Only writes after a rollback leave no trace for the lookup.
func (t *transactions) explainLostSavepoint(ctx context.Context, tx *sql.Tx, key string, failure, cause error) error {
	isOrdinaryFailure := failure != nil && !errors.Is(failure, ErrPermanent)
	// A sound function returns the error after which SQLite has rolled back. With any other error, it may have gone on.
	mayHaveStopped := t.isSQLite && isOrdinaryFailure && causesRollback(failure)
	if !mayHaveStopped && isRolledBack(ctx, tx, key) {
		return needsReview("its transaction was rolled back while its function went on, so any later write of it has stayed")
	}
	switch {
	case errors.Is(failure, ErrUnavailable):
		return errorOf(ErrUnavailable, "%s", translate.Text(failure))
	case isOrdinaryFailure:
		return errors.New(translate.Text(failure))
	case ctx.Err() != nil:
		const advice = "its function has outlasted its timeout; an Add in it must be given its tx, or waits for the write lock"
		return fmt.Errorf("%s: %w", advice, ctx.Err())
	case errors.Is(cause, sql.ErrTxDone):
		return errors.New("its function has ended the transaction by itself")
	}
	return fmt.Errorf("its transaction has failed, as when its function ignores an error or leaves rows open: %w", cause)
}

// The codes of https://sqlite.org/rescode.html after which SQLite may roll back by itself. SQLITE_BUSY is left out: the transaction
// had the write lock, so that error comes from a write after the rollback.
const (
	sqliteNoMemory  = 7
	sqliteInterrupt = 9
	sqliteIOError   = 10
	sqliteFull      = 13
)

func causesRollback(err error) bool {
	for ; err != nil; err = errors.Unwrap(err) {
		switch extendedCodeOf(err) & 0xff {
		case sqliteNoMemory, sqliteInterrupt, sqliteIOError, sqliteFull:
			return true
		}
	}
	return false
}

// extendedCodeOf returns 0 unless err is an error of modernc.org/sqlite or of mattn/go-sqlite3. The latter has only a field for its
// code, and can't be imported without cgo.
func extendedCodeOf(err error) int64 {
	modernc, isModernc := err.(interface{ Code() int })
	if isModernc {
		return int64(modernc.Code())
	}
	value := reflect.ValueOf(err)
	if value.Kind() != reflect.Struct {
		return 0
	}
	code := value.FieldByName("ExtendedCode")
	if !code.CanInt() {
		return 0
	}
	return code.Int()
}

// isRolledBack reports whether the connection still answers, and no longer has the row that this call has reserved.
func isRolledBack(ctx context.Context, tx *sql.Tx, key string) bool {
	row, err := readOutcome(ctx, tx, key)
	if err != nil {
		return errors.Is(err, sql.ErrNoRows)
	}
	return row.digest == fenceDigest || row.rejection.Valid || row.result.Valid
}
