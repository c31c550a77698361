package store

import "slices"

// Orders on credit that were taken back, lowered or paid since.
const sqlWithLessDebt = `SELECT o.rowid FROM orders AS o WHERE o.rowid IN (SELECT value FROM json_each($1)) AND (o.unpaid = 1 AND o.compensating = 1
	OR EXISTS (SELECT 1 FROM part_refunds AS p WHERE p.order_id = o.order_id AND p.to_account = p.amount)
	OR EXISTS (SELECT 1 FROM operator_log AS l WHERE l.subject = o.order_id AND l.action IN ('` + actionDebtLowered + `', '` + actionPaid + `')))`

// addTicketless adds to orders the refunds without a ticket, as GivenBack has them: pruned ones, and debt that was taken off.
func (tx *Tx) addTicketless(orders []OrderSummary, args []any) error {
	lessDebt, err := collect(tx, sqlWithLessDebt, args, scanID)
	for i := 0; i < len(orders) && err == nil; i++ {
		s := &orders[i]
		if s.pruned {
			err = tx.addPrunedRefunds(s)
		}
		less := slices.Contains(lessDebt, s.number)
		if less || s.Unpaid && s.CreditOK {
			s.credit = []RefundSummary{{"", s.Amount, s.Currency, soldOnCredit, s.DecidedAt}}
		}
		if less && err == nil {
			err = tx.addCancelledDebt(s)
		}
		if s.State == OrderPartRefunded && exactSumOf(s.Returned()) == exactSumOf(s.Amount) {
			s.State = OrderRefunded
		}
	}
	return err
}

const sqlPrunedRefunds = `SELECT l.effect_key, l.effect_type, l.created_at, coalesce(p.refund, ''), coalesce(p.receipt, '')
	FROM (SELECT effect_key, effect_type, created_at FROM ledger WHERE ` + effectOfOrder + `) AS l
	LEFT JOIN pruned_tickets AS p ON p.order_id = $1 AND p.effect_key = l.effect_key
	WHERE l.effect_type IN ('` + LedgerPartRefund + `', '` + LedgerRefund + `')`

// addPrunedRefunds adds the refunds and receipts that pruning has taken from the outbox. A refund that was never sent to
// a gateway has left no payload.
func (tx *Tx) addPrunedRefunds(s *OrderSummary) error {
	all, err := collect(tx, sqlPrunedRefunds, []any{s.OrderID}, func(scan func(...any) error, t *summaryTicket) error {
		return scan(&t.key, &t.effect, &t.happenedAt, &t.payload, &t.receipt)
	})
	g := GivenBack{Whole: s.Amount} // of a refused order
	if err == nil && s.CreditOK && slices.ContainsFunc(all, func(t summaryTicket) bool { return t.payload == "" }) {
		g, err = tx.GivenBack(s.Order)
	}
	for _, t := range all {
		if t.effect == LedgerRefund {
			t.effect = TicketIssueRefund
		}
		if t.payload == "" {
			t.payload = RefundPayload(g.amountOf(t.key), s.Currency)
		}
		s.addTicket(t)
	}
	return err
}

// By operator_log_subject.
const sqlTakenBackAt = `SELECT at FROM operator_log WHERE subject = $1 AND action = 'order compensating' LIMIT 1`

// addCancelledDebt counts the debt that was taken off an order as returned, since it was counted as sold.
func (tx *Tx) addCancelledDebt(s *OrderSummary) error {
	g, err := tx.GivenBack(s.Order)
	if err != nil {
		return err
	}
	all := g.lowered
	for _, p := range g.Parts {
		if p.Counts() {
			all = append(all, RefundSummary{Amount: p.ToAccount, At: p.CreatedAt})
		}
	}
	if s.Unpaid && s.Compensating {
		rest := RefundSummary{Amount: g.Whole, At: s.DecidedAt}
		_, err = tx.find(sqlTakenBackAt, []any{s.OrderID}, &rest.At)
		all = append(all, rest)
		s.raise(OrderTakenBack)
	}
	for _, r := range all {
		if SignOf(r.Amount) > 0 {
			s.Refunds = append(s.Refunds, RefundSummary{"", r.Amount, s.Currency, moneyReturned, r.At})
			s.credit = append(s.credit, RefundSummary{"", r.Amount, s.Currency, takenOffDebt, r.At})
			s.raise(OrderPartRefunded)
		}
	}
	return err
}
