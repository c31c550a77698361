package server

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/schema/till"
	"comanda/store/outbox"
)

// counter is a server with articles, and a relay that works only when it is told to.
type counter struct {
	*rig
	acts int
}

// newCounter has 10 of A for 120.00, 100 of B for 20.00, and 10 kg of K for 180.00 a kilo. Lupe has an account of 1,000.
func newCounter(t *testing.T, change ...func(*Options)) *counter {
	t.Helper()
	c := &counter{rig: newRig(t, change...)}
	c.article("A", `"name":"Aceite","price":"120","tax_rate":"16","barcodes":["012345678905"]`, "10")
	c.article("B", `"name":"Bolillo","price":"20"`, "100")
	c.article("K", `"name":"Café de olla","price":"180","unit":"kilo"`, "10")
	c.put("/api/customers/lupe/credit", `{"limit":"1000","currency":"MXN"}`).wants(200)
	c.put("/api/customers/lupe/account", `{"name":"Doña Lupe","mode":"account"}`).wants(200)
	return c
}

func (c *counter) article(sku, fields, stock string) {
	c.t.Helper()
	c.put("/api/articles/"+sku, `{"currency":"MXN",`+fields+`}`).wants(201)
	c.act("articles/"+sku+"/stock", `"kind":"received","quantity":"`+stock+`"`).wants(201)
}

func (c *counter) send(path, body string) reply {
	c.t.Helper()
	return c.do("POST", "/api/"+path, body, "Content-Type", "application/json")
}

// act sends fields under a new id.
func (c *counter) act(path, fields string) reply {
	c.t.Helper()
	c.acts++
	return c.send(path, fmt.Sprintf(`{"id":"act-%d",%s}`, c.acts, fields))
}

// cartOf is the fields of a cart. A line is "SKU QUANTITY" or JSON, and a payment "WAY" or "WAY AMOUNT".
func cartOf(payments string, lines ...string) string {
	lines = slices.Clone(lines)
	for i, l := range lines {
		if sku, quantity, _ := strings.Cut(l, " "); l[0] != '{' {
			lines[i] = fmt.Sprintf(`{"sku":%q,"quantity":%q}`, sku, quantity)
		}
	}
	var offers []string
	for p := range strings.SplitSeq(payments, " + ") {
		way, amount, _ := strings.Cut(p, " ")
		offers = append(offers, fmt.Sprintf(`{"way":%q,"amount":%q}`, way, amount))
	}
	customer := "null"
	if strings.Contains(payments, "account") {
		customer = `"doña lupe"`
	}
	return `"customer_id":` + customer + `,"line_items":[` + strings.Join(lines, ",") + `],"payments":[` + strings.Join(offers, ",") + `]`
}

func (a reply) entry() (e till.Entry) {
	a.t.Helper()
	a.wants(201).into(&e)
	return e
}

func (a reply) refused(code till.Code, texts ...string) {
	a.t.Helper()
	status := 409
	if code.Invalid() {
		status = 400
	}
	a.wants(status, append(texts, `"refusal":{"code":"`+string(code)+`"`)...)
}

func (c *counter) sell(payments string, lines ...string) till.Entry {
	c.t.Helper()
	return c.act("till/sales", cartOf(payments, lines...)).entry()
}

// back asks for a return of a sale's first line into the stock.
func (c *counter) back(sale till.Entry, quantity string, more ...string) reply {
	c.t.Helper()
	return c.act("till/returns", strings.Join(append(more, fmt.Sprintf(`"sale":%q,"line_items":[{"line":1,"quantity":%q}],"restock":true`, sale.Number, quantity)), ","))
}

func (c *counter) closeAt(counted string) *till.Count {
	c.t.Helper()
	return c.act("till/drawer", `"kind":"closing","amount":"`+counted+`"`).entry().Closing
}

// claim takes the waiting tickets, as a relay does.
func (c *counter) claim(then func(tx *outbox.Tx, token string, tickets []outbox.Ticket) error) {
	c.t.Helper()
	err := c.db.Update(c.t.Context(), func(tx *outbox.Tx) error {
		claim, err := tx.Claim(outbox.ClaimRequest{Holder: "test", Lease: time.Minute, Limit: 100})
		if err != nil {
			return err
		}
		return then(tx, claim.Token, claim.Tickets)
	})
	if err != nil {
		c.t.Fatal(err)
	}
}

