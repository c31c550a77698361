package store

import (
	"crypto/sha256"
	"fmt"
	"testing"
	"time"

	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// delivery is one of the source shop.
func delivery(body string) shop.Delivery {
	sum := sha256.Sum256([]byte(body))
	return shop.Delivery{Source: "shop", CameBy: shop.ByWebhook, Headers: shop.JSON("{}"), Body: shop.Text(body), Digest: sum[:]}
}

// The same delivery again is counted, unless it stands in the shop's list; one that was settled is not settled again.
func TestDeliveriesOnce(t *testing.T) {
	db := openNew(t)
	keep := func(d shop.Delivery) bool {
		t.Helper()
		fresh := false
		update(t, db, func(tx *outbox.Tx) (err error) { fresh, err = shop.In(tx).KeepDelivery(d); return err })
		return fresh
	}
	first, pulled := delivery("{}"), delivery("{}")
	pulled.CameBy = shop.ByPull
	if a, b, c := keep(first), keep(first), keep(pulled); !a || b || c {
		t.Errorf("fresh: %t, %t, %t", a, b, c)
	}
	d := view(t, db, func(tx *outbox.Tx) (shop.Delivery, error) { return shop.In(tx).Delivery(1) })
	if d.Copies != 1 || string(d.Body) != "{}" || d.State != shop.DeliveryWaiting {
		t.Errorf("%+v", d)
	}
	d.State, d.OrderID, d.Asked = shop.DeliveryDecided, "shop/1", shop.Text("[]")
	var won [2]bool
	update(t, db, func(tx *outbox.Tx) (err error) { won[0], err = shop.In(tx).SettleDelivery(d); return err })
	d.OrderID = "shop/2"
	update(t, db, func(tx *outbox.Tx) (err error) { won[1], err = shop.In(tx).SettleDelivery(d); return err })
	d = view(t, db, func(tx *outbox.Tx) (shop.Delivery, error) { return shop.In(tx).Delivery(1) })
	if won != [2]bool{true, false} || d.OrderID != "shop/1" || string(d.Asked) != "[]" {
		t.Errorf("settled %v: %+v", won, d)
	}
}

// A go-live that was stored by a wrong clock moves when that clock is set; one of an earlier boot was right.
func TestSourcesFollowTheClock(t *testing.T) {
	m := &machine{Wall: time.Unix(1_000_000, 0), Boot: "boot 1", BootMS: 40_000}
	db := open(t, migratedPath(t), m.Options())
	claim(t, db, outbox.ClaimRequest{Limit: 1}) // the file learns of this boot
	live := func(name string) int64 {
		t.Helper()
		return *view(t, db, func(tx *outbox.Tx) (shop.Source, error) { s, _, err := shop.In(tx).Source(name); return s, err }).LiveAt
	}
	begin := func(name string) {
		update(t, db, func(tx *outbox.Tx) error {
			now := tx.Now()
			return shop.In(tx).PutSource(shop.Source{Name: name, LiveAt: &now, SeenAt: now})
		})
	}
	begin("wrong")
	m.Wall = m.Wall.Add(50 * 365 * 24 * time.Hour)
	claim(t, db, outbox.ClaimRequest{Limit: 1})
	if got := live("wrong"); got != m.Wall.UnixMilli() {
		t.Errorf("the go-live is %s, the clock says %s", time.UnixMilli(got), m.Wall)
	}
	begin("right")
	right := live("right")
	m.Boot, m.Wall = "boot 2", time.Unix(40, 0) // without a battery
	claim(t, db, outbox.ClaimRequest{Limit: 1})
	m.Wall = time.UnixMilli(right).Add(time.Hour)
	claim(t, db, outbox.ClaimRequest{Limit: 1})
	if live("right") != right || live("wrong") != right {
		t.Errorf("go-lives of an earlier boot moved by %d ms", live("right")-right)
	}
}

// A time that a clock wrote while it was kept right never moves, and a time in the future of such a clock is cut back.
// One that is written just after a step is not moved by that step again.
func TestSourcesUnderAWrongClock(t *testing.T) {
	m, right := &machine{Wall: time.Unix(2_000_000_000, 0), Boot: "boot 1", BootMS: 40_000}, true
	options := m.Options()
	options.Synchronised = func() (bool, error) { return right, nil }
	db, began := open(t, migratedPath(t), options), m.Wall.UnixMilli()
	change := func(fn func(s *shop.Source, now int64)) (s shop.Source) {
		update(t, db, func(tx *outbox.Tx) (err error) {
			if s, _, err = shop.In(tx).OpenSource("shop"); err != nil {
				return err
			}
			s.Name = "shop"
			fn(&s, tx.Now())
			return shop.In(tx).PutSource(s)
		})
		claim(t, db, outbox.ClaimRequest{Limit: 1})
		return view(t, db, func(tx *outbox.Tx) (shop.Source, error) { s, _, err := shop.In(tx).Source("shop"); return s, err })
	}
	change(func(s *shop.Source, now int64) { s.LiveAt, s.SeenAt = &now, now })
	m.Wall, right = m.Wall.Add(480*time.Hour), false
	if s := change(func(s *shop.Source, now int64) { s.BackAt = now }); *s.LiveAt != began || s.BackAt != m.Wall.UnixMilli() {
		t.Errorf("under a fast clock the go-live has moved by %d ms, and the new time by %d", *s.LiveAt-began, s.BackAt-m.Wall.UnixMilli())
	}
	m.Boot, m.Wall, right = "boot 2", time.UnixMilli(began).Add(time.Hour), true
	if s := change(func(*shop.Source, int64) {}); s.BackAt != m.Wall.UnixMilli() || s.SeenAt != s.BackAt {
		t.Errorf("after a boot with the right time: %+v", s)
	}
}

// stopUnbegun stops a ticket as the book does when its order is cancelled.
func stopUnbegun(tx *outbox.Tx, id int64) (stopped bool, err error) {
	t, err := tx.Ticket(id)
	if err != nil {
		return false, err
	}
	return outbox.StopUnbegun(tx, t, "decided", outbox.Plainly("cancelled"))
}

// Only tickets that have not begun are stopped, and the counts follow.
func TestStopUnbegun(t *testing.T) {
	db := openNew(t)
	update(t, db, func(tx *outbox.Tx) error {
		var tickets []outbox.NewTicket
		for i := range 3 {
			tickets = append(tickets, outbox.NewTicket{AggregateID: "O", EffectType: outbox.TicketInventorySync, Payload: "{}", Key: fmt.Sprint(i)})
		}
		_, err := tx.InsertTickets(tickets...)
		return err
	})
	claim(t, db, outbox.ClaimRequest{Limit: 1})
	stopped := 0
	for id := int64(1); id <= 3; id++ {
		update(t, db, func(tx *outbox.Tx) error {
			ok, err := stopUnbegun(tx, id)
			if ok {
				stopped++
			}
			return err
		})
	}
	counts := view(t, db, func(tx *outbox.Tx) (views.Counts, error) { return views.In(tx).Counts() })
	if stopped != 2 || counts.Dead != 2 {
		t.Errorf("%d stopped, %+v", stopped, counts)
	}
}
