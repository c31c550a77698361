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
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/stock"
)

// articleEdit is the form of a known or a new article, as it is opened or was sent.
type articleEdit struct {
	SKU, NewSKU string
	ForgetCodes []string
	Values      formValues
	Shown       formValues // what a known one's form had when it was opened, with numbers in the API's format
	Cost        costField  // its text is among the Values

	ID      string // of a new one's form
	CountID string // of the count in a known one's form
	First   string // the stock of a new one, or of one that has been untracked
	Back    string // where a new one leads, if it was missed at a scan or is the shop's first
	Problem string

	NameSeen string // the name of which the person has been told that another article has it
}

// readArticleEdit refuses the form of a known article unless it says what it has shown.
func readArticleEdit(f url.Values) (articleEdit, error) {
	s := articleEdit{
		SKU:         f.Get("sku"),
		ForgetCodes: f["forget-code"],
		Values:      readValues(f),
		Cost:        readCostField(f),
		ID:          f.Get("id"),
		CountID:     f.Get("count"),
		First:       strings.TrimSpace(f.Get("stock")),
		Back:        f.Get("back"),
		NameSeen:    f.Get("namesake"),
	}
	if s.ID == "" {
		var ok bool
		if s.Shown, ok = readCarried(f.Get("shown")); !ok {
			return s, page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
		}
	}
	if code := strings.TrimSpace(f.Get("new-sku")); code != strings.TrimSpace(s.SKU) { // a form that stayed open must not undo a renaming
		s.NewSKU = code
	}
	return s, nil
}

// readNumbers returns the form with its numbers in the API's format, as add and change take it.
func (s articleEdit) readNumbers(l *page.Language) (articleEdit, error) {
	first, err := l.ReadQuantity(s.First, till.Unit(s.Values[till.FieldUnit]))
	if err != nil {
		return s, err
	}
	s.First = string(first)
	s.Values, err = s.Values.readNumbers(l)
	return s, err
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
	costs         []stock.ArticleCost
	olderCosts    int64 // where their next page begins, or 0
}

