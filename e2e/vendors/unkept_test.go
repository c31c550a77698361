package vendors

import (
	"errors"
	"testing"

	"comanda/store/outbox"
)

// Only an article whose stock the shop does not manage is done without a request.
func TestUnmanagedArticleNeedsNoRequest(t *testing.T) {
	const (
		untracked = `{"data":{"productVariants":{"nodes":[{"id":"gid://shopify/ProductVariant/6","sku":"TEA","inventoryItem":{"id":"9","tracked":false}}]}}}`
		unmanaged = `[{"id":61,"type":"simple","sku":"TEA","manage_stock":false}]`
	)
	for preset, asked := range map[string]string{
		"inventory/shopify": untracked, "release/shopify": untracked,
		"inventory/woocommerce": unmanaged, "release/woocommerce": unmanaged,
	} {
		r := newRig(t, preset)
		r.asked = asked
		if _, err := r.letter(t); !errors.Is(err, outbox.ErrUnkept) {
			t.Errorf("%s gives %v", preset, err)
		}
	}
}

// WooCommerce has not counted the order's line. If it manages the product by now, a person must see to the return.
func TestUncountedLineIsUnkeptOnlyIfItsProductIs(t *testing.T) {
	const order = `{"id":812,"line_items":[{"id":1,"sku":"","product_id":5,"variation_id":0,"meta_data":[]}]}`
	for asked, unkept := range map[string]bool{
		`[{"id":5,"manage_stock":false}]`: true,
		`[{"id":5,"manage_stock":true}]`:  false,
		`{"id":5,"manage_stock":false}`:   true, // found by its id
		`{"id":5,"manage_stock":true}`:    false,
	} {
		r := newRig(t, "release/woocommerce")
		r.ticket.Payload, r.ticket.Goods = `{"sku":"product-5","quantity":1,"refs":{"product":"5"}}`, `{"restock":true}`
		_, err := r.config.Dialect.RequestAfter(r.ticket, []byte(asked), []byte(order))
		if err == nil || errors.Is(err, outbox.ErrUnkept) != unkept {
			t.Errorf("%s gives %v", asked, err)
		}
	}
}

// Money is never done without its request, whatever a formula gives.
func TestOnlyStockCanBeUnkept(t *testing.T) {
	r := newRig(t, "inventory/woocommerce")
	r.asked = `[{"id":61,"type":"simple","sku":"TEA","manage_stock":false}]`
	r.ticket.LedgerType, r.ticket.Payload = outbox.LedgerRefund, `{"sku":"TEA","amount":19.90,"currency":"USD"}`
	if _, err := r.letter(t); err == nil || errors.Is(err, outbox.ErrUnkept) {
		t.Errorf("a refund gives %v", err)
	}
}
