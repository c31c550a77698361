//go:build integration

package released

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
	"comanda/store/views"
)

const returnsSettings = "[[source]]\nname = 'shopify'\npreset = 'shopify'\nsecret-file = 'secret'\ncredit = false\n"

// Release a269e49b kept the cost of a return that the web shop had restocked, and counted both articles of an exchange. The
// upgrade corrects that, in the stored sums too, and its check lists exactly those orders.
func TestReleasedProfitIsCorrected(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	file := must(filepath.Abs("testdata/a269e49b/returns.db.gz"))(t)
	answer := must(filepath.Abs("testdata/a269e49b/returns-report.json.gz"))(t)
	if *released != "" {
		recordReturns(t, file, answer)
	}
	s := newOldShop(t, shoptest.OnFile(t, e2etest.BuiltProgram(t)), &oldVendors{})
	e2etest.UnpackInPlace(t, file, s.File)
	was := s.object(e2etest.Unpacked(t, answer))
	s.noChanges("the recorded sales", changes("", []any{fields{"total": "3500.00", "profit": "1400.00"}}, was["sales"]))
	s.wantRows(`SELECT count(*) FROM sales_of_orders`, "3")

	check := s.run("upgrade", "--check")
	for _, line := range []string{
		"orders whose sums change (3)",
		"shopify/restocked (MXN): profit 400.00, was 300.00: past reports are corrected",
		"shopify/exchanged (MXN): sales 950.00, was 1100.00; profit 450.00, was 500.00:",
		"shopify/unsummed (MXN): profit 400.00, was 300.00:",
	} {
		if !strings.Contains(check, line) {
			t.Errorf("the check lacks %q:\n%s", line, check)
		}
	}
	s.run("upgrade")
	is := s.object([]byte(s.reportOfAllOrders()))
	s.noChanges("the day's totals", changes("", was["by_currency"], is["by_currency"]))
	s.noChanges("the day's net", changes("", []any{fields{"net": "3475.00"}}, is["by_currency"])) // 125 of it for no article
	s.noChanges("the corrected sales", changes("", []any{fields{"total": "3350.00", "profit": "1550.00"}}, is["sales"]))
	s.wantRows(sqlMugsInStock, "83")
}

func (s *oldShop) reportOfAllOrders() string {
	day := s.ask(`SELECT date(min(decided_at) / 1000, 'unixepoch') FROM orders`)
	return s.run("report", "day", day, "--json")
}

func recordReturns(t *testing.T, file, answer string) {
	s := newOldShop(t, shoptest.OnFile(t, *released), &oldVendors{Orders: map[string]fields{}})
	s.settings = returnsSettings
	s.open("")
	for _, sku := range []string{"MUG", "CUP"} {
		s.send(http.MethodPut, "/api/articles/"+sku, fields{"name": sku, "price": "200.00", "currency": "MXN", "cost": "100.00"})
		s.post("/api/articles/"+sku+"/stock", fields{"id": sku, "kind": "received", "quantity": "100"})
	}
	s.returnMug("shopify/restocked", "return", 0)
	s.returnMug("shopify/damaged", "no_restock", 0)
	s.returnMug("shopify/exchanged", "return", 150)
	for n := range views.IndexSet - 3 { // the server stores sums only for whole sets; these orders have no known article
		s.web(fmt.Sprint("shopify/", n), fields{"total_price_set": priceSet(1), "line_items": []fields{}})
	}
	e2etest.Await(t, s.File, `SELECT count(*) FROM sales_of_orders`, "3")
	s.returnMug("shopify/unsummed", "return", 0)
	s.close()
	pack(t, must(os.ReadFile(s.File))(t), file)
	pack(t, []byte(s.reportOfAllOrders()), answer)
}

// returnMug sells five mugs at 200, and has Shopify take one back. With a price for a cup, the buyer takes that in exchange.
func (s *oldShop) returnMug(order, restock string, cupPrice int) {
	mugs := fields{"id": 1, "sku": "MUG", "variant_id": 1, "quantity": 5, "price_set": priceSet(200)}
	lines := []fields{mugs}
	s.web(order, fields{"line_items": lines, "total_outstanding": "0.00"})
	mugs["current_quantity"] = 4
	if cupPrice != 0 {
		lines = append(lines, fields{"id": 2, "sku": "CUP", "variant_id": 2, "quantity": 1, "price_set": priceSet(cupPrice)})
	}
	refund := fields{
		"id":                strings.TrimPrefix(order, "shopify/"),
		"refund_line_items": []fields{{"line_item": mugs, "quantity": 1, "restock_type": restock, "subtotal_set": priceSet(200)}},
		"transactions":      []fields{{"kind": "refund", "status": "success", "amount": 200 - cupPrice, "currency": "MXN"}},
	}
	s.web(order, fields{"financial_status": "partially_refunded", "line_items": lines, "refunds": []fields{refund},
		"total_price_set": priceSet(1000 + cupPrice), "current_total_price_set": priceSet(800 + cupPrice)})
}
