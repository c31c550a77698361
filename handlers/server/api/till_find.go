package api

import (
	"cmp"
	"strings"
	"unicode/utf8"

	"github.com/labstack/echo/v4"

	"comanda/handlers/server/problem"
	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/shop"
)

const (
	mostFound       = 20
	mostSearchRunes = 200
	// mostNamedArticles is how many articles with a typed name are searched for in the sales.
	mostNamedArticles = 5
)

// found is the answer of a search at the till.
type found[T any] struct {
	Items []T `json:"items"`
}

// readSearch reads ?q= and some filters.
func readSearch(c echo.Context, filters ...string) (l list, text string, err error) {
	l, err = readList(c, append(filters, "q")...)
	text = strings.TrimSpace(l.values.Get("q"))
	switch {
	case err != nil:
	case l.values.Has("cursor") || l.values.Has("limit"):
		err = problem.BadRequest("this search has one page: narrow it with q")
	default:
		err = checkSearch("q", text)
	}
	return l, text, err
}

func checkSearch(name, text string) error {
	isText := utf8.ValidString(text) && !strings.ContainsRune(text, 0)
	if !isText || utf8.RuneCountInString(text) > mostSearchRunes {
		return problem.BadRequest(name + " must be a text of 200 characters at most: scan or type it again")
	}
	return nil
}

// returnable is a sale of the till or another order, with what can still come back of it.
type returnable struct {
	Sale     string           `json:"sale"`             // as a return names it
	Number   string           `json:"number,omitempty"` // the shop's, of a web order
	AtTill   bool             `json:"at_till"`
	At       int64            `json:"at"`
	Customer string           `json:"customer"` // the name, or ""
	Currency string           `json:"currency"`
	Total    money.Amount     `json:"total"`
	Left     money.Amount     `json:"left"`
	Beyond   *money.Amount    `json:"beyond,omitempty"` // of Left: was paid beyond the new total of a web order
	Lines    []returnableLine `json:"line_items"`
	Unpaid   []unpaidReturn   `json:"unpaid_returns"`

	orderID string // "" if the order has been pruned
}

type returnableLine struct {
	SKU      string        `json:"sku"`
	Name     string        `json:"name"`
	Unit     till.Unit     `json:"unit"`
	Quantity money.Amount  `json:"quantity"`
	Left     money.Amount  `json:"left"`
	Total    *money.Amount `json:"total,omitempty"`
	HasCode  bool          `json:"has_code,omitempty"` // ?code= names this line
}

// unpaidReturn is a return of a web order that lacks money, which the till can pay.
type unpaidReturn struct {
	Key   string       `json:"key"`
	Lacks money.Amount `json:"lacks"`
}

// findTillSales is GET /api/till/sales. Without ?q= it lists the newest sales of the tills, and no other orders.
func (s *Service) findTillSales(c echo.Context) error {
	l, text, err := readSearch(c, "code")
	if err != nil {
		return err
	}
	code := strings.TrimSpace(l.values.Get("code"))
	if err := checkSearch("code", code); err != nil {
		return err
	}
	answer := found[returnable]{[]returnable{}}
	err = s.DB.View(c.Request().Context(), func(tx *outbox.Tx) error {
		hits, err := ordersFor(tx, text)
		if err != nil {
			return err
		}
		sales, err := outbox.Map(tx, hits, func(h hit) (*returnable, error) { return h.read(tx, code) })
		for _, sale := range sales {
			if sale != nil {
				answer.Items = append(answer.Items, *sale)
			}
		}
		return err
	})
	return ok(c, answer, err)
}

func readReturnable(tx *outbox.Tx, orderID string) (r returnable, err error) {
	o, exists, err := shop.In(tx).Order(orderID)
	if err != nil {
		return r, err
	}
	if !exists {
		return r, nil
	}
	r = returnable{orderID: orderID, Sale: orderID, At: o.DecidedAt, Lines: []returnableLine{}, Unpaid: []unpaidReturn{}}
	sale, _, err := journal.In(tx).TillEntry(orderID)
	if err == nil && o.CustomerID != till.WalkIn && o.CustomerID != shop.Forgotten {
		var customer shop.Customer
		customer, err = shop.In(tx).CustomerOf(o)
		r.Customer = customer.Label()
	}
	switch {
	case err != nil:
		return r, err
	case sale.OrderID == orderID:
		err = r.readSale(tx, sale)
	default:
		err = r.readOrder(tx, o)
	}
	return r, err
}

func (r *returnable) readSale(tx *outbox.Tx, sale till.Entry) error {
	r.Sale, r.AtTill, r.At, r.Currency, r.Total, r.Left = sale.Number.String(), true, sale.At, string(sale.Currency), sale.Total, sale.Total
	returns, err := journal.In(tx).TillReturns(sale.OrderID)
	for _, back := range returns {
		r.Left = r.Left.Sub(back.Total)
	}
	for i, left := range sale.Left(returns) {
		l := sale.Lines[i]
		r.Lines = append(r.Lines, returnableLine{SKU: l.SKU, Name: l.Name, Unit: l.Unit, Quantity: l.Quantity, Left: left, Total: &l.Total})
	}
	return err
}

func (r *returnable) readOrder(tx *outbox.Tx, o shop.Order) error {
	names, err := shop.In(tx).OrderNames(o.OrderID)
	r.Number = names[o.OrderID].Number
	if err != nil {
		return err
	}
	its, err := shop.In(tx).Statement(r.Sale)
	if err != nil {
		return err
	}
	r.Currency, r.Total, r.Left = its.Currency, its.Amount, its.Left
	difference := its.OpenDifference()
	if !difference.IsZero() {
		r.Beyond = &difference
	}
	for _, back := range its.Returns {
		if !back.Lacks.IsZero() {
			r.Unpaid = append(r.Unpaid, unpaidReturn{back.Key, back.Lacks})
		}
	}
	var skus []string
	for _, l := range its.Articles {
		skus = append(skus, l.SKU)
	}
	articles, err := shop.ArticlesSold(shop.In(tx), o.OrderID, skus)
	if err != nil {
		return err
	}
	sold, err := soldBySKU(tx, o, its)
	for _, l := range its.Articles {
		a := articles[l.SKU]
		line := returnableLine{SKU: l.SKU, Name: cmp.Or(sold[l.SKU].Name, a.Name, l.SKU), Unit: cmp.Or(a.Unit, till.Piece), Quantity: l.Quantity, Left: l.Left}
		if total, known := sold[l.SKU].Worth(its.Amount.Places()); known {
			line.Total = &total
		}
		r.Lines = append(r.Lines, line)
	}
	return err
}

// soldBySKU has an order's articles with their names and prices, by its shop's newest version.
func soldBySKU(tx *outbox.Tx, o shop.Order, its book.Statement) (map[string]shop.SoldLine, error) {
	sold := map[string]shop.SoldLine{}
	for _, l := range o.SoldLines() {
		sold[l.SKU] = l
	}
	if its.Edition() == 0 {
		return sold, nil
	}
	back, err := shop.In(tx).GivenBackOf(o.OrderID)
	for _, a := range back.Articles {
		l := shop.SoldLine{Name: a.Name, Price: a.Price, Total: a.Total}
		l.SKU, l.Quantity = a.SKU, a.Quantity
		sold[a.SKU] = l
	}
	return sold, err
}
