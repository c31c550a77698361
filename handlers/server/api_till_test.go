package server

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"comanda/handlers/shop/triage"
	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Scenes of a sale in which other tills went wrong.
func TestSale(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	t.Run("sent twice, it is one sale with one number", func(t *testing.T) {
		cart := `{"id":"cart-1",` + cartOf("cash 200", "A 1") + `}`
		first := c.send("till/sales", cart).entry()
		reads(t, []any{first.Total, first.Change, first.Number.N, first.Lines[0].Tax}, "[120.00 80.00 1 16.55]")
		c.send("till/sales", strings.Replace(cart, `"200"`, `"200,00"`, 1)).wants(200, `"number":"`+first.Number.String()+`"`, `"change":"80.00"`, `"order_id":"`+first.OrderID+`"`)
		c.has("A", "9")
		c.holds(1, 1, 1)
	})
	t.Run("a known key with other content is never answered as done", func(t *testing.T) {
		for _, other := range []string{cartOf("cash 200", "A 2"), cartOf("card", "A 1"), cartOf("cash 200", "A 1") + `,"till":"2"`, cartOf("cash 200", "A 1") + `,"total":"100"`} {
			c.send("till/sales", `{"id":"cart-1",`+other+`}`).refused(till.IDReused)
		}
	})
	t.Run("a price that has changed is asked about, and a repeat keeps its price", func(t *testing.T) {
		cart := `{"id":"cart-2","total":"180",` + cartOf("cash 200", "K 1") + `}`
		c.send("till/sales?preview=1", cart).wants(200, `"total":"180.00"`, `"number":""`)
		c.put("/api/articles/K", `{"name":"Café de olla","price":"195","unit":"kilo"}`).wants(200, `"stock":"10"`)
		c.send("till/sales", cart).refused(till.TotalChanged, `"amount":"195.00"`)
		c.holds(1, 1, 1)
		cart = strings.Replace(cart, "180", "195", 1)
		reads(t, c.send("till/sales", cart).entry().Number.N, "2")
		c.put("/api/articles/K", `{"name":"Café de olla","price":"180","unit":"kilo"}`).wants(200)
		c.send("till/sales", cart).wants(200, `"total":"195.00"`)
	})
	t.Run("below zero warns and never blocks", func(t *testing.T) {
		c.act("till/sales", cartOf("card", "B 200")).wants(201, `"shortages":[{"sku":"B","name":"Bolillo","stock":"-100"}]`)
		c.has("B", "-100")
		c.get("/api/articles?low=1").wants(200, `[{"sku":"B"`, `"low":true}],`)
	})
	t.Run("a barcode in the field for cash is refused", func(t *testing.T) {
		for _, code := range []string{"7501234567893", "012345678905", "96385074", "104523"} {
			c.act("till/sales", cartOf("cash "+code, "A 1")).refused(till.Scanned)
		}
	})
	t.Run("a comma and a point give the same sale", func(t *testing.T) {
		a, b := c.sell("cash 50,50", "K 0,250"), c.sell("cash 50.5", "K .25")
		reads(t, []any{a.Total, a.Change, b.Total, b.Change}, "[45.00 5.50 45.00 5.50]")
		c.has("K", "8.5")
	})
	t.Run("a free line moves no stock, and one article at two prices moves once", func(t *testing.T) {
		before := c.count(`SELECT count(*) FROM outbox`)
		sale := c.sell("cash", `{"name":"Flete","price":"30"}`, "A 1", `{"sku":"A","discount":"50%"}`)
		reads(t, []any{sale.Total, c.count(`SELECT count(*) FROM outbox`) - before}, "[210.00 1]")
		c.has("A", "7")
		c.sell("cash", `{"name":"Flete","price":"30"}`)
	})
	t.Run("a mistyped member books nothing", func(t *testing.T) {
		c.act("till/sales", cartOf("cash", `{"sku":"A","discont":"50%"}`)).wants(400, "discont")
		c.act("till/sales", cartOf("cash", "Z 1")).refused(till.NoArticle, `"line":1`)
		c.act("till/sales", cartOf("cash", `{"sku":"A\u0000"}`)).refused(till.NoArticle)
		c.send("till/sales", `{"id":"\u0000",`+cartOf("cash", "A 1")+`}`).refused(till.BadID)
	})
}

