package doctor

import (
	"context"
	"fmt"
	"slices"

	"comanda/schema/book"
	"comanda/schema/till"
	"comanda/store/backup"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/views"
)

const (
	// Quantities have five decimals at most. By stock_moves_sku.
	sqlNoLevelWrong = `SELECT a.sku FROM articles AS a WHERE round(CAST(a.stock AS NUMERIC) * 100000)
  <> coalesce((SELECT sum(round(CAST(m.change AS NUMERIC) * 100000)) FROM stock_moves AS m WHERE m.sku = a.id), 0)
UNION ALL SELECT DISTINCT m.sku FROM stock_moves AS m WHERE NOT EXISTS (SELECT 1 FROM articles WHERE id = m.sku);`

	sqlNoNumberMissing = `SELECT series, kind, max(n) - count(*) FROM till_journal AS j GROUP BY kind, series
HAVING count(*) <> max(n) OR NOT EXISTS (SELECT 1 FROM till_series AS s WHERE s.series = j.series);`

	// Amounts of one currency have the same decimals, so their digits are minor units.
	sqlNoSaleUnbooked = `SELECT j.order_id FROM till_journal AS j WHERE j.kind = 'sale' AND (
  NOT EXISTS (SELECT 1 FROM orders AS o WHERE o.order_id = j.order_id AND o.amount = j.total AND o.currency = j.currency)
  OR CAST(replace(j.total, '.', '') AS BIGINT) <> coalesce((SELECT sum(CAST(replace(m.amount, '.', '') AS BIGINT)) FROM movements AS m
    WHERE m.order_id = j.order_id AND m.kind = 'payment' AND m.source = '` + book.Till + `'), -1))
UNION ALL SELECT j.order_id FROM till_journal AS j WHERE j.kind = 'return' AND ` + isOfSale + `
  AND NOT EXISTS (SELECT 1 FROM returns AS r WHERE r.order_id = j.order_id AND r.return_id = j.series || '-R' || j.n AND r.amount = j.total)
UNION ALL SELECT e.order_id FROM events AS e WHERE ` + backup.LacksSale + `;`
	isOfSale = `EXISTS (SELECT 1 FROM events WHERE event_id = j.order_id AND source = '` + book.Till + `')`

	sqlNoSaleRefunded = `SELECT t.id, t.aggregate_id FROM outbox AS t WHERE t.effect_type IN ` + outbox.RefundTypeList + ` AND t.status <> 'discarded'
AND EXISTS (SELECT 1 FROM events WHERE event_id = t.aggregate_id AND source = '` + book.Till + `');`

	sqlNoDrawerGone = `SELECT j.till, j.currency FROM till_journal AS j WHERE j.seq = j.drawer AND NOT EXISTS (SELECT 1 FROM drawers WHERE id = j.drawer)
AND (SELECT l.kind FROM till_journal AS l WHERE l.drawer = j.drawer AND l.kind <> 'correction' ORDER BY l.seq DESC LIMIT 1) <> 'closing';`
)

var tillInvariants = []invariant{
	{"levels", "a level is the sum of its movements", sqlNoLevelWrong, "another client changed these articles: compare `stock_moves_v` with a backup"},
	{"till_numbers", "the till's numbers have no gap", sqlNoNumberMissing, "so many entries are missing from these series: compare `till_journal_v` with a backup"},
	{"sale_booked", "a sale has its order and its money in the book", sqlNoSaleUnbooked, "the till's journal and these orders disagree: compare them with a backup"},
	{"sale_refunded", "no sale has a refund ticket", sqlNoSaleRefunded, "another client made these tickets: discard them, and take the goods back at the till"},
	{"drawer_open", "a drawer is open until its closing", sqlNoDrawerGone, "another client removed these tills' drawers: their entries are still in `till_journal_v`"},
}

// checkTill examines the journal, the drawers and the stock. A shop that uses no till gets no check.
func (d *DB) checkTill(ctx context.Context) (all []Check) {
	var used bool
	var drawers []till.Drawer
	var last int64
	err := d.View(ctx, func(tx *Tx) (err error) {
		j := journal.In(tx.outboxTx)
		if used, err = j.UsesTill(); err == nil {
			last, err = tx.sql.CommittedSeq()
		}
		if err == nil {
			drawers, err = j.Drawers()
		}
		return err
	})
	if err == nil && !used {
		return nil
	}
	for _, i := range tillInvariants {
		all = append(all, d.askInvariant(ctx, i))
	}
	var wrong []string
	for i := 0; i < len(drawers) && err == nil; i++ {
		var sums till.Sums
		if sums, err = d.sumDrawer(ctx, drawers[i].ID, last); !slices.EqualFunc(sums, drawers[i].Sums, sameSum) {
			wrong = append(wrong, fmt.Sprint(drawers[i].Till, " ", drawers[i].Currency))
		}
	}
	c := bookCheck("drawer_sums", "a drawer's sums are those of its entries", wrong, err, "another client changed these tills' drawers, so their next closings expect a wrong sum")
	c.SQL = "/* the entries of */ SELECT till, currency, id, sums FROM drawers;"
	return append(all, c, d.checkSalesSums(ctx))
}

// checkSalesSums compares the number of sales that the reports have added up with the journal.
func (d *DB) checkSalesSums(ctx context.Context) Check {
	var wrong []string
	err := d.View(ctx, func(tx *Tx) (err error) {
		wrong, err = views.MiscountedSales(views.In(tx.outboxTx))
		return err
	})
	c := bookCheck("reported_once", "the reports have each sale once", wrong, err, "another client changed the reports' sums: run `comanda report day --recount`")
	c.SQL = "/* the sales up to */ SELECT last_entry FROM sales_cursor;"
	return c
}

func sameSum(a, b till.Sum) bool {
	return a.Kind == b.Kind && a.Way == b.Way && a.Count == b.Count && a.Amount.Equal(b.Amount)
}

// sumDrawer adds a drawer's entries and their corrections up to a sequence number.
func (d *DB) sumDrawer(ctx context.Context, drawer, last int64) (till.Sums, error) {
	booked, err := d.sumEntries(ctx, journal.JournalFilter{Drawer: drawer, Before: last + 1})
	if err != nil {
		return nil, err
	}
	corrected, err := d.sumEntries(ctx, journal.JournalFilter{Drawer: drawer, Before: last + 1, Kind: till.Correction})
	return booked.Add(corrected), err
}

// sumEntries has a read of its own for each page, since entries never change.
func (d *DB) sumEntries(ctx context.Context, f journal.JournalFilter) (sums till.Sums, err error) {
	f.Limit = 500
	for {
		var page []till.Entry
		err := d.View(ctx, func(tx *Tx) (err error) {
			page, err = journal.In(tx.outboxTx).TillEntries(f)
			return err
		})
		if err != nil || len(page) == 0 {
			return sums, err
		}
		for _, e := range page {
			sums = sums.Plus(e).Add(e.Corrects.Change())
			f.Before = e.Seq
		}
	}
}
