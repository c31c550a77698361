package vendors

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"comanda/schema/book"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// It prints the requests that one refund costs after it is done. Only Stripe, Square and Mercado Pago tell of their own
// refunds as sources.
func TestCostOfCheckingARefund(t *testing.T) {
	testrun.Slow(t, "a stand-in for each vendor")
	pgtest.FileOnly(t, "simulated time")
	for _, c := range []struct {
		name, payment string
		webhook       bool
		want          int
	}{
		{"stripe", "pi_7", false, 7}, {"stripe", "pi_7", true, 1}, {"square", "7", false, 10}, {"square", "7", true, 2},
		{"mercadopago", "7", false, 5}, {"mercadopago", "7", true, 1}, {"paypal", "7", false, 10}, {"shopify", "812", false, 7}, {"woocommerce", "812", false, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			gateway := newStandIn(t, c.name, c.payment)
			s := newPresetShop(t, c.name, c.payment, gateway)
			s.part("a")
			s.pass()
			gateway.ask("POST", "/settle", "")
			time.Sleep(time.Second)
			s.ends("300.00 done")
			if c.webhook {
				s.hearsByWebhook()
			}
			before := gateway.requests
			for range 45 * 4 {
				time.Sleep(6 * time.Hour)
				s.pass()
			}
			s.ends("300.00 done")
			made := gateway.requests - before
			fmt.Printf("%-12s webhook %-5t %2d requests\n", c.name, c.webhook, made)
			if made != c.want {
				t.Errorf("%s: want %d", c.name, c.want)
			}
		})
	}
}

// hearsByWebhook has a source that stays in use tell of the order's refund.
func (s *presetShop) hearsByWebhook() {
	check(s.T, s.db.Update(s.Context(), func(tx *outbox.Tx) error {
		statement, err := shop.In(tx).Statement("P")
		if err != nil {
			return err
		}
		if err := shop.In(tx).PutSource(shop.Source{Name: "gateway", SeenAt: tx.Now() + (50 * 24 * time.Hour).Milliseconds()}); err != nil {
			return err
		}
		return shop.In(tx).Book("P", "gateway", book.Report{Movements: []book.Movement{{GatewayID: statement.Refunds[0].Reference, Amount: "300.00", State: book.Done}}})
	}))
}
