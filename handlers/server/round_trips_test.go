package server

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"mime/multipart"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"comanda/handlers/console"
	"comanda/handlers/ops/metrics"
	"comanda/handlers/shop/inbox"
	"comanda/schema/workflow"
	"comanda/store"
	"comanda/store/centre"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
	"comanda/store/retain"
	"comanda/store/runs"
	"comanda/store/views"
)

// trips counts the answers of a PostgreSQL server, each of which ends a round trip.
type trips struct {
	sync.Mutex
	all, statements int
	open, locked    int           // of the present transaction, and of the longest one that has committed
	latency         time.Duration // is added to each round trip
}

// notified is the response to pg_notify outside a transaction: one empty value. It follows a commit in the background, and only
// after some idle seconds, so counting it would make the test depend on the machine's speed.
var notified = []byte("D\x00\x00\x00\x0a\x00\x01\x00\x00\x00\x00" + "C\x00\x00\x00\x0dSELECT 1\x00" + "Z\x00\x00\x00\x05I")

func (n *trips) see(toServer bool, data []byte) (cut bool) {
	n.Lock()
	defer n.Unlock()
	if toServer {
		n.statements += bytes.Count(data, []byte("E\x00\x00\x00\x09\x00"))
	}
	prepared := len(data) > 0 && data[0] == '1' // once a session
	if toServer || prepared || !bytes.Contains(data, []byte("Z\x00\x00\x00\x05")) || bytes.HasPrefix(data, []byte("C\x00\x00\x00\x0dROLLBACK")) {
		return false // the end of a read is not waited for
	}
	if bytes.Contains(data, notified) {
		return false
	}
	time.Sleep(n.latency)
	n.all, n.open = n.all+1, n.open+1
	if bytes.Contains(data, []byte("BEGIN\x00")) {
		n.open = 1
	}
	if bytes.Contains(data, []byte("COMMIT\x00")) {
		n.locked = max(n.locked, n.open)
	}
	return false
}

func (n *trips) of(work func()) (all, locked, statements int) {
	n.Lock()
	n.all, n.locked, n.statements = 0, 0, 0
	n.Unlock()
	work()
	n.Lock()
	defer n.Unlock()
	return n.all, n.locked, n.statements
}

// withLatency is for a job whose transactions take further steps for 3 ms. On a fast machine their length would vary.
func (n *trips) withLatency(work func()) func() {
	set := func(latency time.Duration) {
		n.Lock()
		defer n.Unlock()
		n.latency = latency
	}
	return func() {
		set(3 * time.Millisecond)
		defer set(0)
		work()
	}
}

// each is how many rows of a kind farShop has, which is more than a page shows.
const each = 60

// farShop is a shop with some hundred orders of all kinds, on a server behind a proxy that counts.
func farShop(t *testing.T) (*counter, *trips) {
	pgtest.Long(t)
	proxy, n := pgtest.Proxy(t, pgtest.URL(t)), &trips{}
	db, err := store.Open(t.Context(), proxy.URL(), db.Options{Readers: 1, Heartbeat: time.Hour, ReadFor: time.Minute, BusyTimeout: time.Minute})
	must(t, err)
	t.Cleanup(func() { _ = db.Close() })
	targets := []string{outbox.LedgerRefund, outbox.LedgerInventory}
	pages := console.New(console.Options{DB: db, TargetNames: targets})
	t.Cleanup(func() { _ = pages.Close() })
	watched := metrics.New(metrics.Options{})
	c := newCounter(t, func(o *Options) {
		o.Metrics, o.LedgerTypes = watched.Handler(), map[string]string{outbox.TicketIssueRefund: outbox.LedgerRefund}
		o.DB, o.Console, o.TargetNames, o.Sources = db, pages, targets, []*inbox.Source{shopSource(t)}
	})
	c.db = db
	watched.Watch(db)
	must(t, c.srv.Inbox().Start(t.Context()))
	c.setCredit("1000")
	c.write(func(tx *outbox.Tx) error {
		_, err := centre.In(tx).AddBox("norte", sha256.Sum256([]byte("comanda_norte")), "test")
		return err
	})
	for i := range each {
		sku, customer := fmt.Sprint("S", i), fmt.Sprint("C", i)
		c.article(sku, `"name":"Sal `+sku+`","price":"5"`, "9")
		c.put("/api/customers/"+customer+"/credit", `{"limit":"100","currency":"MXN"}`).wants(200)
		c.back(c.sell("account", sku+" 2"), "1").wants(201)
		c.post(body(fmt.Sprint("E", i), fmt.Sprint("O", i), "10", oneLine)).wants(200)
	}
	c.put("/api/customers/C-gone/credit", `{"limit":"100","currency":"MXN"}`).wants(200)
	for i := range 10 {
		c.post(strings.Replace(body(fmt.Sprint("J", i), fmt.Sprint("P", i), "10", oneLine), "CUS-7", "C-gone", 1)).wants(200)
	}
	c.carryOut()
	c.report(1, "waits_gateway")
	for i := range each {
		c.post(body(fmt.Sprint("F", i), fmt.Sprint("R", i), "5000", oneLine)).wants(200)
		c.post(body(fmt.Sprint("G", i), fmt.Sprint("R", i), "6000", oneLine)) // differs
		c.post(body(fmt.Sprint("H", i), fmt.Sprint("X", i), "-1", oneLine))   // is refused
		c.deliver(fmt.Sprintf(`[{"id":"h%d","given_back":"1.00"},{"bad":"x%[1]d"},{"id":"d%[1]d",%s}]`, i, line), fmt.Sprintf(`{"id":"d%d","gone":"cancelled"}`, i))
	}
	must(t, db.Views.Index(t.Context(), 1, nil))
	c.claim(func(tx *outbox.Tx, token string, tickets []outbox.Ticket) (err error) { // so the index has stale orders
		for _, ticket := range tickets {
			_, err = tx.MarkDead(token, ticket.ID, "rejected: 422")
		}
		return err
	})
	for i := range each {
		c.post(body(fmt.Sprint("I", i), fmt.Sprint("N", i), "10", oneLine)).wants(200)
	}
	c.write(startWideRun)
	proxy.CutWhen(n.see)
	return c, n
}

