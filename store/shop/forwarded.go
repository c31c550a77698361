package shop

import (
	"errors"
	"strings"
)

// The errors of an act on an order or a report that belongs to a box and its centre.
var (
	ErrForwarded = errors.New("this id begins with the name of a box, and a centre only records such orders: act at that box")
	ErrReport    = errors.New("comanda makes the tickets for its centre itself: `comanda centre resend` reports all orders again")
)

const sqlIsBox = `SELECT 1 FROM boxes WHERE name = $1`

// RefuseForwarded returns ErrForwarded for an id that belongs to a box. An id without a colon costs no look-up.
func (tx *Tx) RefuseForwarded(orderID string) error {
	name, _, has := strings.Cut(orderID, ":")
	if !has {
		return nil
	}
	isBox, err := tx.sql.Find(sqlIsBox, []any{name}, new(int64))
	if err != nil {
		return err
	}
	if isBox {
		return ErrForwarded
	}
	return nil
}
