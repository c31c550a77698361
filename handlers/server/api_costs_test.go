package server

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"comanda/handlers/acts"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/stock"
	"comanda/store/views"
)

const beerFields = `"name":"Cerveza","price":"146.74","tax_rate":"16","first_tax_rate":"26.5","cost":"71,37","department":"Bebidas"`

func TestPutKeepsWhatItDoesNotName(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	c.put("/api/articles/C", `{`+beerFields+`,"untracked":true}`).wants(201, `"cost":"71.37"`)
	const kept = `"department":"Bebidas","untracked":true,"first_tax_rate":"26.5","stock":null,"low":false,"cost":"71.37"`
	c.put("/api/articles/C", `{"name":"Cerveza","price":"150","tax_rate":"16"}`).wants(200, kept)
	c.put("/api/articles/C", `{"new_sku":"D","forget_codes":["C"],"price":"100","tax_rate":"16"}`).wants(200, kept, "its cost with tax is 104.73, above its price of 100.00")
	c.put("/api/articles/D", `{"cost":"1,250","department":"Otro"}`).refused(till.BadAmount)
	c.get("/api/articles/D").wants(200, kept)
	c.put("/api/articles/D", `{"cost":null,"department":"","untracked":false,"first_tax_rate":""}`).
		wants(200, `"department":"","untracked":false,"first_tax_rate":"0","stock":"0","low":false}`)
}

func TestDepartmentsKeepOneSpelling(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	c.put("/api/articles/A", `{"department":"lacteos"}`).wants(200)
	c.put("/api/articles/A", `{"department":"Lácteos"}`).wants(200, `"department":"Lácteos"`)
	c.put("/api/articles/B", `{"department":" LACTEOS "}`).wants(200, `"department":"Lácteos"`)
	c.put("/api/articles/K", `{"department":"Café"}`).wants(200)
	c.put("/api/articles/X", `{"department":"Antes","archived":true}`).wants(201)
	c.update(func(tx *outbox.Tx) error {
		all, err := stock.In(tx).Departments()
		if fmt.Sprint(all) != "[Café Lácteos]" {
			t.Errorf("the departments are %q", all)
		}
		return err
	})
}

func TestLineKeepsTheCostOfItsMoment(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	c.article("C", beerFields, "10")
	c.put("/api/till", `{"costs_with_tax":true}`).wants(200, `"cash_step":"0","costs_with_tax":true`)
	sale := c.sell("cash", "C 3", "B 1")
	c.put("/api/articles/C", `{"price":"150","cost":"80","department":"Otro","first_tax_rate":"0"}`).wants(200, `"cost":"80.00"`)
	back := c.back(sale, "1").entry()
	var got []any
	c.update(func(tx *outbox.Tx) error {
		got = nil
		for _, n := range []till.Number{sale.Number, back.Number} {
			e, _, err := journal.In(tx).TillEntry(n.String())
			if err != nil {
				return err
			}
			for _, l := range e.Lines {
				got = append(got, l.Cost, l.Department, l.FirstTax, l.Tax)
			}
		}
		return nil
	})
	reads(t, got, "[71.37 Bebidas 79.50 140.22 <nil>  0 0.00 71.37 Bebidas 26.50 46.74]")
}

