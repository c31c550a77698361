package articles

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
	"comanda/store"
)

// taxForm asks to give a selection a tax rate, and has what that would do.
type taxForm struct {
	selection
	Rate string // as it was typed; "" until then
	Way  string // the answer of a shop that has not said how it types costs

	Shop     till.Shop // with that answer
	AsksWay  bool      // the shop has not said it, and an article with a cost would change
	Selected int
	Changes  []taxChange
	Problem  string
	Stale    bool // a confirmation has found other changes than its preview had
}

type taxChange struct{ was, now till.Article }

// taxPiece is how many articles one transaction changes, for which sales wait.
const taxPiece = 1000

func readTaxForm(f url.Values) (taxForm, error) {
	chosen, err := readSelection(f)
	if err != nil {
		return taxForm{}, err
	}
	s := taxForm{selection: chosen, Rate: strings.Trim(f.Get("rate"), "% "), Way: f.Get("costs")}
	if !slices.Contains([]string{"", costsWithTax, costsWithoutTax}, s.Way) {
		return s, page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	return s, nil
}

// reckon gives the form its changes, or its Problem.
func (s *taxForm) reckon(v *page.Visit) error {
	err := v.View(func(tx *store.Tx) (err error) {
		s.Shop, err = tx.TillShop()
		return err
	})
	if err != nil {
		return err
	}
	if !s.Shop.CostsSaid {
		s.Shop.CostsWithTax = s.Way == costsWithTax
	}
	articles, err := s.articles(v)
	if err != nil {
		return err
	}
	if len(articles) > store.MostPrices {
		s.Problem = v.Lang.Say("tax.too_many", "Most", store.MostPrices)
		return nil
	}
	s.Selected = len(articles)
	if s.Rate == "" {
		return nil
	}
	patch := till.ArticlePatch{CostsWithTax: s.Shop.CostsWithTax}
	patch.Set(till.FieldTaxRate, s.Rate)
	for _, was := range articles {
		now, err := patch.Apply(was)
		if problem, code := articleRefusal(v.Lang, err); code != "" {
			s.Problem = problem
			return nil
		}
		if err != nil {
			return err
		}
		if now.TaxRate.Equal(was.TaxRate) {
			continue
		}
		s.Changes = append(s.Changes, taxChange{was, now})
		s.AsksWay = s.AsksWay || (was.Cost != nil && !s.Shop.CostsSaid)
	}
	return nil
}

// lacksAnswer reports whether the changes depend on a way of typing costs that nobody has named.
func (s taxForm) lacksAnswer() bool { return s.AsksWay && s.Way == "" }

// digest stands for all the changes, so that a confirmation saves just what its preview has reckoned.
func (s taxForm) digest() string {
	sum := sha256.New()
	for _, c := range s.Changes {
		fmt.Fprintf(sum, "%q %v %v %v %v\n", c.was.SKU, c.was.TaxRate, c.now.TaxRate, c.was.Cost, c.now.Cost)
	}
	return fmt.Sprintf("%.16x", sum.Sum(nil))
}

// taxPage is GET /articles/tax. With ?rate= it has the preview.
func (c *Pages) taxPage(v *page.Visit) error {
	s, err := readTaxForm(v.QueryParams())
	if err != nil {
		return err
	}
	if err := s.reckon(v); err != nil {
		return err
	}
	return s.show(v)
}

func (s taxForm) show(v *page.Visit) error {
	status := http.StatusOK
	if s.Problem != "" {
		status = http.StatusUnprocessableEntity
	} else if s.Stale {
		status = http.StatusConflict
	}
	var path string
	if v.Request().Method == http.MethodPost { // a link can't repeat it
		path = s.Path(s.After)
	}
	return v.Show(status, "articles_tax", page.Sheet{Path: path, Body: s.view(v.Lang)})
}

// saveTax is POST /articles/tax, with the digest of a preview. A rate can be set twice without harm, so it is saved in
// pieces. A form that is sent again shows what an interruption has left, or finds nothing to do.
func (c *Pages) saveTax(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	s, err := readTaxForm(f)
	if err != nil {
		return err
	}
	if err := s.reckon(v); err != nil {
		return err
	}
	if s.Problem != "" || s.Rate == "" || s.lacksAnswer() {
		return s.show(v)
	}
	if len(s.Changes) == 0 {
		return v.Done(s.Path(s.After), v.Lang.Say("tax.nothing"))
	}
	if s.digest() != f.Get("digest") {
		s.Stale = true
		return s.show(v)
	}
	ctx, who := context.WithoutCancel(v.Request().Context()), v.Who()
	for piece := range slices.Chunk(s.Changes, taxPiece) {
		if err := c.DB.AtTill(ctx, func(tx *store.Tx) error { return s.save(tx, piece, who) }); err != nil {
			return err
		}
	}
	return v.Done(s.Path(s.After), v.Lang.Say("tax.saved", "N", len(s.Changes)))
}

func (s taxForm) save(tx *store.Tx, piece []taxChange, who string) error {
	skus := make([]string, len(piece))
	for i, c := range piece {
		skus[i] = c.was.SKU
	}
	if _, err := tx.SetTaxRate(skus, till.Typed(s.Rate), s.Shop, who); err != nil {
		return err
	}
	if !s.AsksWay {
		return nil
	}
	return tx.SetCostsWithTax(s.Shop.CostsWithTax, who)
}
