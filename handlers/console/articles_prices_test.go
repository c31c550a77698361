package console

import (
	"fmt"
	"html"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"comanda/handlers/console/internal/articles"
	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/lab/testrun"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/stock"
)

func (s *testShop) putArticles(forms ...till.ArticleForm) {
	s.Helper()
	s.update(func(tx *outbox.Tx) error {
		for _, f := range forms {
			f.Currency = "MXN"
			if _, _, err := stock.In(tx).PutArticle(f, "test"); err != nil {
				return err
			}
		}
		return nil
	})
}

func grocery(t *testing.T) *testShop {
	s := newShop(t)
	s.putArticles(
		till.ArticleForm{SKU: "A", Name: "Agua", Price: "17.40", TaxRate: "16", Cost: "10", Department: "=Bebidas"},
		till.ArticleForm{SKU: "C", Name: "Chicle", Price: "0.40"},
		till.ArticleForm{SKU: "J", Name: "Jugo", Price: "20", Cost: "19", Department: "=Bebidas"},
		till.ArticleForm{SKU: "P", Name: "Pan", Untracked: true})
	return s
}

// hasPrices takes the prices of all articles, in the order of their names.
func (s *testShop) hasPrices(want string) {
	s.Helper()
	var got []string
	s.update(func(tx *outbox.Tx) error {
		all, err := stock.In(tx).Articles(stock.ArticleFilter{Limit: 9})
		got = nil
		for _, a := range all {
			got = append(got, fmt.Sprint(a.Price))
		}
		return err
	})
	if strings.Join(got, " ") != want {
		s.Errorf("the prices are %v, want %s", got, want)
	}
}

// typed is the list's form of prices, with pairs of a code and its typed price.
func (p response) typed(pairs ...string) url.Values {
	form := url.Values{}
	for _, m := range regexp.MustCompile(`form="prices" name="(\w+)" value="([^"]*)"`).FindAllStringSubmatch(p.body, -1) {
		form.Add(m[1], html.UnescapeString(m[2]))
	}
	for i := 0; i < len(pairs); i += 2 {
		for row, sku := range form["sku"] {
			if sku == pairs[i] {
				form["price"][row] = pairs[i+1]
			}
		}
	}
	return form
}

func TestListHasDepartmentsCostsAndMargins(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	s := grocery(t)
	s.get("/articles?department=%3DBebidas").wants(200, "Agua", "Jugo", "Cost without tax", ">10.00<", "33 %", "5 %").never("Chicle")
	s.get("/articles?department=%3DBebidas&q=jug").wants(200, "Jugo").never("Agua")
	s.update(func(tx *outbox.Tx) error { return journal.In(tx).SetCostsWithTax(true, "test") })
	s.get("/articles").wants(200, "Chicle", "Cost with tax", ">11.60<", "33 %")

	s.account("ana", login.RoleOperate)
	s.account("eve", login.RoleView)
	s.account("cass", login.RoleCashier)
	eve, cass := keyed(s.login("eve")), keyed(s.login("cass"))
	s.do("GET", "/articles", nil, eve).wants(200, "17.40").never(`name="price"`)
	for _, path := range []string{"/articles", "/articles?show=low", "/articles/export?show=low", "/articles/prices?percent=1", "/articles/tax?rate=1", articles.StockPath + "?kind=received&sku=A"} {
		s.do("GET", path, nil, cass).wants(403)
	}
	for _, path := range []string{"/articles", "/articles/prices", "/articles/tax", articles.StockPath} {
		s.do("POST", path, url.Values{}, cass).wants(403)
		s.do("POST", path, url.Values{}, eve).wants(403)
	}
}

func TestPricesAreTypedInTheList(t *testing.T) {
	t.Parallel()
	s := grocery(t)
	list := s.get("/articles")
	s.do("POST", "/articles", list.typed("A", "18", "J", "1.000")).wants(422, "Does “1.000” mean 1000 or 1?", `value="18"`, "aria-invalid")
	s.do("POST", "/articles", list.typed("A", "18", "J", "0")).wants(422, "“Jugo” would be sold for nothing")
	s.do("POST", "/articles", list.typed("A", "7501000000012")).wants(422, "scanned barcode")
	s.hasPrices("17.40 0.40 20.00 <nil>")
	for range 2 {
		s.do("POST", "/articles", list.typed("A", "$ 18,5", "C", "", "P", "3")).wants(303)
		s.hasPrices("18.50 <nil> 20.00 3.00")
	}

	// The old page takes back none of those prices, and replaces one only after it has told of it.
	s.do("POST", "/articles", list.typed("J", "21")).wants(303)
	s.hasPrices("18.50 <nil> 21.00 3.00")
	told := s.do("POST", "/articles", list.typed("A", "19", "J", "22")).wants(422, "price of “Agua” to $18.50")
	told = s.do("POST", "/articles", told.typed()).wants(422, "price of “Jugo” to $21.00")
	s.hasPrices("18.50 <nil> 21.00 3.00")
	s.do("POST", "/articles", told.typed()).wants(303)
	s.hasPrices("19.00 <nil> 22.00 3.00")

	s.do("POST", "/articles", url.Values{"sku": {"A"}}).wants(400)
}

