package orders

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"

	"comanda/handlers/console/internal/page"
	tillpages "comanda/handlers/console/internal/till"
	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/order"
	"comanda/handlers/shop/receipt"
	"comanda/handlers/shop/triage"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// mostPageLines is how many articles fit one page. A roll takes them all.
const mostPageLines = 90

// slipSheet is the customer's receipt. The audit trail is receiptView.
type slipSheet struct {
	tillpages.Printout
	OrderID, Number  string // Number is the shop's, or else the id without its source
	Customer         string // "" for a guest without a name
	Payment          string // the gateway's id of it, or ""
	At, Now          int64
	Lines            []shop.SoldLine
	Prices           page.PriceSums
	Articles         page.ArticleNames
	Omitted          int // articles beyond Lines
	Amount, Currency string
	State            string // "held", "closed", "declined", "deposit", "cancelled", "unpaid", "collect", or "" for a paid and decided order
	Refunds          []receipt.Refund
	Rest, Balance    string // of an unpaid order: its amount after returns, and the customer's debt; "" if there is none to tell
	Returned, Open   string // sums of Refunds; "" for 0
	Deposit, Beyond  string // as in book.Statement; "" for 0
	Hash             string

	sale   till.Number // if it was sold at the till, which has its own paper
	locale string      // the customer's, as the shop's system gave it
}

// slip is GET /orders/{id}/slip?lang=es&paper=80.
func (c *Pages) slip(v *page.Visit) error {
	s := &slipSheet{OrderID: cmp.Or(v.QueryParam("id"), v.ID())}
	if err := v.View(s.read); err != nil {
		return err
	}
	if s.sale.N > 0 {
		query := v.QueryParams()
		query.Set("copy", "1")
		return v.Back(page.PaperPath(s.sale) + "?" + query.Encode())
	}
	s.Choose(v, page.SlipPath(s.OrderID), s.locale)
	if s.Paper == shop.PaperPage && len(s.Lines) > mostPageLines {
		s.Lines, s.Omitted = s.Lines[:mostPageLines], len(s.Lines)-mostPageLines
	}
	if err := s.Print("slip", newSlipPaper(s)); err != nil {
		return err
	}
	return v.Show(http.StatusOK, "slip", page.Sheet{Title: s.Words.Say("slip.heading") + " " + page.Visible(s.Number), Body: newSlipView(v, s)})
}

func (s *slipSheet) read(tx *outbox.Tx) error {
	if sale, _, err := journal.In(tx).TillEntry(s.OrderID); err != nil || (sale.Kind == till.Sale && sale.OrderID == s.OrderID) {
		s.sale = sale.Number
		return err
	}
	story, err := views.In(tx).Story(s.OrderID)
	if err != nil {
		return err
	}
	*s = slipSheet{OrderID: s.OrderID, Number: s.OrderID, Now: tx.Now(), Hash: receipt.Of(story).SHA256}
	if s.Shop, err = shop.In(tx).Letterhead(); err != nil {
		return err
	}
	sale, err := s.readSale(tx, story.Sale)
	o := sale.Order
	switch {
	case err != nil:
	case story.Order != nil:
		o, err = s.readDecided(tx, *story.Order)
	case o == nil:
		err = outbox.ErrNotFound
	case story.Sale.State == shop.SaleHeld:
		s.State = "held"
	default:
		s.State = "closed"
	}
	if err != nil {
		return err
	}
	s.Amount, s.Currency = o.Amount.String(), o.Currency
	if err := s.readMoney(tx, story); err != nil {
		return err
	}
	sold := story.Order
	if sold == nil {
		sold = &shop.Order{}
		_ = json.Unmarshal(story.Sale.Sale, sold) // it was read above
	}
	s.Lines, s.Articles = sold.SoldLines(), page.ArticleNamesOf(sold)
	s.Prices = page.SumPrices(s.Lines, story.Sale, s.Amount)
	if err := s.followEdit(tx, story); err != nil {
		return err
	}
	customer, err := shop.In(tx).CustomerOf(*sold)
	if (!sale.Guest || customer.Buyer != "") && o.CustomerID != shop.Forgotten {
		s.Customer = customer.Label()
	}
	return err
}

// followEdit gives the receipt the articles of an order that its shop has edited.
func (s *slipSheet) followEdit(tx *outbox.Tx, story views.Story) error {
	if story.Money == nil || story.Money.Edition() == 0 {
		return nil
	}
	back, err := shop.In(tx).GivenBackOf(s.OrderID)
	if err != nil {
		return err
	}
	s.Lines = slices.DeleteFunc(newestLines(back), func(l shop.SoldLine) bool { return l.Quantity == "0" })
	for _, l := range s.Lines {
		s.Articles[l.SKU] = l.Name
	}
	amount, worth := story.Money.Amount, story.Money.Worth()
	s.Prices = page.SumPrices(s.Lines, story.Sale, worth.String())
	s.Prices.Lowered, s.Prices.Raised = page.UnlessZero(amount.Less(worth)), page.UnlessZero(worth.Less(amount))
	return nil
}

// readSale adds the facts from the shop's own system. The sale is empty if there is none.
func (s *slipSheet) readSale(tx *outbox.Tx, row *shop.Sale) (*mapping.Sale, error) {
	if row == nil {
		return &mapping.Sale{}, nil
	}
	s.Number, s.At = cmp.Or(row.Number, strings.TrimPrefix(s.OrderID, row.Source+"/")), *cmp.Or(row.PaidAt, &row.FirstAt)
	s.Payment = *cmp.Or(row.PaymentID, new(string))
	d, err := shop.In(tx).Delivery(row.DeliveryID)
	if err != nil && !errors.Is(err, outbox.ErrNotFound) {
		return &mapping.Sale{}, err
	}
	var body struct {
		Shopify string                                   `json:"customer_locale"`
		Stripe  struct{ Object struct{ Locale string } } `json:"data"`
	}
	_ = json.Unmarshal(d.Body, &body) // most bodies name no language, and old ones are pruned
	s.locale = cmp.Or(body.Shopify, body.Stripe.Object.Locale)
	if sale, err := mapping.Read(row.Sale); err == nil {
		return sale, nil
	}
	return &mapping.Sale{}, nil
}

// readDecided adds the facts of the decision, and returns the order.
func (s *slipSheet) readDecided(tx *outbox.Tx, row shop.Order) (*order.Order, error) {
	summary, _, err := views.In(tx).Summary(row.OrderID)
	s.At, s.Payment = cmp.Or(s.At, row.DecidedAt), summary.Payment
	if row.Unpaid && (row.Decision == triage.Refund || row.Compensating) {
		s.State = "declined"
	} else if row.Unpaid {
		s.State = "unpaid"
	}
	return triage.Standing(row), err
}
