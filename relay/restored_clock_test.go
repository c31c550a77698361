package relay

import (
	"testing"
	"time"

	"comanda/store"
)

// The box's clock is slow and claims to be right, so the shop has dated the last orders of the gap after the restore.
func TestSlowClockRepeatsNoRefundOfTheGap(t *testing.T) {
	for name, c := range map[string]struct {
		list  store.ListState
		ahead time.Duration
	}{
		"before the list was read whole": {store.ListRead, 30 * time.Second},
		"without a list":                 {store.NoList, time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			s := newRestoredShop(t, "refund")
			s.do(func(tx *store.Tx) error { return tx.PutSource(store.Source{Name: "shop"}) })
			s.do(func(tx *store.Tx) error { return tx.SetListState("shop", c.list) })
			s.restore()
			s.start()
			outside(t, s.db, `UPDATE epochs SET synchronised = 1`)
			arrive := func(order string) {
				s.do(func(tx *store.Tx) error {
					paidAt := tx.Now() + c.ahead.Milliseconds()
					return tx.PutSale(store.Sale{OrderID: order, Source: "shop", State: store.SaleDecided, PaidAt: &paidAt})
				})
				s.refuse(order)
			}
			s.g.did["refund:made"] = 1
			arrive("made")
			arrive("wanted")
			s.drain()
			s.sent()
			s.has("made", "done, back 1000.00")
			s.awaiting("1 refund, 1000.00 MXN in all")

			s.catchUp()
			arrive("new")
			s.drain()
			s.sent("refund:new", "refund:wanted")
		})
	}
}
