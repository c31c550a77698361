package app_test

import (
	"archive/zip"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"comanda/store/lab/testrun"
)

func TestPagesOfSales(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	inTillShop(t, func(s *tillShop) {
		trial := []string{"SIMULATED", "simulated", "only noted", "put them back by hand", "not moved", "Ready for the first order", "curl ", "(walk-in)", "(till)"}
		s.page("/").has("Open the till").lacks(trial...).lacks("state-up", "NOT CONNECTED")
		s.sellADay()
		s.page("/").has("$162.90", "Best sellers", "No backup of the last week").lacks(trial...).lacks("All is well")
		s.page("/orders").has("Café molido, Queso Oaxaca", "Doña Lupe").lacks("twin", "simulated")
		for _, n := range "12345678" {
			s.page("/orders/sale-@-"+string(n)).has("200 OK", "/till/paper/@-"+string(n)).
				lacks(trial[:6]...).lacks("/refund?", "/money?", "twin", "deposit", "owed to", "walk-in%29")
		}
		s.page("/orders/sale-@-1").has("Partly returned: $20.00", "2 × Café molido $40.00 at $20.00 given back: 1 code A", "0.5 × Queso Oaxaca $22.90",
			"Cash $63.00", "back into stock", "/till/return?sale=@-1", "/till/paper/@-R1", "Sale @-1 of $62.90 at till 1")
		s.page("/orders/sale-@-2").has("<h1>Sale @-2</h1>", "Sold at the till", "Card $20.00").lacks("customer (walk-in)", "Order sale-")
		s.page("/orders?source=(till)").has("<h1>Sales</h1>", "8 sales", "Sale @-2", ">sold<", ">returned<", ">partly returned<").lacks(">delivered<")
		s.page("/customers/LUPE").has("Sale @-4").lacks("Order sale-")
		s.page("/orders/sale-@-3").has("Returned: $40.00", "by card", "in cash", "not back into stock").lacks("/till/return?")
		s.page("/orders/sale-@-4").has("Partly returned: $40.00", "Doña Lupe", "On account $70.00")
		s.page("/orders/sale-@-5").has("1 × Envoltura <b>fina</b>", "&lt;b&gt;fina")
		s.page("/orders/WEB-1").has("2 × Pastel para Anacleta $50.00", "in cash", "back into stock", "/till/paper/@-R6").lacks(trial[:6]...)
		s.run("order show sale-@-1").has("2 × A (Café molido 40.00, tax 5.52)", "changed the stock")
		s.run("order money WEB-1").has("at the till").lacks("outside comanda")

		for q, leads := range map[string]string{"@-1": "/orders/sale-@-1", "@3": "/orders/sale-@-3", "@R6": "/orders/WEB-1", "@-Z1": "/till/paper/@-Z1"} {
			s.page("/search?q=" + q).has("303 See Other " + leads)
		}
		for range 2 { // before and after they are indexed
			s.page("/orders?q=oaxaca+cafe").has("sale-@-1", "1 order ")
			s.page("/orders?q=envolt").has("sale-@-5", "1 order ")
			time.Sleep(10 * time.Minute)
		}
		s.page("/customers/(walk-in)").has("404")
	})
}

// A real gateway for the web shop makes no stock movement of the till a simulation.
func TestOwnStockBesideAGateway(t *testing.T) {
	testrun.Slow(t, "a shop with its till")
	inTillShop(t, func(s *tillShop) {
		s.sellCoffee("1")
		s.run("receipt sale-@-1").has("inventory taken exactly once")
		s.ask("POST", here+"/webhooks/orders", `{"event_id":"W","order_id":"WEB-1","customer_id":"LUPE","amount":50,"currency":"MXN","line_items":[{"sku":"A","quantity":2},{"sku":"X","quantity":1}]}`)
		time.Sleep(time.Second)
		s.run("receipt WEB-1").has("1 exactly once, 1 not moved by comanda")
		s.page("/refund?order=WEB-1&amount=5&q0=1&restock=1&step=check").has("they will go back into stock")
		// X waits for its match, which will book the return too.
		s.page("/refund?order=WEB-1&amount=5&q1=1&restock=1&step=check").has("they will go back into stock").lacks("back by hand")
	}, "--refund-url", "http://gateway.example/refunds", "--refund-insecure-http")
}

func TestRejectedLineOfASale(t *testing.T) {
	testrun.Slow(t, "a shop with its till")
	inTillShop(t, func(s *tillShop) {
		l, err := s.listen("warehouse.example:80")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		go func() {
			_ = http.Serve(l, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				_, _ = io.Copy(io.Discard, r.Body)
				w.Header().Set("Content-Type", "application/json")
				w.WriteHeader(http.StatusUnprocessableEntity)
				_, _ = io.WriteString(w, `{"error":"out of stock"}`)
			}))
		}()
		s.sellCoffee("1")
		s.page("/attention").has("the sale stands", "Walk-in customer").lacks("agree on something else", "was cancelled")
		s.page("/orders/sale-@-1").has("The sale stands").lacks("taken back")
		s.run("tickets list").has("dead").lacks("issue_refund")
		s.run("tickets discard 1 --reason counted --yes")
		s.page("/orders/sale-@-1").has("Sold at the till")
	}, "--inventory-url", "http://warehouse.example/out", "--inventory-insecure-http", "--release-url", "http://warehouse.example/back", "--release-insecure-http")
}

