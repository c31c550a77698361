package store

import (
	"slices"
	"testing"

	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
)

func TestRestoreNamesForgottenOrders(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	empty := backupOf(t, openNew(t)).File
	with := func(ids string) string {
		return bareCopy(t, empty, `INSERT INTO orders (order_id, event_id, customer_id, amount, currency, category, priority, credit_ok, decision, decided_at)
			SELECT value, value, 'c', '1', 'MXN', '', '', 0, 'refund', 1 FROM json_each('`+ids+`')`)
	}
	r, err := Restore(t.Context(), backup.RestoreRequest{From: with(`["a", "b"]`), To: with(`["z", "a", "c"]`)}, db.Options{})
	noError(t, err)
	if r.Forgotten != 2 || !slices.Equal(r.ForgottenIDs, []string{"z", "c"}) {
		t.Errorf("want z and c: %+v", r)
	}
}
