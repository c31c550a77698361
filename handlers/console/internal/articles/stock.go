package articles

import (
	"cmp"
	"crypto/rand"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// StockPath is the page of a delivery, a count or a loss.
const StockPath = "/articles/stock"

// stockForm is a delivery, a count or a loss as far as it is entered. Its page asks in turn for an article and for its quantity.
type stockForm struct {
	Kind  till.MoveKind
	Since int64  // the mark at which the person began; 0 for one article, whose own page then follows
	Note  string // stays from one article to the next

	Text    string         // was scanned or typed
	Found   []till.Article // if that was no code
	Article *till.Article

	ID       string
	Mark     int64 // at which the article was chosen, and so its count began
	Quantity till.Typed
	Problem  string
	Delivery deliveryForm
	Recount  recountForm

	ExcessSeen till.Typed // the loss of which the person has been told that it is above the stock

	Done  []till.Move // since Since, newest first
	Named map[string]till.Article
	Costs deliveryCosts // of Done, in a delivery
}

func readStockForm(f url.Values) (stockForm, error) {
	s := stockForm{Kind: till.MoveKind(f.Get("kind")), Note: f.Get("note"), Text: strings.TrimSpace(f.Get("q")), ID: f.Get("id"), Quantity: till.Typed(strings.TrimSpace(f.Get("quantity")))}
	s.Delivery = readDeliveryForm(f)
	s.Recount = readRecountForm(f)
	s.ExcessSeen = till.Typed(f.Get("excess"))
	s.Since, _ = strconv.ParseInt(f.Get("since"), 10, 64)
	s.Mark, _ = strconv.ParseInt(f.Get("mark"), 10, 64)
	if s.Kind != till.Received && s.Kind != till.Counted && s.Kind != till.Lost {
		return s, page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	return s, nil
}

// Path is the address at which the next article is scanned.
func (s stockForm) Path() string {
	return StockPath + "?" + string(page.QueryWith("kind", s.Kind, "since", s.Since, "note", s.Note))
}

// PathOf is the address at which an article's quantity is asked for.
func (s stockForm) PathOf(sku string) string {
	return s.Path() + "&" + string(page.QueryWith("sku", sku))
}

// stockPage is GET /articles/stock?kind=, with a scan in ?q= or an article in ?sku=.
func (c *Pages) stockPage(v *page.Visit) error {
	s, err := readStockForm(v.QueryParams())
	if err := cmp.Or(err, plainQuery(v)); err != nil {
		return err
	}
	s.ID = ""
	return c.showStock(v, v.QueryParam("sku"), s)
}

// showStock gives a form without an ID a new one, and a new mark.
func (c *Pages) showStock(v *page.Visit, sku string, s stockForm) error {
	err := v.View(func(tx *outbox.Tx) error {
		if keeps, err := stock.In(tx).KeepsStock(); err != nil || !keeps {
			return cmp.Or[error](err, page.Refusal{Status: http.StatusConflict, Word: "articles.warehouse"})
		}
		mark, err := stock.In(tx).StockMark()
		if s.ID == "" {
			s.ID, s.Mark = rand.Text(), mark
		}
		if sku == "" {
			s.Since = cmp.Or(s.Since, mark)
		}
		if err := cmp.Or(err, s.choose(tx, sku)); err != nil {
			return err
		}
		if s.Kind == till.Received && s.Article != nil {
			if err := s.Delivery.show(tx, *s.Article); err != nil {
				return err
			}
		}
		if s.Kind == till.Counted && s.Article != nil {
			if err := s.Recount.read(tx, s.Article.SKU, s.Since); err != nil {
				return err
			}
		}
		if s.Since == 0 {
			return nil
		}
		return s.readDone(tx, v)
	})
	if err != nil {
		return err
	}
	status := http.StatusOK
	if s.Problem != "" {
		status = http.StatusUnprocessableEntity
	}
	view := s.view(v.Lang)
	return v.Show(status, "articles_stock", page.Sheet{Title: view.Title, Path: s.Path(), Body: view})
}

// mostLines is beyond any supplier's paper.
const mostLines = 5000

// readDone reads what has been entered since the person began. A delivery has all its lines, for its total, and none that
// another person receives meanwhile.
func (s *stockForm) readDone(tx *outbox.Tx, v *page.Visit) error {
	limit := articlesOnAPage
	if s.Kind == till.Received {
		limit = mostLines
	}
	moves, err := stock.In(tx).StockMovesByHand(s.Kind, s.Since, limit)
	if err != nil {
		return err
	}
	s.Done = foldMoves(moves)
	if s.Kind == till.Received {
		you := v.Lang.Who(v.Who())
		s.Done = slices.DeleteFunc(s.Done, func(m till.Move) bool { return v.Lang.Who(m.Who) != you })
	}
	if len(s.Done) == 0 {
		return nil
	}
	var skus []string
	for _, m := range s.Done {
		skus = append(skus, m.SKU)
	}
	s.Named, err = stock.In(tx).ArticlesWith(skus)
	if err != nil {
		return err
	}
	if s.Kind != till.Received {
		return nil
	}
	return s.Costs.read(tx, s.Done)
}

// choose finds the article by its code, or else by the text.
func (s *stockForm) choose(tx *outbox.Tx, sku string) (err error) {
	if sku != "" {
		a, known, err := stock.In(tx).Article(sku)
		s.Article = &a
		if !known {
			return cmp.Or(err, outbox.ErrNotFound)
		}
	} else if s.Text != "" {
		if s.Found, _, err = findArticles(tx, stock.ArticleFilter{Words: s.Text, Limit: articlesOnAPage}); len(s.Found) == 1 {
			s.Article = &s.Found[0]
		}
	}
	return err
}

// moveStock is POST /articles/stock.
func (c *Pages) moveStock(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	s, err := readStockForm(f)
	lacksEarlierCount := s.Kind == till.Counted && !f.Has("earlier")
	isIncomplete := !f.Has("mark") || s.ID == "" || lacksEarlierCount
	if err != nil || isIncomplete {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	var m till.Move
	var a till.Article
	sku, who := strings.ToValidUTF8(strings.ReplaceAll(f.Get("sku"), "\x00", ""), ""), v.Who()
	var objected objection
	err = c.DB.AtTill(v.Request().Context(), func(tx *outbox.Tx) (err error) {
		m, a, objected, err = s.book(tx, v.Lang, sku, who)
		return err
	})
	var code till.Code
	s.Problem, code = articleRefusal(v.Lang, err)
	switch code {
	case "":
		s.Problem, s.Delivery.LossSeen = objected.sentence, objected.loss
	case till.IDReused:
		s.ID, s.Problem = "", v.Lang.Say("stock.sent_before")
		if !s.Delivery.isEmpty() {
			s.Problem = v.Lang.Say("receive.sent_before")
		}
	case till.CountedSince:
		s.ID, s.Quantity = "", ""
	case till.Scanned:
		s.clearScan(err)
	}
	if errors.Is(err, errAboveStock) {
		inStock := a.Stock.Sub(m.Change).Short()
		s.Problem = v.Lang.Say("stock.above_stock", "Quantity", v.Lang.Shelf(m.Quantity, a.Unit), "Stock", v.Lang.Shelf(inStock, a.Unit))
		s.ExcessSeen = s.Quantity
	}
	if s.Problem != "" {
		return c.showStock(v, sku, s)
	}
	if err != nil {
		return err
	}
	if a.Stock == nil { // a repeat, and the article's stock is no longer kept here
		return v.Done(page.ArticlePath(sku), v.Lang.Say("stock.repeat"))
	}
	next := s.Path()
	if s.Since == 0 {
		next = page.ArticlePath(sku)
	}
	word := "stock.done." + string(s.Kind)
	if m.AddsTo != 0 {
		word = "recount.added"
	}
	text := v.Lang.Say(word, "Name", page.Visible(a.Name), "Quantity", v.Lang.Shelf(m.Quantity, a.Unit), "Stock", v.Lang.Shelf(*a.Stock, a.Unit))
	return v.Tell(next, &page.Flash{Text: text, Notes: s.Delivery.result(v.Lang, a)})
}

// errAboveStock rolls a loss back until the person has confirmed it. More than the shelf holds is mostly a typing error.
var errAboveStock = errors.New("the loss is above the stock")

// readNumbers returns the form with its numbers in the API's format.
func (s stockForm) readNumbers(l *page.Language, a till.Article) (read stockForm, err error) {
	read = s
	read.Quantity, err = l.ReadQuantity(string(s.Quantity), a.Unit)
	if err != nil {
		return read, err
	}
	read.Delivery.Cost.Typed, err = l.ReadAmount(string(s.Delivery.Cost.Typed), string(a.Currency))
	if err != nil {
		return read, err
	}
	read.Delivery.Price, err = l.ReadAmount(string(s.Delivery.Price), string(a.Currency))
	return read, err
}

// book returns the movement and its article afterwards, unless there is an objection.
func (s stockForm) book(tx *outbox.Tx, l *page.Language, sku, who string) (m till.Move, a till.Article, objected objection, err error) {
	a, known, err := stock.In(tx).Article(sku)
	if err != nil {
		return m, a, objected, err
	}
	read, err := s.readNumbers(l, a)
	if err != nil {
		return m, a, objected, err
	}
	act := till.StockAction{ID: s.ID, Kind: s.Kind, Quantity: read.Quantity, Mark: &s.Mark, Note: s.Note}
	s.Recount.addTo(&act)
	if known { // MoveStock refuses any other
		objected, err = read.Delivery.addTo(&act, l, a)
	}
	if err != nil {
		return m, a, objected, err
	}
	if objected.sentence != "" {
		return m, a, objected, nil
	}
	m, added, err := stock.In(tx).MoveStock(sku, act, who)
	if err != nil {
		return m, a, objected, err
	}
	if !added {
		return m, a, objected, nil
	}
	if err := s.Delivery.Cost.remember(tx, who); err != nil {
		return m, a, objected, err
	}
	a, _, err = stock.In(tx).Article(sku)
	if err != nil {
		return m, a, objected, err
	}
	isAboveStock := s.Kind == till.Lost && a.Stock.Sign() < 0
	if isAboveStock && s.Quantity != s.ExcessSeen {
		return m, a, objected, errAboveStock
	}
	return m, a, objected, nil
}

// clearScan empties the field into which a scanner has typed.
func (s *stockForm) clearScan(err error) {
	var scanned *till.Refusal
	if !errors.As(err, &scanned) {
		return
	}
	for _, field := range []*till.Typed{&s.Quantity, &s.Delivery.Cost.Typed, &s.Delivery.Price} {
		if string(*field) == scanned.Name {
			*field = ""
		}
	}
}
