package shop

import "comanda/store/db"

// By sales_unpaid.
const sqlUnpaidSales = `SELECT order_id FROM sales WHERE source = $1 AND paid_at >= $2 AND paid_at < $3 AND instr(sale, '"unpaid":true') > 0`

// CountOwed counts the orders of a source that are dated within a span of Unix milliseconds, and on which the customer
// still owes something.
func (tx *Tx) CountOwed(source string, from, to int64) (n int64, err error) {
	unpaid, err := db.Collect(tx.sql, sqlUnpaidSales, []any{source, from, to}, db.ScanText)
	if err != nil {
		return 0, err
	}
	err = tx.sql.ForAll(len(unpaid), func(i int) error {
		s, err := tx.Statement(unpaid[i])
		if NoBook(err) {
			return nil
		}
		if err != nil {
			return err
		}
		if !s.Owes.IsZero() {
			n++
		}
		return nil
	})
	return n, err
}
