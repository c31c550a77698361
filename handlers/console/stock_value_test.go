package console

import (
	"html"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"comanda/handlers/console/internal/articles"
	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// stocked adds an article that costs 10.00 without tax, and receives some of it.
func (s *testShop) stocked(sku, name string, quantity till.Typed) {
	s.Helper()
	s.update(func(tx *outbox.Tx) error {
		form := till.ArticleForm{SKU: sku, Name: name, Price: "34.80", Cost: "10", TaxRate: "16", Minimum: "4", Currency: "MXN", Department: "Dairy"}
		if _, _, err := stock.In(tx).PutArticle(form, "test"); err != nil {
			return err
		}
		_, _, err := stock.In(tx).MoveStock(sku, till.StockAction{ID: "first", Kind: till.Received, Quantity: quantity}, "test")
		return err
	})
}

// beginStock begins a delivery, a count or a loss, and returns the function that scans an article in it.
func (s *testShop) beginStock(kind string) func(code string) response {
	start := s.get(articles.StockPath + "?kind=" + kind)
	return func(code string) response {
		return s.get(articles.StockPath + "?" + start.filled("q", code).Encode()).wants(200)
	}
}

// follow opens the first link of a page that matches a pattern.
func (s *testShop) follow(p response, pattern string) response {
	s.Helper()
	found := regexp.MustCompile(`href="(` + pattern + `[^"]*)"`).FindStringSubmatch(p.body)
	if found == nil {
		s.Fatalf("no link matches %s", pattern)
	}
	return s.get(html.UnescapeString(found[1])).wants(200)
}

func TestSecondCountAsksToAddOrReplace(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.stocked("M", "<i>Milk", "70")
	scan := s.beginStock("counted")
	fridge, otherPhone := scan("M").lacks(`name="recount"`), scan("M")
	s.do("POST", articles.StockPath, fridge.filled("quantity", "43")).wants(303)
	s.do("POST", articles.StockPath, fridge.filled("quantity", "43")).wants(303)
	asked := s.do("POST", articles.StockPath, otherPhone.filled("quantity", "24")).wants(422, "add it to the 43", "replaces the 43")
	for range 2 {
		s.do("POST", articles.StockPath, asked.filled("quantity", "24", "recount", "add", "note", "back room")).wants(303)
	}
	s.hasInStock("M", "67")
	again := scan("M").wants(200, "add it to the 67", "Difference: −3")
	s.follow(s.get("/reports").wants(200, "Missing at counts", "30.00"), `/reports/losses\?kind=missing`).wants(200, "<i>Milk", "Missing at counts: 3")

	s.do("POST", articles.StockPath, again.filled("quantity", "70", "recount", "replace")).wants(303)
	s.hasInStock("M", "70")
	s.get("/reports/losses").wants(200, "nothing of this kind")
	s.get(page.ArticlePath("M")).wants(200, "Added to the count: 24")
}

func TestDeliveryShowsItsTotalAndIsCorrected(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.stocked("M", "Milk", "1")
	s.stocked("Y", "Yoghurt", "1")
	s.update(func(tx *outbox.Tx) error {
		if _, _, err := stock.In(tx).PutArticle(till.ArticleForm{SKU: "N", Name: "Napkins", Price: "5", Currency: "MXN"}, "test"); err != nil {
			return err
		}
		return journal.In(tx).SetCostsWithTax(true, "test")
	})
	scan := s.beginStock("received")
	s.do("POST", articles.StockPath, scan("M").filled("quantity", "24", "cost", "2.55")).wants(303)
	s.do("POST", articles.StockPath, scan("Y").filled("quantity", "10")).wants(303)
	s.do("POST", articles.StockPath, scan("N").filled("quantity", "3")).wants(303)
	s.update(func(tx *outbox.Tx) error {
		_, _, err := stock.In(tx).MoveStock("Y", till.StockAction{ID: "other", Kind: till.Received, Quantity: "5"}, "another person")
		return err
	})
	scan("").wants(200, "Total of this delivery, with tax", "177.20", "61.20", "1 line has no cost")

	const path = "/articles/correct"
	form := s.follow(s.get(page.ArticlePath("M")), path+`\?seq=[^"]*subject=cost`).wants(200, "2.55", "Right cost, with tax")
	s.do("POST", path, form.filled("is", "25.50")).wants(422, "Type the reason", `value="25.50"`)
	for range 2 {
		s.do("POST", path, form.filled("is", "25.50", "reason", "<i>typo")).wants(303)
	}
	s.do("POST", path, form.filled("is", "26", "reason", "typo")).wants(422, "saved before")
	s.do("POST", path, form.filled("id", "another", "is", "26", "reason", "typo")).wants(422, "corrected meanwhile")
	history := s.get(page.ArticlePath("M")).wants(200, "Corrected from", "25.50", "<i>typo")
	if strings.Contains(history.body, "<i>typo") {
		t.Error("a reason is taken for markup")
	}
	form = s.follow(history, path+`\?seq=[^"]*subject=quantity`).wants(200, "Received: 24")
	s.do("POST", path, form.filled("is", "2", "reason", "typo")).wants(303)
	s.hasInStock("M", "3")
	scan("").wants(200, "167.00", "3 lines")

	s.get("/reports/stock").wants(200, "225.95", "676.20", "Dairy", "1 without a cost", "Napkins")
	s.get("/reports/stock?format=csv").wants(200, "Dairy,2,MXN,225.95,661.20")
	s.do("POST", articles.StockPath, s.beginStock("lost")("Y").filled("quantity", "2", "note", "=sour")).wants(303)
	s.get("/reports/losses?format=csv").wants(200, "Written off,Y,Yoghurt,Dairy,2,MXN,10.00,20.00", "'=sour")
	s.get(path + "?" + url.Values{"sku": {"N"}, "subject": {"cost"}}.Encode()).wants(404)
}

func TestHomeListsWhatRunsOutFirst(t *testing.T) {
	t.Parallel()
	s := paperShop{newShop(t)}
	for _, name := range []string{"Anise", "Basil", "Cumin", "Dill", "Endive", "Fennel"} {
		s.stocked(name, name, "4")
	}
	s.stocked("Y", "Yoghurt", "60")
	s.stocked("Z", "Zucchini", "32")
	sold := func(id, sku string, quantity till.Typed) {
		s.sell(`{"id":"` + id + `","line_items":[{"sku":"` + sku + `","quantity":"` + string(quantity) + `"}],"payments":[{"way":"card"}]}`)
		s.update(func(tx *outbox.Tx) error { // in place of the relay
			_, _, err := stock.In(tx).MoveStock(sku, till.StockAction{ID: id, Kind: till.Lost, Quantity: quantity}, "test")
			return err
		})
	}
	beginsWith := func(want string) {
		t.Helper()
		names := regexp.MustCompile(`Anise|Basil|Fennel|Yoghurt|Zucchini`)
		_, card, _ := strings.Cut(s.get("/").body, `id="low"`)
		_, list, _ := strings.Cut(s.get("/articles?show=low").body, "<tbody>")
		for _, body := range []string{card, list} {
			if first := names.FindString(body); first != want {
				t.Errorf("the most urgent is %s, want %s", first, want)
			}
		}
	}
	beginsWith("Anise")
	sold("a", "Y", "56")
	beginsWith("Yoghurt")
	sold("b", "Z", "31") // it sells less, and is gone some hours sooner
	beginsWith("Zucchini")
	sold("c", "Fennel", "4")
	beginsWith("Fennel")
}
