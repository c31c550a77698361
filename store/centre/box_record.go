package centre

import (
	"encoding/json"
	"reflect"
	"slices"

	"comanda/store/shop"
	"comanda/store/views"
)

const sqlHearBox = `UPDATE boxes SET heard_at = $2, shop = $3, last_report = $4, last_key = $5, last_answer = $6, unsent = $7 WHERE name = $1`

// RecordReport keeps a checked report of the box that has the token. It returns ErrNoBox or ErrOtherFile.
func (tx *Tx) RecordReport(secret [32]byte, r BoxReport) (ReportAnswer, error) {
	b, err := tx.BoxOf(secret)
	a := ReportAnswer{b.Name, r.Key, reportRecorded, max(r.Number, b.last.Last)}
	late := r.Number <= b.last.Last
	switch {
	case err != nil || r.Number == 0:
		return a, err
	case b.shop != "" && b.shop != r.Shop:
		return a, ErrOtherFile
	case r.Number == b.last.Last && r.Key == b.last.Key: // the answer was lost
		a = b.last
	case late:
		a.Outcome = reportBehind
	case r.Number > b.last.Last+1:
		a.Outcome = reportAfterGap
	}
	if !late {
		b.last, b.Unsent = a, r.Unsent
	}
	if _, err := tx.sql.Seq(); err != nil {
		return a, err
	}
	if _, err := tx.sql.Exec(sqlHearBox, b.Name, tx.Now(), r.Shop, b.last.Last, b.last.Key, b.last.Outcome, b.Unsent); err != nil {
		return a, err
	}
	return a, tx.recordOrders(b.Name, r, late)
}

const (
	sqlKeepBoxOrder = `INSERT INTO box_orders (order_id, box, decided_at, state, restored, facts) VALUES ($1, $2, $3, $4, $5, $6)
	ON CONFLICT (order_id) DO UPDATE SET decided_at = $3, state = $4, restored = $5, facts = $6`
	sqlAddBoxTotal = `INSERT INTO box_totals (quarter, box, currency, kind, n, high, low) VALUES ($1, $2, $3, $4, $5, $6, $7)
	ON CONFLICT (quarter, box, currency, kind) DO UPDATE SET n = box_totals.n + $5, high = box_totals.high + $6, low = box_totals.low + $7`
)

// recordOrders replaces orders, and their shares of the totals. A late report only adds orders that are unknown.
func (tx *Tx) recordOrders(box string, r BoxReport, late bool) error {
	kept := map[string]BoxOrder{}
	err := tx.sql.ForAll(len(r.Orders), func(i int) error {
		was, known, err := tx.BoxOrder(box + ":" + r.Orders[i].OrderID)
		if known {
			kept[r.Orders[i].OrderID] = was
		}
		return err
	})
	if err != nil {
		return err
	}
	totals := shop.TotalRows{}
	var orders, sums [][]any
	for _, reported := range r.Orders {
		o := BoxOrder{box, reported, r.Restored}
		o.OrderID = box + ":" + o.OrderID
		was, known := kept[reported.OrderID]
		o.keepReturned(was)
		if known && (late || reflect.DeepEqual(o, was)) {
			continue
		}
		views.CountOrder(totals, o.summary(), 1)
		if known {
			views.CountOrder(totals, was.summary(), -1)
		}
		facts, err := json.Marshal(o.ReportedOrder)
		if err != nil {
			return err
		}
		kept[reported.OrderID], orders = o, append(orders, []any{o.OrderID, box, o.DecidedAt, o.State, o.restored, string(facts)})
	}
	for key, c := range totals {
		sums = append(sums, []any{key.Quarter, box, key.Currency, key.Kind, c.N, c.Sum.High, c.Sum.Low})
	}
	return tx.Together(func() error { return tx.sql.ExecEach(sqlKeepBoxOrder, orders) }, func() error { return tx.sql.ExecEach(sqlAddBoxTotal, sums) })
}

// keepReturned keeps the refunds that a box had made and, after a restore, does not know as made: the money has still gone.
// Debt follows the box, since its book alone holds it.
func (o *BoxOrder) keepReturned(was BoxOrder) {
	o.Refunds = slices.Clone(o.Refunds)
	heardAgain := o.newlyReturned(was)
	for _, old := range was.Refunds {
		if old.Outcome != views.MoneyReturned || old.Key == "" || (was.restored == o.restored && !old.LostAtBox) {
			continue
		}
		old.LostAtBox = true
		switch i := slices.IndexFunc(o.Refunds, func(r ReportedRefund) bool { return r.Key == old.Key }); {
		case i < 0 && heardAgain.take(old):
			continue
		case i < 0:
			o.Refunds = append(o.Refunds, old)
		case o.Refunds[i].Outcome != views.MoneyReturned && o.Refunds[i].FailedAt <= old.FailedAt:
			o.Refunds[i] = old
		}
		if o.State == views.OrderDelivered || o.State == views.OrderPartRefunded {
			o.State = views.OrderPartRefunded
			if shop.ExactSumOf(o.Returned()) == shop.ExactSumOf(o.Amount) {
				o.State = views.OrderRefunded
			}
		}
	}
}

// candidates may be the refunds that a restored box has lost, under other keys: it hears of its own again as outside
// refunds, and may find that an outside one was its own.
type candidates []ReportedRefund

// newlyReturned lists the refunds that the centre has not counted as returned yet.
func (o BoxOrder) newlyReturned(was BoxOrder) candidates {
	return slices.DeleteFunc(slices.Clone(o.Refunds), func(r ReportedRefund) bool {
		counted := slices.ContainsFunc(was.Refunds, func(old ReportedRefund) bool { return old.Key == r.Key && old.Outcome == views.MoneyReturned })
		return r.Key == "" || r.Outcome != views.MoneyReturned || counted
	})
}

// take removes a refund of the lost one's amount, and reports whether there was one.
func (all *candidates) take(lost ReportedRefund) bool {
	i := slices.IndexFunc(*all, func(r ReportedRefund) bool {
		return (r.Outside || lost.Outside) && r.Currency == lost.Currency && shop.ExactSumOf(r.Amount) == shop.ExactSumOf(lost.Amount)
	})
	if i >= 0 {
		*all = slices.Delete(*all, i, i+1)
	}
	return i >= 0
}