// A second scan lands in the field for a number. It is a UPC-E, a label of the shop, or an article's code.
func TestAScanIsNoNumber(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	const earlier = `{"id":"earlier","kind":"received","quantity":"10001"}`
	c.send("articles/B/stock", earlier).wants(201)
	c.article("20002", `"name":"Queso","price":"50","barcodes":["10001"]`, "1")
	c.send("articles/B/stock", earlier).wants(200)
	for _, code := range []string{"04963406", "00123", "10001", "20002"} {
		for _, kind := range []string{"received", "counted", "lost"} {
			c.act("articles/A/stock", `"kind":"`+kind+`","quantity":"`+code+`"`).refused(till.Scanned)
		}
		for _, kind := range []string{"float", "in", "out", "closing"} {
			c.act("till/drawer", `"kind":"`+kind+`","note":"x","amount":"`+code+`"`).refused(till.Scanned)
		}
		c.act("till/sales", cartOf("card", "B 1", "A "+code)).refused(till.Scanned, `"line":2`)
	}
	c.act("articles/A/stock", `"kind":"received","quantity":"10001.0"`).wants(201)
	c.act("articles/A/stock", `"kind":"received","quantity":"10002"`).wants(201)
	c.has("A", "20013")
}

// A preview tells whether an act was booked. It books nothing, and shows no expected sum before the count.
func TestAPreviewTellsWhatWasBooked(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	c.sell("cash 77 + account", "A 1")
	for _, act := range [][2]string{{"payments", `"customer_id":"lupe","amount":"10"`}, {"drawer", `"kind":"float","amount":"500"`}, {"drawer", `"kind":"closing","amount":"1"`}} {
		path, body := "till/"+act[0], `{"id":"1",`+act[1]+`}`
		if a := c.send(path+"?preview=1", body).wants(200, `"repeat":false`); strings.Contains(a.body, `"closing":`) || strings.Contains(a.body, "587.00") {
			t.Errorf("the preview tells of the drawer: %s", a.body)
		}
		c.send(path+"?preview=1", `{"id":"2",`+act[1]+`}`).wants(200, `"number":""`)
		number := c.send(path, body).entry().Number
		c.send(path+"?preview=1", body).wants(200, `"repeat":true`, number.String())
	}
	c.owes("33.00")
}

func TestOnlyTheAccountsPartNeedsCredit(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	c.act("till/sales", cartOf("account", "A 9")).refused(till.OverLimit, `"amount":"1000.00"`)
	c.holds(0, 0, 0)
	sale := c.sell("cash 100 + account", "A 9")
	reads(t, []any{sale.Number.N, sale.CustomerID, sale.Payments}, "[1 lupe [{cash 100.00} {account 980.00}]]")
	c.owes("980.00")
	c.get("/api/orders/"+sale.OrderID+"/statement").wants(200, `"paid":"100.00"`, `"owed_by_customer":"980.00"`, `"at_till":true`)
	c.act("till/sales", cartOf("account", "B 2")).refused(till.OverLimit, `"amount":"20.00"`, "Doña Lupe")
	c.put("/api/customers/pepe/account", `{"name":"Pepe"}`).wants(200)
	for customer, code := range map[string]till.Code{`"Pepe"`: till.NoLimit, `"Nadie"`: till.NoCustomer, `null`: till.NoCustomer} {
		c.act("till/sales", strings.Replace(cartOf("account", "B 1"), `"doña lupe"`, customer, 1)).refused(code)
	}
	c.holds(1, 1, 1)
}

// The shop's mode is a limit for each order, which would bound no debt.
func TestLimitBoundsTheDebtAtATill(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	c.put("/api/credit", `{"mode":"order"}`).wants(200)
	c.put("/api/customers/lupe/account", `{"mode":"book"}`).wants(200)
	c.sell("account", "A 5")
	c.act("till/sales", cartOf("account", "A 4")).refused(till.OverLimit, `"amount":"400.00"`)
	c.put("/api/customers/lupe/account", `{"mode":"order"}`).wants(200)
	c.sell("account", "A 4")
	c.act("till/sales", cartOf("account", "A 9")).refused(till.OverLimit, `"amount":"1000.00"`)
}

func TestSaleAsksACreditSourceOutside(t *testing.T) {
	t.Parallel()
	var asked []string
	c := newCounter(t, func(o *Options) {
		o.Credit = sourceFunc(func(_ context.Context, q triage.CreditQuestion) (triage.Verdict, error) {
			if asked = append(asked, q.CustomerID+" "+q.Amount.String()); len(asked) == 3 {
				return nil, context.DeadlineExceeded
			}
			return triage.Known(triage.Credit{OK: len(asked) == 1, Source: triage.SourceRemote}), nil
		})
	})
	c.sell("cash", "A 1")
	cart := `{"id":"cart",` + cartOf("card 20 + account", "A 1") + `}`
	c.send("till/sales", cart).wants(201)
	c.send("till/sales", cart).wants(200)
	c.act("till/sales", cartOf("account", "B 1")).refused(till.NoCredit)
	c.act("till/sales", cartOf("account", "B 2")).wants(503)
	reads(t, asked, "[lupe 100.00 lupe 20.00 lupe 40.00]")
	c.holds(2, 2, 2)
}