// A cashier asks every route for everything that has a cost, and does every act. A route that is added later is asked too.
func TestCashierSeesNoCost(t *testing.T) {
	testrun.Slow(t, "tries every route")
	t.Parallel()
	c := &counter{rig: fullRig(t)}
	c.article("C", beerFields+`,"barcodes":["7501000111206"]`, "10")
	c.article("L", `"name":"Cerveza de oferta","price":"10","cost":"71.37"`, "10")
	c.put("/api/customers/lupe/credit", `{"limit":"1000","currency":"MXN"}`).wants(200)
	c.put("/api/customers/lupe/account", `{"name":"Doña Lupe","mode":"account"}`).wants(200)
	c.put("/api/till", `{"costs_with_tax":true}`).wants(200)
	sale := c.sell("cash 50 + account", "C 2", "L 1")
	ids := []string{"C", "L", "lupe", "1", sale.Number.String(), sale.OrderID, c.back(sale, "1").entry().Number.String()}
	ids = append(ids, c.act("till/drawer", `"kind":"closing","amount":"1"`).entry().Number.String())
	c.article("M", `"name":"Mezcal","price":"300","cost":"7.13"`, "10")
	ids = append(ids, "M", c.act("articles/M/corrections", `"subject":"cost","was":"7.13","is":"71.37","reason":"typo"`).entry().Number.String())
	c.carryOut()

	// The cost of one and of two pieces, with tax too, their profit, and the members that would hold them.
	telling := regexp.MustCompile(`\b(71[.,]37|142[.,]74|104[.,]73|28[.,]63|57[.,]26|61[.,]37)|"(cost|profit|warning)"`)
	for _, path := range []string{"/api/articles/C", "/api/articles?q=cerveza", "/article?sku=C"} {
		if !telling.MatchString(c.get(path).wants(200).body) {
			t.Fatalf("the owner sees no cost at %s", path)
		}
	}
	c.hire()
	answered := map[string]bool{}
	ask := func(route, method, path, body string) {
		for _, key := range [][]string{bearer(cashierToken), {"Cookie", "comanda_session=cashier-session"}} {
			a := c.do(method, path, body, append(key, "Content-Type", "application/json")...)
			if told := telling.FindString(a.body); told != "" {
				t.Errorf("%s %s tells a cashier %s", method, path, told)
			}
			answered[route] = answered[route] || a.status < 300
		}
	}
	queries := []string{"", "?q=cerveza", "?code=7501000111206", "?code=L", "?sku=C", "?low=1", "?kind=sale", "?kind=return", "?kind=closing",
		"?department=Bebidas", "?sale=" + sale.Number.String()}
	bodies := []string{
		`{}`,
		`{"id":"a",` + cartOf("cash", "C 1", "L 20") + `}`,
		`{"id":"a",` + cartOf("cash", "C 2") + `}`,
		`{"id":"b","total":"1",` + cartOf("cash", "C 1") + `}`,
		fmt.Sprintf(`{"id":"c","sale":%q,"all":true}`, sale.Number),
		`{"id":"d","kind":"closing","amount":"1"}`,
		`{"id":"e","kind":"received","quantity":"1"}`,
	}
	for _, route := range c.srv.routes() {
		name := route.Method + " " + route.Path
		if name == "POST /logout" || name == "GET /openapi.json" { // that one names every member, and has no data
			continue
		}
		var paths []string
		for _, id := range ids {
			paths = append(paths, strings.ReplaceAll(route.Path, ":id", id))
		}
		for _, path := range slices.Compact(paths) {
			if route.Method == "GET" {
				for _, query := range queries {
					ask(name, "GET", path+query, "")
				}
				continue
			}
			for _, body := range bodies {
				ask(name, route.Method, path+"?preview=1", body)
				ask(name, route.Method, path, body)
			}
		}
	}
	for _, name := range []string{"GET /api/articles", "GET /api/articles/:id", "GET /api/till/journal", "GET /api/till/journal/:id", "GET /api/till/sales",
		"GET /till/paper/:id", "GET /till/account/:id", "POST /api/till/sales", "POST /api/till/returns", "POST /api/till/drawer"} {
		if !answered[name] {
			t.Errorf("%s has given the cashier no answer to look at", name)
		}
	}
}

// Bread is sold, sold on the web and given back, before and after its stock is kept again.
func TestUntrackedArticleMakesNoChore(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	c.setCredit("1000")
	c.put("/api/articles/B", `{"name":"Bolillo","price":"20","minimum":"500","untracked":true,"barcodes":["PAN-1"]}`).wants(200, `"stock":null,"low":false`)
	sale := c.act("till/sales", cartOf("cash", "B 200")).wants(201, `"shortages":[]`).entry()
	c.post(body("1", "WEB-1", "1", `[{"sku":"pan-1","quantity":2}]`)).wants(200)
	c.carryOut()
	c.back(sale, "1").wants(201)
	nothingByHand := func() {
		t.Helper()
		var state acts.Stock
		var restocks bool
		c.update(func(tx *outbox.Tx) error {
			story, err := views.In(tx).Story(sale.OrderID)
			if err != nil {
				return err
			}
			state = acts.StockOf(story, story.Money.Returns[0].Return, acts.Connected{})
			restocks, err = acts.Restocks(tx, "WEB-1", []shop.PartLine{{SKU: "pan-1", Quantity: "1"}})
			return err
		})
		if strings.Contains(state.String(), "by hand") || !restocks {
			t.Errorf("the return is %q, and the web order's would be real: %v", state.String(), restocks)
		}
	}
	nothingByHand()
	c.carryOut()
	nothingByHand()
	c.get("/api/articles?low=1").wants(200, `"items":[]`)
	c.get("/api/unmatched-lines").wants(200, `"items":[]`)
	c.put("/api/articles/B", `{"name":"Bolillo","price":"20","minimum":"500","untracked":false,"barcodes":["PAN-1"]}`).wants(200, `"stock":"100","low":true`)
	nothingByHand()
}
