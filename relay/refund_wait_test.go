package relay

import (
	"crypto/sha256"
	"fmt"
	"testing"
	"time"

	"comanda/relay/internal/relaytest"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// connect gives the till the source shop, whose server started an hour ago.
func (s *till) connect(list shop.ListState) {
	s.g.can = false
	relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
		return shop.In(tx).PutSource(shop.Source{Name: "shop", SeenAt: tx.Now() - time.Hour.Milliseconds()})
	})
	s.listIs(list)
}

// connectUnreadable gives the till a source whose list has just failed.
func (s *till) connectUnreadable() {
	s.connect(shop.ListRead)
	relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
		return shop.In(tx).PutSource(shop.Source{Name: "shop", PullError: "no route"})
	})
}

func (s *till) listIs(list shop.ListState) {
	relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error { return shop.In(tx).SetListState("shop", list) })
}

func (s *till) wantList(want shop.ListState) {
	s.Helper()
	if got := s.value(`SELECT list_state FROM sources`); got != string(want) {
		s.Fatalf("the list is %s, want %s", got, want)
	}
}

// webhook keeps the delivery with this id, as a part of a batch unless that is 0.
func (s *till) webhook(id, batch int64) {
	digest := sha256.Sum256(fmt.Append(nil, id))
	relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
		_, err := shop.In(tx).KeepDelivery(shop.Delivery{Source: "shop", CameBy: shop.ByWebhook, Headers: shop.JSON("{}"), Body: shop.Text("{}"), Digest: digest[:], Batch: batch})
		return err
	})
}

func (s *till) read(id int64) {
	relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
		_, err := shop.In(tx).SettleDelivery(shop.Delivery{ID: id, State: shop.DeliverySkipped})
		return err
	})
}

func TestRefundWaitsForDeliveries(t *testing.T) {
	atTill(t, "for those that were there, and for no later one", func(s *till) {
		s.connect(shop.NoList)
		s.part("P", "a")
		s.webhook(1, 0)
		s.passes(5, time.Second)
		s.want(1, "pending", "message 1 of the source shop", 0)
		s.webhook(2, 0)
		s.webhook(3, 1)
		s.read(1)
		s.passes(5, time.Second)
		s.want(1, "pending", "message 3", 0)
		s.read(3)
		s.passes(5, time.Second)
		s.want(1, "done", "", 1)
		if relaytest.Ticket(s.T, s.db, 1).Failures != 0 {
			s.Error("waiting was charged")
		}
	})
	atTill(t, "for one about its order that was set aside, until a person closes it", func(s *till) {
		s.connect(shop.NoList)
		relaytest.Outside(s.T, s.db, `INSERT INTO sales (order_id, source, state, first_at, settled_at) VALUES ('P', 'shop', 'decided', 1, 1)`)
		setAside := func(id int64) {
			s.webhook(id, 0)
			relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
				_, err := shop.In(tx).SettleDelivery(shop.Delivery{ID: id, State: shop.DeliveryAside, Reason: "unreadable", OrderID: "P"})
				return err
			})
		}
		setAside(1) // it is older than the return
		time.Sleep(time.Second)
		s.part("P", "a")
		setAside(2)
		s.passes(3, time.Hour)
		s.want(1, "pending", "message 2 of the source shop, which was set aside", 0)
		relaytest.Outside(s.T, s.db, `UPDATE deliveries SET state = 'closed' WHERE id = 2`)
		s.passes(1, 0)
		s.want(1, "done", "", 1)
	})
	atTill(t, "a short wait keeps the claim", func(s *till) {
		s.connect(shop.NoList)
		s.part("P", "a")
		s.webhook(1, 0)
		time.AfterFunc(100*time.Millisecond, func() { s.read(1) })
		s.passes(1, 0)
		s.want(1, "done", "", 1)
	})
	atTill(t, "not for ever if no server reads them", func(s *till) {
		s.connect(shop.NoList)
		s.part("P", "a")
		s.webhook(1, 0)
		s.passes(10, 10*time.Second)
		s.want(1, "pending", "message 1", 0)
		s.passes(6, 10*time.Second)
		s.want(1, "done", "", 1)
	})
	atTill(t, "for old ones after a server's start", func(s *till) {
		s.connect(shop.NoList)
		s.part("P", "a")
		s.webhook(1, 0)
		time.Sleep(time.Hour)
		relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
			return shop.In(tx).PutSource(shop.Source{Name: "shop", SeenAt: tx.Now()})
		})
		s.passes(3, time.Second)
		s.want(1, "pending", "message 1", 0)
	})
	atTill(t, "not if no source can know of the order", func(s *till) {
		s.connect(shop.ListWanted)
		s.sell("CASH", "")
		s.part("CASH", "a")
		s.webhook(1, 0)
		s.passes(1, 0)
		s.want(1, "done", "", 1)
	})
}

