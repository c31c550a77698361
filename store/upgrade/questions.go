package upgrade

import (
	"maps"
	"slices"

	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// This pass changes no ticket. It notes what people had decided already, and lists the questions that stay open.

const sqlWithBook = `SELECT order_id FROM returns WHERE order_id > $1 AND order_id <= $2
	UNION SELECT order_id FROM remarks WHERE order_id > $1 AND order_id <= $2
	UNION SELECT order_id FROM movements WHERE order_id > $1 AND order_id <= $2 AND kind <> 'payment'`

func (tx *transaction) carryQuestions(after string) (string, error) {
	s, err := tx.sliceAfter(after)
	if err != nil {
		return "", err
	}
	if s.upTo == "" {
		return "", nil
	}
	ids, err := tx.mayHaveAnswers(s)
	if err != nil {
		return "", err
	}
	for _, id := range ids {
		err := tx.carryAnswers(id)
		if shop.NoBook(err) {
			continue
		}
		if err != nil {
			return "", err
		}
	}
	return s.upTo, nil
}

// mayHaveAnswers lists the orders of a slice that have a question or are stopped.
func (tx *transaction) mayHaveAnswers(s orderSlice) ([]string, error) {
	ids, err := db.Collect(tx.sql, sqlWithBook, s.args(), db.ScanText)
	if err != nil {
		return nil, err
	}
	all, err := tx.shop.Statements(ids)
	if shop.NoBook(err) { // one order is unreadable, so each is tried alone
		return ids, nil
	}
	if err != nil {
		return nil, err
	}
	ids = slices.Sorted(maps.Keys(all))
	return slices.DeleteFunc(ids, func(id string) bool { return len(all[id].Questions) == 0 && !all[id].Stopped }), nil
}

// By operator_log_subject: the acts on an order's tickets, and the closing of its notice.
const sqlOldAnswers = `SELECT l.seq, l.at, l.action, t.idempotency_key, t.status FROM outbox AS t CROSS JOIN operator_log AS l
	WHERE t.aggregate_id = $1 AND l.subject = 'ticket ' || t.id AND (l.action = '` + oldRetried + `' OR t.effect_type || '' IN ` + outbox.RefundTypeList + `)
	UNION ALL SELECT seq, at, action, '', '' FROM operator_log WHERE subject = $1 AND action = '` + oldClosed + `' ORDER BY 1`

// carryAnswers takes a person's retry of a ticket that still waits for the wish that it goes out in spite of all that was
// known then. A later act on the order's notice or refunds has seen to whatever only needs to be seen.
func (tx *transaction) carryAnswers(orderID string) error {
	b, err := tx.readKeepingSums(orderID) // since questions follow from sums
	if err != nil {
		return err
	}
	var rows carried
	var last outbox.OperatorAction
	err = tx.sql.Each(sqlOldAnswers, []any{orderID}, func(scan func(...any) error) error {
		var key, status string
		err := scan(&last.Seq, &last.At, &last.Action, &key, &status)
		if last.Action == oldRetried && status != outbox.StatusDiscarded {
			rows.remark(orderID, book.Remark{Says: book.NotInstead, Return: key, Seq: last.Seq, At: last.At})
		}
		return err
	})
	if err != nil {
		return err
	}
	newsSinceAct := slices.ContainsFunc(b.Rows.Movements, func(m book.Movement) bool {
		return m.Seq > last.Seq && m.Kind != book.Payment && m.Teller != book.Person
	})
	for _, q := range b.Questions {
		if q.MayBeSeen() && !newsSinceAct {
			rows.remark(orderID, book.Remark{Says: book.Seen, Word: q.ID, Seq: last.Seq, At: last.At})
		}
	}
	if err := tx.writeCarried(rows); err != nil {
		return err
	}
	b, err = shop.ReadBook(tx.shop, orderID)
	if err != nil {
		return err
	}
	if len(b.Questions) == 0 {
		return nil
	}
	return shop.IndexBook(tx.shop, b)
}
