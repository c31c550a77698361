package app_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"comanda/store/lab/testrun"
)

const (
	atShopify = "url = 'http://127.0.0.1:9003'\ntoken-file = 'key'\n"
	atItsShop = "preset = 'shopify'\nwith = { location = '1' }\n" + atShopify

	shopifyKeepsStock = "[[source]]\nname = 'fy'\npreset = 'shopify'\nsignature = 'none'\ncredit = false\nown-sales = true\n" + atShopify +
		"[inventory]\n" + atItsShop + "[release]\n" + atItsShop
)

// shopifyOrder is an order of five mugs at a Shopify that keeps the stock.
type shopifyOrder struct {
	*stockShop
	books   *wooShop
	sku     string
	paidAt  time.Time
	mugs    int // that no refund names
	refunds []string
}

func (o *shopifyOrder) tell(cancelled bool) {
	now, cancelledAt := o.env.Now().UTC().Format(time.RFC3339), "null"
	if cancelled {
		cancelledAt = `"` + now + `"`
	}
	o.ask("POST", here+"/webhooks/fy/orders", fmt.Sprintf(`{"id":7,"financial_status":"paid","processed_at":%q,"created_at":%[1]q,"updated_at":%q,
		"cancelled_at":%s,"total_price_set":{"presentment_money":{"amount":"580.00","currency_code":"MXN"}},"refunds":[%s],
		"line_items":[{"id":1,"sku":%q,"variant_id":3,"quantity":5,"current_quantity":%d}]}`,
		o.paidAt.Format(time.RFC3339), now, cancelledAt, strings.Join(o.refunds, ","), o.sku, o.mugs))
	o.settle()
}

// cancel has the staff cancel the order, and refund what is left of its money. Its message comes twice.
func (o *shopifyOrder) cancel(restockType string) {
	o.refunds = append(o.refunds, fmt.Sprintf(`{"id":1,"transactions":[{"kind":"refund","status":"success","amount":"464.00","currency":"MXN"}],
		"refund_line_items":[{"line_item_id":1,"quantity":%d,"restock_type":%q,"line_item":{"id":1,"sku":%q,"variant_id":3}}]}`, o.mugs, restockType, o.sku))
	o.mugs = 0
	o.tell(true)
	o.tell(true)
}

// wasAdjustedBy checks comanda's changes of Shopify's stock, oldest first, and that no ticket is left.
func (o *shopifyOrder) wasAdjustedBy(want string) {
	o.Helper()
	var deltas []string
	o.books.mu.Lock()
	for _, e := range o.books.effects {
		for _, change := range e.Fields["changes"].([]any) {
			deltas = append(deltas, change.(map[string]any)["delta"].(json.Number).String())
		}
	}
	o.books.mu.Unlock()
	got, open := strings.Join(deltas, " "), o.number(`SELECT count(*) FROM outbox WHERE status NOT IN ('done', 'discarded')`)
	if got != want || open != 0 {
		o.Fatalf("the stock was adjusted by %q, want %q\n%s%s", got, want, o.command("sql", "SELECT idempotency_key, status, detail, payload FROM outbox"),
			o.command("sql", "SELECT order_id, says, word, names FROM remarks"))
	}
}

// Shopify's order does not learn of a release, so its cancellation restocks all five mugs.
func TestACancellationAtShopifyAfterAReleaseRestocksOnce(t *testing.T) {
	testrun.Slow(t, "several shops")
	for _, c := range []struct {
		name, sku, article, restockType string
		releaseWaits                    bool
		want                            string
	}{
		{"it restocks", "MUG", "MUG", "cancel", false, "1 -1"},
		{"a variant without a SKU", "", "variant-3", "cancel", false, "1 -1"},
		{"it does not restock", "MUG", "MUG", "no_restock", false, "1"},
		{"it restocks while the release waits", "MUG", "MUG", "cancel", true, ""},
		{"it does not restock while the release waits", "MUG", "MUG", "no_restock", true, "1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			inStockShop(t, shopifyKeepsStock, func(s *stockShop) {
				o := &shopifyOrder{stockShop: s, books: s.vendorsShop("shopify", "127.0.0.1:9003"), sku: c.sku, mugs: 5}
				s.settle()
				o.paidAt = s.env.Now().UTC()
				o.tell(false)
				s.command("targets", "pause", "release")
				s.do("order", "refund", "fy/7", "116.00", "--id", "R", "--article", c.article+"=1", "--restock", "--way", "cash", "--yes")
				if !c.releaseWaits {
					s.do("targets", "resume", "release")
					o.wasAdjustedBy("1")
				}
				o.cancel(c.restockType)
				if c.releaseWaits {
					s.do("targets", "resume", "release")
				}
				o.wasAdjustedBy(c.want)
			})
		})
	}
}
