package relay

import (
	"testing"
	"time"

	"comanda/relay/internal/relaytest"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// The box's clock is slow and claims to be right, so the shop has dated the last orders of the gap after the restore.
func TestSlowClockRepeatsNoRefundOfTheGap(t *testing.T) {
	for name, c := range map[string]struct {
		list  shop.ListState
		ahead time.Duration
	}{
		"before the list was read whole": {shop.ListRead, 30 * time.Second},
		"without a list":                 {shop.NoList, time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			s := newRestoredShop(t, "refund")
			s.do(func(tx *outbox.Tx) error { return shop.In(tx).PutSource(shop.Source{Name: "shop"}) })
			s.do(func(tx *outbox.Tx) error { return shop.In(tx).SetListState("shop", c.list) })
			s.restore()
			s.start()
			relaytest.Outside(t, s.db, `UPDATE epochs SET synchronised = 1`)
			arrive := func(order string) {
				s.do(func(tx *outbox.Tx) error {
					paidAt := tx.Now() + c.ahead.Milliseconds()
					return shop.In(tx).PutSale(shop.Sale{OrderID: order, Source: "shop", State: shop.SaleDecided, PaidAt: &paidAt})
				})
				s.refuse(order)
			}
			s.g.Did["refund:made"] = 1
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
