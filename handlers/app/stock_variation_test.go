package app_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"comanda/e2e/world/standin"
	"comanda/store/lab/testrun"
)

// withInheritedSKU has a search find the parent product, while its variation 22 shows the same SKU.
func withInheritedSKU(req *http.Request, a standin.Answer) standin.Answer {
	switch {
	case req.URL.Query().Has("include"): // the source learns nothing of the parent, so the line keeps that SKU, as stored orders do
		a.Body = []any{}
	case strings.HasSuffix(req.URL.Path, "/products/22"):
		a.Body = standin.Object{"id": 22, "parent_id": 20, "type": "variation", "sku": "MUG", "manage_stock": true}
	case strings.HasSuffix(req.URL.Path, "/products"):
		a.Body = []any{standin.Object{"id": 20, "type": "variable", "sku": "MUG", "manage_stock": false}}
	}
	return a
}

func TestStockReachesAVariationWithItsParentsSKU(t *testing.T) {
	testrun.Slow(t, "several shops")
	for _, k := range keepings[2:4] {
		t.Run(k.name, func(t *testing.T) {
			inStockShop(t, k.tables, func(s *stockShop) {
				hasStock := func(want int) {
					s.Helper()
					got := s.shop.call("GET", "products/20/variations/22", "")
					if !strings.Contains(got, fmt.Sprint(`"stock_quantity":`, want)) {
						s.Fatalf("got %s, want a stock of %d\n%s", got, want, s.command("sql", "SELECT idempotency_key, status, detail FROM outbox"))
					}
				}
				s.shop.inheritsSKU = true
				now := s.env.Now().UTC().Format("2006-01-02T15:04:05")
				s.hear(s.change(7, fmt.Sprintf(`"total":"500.00","customer_id":0,"date_paid_gmt":%q,"date_created_gmt":%[1]q,
					"line_items":[{"id":1,"sku":"MUG","product_id":20,"variation_id":22,"quantity":5,"total":"500.00"}],`, now)))
				s.hear(s.button(7, 100, true))
				s.setStatus(7, "cancelled")
				s.hear(s.setStatus(7, "processing")) // the shop takes the restocked mug again
				hasStock(96)
				s.hear(s.setStatus(7, "cancelled"))
				hasStock(100)
			})
		})
	}
}
