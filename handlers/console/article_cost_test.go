package console

import (
	"net/url"
	"testing"

	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/stock"
)

func (s *testShop) costs(sku, want string) {
	s.Helper()
	s.update(func(tx *outbox.Tx) error {
		a, _, err := stock.In(tx).Article(sku)
		var got string
		if a.Cost != nil {
			got = a.Cost.String()
		}
		if got != want {
			s.Errorf("%s costs %q, want %q", sku, got, want)
		}
		return err
	})
}

func TestShopSaysOnceHowItTypesCosts(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	soap := []string{"name", "Jabón", "price", "17.40", "currency", "MXN", "tax", "16", "department", "=1+1", "cost", "$11,60"}
	form := s.get("/article").filled(append(soap, "sku", "J")...)
	s.do("POST", "/article", form).wants(422, "Choose whether this cost includes tax", `value="$11,60"`)
	s.get("/articles").wants(200, "no articles yet")
	form.Set("costs", "with")
	s.do("POST", "/article", form).wants(303)
	s.do("POST", "/article", form).wants(303)
	s.costs("J", "10.00")

	p := s.get(page.ArticlePath("J")).wants(200, "Cost with tax", `name="cost" value="11.60"`, `value="with" checked`, "5.00</dd>", "=1+1")
	p.never("loses money")
	form = p.filled(append(soap, "shops-costs", "with", "costs", "with", "cost", "1.250")...)
	s.do("POST", "/article", form).wants(422, "Does “1.250” mean 1250 or 1.25?")
	form.Set("cost", "23.20")
	s.do("POST", "/article", form).wants(303)
	s.get(page.ArticlePath("J")).wants(200, "loses money")

	// The shop changes its way. A page from before that is read as it was shown, and does not change the way back.
	s.update(func(tx *outbox.Tx) error { return journal.In(tx).SetCostsWithTax(false, "test") })
	s.do("POST", "/article", form).wants(303)
	s.get(page.ArticlePath("J")).wants(200, `name="cost" value="20.00"`, `value="without" checked`)

	form.Set("cost", "")
	s.do("POST", "/article", form).wants(303)
	s.costs("J", "")
}

func TestOpenFormUndoesNoNewerChange(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	put := func(price, cost till.Typed, barcodes ...string) {
		s.update(func(tx *outbox.Tx) error {
			_, _, err := stock.In(tx).PutArticle(till.ArticleForm{SKU: "J", Name: "Jabón", Price: price, Cost: cost, Currency: "MXN", TaxRate: "16", Barcodes: barcodes}, "test")
			return err
		})
	}
	s.update(func(tx *outbox.Tx) error { return journal.In(tx).SetCostsWithTax(true, "test") })
	put("17.40", "10")
	form := s.get(page.ArticlePath("J")).filled("name", "Jabón de olor", "price", "17.40", "cost", "11.60", "currency", "MXN", "tax", "16", "costs", "with", "shops-costs", "with")
	put("20", "12.50", "10001")
	s.do("POST", "/article", form).wants(303)
	s.get(page.ArticlePath("J")).wants(200, "Jabón de olor", `name="price" value="20.00"`, `name="cost" value="14.50"`, ">10001</textarea>")
	form.Set("price", "21")
	s.do("POST", "/article", form).wants(303).follow().wants(200, "had changed the field “price” to 20.00")
	s.get(page.ArticlePath("J")).wants(200, `name="price" value="21.00"`, `name="cost" value="14.50"`)
}

func TestPriceBelowItsCostIsNamed(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.update(func(tx *outbox.Tx) error {
		_, _, err := stock.In(tx).PutArticle(till.ArticleForm{SKU: "V", Name: "Vino", Price: "100", Cost: "60", Currency: "MXN"}, "test")
		return err
	})
	saved := s.do("POST", "/articles", url.Values{"sku": {"V"}, "shown": {"100.00"}, "price": {"1"}}).wants(303)
	saved.follow().wants(200, "1 price is changed", "“Vino” now sells for less than it costs")
}

func TestStockIsKeptAgainWithACount(t *testing.T) {
	t.Parallel()
	s := shopWithWater(t)
	water := []string{"name", "Agua", "price", "13", "currency", "MXN", "cost", "", "barcodes", "10001"}
	s.do("POST", "/article", s.get(page.ArticlePath("../A")).filled(append(water, "untracked", "on")...)).wants(303)
	p := s.get(page.ArticlePath("../A")).wants(200, "not kept", `name="stock"`)
	p.never("/articles/stock?")
	for _, wrong := range []string{"1.5", "10001"} {
		s.do("POST", "/article", p.filled(append(water, "stock", wrong)...)).wants(422)
		s.get(page.ArticlePath("../A")).wants(200, "not kept")
	}
	s.do("POST", "/article", p.filled(append(water, "stock", "4")...)).wants(303)
	s.hasInStock("../A", "4")
}

func TestPaperHasEachOfTwoTaxes(t *testing.T) {
	t.Parallel()
	s := newPaperShop(t)
	s.update(func(tx *outbox.Tx) error {
		_, _, err := stock.In(tx).PutArticle(till.ArticleForm{SKU: "C", Name: "Cerveza", Price: "146.74", FirstTaxRate: "26.5", TaxRate: "16"}, "test")
		return err
	})
	sale := s.sell(`{"id":"1","line_items":[{"sku":"C"},{"sku":"J"}],"payments":[{"way":"card"}]}`)
	s.reads(page.PaperPath(sale), "26.5% 100.00 26.50 16% 151.50 24.24")
}

func TestProfitOfATaxedArticleIsExplained(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.update(func(tx *outbox.Tx) error {
		_, _, err := stock.In(tx).PutArticle(till.ArticleForm{SKU: "C", Name: "Cola", Price: "20", Cost: "12.93", TaxRate: "16", Currency: "MXN"}, "test")
		return err
	})
	s.get(page.ArticlePath("C")).wants(200, "$4.31", "The price without tax, less the cost without tax.")
}