func TestDayIncludesTheTill(t *testing.T) {
	testrun.Slow(t, "a shop with its till")
	inTillShop(t, func(s *tillShop) {
		s.sellADay()
		s.page("/day").has("Net: $162.90", "The till $272.90 $110.00", "Cash $158.00 $95.00 $30.00 $93.00", "Card $35.00 $15.00 $0.00 $20.00",
			"On account $70.00 $40.00 -$30.00 $0.00", "$7.00 taken out", "Rounding of cash: $0.10", "/till/paper/@-Z1", "$586.00 $567.00 $19.00 short", "5 returns and refunds")
		s.page("/day?format=csv").has("(till),MXN,272.90,8,110.00,4")
		_, book, _ := strings.Cut(s.page("/day?format=xlsx").text, "\n")
		sheets, err := zip.NewReader(strings.NewReader(book), int64(len(book)))
		if err != nil {
			t.Fatal(err)
		}
		names, err := sheets.Open("xl/workbook.xml")
		if err != nil {
			t.Fatal(err)
		}
		text, _ := io.ReadAll(names)
		shown{s, "the workbook", string(text)}.has("Till by way of payment", "Closings")

		s.stop() // an idle day would cost the test its time
		time.Sleep(today.Add(17*time.Hour + 50*time.Minute).Sub(s.env.Now()))
		s.serve()
		s.sellCoffee("23:50")
		time.Sleep(20 * time.Minute)
		s.sellCoffee("00:10")
		s.book("drawer", `{"id":"z2","kind":"closing","amount":"240"}`)
		s.run("report day yesterday --zone America/Mexico_City").has("cash 178.00 95.00 30.00 113.00", "@-Z1").lacks("@-Z2")
		s.run("report day --zone America/Mexico_City").has("(till) 20.00 (1)", "cash 20.00 0.00 0.00 20.00", "@-Z2 2091-03-05 00:10", "240.00 240.00 0.00").lacks("@-Z1")
	})
}

// A return that lowers a debt and pays out the rest is one refund.
func TestReturnInTwoWaysCountsOnce(t *testing.T) {
	testrun.Slow(t, "a shop with its till")
	inTillShop(t, func(s *tillShop) {
		s.book("sales", `{"id":"1","customer_id":"LUPE","line_items":[{"sku":"A","quantity":"5"}],"payments":[{"way":"cash","amount":"30"},{"way":"account"}]}`)
		s.book("returns", `{"id":"1","sale":"@-1","all":true}`)
		s.page("/day?format=csv").has("(till),MXN,100.00,1,100.00,1,")
	})
}

// The console's own forms know no drawer, and say where cash belongs.
func TestFormsBesideTheTill(t *testing.T) {
	testrun.Slow(t, "a shop with its till")
	inTillShop(t, func(s *tillShop) {
		s.ask("POST", here+"/api/articles/A/stock", `{"id":"in","kind":"received","quantity":"100"}`)
		s.book("sales", `{"id":"1","customer_id":"LUPE","line_items":[{"sku":"A"}],"payments":[{"way":"account"}]}`)
		s.ask("POST", here+"/webhooks/orders", `{"event_id":"W","order_id":"WEB-1","customer_id":"LUPE","amount":50,"currency":"MXN","line_items":[{"sku":"A","quantity":2}]}`)
		s.ask("POST", here+"/webhooks/orders", `{"event_id":"X","order_id":"WEB-2","customer_id":"NEW","amount":50,"currency":"MXN","line_items":[{"sku":"A","quantity":2}]}`)
		time.Sleep(time.Second)
		s.page("/refund?order=WEB-1").has("leave the drawer short", "/till/return?sale=WEB-1").lacks("back by hand")
		s.page("/money?order=WEB-1&do=note&id=n").has("leave the drawer short", "/till/return?sale=WEB-1")
		s.command("credit", "mode", "order")
		s.page("/customers/LUPE").has("goes into the drawer", `href="/till/drawer"`, "At the till: ")
		s.command("credit", "mode", "order", "LUPE")
		s.page("/customers/LUPE").has("Up to $1,000.00 for each order").lacks("At the till: ")
		s.page("/customers/NEW").has(`name="currency" value="MXN"`)
		s.page("/customers?q=none").has(`name="currency" value="MXN"`)
	})
}

func TestCentreIncludesTheTill(t *testing.T) {
	testrun.Slow(t, "a shop with its till")
	inTillShop(t, func(s *tillShop) {
		s.sellADay()
		s.stop()
		box := s.db
		s.db = s.dir + "/centre.db"
		_, token, _ := strings.Cut(s.command("centre", "add", "norte"), "comanda_")
		s.write("centre.token", "comanda_"+strings.Fields(token)[0])
		s.serve()
		s.db = box
		s.write("shop.toml", "[centre]\nurl = \""+here+"\"\ntoken-file = \"centre.token\"\n")
		s.start("serve", "--addr", "127.0.0.1:8081")
		time.Sleep(time.Minute)
		s.page("/centre").has("norte MXN 322.90 MXN 160.00")
		s.page("/centre/orders?id=sale-@-3").has("· The till", "MXN 40.00").lacks("outside", "Café")
	})
}
