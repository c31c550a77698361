package server

import (
	"testing"

	"comanda/schema/till"
)

// 10 pieces at 10.00 are in stock, and 10 are received at 12.00. The cost is the last one.
func TestReceivingTakesCostAndPrice(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	c.article("R", `"name":"Refresco","price":"17.40","tax_rate":"16","cost":"10"`, "10")
	c.get("/api/articles/R").wants(200, `"cost":"10.00"`, `"price":"17.40"`)
	receive := func(id, fields string) reply {
		return c.send("articles/R/stock", `{"id":"`+id+`","kind":"received","quantity":"10"`+fields+`}`)
	}
	receive("box", `,"cost":"12","price":"19"`).wants(201)
	c.get("/api/articles/R").wants(200, `"cost":"12.00"`, `"price":"19.00"`, `"stock":"20"`)

	// A late repeat undoes no later delivery.
	receive("next box", `,"cost":"13,5"`).wants(201)
	receive("box", `,"cost":"12.00","price":"19.0"`).wants(200)
	receive("box", `,"cost":"11","price":"19"`).refused(till.IDReused)
	receive("box", `,"cost":"12"`).refused(till.IDReused)

	receive("bad", `,"cost":"1,250","price":"30"`).refused(till.BadAmount)
	receive("bad", `,"cost":"1","price":"0"`).refused(till.ZeroPrice, "Refresco")
	c.act("articles/R/stock", `"kind":"lost","quantity":"1","cost":"1"`).refused(till.BadRequest)
	c.get("/api/articles/R").wants(200, `"cost":"13.50"`, `"price":"19.00"`, `"stock":"30"`)
	c.get("/api/articles/R/stock").wants(200, `"cost":"12.00","price":"19.00"`)

	receive("dear", `,"cost":"120"`).wants(201, "above its price")
	c.put("/api/articles/R", `{"name":"Refresco","untracked":true}`).wants(200)
	receive("untracked", "").refused(till.NoStockKept, "Refresco")
	receive("box", `,"cost":"12","price":"19"`).wants(200, `"change":"10"`)
	receive("box", `,"cost":"11","price":"19"`).refused(till.IDReused)
}

func TestRepeatedCountOutlivesTheUnit(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	c.article("Q", `"name":"Queso","price":"100","unit":"kilo"`, "1")
	const count = `{"id":"first","kind":"counted","quantity":"2.5"}`
	c.send("articles/Q/stock", count).wants(201)
	c.act("articles/Q/stock", `"kind":"counted","quantity":"0"`).wants(201)
	c.put("/api/articles/Q", `{"name":"Queso","price":"100","unit":"piece"}`).wants(200)
	c.send("articles/Q/stock", count).wants(200, `"quantity":"2.5"`, `"stock":"0"`)
}
