package outbox

import "strconv"

// The statements of a send take a set of tickets, so that a claim costs one statement for each table.

// isAmong selects the rows whose id is in the list $1.
const isAmong = `id IN (SELECT value FROM json_each($1))`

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

// decimal and bit write values for engine.RowList.
func decimal(n int64) string { return strconv.FormatInt(n, 10) }

func bit(set bool) string {
	if set {
		return "1"
	}
	return "0"
}

func idsOf(tickets []Ticket) []int64 {
	ids := make([]int64, len(tickets))
	for i, t := range tickets {
		ids[i] = t.ID
	}
	return ids
}
