package server

import (
	"fmt"
	"testing"

	"comanda/handlers/shop/receipt"
	"comanda/schema/till"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// Scenes of a return in which other tills went wrong.
func TestReturn(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	t.Run("a line of 20 at 25 % off comes back at 15", func(t *testing.T) {
		sale := c.sell("cash", `{"sku":"B","discount":"25%"}`)
		c.put("/api/articles/B", `{"name":"Bolillo","price":"25"}`).wants(200)
		reads(t, c.back(sale, "1").entry().Payments, "[{cash 15.00}]")
		c.has("B", "100")
	})
	t.Run("three pieces for 100.00 come back one by one, and no fourth at any till", func(t *testing.T) {
		sale := c.sell("cash", `{"sku":"A","quantity":"3","discount":"260"}`)
		a, b := c.back(sale, "1").entry(), c.back(sale, "1").entry()
		c.back(sale, "2", `"till":"2"`).refused(till.TooMany, `"amount":"1"`)
		reads(t, []any{a.Total, b.Total, c.back(sale, "1", `"till":"2"`).entry().Total}, "[33.33 33.34 33.33]")
		c.back(sale, "1").refused(till.TooMany, `"amount":"0"`)
		c.get("/api/orders/"+sale.OrderID+"/statement").wants(200, `"given_back":"100.00"`, `"left":"0.00"`, `"owed_to_customer":"0.00"`, `"questions":[]`, `"stopped":false`)
		c.has("A", "10")
	})
	t.Run("500 are owed and 200 come back: no cash moves, until the debt is paid", func(t *testing.T) {
		sale := c.sell("account", `{"sku":"A","quantity":"5","price":"100"}`)
		reads(t, c.back(sale, "2").entry().Payments, "[{account 200.00}]")
		c.owes("300.00")
		c.act("till/payments", `"customer_id":"lupe","amount":"250"`).wants(201)
		reads(t, c.back(sale, "1").entry().Payments, "[{account 50.00} {cash 50.00}]")
		reads(t, c.back(sale, "2").entry().Payments, "[{cash 200.00}]")
		c.owes("0.00")
		c.get("/api/orders/"+sale.OrderID+"/statement").wants(200, `"left":"0.00"`, `"overpaid":"0.00"`, `"questions":[]`)
	})
	t.Run("goods that are not restocked stay out, although their ticket still waited", func(t *testing.T) {
		c.has("K", "10")
		sale := c.sell("cash 10 + card", "K 1.5", `{"name":"Flete","price":"30"}`)
		cancel := fmt.Sprintf(`{"id":"cancel","sale":%q,"all":true}`, sale.Number.Barcode())
		c.send("till/returns?preview=1", cancel).wants(200, `"total":"300.00"`, `"number":""`)
		reads(t, c.send("till/returns", cancel).entry().Payments, "[{card 290.00} {cash 10.00}]")
		c.send("till/returns", cancel).wants(200, `"repeat":true`)
		c.has("K", "8.5")
		c.act("till/returns", fmt.Sprintf(`"sale":%q,"all":true`, sale.OrderID)).refused(till.NothingLeft)
		reads(t, c.count(`SELECT count(*) FROM outbox WHERE status <> 'done'`), "0")
	})
	t.Run("the drawers have it all", func(t *testing.T) {
		reads(t, c.closeAt("0").Expected, "33.33") // the third piece was paid at the other till
	})
}

func TestReturnOfAForgottenCustomer(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	sale := c.sell("account", "A 5")
	c.act("till/payments", `"customer_id":"lupe","amount":"600"`).wants(201)
	c.carryOut()
	if _, err := c.db.Retention.Forget(t.Context(), "lupe", "test", receipt.Seal); err != nil {
		t.Fatal(err)
	}
	reads(t, c.back(sale, "1").entry().Payments, "[{cash 120.00}]")
	c.get("/api/orders/"+sale.OrderID+"/statement").wants(200, `"overpaid":"0.00"`, `"questions":[]`)
}

// Cash for a web order is booked as paid another way, so that no refund leaves for it.
func TestCashForAWebOrder(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	c.setCredit("500")
	c.post(body("E-1", "WEB-1", "240", `[{"sku":"A","quantity":2}]`)).wants(200, `"inventory"`)
	c.has("A", "8")
	back := `"sale":"WEB-1","line_items":[{"sku":"A","quantity":"1"}],"restock":true`
	c.act("till/returns", back+`,"total":"241"`).refused(till.TooMuch)
	c.act("till/returns", `"sale":"WEB-1","total":"240"`).refused(till.BadLines)
	c.act("till/returns", back+`,"total":"120"`).wants(201, `[{"way":"cash","amount":"120.00"}]`, `"note":"1 × Aceite"`)
	c.has("A", "9")

	c.post(body("E-2", "WEB-2", "900", oneLine)).wants(200, `"refund"`)
	reads(t, c.act("till/returns", `"sale":"WEB-2","pays":"refund:WEB-2"`).entry().Payments, "[{cash 900.00}]")
	c.act("till/returns", `"sale":"WEB-2","pays":"refund:WEB-2"`).wants(409)
	reads(t, c.count(`SELECT count(*) FROM outbox WHERE effect_type LIKE '%refund' AND status <> 'done'`), "0")

	c.post(body("E-3", "WEB-3", "900", oneLine)).wants(200, `"refund"`)
	c.act("orders/WEB-3/acts", `"do":"note","amount":"300","way":"gateway"`).wants(201)
	c.act("till/returns", `"sale":"WEB-3","pays":"refund:WEB-3","total":"600"`).refused(till.NotAtTill, "in place of")
	c.act("till/returns", `"sale":"WEB-4","total":"1"`).refused(till.NoSale)
	reads(t, c.closeAt("0").Expected, "-1020.00")
}

// A return goes back as the sale's debt was paid. A payment pays the oldest debt.
func TestReturnFollowsThePaymentsOfDebt(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	older := c.sell("account", `{"sku":"A","quantity":"2","price":"100"}`)
	newer := c.sell("account", `{"sku":"A","quantity":"3","price":"100"}`)
	pay := func(way, amount string) till.Entry {
		return c.act("till/payments", fmt.Sprintf(`"customer_id":"lupe","way":%q,"amount":%q`, way, amount)).entry()
	}
	pay("card", "250")
	mistake := pay("transfer", "30")
	c.send("customers/lupe/payments/undo", fmt.Sprintf(`{"id":%q}`, mistake.Number))
	pay("transfer", "70")
	pay("cash", "80")
	c.owes("100.00")

	goesBack := func(e till.Entry, want string) {
		t.Helper()
		reads(t, []any{e.Payments, e.OtherWay.Short()}, want)
	}
	goesBack(c.back(older, "1").entry(), "[[{card 100.00}] 0]")
	goesBack(c.back(newer, "2").entry(), "[[{account 100.00} {card 50.00} {transfer 50.00}] 0]")
	goesBack(c.back(newer, "1").entry(), "[[{transfer 20.00} {cash 80.00}] 0]")
	goesBack(c.back(older, "1", `"way":"cash"`).entry(), "[[{cash 100.00}] 100]")
	c.owes("0.00")
}

func TestPaymentGoesBackToItsCardOnce(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	older := c.sell("account", `{"sku":"A","price":"100"}`)
	newer := c.sell("account", `{"sku":"A","price":"100"}`)
	mistake := c.act("till/payments", `"customer_id":"lupe","way":"cash","amount":"100"`).entry()
	c.act("till/payments", `"customer_id":"lupe","way":"card","amount":"100"`).entry()
	reads(t, c.back(newer, "1").entry().Payments, "[{card 100.00}]")
	c.send("customers/lupe/payments/undo", fmt.Sprintf(`{"id":%q}`, mistake.Number))
	second := c.back(older, "1").entry()
	reads(t, []any{second.By(till.Card).Short(), second.OtherWay.Short()}, "[0 100]")
}

func TestSaleIsFoundByAnArticlesNewCode(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	sale := c.sell("cash", `{"sku":"B"}`)
	var renamed till.ArticlePatch
	renamed.Set(till.FieldSKU, "ROLL")
	err := c.db.Update(t.Context(), func(tx *outbox.Tx) error {
		_, _, err := stock.In(tx).PatchArticle("B", renamed, "test")
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	c.get("/api/till/sales?q=ROLL").wants(200, sale.Number.String())
}
