package articles

import (
	"encoding/json"
	"slices"

	"comanda/schema/till"
)

// An article's form may stay open while a delivery, a percentage or an import changes the article. So the form carries
// what it has shown, and saving it changes only the fields that the person has edited.

// shownForm is the JSON of an article's fields as its page shows them.
func shownForm(a till.Article, shop till.Shop) string {
	f := a.Form()
	f.Cost = shop.TypedCost(a)
	if a.FirstTaxRate.IsZero() {
		f.FirstTaxRate = ""
	}
	text, _ := json.Marshal(f) // texts always can be
	return string(text)
}

// keepUntouched gives each field that is still as it was shown the article's present value.
func (s *articleEdit) keepUntouched(a till.Article) {
	var shown till.ArticleForm
	if err := json.Unmarshal([]byte(s.Shown), &shown); err != nil { // the page of an older release sends none
		return
	}
	f, now := &s.Form, a.Form()
	keep(&f.Name, shown.Name, now.Name)
	keep(&f.Price, shown.Price, now.Price)
	keep(&f.Currency, shown.Currency, now.Currency)
	keep(&f.Unit, shown.Unit, now.Unit)
	keep(&f.TaxRate, shown.TaxRate, now.TaxRate)
	keep(&f.FirstTaxRate, shown.FirstTaxRate, now.FirstTaxRate)
	keep(&f.Department, shown.Department, now.Department)
	keep(&f.Minimum, shown.Minimum, now.Minimum)
	keep(&f.Untracked, shown.Untracked, now.Untracked)
	keep(&f.Archived, shown.Archived, now.Archived)
	keep(&s.Cost.Typed, shown.Cost, till.Shop{CostsWithTax: s.Cost.Shops == costsWithTax}.TypedCost(a))
	if slices.Equal(f.Barcodes, shown.Barcodes) {
		f.Barcodes = now.Barcodes
	}
}

func keep[T comparable](sent *T, shown, now T) {
	if *sent == shown {
		*sent = now
	}
}
