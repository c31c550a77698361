package server

import (
	"testing"

	"comanda/schema/till"
	"comanda/store/outbox"
	"comanda/store/views"
)

func TestCorrectionOfACostByAPI(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	c.article("R", `"name":"Refresco","price":"40","cost":"2.55"`, "10")
	c.sell("cash 80", "R 2")
	c.act("articles/R/stock", `"kind":"lost","quantity":"1","note":"rota"`).wants(201)
	correct := func(id, fields string) reply {
		return c.send("articles/R/corrections", `{"id":"`+id+`","subject":"cost",`+fields+`}`)
	}
	correct("a", `"was":"2.55","is":"25.50"`).refused(till.NoReason)
	correct("a", `"was":"2.56","is":"25.50","reason":"typo"`).refused(till.FigureChanged, "2.55")
	correct("a", `"is":"25.50","reason":"typo"`).refused(till.BadRequest)
	correct("a", `"was":"2.55","is":"2.550000","reason":"typo"`).refused(till.SameFigure)
	correct("a", `"was":"2.55","is":"-1","reason":"typo"`).refused(till.BadAmount)
	correct("a", `"seq":3,"was":"2.55","is":"25.50","reason":"typo"`).refused(till.NotInHistory)

	const right = `"was":"2.55","is":"25.50","reason":"typo"`
	entry := correct("a", right).wants(201, `-C1"`, `"total":"0.00"`).entry()
	correct("a", right).wants(200, `"repeat":true`)
	correct("a", `"was":"2.55","is":"25.60","reason":"typo"`).refused(till.IDReused)
	correct("b", right).refused(till.FigureChanged)
	c.get("/api/articles/R").wants(200, `"cost":"25.50"`)
	c.get("/api/articles/R/costs").wants(200, `"cost":"25.50"`, `"was":"2.55"`, `"reason":"typo"`)
	c.get("/api/stock/losses").wants(200, `"profit":"29.00"`, `"profit_after_losses":"3.50"`, `"name":"Refresco"`, `"note":"rota"`)

	c.get("/api/till/journal?kind=correction").wants(200, "25.50")
	c.hire()
	c.do("GET", "/api/till/journal?kind=correction", "", bearer(cashierToken)...).wants(200, `"items":[]`)
	c.do("GET", "/api/till/journal/"+entry.Number.String(), "", bearer(cashierToken)...).wants(404)
}

// The console takes a shop with a recent act at a till for a counter, which a web shop is not.
func TestCorrectionIsNoSignOfATill(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	c.article("R", `"name":"Refresco","price":"40","cost":"2.55"`, "10")
	c.act("articles/R/corrections", `"subject":"cost","was":"2.55","is":"25.50","reason":"typo"`).wants(201)
	c.update(func(tx *outbox.Tx) error {
		traces, err := views.In(tx).Traces()
		if traces.TillAt != 0 {
			t.Errorf("the till was last used at %d, want never", traces.TillAt)
		}
		return err
	})
}

// stockValue calls the routes on the stock's value for TestOpenAPIAnswers.
func (a answered) stockValue() {
	const path = "/api/articles/A/"
	a.do("POST", path+"stock", `{"id":"costed","kind":"received","quantity":"9","cost":"2.55"}`, 201)
	a.do("POST", path+"stock", `{"id":"spoilt","kind":"lost","quantity":"1"}`, 201)
	const correction = `{"id":"of a cost","subject":"cost","was":"2.55","is":"5.25","reason":"typo"}`
	a.do("POST", path+"corrections", correction, 201)
	a.do("POST", path+"corrections", correction, 200)
	a.do("POST", path+"corrections", `{"id":"of a cost","subject":"cost"}`, 409)
	a.do("POST", "/api/articles/x/corrections", `{"id":"2"}`, 404)
	a.do("GET", path+"costs", "", 200)
	a.do("GET", "/api/articles/x/costs", "", 404)
	a.do("GET", "/api/stock/value", "", 200)
	a.do("GET", "/api/stock/losses?period=month", "", 200)
	a.do("GET", "/api/stock/losses?kind=x", "", 400)
}
