//go:build integration

package bench

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/shoptest"
)

// A till's file after years: 20,000 articles, and $1 cash sales of one article up to the time $2, 300 to a drawer.
var sqlTillYears = []string{
	`PRAGMA synchronous = OFF`, `PRAGMA cache_size = -400000`,
	`WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 19999)
		INSERT INTO articles (id, sku, sku_key, name, name_fold, barcodes, unit, price, currency, tax_rate, minimum, archived, stock, low, counted_seq)
		SELECT 'A' || i, 'A' || i, 'A' || i, 'Salsa ' || i, 'salsa ' || i, '["' || (7500000000000 + i) || '"]', 'piece', '23.20', 'MXN', '16', '', 0, '1000', 0, 0 FROM n`,
	`INSERT INTO article_codes (code, sku) SELECT barcodes ->> 0, sku FROM articles`,
	`INSERT INTO till_series (epoch, series) VALUES (0, 'KDRTV')`,
	`WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < $1)
		INSERT INTO till_journal (seq, kind, act_id, digest, series, n, till, drawer, order_id, currency, total, rounding, change, line_items, payments, closing, note, who, at)
		SELECT i, 'sale', hex(randomblob(16)), hex(randomblob(16)), 'KDRTV', i, '1', i - (i - 1) % 300, 'sale-KDRTV-' || i, 'MXN', '23.20', '0.00', '26.80',
		'[{"sku":"A' || (i % 20000) || '","name":"Salsa","unit":"piece","quantity":"1","price":"23.20","total":"23.20","tax_rate":"16","tax":"3.20"}]',
		'[{"way":"cash","amount":"23.20"}]', '', '', '', $2 - ($1 - i) * 47000 FROM n`,
	`INSERT INTO orders (order_id, event_id, customer_id, amount, currency, category, priority, credit_ok, decision, decided_at, line_items, seq)
		SELECT order_id, order_id, '(walk-in)', total, currency, 'other', 'low', 1, 'inventory', at, '[{"sku":"A' || (seq % 20000) || '","quantity":1}]', seq FROM till_journal`,
	`INSERT INTO events (event_id, order_id, body, received_at, seq, source) SELECT event_id, order_id, CAST('{}' AS BLOB), decided_at, seq, '(till)' FROM orders`,
	`INSERT INTO movements (seq, order_id, payment, kind, teller, source, way, state, amount, currency, wire_key, gateway_id, own_id, pays, line_items, sent_seq, keyless, carried, at, known_at)
		SELECT seq, order_id, '', 'payment', 'person', '(till)', 'cash', 'done', amount, currency, '', '', '', '', '', 0, 0, 0, decided_at, decided_at FROM orders`,
	`INSERT INTO stock_moves (seq, move_key, sku, kind, quantity, change, cause_seq, order_id, note, who, at)
		SELECT seq, 'inventory:' || order_id || ':A' || (seq % 20000), 'A' || (seq % 20000), 'sold', '1', '-1', seq, order_id, '', '', decided_at FROM orders`,
	`INSERT INTO outbox (id, aggregate_id, effect_type, payload, idempotency_key, status, created_at, processed_at, seq, ended_seq)
		SELECT seq, order_id, 'inventory_sync', '{"sku":"' || sku || '","quantity":1}', move_key, 'done', at, at, seq, seq FROM stock_moves`,
	`INSERT INTO ledger (effect_key, order_id, effect_type, status, created_at, how, seq) SELECT move_key, order_id, 'inventory', 'done', at, 'local', seq FROM stock_moves`,
	`UPDATE sequence SET value = $1 + 1`,
}

// A cashier's waits with 20,000 articles and 100,000 sales in the file, or as many as COMANDA_TEST_ORDERS says. Each is the
// time of the requests that the page makes, while the relay and the order index work.
func BenchmarkTill(b *testing.B) {
	p := shoptest.OnFile(b, e2etest.BuiltProgram(b))
	fillFile(b, p.File, must(strconv.Atoi(cmp.Or(os.Getenv("COMANDA_TEST_ORDERS"), fmt.Sprint(scaled(100_000)))))(b), sqlTillYears)
	address := must(p.Serve(""))(b).URL
	post := func(path, body string, args ...any) float64 {
		began := time.Now()
		res := must(http.Post(address+path, "application/json", strings.NewReader(fmt.Sprintf(body, args...))))(b)
		defer res.Body.Close()
		if said := must(io.ReadAll(res.Body))(b); res.StatusCode >= 400 {
			b.Fatalf("%s: %s", path, said)
		}
		return ms(time.Since(began))
	}
	const cart = `{"id":"cart-%d","line_items":[{"sku":"A%d"},{"sku":"A%d"},{"sku":"A%d"}],"payments":[{"way":"cash","amount":"100"}]}`
	var sales, closings [][]figure
	for n := range scaled(300) {
		one, two, three := n*7919%20000, n*31%20000, n*997%20000
		scan := timeGet(b, fmt.Sprint(address, "/api/articles?code=", 7500000000000+three)) + post("/api/till/sales?preview=1", cart, n, one, two, three)
		sales = append(sales, []figure{{"a scan finds and prices its line, ms", scan}, {"a search by name, ms", timeGet(b, fmt.Sprint(address, "/api/articles?limit=20&q=sal+", one))},
			{"a sale of three articles, ms", post("/api/till/sales", cart, n, one, two, three)}})
		if n%30 == 29 {
			closing := timeGet(b, address+"/till/drawer") + timeGet(b, address+"/api/till") + post("/api/till/drawer", `{"id":"%d","kind":"closing","amount":"1"}`, n)
			closings = append(closings, []figure{{"a closing, with its page and its paper, ms", closing + timeGet(b, fmt.Sprint(address, "/till/paper/KDRTV-Z", len(closings)+1))}})
		}
	}
	printFigures(b, sales)
	printFigures(b, closings)
}
