package server

import (
	"errors"
	"testing"
	"testing/synctest"

	"comanda/handlers/shop/order"
	"comanda/handlers/shop/triage"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// A group commit may run the deciding transaction again and find another world: only its last run
// counts. Here the first run meets an event that its group then takes back.
func TestLastRunOfTheTransactionCounts(t *testing.T) {
	pgtest.FileOnly(t, "an order in the transaction of other writes")
	synctest.Test(t, func(t *testing.T) {
		r := newClosedRig(t)
		points := 0
		r.srv.director.Crash = func(string) { points++ }
		block, results := make(chan struct{}), make(chan error, 3)
		update := func(fn func(*outbox.Tx) error) {
			go func() { results <- r.db.Update(t.Context(), fn) }()
			synctest.Wait() // it stands in the queue
		}
		update(func(*outbox.Tx) error { <-block; return nil })
		other, err := order.Decode([]byte(body("E", "O1", "5", oneLine)))
		if err != nil {
			t.Fatal(err)
		}
		digest := other.Digest()
		run, firstErr := 0, error(nil)
		update(func(tx *outbox.Tx) error {
			run++
			if run > 1 {
				return nil
			}
			_, firstErr = shop.In(tx).Record(shop.Decision{Event: shop.Event{EventID: "E", OrderID: "O1", Body: []byte("{}"), Digest: digest[:], Outcome: "decided"}})
			return firstErr
		})
		answers := make(chan error, 1)
		go func() {
			a, err := r.srv.director.Triage(t.Context(), triage.Arrival{}, []byte(body("E", "O2", "5", oneLine)))
			if err == nil && a.Status != triage.StatusAccepted {
				err = errors.New("status " + a.Status)
			}
			answers <- err
		}()
		synctest.Wait()
		update(func(*outbox.Tx) error { return errors.New("the group is run again one by one") })
		close(block)
		if err := <-answers; err != nil {
			t.Error(err)
		}
		if run != 2 || firstErr != nil || points != 2 {
			t.Errorf("%d runs, the first with %v, %d crash points", run, firstErr, points)
		}
		r.holds(1, 1, 1)
	})
}

// The crash point counts orders, not runs.
func TestCrashPointOnceAnOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newClosedRig(t)
		points := map[string]int{}
		r.srv.director.Crash = func(p string) { points[p]++ }
		block, results := make(chan struct{}), make(chan error, 2)
		go func() { results <- r.db.Update(t.Context(), func(*outbox.Tx) error { <-block; return nil }) }()
		synctest.Wait()
		answers := make(chan error, 1)
		go func() {
			_, err := r.srv.director.Triage(t.Context(), triage.Arrival{}, []byte(contractBody))
			answers <- err
		}()
		synctest.Wait()
		go func() { results <- r.db.Update(t.Context(), func(*outbox.Tx) error { return errors.New("again") }) }()
		synctest.Wait()
		close(block)
		if err := <-answers; err != nil {
			t.Error(err)
		}
		if points["triage.before_commit"] != 1 || points["triage.after_commit"] != 1 {
			t.Errorf("%v", points)
		}
	})
}
