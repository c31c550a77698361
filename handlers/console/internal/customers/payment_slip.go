package customers

import (
	"cmp"
	"net/http"

	"comanda/handlers/console/internal/page"
	"comanda/store"
)

// paymentSheet is the customer's receipt for a payment on an account.
type paymentSheet struct {
	store.Entry
	Shop      store.Letterhead
	Customer  store.Customer
	TakenBack bool
}

// Paid is the entry's amount without its sign.
func (s paymentSheet) Paid() string { return store.Negated(s.Amount) }

// paymentSlip is GET /credit/slip?id=R-1.
func (c *Pages) paymentSlip(v *page.Visit) error {
	var s paymentSheet
	err := v.View(func(tx *store.Tx) (err error) {
		var found bool
		if s.Entry, found, err = tx.NotedEntry(store.EntryPayment, v.QueryParam("id")); !found || s.CustomerID == store.Forgotten {
			return cmp.Or(err, store.ErrNotFound)
		}
		if _, s.TakenBack, err = tx.PaymentTakenBack(s.Entry); err != nil {
			return err
		}
		if s.Customer, _, err = tx.Customer(s.CustomerID); err == nil {
			s.Shop, err = tx.Letterhead()
		}
		return err
	})
	if err != nil {
		return err
	}
	return v.Show(http.StatusOK, "payment", page.Sheet{Body: s})
}
