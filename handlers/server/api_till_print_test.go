package server

import (
	"fmt"
	"net"
	"net/http/cookiejar"
	"net/url"
	"strings"
	"testing"

	"comanda/handlers/console"
	"comanda/handlers/till/printing"
	"comanda/handlers/till/printing/printertest"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
)

// printingCounter is a counter whose first till has a printer with a drawer.
type printingCounter struct {
	*counter
	printer *printertest.Printer
}

func newPrintingCounter(t *testing.T) printingCounter {
	t.Helper()
	return withPrinter(t, newCounter)
}

func withPrinter(t *testing.T, open func(*testing.T, ...func(*Options)) *counter) printingCounter {
	t.Helper()
	printer := printertest.Listen(t, printertest.Ready)
	c := open(t, func(o *Options) {
		network := printing.Network{Check: func(string) error { return nil }, Dial: new(net.Dialer).DialContext}
		pages := console.New(console.Options{DB: o.DB, PrinterNetwork: network})
		t.Cleanup(func() { _ = pages.Close() })
		o.Console = pages
		o.Printing = pages.Printing()
	})
	c.update(func(tx *outbox.Tx) error {
		return journal.In(tx).SetTillPrinter(journal.Printer{Till: "1", Address: printer.Address, Columns: 32, DrawerPin: 2}, "test")
	})
	return printingCounter{c, printer}
}

// printed checks how often the drawer has opened so far, and how many papers there are. It prints one more itself, behind any
// job that is still queued, and does not count those.
func (c printingCounter) printed(kicks, papers int, after string) {
	c.t.Helper()
	c.srv.api.Printing.Await(c.t.Context(), c.srv.api.Printing.Test("1", false, nil))
	gotPapers := c.printer.Papers() - strings.Count(c.printer.Received(), "Test of the printer")
	if c.printer.Kicks() != kicks || gotPapers != papers {
		c.t.Fatalf("after %s there are %d kicks and %d papers, want %d and %d", after, c.printer.Kicks(), gotPapers, kicks, papers)
	}
}

const asThePageAsks = "?paper=1&drawer=1"

func TestDrawerOpensOnceForAnAct(t *testing.T) {
	t.Parallel()
	c := newPrintingCounter(t)
	c.sell("cash", "A 1")
	c.act("till/sales"+asThePageAsks+"&preview=1", cartOf("cash", "A 1")).wants(200)
	c.act("till/sales"+asThePageAsks, cartOf("cash", "unknown 1")).wants(409)
	c.act("till/sales?drawer=yes", cartOf("cash", "A 1")).wants(400)
	c.printed(0, 0, "a released request, a preview and two refusals")

	cart := `{"id":"cart",` + cartOf("cash 300", "A 1", "K 0.5") + `}`
	sale := c.send("till/sales"+asThePageAsks, cart).wants(201).entry()
	c.printed(1, 1, "a sale for cash")
	for _, text := range []string{"Caf\x82 de olla\n0.500 kg \x9e 180.00          90.00\n", sale.Number.String()} {
		if !strings.Contains(c.printer.Received(), text) {
			t.Errorf("the receipt lacks %q", text)
		}
	}
	c.send("till/sales"+asThePageAsks, cart).wants(200)
	c.printed(1, 1, "its repeat")
	c.send("till/print-jobs", `{"number":"`+sale.Number.Barcode()+`"}`).wants(201)
	c.printed(1, 2, "its copy")
	if strings.Count(c.printer.Received(), "** Printed again **") != 1 {
		t.Error("the copy is not marked, or the original is")
	}

	c.act("till/sales"+asThePageAsks, cartOf("card", "A 1")).wants(201)
	c.printed(1, 3, "a sale by card")
	c.act("till/sales?paper=1&drawer=0", cartOf("cash", "A 1")).wants(201)
	c.printed(1, 4, "a retry that has made the commit")
	c.act("till/sales"+asThePageAsks, cartOf("cash", "A 1")+`,"till":"2"`).wants(201)
	c.printed(1, 4, "a sale at another till")
	c.act("till/drawer"+asThePageAsks, `"kind":"no_sale"`).wants(201)
	c.printed(2, 4, "an opening without a sale")
	c.act("till/returns"+asThePageAsks, `"sale":"`+sale.OrderID+`","all":true,"way":"cash"`).wants(201)
	c.act("till/drawer"+asThePageAsks, `"kind":"out","amount":"5","note":"ice"`).wants(201)
	c.act("till/drawer"+asThePageAsks, `"kind":"closing","amount":"5"`).wants(201)
	c.printed(5, 7, "a return, cash out and a closing")
	c.send("till/print-jobs", `{"customer_id":"lupe"}`).wants(201)
	c.printed(5, 8, "an account")
}

// Every sale is booked and answered while the printer takes nothing.
func TestStuckPrinterHoldsNoSale(t *testing.T) {
	t.Parallel()
	c := newPrintingCounter(t)
	c.printer.Set(printertest.NeverReads)
	const sales = 12 // more than its queue takes
	for range sales {
		c.act("till/sales"+asThePageAsks, cartOf("cash", "B 1")).wants(201)
	}
	if c.count(`SELECT count(*) FROM till_journal`) != sales || c.printer.Received() != "" {
		t.Errorf("a sale is missing, or the printer has got %q", c.printer.Received())
	}
}

