package store

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// sellSets decides so many sets of orders, each order with a body of 2 KB and a payment. The first few are refunded.
func (s *testShop) sellSets(sets int) {
	update(s, s.db, func(tx *outbox.Tx) error {
		for i := range sets * views.IndexSet {
			d := decisionOf(pesos(fmt.Sprint("O", i), "C", "10.00"), []string{"A"}[:min(1, i/10)]...)
			d.Event.Body, d.Payment = shop.Text(`{"note":"`+strings.Repeat("ñ", 1000)+`"}`), fmt.Sprint("pi_", i)
			if _, err := shop.In(tx).Record(d); err != nil {
				return err
			}
		}
		return nil
	})
}

// The index holds the lock across no round trip, and an order that changes after it was read is read again.
func TestIndexGoesAsADraft(t *testing.T) {
	other, url := openOnServer(t)
	p := pgtest.Proxy(t, url)
	s := &testShop{TB: t, db: open(t, p.URL(), db.Options{})}
	s.sellSets(1)
	digest, changed := regexp.MustCompile(`\x40[0-9a-f]{64}`), false
	p.CutWhen(func(toServer bool, data []byte) bool {
		if toServer && !changed && digest.Match(data) { // the commit is on its way
			changed = true
			if err := other.Update(t.Context(), func(tx *outbox.Tx) error {
				_, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: "O99", ID: "p", Amount: "7.25", Who: "test"})
				return err
			}); err != nil {
				t.Error(err)
			}
		}
		return false
	})
	s.index()
	waiting := s.totals(0, 2*tillOpens*1000).ByCurrency[0].Waiting
	if c := s.db.OptimisticCounts(); c != (db.OptimisticCounts{Committed: 1, Refused: 1}) || waiting != (views.Tally{N: 11, Amount: "107.25"}) {
		t.Errorf("%+v, and %v wait", c, waiting)
	}
}

func TestIndexIsLeftToAnotherAtWork(t *testing.T) {
	testrun.Slow(t, "many rows")
	t.Parallel()
	s := newTill(t)
	s.sellSets(4)
	for _, backlog := range []string{"new", "stale"} {
		commits := s.db.Commits()
		s.check(s.db.Views.Index(t.Context(), views.IndexSet, func(int64) {
			oneSet, stop := context.WithCancel(t.Context())
			defer stop()
			_ = s.db.Views.Index(oneSet, views.IndexSet, func(int64) { stop() })
		}))
		if sets := s.db.Commits() - commits; sets != 2 {
			t.Errorf("%d sets of %s orders were written, want one by each", sets, backlog)
		}
		s.index()
		mustExec(t, raw(t, s.db.Path()), `UPDATE index_open SET phase = 'review'`)
	}
}
