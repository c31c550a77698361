package orders

import (
	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/store/outbox"
)

// readLostMoney says what an order's figures lack since a restore. That may be a refund, a chargeback, or a refund's failure.
func readLostMoney(v *page.Visit, tx *outbox.Tx, orderID string) ([]string, error) {
	lost, err := acts.LostMoney(tx, orderID)
	var sentences []string
	for _, d := range lost {
		sentences = append(sentences, page.AsSentence(d.In(v.Lang.Locale())))
	}
	return sentences, err
}