// A cashier who is told that an act was not kept would book it again.
func TestRepeatOnAFullDisk(t *testing.T) {
	t.Parallel()
	pgtest.FileOnly(t, "the ballast")
	var full atomic.Bool
	db := storetest.New(t, db.Options{Ballast: true, Space: func(dir string) (db.Space, error) {
		if full.Load() {
			return db.Space{Total: 1 << 40}, nil
		}
		return db.SpaceUnder(dir)
	}})
	c := newCounter(t, func(o *Options) { o.DB = db })
	acts := [][2]string{{"till/sales", cartOf("account", "A 1")}, {"till/payments", `"customer_id":"lupe","amount":"1"`}}
	for _, a := range acts {
		c.send(a[0], `{"id":"before",`+a[1]+`}`).wants(201)
	}
	full.Store(true)
	if err := os.Truncate(db.Path()+".ballast", 0); err != nil {
		t.Fatal(err)
	}
	for _, a := range acts {
		c.send(a[0], `{"id":"before",`+a[1]+`}`).wants(200)
		c.act(a[0], a[1]).wants(503, "disk-full")
	}
}

// Eight tills at one limit, one article and one sale's last piece.
func TestTillsAtOnce(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	sold := c.sell("cash", "B 1")
	var sales, returns, copies atomic.Int64
	var tills sync.WaitGroup
	for n := range 8 {
		tills.Go(func() {
			for counted, request := range map[*atomic.Int64][2]string{
				&sales:   {"till/sales", fmt.Sprintf(`{"id":"cart-%d","till":"%d",%s}`, n, n, cartOf("account", "A 3"))},
				&returns: {"till/returns", fmt.Sprintf(`{"id":"back-%d","till":"%d","sale":%q,"all":true}`, n, n, sold.Number)},
				&copies:  {"till/sales", `{"id":"copy",` + cartOf("cash", "A 1") + `}`},
			} {
				if c.send(request[0], request[1]).status == 201 {
					counted.Add(1)
				}
			}
		})
	}
	tills.Wait()
	reads(t, []int64{sales.Load(), returns.Load(), copies.Load(), c.count(`SELECT max(n) FROM till_journal WHERE kind = 'sale'`)}, "[2 1 1 4]")
	c.owes("720.00")
	c.has("A", "3")
}

func TestSaleIDMeetsNoSenders(t *testing.T) {
	t.Parallel()
	c := newCounter(t, func(o *Options) { o.Senders = []Sender{{Name: "till"}} })
	c.post(body("E-0", "sale-BBBBB-1", "1", oneLine)).wants(200, `"accepted"`)
	first := c.sell("cash", "A 1")
	next := till.Number{Series: first.Number.Series, Kind: till.Sale, N: 2}.OrderID()
	for _, ids := range [][2]string{{"E-1", first.OrderID}, {"E-2", next}, {next, "ORD-1"}} {
		c.post(body(ids[0], ids[1], "1", oneLine)).problem(422, "invalid-order")
	}
	c.do("POST", "/webhooks/till/orders", body(next, next, "1", oneLine), "Content-Type", "application/json").wants(200, `"accepted"`)
	reads(t, c.sell("cash", "A 1").OrderID, next)
}

