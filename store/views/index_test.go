package views

import "testing"

func TestBacklogIsReadOnceASnapshot(t *testing.T) {
	t.Parallel()
	db := openNew(t)
	update(t, db, func(tx *Tx) error { return accept(tx, "1") })
	noError(t, db.Index(t.Context(), 1, nil))
	update(t, db, func(tx *Tx) error { return accept(tx, "2") })
	noError(t, db.View(t.Context(), func(tx *Tx) error {
		kept, _ := tx.unindexed()
		again, err := In(tx.outboxTx).unindexed()
		if len(kept.orders) != 1 || &kept.orders[0] != &again.orders[0] {
			t.Errorf("backlog %v, then another: %v", kept, again)
		}
		return err
	}))
}
