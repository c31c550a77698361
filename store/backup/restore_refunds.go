package backup

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"comanda/schema/money"
)

// GapRefund is a refund in a list of a restore.
type GapRefund struct {
	TicketID int64  `json:"ticket_id"` // 0 if the restored file has none
	OrderID  string `json:"order_id"`
	Key      string `json:"key"`
	Amount   string `json:"amount"` // "" if it can't be read
	Currency string `json:"currency"`
	NotMade  bool   `json:"-"` // in the list of waiting refunds: the gateway was asked, and does not know it
}

// GapRefunds is such a list, the oldest first.
type GapRefunds []GapRefund

// Sum is an amount in a currency.
type Sum struct {
	Amount   money.Amount `json:"amount"`
	Currency string       `json:"currency"`
}

// Sums adds the list up, one sum a currency. Unreadable amounts are in none.
func (all GapRefunds) Sums() []Sum {
	by := map[string]money.Amount{}
	for _, r := range all {
		if amount, err := money.Parse(r.Amount); err == nil {
			by[r.Currency] = by[r.Currency].Add(amount)
		}
	}
	sums := []Sum{}
	for _, code := range slices.Sorted(maps.Keys(by)) {
		sums = append(sums, Sum{by[code], code})
	}
	return sums
}

// Total counts the list and adds it up: "2 refunds, 300.00 MXN in all".
func (all GapRefunds) Total() string {
	text := fmt.Sprint(len(all), " refunds")
	if len(all) == 1 {
		text = "1 refund"
	}
	var sums []string
	for _, s := range all.Sums() {
		sums = append(sums, s.Amount.String()+" "+s.Currency)
	}
	if len(sums) == 0 {
		return text
	}
	return text + ", " + strings.Join(sums, " and ") + " in all"
}