// startWideRun starts and plans a run whose first step has more tickets than a page shows.
func startWideRun(tx *outbox.Tx) error {
	definition := workflow.Definition{Name: "flow", Steps: []workflow.Step{
		{Name: "pack", Effect: "pack", Each: fmt.Sprintf("[range(%d)]", each), Undo: "pack"},
		{Name: "ship", Effect: "pack", After: []string{"pack"}},
	}}
	if _, err := tx.MakeReal([]outbox.TargetAddress{{Name: "pack", URL: outbox.InCode}}, "test"); err != nil {
		return err
	}
	if err := runs.In(tx).SetWorkflows([]workflow.Definition{definition}, "test"); err != nil {
		return err
	}
	if _, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "cart", EffectType: "flow", Payload: "{}", Key: "flow:1"}); err != nil {
		return err
	}
	claim, err := tx.Claim(outbox.ClaimRequest{Limit: 1, Lease: time.Minute, Holder: "test", Scope: outbox.RealTarget("flow", outbox.InWorkflow),
		TargetOf: map[string]string{"flow": "flow"}})
	if err != nil {
		return err
	}
	if _, err := runs.In(tx).StartRuns(claim.Token, "flow", claim.Tickets); err != nil {
		return err
	}
	due, err := runs.In(tx).DueRuns("flow", 0, 1)
	if err != nil {
		return err
	}
	compiled, _ := workflow.Compile(definition)
	planned := runs.PlannedRun{DueRun: due[0], Plan: compiled.Plan(context.Background(), due[0].Run)}
	return runs.In(tx).StoreTransitions([]*runs.Transition{runs.Planned(planned)}, nil)
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (c *counter) write(fn func(*outbox.Tx) error) { must(c.t, c.db.Update(c.t.Context(), fn)) }

// column returns the values of a query as JSON, with commas between them.
func (c *counter) column(query string) string {
	a, err := c.db.Query(c.t.Context(), `SELECT string_agg(to_json(v)::text, ',') FROM (`+query+`) AS one (v)`)
	must(c.t, err)
	return a.Rows[0][0].(string)
}

func (c *counter) report(number int, state string) {
	var orders []string
	for i := range each {
		orders = append(orders, fmt.Sprintf(`{"order_id":"O%d","amount":"10.00","currency":"MXN","decided_at":%d,"state":%q,"accepted":true,"line_items":[],"refunds":[]}`, i, 1800000000000+i*1000000, state))
	}
	report := fmt.Sprintf(`{"effect_key":"k%d","number":%[1]d,"orders":[%s]}`, number, strings.Join(orders, ","))
	c.do("POST", centre.ReportsPath, report, "Content-Type", "application/json", "Authorization", "Bearer comanda_norte").wants(200)
}

