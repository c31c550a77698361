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
	"comanda/store/lab/storetest"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// filled is a page's hidden fields, with names and values on top.
func (p response) filled(pairs ...string) url.Values {
	main, _, _ := strings.Cut(p.body, "</main>")
	form := url.Values{}
	for _, m := range regexp.MustCompile(`type="hidden" name="(\w+)" value="([^"]*)"`).FindAllStringSubmatch(main, -1) {
		form.Set(m[1], html.UnescapeString(m[2]))
	}
	for i := 0; i < len(pairs); i += 2 {
		form.Set(pairs[i], pairs[i+1])
	}
	return form
}

func (s *testShop) hasInStock(sku, want string) {
	s.Helper()
	s.update(func(tx *outbox.Tx) error {
		a, known, err := stock.In(tx).Article(sku)
		if !known || a.Stock.String() != want {
			s.Errorf("%s has %v in stock, want %s", sku, a.Stock, want)
		}
		return err
	})
}

func shopWithWater(t *testing.T) *testShop {
	s := newShop(t)
	form := s.get("/article?q=012345678905").wants(200, ">012345678905</textarea>").
		filled("name", "<i>Agua", "price", "12,50", "currency", "mxn", "barcodes", "012345678905\r\n", "sku", "../A", "stock", "1.5", "minimum", "5")
	s.do("POST", "/article", form).wants(422, "whole number", `value="12,50"`)
	s.get("/articles").wants(200, "no articles yet")
	form.Set("stock", "10")
	s.do("POST", "/article", form).wants(303)
	s.do("POST", "/article", form).wants(303)
	form.Set("name", "Pan")
	s.do("POST", "/article", form).wants(422, "<i>Agua")
	s.hasInStock("../A", "10")
	return s
}

func TestArticleIsAddedEditedAndArchived(t *testing.T) {
	t.Parallel()
	s := shopWithWater(t)
	s.get("/articles?q=12345678905").wants(303)
	s.get("/articles?q=%00").wants(400, "scan it again")
	if p := s.get("/articles?q=agua").wants(200, "<i>Agua", `data-label="In stock">10<`); strings.Contains(p.body, "<i>Agua") {
		t.Error("a name is markup")
	}
	s.get("/articles?show=low").wants(200, "No article is on this list")
	form := s.get(page.ArticlePath("../A")).wants(200, "Counted: 10", "12.50").filled("name", "Agua", "price", "$ 13", "currency", "MXN", "minimum", "10")
	s.do("POST", "/article", form).wants(303)
	s.get("/articles?show=low").wants(200, "Agua")
	s.get("/articles").wants(200, "13.00")
	form.Set("do", "archive")
	s.do("POST", "/article", form).wants(303)
	s.get("/articles?q=agua").wants(200, "No article was found")
	s.get("/articles?show=archived").wants(200, "Agua")
	s.get("/articles/export").wants(200, "../A,Agua,13.00,MXN,10,10,piece,0%,,yes")
}

func TestStockByScanning(t *testing.T) {
	t.Parallel()
	s := shopWithWater(t)
	scan := func(kind string) response {
		return s.get(articles.StockPath+"?"+s.get(articles.StockPath+"?kind="+kind).filled("q", "0012345678905").Encode()).wants(200, "Agua")
	}
	count, stale, delivery := scan("counted"), scan("counted"), scan("received")
	s.do("POST", articles.StockPath, delivery.filled("quantity", "7501000000012")).wants(422, "scanned barcode")
	s.do("POST", articles.StockPath, delivery.filled("quantity", "24")).wants(303)
	s.do("POST", articles.StockPath, delivery.filled("quantity", "24")).wants(303)
	s.do("POST", articles.StockPath, delivery.filled("quantity", "42")).wants(422, "saved before", "Saved so far")
	s.hasInStock("../A", "34")

	// The shelf had 8 when the count began. A refused quantity must not move that moment.
	again := s.do("POST", articles.StockPath, count.filled("quantity", "ocho")).wants(422)
	s.do("POST", articles.StockPath, again.filled("quantity", "8")).wants(303)
	s.hasInStock("../A", "32")
	s.do("POST", articles.StockPath, scan("counted").filled("quantity", "30")).wants(303)
	s.do("POST", articles.StockPath, stale.filled("quantity", "8")).wants(422, "counted again")
	s.do("POST", articles.StockPath, scan("lost").filled("quantity", "2")).wants(303)
	s.hasInStock("../A", "28")
	s.get(articles.StockPath+"?kind=received&q=999").wants(200, "No article was found for “999”", "Add it")

	storetest.Exec(t, s.db.Path(), `UPDATE articles SET untracked = 1`)
	s.do("POST", articles.StockPath, delivery.filled("quantity", "24")).wants(303)
}

