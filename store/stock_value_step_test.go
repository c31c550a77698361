package store

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"comanda/schema"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
	"comanda/store/stock"
)

// An older release's losses and counts are reported without a cost, and a correction stops where the present cost began.
func TestUpgradeListsOldLosses(t *testing.T) {
	testrun.Slow(t, "migrates an empty database")
	path := outboxtest.EmptyPath(t)
	all := steps(t)
	mustMigrate(t, path, all[:slices.IndexFunc(all, func(s schema.Step) bool { return strings.Contains(s.Name, "stock_value") })])
	app := raw(t, path)
	mustExec(t, app, `INSERT INTO articles (id, sku, sku_key, name, name_fold, barcodes, unit, price, currency, tax_rate, minimum, archived, stock, low, counted_seq, cost)
		VALUES ('A', 'A', 'A', 'A', 'a', '[]', 'piece', '', 'MXN', '0', '', 0, '14', 0, 19, '2.55')`)
	mustExec(t, app, `INSERT INTO former_articles VALUES ('A', 3, '2.55', '', '0', '0'), ('A', 5, '25.00', '', '0', '0'), ('A', 8, '2.55', 'x', '0', '0')`)
	mustExec(t, app, `INSERT INTO stock_moves (seq, move_key, sku, kind, quantity, change, cause_seq, order_id, note, who, at) VALUES
		(10, 'a', 'A', 'counted', '20', '20', 9, '', '', '', 1), (12, 'b', 'A', 'lost', '2', '-2', 12, '', '', '', 1),
		(20, 'c', 'A', 'counted', '14', '-4', 19, '', '', '', 1),
		(21, 'd', 'A', 'sold', '3', '-3', 15, 'O', '', '', 9), (22, 'e', 'A', 'counted', '3', '3', 15, 'O', '', '', 9)`)
	noError(t, app.Close())

	db := open(t, path, db.Options{})
	differences := view(t, db, func(tx *outbox.Tx) ([]stock.StockDifference, error) { return stock.In(tx).StockDifferences(0, 2) })
	if got := fmt.Sprint(differences); got != "[{20 A counted -1 <nil> MXN 1} {12 A lost -2 <nil> MXN 1}]" {
		t.Errorf("the differences are %s", got)
	}
	costs := view(t, db, func(tx *outbox.Tx) ([]stock.ArticleCost, error) {
		costs, _, err := stock.In(tx).ArticleCosts("A", 0, 9)
		return costs, err
	})
	if len(costs) != 1 || costs[0].Seq != 6 {
		t.Errorf("the costs are %+v, want the present one from 6 on", costs)
	}
}

// A report of losses reads no movement, and a count only its own article's.
func TestPlansOfStockValue(t *testing.T) {
	pgtest.FileOnly(t, "SQLite's plans")
	db := openNew(t)
	for name, want := range map[string]string{
		"stock.sqlDifferences":     "USING INDEX stock_differences_at (at>? AND at<?)",
		"stock.sqlSetOff":          "USING INDEX stock_moves_sku (sku=? AND seq>?)",
		"stock.sqlCountsAt":        "USING INDEX stock_moves_sku (sku=? AND seq>?)",
		"stock.sqlMoveCorrections": "USING INDEX stock_moves_sku (sku=? AND seq>?)",
		"stock.sqlCorrectedSale":   "USING INDEX cost_corrections_of (article=? AND cost_seq=?",
	} {
		got := plan(t, db, sqlText(name))
		if !strings.Contains(got, want) || strings.Contains(got, "SCAN") {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestCorrectionWithoutItsEntryEndsTheSumming(t *testing.T) {
	t.Parallel()
	path := outboxtest.EmptyPath(t)
	db := open(t, path, db.Options{})
	mustExec(t, raw(t, path), `INSERT INTO cost_corrections VALUES (3, 'A', 0, '8.50', '85.00', 'typo', 'ana', 1)`)
	sets := 0
	noError(t, db.Views.Index(t.Context(), 1, func(int64) {
		sets++
		if sets > 3 {
			t.Fatal("the sums are still counted, although the journal is empty")
		}
	}))
}
