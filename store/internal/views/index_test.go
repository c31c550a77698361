package views

import (
	"fmt"
	"testing"
)

func TestBacklogIsReadOnceASnapshot(t *testing.T) {
	t.Parallel()
	db := openNew(t)
	update(t, db, func(tx *Tx) error { return accept(tx, "1") })
	noError(t, db.Index(t.Context(), 1, nil))
	update(t, db, func(tx *Tx) error { return accept(tx, "2") })
	noError(t, db.View(t.Context(), func(tx *Tx) error {
		before, _ := tx.Totals(0, 2*tx.Now())
		kept := tx.backlog
		again, err := tx.Totals(0, 2*tx.Now())
		if kept == nil || kept != tx.backlog || fmt.Sprint(before) != fmt.Sprint(again) {
			t.Errorf("backlog %p, then %p; totals %v, then %v", kept, tx.backlog, before, again)
		}
		return err
	}))
}
