//go:build integration

package bench

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/shoptest"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/views"
)

// A shop's file after years: $1 orders up to the time $2, of 20,000 customers. Every twentieth is refunded. The
// refunds of the newest tenth wait, and a few of those are dead. Keys grow with the rows, which makes the file quick to build.
var sqlYears = []string{
	`PRAGMA synchronous = OFF`, `PRAGMA cache_size = -400000`,
	`WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < $1)
		INSERT INTO orders (order_id, event_id, customer_id, amount, currency, category, priority, credit_ok, decision, decided_at, line_items, seq)
		SELECT 'ORD-' || (1000000 + i), 'EVT-' || (1000000 + i), iif(i = 20, 'Doña Lupe', 'CUS-' || (i * 7919 % 20000)), iif(i = 20, 5409, 20 + i * 31 % 9001) || '.00',
		iif(i % 17, 'MXN', 'USD'), 'coffee', 'low', i % 20 > 0, iif(i % 20, 'inventory', 'refund'), $2 - ($1 - i) * 47000, '[{"sku":"CF-' || (i % 40) || '","quantity":2}]', i FROM n`,
	`INSERT INTO events (event_id, order_id, body, received_at, seq, source) SELECT event_id, order_id, CAST('{}' AS BLOB), decided_at, seq, iif(seq % 3, '', 'web') FROM orders`,
	`INSERT INTO outbox (id, aggregate_id, effect_type, payload, idempotency_key, status, created_at, processed_at, seq, ended_seq)
		SELECT seq, order_id, iif(credit_ok, 'inventory_sync', 'issue_refund'), iif(credit_ok, trim(line_items, '[]'), '{"amount":' || amount || ',"currency":"' || currency || '"}'),
		decision || ':' || order_id || iif(credit_ok, ':CF-' || (seq % 40), ''), status, decided_at, iif(status = 'pending', NULL, decided_at), seq, seq
		FROM (SELECT *, CASE WHEN credit_ok OR seq < $1 * 0.9 THEN 'done' WHEN seq % 1000 THEN 'pending' ELSE 'dead' END AS status FROM orders)`,
	`INSERT INTO ledger (effect_key, order_id, effect_type, status, created_at, how, seq)
		SELECT idempotency_key, aggregate_id, iif(id % 20, 'inventory', 'refund'), 'done', created_at, 'remote', seq FROM outbox WHERE status = 'done'`,
	`INSERT INTO attempts (ticket_id, claim_token, begun_at, ended_at, outcome, kind, target, receipt, number, seq, ended_seq)
		SELECT id, 't', created_at, created_at, 'done', 'send', 'refund', 're_' || id || 'Xq', 1, seq, seq FROM outbox WHERE status = 'done' AND id % 20 = 0`,
	`INSERT INTO customers (customer_id, name, id_fold, name_fold, mode) SELECT id, name, lower(id), lower(name), 'book'
		FROM (SELECT 'CUS-' || seq AS id, iif(seq % 10, 'Juan ', 'Maria ') || char(65 + seq % 26, 97 + seq / 26 % 26, 97 + seq / 676 % 26) || 'ez' AS name FROM orders WHERE rowid < 20000)`,
	`INSERT INTO credit_limits (customer_id, currency, limit_amount, updated_at) SELECT customer_id, 'MXN', '9000.00', $2 FROM customers`,
	`UPDATE sequence SET value = $1 + 1`,
}

func fillFile(b *testing.B, path string, orders int, statements []string) {
	must(0, must(store.Open(b.Context(), path, db.Options{}))(b).Close())(b)
	client, fill := must(harness.OpenOutside(path))(b), strings.NewReplacer("$1", fmt.Sprint(orders), "$2", fmt.Sprint(time.Now().UnixMilli()))
	for _, text := range statements {
		must(client.Exec(b.Context(), fill.Replace(text)))(b)
	}
	must(0, client.Close())(b)
	db := must(store.Open(b.Context(), path, db.Options{Synchronous: "OFF"}))(b)
	must(0, db.Views.Index(b.Context(), views.IndexSet, nil))(b)
	must(0, db.Close())(b)
	syncFile(b, path)
}