// upload sends a list to a page of the console, with the digest of its preview if it has one.
func (c *counter) upload(path, list string, preview reply) reply {
	var form bytes.Buffer
	w := multipart.NewWriter(&form)
	if shown := regexp.MustCompile(`name="shown" value="(\w+)"`).FindStringSubmatch(preview.body); shown != nil {
		_ = w.WriteField("shown", shown[1])
	}
	file, _ := w.CreateFormFile("file", "list.csv")
	_, _ = file.Write([]byte(list))
	_ = w.Close()
	return c.do("POST", path, form.String(), "Content-Type", w.FormDataContentType()).wants(200)
}

// The addresses that show something, for the routes that need an id or a query.
func (c *counter) addresses() map[string][]string {
	dead := c.column(`SELECT min(id) FROM outbox WHERE status = 'dead'`)
	sale := strings.Trim(c.column(`SELECT min(order_id) FROM till_journal WHERE kind = 'sale'`), `"`)
	number := sale[strings.LastIndexAny(sale, "/:")+1:]
	orders := []string{"O1", "R1", "shop%2Fd1", strings.ReplaceAll(sale, "/", "%2F")}
	run := c.column(`SELECT id FROM runs`)
	return map[string][]string{
		"/runs/:id": {run}, "/api/runs/:id": {run},
		"/orders/:id": orders, "/api/orders/:id": orders, "/tickets/:id": {dead}, "/api/tickets/:id": {dead}, "/deliveries/:id": {"2"}, "/api/deliveries/:id": {"2"},
		"/customers/:id": {"lupe", "CUS-7"}, "/api/customers/:id": {"lupe"}, "/till/account/:id": {"lupe"}, "/api/articles/:id": {"S1"},
		"/till/paper/:id": {number}, "/api/till/journal/:id": {number}, "/api/till/print-jobs/:id": {number},
		"/manual/:id": {"sell"}, "/static/:id": {"none"}, "/problems/:id": {"conflict"}, "/welcome/:id": {"none"},

		"/orders": {"", "?q=sal", "?q=lupe", "?state=needs_you"}, "/search": {"?q=lupe"}, "/api/search": {"?q=sal"}, "/rail": {"", "?status=dead"},
		"/day": {"", "?span=month"}, "/waiting": {"", "?cause=given+back"}, "/article": {"?sku=S1"}, "/refund": {"?order=O1"},
		"/rail/confirm": {"?do=retry&status=dead&all=1"}, "/waiting/confirm": {"?do=accept&all=given+back"}, "/attention/confirm": {"?kind=differ"},
		"/api/till/sales": {"", "?q=sal"}, "/api/till/customers": {"", "?q=c"}, "/api/till/journal": {"?kind=sale"},
		"/articles": {"", "?show=low", "?department=x"}, "/articles/prices": {"?percent=10"}, "/articles/tax": {"?rate=16"},
		"/articles/correct": {"?sku=S1&subject=cost"},
		"/articles/stock":   {"?kind=received", "?kind=received&sku=S1"}, "/day/receipts": {"?format=csv"},
	}
}

// Pages and jobs cost few round trips on PostgreSQL, however many rows they have.
func TestRoundTrips(t *testing.T) {
	c, n := farShop(t)
	t.Run("of pages", func(t *testing.T) { c.walkPages(t, n) })
	t.Run("under the write lock", func(t *testing.T) { c.runJobs(t, n) })
}

func (c *counter) walkPages(t *testing.T, n *trips) {
	addresses := c.addresses()
	for _, route := range c.srv.routes() {
		if route.Method != http.MethodGet || route.Path == "/events" { // a stream
			continue
		}
		paths := []string{route.Path}
		if before, after, hasID := strings.Cut(route.Path, ":id"); hasID || addresses[route.Path] != nil {
			paths = nil
			for _, id := range addresses[route.Path[:len(route.Path)-len(after)]] {
				paths = append(paths, before+id+after)
			}
		}
		if paths == nil {
			t.Errorf("%s has no id in addresses", route.Path)
		}
		for _, path := range paths {
			var a reply
			mostTrips := 16
			if strings.Contains(path, "q=") { // a search reads names, and then the index
				mostTrips = 21
			}
			all, _, statements := n.of(func() { a = c.get(path) })
			t.Logf("%3d round trips, %4d statements: %d %s", all, statements, a.status, path)
			if all > mostTrips || a.status >= 500 {
				t.Errorf("%s is answered with %d after %d round trips", path, a.status, all)
			}
		}
	}
}

