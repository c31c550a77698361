package outbox

import (
	"strconv"

	"comanda/store/db"
)

// The statements of a send take a set of tickets, so that a claim costs one statement for each table.

// isAmong selects the rows whose id is in the list $1.
const isAmong = `id IN (SELECT value FROM json_each($1))`

// readByID runs a statement for a set of tickets. Its first column is the id, and fields has the places of the others.
func readByID[Row any](tx *Tx, text string, tickets []int64, fields func(*Row) []any) (map[int64]Row, error) {
	all := make(map[int64]Row, len(tickets))
	err := tx.sql.Each(tx.db.orders.Fill(text), []any{db.IDList(tickets)}, func(scan func(...any) error) error {
		var id int64
		var row Row
		err := scan(append([]any{&id}, fields(&row)...)...)
		all[id] = row
		return err
	})
	return all, err
}

// only returns the rows of some tickets.
func only[Row any](tickets []int64, all map[int64]Row) map[int64]Row {
	some := make(map[int64]Row, len(tickets))
	for _, id := range tickets {
		some[id] = all[id]
	}
	return some
}

// changeAll runs a statement that must change n rows, and returns ErrIgnored if it does not.
func (tx *Tx) changeAll(n int, text string, args ...any) error {
	tx.sql.Expect(n)
	changed, err := tx.sql.Exec(text, args...)
	if err != nil {
		return err
	}
	if changed != int64(n) {
		return ErrIgnored
	}
	return nil
}

func decimal(n int64) string { return strconv.FormatInt(n, 10) }

func idsOf(tickets []Ticket) []int64 {
	ids := make([]int64, len(tickets))
	for i, t := range tickets {
		ids[i] = t.ID
	}
	return ids
}
