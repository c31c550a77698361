package acts

import (
	"slices"

	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// Found is the newest orders that fit a search.
type Found struct {
	Items   []FoundOrder `json:"items"`
	More    bool         `json:"more"`    // older orders may fit too
	Ignored []string     `json:"ignored"` // words that no order has
}

// FoundOrder is an order, decided or held, as a search lists it.
type FoundOrder struct {
	OrderID string `json:"order_id"`
	shop.OrderName
	CustomerID string `json:"customer_id"`
	Amount     string `json:"amount"`
	Currency   string `json:"currency"`
	At         int64  `json:"at"`
	State      string `json:"state"` // one of views.OrderStates
}

// Find searches orders as the console does. Those that wait for a person's decision come first.
func Find(tx *outbox.Tx, text string, limit int) (Found, error) {
	list, err := views.In(tx).ListOrders(views.OrderFilter{Text: text, Limit: limit})
	rows, cut := slices.Concat(list.Held, list.Rows), len(list.Held)+len(list.Rows) > limit
	f := Found{Items: []FoundOrder{}, More: cut || list.Older > 0 || list.Namesakes, Ignored: append([]string{}, list.Ignored...)}
	for _, o := range rows[:min(len(rows), limit)] {
		if o.CustomerName != o.CustomerID {
			o.Buyer = o.CustomerName
		}
		f.Items = append(f.Items, FoundOrder{o.OrderID, o.OrderName, o.CustomerID, o.Amount, o.Currency, o.DecidedAt, o.State})
	}
	return f, err
}
