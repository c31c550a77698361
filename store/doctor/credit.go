package doctor

import (
	"context"

	"comanda/store/shop"
)

// checkCreditMode names the mode of the credit limits. A database without a limit or a chosen mode gets no line.
func checkCreditMode(ctx context.Context, db *DB) []Check {
	c := Check{Code: "credit_mode", Name: "credit mode", Level: LevelOK}
	var mode string
	var hasLimits bool
	err := db.View(ctx, func(tx *Tx) (err error) {
		if mode, err = tx.shop.BookMode(); err != nil {
			return err
		}
		hasLimits, err = tx.shop.HasCreditLimits()
		return err
	})
	switch {
	case err != nil:
		c.Level, c.Answer = LevelWrong, "can't be read: "+err.Error()
	case mode == shop.ModeOrder:
		c.Answer = mode + ": a limit is for each order alone, whatever the customer owes"
		c.Detail = "to have it cover the whole debt, as at the till, run `comanda credit mode account`"
	case hasLimits:
		c.Answer = mode + ": a limit covers the customer's whole debt"
	default:
		return nil
	}
	return []Check{c}
}
