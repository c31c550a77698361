package api

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/labstack/echo/v4"

	"comanda/handlers/server/problem"
	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/stock"
	"comanda/store/views"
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
	case !utf8.ValidString(text) || strings.ContainsRune(text, 0) || utf8.RuneCountInString(text) > mostSearchRunes:
		err = problem.BadRequest("q must be a text of 200 characters at most: scan or type it again")
	}
	return l, text, err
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
}

type returnableLine struct {
	SKU      string        `json:"sku"`
	Name     string        `json:"name"`
	Unit     till.Unit     `json:"unit"`
	Quantity money.Amount  `json:"quantity"`
	Left     money.Amount  `json:"left"`
	Total    *money.Amount `json:"total,omitempty"`
}

// unpaidReturn is a return of a web order that lacks money, which the till can pay.
type unpaidReturn struct {
	Key   string       `json:"key"`
	Lacks money.Amount `json:"lacks"`
}

// findTillSales is GET /api/till/sales. Without ?q= it lists the newest sales of the tills, and no other orders.
func (s *Service) findTillSales(c echo.Context) error {
	_, text, err := readSearch(c)
	if err != nil {
		return err
	}
	answer := found[returnable]{[]returnable{}}
	err = s.DB.View(c.Request().Context(), func(tx *outbox.Tx) error {
		ids, err := ordersFor(tx, text)
		if err == nil {
			answer.Items, err = outbox.Map(tx, ids, func(id string) (returnable, error) { return readReturnable(tx, id) })
		}
		return err
	})
	return ok(c, answer, err)
}

// ordersFor returns the order that a paper's number names, or else those that a text finds, newest first.
func ordersFor(tx *outbox.Tx, text string) (ids []string, err error) {
	if text == "" {
		sales, err := journal.In(tx).TillEntries(journal.JournalFilter{Kind: till.Sale, Limit: mostFound})
		for _, e := range sales {
			ids = append(ids, e.OrderID)
		}
		return ids, err
	}
	if e, _, err := journal.In(tx).TillEntry(text); err != nil || e.OrderID != "" {
		return []string{e.OrderID}, err
	}
	var searches []string
	var exact shop.Order
	var isID bool
	err = tx.Together(
		func() (err error) { searches, err = searchesFor(tx, text); return err },
		func() (err error) { exact, isID, err = shop.In(tx).Order(text); return err })
	if err != nil {
		return nil, err
	}
	pages, err := outbox.Map(tx, searches, func(text string) (views.OrderList, error) {
		return views.In(tx).ListOrders(views.OrderFilter{Text: text, Limit: mostFound})
	})
	var rows []views.OrderRow
	for _, page := range pages {
		if len(page.Ignored) == 0 {
			rows = append(rows, page.Rows...)
		}
	}
	slices.SortStableFunc(rows, func(a, b views.OrderRow) int { return cmp.Compare(b.DecidedAt, a.DecidedAt) })
	if isID {
		ids = append(ids, exact.OrderID)
	}
	for _, row := range rows {
		if len(ids) < mostFound && !slices.Contains(ids, row.OrderID) {
			ids = append(ids, row.OrderID)
		}
	}
	return ids, err
}

// searchesFor is a text with the codes of the articles that it may mean. The index of orders knows no barcode and no name.
func searchesFor(tx *outbox.Tx, text string) ([]string, error) {
	articles, err := stock.In(tx).ArticlesCoded(text)
	if err == nil && len(articles) == 0 && strings.ContainsFunc(text, unicode.IsLetter) {
		articles, err = stock.In(tx).Articles(stock.ArticleFilter{Words: text, Limit: mostNamedArticles})
	}
	searches := []string{text}
	for _, a := range articles {
		searches = append(searches, a.SKU)
		searches = append(searches, a.FormerCodes...)
	}
	return searches, err
}

func readReturnable(tx *outbox.Tx, orderID string) (r returnable, err error) {
	o, _, err := shop.In(tx).Order(orderID)
	if err != nil {
		return r, err
	}
	r = returnable{Sale: orderID, At: o.DecidedAt, Lines: []returnableLine{}, Unpaid: []unpaidReturn{}}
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
		r.Lines = append(r.Lines, returnableLine{l.SKU, l.Name, l.Unit, l.Quantity, left, &l.Total})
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
	articles, err := stock.In(tx).ArticlesWith(skus)
	if err != nil {
		return err
	}
	sold, err := soldBySKU(tx, o, its)
	for _, l := range its.Articles {
		a := articles[l.SKU]
		line := returnableLine{l.SKU, cmp.Or(sold[l.SKU].Name, a.Name, l.SKU), cmp.Or(a.Unit, till.Piece), l.Quantity, l.Left, nil}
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
