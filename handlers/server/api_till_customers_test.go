package server

import (
	"slices"
	"strings"
	"testing"

	"comanda/schema/till"
)

// asCashier sends a request with the token of hire.
func (c *counter) asCashier(method, path, body string) reply {
	c.t.Helper()
	return c.do(method, path, body, append(bearer(cashierToken), "Content-Type", "application/json")...)
}

func onAccountOf(customer, price string) string {
	return `"customer_id":"` + customer + `","line_items":[{"name":"Varios","price":"` + price + `"}],"payments":[{"way":"account"}]`
}

// The sum that the list shows decides a sale, and is the one that a refusal names, in each of a customer's modes.
func TestOneSumDecidesASaleOnAccount(t *testing.T) {
	t.Parallel()
	for mode, available := range map[string]string{"book": "1300.00", "account": "1300.00", "order": "1000.00"} {
		c := newCounter(t)
		c.put("/api/customers/lupe/account", `{"mode":"`+mode+`"}`).wants(200)
		c.act("customers/lupe/payments", `"amount":"300.00","currency":"MXN"`).wants(200)
		c.get("/api/till/customers").wants(200, `"balance":"-300.00","limit":"1000.00","available":"`+available+`"`)
		c.act("till/sales", onAccountOf("lupe", strings.Replace(available, ".00", ".01", 1))).refused(till.OverLimit, `"amount":"`+available+`"`)
		c.act("till/sales", onAccountOf("lupe", available)).wants(201)
	}
}

func TestOwnerAddsACustomerWithAnOldDebt(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	const beto = `{"name":" Don  Beto 2","limit":"500","debt":"350,50","note":"libreta"}`
	c.send("till/customers", beto).is(201, `{"customer_id":"Don Beto 2","name":"Don Beto 2","balance":"350.50","limit":"500.00","available":"149.50"}`)
	for _, again := range []string{beto, `{"name":"don beto 2","debt":"1"}`, `{"name":"Dona Lupe","limit":"1"}`, `{"name":"lupe","limit":"1"}`} {
		c.send("till/customers", again).refused(till.NameTaken)
	}
	for form, code := range map[string]till.Code{
		`{"name":""}`: till.BadName, `{"name":"7501055300075"}`: till.BadName, `{"name":"(walk-in)"}`: till.BadName,
		`{"name":"` + strings.Repeat("a", 101) + `"}`: till.BadText,
		`{"name":"Ema","limit":"1,000"}`:              till.BadAmount, `{"name":"Ema","debt":"-5"}`: till.BadAmount, `{"name":"Ema","debt":"7501055300075"}`: till.Scanned,
	} {
		c.send("till/customers", form).refused(code)
	}
	c.get("/api/till/customers").is(200, `{"items":[{"customer_id":"Don Beto 2","name":"Don Beto 2","balance":"350.50","limit":"500.00","available":"149.50"},`+
		`{"customer_id":"lupe","name":"Doña Lupe","balance":"0.00","limit":"1000.00","available":"1000.00"}]}`)
	c.act("till/sales", onAccountOf("Don Beto 2", "150")).refused(till.OverLimit, `"amount":"149.50"`)
	c.act("till/payments", `"customer_id":"Don Beto 2","amount":"350.50"`).wants(201)
	reads(t, c.closeAt("350.50").Difference, "0.00") // the old debt has moved no cash
}

func TestCashiersCustomerGetsTheOwnersLimit(t *testing.T) {
	t.Parallel()
	for _, limit := range []string{"0.00", "200.00"} {
		c := newCounter(t)
		if limit != "0.00" {
			c.put("/api/till", `{"cash_step":"0.50"}`).wants(200)
			c.put("/api/till/new-customers", `{"limit":"mucho"}`).refused(till.BadAmount)
			c.put("/api/till/new-customers", `{"limit":"200"}`).wants(200, `"cash_step":"0.50"`, `"new_customer_limit":"200.00"`)
		}
		c.hire()
		c.asCashier("POST", "/api/till/customers", `{"name":"Ema","limit":"9000"}`).wants(403)
		c.asCashier("POST", "/api/till/customers", `{"name":"Ema","debt":"9000"}`).wants(403)
		c.asCashier("POST", "/api/till/customers", `{"name":"shop/207"}`).refused(till.BadName)
		c.asCashier("POST", "/api/till/customers", `{"name":"Ema"}`).wants(201, `"limit":"`+limit+`"`)
		c.asCashier("POST", "/api/till/sales", `{"id":"1",`+onAccountOf("Ema", "200.01")+`}`).refused(till.OverLimit, `"amount":"`+limit+`"`)
	}
}

func TestOnlyTheOwnerHearsOfADrawerBelowZero(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	c.sell("cash", "B 1")
	c.act("till/drawer", `"kind":"out","amount":"20","note":"hielo"`).wants(201)
	if a := c.get("/api/till").wants(200); strings.Contains(a.body, "below_zero") {
		t.Errorf("an empty drawer is %s", a.body)
	}
	c.act("till/drawer", `"kind":"out","amount":"2500","note":"gas"`).wants(201)
	c.get("/api/till").wants(200, `"below_zero":true`)
	c.hire()
	if a := c.asCashier("GET", "/api/till", "").wants(200); strings.Contains(a.body, "below_zero") {
		t.Errorf("a cashier learns before the count: %s", a.body)
	}
}

func TestLikeliestTilesComeFirst(t *testing.T) {
	t.Parallel()
	c := newCounter(t) // Aceite has a barcode; Bolillo and Café have none
	c.article("Y", `"name":"Yogur","price":"9","barcodes":["7501055300075"],"department":"Lácteos"`, "9")
	c.article("7501000111206", `"name":"Agua","price":"9"`, "9")
	c.article("Q", `"name":"Queso","price":"9","department":"Lácteos"`, "9")
	c.article("T", `"name":"Tortilla","price":"9"`, "9")
	c.article("V", `"name":"Vela","price":"9"`, "9")
	shows := func(query string, want ...string) (got struct {
		Items       []struct{ Name string }
		Next        string
		Departments []string
	}) {
		t.Helper()
		c.get("/api/till/tiles?" + query).wants(200).into(&got)
		var names []string
		for _, one := range got.Items {
			names = append(names, one.Name)
		}
		if !slices.Equal(names, want) {
			t.Errorf("%q shows %q, want %q", query, names, want)
		}
		return got
	}
	shows("", "Bolillo", "Café de olla", "Tortilla", "Vela", "Queso", "Aceite", "Agua", "Yogur")
	c.sell("cash", "Y 9", "T 5", "B 1", "V 7")
	c.carryOut()
	c.put("/api/articles/V", `{"name":"Vela","price":"9","archived":true}`).wants(200)
	first := shows("limit=1", "Tortilla", "Bolillo", "Yogur", "Café de olla", "Queso", "Aceite")
	reads(t, first.Departments, "[Lácteos]")
	shows("limit=1&cursor="+first.Next, "Agua")
	shows("department=L%C3%A1cteos", "Yogur", "Queso")
	shows("department=Nada")
}
