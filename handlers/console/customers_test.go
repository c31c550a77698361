package console

import (
	"net/url"
	"regexp"
	"strings"
	"testing"

	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/shop"
)

func TestCustomerIsAddedAndPays(t *testing.T) {
	s := newShop(t)
	s.get("/customers").wants(200, "No customer has credit yet")
	form := url.Values{"new": {"1"}, "id": {"shop/7"}, "name": {"Doña <Lupe>"}, "limit": {"much"}, "currency": {"mxn"}, "mode": {"account"}}
	s.do("POST", "/customers", form).wants(422, "Write the limit", "Doña <Lupe>")
	for _, limit := range []string{"$5,000", "1"} { // the second finds the customer there
		form.Set("limit", limit)
		s.do("POST", "/customers", form).wants(303)
	}
	posting := func(kind, amount string) url.Values {
		return url.Values{"customer": {"shop/7"}, "kind": {kind}, "id": {"A"}, "amount": {amount}, "currency": {"MXN"}}
	}
	s.do("POST", "/credit/note", posting("charge", "3000")).wants(303)
	s.get("/credit/confirm?"+posting("payment", "-1").Encode()).wants(422, "above 0")
	confirm := "/credit/confirm?" + posting("payment", "1,200").Encode()
	s.get(confirm).wants(200, `value="1200.00"`, "1,800.00")
	s.do("POST", "/credit/note", posting("payment", "1200.00")).wants(303)
	s.do("POST", "/credit/note", posting("payment", "1200.00")).wants(303)
	s.do("POST", "/credit/note", posting("payment", "12")).wants(409)
	s.get(confirm).wants(200, "used already")
	s.get("/customers/shop%2F7").wants(200, "Doña <Lupe>", "3,200.00 available", "Payment")
	s.do("POST", "/credit/mode", url.Values{"mode": {"account"}}).wants(303)
	s.get("/customers?q=LUPE+dona&balance=open").wants(200, "1 customer owes", "/customers/shop%2F7", "a limit is an account")

	form.Set("id", "shop/8")
	s.do("POST", "/customers", form).wants(303)
	s.get(s.get(page.CustomerPath("dona <lupe>")).wants(303).header.Get("Location")).wants(200, "2 customers have this name")
	s.get("/customers/shop%2F8").wants(200, "called alike")
	s.decide("ORD-1")
	s.get("/customers/CUS-7").wants(200, "No credit limit set", "/orders/ORD-1")
}

func TestPaymentNamesItsOrderAndIsTakenBack(t *testing.T) {
	t.Parallel()
	s := newCreditShop(t)
	s.get("/customers/Lupe").wants(200, "The oldest debt", `<option value="drawn">`)
	form := url.Values{"customer": {"Lupe"}, "kind": {"payment"}, "id": {"R-1"}, "amount": {"101"}, "currency": {"MXN"}, "order": {"drawn"}}
	s.get("/credit/confirm?"+form.Encode()).wants(422, "does not owe so much", `<option value="drawn" selected>`)
	s.do("POST", "/credit/note", form).wants(409)
	form.Set("amount", "40")
	s.get("/credit/confirm?"+form.Encode()).wants(200, `name="order" value="drawn"`)
	s.do("POST", "/credit/note", form).wants(303)
	s.get("/credit/slip?id=R-1").wants(200, "For the purchase", "Take the payment back")
	for range 2 {
		s.do("POST", "/credit/undo", url.Values{"customer": {"Lupe"}, "id": {"R-1"}}).wants(303)
	}
	s.do("POST", "/credit/undo", url.Values{"customer": {"Lupe"}, "id": {"R-2"}}).wants(404)
	s.get("/credit/slip?id=R-1").wants(200, "this payment was taken back")
	s.get("/customers/Lupe").wants(200, "Payment taken back", `customer-balance">Owes MXN 100.00`)
}

func TestLimitIsToldAsTheTillAppliesIt(t *testing.T) {
	t.Parallel()
	s := newPaperShop(t)
	setMode := func(mode string) {
		s.update(func(tx *outbox.Tx) error { return shop.In(tx).SetCustomerMode("C/1", mode, "test") })
	}
	setMode(shop.ModeBook)
	s.update(func(tx *outbox.Tx) error { return shop.In(tx).SetBookMode(shop.ModeOrder, "test") })
	s.sell(`{"id":"a","customer_id":"C/1","line_items":[{"sku":"J"}],"payments":[{"way":"account"}]}`)
	const left, eachOrder = "$971.00 available of $1,000.00", "$1,000.00 for each order"
	s.get("/customers").wants(200, left, "at the till a limit covers the whole debt", "unless you choose").lacks(eachOrder)
	s.get(page.CustomerPath("C/1")).wants(200, left).lacks(eachOrder)
	s.reads(page.AccountPath("C/1"), "$971.00 disponibles")

	s.update(func(tx *outbox.Tx) error {
		return shop.In(tx).PutSource(shop.Source{Name: "woo", SeenAt: tx.Now()})
	})
	s.get("/customers").wants(200, "At the till: "+left, eachOrder)

	setMode(shop.ModeOrder)
	s.get("/customers").wants(200, eachOrder).lacks("available")
}

// A customer who was added at the till has her first name as her id.
func TestRenamedCustomerHasOneName(t *testing.T) {
	t.Parallel()
	s := newPaperShop(t)
	s.update(func(tx *outbox.Tx) error {
		_, err := journal.In(tx).AddCustomerAtTill(till.CustomerForm{Name: "Chayo", Limit: "500"}, "test")
		return err
	})
	sale := s.sell(`{"id":"a","customer_id":"Chayo","line_items":[{"sku":"J","quantity":"2"}],"payments":[{"way":"account"}]}`)
	payment := books(s, `{"id":"b","customer_id":"Chayo","amount":"10","way":"transfer"}`, (*journal.Tx).BookPayment)
	closing := books(s, `{"id":"c","kind":"closing","amount":"0","stays":"0","currency":"MXN"}`, (*journal.Tx).MoveCash)
	s.update(func(tx *outbox.Tx) error { return shop.In(tx).NameCustomer("Chayo", "Rosario Vega", "test") })

	for _, path := range []string{
		"/", "/orders", "/orders?q=rosario", page.OrderPath(sale.OrderID()), "/reports/cashiers", "/reports/debts",
		"/customers", "/till/account/Chayo", page.PaperPath(sale), page.PaperPath(payment), page.PaperPath(closing),
	} {
		text := anyTag.ReplaceAllString(s.get(path).wants(200, "Rosario Vega").body, " ")
		for _, place := range regexp.MustCompile(`.{0,80}Chayo.{0,40}`).FindAllString(strings.Join(strings.Fields(text), " "), -1) {
			t.Errorf("%s has the former name: %s", path, place)
		}
	}
	s.get("/customers/Chayo").wants(200, "Rosario Vega Id: Chayo")

	s.update(func(tx *outbox.Tx) error { return shop.In(tx).NameCustomer("C/1", "Rosario Vega", "test") })
	s.get("/customers").wants(200, "Chayo · ", "C/1 · ")
}
