package queue

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"

	"comanda/relay/internal/lane"
	"comanda/relay/node"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/enqueue"
)

// A function that writes comanda's own file runs on the connection of comanda's writer, and shares its commit with other functions.

type ownFile struct {
	db   *store.DB
	pool *db.Pool // nil if the functions write another database
}

// inTx is transactions.inTx. body is repeated if another function has ended their shared transaction.
func (f ownFile) inTx(ctx context.Context, body func(*sql.Tx) error) error {
	for {
		err := f.inPart(ctx, body)
		if !errors.Is(err, db.ErrRepeat) {
			return err
		}
	}
}

func (f ownFile) inPart(ctx context.Context, body func(*sql.Tx) error) (err error) {
	conn, err := f.pool.ConnForCall(ctx)
	if err != nil {
		return notBegun(ctx, err)
	}
	part, err := f.db.BeginPart(ctx)
	if err != nil {
		return notBegun(ctx, errors.Join(err, conn.Close()))
	}
	defer func() {
		_ = conn.Close() // it goes back to its pool
		hasEnded := part.HasEnded()
		endErr := part.End()
		switch {
		case hasEnded && !errors.Is(err, ErrPermanent):
			err = rolledBack(withAdvice(ctx, err))
		case errors.Is(endErr, db.ErrRepeat):
			err = endErr
		case endErr != nil && err == nil:
			err = fmt.Errorf("commit: %w", endErr)
		}
	}()
	err = part.Call(ctx, conn, body)
	if err != nil && !errors.As(err, new(provenError)) && !errors.Is(err, ErrPermanent) {
		return rolledBack(err)
	}
	return err
}

func notBegun(ctx context.Context, err error) error {
	if ctx.Err() != nil { // it is the fault of other tickets
		return Later(0)
	}
	return rolledBack(errorOf(ErrUnavailable, "begin a transaction: %w", err))
}

func withAdvice(ctx context.Context, failure error) error {
	if ctx.Err() == nil {
		return failure
	}
	return fmt.Errorf("%w; an Add in it must be given its tx, or waits for the write lock", failure)
}

// orInTransition runs a function inside its run's transition if the relay asks for that. Its step commits with its writes then, so it
// needs no row in comanda_tx_results.
func orInTransition(do txFunc, alone node.Func) node.Func {
	return func(ctx context.Context, ticket enqueue.Ticket, attempt int) (any, error) {
		call := lane.CallOf(ctx)
		if call == nil {
			return alone(ctx, ticket, attempt)
		}
		var result json.RawMessage
		err := call.Part.Call(ctx, call.Conn, func(tx *sql.Tx) (err error) {
			result, err = callChecked(ctx, do, tx, ticket, attempt)
			return err
		})
		if err != nil {
			return nil, rolledBack(withAdvice(ctx, err))
		}
		return result, nil
	}
}
