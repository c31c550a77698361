package store

import "cmp"

// partShares is a row of part_refunds.
type partShares struct {
	order, at                     int64
	key, amount, toAccount, state string
}

const sqlSummaryParts = `SELECT o.rowid, p.created_at, p.effect_key, p.amount, p.to_account, p.state FROM orders AS o CROSS JOIN part_refunds AS p
	WHERE o.rowid IN (SELECT value FROM json_each($1)) AND p.order_id = o.order_id`

// addTicketless adds to orders the refunds without a ticket: pruned ones, and debt that was taken off.
func (tx *Tx) addTicketless(orders []OrderSummary, args []any) error {
	parts := map[int64][]partShares{}
	err := tx.each(sqlSummaryParts, args, func(scan func(...any) error) error {
		var p partShares
		err := scan(&p.order, &p.at, &p.key, &p.amount, &p.toAccount, &p.state)
		parts[p.order] = append(parts[p.order], p)
		return err
	})
	for i := 0; i < len(orders) && err == nil; i++ {
		s := &orders[i]
		sums := s.addAccountShares(parts[s.number])
		if s.pruned {
			err = tx.addPrunedRefunds(s, sums)
		}
		if s.Unpaid && s.Compensating && err == nil {
			err = tx.addCancelledDebt(s, sums[""])
		}
		if s.State == OrderPartRefunded && exactSumOf(s.Returned()) == exactSumOf(s.Amount) {
			s.State = OrderRefunded
		}
	}
	return err
}

// addAccountShares adds the shares of parts that went to the customer's account. It returns the gateway's shares by key,
// and under "" the rest of the order.
func (s *OrderSummary) addAccountShares(parts []partShares) map[string]exactSum {
	sums := map[string]exactSum{"": exactSumOf(s.Amount)}
	for _, p := range parts {
		amount, share := exactSumOf(p.amount), exactSumOf(p.toAccount)
		if sums[p.key] = amount.plus(share, -1); p.state == partStanding {
			sums[""] = sums[""].plus(amount, -1)
		}
		if p.state != partUndone && share != (exactSum{}) {
			s.Refunds = append(s.Refunds, RefundSummary{"", p.toAccount, s.Currency, moneyReturned, p.at})
			s.raise(OrderPartRefunded)
		}
	}
	return sums
}

const sqlPrunedRefunds = `SELECT l.effect_key, l.effect_type, l.created_at, coalesce(p.refund, ''), coalesce(p.receipt, '')
	FROM (SELECT effect_key, effect_type, created_at FROM ledger WHERE ` + effectOfOrder + `) AS l
	LEFT JOIN pruned_tickets AS p ON p.order_id = $1 AND p.effect_key = l.effect_key
	WHERE l.effect_type IN ('` + LedgerPartRefund + `', '` + LedgerRefund + `')`

// addPrunedRefunds adds the refunds and receipts that pruning has taken from the outbox. A refund that was never sent to
// a gateway has left no payload, and has its sum in sums.
func (tx *Tx) addPrunedRefunds(s *OrderSummary, sums map[string]exactSum) error {
	return tx.each(sqlPrunedRefunds, []any{s.OrderID}, func(scan func(...any) error) error {
		var t summaryTicket
		err := scan(&t.key, &t.effect, &t.happenedAt, &t.payload, &t.receipt)
		sum := sums[t.key]
		if t.effect == LedgerRefund {
			t.effect, sum = TicketIssueRefund, sums[""]
		}
		t.payload = cmp.Or(t.payload, RefundPayload(sum.text(s.Currency), s.Currency))
		s.addTicket(t)
		return err
	})
}

// By operator_log_subject.
const sqlTakenBackAt = `SELECT at FROM operator_log WHERE subject = $1 AND action = 'order compensating' LIMIT 1`

// addCancelledDebt counts the rest of an unpaid order that was taken back as returned, since it was counted as sold.
func (tx *Tx) addCancelledDebt(s *OrderSummary, rest exactSum) error {
	r := RefundSummary{"", rest.text(s.Currency), s.Currency, moneyReturned, s.DecidedAt}
	_, err := tx.find(sqlTakenBackAt, []any{s.OrderID}, &r.At)
	if s.raise(OrderTakenBack); exactSumOf(r.Amount) != (exactSum{}) {
		s.Refunds = append(s.Refunds, r)
	}
	return err
}
