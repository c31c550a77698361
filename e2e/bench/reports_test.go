//go:build integration

package bench

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
)

// The rows from which reports are made: 20,000 articles in 20 departments, and $1 sales of three lines up to the time $2.
// A million of them fill a year. All articles sell equally well, which makes the sums as long as they can be.
var sqlReportsYear = []string{
	`PRAGMA synchronous = OFF`, `PRAGMA cache_size = -400000`,
	`WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 19999)
		INSERT INTO articles (id, sku, sku_key, name, name_fold, barcodes, unit, price, currency, tax_rate, minimum, archived, stock, low, counted_seq, cost, department)
		SELECT 'A' || i, 'A' || i, 'A' || i, 'Salsa ' || i, 'salsa ' || i, '[]', 'piece', '23.20', 'MXN', '16', '', 0, '1000', 0, 0, '10.1234', 'D' || (i % 20) FROM n`,
	`INSERT INTO till_series (epoch, series) VALUES (0, 'KDRTV')`,
	`WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < $1)
		INSERT INTO till_journal (seq, kind, act_id, digest, series, n, till, drawer, order_id, currency, total, rounding, change, line_items, payments, closing, note, who, at)
		SELECT i, 'sale', printf('%09d', i), '', 'KDRTV', i, '1', i - (i - 1) % 300, 'sale-KDRTV-' || i, 'MXN', '69.60', '0.00', '0.00',
		(SELECT json_group_array(json_object('sku', 'A' || a, 'name', 'Salsa', 'unit', 'piece', 'quantity', '1', 'price', '23.20', 'total', '23.20',
			'tax_rate', '16', 'tax', '3.20', 'department', 'D' || (a % 20), 'cost', '10.1234'))
			FROM (SELECT (i * 3 + column1) * (i * 3 + column1) % 1000003 * 7919 % 20000 AS a FROM (VALUES (0), (1), (2)))),
		'[{"way":"cash","amount":"69.60"}]', '', '', 'cashier ' || (i % 3), $2 - ($1 - i) * 31000 FROM n`,
	`UPDATE sequence SET value = $1 + 1`,
}

// fillReportsYear fills a file by sqlReportsYear. That takes minutes, so the next benchmark of the run gets a copy.
func fillReportsYear(b *testing.B, path string, sales int) {
	kept := filepath.Join(e2etest.Builds, fmt.Sprint("reports-", sales, ".db"))
	from, to := kept, path
	if _, err := os.Stat(kept); err != nil {
		fillFile(b, path, sales, sqlReportsYear)
		from, to = path, kept
	}
	must(0, prove.CopyFile(from, to))(b)
	must(0, prove.CopyFile(from+"-wal", to+"-wal"))(b) // if there is one
	syncFile(b, to)
}

// The owner's waits with 100,000 sales in the file, or as many as COMANDA_TEST_ORDERS says. The turns take whole months
// one after another, since a month's cost depends on how it lies among the spans of the sums.
func BenchmarkReports(b *testing.B) {
	const salesOfAMonth = 90_000
	sales := must(strconv.Atoi(cmp.Or(os.Getenv("COMANDA_TEST_ORDERS"), fmt.Sprint(scaled(100_000)))))(b)
	p := shoptest.OnFile(b, e2etest.BuiltProgram(b))
	fillReportsYear(b, p.File, sales)
	address := must(p.Serve(""))(b).URL
	var turns [][]figure
	for turn := range 10 {
		monthsBack := min(turn+1, sales/salesOfAMonth)
		month := time.Now().AddDate(0, 0, -30*monthsBack).Format(time.DateOnly)
		halfAYearAgo := time.Now().AddDate(0, -6, 0).Format(time.DateOnly)
		turns = append(turns, []figure{
			{"a month's report, ms", timeGet(b, address+"/reports?span=month&date="+month)},
			{"a year's report, ms", timeGet(b, address+"/reports?span=year&date="+halfAYearAgo)},
			{"the till's first tiles, ms", timeGet(b, address+"/api/till/tiles")},
		})
	}
	printFigures(b, turns)
}