// Scenes of a drawer.
func TestDrawer(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	t.Run("float 500, a sale of 749 and 1,000 handed over: 1,230 are 19 short", func(t *testing.T) {
		c.act("till/drawer", `"kind":"float","amount":"500"`).wants(201)
		c.sell("cash 1000", `{"name":"Olla","price":"749"}`)
		c.act("till/sales", `"till":"Caja 2",`+cartOf("cash", "A 1")).wants(201)
		count := c.closeAt("1230")
		reads(t, []any{count.Expected, count.Difference}, "[1249.00 -19.00]")
		c.act("till/drawer", `"kind":"closing","amount":"1230"`).refused(till.NotOpen)
		c.act("till/drawer", `"till":"caja  2","kind":"closing","amount":"120"`).wants(201, `"difference":"0.00"`, `-Z2"`)
	})
	t.Run("a double click on a payment of 50 leaves 250 of 300", func(t *testing.T) {
		c.put("/api/articles/0", `{"price":"1","currency":"USD"}`).wants(201) // the shop's currency stays
		c.sell("account", "B 15")
		for _, status := range []int{201, 200} {
			c.send("till/payments", `{"id":"pay-1","customer_id":"lupe","amount":"50"}`).wants(status, `"customer_id":"lupe"`)
		}
		c.owes("250.00")
		c.act("till/payments", `"customer_id":"lupe","amount":"251"`).refused(till.NotOwed, `"amount":"250.00"`)
		reads(t, c.closeAt("50").Difference, "0.00")
	})
	t.Run("a payment that the owner takes back leaves its open drawer, and no later one", func(t *testing.T) {
		undo := func(e till.Entry) { c.send("customers/lupe/payments/undo", fmt.Sprintf(`{"id":%q}`, e.Number)) }
		first, second := c.act("till/payments", `"customer_id":"lupe","amount":"30"`).entry(), c.act("till/payments", `"customer_id":"lupe","amount":"5"`).entry()
		undo(first)
		undo(first)
		reads(t, c.closeAt("0").Expected, "5.00")
		c.act("till/drawer", `"kind":"float","amount":"100"`).wants(201)
		undo(second)
		c.owes("250.00")
		reads(t, c.closeAt("100").Difference, "0.00")
	})
	t.Run("cash is rounded to 0.50, and a card is not", func(t *testing.T) {
		c.put("/api/till", `{"cash_step":"0,50"}`).wants(200, `"cash_step":"0.50"`)
		cash, card := c.sell("cash 50", `{"name":"Pan","price":"22.90"}`), c.sell("card", `{"name":"Pan","price":"22.90"}`)
		reads(t, []any{cash.Payments, cash.Rounding, cash.Change, card.Payments, card.Rounding}, "[[{cash 23.00}] 0.10 27.00 [{card 22.90}] 0.00]")
		c.act("till/drawer", `"kind":"out","amount":"3"`).refused(till.NoReason)
		c.act("till/drawer", `"kind":"out","amount":"3","note":"hielo"`).wants(201)
		c.act("till/drawer", `"kind":"in","amount":"10","note":"cambio"`).wants(201)
		count := c.closeAt("30")
		reads(t, []any{count.Difference, count.Rounding, count.Sums}, "[0.00 0.10 [{sale  2 45.80} {sale cash 1 23.00} {sale card 1 22.90} {in  1 10.00} {in cash 1 10.00} {out  1 3.00} {out cash 1 3.00}]]")
	})
	t.Run("the journal is read in pages", func(t *testing.T) {
		var numbers []int64
		for p := (page[till.Entry]{Next: new("")}); p.Next != nil; {
			c.get("/api/till/journal?kind=closing&limit=2&cursor=" + *p.Next).wants(200).into(&p)
			for _, e := range p.Items {
				numbers = append(numbers, e.Number.N)
			}
		}
		reads(t, numbers, "[6 5 4 3 2 1]")
	})
}

// What was paid at the till goes back at the till.
func TestSaleGetsNoRefundTicket(t *testing.T) {
	t.Parallel()
	c := newCounter(t, func(o *Options) { o.LedgerTypes = map[string]string{outbox.TicketIssueRefund: outbox.LedgerRefund} })
	sale := c.sell("card", "A 2", "B 1")
	order := "orders/" + sale.OrderID
	c.act(order+"/refunds", `"amount":"10"`).wants(409, "at_till")
	c.act(order+"/refunds", `"amount":"10","way":"cash"`).wants(409, "at_till")
	c.act(order+"/acts", `"do":"cancel"`).wants(409, "at_till")
	c.act(order+"/acts", `"do":"note","amount":"10"`).wants(409, "at_till")
	c.send("tickets", `{"aggregate_id":"`+sale.OrderID+`","effect_type":"issue_refund","idempotency_key":"refund:`+sale.OrderID+`","payload":{"amount":1,"currency":"MXN"}}`).wants(409)
	c.claim(func(tx *outbox.Tx, token string, lines []outbox.Ticket) error {
		if _, err := tx.SettleLocal(token, lines[:1], outbox.LedgerInventory); err != nil {
			return err
		}
		_, err := shop.In(tx).MarkLineDeadFor(token, lines[1].ID, outbox.Plainly("sold out"))
		return err
	})
	c.has("A", "8")
	back := c.back(sale, "1").entry()
	c.send(order+"/refunds/undo", fmt.Sprintf(`{"id":%q}`, back.Number)).wants(409)
	reads(t, c.count(`SELECT count(*) FROM outbox WHERE effect_type LIKE '%refund'`)+c.count(`SELECT count(*) FROM orders WHERE compensating = 1`), "0")
}
