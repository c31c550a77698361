package queue

import (
	"cmp"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"comanda/store/enqueue"
)

// PostgreSQL ends one of two transactions that conflict. This file repeats that one, and keeps comanda's own statements from
// causing such conflicts.

// isolationOf checks EffectOptions.Isolation, and fills in its default.
func (r *registry) isolationOf(effect string, level sql.IsolationLevel, hasTransaction bool) sql.IsolationLevel {
	known := []sql.IsolationLevel{sql.LevelSerializable, sql.LevelRepeatableRead, sql.LevelReadCommitted}
	switch {
	case level == sql.LevelDefault:
	case !hasTransaction:
		r.refuse("effect %s: Isolation is only for an effect of NewTxEffect", effect)
	case !slices.Contains(known, level):
		r.refuse("effect %s: Isolation must be sql.LevelSerializable, sql.LevelRepeatableRead or sql.LevelReadCommitted", effect)
	}
	return cmp.Or(level, sql.LevelSerializable)
}

// The codes of https://www.postgresql.org/docs/current/errcodes-appendix.html after which a transaction is rolled back, and may
// succeed if it is repeated.
const (
	serializationFailure = "40001"
	deadlockDetected     = "40P01"
)

// inFailedTransaction is the code of each statement after one that has failed.
const inFailedTransaction = "25P02"

// sqlStateOf knows the errors of pgx and of lib/pq, and is "" for any other.
func sqlStateOf(err error) string {
	var server interface{ SQLState() string }
	if !errors.As(err, &server) {
		return ""
	}
	return server.SQLState()
}

func isConflict(err error) bool {
	state := sqlStateOf(err)
	return state == serializationFailure || state == deadlockDetected || errors.Is(err, errHiddenConflict)
}

var (
	errHiddenCause    = errors.New("a statement has failed, and the function's error does not wrap the cause")
	errHiddenConflict = errors.New("a statement fails only above read committed")
)

// runAt is runOnce for a function that may turn any failed statement into its own error, and so a conflict into a rejection. Such a
// failure counts only if it also happens at read committed, which has no serialization failures. A success there is rolled back.
func (t *transactions) runAt(
	ctx context.Context, ticket enqueue.Ticket, level sql.IsolationLevel, timeout time.Duration, do func(*sql.Tx) (json.RawMessage, error),
) (json.RawMessage, error) {
	if t.isSQLite || level == sql.LevelReadCommitted {
		return t.runOnce(ctx, ticket, level, timeout, do)
	}
	result, err := t.runOnce(ctx, ticket, level, timeout, func(tx *sql.Tx) (json.RawMessage, error) {
		result, err := do(tx)
		if err != nil && sqlStateOf(err) == "" && hasFailedStatement(ctx, tx) {
			return nil, errHiddenCause
		}
		return result, err
	})
	if !errors.Is(err, errHiddenCause) {
		return result, err
	}
	return t.runOnce(ctx, ticket, sql.LevelReadCommitted, timeout, func(tx *sql.Tx) (json.RawMessage, error) {
		_, err := do(tx)
		return nil, cmp.Or(err, errHiddenConflict)
	})
}

func hasFailedStatement(ctx context.Context, tx *sql.Tx) bool {
	_, err := tx.ExecContext(ctx, `SELECT 1`)
	return sqlStateOf(err) == inFailedTransaction
}

const longestConflictPause = 100 * time.Millisecond

// retryConflicts repeats a transaction after a conflict. It does so itself only at the start of the call's timeout, so that a repeat
// has nearly all of that. Then it hands the ticket back, which uses no retry budget either.
func retryConflicts(ctx context.Context, timeout time.Duration, try func() (json.RawMessage, error)) (json.RawMessage, error) {
	handBackAt := time.Now().Add(longestWait(timeout))
	for pause := time.Millisecond; ; pause = min(2*pause, longestConflictPause) {
		result, err := try()
		if !isConflict(err) {
			return result, err
		}
		select {
		case <-time.After(rand.N(pause)):
		case <-ctx.Done():
		}
		if ctx.Err() != nil || time.Now().After(handBackAt) {
			return nil, fmt.Errorf("its transaction conflicts with others (%s): %w", err.Error(), Later(0))
		}
	}
}

// It returns the keys that have no success. The update changes nothing.
const sqlProbeRows = `INSERT INTO comanda_tx_results AS kept (idempotency_key, ticket_digest, retired_keys, created_at) VALUES %s
	ON CONFLICT (idempotency_key) DO UPDATE SET created_at = kept.created_at WHERE kept.result IS NULL RETURNING idempotency_key`

// probeRows is findRows for a transaction on PostgreSQL. A serializable SELECT would conflict with each transaction that adds a key to
// the same page of the index. An INSERT does not count as a read, so this tries to insert the keys, and takes that back.
// It runs behind the savepoint of the function, before that has begun.
func probeRows(ctx context.Context, tx *sql.Tx, keys []string) (isStored map[string]bool, err error) {
	keys = slices.Compact(slices.Sorted(slices.Values(keys))) // parallel steps lock the same rows, and must not deadlock
	isStored = map[string]bool{}
	for _, key := range keys {
		isStored[key] = true
	}
	for some := range slices.Chunk(keys, keysPerQuery) {
		var rows []string
		for i := range some {
			rows = append(rows, "($"+strconv.Itoa(i+1)+", '', 0, 0)")
		}
		lacking, err := queryKeys(ctx, tx, fmt.Sprintf(sqlProbeRows, strings.Join(rows, ", ")), some)
		if err != nil {
			return nil, err
		}
		for _, key := range lacking {
			delete(isStored, key)
		}
	}
	_, err = tx.ExecContext(ctx, `ROLLBACK TO SAVEPOINT comanda_step`)
	return isStored, err
}
