package server

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"comanda/schema/till"
)

// An archived article has left the index of barcodes.
func TestTillFindsAnArchivedArticle(t *testing.T) {
	r := newRig(t)
	r.put("/api/articles/L1", `{"name":"Leche","price":"28.50","currency":"MXN","barcodes":["7501055300075"]}`).wants(201)
	var sale till.Entry
	r.do("POST", "/api/till/sales", `{"id":"1","line_items":[{"sku":"L1"}],"payments":[{"way":"cash"}]}`, "Content-Type", "application/json").wants(201).into(&sale)
	r.put("/api/articles/L1", `{"name":"Leche","price":"28.50","barcodes":["7501055300075"],"archived":true}`).wants(200)

	number := sale.Number.String()
	r.get("/api/till/sales?q=07501055300075").wants(200, number)
	r.get("/api/till/sales?q="+number+"&code=07501055300075").wants(200, `"has_code":true`)
	r.get("/api/till/sales?q=" + number + "&code=7501000111206").lacks("has_code")
	r.get("/api/till/sales?code=%00").problem(400, "bad-request")
}

// The till's searches find a sale by what a customer remembers, and tell what can still come back.
func TestTillSearches(t *testing.T) {
	r := newRig(t)
	book := func(path, body string) (e till.Entry) {
		t.Helper()
		r.do("POST", path, body, "Content-Type", "application/json").wants(201).into(&e)
		return e
	}
	r.put("/api/articles/L1", `{"name":"Leche entera","price":"28.50","currency":"MXN","barcodes":["7501055300075"]}`).wants(201)
	r.put("/api/articles/P1", `{"name":"Pan dulce","price":"12.00"}`).wants(201)
	r.setCredit("5000.00")
	r.put("/api/customers/CUS-7/account", `{"name":"Doña Lupe","mode":"account"}`).wants(200)
	r.put("/api/customers/CUS-8/account", `{"name":"Don Beto"}`).wants(200)
	milk := book("/api/till/sales", `{"id":"1","line_items":[{"sku":"L1","quantity":"3"}],"payments":[{"way":"cash"}]}`).Number
	bread := book("/api/till/sales", `{"id":"2","customer_id":"CUS-7","line_items":[{"sku":"P1"}],"payments":[{"way":"account"}]}`).Number
	back := book("/api/till/returns", fmt.Sprintf(`{"id":"3","sale":"%s","line_items":[{"line":1,"quantity":"2"}]}`, milk)).Number
	r.post(body("EVT-1", "WEB-1", "40.00", `[{"sku":"P1","quantity":2}]`)).wants(200)
	r.post(body("EVT-2", "WEB-2", "9000.00", `[{"sku":"X","quantity":1}]`)).wants(200)

	for q, want := range map[string]string{
		"":             fmt.Sprint(bread, milk),
		milk.Barcode(): milk.String(), back.String(): milk.String(), "leche": milk.String(), "07501055300075": milk.String(), "85,50": milk.String(),
		"pan": "WEB-1 " + bread.String(), "lupe 12": bread.String(), "WEB-2": "WEB-2",
		"lupe zzz": "", "BBBBB-99": "", "%": "",
	} {
		var got page[struct{ Sale string }]
		r.get("/api/till/sales?q=" + url.QueryEscape(q)).wants(200).into(&got)
		var sales []string
		for _, s := range got.Items {
			sales = append(sales, s.Sale)
		}
		if strings.Join(sales, " ") != want {
			t.Errorf("%q finds %q, want %q", q, sales, want)
		}
	}
	r.get("/api/till/sales?q=leche").wants(200, `"customer":"","currency":"MXN","total":"85.50","left":"28.50"`, `"quantity":"3","left":"1","total":"85.50"`)
	r.get("/api/till/sales?q=WEB-1").wants(200, `"at_till":false`, `"customer":"Doña Lupe"`, `"name":"Pan dulce"`, `"unpaid_returns":[]`)
	r.get("/api/till/sales?q=WEB-2").wants(200, `"left":"0.00"`, `"unpaid_returns":[{"key":"refund:WEB-2","lacks":"9000.00"}]`)

	const lupe = `{"items":[{"customer_id":"CUS-7","name":"Doña Lupe","balance":"12.00","limit":"5000.00","available":"4988.00"}]}`
	r.get("/api/till/customers?q=dona").is(200, lupe)
	r.get("/api/till/customers?balance=open").is(200, lupe)
	r.get("/api/till/customers?q=beto").wants(200, `"balance":"0.00","limit":""`)
	for _, query := range []string{"q=%00", "q=%FF", "q=" + strings.Repeat("a", 201), "limit=500", "cursor=x", "balance=all"} {
		r.get("/api/till/sales?"+query).problem(400, "bad-request")
		r.get("/api/till/customers?"+query).problem(400, "bad-request")
	}
}
