package articles

import (
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// articleQuery is what a person has asked of the list of articles.
type articleQuery struct {
	Text, Department string
	Show             string // "", "low" or "archived"
	After            string // the code after which the page begins
}

func readArticleQuery(q url.Values) articleQuery {
	return articleQuery{Text: strings.TrimSpace(q.Get("q")), Department: q.Get("department"), Show: q.Get("show"), After: q.Get("after")}
}

func (q articleQuery) filter(limit int) stock.ArticleFilter {
	return stock.ArticleFilter{Words: q.Text, Department: q.Department, Low: q.Show == "low", Archived: q.Show == "archived", After: q.After, Limit: limit}
}

// Path is the address of the list's page that begins after a code.
func (q articleQuery) Path(after string) string {
	query := page.QueryWith("q", q.Text, "department", q.Department, "show", q.Show, "after", after)
	return strings.TrimSuffix("/articles?"+string(query), "?")
}

// Tab is the address of another list of the same department.
func (q articleQuery) Tab(show string) string {
	return articleQuery{Department: q.Department, Show: show}.Path("")
}

// listingHead is what is read for the search and the tabs above a list.
type listingHead struct {
	articleQuery
	Departments []string
	KeepsStock  bool
	Shop        till.Shop
	Empty       bool // the shop has no articles yet
	Unsaved     int  // see unsavedArticles
}

func (h *listingHead) read(tx *outbox.Tx) error {
	return tx.Together(
		func() (err error) { h.KeepsStock, err = stock.In(tx).KeepsStock(); return err },
		func() (err error) { h.Unsaved, err = unsavedArticles(tx); return err },
		func() (err error) { h.Departments, err = stock.In(tx).Departments(); return err },
		func() (err error) { h.Shop, err = journal.In(tx).TillShop(); return err })
}

// listing is a page of the list as it was read.
type listing struct {
	listingHead
	Found []till.Article
	More  string // the code after which the next page begins
}

// articles is GET /articles. A scanned or typed code leads straight to its article.
func (c *Pages) articles(v *page.Visit) error {
	if err := plainQuery(v); err != nil {
		return err
	}
	q := readArticleQuery(v.QueryParams())
	if q.Show == "low" {
		return c.lowArticles(v, q)
	}
	s, coded, err := readListing(v, q)
	if err != nil {
		return err
	}
	if coded && len(s.Found) == 1 {
		return v.Back(page.ArticlePath(s.Found[0].SKU))
	}
	return v.Show(http.StatusOK, "articles", page.Sheet{Body: s.view(v)})
}

func readListing(v *page.Visit, q articleQuery) (s listing, coded bool, err error) {
	s.articleQuery = q
	var found []till.Article
	err = v.View(func(tx *outbox.Tx) error {
		return tx.Together(
			func() error { return s.read(tx) },
			func() (err error) { found, coded, err = findArticles(tx, q.filter(articlesOnAPage+1)); return err })
	})
	if err != nil {
		return s, false, err
	}
	if len(found) > articlesOnAPage {
		found, s.More = found[:articlesOnAPage], found[articlesOnAPage-1].SKU
	}
	s.Empty = len(found) == 0 && q == articleQuery{}
	s.Found = found
	return s, coded, nil
}

// typedCost writes an article's cost as the shop types it, with the region's decimal mark. It is "" for none.
func typedCost(l *page.Language, shop till.Shop, a till.Article) string {
	return l.Decimal(string(shop.TypedCost(a)))
}

// savePrices is POST /articles: the prices that were typed into a page of the list.
func (c *Pages) savePrices(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	typed, err := readTypedPrices(v.Lang, f)
	if err != nil {
		return err
	}
	q, who := readArticleQuery(f), v.Who()
	var changed int
	var atLoss []string
	err = c.DB.AtTill(v.Request().Context(), func(tx *outbox.Tx) (err error) {
		read, err := readPrices(tx, v.Lang, typed)
		if err != nil {
			return err
		}
		changed, err = stock.In(tx).SetPrices(read, who)
		if err != nil {
			return err
		}
		atLoss, err = namesAtLoss(tx, typed)
		return err
	})
	var refused *till.Refusal
	if errors.As(err, &refused) {
		return showRefusedPrices(v, q, typed, refused)
	}
	if err != nil {
		return err
	}
	if len(typed) == 0 {
		return v.Tell(q.Path(q.After), &page.Flash{Text: v.Lang.Say("prices.none_typed"), Warn: true})
	}
	if changed == 0 {
		return v.Done(q.Path(q.After), v.Lang.Say("prices.saved_before"))
	}
	saved := page.Flash{Text: v.Lang.Say("prices.saved", "N", changed), Warn: len(atLoss) > 0}
	for _, name := range atLoss {
		saved.Notes = append(saved.Notes, v.Lang.Say("prices.at_loss", "Name", page.Visible(name)))
	}
	return v.Tell(q.Path(q.After), &saved)
}

// namesAtLoss names those of the repriced articles that cost more than they sell for.
func namesAtLoss(tx *outbox.Tx, typed []stock.TypedPrice) (names []string, err error) {
	skus := codesOf(typed)
	articles, err := stock.In(tx).ArticlesWith(skus)
	if err != nil {
		return nil, err
	}
	for _, sku := range skus {
		if articles[sku].SellsAtLoss() {
			names = append(names, articles[sku].Name)
		}
	}
	return names, nil
}

// readTypedPrices returns the prices that the person has changed. The others may have been changed by another user since.
func readTypedPrices(l *page.Language, f url.Values) ([]stock.TypedPrice, error) {
	skus, shown, prices := f["sku"], f["shown"], f["price"]
	isWhole := len(shown) == len(skus) && len(prices) == len(skus)
	if !isWhole || len(skus) > articlesOnAPage || !page.IsPlainText(f) {
		return nil, page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	var typed []stock.TypedPrice
	for i, sku := range skus {
		price := strings.TrimSpace(prices[i])
		if price != l.Decimal(shown[i]) {
			typed = append(typed, stock.TypedPrice{SKU: sku, Shown: till.Typed(shown[i]), Price: till.Typed(price)})
		}
	}
	return typed, nil
}

// readPrices returns the prices in the API's format. It refuses as SetPrices does, with the row in Line.
func readPrices(tx *outbox.Tx, l *page.Language, typed []stock.TypedPrice) ([]stock.TypedPrice, error) {
	articles, err := stock.In(tx).ArticlesWith(codesOf(typed))
	if err != nil {
		return nil, err
	}
	read := slices.Clone(typed)
	for i, t := range typed {
		read[i].Price, err = l.ReadAmount(string(t.Price), string(articles[t.SKU].Currency))
		if err != nil {
			return nil, &till.Refusal{Code: whichNumber, Line: i + 1, Why: err.Error()}
		}
	}
	return read, nil
}

func codesOf(typed []stock.TypedPrice) (skus []string) {
	for _, t := range typed {
		skus = append(skus, t.SKU)
	}
	return skus
}

// showRefusedPrices shows the page again, with all that was typed.
func showRefusedPrices(v *page.Visit, q articleQuery, typed []stock.TypedPrice, refused *till.Refusal) error {
	s, _, err := readListing(v, q)
	if err != nil {
		return err
	}
	view := s.view(v)
	view.Problem, _ = articleRefusal(v.Lang, refused)
	for i, t := range typed {
		j := slices.IndexFunc(s.Found, func(a till.Article) bool { return a.SKU == t.SKU })
		if j < 0 || view.Rows[j].PriceField == nil {
			continue
		}
		a := s.Found[j]
		field := view.Rows[j].PriceField
		field.Text = string(t.Price)
		field.IsRefused = i+1 == refused.Line
		if field.IsRefused && refused.Code == till.PriceChanged {
			view.Problem = v.Lang.Say("prices.changed_meanwhile", "Name", a.Name, "Price", plainSpaces(v.Lang.ArticlePrice(a)))
		} else {
			field.Shown = string(t.Shown) // the person has not been told of another price
		}
	}
	return v.Show(http.StatusUnprocessableEntity, "articles", page.Sheet{Path: q.Path(q.After), Body: view})
}

// plainSpaces prepares an amount for a sentence that passes through visible, which would mark its fixed spaces.
func plainSpaces(amount string) string { return strings.Join(strings.Fields(amount), " ") }

// readFound returns all that a query finds, on every page of the list. It reads a part in each transaction, and stops
// once it has more than most.
func readFound(v *page.Visit, q articleQuery, most int) (all []till.Article, err error) {
	const partSize = 2000
	q.After = ""
	for {
		var part []till.Article
		err := v.View(func(tx *outbox.Tx) (err error) {
			part, _, err = findArticles(tx, q.filter(partSize))
			return err
		})
		if err != nil {
			return nil, err
		}
		all = append(all, part...)
		if len(part) < partSize || len(all) > most {
			return all, nil
		}
		q.After = part[len(part)-1].SKU
	}
}
