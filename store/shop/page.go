package shop

import "comanda/store/db"

// PageBytes ends a page of rows that may be large, however many were asked for.
const PageBytes = 2 << 20

// sized is a row that holds a sender's text, and knows about how many bytes.
type sized interface{ size() int }

func (o Order) size() int { return len(o.LineItems) }

func (d Delivery) size() int { return len(d.Headers) + len(d.Body) + len(d.Asked) }

// pageFull needs two rows, so that Page leaves one.
func pageFull(rows, bytes int) bool { return rows > 1 && bytes >= PageBytes }

// collectPage is collect, ending with the row that fills the page.
func collectPage[T sized](tx *Tx, text string, args []any, row func(scan func(...any) error, into *T) error) ([]T, error) {
	all, bytes := []T{}, 0
	err := tx.sql.Each(text, args, func(scan func(...any) error) error {
		var one T
		if err := row(scan, &one); err != nil {
			return err
		}
		all = append(all, one)
		bytes += one.size()
		if pageFull(len(all), bytes) {
			return db.ErrEnough
		}
		return nil
	})
	return all, err
}

// Page takes the rows of a list that was asked for limit+1, and returns those to show and whether more follow. A page of
// large rows is shorter than limit.
func Page[T any](rows []T, limit int) (page []T, more bool) {
	bytes := 0
	for _, row := range rows {
		if s, ok := any(row).(sized); ok {
			bytes += s.size()
		}
	}
	if len(rows) > limit || pageFull(len(rows), bytes) {
		return rows[:min(limit, len(rows)-1)], true
	}
	return rows, false
}
