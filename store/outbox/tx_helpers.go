package outbox

import (
	"context"
	"fmt"

	"comanda/store/db"
)

// Map is Tx.Together for the items of a list, with a result for each.
func Map[T, R any](tx *Tx, items []T, fn func(T) (R, error)) ([]R, error) {
	return db.Map(tx.sql, items, fn)
}

// InTurns is Update for a long job of n steps, each of which is whole in itself. On a file they are one transaction. On a
// server each is its own, so that orders come in between; an error after the first is then an ErrUnknownOutcome that says
// how far the job has come. ctx does not end a job that has begun.
func (d *DB) InTurns(ctx context.Context, n int, step func(tx *Tx, i int) error) error {
	if !d.OnServer() {
		return d.Update(ctx, func(tx *Tx) error {
			return tx.sql.ForAll(n, func(i int) error { return step(tx, i) })
		})
	}
	for i := range n {
		switch err := d.Update(ctx, func(tx *Tx) error { return step(tx, i) }); {
		case err != nil && i > 0:
			return fmt.Errorf("%w: %d of its %d parts are done, so look at the rest and repeat it for those: %v", db.ErrUnknownOutcome, i, n, err)
		case err != nil:
			return err
		}
		ctx = context.WithoutCancel(ctx)
	}
	return nil
}

// Kept returns a transaction's one value of a layer's type. The layer keeps there what must outlast a call of its In.
func Kept[T any](tx *Tx) *T {
	for _, value := range tx.kept {
		if kept, is := value.(*T); is {
			return kept
		}
	}
	kept := new(T)
	tx.kept = append(tx.kept, kept)
	return kept
}
