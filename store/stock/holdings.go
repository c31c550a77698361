package stock

import (
	"errors"
	"fmt"
	"strings"

	"comanda/schema/money"
	"comanda/schema/till"
)

// Holding is an article's level, with what gives it a value.
type Holding struct {
	SKU, Department string
	Currency        till.Currency
	Archived        bool
	Level           money.Amount
	Cost, Price     *money.Amount
}

// The fields come as one text, for the reason given at sqlLabels.
const sqlHoldings = `SELECT CAST(archived AS TEXT) || $1 || currency || $1 || stock || $1 || cost || $1 || price || $1 || sku || $1 || department
	FROM articles WHERE stock <> '0' AND untracked = 0 AND ` + isOwnStock

// EachHolding calls add for each article whose stock is kept here and is not 0, in no order.
func (tx *Tx) EachHolding(add func(Holding)) error {
	return tx.sql.Each(sqlHoldings, []any{"\t"}, func(scan func(...any) error) error {
		var text string
		if err := scan(&text); err != nil {
			return err
		}
		var h Holding
		if err := h.read(text); err != nil {
			return fmt.Errorf("read the article %q: %w", h.SKU, err)
		}
		add(h)
		return nil
	})
}

func (h *Holding) read(text string) error {
	var archived, level, cost, price string
	for _, field := range [...]*string{&archived, (*string)(&h.Currency), &level, &cost, &price, &h.SKU} {
		*field, text, _ = strings.Cut(text, "\t")
	}
	h.Department = text
	h.Archived = archived != "0"
	var faults [3]error
	h.Level, faults[0] = money.Parse(level)
	h.Cost, faults[1] = optional(cost)
	h.Price, faults[2] = optional(price)
	return errors.Join(faults[:]...)
}
