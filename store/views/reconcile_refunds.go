package views

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// An order's refund tickets and ledger rows. Pruning takes their attempts first, and later their tickets.
const sqlRefundsToReconcile = `SELECT k.effect_key, coalesce(t.id, 0), coalesce(t.effect_type, l.effect_type) = '` + outbox.TicketPartRefund + `',
	coalesce(t.payload, p.refund, ''), coalesce(t.created_at, 0), coalesce(l.created_at, 0), coalesce(l.how, ''), coalesce(t.wire_key, p.wire_key, ''), coalesce(p.receipt, '')
	FROM (SELECT idempotency_key AS effect_key FROM outbox WHERE aggregate_id = $1 AND ` + outbox.IsRefundType + `
		UNION SELECT effect_key FROM ledger WHERE ` + shop.EffectOfOrder + ` AND effect_type || '' IN ('` + outbox.LedgerRefund + `', '` + outbox.LedgerPartRefund + `')) AS k
	LEFT JOIN outbox AS t ON t.idempotency_key = k.effect_key LEFT JOIN ledger AS l ON l.effect_key = k.effect_key
	LEFT JOIN pruned_tickets AS p ON p.order_id = $1 AND p.effect_key = k.effect_key`

// RefundsOf lists the refunds and chargebacks in an order's statement, and the tickets that have not paid theirs. Tickets
// without an order are listed as they stand.
func (tx *Tx) RefundsOf(orderID string) ([]Refund, error) {
	all, err := db.Collect(tx.sql, sqlRefundsToReconcile, []any{orderID}, func(scan func(...any) error, r *Refund) error {
		err := scan(&r.Key, &r.TicketID, &r.Part, &r.payload, &r.CreatedAt, &r.DoneAt, &r.How, &r.WireKey, &r.Receipt)
		r.Amount, r.Currency = shop.RefundMoney(r.payload)
		return err
	})
	if err != nil {
		return nil, err
	}
	s, err := tx.shop.Statement(orderID)
	if err == nil {
		all = statedRefunds(s, all)
	} else if !errors.Is(err, outbox.ErrNotFound) {
		return nil, err
	}
	if len(all) == 0 {
		return nil, nil
	}
	o, _, err := db.First(tx.sql, shop.SQLOrder, []any{orderID}, shop.ScanOrder)
	if err != nil {
		return nil, err
	}
	customer, _, err := tx.shop.Customer(o.CustomerID)
	names, unnamed := tx.shop.OrderNames(orderID)
	err = cmp.Or(err, unnamed)
	for i := range all {
		r := &all[i]
		r.Number = names[orderID].Number
		r.OrderID, r.Customer, r.CreatedAt = orderID, customer.Label(), cmp.Or(r.CreatedAt, o.DecidedAt)
		err = cmp.Or(err, tx.readRefundIDs(r))
	}
	return all, err
}

// statedRefunds puts a statement's refunds in the place of the tickets that they have ended.
func statedRefunds(s book.Statement, tickets []Refund) (all []Refund) {
	byKey, ended := map[string]Refund{}, map[string]bool{}
	for i, t := range tickets {
		p, promised := s.Return(t.Key)
		if promised && !s.Amount.Above(p.Amount) { // a refund that a person asks for has the type of a part, whatever its amount
			tickets[i].Part = false
		}
		byKey[t.Key] = tickets[i]
	}
	for _, r := range s.Refunds {
		var ticket Refund
		for _, key := range r.Pays {
			done := byKey[key].DoneAt != 0
			ended[key] = ended[key] || done || (r.Counts && r.Origin == book.Ours)
			if ticket.Key == "" {
				ticket = byKey[key]
			}
		}
		if listed := r.Counts || (r.Kind == book.Chargeback && !r.Struck); listed && r.OrderID == s.OrderID && r.Way != book.ByDebt {
			all = append(all, statedRefund(s, r, ticket))
		}
	}
	for _, t := range tickets {
		if p, promised := s.Return(t.Key); promised {
			t.Amount, t.Currency = p.Money().Like(s.Amount).String(), s.Currency
			ended[t.Key] = ended[t.Key] || t.DoneAt != 0
		}
		if !ended[t.Key] {
			all = append(all, t)
		}
	}
	return all
}

