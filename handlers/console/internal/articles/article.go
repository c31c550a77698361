package articles

import (
	"cmp"
	"crypto/rand"
	"errors"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
	"comanda/store"
)

// articleEdit is the form of a known or a new article, as it is opened or was sent.
type articleEdit struct {
	Form    till.ArticleForm
	Shown   string // see shownForm
	Cost    costField
	ID      string // of a new one's form
	CountID string // of the count in a known one's form
	First   string // the stock of a new one, or of one that has been untracked
	Back    string // where a new one leads, if it was missed at a scan or is the shop's first
	Problem string
}

// articleRecord is what is read for an article's page.
type articleRecord struct {
	article       *till.Article // nil for a new one
	shop          till.Shop
	usualCurrency string // is read for a new one
	keepsStock    bool
	departments   []string
	ids           []till.VendorID // that orders name
	moves         []till.Move     // one more than a page has, if there are older ones
	orders        page.OrderNames // of those
}

// read takes "" for a new article. The movements begin below before, or with 0 at the newest.
func (r *articleRecord) read(tx *store.Tx, sku string, before int64) (err error) {
	if r.keepsStock, err = tx.KeepsStock(); err != nil {
		return err
	}
	if r.departments, err = tx.Departments(); err != nil {
		return err
	}
	if r.shop, err = tx.TillShop(); err != nil {
		return err
	}
	if sku == "" {
		r.usualCurrency, err = page.UsualCurrency(tx)
		return err
	}
	a, known, err := tx.Article(sku)
	if err != nil {
		return err
	}
	if !known {
		return store.ErrNotFound
	}
	r.article = &a
	if r.ids, err = idsInOrders(tx, a.SKU); err != nil {
		return err
	}
	if r.moves, err = tx.StockMoves(a.SKU, before, articlesOnAPage+1); err != nil {
		return err
	}
	r.orders, err = page.NameOrders(tx, r.moves, func(m till.Move) string { return m.OrderID })
	return err
}

// article is GET /article?sku=. Without a code it adds an article, whose name or barcode may be in ?q=.
func (c *Pages) article(v *page.Visit) error {
	if err := plainQuery(v); err != nil {
		return err
	}
	s := articleEdit{ID: rand.Text(), CountID: rand.Text(), Back: v.QueryParam("back")}
	if text := v.QueryParam("q"); text != "" && strings.Trim(text, "0123456789") == "" {
		s.Form.Barcodes = []string{text}
	} else {
		s.Form.Name = text
	}
	return c.showArticle(v, v.QueryParam("sku"), s)
}

// showArticle keeps the form as it was sent if that has a Problem.
func (c *Pages) showArticle(v *page.Visit, sku string, s articleEdit) error {
	before, _ := strconv.ParseInt(v.QueryParam("before"), 10, 64) // 0 begins with the newest
	var r articleRecord
	if err := v.View(func(tx *store.Tx) error { return r.read(tx, sku, before) }); err != nil {
		return err
	}
	status := http.StatusOK
	s.Form.Currency = cmp.Or(s.Form.Currency, till.Currency(r.usualCurrency))
	if s.Problem != "" {
		status = http.StatusUnprocessableEntity
	} else if r.article != nil {
		s.Form = r.article.Form()
		s.Shown = shownForm(*r.article, r.shop)
	}
	s.Cost.show(r.shop, r.article, s.Problem != "")
	view := viewArticle(v, r, s)
	return v.Show(status, "article", page.Sheet{Title: view.Title, Path: page.ArticlePath(sku), Body: view})
}

func idsInOrders(tx *store.Tx, sku string) (ids []till.VendorID, err error) {
	all, err := tx.ArticleIDs(sku)
	for _, id := range all {
		if !id.IsHandle() && !slices.Contains(ids, id.VendorID) {
			ids = append(ids, id.VendorID)
		}
	}
	return ids, err
}

// saveArticle is POST /article. A new article's form has an id, and a known one's has none.
func (c *Pages) saveArticle(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	s := articleEdit{Form: readArticleForm(f), Shown: f.Get("shown"), Cost: readCostField(f), ID: f.Get("id"), CountID: f.Get("count"),
		First: strings.TrimSpace(f.Get("stock")), Back: f.Get("back")}
	var a till.Article
	who, sku := v.Who(), s.Form.SKU
	if s.ID != "" {
		sku = ""
	}
	err = c.DB.AtTill(v.Request().Context(), func(tx *store.Tx) (err error) {
		if s.ID != "" {
			a, err = s.add(tx, who)
		} else {
			a, err = s.change(tx, who)
		}
		if err != nil {
			return err
		}
		return s.Cost.remember(tx, who)
	})
	if late, is := errors.AsType[lateRefusal](err); is {
		err = late.refusal
	}
	s.Problem, _ = articleRefusal(v.Lang, err)
	if errors.Is(err, errCostsUnsaid) {
		s.Problem = v.Lang.Say("article.costs_unsaid")
	}
	if s.Problem != "" {
		s.Form.Archived = f.Get("archived") != ""
		return c.showArticle(v, strings.ToValidUTF8(strings.ReplaceAll(sku, "\x00", ""), ""), s)
	} else if err != nil {
		return err
	}
	next, word := page.ArticlePath(a.SKU), "article.saved"
	if strings.HasPrefix(s.Back, StockPath+"?") {
		next = s.Back + "&" + string(page.QueryWith("sku", a.SKU))
	} else if strings.HasPrefix(s.Back, UnmatchedPath+"?") {
		next = s.Back + "&" + string(page.QueryWith("q", a.SKU))
	} else if s.Back == page.TillPath {
		next, word = page.TillPath, "step.articles_done"
	}
	if a.Archived {
		word = "article.archived"
	}
	text := v.Lang.Say(word, "Name", page.Visible(a.Name))
	if a.SellsAtLoss() && next != page.ArticlePath(a.SKU) { // its own page says so anyway
		text += " " + v.Lang.Say("article.at_loss")
	}
	return v.Done(next, text)
}

