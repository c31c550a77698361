package customers

import (
	"cmp"
	"net/http"

	"comanda/handlers/console/internal/page"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// paymentSheet is the customer's receipt for a payment on an account.
type paymentSheet struct {
	shop.Entry
	Shop      shop.Letterhead
	Customer  shop.Customer
	TakenBack bool
}

// paymentSlip is GET /credit/slip?id=R-1.
func (c *Pages) paymentSlip(v *page.Visit) error {
	var s paymentSheet
	err := v.View(func(tx *outbox.Tx) (err error) {
		var found bool
		if s.Entry, found, err = shop.In(tx).NotedEntry(shop.EntryPayment, v.QueryParam("id")); !found || s.CustomerID == shop.Forgotten {
			return cmp.Or(err, outbox.ErrNotFound)
		}
		if _, s.TakenBack, err = shop.In(tx).PaymentTakenBack(s.Entry); err != nil {
			return err
		}
		if s.Customer, _, err = shop.In(tx).Customer(s.CustomerID); err == nil {
			s.Shop, err = shop.In(tx).Letterhead()
		}
		return err
	})
	if err != nil {
		return err
	}
	return v.Show(http.StatusOK, "payment", page.Sheet{Body: newPaymentView(v, s)})
}

// paymentView is the printable receipt.
type paymentView struct {
	Shop         shop.Letterhead
	Number       string
	At           int64
	Customer     string
	CustomerHref string
	Order        string // "" unless the payment is for one purchase
	Paid         string
	Balance      string // afterwards
	IsTakenBack  bool
	UndoForm     *undoFormView // nil unless the visitor may take the payment back
}

type undoFormView struct{ CustomerID, PaymentID, Sum string }

func newPaymentView(v *page.Visit, s paymentSheet) paymentView {
	view := paymentView{
		Shop:         s.Shop,
		Number:       s.Reference(),
		At:           s.At,
		Customer:     s.Customer.Label(),
		CustomerHref: page.CustomerPath(s.CustomerID),
		Order:        page.PaperName(s.OrderID),
		Paid:         v.Lang.Amount(shop.Negated(s.Amount), s.Currency),
		Balance:      v.Lang.Owes(s.Balance, s.Currency),
		IsTakenBack:  s.TakenBack,
	}
	if v.MayOperate() && !s.TakenBack {
		view.UndoForm = &undoFormView{CustomerID: s.CustomerID, PaymentID: s.NotedID(), Sum: view.Paid}
	}
	return view
}
