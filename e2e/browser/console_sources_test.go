//go:build integration

package browser

import (
	"crypto/sha256"
	"fmt"
	"net/url"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// sourceShop is a server over a file to which a shop's own system has sent messages of every kind that a person meets.
func sourceShop(t *testing.T) (p *prove.Proof, base string) {
	p = shoptest.OnFile(t, e2etest.BuiltProgram(t))
	db := must(store.Open(t.Context(), p.File, db.Options{}))(t)
	payment := "pay_1"
	err := db.Update(t.Context(), func(tx *outbox.Tx) error {
		live := tx.Now()
		seen := live + time.Hour.Milliseconds() // after this server's start, as if another server had the source
		if err := shop.In(tx).PutSource(shop.Source{Name: "shop", LiveAt: &live, SeenAt: seen, PullError: "401 of the shop " + badID}); err != nil {
			return err
		}
		for i, cause := range []string{"", "same payment", "same payment", "trial"} {
			id := fmt.Sprintf("shop/%s%d", badID[:20], i)
			body := fmt.Sprintf(`{"order":%q,"note":"</pre><script>window.hit=1</script>","long":"%0200d"}`, id, i)
			digest := sha256.Sum256([]byte(body))
			if _, err := shop.In(tx).KeepDelivery(shop.Delivery{Source: "shop", CameBy: shop.ByWebhook, Headers: shop.JSON(`{"x-topic":"orders/paid"}`), Body: shop.Text(body), Digest: digest[:]}); err != nil {
				return err
			}
			d := shop.Delivery{ID: int64(i) + 1, State: shop.DeliveryAside, Reason: "the mapping says: " + badID}
			if cause != "" {
				d.State, d.Reason, d.OrderID = shop.DeliveryHeld, cause, id
				sale := fmt.Sprintf(`{"order_id":%q,"customer_id":"shop/115310627314723954","amount":"2154.00","currency":"MXN","line_items":[{"sku":"CF-ARA-500","quantity":12}]}`, id)
				if err := shop.In(tx).PutSale(shop.Sale{OrderID: id, Source: "shop", DeliveryID: d.ID, CameBy: shop.ByWebhook, PaymentID: &payment, PaidAt: &live, State: shop.SaleHeld, Cause: cause, Sale: shop.JSON(sale)}); err != nil {
					return err
				}
			}
			if _, err := shop.In(tx).SettleDelivery(d); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	return p, must(p.Serve("", "--no-relay"))(t).URL
}

// The pages about shops' own systems look as TestConsoleLooks wants the others, and an order is decided by them.
func TestSourcePages(t *testing.T) {
	t.Parallel()
	b := newBrowser(t)
	p, base := sourceShop(t)
	order := "/orders/" + url.PathEscape("shop/"+badID[:20]+"1")
	pages := map[string]string{"sources": "/sources", "deliveries": "/deliveries", "delivery": "/deliveries/2", "waiting": "/waiting", "waiting-cause": "/waiting?cause=same+payment", "attention-held": "/attention", "order-held": order}
	for _, l := range looksAt[1:3] { // both schemes, both widths
		b.lookLike(t, l)
		for name, path := range pages {
			b.must(t, chromedp.Navigate(base+path), chromedp.WaitReady("footer"))
			b.looksRight(t, l, name)
		}
	}
	b.lookLike(t, looksAt[0])
	b.must(t, chromedp.Navigate(base+"/waiting?cause=same+payment"), chromedp.WaitReady("footer"))
	b.click(t, "td.pick input")
	b.click(t, "button[name=do][value=refund]")
	b.must(t, chromedp.WaitVisible("#reason"))
	b.looksRight(t, looksAt[0], "choose")
	b.must(t, chromedp.SendKeys("#reason", "one sale"))
	b.click(t, "main button.primary")
	b.must(t, chromedp.WaitVisible("#flash"))
	b.looksRight(t, looksAt[0], "chosen")
	if out, _, _ := e2etest.Run(t, nil, p.Exe, "sql", "SELECT payload FROM outbox", "--db", p.File); len(out) == 0 {
		t.Error("no refund was decided")
	}
	b.stayedHome(t, base)
}
