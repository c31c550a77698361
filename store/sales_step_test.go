package store

import (
	"fmt"
	"slices"
	"testing"

	"comanda/schema"
	"comanda/store/db"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
	"comanda/store/views"
)

// The rows of a release without costs count in the reports, in sets that each leave a whole state. Its till's payments of
// debt move to the source of the till.
func TestUpgradeSumsTheOldJournal(t *testing.T) {
	testrun.Slow(t, "migrates an empty database")
	path := outboxtest.EmptyPath(t)
	all := steps(t)
	mustMigrate(t, path, all[:slices.IndexFunc(all, func(s schema.Step) bool { return s.Version == 69 })])
	app := raw(t, path)
	const entry = `INSERT INTO till_journal (seq, kind, act_id, digest, series, n, till, drawer, order_id, currency, total, rounding, change, line_items, payments, closing, note, who, at) `
	mustExec(t, app, `WITH RECURSIVE k (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM k WHERE i < 1100) `+entry+`
		SELECT i, 'sale', 'a' || i, '', 'BCDFG', i, '1', 1, 'sale-BCDFG-' || i, 'MXN', '1.00', '0', '0',
		'[{"sku":"A","name":"A","unit":"piece","quantity":"1","price":"1.00","list_price":"60.00","total":"1.00","tax_rate":"0","tax":"0.00"}]', '[]', '', '', 'eva', 900000 FROM k`)
	mustExec(t, app, entry+`VALUES (2000, 'payment', 'p', '', 'BCDFG', 1, '1', 1, '', 'MXN', '300.10', '0', '0', '[]', '[]', '', '', 'eva', 900000)`)
	mustExec(t, app, `INSERT INTO credit_entries (seq, entry_key, customer_id, currency, kind, order_id, amount, balance, note, who, at)
		VALUES (1999, 'payment:BCDFG-P1', 'ana', 'MXN', 'payment', '', '-300.10', '0', '', 'eva', 900000)`)
	// This one was taken back, and its customer is forgotten.
	mustExec(t, app, entry+`VALUES (2001, 'payment', 'q', '', 'BCDFG', 2, '1', 1, '', 'MXN', '70.00', '0', '0', '[]', '[]', '', '', 'eva', 900000)`)
	mustExec(t, app, `INSERT INTO index_totals (span, quarter, source, currency, kind, n, high, low) VALUES
		(1, 1, '', 'MXN', 'collected', 2, 0, 3501000), (16, 0, '', 'MXN', 'collected', 2, 0, 3501000), (1024, 0, '', 'MXN', 'collected', 2, 0, 3501000)`)
	noError(t, app.Close())

	db := open(t, path, db.Options{})
	for _, to := range []int64{1_800_000, views.EndOfTime} {
		sources := view(t, db, func(tx *outbox.Tx) (views.Totals, error) { return views.In(tx).Totals(0, to) }).BySource
		if got := fmt.Sprint(sources[0].Collected, sources[1].Source, sources[1].Collected); got != "{1 50.00}(till){1 300.10}" {
			t.Errorf("collected: %s", got)
		}
	}
	behind := []bool{view(t, db, func(tx *outbox.Tx) (bool, error) { return views.In(tx).SalesBehind() })}
	noError(t, db.Views.Index(t.Context(), 1, func(int64) {
		behind = append(behind, view(t, db, func(tx *outbox.Tx) (bool, error) { return views.In(tx).SalesBehind() }))
	}))
	if fmt.Sprint(behind) != "[true false false false false false]" {
		t.Errorf("before and after each set, the sums are behind: %v", behind)
	}
	rows := view(t, db, func(tx *outbox.Tx) ([]views.SalesRow, error) {
		return views.In(tx).SalesByPerson(0, views.EndOfTime)
	})
	slices.SortFunc(rows, func(a, b views.SalesRow) int { return a.Total.Cmp(b.Total) })
	if got := fmt.Sprint(rows); got != "[{{MXN till eva } {1100 1100 1100 1100 0}} {{MXN price_lowered eva } {1100 64900 0 0 0}}]" {
		t.Errorf("got %s", got)
	}
}

// A released closing stood with the one who counted, and the sums had it so.
func TestUpgradeMovesAShortageToWhoWorked(t *testing.T) {
	testrun.Slow(t, "migrates an empty database")
	path := outboxtest.EmptyPath(t)
	all := steps(t)
	mustMigrate(t, path, all[:slices.IndexFunc(all, func(s schema.Step) bool { return s.Version == 81 })])
	app := raw(t, path)
	const closing = `{"opened_at":900000,"sums":[],"rounding":"0","expected":"300.00","counted":"226.50","difference":"-73.50"}`
	mustExec(t, app, `INSERT INTO till_journal (seq, kind, act_id, digest, series, n, till, drawer, order_id, currency, total, rounding, change, line_items, payments, closing, note, who, at) VALUES
		(1, 'float', 'f', '', 'BCDFG', 1, '1', 1, '', 'MXN', '0.00', '0', '0', '[]', '[]', '', '', 'ana', 900000),
		(2, 'payment', 'p', '', 'BCDFG', 1, '1', 1, '', 'MXN', '300.00', '0', '0', '[]', '[]', '', '', 'beto "b"', 900000),
		(3, 'unpayment', 'BCDFG-P1', '', 'BCDFG', 1, '1', 1, '', 'MXN', '300.00', '0', '0', '[]', '[]', '', '', 'console ana', 900000),
		(4, 'closing', 'z', '', 'BCDFG', 1, '1', 1, '', 'MXN', '226.50', '0', '0', '[]', '[]', '`+closing+`', '', 'ana', 900000)`)
	mustExec(t, app, `INSERT INTO sales_cursor (id, last_entry, writes) VALUES (1, 4, 1)`)
	mustExec(t, app, "INSERT INTO sales_sums (topic, span, quarter, part, size, sums) VALUES ('people', 1, 1, 0, 1, 'MXN\tcash_missing\tana\t\t1 73.5   \n')")
	noError(t, app.Close())

	db := open(t, path, db.Options{})
	rows := view(t, db, func(tx *outbox.Tx) ([]views.SalesRow, error) {
		return views.In(tx).SalesByPerson(900_000, 1_800_000)
	})
	slices.SortFunc(rows, func(a, b views.SalesRow) int { return a.Total.Cmp(b.Total) })
	var got []string
	for _, row := range rows {
		got = append(got, fmt.Sprint(row.Name, " ", row.Kind, " ", row.Total.Short()))
	}
	if want := []string{`beto "b" cash_missing 73.5`, `beto "b" unpayment 300`}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
