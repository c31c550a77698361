package centre

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"comanda/store/db"
	"comanda/store/shop"
	"comanda/store/views"
)

// A report ends with the order that takes it beyond reportBytes, so it stays below the 1 MiB that a centre reads.
const reportBytes, reportedOrderBytes = 128 << 10, 768 << 10

const (
	sqlDueOrders = `SELECT number FROM forward_due ORDER BY number LIMIT $1`
	sqlUnmarkDue = `DELETE FROM forward_due WHERE number IN (SELECT value FROM json_each($1))`
	sqlCountDue  = `SELECT count(*) FROM forward_due`
)

// takeUnsent returns the orders of the next report: the due ones, and then the past, newest first.
func (tx *Tx) takeUnsent(s *ForwardStep) ([]ReportedOrder, error) {
	numbers, err := db.Collect(tx.sql, sqlDueOrders, []any{reportOrders}, db.ScanID)
	if err != nil {
		return nil, err
	}
	due := len(numbers)
	for n := s.past; n > 0 && len(numbers) < reportOrders; n-- {
		numbers = append(numbers, n)
	}
	if numbers, err = views.Fitting(tx.views, numbers, reportBytes); err != nil {
		return nil, err
	}
	left, err := views.Summaries(tx.views, numbers)
	if err != nil {
		return nil, err
	}
	all, err := db.Map(tx.sql, left, tx.reported)
	if err != nil {
		return nil, err
	}
	orders, taken := []ReportedOrder{}, 0
	for bytes := 0; taken < len(numbers) && bytes < reportBytes; taken++ {
		i := slices.IndexFunc(left, func(o views.OrderSummary) bool { return views.NumberOf(o) == numbers[taken] })
		if i < 0 {
			continue
		}
		o := all[i]
		left, all = slices.Delete(left, i, i+1), slices.Delete(all, i, i+1)
		if size := o.fit(); size <= reportedOrderBytes && o.valid() {
			orders, bytes = append(orders, o), bytes+size
		} else {
			s.Skipped = append(s.Skipped, o.OrderID)
		}
	}
	if _, err = tx.sql.Exec(sqlUnmarkDue, db.IDList(numbers[:taken])); err == nil {
		_, err = tx.sql.Find(sqlCountDue, nil, &s.Unsent)
	}
	s.past -= int64(max(0, taken-due))
	s.Unsent += s.past
	return orders, err
}

// fit returns an order's size in a report. One that is too large goes without its lines.
func (o *ReportedOrder) fit() int {
	text, _ := json.Marshal(o) // its numbers were read as JSON
	if len(text) > reportedOrderBytes && o.Lines != nil {
		o.Lines = nil
		return o.fit()
	}
	return len(text)
}

const (
	sqlDoneByHand = `SELECT effect_key FROM ledger WHERE how = 'by hand' AND ` + shop.EffectOfOrder
	sqlFailedAt   = `SELECT coalesce(max(begun_at), 0) FROM attempts
	WHERE ticket_id = (SELECT id FROM outbox WHERE idempotency_key = $1) AND outcome = '` + shop.FailedLater + `'`
)

func (tx *Tx) reported(s views.OrderSummary) (ReportedOrder, error) {
	byHand, err := db.Collect(tx.sql, sqlDoneByHand, []any{s.OrderID}, db.ScanText)
	o := ReportedOrder{OrderID: s.OrderID, Amount: s.Amount, Currency: s.Currency, DecidedAt: s.DecidedAt, State: s.State,
		Accepted: s.CreditOK, Unpaid: s.Unpaid, TakenBack: s.Compensating, ByHand: len(byHand) > 0, AtTill: s.AtTill(), Lines: shop.ArticlesOf(s.Order)}
	raised, wasRaised := views.RaisedOf(s)
	if wasRaised {
		o.Raised = &ReportedCancellation{raised.Amount, raised.At}
	}
	for _, r := range s.Refunds {
		if r.Outcome == views.MoneyCancelled {
			o.Cancelled = &ReportedCancellation{r.Amount, r.At}
			continue
		}
		one := ReportedRefund{Key: r.Key, Amount: r.Amount, Currency: r.Currency, Outcome: r.Outcome, At: r.At,
			ByHand: slices.Contains(byHand, r.Key), Outside: strings.HasPrefix(r.Key, views.OutsideKey)}
		o.Refunds = append(o.Refunds, one)
	}
	return o, cmp.Or(err, tx.sql.ForAll(len(o.Refunds), func(i int) error {
		_, err := tx.sql.Find(sqlFailedAt, []any{o.Refunds[i].Key}, &o.Refunds[i].FailedAt)
		return err
	}))
}
