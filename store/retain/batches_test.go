package retain

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/prune"
)

func TestLongJobGivesWayToOrders(t *testing.T) {
	pgtest.FileOnly(t, "a simulated clock")
	const restForOrders, batchSteps = 2 * time.Second, 200
	for name, c := range map[string]struct {
		orders         bool
		patience, want time.Duration
	}{
		"a quiet shop":       {false, time.Hour, 0},
		"a busy shop":        {true, time.Hour, 4 * restForOrders},
		"patience that ends": {true, restForOrders, restForOrders},
		"a hurry":            {true, 0, 0},
	} {
		path := migratedPath(t)
		synctest.Test(t, func(t *testing.T) {
			db, began := open(t, path, db.Options{Synchronous: "OFF"}), time.Now()
			noError(t, db.inBatches(t.Context(), &prune.Courtesy{Patience: c.patience}, func(tx *Tx, i int) (_ bool, err error) {
				if i == 0 || (c.orders && i%batchSteps == 0) {
					_, err = tx.shop.Record(decisionOf(pesos(fmt.Sprint(i), "C", "1.00")))
				}
				return i < 5*batchSteps, err
			}))
			if rested := time.Since(began); rested != c.want {
				t.Errorf("%s: six batches rested %v, want %v", name, rested, c.want)
			}
		})
	}
}
