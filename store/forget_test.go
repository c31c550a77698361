package store

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"comanda/store/internal/filetest"
	"comanda/store/testrun"
)

func TestForgetSparesOtherAndOpenRefusals(t *testing.T) {
	db := openNew(t)
	const theirs = 3
	for _, r := range []Refused{
		{Source: "shop", Body: []byte(`{"customer_id":7}`)},
		{Source: "shop", Body: []byte(`{"customer": {"id": 7, "na`)},
		{Body: []byte(`[{"customer":{"id":"7"}}]`)},
		{Source: "shop", Body: []byte(`{"id":7,"customer":{"id":8,"orders_count":7}}`)},
		{Source: "shop", Body: []byte(`{"id":7,"customer_id":77,`)},
		{Source: "shop", Body: []byte(`{"customer_id":7`)},
		{Source: "other", Body: []byte(`{"customer_id":7}`)},
		{OrderID: "o", Body: []byte(`{"customer_id":"7"}`)},
	} {
		r.Problem = "invalid-order"
		update(t, db, func(tx *Tx) error { return tx.KeepRefused(r) })
	}
	for id := range int64(theirs) {
		_, err := db.Forget(t.Context(), "shop/7", "ana", nil)
		wantError(t, err, "dismiss it")
		wantNumber(t, db, 0, `SELECT count(*) FROM refused_bodies WHERE body = X''`)
		update(t, db, func(tx *Tx) error { _, err := tx.DismissRefused(id+1, "ana", "Lupe came by"); return err })
	}
	_, err := db.Forget(t.Context(), "shop/7", "ana", nil)
	noError(t, err)
	wantNumber(t, db, 0, `SELECT count(*) FROM operator_log WHERE detail LIKE 'Lupe%'`)
	wantNumber(t, db, theirs, `SELECT count(*) FROM refused_bodies WHERE body = X''`)
}

func TestPruneAndForgetBesideLitestream(t *testing.T) {
	testrun.Long(t, "waits for a reader")
	db := openNew(t)
	c := filetest.Client(t, db.Path())
	filetest.Exec(t, c, `CREATE TABLE _litestream_seq (id); CREATE TABLE _litestream_lock (id)`)
	filetest.Exec(t, c, `BEGIN; SELECT count(*) FROM _litestream_seq`)
	put(t, db, "test", 1)
	_, err := db.Prune(t.Context(), Pruning{})
	noError(t, err)
	_, err = db.Forget(t.Context(), "7", "ana", nil)
	wantError(t, err, "stay in the -wal")
}

func TestForgetRemovesAnAbandonedCopy(t *testing.T) {
	db := openNew(t)
	left := scratchAt(filepath.Join(filepath.Dir(db.Path()), scratchPrefix+"1"))
	noError(t, errors.Join(os.Mkdir(left.dir, 0o700), os.WriteFile(left.file, []byte("CUS-7"), 0o600)))
	_, err := db.Forget(t.Context(), "CUS-7", "ana", nil)
	if noError(t, err); sizeOf(left.file) > 0 {
		t.Error("the copy of a killed process is still there")
	}
}
