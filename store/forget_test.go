package store

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"comanda/store/lab/filetest"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/retain"
	"comanda/store/shop"
)

func TestForgetSparesOtherAndOpenRefusals(t *testing.T) {
	db := openNew(t)
	const theirs = 3
	for _, r := range []shop.Refused{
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
		update(t, db, func(tx *outbox.Tx) error { return shop.In(tx).KeepRefused(r) })
	}
	for id := range int64(theirs) {
		_, err := db.Retention.Forget(t.Context(), "shop/7", "ana", nil)
		wantError(t, err, "dismiss it")
		wantNumber(t, db, 0, `SELECT count(*) FROM refused_bodies WHERE length(body) = 0`)
		update(t, db, func(tx *outbox.Tx) error {
			_, err := shop.In(tx).DismissRefused(id+1, "ana", "Lupe came by")
			return err
		})
	}
	_, err := db.Retention.Forget(t.Context(), "shop/7", "ana", nil)
	noError(t, err)
	wantNumber(t, db, 0, `SELECT count(*) FROM operator_log WHERE detail LIKE 'Lupe%'`)
	wantNumber(t, db, theirs, `SELECT count(*) FROM refused_bodies WHERE length(body) = 0`)
}

func TestPruneAndForgetBesideLitestream(t *testing.T) {
	pgtest.FileOnly(t, "the -wal")
	testrun.Long(t, "waits for a reader")
	synctest.Test(t, func(t *testing.T) {
		db := openNew(t)
		c := filetest.Client(t, db.Path())
		filetest.Exec(t, c, `CREATE TABLE _litestream_seq (id); CREATE TABLE _litestream_lock (id)`)
		filetest.Exec(t, c, `BEGIN; SELECT count(*) FROM _litestream_seq`)
		put(t, db, "test", 1)
		_, err := db.Retention.Prune(t.Context(), retain.Pruning{})
		noError(t, err)
		_, err = db.Retention.Forget(t.Context(), "7", "ana", nil)
		wantError(t, err, "stay in the -wal")
	})
}

func TestForgetRemovesAnAbandonedCopy(t *testing.T) {
	pgtest.FileOnly(t, "copies")
	db := openNew(t)
	copied := filepath.Join(filepath.Dir(db.Path()), ".comanda-partial-1", "copy")
	noError(t, errors.Join(os.Mkdir(filepath.Dir(copied), 0o700), os.WriteFile(copied, []byte("CUS-7"), 0o600)))
	_, err := db.Retention.Forget(t.Context(), "CUS-7", "ana", nil)
	noError(t, err)
	if fileSize(copied) > 0 {
		t.Error("the copy of a killed process is still there")
	}
}

func TestForgetKnowsEverySpelling(t *testing.T) {
	t.Parallel()
	s := newTill(t)
	for id, customer := range map[string]string{"1": "C-1", "2": "dona lupe", "till/3": "till/DOÑA LUPE", "4": "c-1", "5": "Otra Doña Lupe"} {
		s.sell(pesos(id, customer, "5.00"))
	}
	c := claim(t, s.db, outbox.ClaimRequest{Limit: 5})
	settleAll(t, s.db, c, c.Tickets...)
	s.index()
	update(t, s.db, func(tx *outbox.Tx) error {
		return errors.Join(shop.In(tx).NameCustomer("C-1", "Doña Lupe", "ana"),
			shop.In(tx).PutSale(shop.Sale{OrderID: "pos/6", Source: "pos", State: shop.SaleDecided, Sale: shop.JSON(`{"customer_id":"pos/Dona Lupe"}`)}),
			shop.In(tx).KeepRefused(shop.Refused{Source: "web", Problem: "invalid-order", Body: []byte(`{"customer_id":"do\u00f1a lupe"}`)}))
	})
	_, err := s.db.Retention.Forget(t.Context(), "C-1", "ana", sealFinished)
	wantError(t, err, "dismiss it")
	update(t, s.db, func(tx *outbox.Tx) error { _, err := shop.In(tx).DismissRefused(1, "ana", ""); return err })
	if r, err := s.db.Retention.Forget(t.Context(), "dona lupe", "ana", sealFinished); err != nil || r != (retain.ForgetReport{Orders: 4, Refused: 1, Name: true}) {
		t.Errorf("forgotten: %+v (%v)", r, err)
	}
	wantNumber(t, s.db, 0, `SELECT count(*) FROM orders WHERE (customer_id = '(forgotten)') = (order_id IN ('4', '5'))`)
}

func TestForgottenPaymentCountsOnce(t *testing.T) {
	t.Parallel()
	db := newTill(t).db
	note := func(kind string) error {
		return db.Update(t.Context(), func(tx *outbox.Tx) error {
			_, _, err := shop.In(tx).NoteEntry("1", shop.Entry{Kind: kind, CustomerID: "C-1", Amount: "5.00", Currency: "MXN"})
			return err
		})
	}
	noError(t, errors.Join(note(shop.EntryCharge), note(shop.EntryPayment)))
	_, err := db.Retention.Forget(t.Context(), "C-1", "ana", nil)
	noError(t, err)
	wantError(t, note(shop.EntryPayment), "was forgotten")
	wantError(t, note(shop.EntryCharge), "was forgotten")
	if a, err := db.Query(t.Context(), sqlText("doctor.sqlNoBalanceWrong")); err != nil || len(a.Rows) > 0 {
		t.Errorf("wrong balances: %v (%v)", a.Rows, err)
	}
}