func TestPricesChangeByAPercentage(t *testing.T) {
	t.Parallel()
	const path = "/articles/prices"
	s := grocery(t)
	s.update(func(tx *outbox.Tx) error { return journal.In(tx).SetCashStep("0.50", "test") })
	address := path + "?" + s.get(path+"?department=%3DBebidas").wants(200, "=Bebidas: 2").filled("percent", "10 %").Encode()
	preview := s.get(address).wants(200, "2 prices go up by 10 %", "17.40", "$19.00", "$22.00")
	other := s.get(path + "?percent=10&q=agua")
	s.hasPrices("17.40 0.40 20.00 <nil>")
	for range 2 {
		s.do("POST", path, preview.filled()).wants(303)
		s.hasPrices("19.00 0.40 22.00 <nil>")
	}
	s.get(address).wants(303) // the browser's Back

	// Another person has had the same idea.
	s.do("POST", path, other.filled()).wants(409, "nothing was saved", "19.00", "$21.00")
	s.hasPrices("19.00 0.40 22.00 <nil>")

	s.get(path+"?percent=10&way=lower&step=1.00").wants(422, "“Chicle” would be sold for nothing").never("digest")
	s.get(path+"?percent=-100&pick=J").wants(422, "“Jugo” would be sold for nothing")
	s.get(path+"?percent=ten").wants(422, "no percentage")
	s.get(path + "?percent=10&step=0.37").wants(400)
	s.get(path+"?percent=1&step=0.01&pick=C&pick=P").wants(200, "No price would change")
	lowered := s.get(path+"?percent=20&way=lower&pick=J&step=0.01").wants(200, "1 article would sell below its cost")
	s.do("POST", path, lowered.filled("percent", "100")).wants(409, "“Jugo” would be sold for nothing")
	s.do("POST", path, lowered.filled()).wants(303)
	s.hasPrices("19.00 0.40 17.60 <nil>")
}

// A selection is all that the list finds, and not what its first page or the preview shows.
func TestPercentageTakesEveryPage(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	var added []stock.ArticleChange
	for i := range 2100 {
		a, err := till.ArticleForm{Name: fmt.Sprintf("Sal %04d", i), Price: "10"}.Patch().New(fmt.Sprint(i), "MXN")
		if err != nil {
			t.Fatal(err)
		}
		added = append(added, stock.ArticleChange{Article: a})
	}
	s.update(func(tx *outbox.Tx) error {
		_, _, err := stock.In(tx).ImportPiece(stock.ArticlesPiece{Changes: added}, "test")
		return err
	})
	preview := s.get("/articles/prices?percent=5&after=49").wants(200, "2,100 prices go up", "Sal 0000", "The first 200")
	s.do("POST", "/articles/prices", preview.filled()).wants(303)
	s.get(page.ArticlePath("2099")).wants(200, "10.50")
}

func TestDeliveryTakesCostAndPrice(t *testing.T) {
	t.Parallel()
	s := grocery(t)
	open := func() response {
		return s.get(articles.StockPath+"?kind=received&sku=A").wants(200, "there is no average")
	}
	form := open().wants(200, "How do you type costs?")
	s.do("POST", articles.StockPath, form.filled("quantity", "10", "cost", "12")).wants(422, "Choose whether this cost includes tax")
	send := func(p response, cost, price string) response {
		return s.do("POST", articles.StockPath, p.filled("quantity", "10", "costs", "with", "cost", cost, "price", price))
	}
	send(form, "1,39,2", "19").wants(422, "“1,39,2” can't be read as a cost", `value="19"`)
	send(form, "139.20", "19").wants(422, "$139.20, above the price of $19.00")
	send(form, "7501000000012", "19").wants(422, "scanned barcode", `name="cost" id="cost" value=""`)
	s.hasInStock("A", "0")
	s.hasPrices("17.40 0.40 20.00 <nil>")

	send(form, "13,92", "19").wants(303)
	send(form, "13,92", "19").wants(303)
	send(form, "14", "19").wants(422, "saved before with other figures")
	s.hasInStock("A", "10")
	s.hasPrices("19.00 0.40 20.00 <nil>")
	s.update(func(tx *outbox.Tx) error {
		a, _, err := stock.In(tx).Article("A")
		if fmt.Sprint(a.Cost) != "12.00" {
			t.Errorf("13.92 with 16 %% of tax is kept as %v", a.Cost)
		}
		return err
	})

	form = open().wants(200, "Cost of one piece, with tax", `placeholder="13.92"`)
	told := send(form, "23.20", "").wants(422, "To sell at a loss, save again")
	send(told, "232", "").wants(422, "$232.00")
	send(told, "23.20", "").wants(303)
	send(open(), "", "").wants(303)
	s.hasInStock("A", "30")
	s.get("/articles").wants(200, ">23.20<", "−22 %")

	s.get(articles.StockPath+"?kind=received&q=pan").wants(200, "No stock is kept of “Pan”").never(`name="quantity"`)
	s.do("POST", articles.StockPath, form.filled("sku", "P", "quantity", "1")).wants(422, "No stock is kept of “Pan”")
}
