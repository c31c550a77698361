package shop

import "comanda/store/db"

// Class is a model's label for an order, given after its decision. The category by the rules alone is Order.Category.
type Class struct {
	OrderID      string `json:"order_id"`
	Class        string `json:"class"`         // the model's label; the order's category while ClassifiedBy is "rules"
	ClassifiedBy string `json:"classified_by"` // "model NAME" or "rules"
	Failure      string `json:"failure"`       // why the model's newest answer did not count, or ""
	Tries        int    `json:"tries"`
	ClassifiedAt int64  `json:"classified_at"`
}

func scanClass(scan func(...any) error, c *Class) error {
	return scan(&c.OrderID, &c.Class, &c.ClassifiedBy, &c.Failure, &c.Tries, &c.ClassifiedAt)
}

// For an order's page, by primary key.
const sqlClass = `SELECT order_id, class, classified_by, failure, tries, classified_at FROM classes WHERE order_id = $1`

// Class returns a model's label for an order; false if no model was asked.
func (tx *Tx) Class(orderID string) (Class, bool, error) {
	return db.First(tx.sql, sqlClass, []any{orderID}, scanClass)
}

// A model's label that counts is final: another server may have asked about the same order.
const sqlSetClass = `INSERT INTO classes (order_id, class, classified_by, failure, tries, classified_at) VALUES ($1, $2, $3, $4, $5, $6)
	ON CONFLICT (order_id) DO UPDATE SET class = excluded.class, classified_by = excluded.classified_by, failure = excluded.failure,
		tries = excluded.tries, classified_at = excluded.classified_at WHERE classes.classified_by = 'rules'`

// SetClass writes a model's label for an order. It takes no sequence number, so the rows of decisions are the same with
// and without a model.
func (tx *Tx) SetClass(c Class) error {
	_, err := tx.sql.Exec(sqlSetClass, c.OrderID, c.Class, c.ClassifiedBy, c.Failure, c.Tries, tx.Now())
	return err
}

// Unclassified is a decided order that a model may be asked about.
type Unclassified struct {
	OrderID   string
	Category  string // by the rules
	LineItems JSON
	Tries     int   // before this one
	RowID     int64 // among the orders, for the next question
}

// unclassifiedMost is how many of the newest orders are gone through, so that the first search in a large file is short.
const unclassifiedMost = 10_000

// For the worker that asks a model, from the rowid before which every order has its class.
const sqlUnclassified = `SELECT o.order_id, o.category, o.line_items, coalesce(c.tries, 0), o.rowid
	FROM orders AS o LEFT JOIN classes AS c ON c.order_id = o.order_id
	WHERE o.rowid >= $1 AND o.decided_at >= $2 AND o.line_items <> '[]' AND (c.order_id IS NULL OR c.classified_by = 'rules' AND c.tries < $3)
	ORDER BY o.rowid LIMIT 1`

// Unclassified returns the oldest order that was decided since a time (Unix milliseconds), has lines, and has neither a
// model's label nor so many tries. from is the RowID of the answer before, or 0. Without such an order only the RowID is
// set.
func (tx *Tx) Unclassified(from, since int64, tries int) (o Unclassified, found bool, err error) {
	var last int64
	if _, err := tx.sql.Find(SQLLastOrder, nil, &last); err != nil {
		return o, false, err
	}
	if from > last+1 || from < last-unclassifiedMost { // the first search, or a file that was restored
		from = last - unclassifiedMost
	}
	o, found, err = db.First(tx.sql, sqlUnclassified, []any{from, since, tries}, func(scan func(...any) error, o *Unclassified) error {
		return scan(&o.OrderID, &o.Category, (*[]byte)(&o.LineItems), &o.Tries, &o.RowID)
	})
	if !found {
		o.RowID = last + 1
	}
	return o, found, err
}
