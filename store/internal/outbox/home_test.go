package outbox_test

import (
	"errors"
	"testing"

	"comanda/store/internal/outbox"
	"comanda/store/pgtest"
)

func TestMachineOfAFile(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	db := openNew(t)
	for i, c := range []struct {
		machine         string
		adopt, grounded bool
		epochs          int64
	}{{}, {machine: "a"}, {}, {"b", false, true, 0}, {"b", false, true, 0}, {"a", true, false, 0}, {"b", true, false, 1}, {"b", false, false, 1}, {"a", false, true, 1}} {
		db.Unground()
		h, err := db.NewHolder(t.Context(), 1)
		noError(t, err)
		_, err = db.MoveIn(t.Context(), h, c.machine, c.adopt)
		noError(t, errors.Join(err, db.Depart(t.Context(), h), h.Close()))
		if got := claim(t, db, outbox.ClaimRequest{Limit: 1}).Paused; got != c.grounded {
			t.Errorf("start %d: grounded %v", i, got)
		}
		wantNumber(t, db, c.epochs, `SELECT count(*) FROM epochs`)
	}
}