// carryOut does the waiting tickets of goods, and then the releases that have waited for those.
func (c *counter) carryOut() {
	c.t.Helper()
	inLedger := map[string]string{outbox.TicketInventorySync: outbox.LedgerInventory, outbox.TicketInventoryRelease: outbox.LedgerRelease}
	for range 2 {
		c.claim(func(tx *outbox.Tx, token string, tickets []outbox.Ticket) error {
			for _, t := range tickets {
				if _, err := tx.SettleLocal(token, []outbox.Ticket{t}, inLedger[t.EffectType]); err != nil {
					return err
				}
			}
			return nil
		})
	}
}

// has carries the tickets out, and checks an article's level.
func (c *counter) has(sku, level string) {
	c.t.Helper()
	c.carryOut()
	c.get("/api/articles/"+sku).wants(200, `"stock":"`+level+`"`)
}

func (c *counter) owes(balance string) {
	c.t.Helper()
	c.get("/api/customers/lupe/account").wants(200, `"balance":"`+balance+`"`)
}

// reads checks a value by its text.
func reads(t testing.TB, got any, want string) {
	t.Helper()
	if text := fmt.Sprint(got); text != want {
		t.Fatalf("got %s, want %s", text, want)
	}
}

// till asks for each answer of the till's routes.
func (a answered) till() {
	a.do("PUT", "/api/articles/A", `{"price":"10","currency":"MXN","minimum":"2"}`, 201)
	a.do("PUT", "/api/articles/A", `{"name":"Aceite","price":"10","barcodes":["1"]}`, 200)
	a.do("PUT", "/api/articles/B", `{"barcodes":["1"]}`, 409)
	a.do("PUT", "/api/till", `{"cash_step":"0.50"}`, 200)
	a.do("PUT", "/api/customers/C/credit", `{"limit":"100","currency":"MXN"}`, 200)
	twice := func(path, body, conflict string) (first reply) {
		first = a.do("POST", path, `{"id":"1",`+body+`}`, 201)
		a.do("POST", path, `{"id":"1",`+body+`}`, 200)
		a.do("POST", path, `{"id":"1",`+conflict+`}`, 409)
		return first
	}
	twice("/api/articles/A/stock", `"kind":"received","quantity":"1"`, `"kind":"lost","quantity":"1"`)
	a.stockValue()
	sale := twice("/api/till/sales", `"customer_id":"C","line_items":[{"sku":"A","quantity":"3","price":"9","discount":"5%"}],"payments":[{"way":"account"}]`, `"line_items":[]`).entry()
	for _, search := range []string{"/api/till/sales", "/api/till/customers"} {
		a.do("GET", search, "", 200)
		a.do("GET", search+"?q=%00", "", 400)
	}
	a.do("PUT", "/api/till/new-customers", `{"limit":"50"}`, 200)
	a.do("POST", "/api/till/customers", `{"name":"Beto","debt":"5"}`, 201)
	a.do("POST", "/api/till/customers", `{"name":"Beto","debt":"5"}`, 409)
	a.do("GET", "/api/till/tiles", "", 200)
	a.do("GET", "/api/till/tiles?department=%00", "", 400)
	twice("/api/till/payments", `"customer_id":"C","amount":"1"`, `"customer_id":"C","amount":"2"`)
	twice("/api/till/returns", `"sale":"`+sale.OrderID+`","all":true,"way":"card"`, `"sale":"x"`)
	a.do("GET", "/api/till", "", 200)
	twice("/api/till/voids", `"cause":"lowered","line_items":[{"sku":"A","quantity":"2","kept":{"sku":"A"}}]`, `"cause":"emptied"`)
	closing := twice("/api/till/drawer", `"kind":"closing","amount":"1","stays":"1"`, `"kind":"closing","amount":"2"`).entry()
	a.do("POST", "/api/till/drawer", `{"id":"1","kind":"float","amount":"2"}`, 201)
	twice("/api/till/corrections", `"entry":"`+closing.Number.String()+`","was":"1","amount":"10","stays_was":"1","stays":"2","note":"slip"`, `"entry":"x"`)
	a.do("GET", "/api/till/journal?kind=closing", "", 200)
	a.do("GET", "/api/till/journal?kind=float", "", 200)
	for _, path := range []string{"till/journal?kind=sale", "till/journal/" + sale.Number.Barcode(), "articles", "articles/A", "articles/A/stock", "orders/" + sale.OrderID + "/statement"} {
		a.do("GET", "/api/"+path, "", 200)
	}
	for _, path := range []string{"till/journal/x", "articles/x", "articles/x/stock"} {
		a.do("GET", "/api/"+path, "", 404)
	}
	a.do("POST", "/api/articles/x/stock", `{"id":"1","kind":"lost","quantity":"1"}`, 404)
	a.unmatchedLines()
}