func TestRefundWaitsForLists(t *testing.T) {
	atTill(t, "after an outage", func(s *till) {
		s.connect(shop.ListRead)
		s.part("P", "a")
		s.g.Set(always(notSent))
		s.passes(1, 2*time.Minute)
		s.wantList(shop.ListBehind)
		s.g.Set(nil)
		s.passes(3, time.Second)
		s.wantList(shop.ListWanted)
		s.listIs(shop.ListReading)
		s.passes(4, time.Minute)
		s.want(1, "pending", "the list of the source shop", 1)
		s.listIs(shop.ListRead)
		s.passes(1, 0)
		s.want(1, "done", "", 2)
	})
	atTill(t, "an outage that the target's own list shows costs the source no read", func(s *till) {
		s.connect(shop.ListRead)
		s.part("P", "a")
		s.g.can, s.g.problem = true, &shop.Listing{Outage: &notSent}
		s.passes(10, 2*time.Minute)
		s.wantList(shop.ListBehind)
		s.g.problem = nil
		s.passes(1, 0)
		s.wantList(shop.ListWanted)
		s.want(1, "pending", "the list of the source shop", 0)
	})
	atTill(t, "after a relay's start, and only once if its server is down", func(s *till) {
		s.connect(shop.ListRead)
		time.Sleep(time.Hour)
		s.part("P", "a")
		s.passes(0, 0)
		s.runner.lanes.All[0].Target.Looping.Store(true)
		s.passes(5, 5*time.Second)
		s.want(1, "pending", "the list of the source shop", 0)
		s.passes(4, 5*time.Second)
		s.want(1, "done", "", 1)
		s.part("P", "b")
		s.passes(1, 0)
		s.want(2, "done", "", 2)
	})
	atTill(t, "where no webhook would tell of a refund in the shop, once for a burst", func(s *till) {
		s.connect(shop.ListRead)
		relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error { return shop.In(tx).PutSource(shop.Source{Name: "shop", ByList: true}) })
		time.Sleep(50 * time.Second)
		s.part("P", "a")
		s.passes(2, time.Second)
		s.want(1, "pending", "the list of the source shop", 0)
		s.wantList(shop.ListWanted)
		s.listIs(shop.ListRead)
		s.passes(2, time.Second)
		s.part("P", "b")
		s.passes(1, 0)
		s.want(2, "done", "", 2)
	})
	atTill(t, "after a read that failed before it waited, and for one more read only", func(s *till) {
		s.connectUnreadable()
		s.part("P", "a")
		s.passes(0, 0)
		s.runner.lanes.All[0].Target.Looping.Store(true)
		time.Sleep(time.Minute)
		s.listIs(shop.ListRead)
		time.Sleep(18 * time.Minute)
		s.passes(2, time.Second)
		s.want(1, "pending", "the list of the source shop", 0)
		s.wantList(shop.ListWanted)
		s.listIs(shop.ListRead)
		time.Sleep(30 * time.Second) // the longest pause between two looks
		s.passes(1, 0)
		s.want(1, "done", "", 1)
	})
	atTill(t, "not for a failed one in a single pass, which can't tell that it has waited", func(s *till) {
		s.connectUnreadable()
		s.part("P", "a")
		time.Sleep(18 * time.Minute)
		s.passes(1, 0)
		s.want(1, "done", "", 1)
	})
	atTill(t, "not for ever if the server dies over it", func(s *till) {
		s.connect(shop.ListReading)
		s.part("P", "a")
		s.passes(7, time.Minute)
		s.want(1, "done", "", 1)
	})
}
