package articles

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
	"comanda/store"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// taxForm is the bulk edit that gives articles a tax rate.
type taxForm struct {
	bulkEdit

	Rate string // as it was typed; "" until then
	Way  string // the answer of a shop that has not said how it types costs

	Shop    till.Shop // with that answer
	AsksWay bool      // the shop has not said it, and an article with a cost would change
}

// taxPage is GET /articles/tax. With ?rate= it has the preview.
func (c *Pages) taxPage(v *page.Visit) error { return previewBulk(v, readTaxForm) }

// saveTax is POST /articles/tax.
func (c *Pages) saveTax(v *page.Visit) error { return c.confirmBulk(v, readTaxForm) }

// taxPiece is how many articles one transaction changes, for which sales wait.
const taxPiece = 1000

func readTaxForm(f url.Values) (bulkForm, error) {
	chosen, err := readSelection(f)
	if err != nil {
		return nil, err
	}
	s := &taxForm{bulkEdit: bulkEdit{selection: chosen}, Rate: strings.Trim(f.Get("rate"), "% "), Way: f.Get("costs")}
	if !slices.Contains([]string{"", costsWithTax, costsWithoutTax}, s.Way) {
		return nil, page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	return s, nil
}

func (s *taxForm) reckon(v *page.Visit) error {
	err := v.View(func(tx *outbox.Tx) (err error) {
		s.Shop, err = journal.In(tx).TillShop()
		return err
	})
	if err != nil {
		return err
	}
	if !s.Shop.CostsSaid {
		s.Shop.CostsWithTax = s.Way == costsWithTax
	}
	articles, err := s.readSelected(v, "tax.too_many")
	if err != nil {
		return err
	}
	if s.Problem != "" || s.Rate == "" {
		return nil
	}
	patch := till.ArticlePatch{CostsWithTax: s.Shop.CostsWithTax}
	patch.Set(till.FieldTaxRate, string(page.ReadPercent(s.Rate)))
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
		figures := fmt.Sprintf("%v %v %v %v", was.TaxRate, now.TaxRate, was.Cost, now.Cost)
		s.Changes = append(s.Changes, bulkChange{was, now, figures})
		s.AsksWay = s.AsksWay || (was.Cost != nil && !s.Shop.CostsSaid)
	}
	return nil
}

// lacksAnswer reports whether the changes depend on a way of typing costs that nobody has named.
func (s *taxForm) lacksAnswer() bool { return s.AsksWay && s.Way == "" }

// isComplete reports whether the form has all that a preview needs.
func (s *taxForm) isComplete() bool { return s.Problem == "" && s.Rate != "" && !s.lacksAnswer() }

// confirm saves in pieces, since a rate can be set twice without harm. A form that is sent again shows what an interruption
// has left, or finds nothing to do.
func (s *taxForm) confirm(v *page.Visit, db *store.DB, digest string) error {
	if !s.isComplete() {
		return nil
	}
	if len(s.Changes) == 0 {
		s.Done = v.Lang.Say("tax.nothing")
		return nil
	}
	if !s.wasPreviewed(digest) {
		return errStale
	}
	ctx, who := context.WithoutCancel(v.Request().Context()), v.Who()
	for piece := range slices.Chunk(s.Changes, taxPiece) {
		if err := db.AtTill(ctx, func(tx *outbox.Tx) error { return s.save(tx, piece, who) }); err != nil {
			return err
		}
	}
	s.Done = v.Lang.Say("tax.saved", "N", len(s.Changes))
	return nil
}

func (s *taxForm) save(tx *outbox.Tx, piece []bulkChange, who string) error {
	skus := make([]string, len(piece))
	for i, c := range piece {
		skus[i] = c.was.SKU
	}
	if _, err := stock.In(tx).SetTaxRate(skus, page.ReadPercent(s.Rate), s.Shop, who); err != nil {
		return err
	}
	if !s.AsksWay {
		return nil
	}
	return journal.In(tx).SetCostsWithTax(s.Shop.CostsWithTax, who)
}
