package views

import (
	"context"

	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/shop"
)

// ReportSums are one order's figures in the reports, over all days.
type ReportSums struct {
	Sales  string
	Profit string
}

// CorrectedReport is a web order that release a269e49b had in its reports with other figures.
type CorrectedReport struct {
	OrderID       string
	Currency      string
	Before, After ReportSums
	GivenBack     shop.GivenBack
}

// An order with nothing in the book but its payment counts as it did.
const sqlEventfulOrders = `SELECT o.order_id, o.currency, o.decided_at, o.seq FROM orders AS o WHERE o.rowid` + inNumbers + ` AND ` + isWebOrder + `
	AND (EXISTS (SELECT 1 FROM returns WHERE order_id = o.order_id) OR EXISTS (SELECT 1 FROM remarks WHERE order_id = o.order_id)
	OR EXISTS (SELECT 1 FROM movements WHERE order_id = o.order_id AND kind <> 'payment')) ORDER BY o.rowid`

// CorrectedReports lists those orders. It only reads. It calculates both figures, since the stored sums lack the newest orders.
func CorrectedReports(ctx context.Context, database *DB) (all []CorrectedReport, err error) {
	for after := int64(0); ; {
		var numbers []int64
		var corrected []CorrectedReport
		err := database.View(ctx, func(tx *Tx) (err error) {
			numbers, err = db.Collect(tx.sql, sqlOrdersAfter, []any{after, salesSetSize}, db.ScanID)
			if err != nil {
				return err
			}
			corrected, err = tx.correctedReports(numbers)
			return err
		})
		if err != nil {
			return nil, err
		}
		if len(numbers) == 0 {
			return all, nil
		}
		all = append(all, corrected...)
		after = numbers[len(numbers)-1]
	}
}

func (tx *Tx) correctedReports(numbers []int64) (all []CorrectedReport, err error) {
	orders, err := db.Collect(tx.sql, sqlEventfulOrders, []any{db.IDList(numbers)}, func(scan func(...any) error, o *shop.Order) error {
		return scan(&o.OrderID, &o.Currency, &o.DecidedAt, &o.Seq)
	})
	if err != nil {
		return nil, err
	}
	before, after, err := shop.CompareGoods(tx.shop, orders, daySums)
	if err != nil {
		return nil, err
	}
	for i, o := range orders {
		c := CorrectedReport{OrderID: o.OrderID, Currency: o.Currency, Before: reportSums(o, before[i]), After: reportSums(o, after[i])}
		if c.Before == c.After {
			continue
		}
		c.GivenBack, err = shop.ReleasedGivenBack(tx.shop, o.OrderID)
		if err != nil {
			return nil, err
		}
		all = append(all, c)
	}
	return all, nil
}

func reportSums(o shop.Order, goods []shop.GoodsSold) ReportSums {
	var all SalesFigures
	for place, some := range sumsOfOrder(o, goods) {
		if place.Topic != ofPeople {
			continue
		}
		for _, f := range some {
			all = all.Plus(*f)
		}
	}
	profit := all.Net.Sub(all.Uncosted).Sub(all.Cost)
	places := till.Currency(o.Currency).Zero().Places()
	return ReportSums{Sales: all.Total.Of(one, one, places).String(), Profit: profit.Of(one, one, places).String()}
}