func readArticleForm(f url.Values) till.ArticleForm {
	typed := func(name string) till.Typed { return till.Typed(strings.TrimSpace(f.Get(name))) }
	a := till.ArticleForm{SKU: f.Get("sku"), Name: f.Get("name"), Unit: till.Unit(f.Get("unit")), Price: till.Typed(strings.Trim(f.Get("price"), page.MoneySigns)), Currency: till.Currency(typed("currency")),
		TaxRate: typed("tax"), Minimum: typed("minimum"), Archived: f.Get("do") == "archive" || (f.Get("archived") != "" && f.Get("do") != "restore")}
	a.Department, a.Untracked, a.FirstTaxRate = f.Get("department"), f.Has("untracked"), typed("first-tax")
	if f.Has("cost") { // the page of an older release has none of these fields
		a.Clears = till.ClearsAll()
	}
	a.ForgetCodes = f["forget-code"]
	if code := strings.TrimSpace(f.Get("new-sku")); code != strings.TrimSpace(a.SKU) { // an old form must not undo a renaming
		a.NewSKU = code
	}
	for line := range strings.Lines(f.Get("barcodes")) {
		if line = strings.TrimSpace(line); line != "" {
			a.Barcodes = append(a.Barcodes, line)
		}
	}
	return a
}

// add puts a new article with its first count. It replaces none, and a repeat of its form changes nothing.
func (s articleEdit) add(tx *store.Tx, who string) (till.Article, error) {
	f := s.Form
	if f.SKU = strings.TrimSpace(f.SKU); f.SKU == "" && len(f.Barcodes) > 0 {
		f.SKU = f.Barcodes[0]
	}
	f.SKU = cmp.Or(f.SKU, "A-"+s.ID[:min(len(s.ID), 8)])
	a, err := f.Article("")
	if err != nil {
		return a, err
	}
	if a.Cost, err = s.Cost.net(a, nil); err != nil {
		return a, err
	}
	f.Cost = a.Form().Cost
	was, taken, err := tx.Article(a.SKU)
	switch {
	case err != nil:
		return a, err
	case taken && !isRepeat(was, a):
		return a, till.Refuse(till.CodeTaken, was.Name, a.SKU, "%q is the code of %q already", a.SKU, was.Name)
	case taken:
		return was, nil
	}
	return s.putCounted(tx, f, s.ID, who)
}

// isRepeat reports whether a new article is one that its form has added before. The store may have respelt its department.
func isRepeat(was, a till.Article) bool {
	if store.Fold(a.Department) == store.Fold(was.Department) {
		a.Department = was.Department
	}
	return reflect.DeepEqual(was.Form(), a.Form())
}

// change saves the form of a known article.
func (s articleEdit) change(tx *store.Tx, who string) (till.Article, error) {
	was, _, err := tx.Article(s.Form.SKU)
	if err != nil {
		return was, err
	}
	s.keepUntouched(was)
	f := s.Form
	a, err := f.Over(was)
	if err != nil {
		return a, err
	}
	if a.Cost, err = s.Cost.net(a, &was); err != nil {
		return a, err
	}
	f.Cost = a.Form().Cost
	return s.putCounted(tx, f, s.CountID, who)
}

// lateRefusal hides a refusal that came after a write. AtTill would keep that write, and the article be saved by half.
type lateRefusal struct{ refusal *till.Refusal }

func (l lateRefusal) Error() string { return l.refusal.Why }

// putCounted saves a form, and then the stock that was typed in it, if that is kept here.
func (s articleEdit) putCounted(tx *store.Tx, f till.ArticleForm, id, who string) (till.Article, error) {
	count := till.StockAct{ID: id, Kind: till.Counted, Quantity: till.Typed(s.First)}
	a, _, err := tx.PutArticle(f, who)
	if err != nil {
		return a, err
	}
	if s.First == "" || a.Stock == nil {
		return a, nil
	}
	_, _, err = tx.MoveStock(a.SKU, count, who)
	if refusal, is := errors.AsType[*till.Refusal](err); is {
		return a, lateRefusal{refusal}
	}
	return a, err
}