// syncFile puts a file on the disk, so that its writing falls on no figure. No connection may be open.
func syncFile(b *testing.B, path string) {
	f := must(os.OpenFile(path, os.O_RDWR, 0))(b)
	defer f.Close()
	must(0, f.Sync())(b)
}

func pagesOfYears(orders int) []string {
	old := time.Now().Add(-time.Duration(orders) * 40 * time.Second).Format(time.DateOnly)
	paths := strings.Fields(`/ /attention /waiting /sources /deliveries /graph /truth /relay /sessions /settings /reconcile /manual
		/rail /rail?status=done /rail?status=pending /rail?status=dead /rail?status=done&type=inventory_sync /rail?before=1000 /tickets/20
		/customers /customers?q=maria /customers/CUS-7919 /orders/ORD-1000021 /orders/ORD-1000020/receipt /orders/ORD-1000020/slip
		/orders /orders?before=1000 /orders?state=needs_you /orders?state=waits_gateway /orders?state=closed /orders?state=refunded&source=web
		/orders?customer=CUS-7919 /orders?name=maria /day /day?span=week /day?span=month /day?span=month&format=csv /day?span=month&format=xlsx
		/search?q=ORD-1000020 /search?q=20
		/api/stats /api/orders /api/orders/ORD-1000021 /api/tickets /api/tickets?status=done /api/ledger /api/effects /metrics`)
	paths = append(paths, "/orders?from="+old+"&to="+old, "/day?span=month&date="+old)
	for _, text := range []string{"lupe", "Doña Lupe 5,409", "Doña Lupe asks for her 5,409 pesos", "5409.00", "1000020", "ord 1000020", "ord-10000", "cf-7", "cf-7 cf-8",
		"c", "ord 5409", "maria", "maria kaaez", "maria 5409", "RE_20xq", "nothing"} {
		paths = append(paths, "/orders?q="+url.QueryEscape(text))
	}
	return paths
}

// The start, an order and the pages with 300,000 orders in the file, or as many as COMANDA_TEST_ORDERS says. Each page's time
// is the median of five requests, and is logged. The file has this tree's schema, so no other program is measured.
func BenchmarkYears(b *testing.B) {
	p := shoptest.OnFile(b, e2etest.BuiltProgram(b))
	orders := must(strconv.Atoi(cmp.Or(os.Getenv("COMANDA_TEST_ORDERS"), fmt.Sprint(scaled(300_000)))))(b)
	fillFile(b, p.File, orders, sqlYears)
	var starts [][]figure
	for range 5 {
		began := time.Now()
		server := must(p.Serve("", "--no-relay"))(b)
		timeGet(b, server.URL+"/readyz")
		starts = append(starts, []figure{{"from the start to the first response, ms", ms(time.Since(began))}})
		must(0, p.EndAll(b.Context(), server))(b)
	}
	printFigures(b, starts)

	s, pages := newBenchServer(b, p, "--no-relay"), map[string]float64{}
	for _, path := range pagesOfYears(orders) {
		var took []float64
		for range 5 {
			took = append(took, timeGet(b, s.server.URL+path))
		}
		pages[path] = median(took)
		if path == "/" { // at once, so that another page's failure does not cost this figure
			printFigures(b, [][]figure{{{"the console's first page, ms", pages[path]}}})
		}
	}
	b.Log(pages)
	all := slices.Collect(maps.Values(pages))
	_, rate := s.send(1, scaled(1000))
	printFigures(b, [][]figure{{{fmt.Sprintf("the median of %d pages and searches, ms", len(all)), median(all)},
		{"the slowest of them, ms", slices.Max(all)}, {"orders per second into this file, 1 sender", rate}}})
}

// timeGet is how many milliseconds a page takes.
func timeGet(b *testing.B, address string) float64 {
	began := time.Now()
	res := must(http.DefaultTransport.RoundTrip(must(http.NewRequestWithContext(b.Context(), http.MethodGet, address, nil))(b)))(b)
	defer res.Body.Close()
	if _, err := io.Copy(io.Discard, res.Body); err != nil || res.StatusCode >= 400 {
		b.Fatalf("%s: %s, %v", address, res.Status, err)
	}
	return ms(time.Since(began))
}