func TestOwnerSetsUpAPrinter(t *testing.T) {
	t.Parallel()
	c := newPrintingCounter(t)
	c.http.Client().Jar, _ = cookiejar.New(nil) // a cookie names the word after an act
	post := func(path string, fields url.Values) reply {
		t.Helper()
		return c.do("POST", "/settings/printers"+path, fields.Encode(), "Content-Type", "application/x-www-form-urlencoded")
	}
	form := url.Values{"till": {"Caja  2"}, "columns": {"48"}, "drawer_pin": {"5"}, "cuts": {"on"}, "device": {"/dev/null"}}
	post("", form).wants(422, "No USB printer is there")
	form.Set("device", "")
	form.Set("address", "<b>")
	post("", form).wants(422, "such as 192.168.1.50", `value="&lt;b&gt;"`)
	c.get("/api/till/printer?till=caja+2").wants(200, `{"printer":false,"drawer":false}`)
	form.Set("address", c.printer.Address)
	post("", form).wants(200, "Till: caja 2", "80 mm, 48 characters a line")
	c.get("/api/till/printer?till=caja+2").wants(200, `{"printer":true,"drawer":true}`)

	post("/test", form).wants(200, "has taken the test")
	c.printed(0, 0, "a test")
	form.Set("drawer", "1")
	post("/test", form).wants(200, "try the other pin")
	isRecorded := c.count(`SELECT count(*) FROM operator_log WHERE action = 'drawer tested'`) == 1
	if !strings.Contains(c.printer.Received(), "\x1b\x70\x01\x19\xfa") || !isRecorded {
		t.Errorf("pin 5 has got no pulse, or the log has no line: %v", isRecorded)
	}
	c.printer.Set(printertest.OutOfPaper)
	post("/test", form).wants(200, "is out of paper")
	post("/remove", form).wants(200, "through the browser again")
	c.get("/api/till/printer?till=caja+2").wants(200, `"printer":false`)
}

// A cashier without the right opens the drawer once for each count. If she does not count then, the report says so.
func TestOpeningToCount(t *testing.T) {
	c := newStaffedCounter(t)
	acts := 0
	drawer := func(who clerk, fields string) reply {
		t.Helper()
		acts++
		return who.send("till/drawer", fmt.Sprintf(`{"id":"%d",%s}`, acts, fields))
	}
	openings := func(answer reply) (people []string) {
		t.Helper()
		entry := answer.wants(201).entry()
		for _, x := range entry.Exceptions() {
			if x.Kind == till.OpenedNoSale {
				people = append(people, entry.Shares(x)[0].Who)
			}
		}
		return people
	}
	const toCount = `"kind":"no_sale","to_count":true`
	drawer(c.eva, `"kind":"float","amount":"5","to_count":true`).wants(400)

	for _, count := range []string{`"kind":"float","amount":"100"`, `"kind":"closing","amount":"100"`} {
		reads(t, openings(drawer(c.eva, toCount)), "[]")
		drawer(c.eva, toCount).refused(till.NeedsApproval)
		reads(t, openings(drawer(c.eva, count)), "[]")
	}

	drawer(c.eva, `"kind":"float","amount":"100"`).wants(201)
	drawer(c.eva, toCount).wants(201)
	c.tablet.send("till/sales", `{"id":"after",`+cartOf("cash", "B 1")+`}`).wants(201)
	reads(t, openings(drawer(c.owner, toCount)), "[owner]")
	reads(t, openings(drawer(c.owner, `"kind":"closing","amount":"120"`)), "[eva]")

	c.eva.send("till/sales", `{"id":"next",`+cartOf("cash", "B 1")+`}`).wants(201)
	drawer(c.owner, toCount).wants(201)
	reads(t, drawer(c.owner, `"kind":"closing","amount":"1"`).wants(201).entry().StandsWith, "[eva]")
}

// printJobs needs the rig of a printingCounter.
func (a answered) printJobs() {
	a.do("GET", "/api/till/printer", "", 200)
	a.do("GET", "/api/till/printer?till=%00", "", 400)
	sale := a.do("POST", "/api/till/sales?paper=0", `{"id":"1",`+cartOf("card", "A 1")+`}`, 201).entry()
	a.do("GET", "/api/till/print-jobs/"+sale.Number.String(), "", 200)
	a.do("GET", "/api/till/print-jobs/none", "", 404)
	a.do("POST", "/api/till/print-jobs", `{"number":"`+sale.Number.String()+`"}`, 201)
	for _, unknown := range []string{`{"number":"x"}`, `{"customer_id":"x"}`, `{"till":"2","customer_id":"lupe"}`} {
		a.do("POST", "/api/till/print-jobs", unknown, 404)
	}
}

func TestReceiptHasTheSymbolThatPrintersKnow(t *testing.T) {
	t.Parallel()
	for currency, want := range map[string]string{"MXN": "$20.00", "ILS": "ILS 20.00"} { // printers lack the shekel's sign
		c := withPrinter(t, func(t *testing.T, change ...func(*Options)) *counter { return &counter{rig: newRig(t, change...)} })
		c.put("/api/articles/B", `{"name":"Bolillo","price":"20","currency":"`+currency+`"}`).wants(201)
		c.act("till/sales"+asThePageAsks, cartOf("cash", "B 1")).wants(201)
		c.printed(1, 1, "a sale")
		if !strings.Contains(c.printer.Received(), want) {
			t.Errorf("the receipt lacks %q: %q", want, c.printer.Received())
		}
	}
}