func (c *counter) runJobs(t *testing.T, n *trips) {
	ctx, seal := t.Context(), func(views.Story) ([]byte, string) { return make([]byte, 32), "" }
	credit, articles := "Customer ID,Name,Limit,Currency\n", "SKU,Name,Price,Stock\n"
	for i := range 300 {
		credit, articles = credit+fmt.Sprintf("C%d,Name %[1]d,200,MXN\n", i), articles+fmt.Sprintf("S%d,Name %[1]d,7,3\n", i)
	}
	dead := c.column(`SELECT id FROM outbox WHERE status = 'dead'`)
	aside, held := c.column(`SELECT id FROM deliveries WHERE state = 'aside'`), c.column(`SELECT order_id FROM sales WHERE state = 'held'`)
	var preview reply
	for _, job := range []struct {
		name        string
		all, locked int // the most round trips: in all, or 0 for any number, and in one transaction
		do          func()
	}{
		{"the index", 20, 1, func() { must(t, c.db.Views.IndexOrders(ctx, 1, nil)) }},
		{"a recount", 30, 3, func() {
			c.write(func(tx *outbox.Tx) error { return views.In(tx).DropIndex() })
			must(t, c.db.Views.IndexOrders(ctx, 1, nil))
		}},
		{"the sums of sales", 40, 6, func() { must(t, c.db.Views.Index(ctx, 1, nil)) }},
		{"a part refund", 27, 26, func() { c.send("orders/O1/refunds", `{"id":"p","amount":"1.00"}`).wants(201) }},
		{"the preview of a credit list", 12, 0, func() { preview = c.upload("/credit/import", credit, reply{}) }},
		{"its import", 15, 6, func() { c.upload("/credit/import", credit, preview).wants(200, "200.00") }},
		{"the preview of articles", 12, 0, func() { preview = c.upload("/articles/import", articles, reply{}) }},
		{"their import", 30, 14, func() { c.upload("/articles/import", articles, preview).wants(200, "Name 100") }},
		{"a box's report", 8, 7, func() { c.report(2, "delivered") }},
		{"a report to the centre", 35, 20, func() {
			c.write(func(tx *outbox.Tx) error {
				_, err := tx.MakeReal([]outbox.TargetAddress{{Name: outbox.Centre, URL: "https://centre.example/x"}}, "test")
				return err
			})
			_, err := c.db.Centre.Forward(ctx)
			must(t, err)
		}},
		{"the preview of a retry", 12, 0, func() { c.send("tickets/retry", `{"preview":true,"ids":[`+dead+`]}`).wants(200) }},
		{"a retry of tickets", 0, 35, func() { c.send("tickets/retry", `{"ids":[`+dead+`]}`).wants(200) }},
		{"a discard", 0, 40, func() { c.send("tickets/discard", `{"reason":"x","ids":[`+dead+`]}`).wants(200) }},
		{"a retry of messages", 8, 8, func() { c.send("deliveries/retry", `{"ids":[`+aside+`]}`).wants(200) }},
		{"a choice for held orders", 0, 40, func() { c.send("orders/decide", `{"choice":"accept","orders":[`+held+`]}`).wants(200) }},
		{"pruning", 0, 20, n.withLatency(func() {
			r, err := c.db.Retention.Prune(ctx, retain.Pruning{Seal: seal})
			must(t, err)
			if r.Orders < each {
				t.Errorf("pruned: %v", r)
			}
		})},
		{"forgetting", 0, 20, n.withLatency(func() { _, err := c.db.Retention.Erase(ctx, "C-gone", "test", seal); must(t, err) })},
		{"an order", 0, 1, func() { c.post(body("K", "K", "10", oneLine)).wants(200) }},
		{"a sale", 0, 1, func() { c.sell("cash", "S1 1") }},
		{"a ticket", 0, 1, func() {
			c.send("tickets", `{"aggregate_id":"app","effect_type":"issue_refund","idempotency_key":"refund:app","payload":{"amount":5,"currency":"MXN"}}`).wants(201)
		}},
	} {
		all, locked, statements := n.of(job.do)
		t.Logf("%4d round trips, %4d in one transaction, %5d statements: %s", all, locked, statements, job.name)
		if (job.all > 0 && all > job.all) || locked > job.locked {
			t.Errorf("%s takes %d round trips, and %d in one transaction", job.name, all, locked)
		}
	}
}
