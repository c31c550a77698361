package till

import (
	"fmt"
	"slices"
)

// ArticlePatch is a change of an article, as a person or a program has typed it. A field that it does not name stays as it
// is, and an empty text empties one. The zero value changes nothing.
type ArticlePatch struct {
	// CostsWithTax says that the person reckons costs with tax. A cost in the patch then includes tax, and without one a
	// new rate keeps what she pays. Otherwise both are true of the cost without tax.
	CostsWithTax bool
	ForgetCodes  []string // former codes that the article is to answer to no longer

	values []fieldValue // the last one of a field counts
}

type fieldValue struct {
	field string
	text  string
	list  []string
}

// Set gives a field a text, in the form that its [FieldKind] names. A number may be typed in any way that [Typed] reads.
func (p *ArticlePatch) Set(field, text string) { p.add(fieldValue{field: field, text: text}) }

// SetList is Set for a [ListField].
func (p *ArticlePatch) SetList(field string, list []string) {
	p.add(fieldValue{field: field, list: list})
}

// add never writes into the array of values, which a copy of the patch may share.
func (p *ArticlePatch) add(v fieldValue) { p.values = append(slices.Clip(p.values), v) }

// Get returns the text that the patch gives a field, and whether it names the field.
func (p ArticlePatch) Get(field string) (text string, named bool) {
	v, named := p.value(field)
	return v.text, named
}

func (p ArticlePatch) value(field string) (fieldValue, bool) {
	for i := len(p.values) - 1; i >= 0; i-- {
		if p.values[i].field == field {
			return p.values[i], true
		}
	}
	return fieldValue{field: field}, false
}

// Replacing is the patch of a request that replaces an article. It also empties the fields that it does not name, but for
// those that older programs don't know.
func (p ArticlePatch) Replacing() ArticlePatch {
	for _, f := range articleFields {
		_, named := p.value(f.Name)
		if f.isOriginal && !named {
			p.Set(f.Name, "")
		}
	}
	return p
}

// New makes an article of the patch. shop is the currency of the shop's articles, or "". It returns a *Refusal.
func (p ArticlePatch) New(sku string, shop Currency) (Article, error) {
	p.Set(FieldSKU, sku)
	return p.apply(Article{Currency: shop}, true)
}

// Apply returns the article with the change, or a *Refusal. Every way of editing an article ends here.
func (p ArticlePatch) Apply(was Article) (Article, error) {
	a, err := p.apply(was, false)
	if err != nil {
		return a, err
	}
	a.KeepCodes(was, func(code string) bool { return slices.Contains(p.ForgetCodes, code) })
	return a, nil
}

// readingOrder has the code and the currency first, since other fields are read by them.
var readingOrder = slices.Concat(
	slices.DeleteFunc(ArticleFields(), func(f ArticleField) bool { return !isReadFirst(f) }),
	slices.DeleteFunc(ArticleFields(), isReadFirst),
)

func isReadFirst(f ArticleField) bool { return f.Name == FieldSKU || f.Name == FieldCurrency }

func (p ArticlePatch) apply(was Article, isNew bool) (Article, error) {
	for _, v := range p.values {
		if !slices.ContainsFunc(articleFields, func(f ArticleField) bool { return f.Name == v.field }) {
			return was, fmt.Errorf("an article has no field %q", v.field)
		}
	}
	a := was
	for _, f := range readingOrder {
		typed, named := p.value(f.Name)
		// A price that stays must fit the decimals of a new currency.
		priceIsReadAgain := f.Name == FieldPrice && !named && a.Currency != was.Currency
		if priceIsReadAgain {
			typed.text = f.Text(&was)
		}
		if !named && !isNew && !priceIsReadAgain {
			continue
		}
		if err := f.read(&a, typed); err != nil {
			return a, err
		}
	}
	if !p.CostsWithTax || a.Cost == nil {
		return a, nil
	}

	// The stored cost is without tax.
	withTax := Shop{CostsWithTax: true}
	_, namesCost := p.value(FieldCost)
	ratesStay := a.TaxRate.Equal(was.TaxRate) && a.FirstTaxRate.Equal(was.FirstTaxRate)
	if namesCost {
		a.Cost = new(withTax.NetCost(*a.Cost, a))
	} else if !ratesStay {
		a.Cost = new(withTax.NetCost(withTax.typedCost(was), a))
	}
	return a, nil
}
