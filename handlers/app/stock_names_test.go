package app_test

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"comanda/e2e/world/standin"
	"comanda/handlers/app"
	"comanda/store/lab/testrun"
)

// sellWithoutSKU has the shop sell 2 of a product that has no SKU.
func (s *stockShop) sellWithoutSKU(order, product int, name string) {
	s.Helper()
	now := s.env.Now().UTC().Format("2006-01-02T15:04:05")
	s.shop.call("PUT", fmt.Sprint("orders/", order), fmt.Sprintf(`{"total":"200.00","customer_id":0,"date_paid_gmt":%q,"date_created_gmt":%[1]q,
		"line_items":[{"id":1,"sku":"","name":%q,"product_id":%d,"variation_id":0,"quantity":2,"total":"200.00"}]}`, now, name, product))
	s.tell(s.shop, "shop", order)
}

// withoutSKU changes the answer about the product with an id, or with "" that of a search.
func (w *wooShop) withoutSKU(id string, a standin.Answer) standin.Answer {
	switch {
	case id == "":
		a.Body = []any{}
	case w.withoutSKUs[id] == "":
		a.Status = http.StatusNotFound
	default:
		a.Body.(standin.Object)["name"] = w.withoutSKUs[id]
	}
	return a
}

func (s *stockShop) importExport(rows string) {
	s.Helper()
	s.command("articles", "import", s.write("export.csv", "ID,Type,SKU,Name,Stock,Regular price\n"+rows), "--currency", "MXN", "--yes")
}

func TestWebOrdersMoveArticlesWithoutASKU(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	inStockShop(t, "", func(s *stockShop) {
		s.importExport("5,simple,,Tea,10,100\n")
		s.ask("PUT", here+"/api/articles/MUG", `{"name":"Clay mug","price":"100.00"}`)
		s.sellWithoutSKU(1, 5, "Tea")
		s.sellWithoutSKU(2, 6, "Mug <for Ana>")
		said := s.command("order", "refund", "shop/1", "100.00", "--id", "R", "--article", "product-5=1", "--restock", "--yes")
		if strings.Contains(said, "put the articles back by hand") {
			t.Errorf("a return that restocks is left to a person: %s", said)
		}
		s.settle()
		s.says("Tea 9", "sql", "SELECT name || ' ' || stock FROM articles")

		if page := s.page("/", "en"); !strings.Contains(page, `href="/articles/unmatched"`) {
			t.Errorf("the first page does not point to the line:\n%s", page)
		}
		line := regexp.MustCompile(`(?m)^([0-9a-f]{12}) +shop +product-6 +Mug <for Ana> +2 `).FindStringSubmatch(s.command("articles", "unmatched"))
		if line == nil {
			t.Fatal(s.command("articles", "unmatched"))
		}
		s.says("has changed by -2, and is -2", "articles", "match", line[1], "MUG")
		s.says("no such lines", "articles", "unmatched")
		s.says("MUG (Clay mug)", "articles", "unmatched", "--state", "matched")
		s.ask("PUT", here+"/api/articles/MUG", `{"name":"Clay mug","price":"100.00","new_sku":"CUP"}`)
		s.says("CUP -2", "sql", "SELECT sku || ' ' || change FROM stock_moves_v")
		var report strings.Builder
		env := s.env
		env.Stdout = &report
		app.Main(s.Context(), []string{"doctor", "--db", s.db}, env) // it finds fault with the rig, which does not sync
		if !strings.Contains(report.String(), "a level is the sum of its movements: no row") {
			t.Error(report.String())
		}
	})
}

// The match books the return, so nobody is asked to note the goods by hand.
func TestReturnOfALineThatWaitsForItsMatch(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	inStockShop(t, "", func(s *stockShop) {
		s.importExport("5,simple,MUG,Clay mug,10,100\n")
		s.sellWithoutSKU(1, 6, "Mug")
		said := s.command("order", "refund", "shop/1", "100.00", "--id", "R", "--article", "product-6=1", "--restock", "--yes")
		if strings.Contains(said, "put the articles back by hand") {
			t.Errorf("the return is left to a person: %s", said)
		}
		s.settle()
		isDue := func() bool { return strings.Contains(s.page("/orders/shop%2F1", "en"), "not in stock again yet") }
		if !isDue() {
			t.Error("the order's page does not say that the goods are still to be booked")
		}
		line := regexp.MustCompile(`(?m)^[0-9a-f]{12}`).FindString(s.command("articles", "unmatched"))
		s.says("has changed by -1, and is 9", "articles", "match", line, "MUG")
		if isDue() {
			t.Error("the goods are still due after the match")
		}
	})
}

func TestTillReachesTheShopsStockByID(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	inStockShop(t, stockAt+atShop+releaseAt+atShop, func(s *stockShop) {
		s.shop.withoutSKUs = map[string]string{"5": "Green tea", "6": "Hammer"}
		s.importExport("5,simple,TEA,Tea,10,100\n6,simple,RICE,Rice,10,100\n7,simple,GONE,Gone,10,100\n")
		sale := s.ask("POST", here+"/api/till/sales", `{"id":"s1","line_items":[{"sku":"TEA","quantity":"3"},{"sku":"RICE"},{"sku":"GONE"}],"payments":[{"way":"cash"}]}`)
		s.settle()
		order := regexp.MustCompile(`"order_id":"([^"]+)"`).FindStringSubmatch(sale)[1]
		s.ask("POST", here+"/api/till/returns", `{"id":"r1","sale":"`+order+`","line_items":[{"line":1,"quantity":"1"}],"restock":true,"way":"cash"}`)
		s.settle()
		for product, want := range map[string]string{"5": `"stock_quantity":98`, "6": `"stock_quantity":100`} {
			if got := s.shop.call("GET", "products/"+product, ""); !strings.Contains(got, want) {
				t.Errorf("product %s is %s, want %s", product, got, want)
			}
		}
		s.says("product 6 at WooCommerce is Hammer, not Rice", "sql", "SELECT detail FROM outbox")
		s.says("0 articles at WooCommerce have the SKU GONE", "sql", "SELECT detail FROM outbox")
	})
}