// read takes "" for a new article. The movements begin below before and the costs below costsBefore, or with 0 at the newest.
func (r *articleRecord) read(tx *outbox.Tx, sku string, before, costsBefore int64) (err error) {
	if r.keepsStock, err = stock.In(tx).KeepsStock(); err != nil {
		return err
	}
	if r.departments, err = stock.In(tx).Departments(); err != nil {
		return err
	}
	if r.shop, err = journal.In(tx).TillShop(); err != nil {
		return err
	}
	if sku == "" {
		r.usualCurrency, err = page.UsualCurrency(tx)
		return err
	}
	a, known, err := stock.In(tx).Article(sku)
	if err != nil {
		return err
	}
	if !known {
		return outbox.ErrNotFound
	}
	r.article = &a
	if r.ids, err = idsInOrders(tx, a.SKU); err != nil {
		return err
	}
	if r.moves, err = stock.In(tx).StockMoves(a.SKU, before, articlesOnAPage+1); err != nil {
		return err
	}
	r.costs, r.olderCosts, err = stock.In(tx).ArticleCosts(a.SKU, costsBefore, costsOnAPage)
	if err != nil {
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
	s := articleEdit{Values: formValues{}, ID: rand.Text(), CountID: rand.Text(), Back: v.QueryParam("back")}
	if text := v.QueryParam("q"); text != "" && strings.Trim(text, "0123456789") == "" {
		s.Values[till.FieldBarcodes] = text
	} else {
		s.Values[till.FieldName] = text
	}
	return c.showArticle(v, v.QueryParam("sku"), s)
}

// showArticle keeps the form as it was sent if that has a Problem.
func (c *Pages) showArticle(v *page.Visit, sku string, s articleEdit) error {
	before, _ := strconv.ParseInt(v.QueryParam("before"), 10, 64) // 0 begins with the newest
	costsBefore, _ := strconv.ParseInt(v.QueryParam("costs"), 10, 64)
	var r articleRecord
	if err := v.View(func(tx *outbox.Tx) error { return r.read(tx, sku, before, costsBefore) }); err != nil {
		return err
	}
	status := http.StatusOK
	if s.Problem != "" {
		status = http.StatusUnprocessableEntity
	}
	if r.article == nil {
		s.Values[till.FieldCurrency] = cmp.Or(s.Values[till.FieldCurrency], r.usualCurrency)
	} else if s.Problem == "" {
		s.Shown = valuesOf(*r.article, r.shop.CostsWithTax)
		s.Values = s.Shown.inRegion(v.Lang)
	}
	s.Cost.show(r.shop, r.article, s.Problem != "")
	view := viewArticle(v, r, s)
	return v.Show(status, "article", page.Sheet{Title: view.Title, Path: page.ArticlePath(sku), Body: view})
}

func idsInOrders(tx *outbox.Tx, sku string) (ids []till.VendorID, err error) {
	all, err := stock.In(tx).ArticleIDs(sku)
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
	s, err := readArticleEdit(f)
	if err != nil {
		return err
	}
	var a till.Article
	var replaced formValues
	who, sku := v.Who(), s.SKU
	if s.ID != "" {
		sku = ""
	}
	err = c.DB.AtTill(v.Request().Context(), func(tx *outbox.Tx) (err error) {
		read, err := s.readNumbers(v.Lang)
		if err != nil {
			return err
		}
		if s.ID != "" {
			a, err = read.add(tx, who)
		} else {
			a, replaced, err = read.change(tx, who)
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
	if other, is := errors.AsType[namesakeError](err); is {
		s.Problem = v.Lang.Say("article.namesake", "Code", other.SKU, "Name", other.Name)
		s.NameSeen = s.Values[till.FieldName]
	}
	if s.Problem != "" {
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
	return v.Tell(next, &page.Flash{Text: text, Warn: len(replaced) > 0, Notes: s.tellReplaced(v.Lang, replaced)})
}

// tellReplaced has a sentence for each of the replacedEdits.
func (s articleEdit) tellReplaced(l *page.Language, replaced formValues) (notes []string) {
	for _, f := range articleFields {
		if value, isReplaced := replaced[f.Name]; isReplaced {
			label := fieldLabel(l, f.Name)
			if f.Name == till.FieldCost && s.Cost.Shops == costsWithTax {
				label = l.Say("article.field.cost_with_tax")
			}
			value = page.Visible(valueText(l, f.Kind, value))
			notes = append(notes, l.Say("article.replaced", "Field", label, "Value", value))
		}
	}
	return notes
}

// add puts a new article with its first count. It replaces none, and a repeat of its form changes nothing.
func (s articleEdit) add(tx *outbox.Tx, who string) (till.Article, error) {
	firstBarcode, _, _ := strings.Cut(s.Values[till.FieldBarcodes], "\n")
	sku := cmp.Or(strings.TrimSpace(s.SKU), firstBarcode, "A-"+s.ID[:min(len(s.ID), 8)])
	patch := s.Values.patch(nil)
	patch.CostsWithTax = s.Cost.Way == costsWithTax
	a, err := patch.New(sku, "")
	if err != nil {
		return a, err
	}
	if s.Cost.Way == "" && a.Cost != nil && isTaxed(a) {
		return a, errCostsUnsaid
	}
	was, taken, err := stock.In(tx).Article(a.SKU)
	switch {
	case err != nil:
		return a, err
	case taken && !isRepeat(was, a):
		return a, till.Refuse(till.CodeTaken, was.Name, a.SKU, "%q is the code of %q already", a.SKU, was.Name)
	case taken:
		return was, nil
	}
	if err := s.checkName(tx, a.Name, a.SKU); err != nil {
		return a, err
	}
	return s.putCounted(tx, sku, patch, s.ID, who)
}

// namesakeError has the article whose name a form would give to a second one.
type namesakeError struct{ till.Article }

func (e namesakeError) Error() string { return "the article " + e.SKU + " has this name already" }

// checkName returns a namesakeError until the person has confirmed the name. A cashier could not tell the two apart.
func (s articleEdit) checkName(tx *outbox.Tx, name, sku string) error {
	if shop.Fold(name) == shop.Fold(s.NameSeen) {
		return nil
	}
	other, found, err := stock.Namesake(stock.In(tx), name, sku)
	if err != nil {
		return err
	}
	if found {
		return namesakeError{other}
	}
	return nil
}

// isRepeat reports whether a new article is one that its form has added before. The store may have respelt its department.
func isRepeat(was, a till.Article) bool {
	if shop.Fold(a.Department) == shop.Fold(was.Department) {
		a.Department = was.Department
	}
	return !slices.ContainsFunc(articleFields, func(f till.ArticleField) bool { return f.Text(&was) != f.Text(&a) })
}

// change saves the form of a known article. It also returns the edits of others that it has replaced.
func (s articleEdit) change(tx *outbox.Tx, who string) (a till.Article, replaced formValues, err error) {
	was, known, err := stock.In(tx).Article(s.SKU)
	if err != nil {
		return a, nil, err
	}
	if !known { // its edited fields alone would make no article
		return a, nil, till.Refuse(till.NoArticle, s.SKU, "", "no article has the code %.100q", s.SKU)
	}
	patch := s.Values.patch(s.Shown)
	_, isNameEdited := patch.Get(till.FieldName)
	if name := s.Values[till.FieldName]; isNameEdited && shop.Fold(name) != shop.Fold(was.Name) {
		if err := s.checkName(tx, name, was.SKU); err != nil {
			return a, nil, err
		}
	}
	shop, err := journal.In(tx).TillShop()
	if err != nil {
		return a, nil, err
	}
	if s.NewSKU != "" {
		patch.Set(till.FieldSKU, s.NewSKU)
	}
	patch.ForgetCodes = s.ForgetCodes
	if err := s.Cost.sayWay(&patch, was, shop); err != nil {
		return a, nil, err
	}
	a, err = s.putCounted(tx, s.SKU, patch, s.CountID, who)
	if err != nil {
		return a, nil, err
	}
	shownWithTax := s.Cost.Shops == costsWithTax
	return a, replacedEdits(s.Shown, valuesOf(was, shownWithTax), valuesOf(a, shownWithTax)), nil
}

// lateRefusal hides a refusal that came after a write. AtTill would keep that write, and the article be saved by half.
type lateRefusal struct{ refusal *till.Refusal }

func (l lateRefusal) Error() string { return l.refusal.Why }

// putCounted saves a form, and then the stock that was typed in it, if that is kept here.
func (s articleEdit) putCounted(tx *outbox.Tx, sku string, patch till.ArticlePatch, id, who string) (till.Article, error) {
	count := till.StockAction{ID: id, Kind: till.Counted, Quantity: till.Typed(s.First), IsOpening: true}
	a, _, err := stock.In(tx).PatchArticle(sku, patch, who)
	if err != nil {
		return a, err
	}
	if s.First == "" || a.Stock == nil {
		return a, nil
	}
	_, _, err = stock.In(tx).MoveStock(a.SKU, count, who)
	if refusal, is := errors.AsType[*till.Refusal](err); is {
		return a, lateRefusal{refusal}
	}
	return a, err
}