func TestArticlesOfAWarehouseAndAViewer(t *testing.T) {
	t.Parallel()
	s := shopWithWater(t)
	s.account("eve", login.RoleView)
	eve := s.login("eve")
	s.do("GET", page.ArticlePath("../A"), nil, keyed(eve)).wants(200, `id="level"`)
	for _, path := range []string{"/article", articles.StockPath, "/articles/import"} {
		s.do("POST", path, url.Values{"sku": {"B"}}, keyed(eve)).wants(403)
	}
	s.update(func(tx *outbox.Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{{Name: outbox.LedgerInventory, URL: "https://stock.example/x"}}, "test")
		return err
	})
	for _, path := range []string{"/articles", page.ArticlePath("../A")} {
		if p := s.get(path).wants(200, "Your warehouse keeps"); strings.Contains(p.body, "In stock") || strings.Contains(p.body, `id="level"`) || strings.Contains(p.body, articles.StockPath) {
			t.Errorf("%s shows a level", path)
		}
	}
	s.get(articles.StockPath + "?kind=counted").wants(409)
}

func TestUploadOfArticles(t *testing.T) {
	t.Parallel()
	const path = "/articles/import"
	s := newShop(t)
	s.lang = "es"
	s.get(path).wants(200, `type="file"`)
	preview := s.sendFile(path, "file", "Código;Nombre;Precio;Existencias\nA;<i>Agua;12,50;7\n;BEBIDAS;;").wants(422, "en qué moneda").
		carryOn(path, "currency", "mxn").wants(200, "<i>Agua", "12.50", "nuevos: 1", "fila 3: La fila no tiene precio")
	s.get("/articles").wants(200, "Todavía no hay")
	save := []string{"currency", "mxn", "shown", regexp.MustCompile(`name="shown" value="(\w+)"`).FindStringSubmatch(preview.body)[1]}
	preview.carryOn(path, save...).wants(303)
	preview.carryOn(path, save...).wants(303)
	s.hasInStock("A", "7")
	s.update(func(tx *outbox.Tx) error {
		_, _, err := stock.In(tx).PutArticle(till.ArticleForm{SKU: "A", Name: "Agua", Price: "14"}, "test")
		return err
	})
	preview.carryOn(path, save...).wants(409, "no se guardó nada", "14.00", "12.50")
}

func TestLossAboveTheStockIsConfirmed(t *testing.T) {
	t.Parallel()
	s := shopWithWater(t)
	open := func() response { return s.get(articles.StockPath + "?kind=lost&sku=../A") }
	all := open().filled("quantity", "10")
	s.do("POST", articles.StockPath, all).wants(303)
	s.do("POST", articles.StockPath, all).wants(303)

	asked := s.do("POST", articles.StockPath, open().filled("quantity", "50")).wants(422, "A loss of 50 is more than the stock of 0")
	asked = s.do("POST", articles.StockPath, asked.filled("quantity", "5")).wants(422, "A loss of 5 is more")
	s.hasInStock("../A", "0")
	s.do("POST", articles.StockPath, asked.filled("quantity", "5")).wants(303)
	s.hasInStock("../A", "-5")
}

func TestIncompleteFormChangesNothing(t *testing.T) {
	t.Parallel()
	s := shopWithWater(t)
	form := s.get(page.ArticlePath("../A")).filled("name", "Pan", "currency", "MXN")
	withoutPrice := strings.Replace(form.Get("shown"), `"price":"12.50",`, "", 1)
	for _, shown := range []string{"", "null", `{"barcodes":["1"]}`, withoutPrice} {
		form.Set("shown", shown)
		s.do("POST", "/article", form).wants(400, "The form was not complete")
	}
	s.get(page.ArticlePath("../A")).wants(200, "<i>Agua", `name="price" value="12.50"`, ">012345678905</textarea>")

	count := s.get(articles.StockPath+"?kind=counted&sku=../A").filled("quantity", "3")
	count.Del("earlier")
	s.do("POST", articles.StockPath, count).wants(400, "The form was not complete")
	s.hasInStock("../A", "10")
}

func TestSecondArticleOfANameIsConfirmed(t *testing.T) {
	t.Parallel()
	s := shopWithWater(t)
	const question = "The article ../A is called “<i>Agua” already"
	second := []string{"name", " <i>AGUA", "price", "9", "currency", "MXN", "sku", "B"}
	asked := s.do("POST", "/article", s.get("/article").filled(second...)).wants(422, question)
	s.get(page.ArticlePath("B")).wants(404)
	s.do("POST", "/article", asked.filled(second...)).wants(303)

	edit := func(from response, name string) response {
		return s.do("POST", "/article", from.filled("name", name, "price", "10", "currency", "MXN"))
	}
	edit(s.get(page.ArticlePath("B")), "<i>AGUA").wants(303)
	edit(s.get(page.ArticlePath("B")), "Hielo").wants(303)
	asked = edit(s.get(page.ArticlePath("B")), "<i>Agua").wants(422, question)
	s.get("/articles").wants(200, "Hielo")
	edit(asked, "<i>Agua").wants(303)
}
