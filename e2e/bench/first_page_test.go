//go:build integration

package bench

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/shoptest"
)

// An application's outbox: $1 tickets of three effects, added over the day up to the time $2. The newest tenth of one effect
// waits, and every thousandth ticket is dead.
var sqlOutboxDay = []string{
	`PRAGMA synchronous = OFF`, `PRAGMA cache_size = -400000`,
	`WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < $1)
		INSERT INTO outbox (id, aggregate_id, effect_type, payload, idempotency_key, status, created_at, processed_at, seq, ended_seq)
		SELECT i, 'user-' || (1000000 + i), 'effect-' || (i % 3), '{}', 'key-' || (1000000 + i), status, at, iif(status = 'pending', NULL, at), i, i
		FROM (SELECT i, $2 - ($1 - i) * 86400000 / $1 AS at,
			CASE WHEN i % 1000 = 0 THEN 'dead' WHEN i % 3 = 0 AND i > $1 * 0.9 THEN 'pending' ELSE 'done' END AS status FROM n)`,
	`UPDATE sequence SET value = $1 + 1`,
}

func fillOutboxDay(b *testing.B, path string, tickets int) { fillFile(b, path, tickets, sqlOutboxDay) }

// The first page of a counter with 100,000 sales and of an outbox with as many tickets, or as many as COMANDA_TEST_ORDERS
// says. BenchmarkYears has that of orders.
func BenchmarkFirstPage(b *testing.B) {
	rows := must(strconv.Atoi(cmp.Or(os.Getenv("COMANDA_TEST_ORDERS"), fmt.Sprint(scaled(100_000)))))(b)
	for _, use := range []struct {
		name string
		fill func(b *testing.B, path string, rows int)
	}{{"a counter", fillReportsYear}, {"an outbox", fillOutboxDay}} {
		b.Run(use.name, func(b *testing.B) {
			p := shoptest.OnFile(b, e2etest.BuiltProgram(b))
			use.fill(b, p.File, rows)
			s := newBenchServer(b, p, "--no-relay")
			timeGet(b, s.server.URL+"/") // the first request loads the words and the template
			var turns [][]figure
			for range 5 {
				turns = append(turns, []figure{{"the first page of " + use.name + ", ms", timeGet(b, s.server.URL+"/")}})
			}
			printFigures(b, turns)
		})
	}
}