// statedRefund describes a refund of a statement. ticket is that of the return which it pays, or empty.
func statedRefund(s book.Statement, r book.Refund, ticket Refund) Refund {
	one := ticket
	if r.Origin != book.Ours {
		one = Refund{Key: ticket.Key, TicketID: ticket.TicketID, Part: r.Amount.Cmp(s.Amount) < 0, payload: ticket.payload, elsewhere: true}
	}
	one.Amount, one.Currency, one.Receipt, one.Way = r.Amount.String(), s.Currency, r.Reference, string(r.Way)
	one.Chargeback, one.Pending = r.Kind == book.Chargeback, r.State == book.Pending && r.Origin != book.Ours
	one.DoneAt, one.How = 0, ""
	if r.State == book.Done || r.State == book.Reported {
		one.DoneAt, one.How = r.At, howMade(r)
	}
	for _, m := range r.Movements {
		one.BookID = r.ID
		if one.Chargeback && m.State == book.Failed {
			one.WonAt = cmp.Or(m.At, m.KnownAt)
			if m.Teller != book.Person { // a vendor may give the time at which the dispute began
				one.WonAt = m.KnownAt
			}
		}
		one.Names, one.Payments = append(one.Names, m.Key, m.GatewayID), append(one.Payments, m.Payment)
		if m.Teller == book.Shop && m.Kind != book.Sum {
			one.Names = append(one.Names, m.OwnID)
		}
	}
	one.Names = distinct(one.Names)
	return one
}

func howMade(r book.Refund) string {
	vouched := slices.ContainsFunc(r.Movements, func(m book.Movement) bool { return m.Teller != book.Person && m.State != book.Reported })
	switch {
	case r.Way == book.Simulated:
		return "local"
	case r.Origin == book.Ours:
		return "remote"
	case vouched:
		return HowOutside
	case r.Origin == book.ShopsWord:
		return HowReported
	}
	return "by hand"
}

// distinct sorts texts, without repeats and without "".
func distinct(texts []string) []string {
	slices.Sort(texts)
	return slices.DeleteFunc(slices.Compact(texts), func(text string) bool { return text == "" })
}

// For ticket $1, which may be gone, of order $2.
const sqlRefundTrail = `SELECT ` + outbox.LastReceipt + `, coalesce((SELECT target FROM attempts WHERE ticket_id = $1 AND kind = 'send' ORDER BY id DESC LIMIT 1), ''),
	` + shop.SaleRefs + ` FROM (SELECT CAST($2 AS TEXT) AS aggregate_id) AS outbox`

func (tx *Tx) readRefundIDs(r *Refund) error {
	var receipt, target string
	out := outbox.Outgoing{Work: outbox.Work{Payload: r.payload}}
	if _, err := tx.sql.Find(sqlRefundTrail, []any{r.TicketID, r.OrderID}, &receipt, &target, &out.SaleRefs); err != nil {
		return err
	}
	_, gateway, _ := strings.Cut(target, ".")
	r.Refs = out.Refs()
	r.Gateway = cmp.Or(r.Refs["gateway"], gateway)
	if !r.elsewhere {
		r.Receipt = cmp.Or(r.Receipt, receipt)
	}
	payments := distinct(append(r.Payments, r.Refs["payment"], r.Refs["charge"], r.Refs["intent"]))
	r.Payments = nil
	for _, payment := range payments {
		names, err := tx.shop.PaymentNames(payment)
		if err != nil {
			return err
		}
		r.Payments = distinct(append(r.Payments, names...))
	}
	return nil
}
