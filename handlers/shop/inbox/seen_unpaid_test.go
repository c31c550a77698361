package inbox

import (
	"context"
	"fmt"
	"testing"
	"time"

	"comanda/handlers/shop/source"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// shopifyShop went live an hour ago. Its list has the orders that changed since the time asked for.
type shopifyShop struct {
	*rig
	source *Source
	orders map[int]shopifyOrder
	reads  int
}

// shopifyOrder is of 100.00 MXN, for the customer 7.
type shopifyOrder struct {
	status        string
	made, changed time.Duration // so long ago
	way           string
}

const day = 24 * time.Hour

func (o shopifyOrder) body(id int) string {
	ago := func(d time.Duration) string { return time.Now().Add(-d).UTC().Format(time.RFC3339) }
	return fmt.Sprintf(`{"id": %d, "financial_status": %q, "created_at": %[3]q, "processed_at": %[3]q, "updated_at": %q, "payment_gateway_names": [%q],
		"customer": {"id": 7}, "total_price_set": {"presentment_money": {"amount": "100.00", "currency_code": "MXN"}}, "line_items": []}`,
		id, o.status, ago(o.made), ago(o.changed), o.way)
}

func newShopifyShop(t *testing.T, change ...func(*source.Config)) *shopifyShop {
	c := source.Config{Name: "shop", Preset: "shopify", Signature: "none", Credit: new(false), Unknown: UnknownAccept, With: map[string]string{"unpaid": "Fiado"}}
	for _, do := range change {
		do(&c)
	}
	c, err := c.Merged()
	if err != nil {
		t.Fatal(err)
	}
	s := &shopifyShop{orders: map[int]shopifyOrder{}}
	s.source, err = OpenSource(c, nil)
	if err != nil {
		t.Fatal(err)
	}
	s.source.API, s.source.TokenFile = s, "x"
	s.rig = newRig(t, s.source)
	s.exec(`UPDATE sources SET live_at = live_at - 3600000`)
	return s
}

func (s *shopifyShop) Ask(context.Context, string) ([]byte, error) { return []byte(`{}`), nil }

func (s *shopifyShop) Pull(_ context.Context, since time.Time, take func([]byte, map[string]string) error) (int, error) {
	s.reads++
	for id := 1; id <= len(s.orders); id++ {
		if o := s.orders[id]; o.changed <= time.Since(since) {
			if err := take([]byte(o.body(id)), nil); err != nil {
				return 0, err
			}
		}
	}
	return 1, nil
}

func (s *shopifyShop) read() {
	s.t.Helper()
	s.exec(`UPDATE sources SET pull_at = 0`)
	if _, err := s.inbox.pull(s.t.Context(), s.source); err != nil {
		s.t.Fatal(err)
	}
	s.settle()
}

// Neither order changes between the go-live and the end. Only the first was unpaid at the go-live.
func TestAnOrderThatIsPaidAfterTheGoLiveIsDecided(t *testing.T) {
	s := newShopifyShop(t)
	s.orders[1] = shopifyOrder{status: "pending", made: 2 * day, changed: 2 * day}
	s.orders[2] = shopifyOrder{status: "paid", made: 2 * day, changed: 2 * day}
	s.read()
	s.orders[1] = shopifyOrder{status: "pending", made: 2 * day, changed: time.Minute}
	s.read()
	s.wants("skipped shop/1 not paid: pending | ")

	s.orders[1] = shopifyOrder{status: "paid", made: 2 * day}
	s.orders[2] = shopifyOrder{status: "paid", made: 2 * day} // it is fulfilled
	s.read()
	s.settle() // a decision has its order's skipped messages read again
	s.wants("skipped shop/1 not paid: pending; decided shop/1; held shop/2 before go-live | ")
	if s.reads != 4 {
		t.Errorf("three reads and one look for unpaid orders have asked %d times", s.reads)
	}
}

func TestUnpaidOrdersSinceTheGoLiveAreNotKept(t *testing.T) {
	s := newShopifyShop(t)
	s.orders[1] = shopifyOrder{status: "pending", made: time.Minute, changed: time.Minute}
	s.read()
	if s.count(`SELECT count(*) FROM deliveries`) > 0 {
		t.Error(s.outcome())
	}
}

// A webhook that is days late says nothing of the time since the go-live.
func TestAWebhookShowsAnOrderAsItWas(t *testing.T) {
	s := newShopifyShop(t)
	s.deliver(shopifyOrder{status: "pending", made: 2 * day, changed: 2 * day}.body(1), shopifyOrder{status: "pending", made: 2 * day, changed: time.Minute}.body(2))
	s.deliver(shopifyOrder{status: "paid", made: 2 * day}.body(1))
	s.deliver(shopifyOrder{status: "paid", made: 2 * day}.body(2))
	s.settle() // a decision has its order's skipped messages read again
	s.wants("skipped not paid: pending; skipped shop/2 not paid: pending; held shop/1 before go-live; decided shop/2 | ")
}

func TestAnOrderThatWasSeenUnpaidBeforeALongStopWaits(t *testing.T) {
	s := newShopifyShop(t)
	s.deliver(shopifyOrder{status: "pending", made: 2 * day}.body(1))
	s.exec(`UPDATE sources SET back_at = (SELECT max(received_at) + 1 FROM deliveries)`)
	s.deliver(shopifyOrder{status: "paid", made: 2 * day}.body(1))
	if s.count(`SELECT count(*) FROM sales WHERE state = 'held'`) != 1 {
		t.Error(s.outcome())
	}
}

// Its goods did not wait for the payment, so the shop has delivered them by hand.
func TestAnOrderOnCreditFromBeforeTheGoLiveWaits(t *testing.T) {
	s := newShopifyShop(t)
	s.deliver(shopifyOrder{status: "pending", made: 2 * day, way: "Fiado"}.body(1))
	s.deliver(shopifyOrder{status: "paid", made: 2 * day, way: "Fiado"}.body(1))
	s.wants("held shop/1 before go-live; held shop/1 before go-live | ")
}

func TestTheOwnerIsToldBeforeADebtLeavesTheList(t *testing.T) {
	const told = "unpaid orders of source shop age"
	sell := func(age time.Duration, change ...func(*source.Config)) *shopifyShop {
		s := newShopifyShop(t, change...)
		s.exec(`UPDATE sources SET live_at = 1`)
		s.deliver(shopifyOrder{status: "pending", made: age, changed: age, way: "Fiado"}.body(1))
		s.owes("100.00")
		return s
	}
	tells := func(s *shopifyShop, want string) {
		t.Helper()
		s.inbox.findTroubles(t.Context())
		s.wantsTrouble(want)
	}
	tells(sell(49*day), "")
	tells(sell(71*day), "")
	tells(sell(51*day, func(c *source.Config) { c.Pull = &source.Pull{Reach: source.Duration{Given: true}} }), "")

	s := sell(51 * day)
	tells(s, told)
	s.deliver(shopifyOrder{status: "paid", made: 51 * day, way: "Fiado"}.body(1))
	s.owes("0.00")
	tells(s, "")

	s = sell(61 * day)
	tells(s, told)
	s.update(func(tx *outbox.Tx) error {
		_, _, err := shop.In(tx).NoteEntry("R-1", shop.Entry{Kind: shop.EntryPayment, CustomerID: "shop/7", Currency: "MXN", Amount: "100.00", Who: "ana"})
		return err
	})
	tells(s, "")
}
