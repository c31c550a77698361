package sales

import (
	"time"

	"comanda/schema/money"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Debtor is a customer who owes something now.
type Debtor struct {
	CustomerID string       `json:"customer_id"`
	Name       string       `json:"name"`
	Currency   string       `json:"currency"`
	Owes       money.Amount `json:"owes"`
	Since      time.Time    `json:"since"`                // of the oldest debt that is open; payments go to the oldest
	OrEarlier  bool         `json:"or_earlier,omitempty"` // that debt was entered by hand on that day
	Days       int64        `json:"days"`
	Old        money.Amount `json:"over_30_days"`
	PaidAt     time.Time    `json:"last_payment,omitzero"` // if there was one since then
}

// oldAfter is the age in days beyond which a debt is old.
const oldAfter = 30

// Debtors lists who owes, the oldest debt first.
func Debtors(tx *outbox.Tx, zone *time.Location) ([]Debtor, error) {
	owing, err := shop.In(tx).Debtors()
	if err != nil {
		return nil, err
	}
	dayOf := func(ms int64) int64 {
		t := time.UnixMilli(ms).In(zone)
		return time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, time.UTC).Unix() / (24 * 60 * 60)
	}
	age := func(ms int64) int64 { return max(0, dayOf(tx.Now())-dayOf(ms)) }
	all := make([]Debtor, len(owing))
	for i, o := range owing {
		d := Debtor{CustomerID: o.CustomerID, Name: o.Name, Currency: o.Currency, Owes: o.Owes, Since: time.UnixMilli(o.Since()).In(zone), Days: age(o.Since()),
			Old: money.Amount{}.Like(o.Owes)}
		d.OrEarlier = len(o.Debts) > 0 && o.Debts[0].Noted
		for _, debt := range o.Debts {
			if age(debt.At) > oldAfter {
				d.Old = d.Old.Add(debt.Amount)
			}
		}
		if o.PaidAt != 0 {
			d.PaidAt = time.UnixMilli(o.PaidAt).In(zone)
		}
		all[i] = d
	}
	return all, nil
}
