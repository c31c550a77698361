package console

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"html/template"
	"net/http"
	"net/url"
	"strings"

	"comanda/handlers/mapping"
	"comanda/handlers/order"
	"comanda/handlers/receipt"
	"comanda/handlers/triage"
	"comanda/store"
)

// mostPageLines is how many articles fit one page. A roll takes them all.
const mostPageLines = 90

// slipSheet is the customer's receipt. The proof receipt is receiptSheet.
type slipSheet struct {
	Shop             store.Letterhead
	OrderID, Number  string // Number has no source in front
	Customer         string // "" for a guest
	Payment          string // the gateway's id of it, or ""
	At, Now          int64
	Lines            []order.Line
	Omitted          int // articles beyond Lines
	Amount, Currency string
	State            string // "held", "closed", "declined", "deposit", "cancelled", "unpaid", or "" for a paid and decided order
	Refunds          []receipt.Refund
	Rest, Balance    string // of an unpaid order: its amount after returns, and the customer's debt; "" if there is none to tell
	Returned, Open   string // sums of Refunds; "" for 0
	Deposit, Beyond  string // as in book.Statement; "" for 0
	Hash             string

	Lang, Tag, Paper string
	Printed          template.HTML // the paper, in its own language
	locale           string        // the customer's, as the shop's system gave it
}

func slipPath(id string) string {
	if id == "." || id == ".." { // see orderPath
		return "/orders/-/slip?" + url.Values{"id": {id}}.Encode()
	}
	return orderPath(id) + "/slip"
}

// Link is the address of this receipt in a language and on a paper.
func (s *slipSheet) Link(lang, paper string) string {
	path, query, _ := strings.Cut(slipPath(s.OrderID), "?")
	return path + "?" + strings.TrimPrefix(query+"&", "&") + url.Values{"lang": {lang}, "paper": {paper}}.Encode()
}

// slip is GET /orders/{id}/slip?lang=es&paper=80.
func (c *Console) slip(v *visit) error {
	s := &slipSheet{OrderID: cmp.Or(v.QueryParam("id"), v.id())}
	if err := v.view(s.read); err != nil {
		return err
	}
	if s.Paper = v.QueryParam("paper"); !isPaper(s.Paper) {
		s.Paper = s.Shop.Paper
	}
	if s.Paper == store.PaperPage && len(s.Lines) > mostPageLines {
		s.Lines, s.Omitted = s.Lines[:mostPageLines], len(s.Lines)-mostPageLines
	}
	usual := cmp.Or(c.shown()[s.Shop.Language], v.lang)
	l := cmp.Or(c.languageNear(v.QueryParam("lang"), usual), c.languageNear(s.locale, usual), usual)
	s.Lang, s.Tag = l.code, l.region.Tag
	var paper strings.Builder
	if err := l.pages["slip"]().ExecuteTemplate(&paper, "paper", s); err != nil {
		return fmt.Errorf("write the customer's receipt: %w", err)
	}
	s.Printed = template.HTML(paper.String()) // its template has escaped it
	return v.show(http.StatusOK, "slip", sheet{Title: l.say("slip.heading") + " " + visible(s.Number), Body: s})
}

// languageNear returns the language of a tag, or nil. Without a known region it has that of usual, if that fits.
func (c *Console) languageNear(tag string, usual *language) *language {
	code, _, hasRegion := strings.Cut(tag, "-")
	switch exact := c.shown()[tag]; {
	case hasRegion && exact != nil:
		return exact
	case code == usual.code:
		return usual
	}
	return c.shown()[code]
}

func (s *slipSheet) read(tx *store.Tx) error {
	story, err := tx.Story(s.OrderID)
	if err != nil {
		return err
	}
	*s = slipSheet{OrderID: s.OrderID, Number: s.OrderID, Now: tx.Now(), Hash: receipt.Of(story).SHA256}
	if s.Shop, err = tx.Letterhead(); err != nil {
		return err
	}
	sale, err := s.readSale(tx, story.Sale)
	o := sale.Order
	switch {
	case err != nil:
	case story.Order != nil:
		o, err = s.readDecided(tx, *story.Order)
	case o == nil:
		err = store.ErrNotFound
	case story.Sale.State == store.SaleHeld:
		s.State = "held"
	default:
		s.State = "closed"
	}
	if err != nil {
		return err
	}
	s.Lines, s.Amount, s.Currency = o.Lines, o.Amount.String(), o.Currency
	if err := s.readMoney(tx, story); err != nil {
		return err
	}
	customer, _, err := tx.Customer(o.CustomerID)
	if !sale.Guest && o.CustomerID != store.Forgotten {
		s.Customer = customer.Label()
	}
	return err
}

// readSale adds the facts from the shop's own system. The sale is empty if there is none.
func (s *slipSheet) readSale(tx *store.Tx, row *store.Sale) (*mapping.Sale, error) {
	if row == nil {
		return &mapping.Sale{}, nil
	}
	s.Number, s.At = strings.TrimPrefix(s.OrderID, row.Source+"/"), *cmp.Or(row.PaidAt, &row.FirstAt)
	s.Payment = *cmp.Or(row.PaymentID, new(string))
	d, err := tx.Delivery(row.DeliveryID)
	if err != nil && !errors.Is(err, store.ErrNotFound) {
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
func (s *slipSheet) readDecided(tx *store.Tx, row store.Order) (*order.Order, error) {
	summary, _, err := tx.Summary(row.OrderID)
	s.At, s.Payment = cmp.Or(s.At, row.DecidedAt), summary.Payment
	if row.Unpaid && (row.Decision == triage.Refund || row.Compensating) {
		s.State = "declined"
	} else if row.Unpaid {
		s.State = "unpaid"
	}
	return triage.Standing(row), err
}
