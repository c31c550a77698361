package inbox

import (
	"testing"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// The article A gets the SKU B after the sale, and the shop's button refunds one. The source and the refund target's list both
// report that, in either order.
func TestARefundUnderANewSKUCountsForItsArticle(t *testing.T) {
	bySource := func(w *wooShop) {
		w.answer = `[{"id": 51, "line_items": [{"sku": "B", "product_id": 7, "quantity": -1}]}]`
		w.change(`"line_items": [{"id": 1, "sku": "B", "product_id": 7, "quantity": 2}], "refunds": [{"id": 51, "total": "-50.00"}]`)
	}
	byTarget := func(w *wooShop) {
		listed := book.Movement{Teller: book.Shop, State: book.Done, OwnID: "51", Amount: "50.00", Currency: "MXN",
			Lines: []book.Line{{SKU: "B", Quantity: money.Whole(1)}}}
		w.update(func(tx *outbox.Tx) error {
			return shop.In(tx).Book("shop/1", "refund", book.Report{Movements: []book.Movement{listed}})
		})
	}
	for first, reports := range map[string][]func(*wooShop){"source": {bySource, byTarget}, "target": {byTarget, bySource}} {
		w := newWooShop(t, "woocommerce")
		w.change(`"line_items": [{"id": 1, "sku": "A", "product_id": 7, "quantity": 2}]`)
		for _, report := range reports {
			report(w)
		}
		articles := w.statement().Articles
		if len(articles) != 1 || articles[0].SKU != "A" || !articles[0].Back.Equal(money.Whole(1)) {
			t.Errorf("with the %s first, the articles are %+v", first, articles)
		}
	}
}
