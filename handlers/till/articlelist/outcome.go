package articlelist

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"comanda/handlers/text/spreadsheet"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/shop"
)

// outcome is what one row does to its article, and what is to be said of that. It depends on no other row's outcome, so it
// can be reckoned again whenever it is needed.
type outcome struct {
	Change
	faults    spreadsheet.Remarks
	questions spreadsheet.Remarks  // faults of the whole list
	counted   []spreadsheet.Phrase // the notes and doubts that are true of the row

	*basis
	row           *entry
	level         money.Amount // of a known article
	namedCurrency string       // by the row's own cell, or else by the heading of its price
}

func (o *outcome) refuse(faults ...spreadsheet.Remark) { o.faults = append(o.faults, faults...) }

func (o *outcome) count(remark spreadsheet.Phrase, applies bool) {
	if applies {
		o.counted = append(o.counted, remark)
	}
}

// outcomeOf applies the row with an index to its article.
func (b *basis) outcomeOf(index int) *outcome {
	e := &b.entries[index]
	m := b.meanings[index]
	o := &outcome{basis: b, row: e}
	o.takesID = m.takesID
	o.shopsWay = b.shop

	given := e.given()
	o.namedCurrency = cmp.Or(given[till.FieldCurrency], e.sheet.priceCurrency)
	delete(given, till.FieldCurrency)
	if spelling, isNew := b.spellings[given[till.FieldDepartment]]; isNew {
		given[till.FieldDepartment] = spelling
	}
	var takesStock bool
	var err error
	if m.was == nil {
		takesStock = o.addDefaults(given)
		o.Article, err = o.patchOf(given, m).New(m.sku, till.Currency(given[till.FieldCurrency]))
	} else {
		o.Was, o.level = m.was.unpack()
		takesStock = o.addForKnown(given, b.neverStocked[m.was])
		o.Article, err = o.patchOf(given, m).Apply(*o.Was)
	}
	o.refuseFor(err)
	o.setPrice()
	hasOwnCost := o.setCost()
	if len(o.faults) > 0 {
		return o
	}

	if takesStock && !o.Untracked {
		o.Stock = e.stock
	}
	o.CostedArticle = o.Costed()
	hasID := m.was != nil && b.ids.imported[e.id()] == m.was
	if !hasID {
		o.VendorID = e.id()
	}
	o.Fields = o.changedFields()

	o.count(codesShared, e.sharesCode)
	o.count(soldAtLoss, o.SellsAtLoss())
	o.count(firstTaxTaken, given[till.FieldFirstTaxRate] != "" && !o.FirstTaxRate.IsZero())
	hasOwnCode := e.SKU != "" || (m.was != nil && m.sku != till.MadeCode(cmp.Or(e.identity, shop.Fold(e.Name))))
	hasOrdersID := e.hasID && !e.id().IsHandle()
	o.count(needMatch, !hasOwnCode && !hasOrdersID && b.keepsStock)
	if m.was != nil {
		o.count(renamed, m.was.SKU != o.SKU)
		o.count(trackedAgain, o.Was.Untracked && !o.Untracked && b.keepsStock && o.Stock == nil)
		isRated := !o.Was.TaxRate.Equal(o.TaxRate) || !o.Was.FirstTaxRate.Equal(o.FirstTaxRate)
		keepsCost := isRated && !hasOwnCost && o.Cost != nil
		o.count(costsKeptWithTax, keepsCost && b.shop.CostsWithTax)
		o.count(WayUnsaid, keepsCost && !b.shop.CostsSaid)
	}
	return o
}

// addDefaults completes what a row gives a new article, and reports whether that takes the row's stock.
func (o *outcome) addDefaults(given map[string]string) (takesStock bool) {
	e := o.row
	if e.Name == "" && e.sheet.hasName {
		o.refuse(noName.With())
	}
	o.refuse(e.ownFaults().ofStock...)
	o.questions = append(o.questions, e.sheet.questions...)

	currency := cmp.Or(o.currencyOfPrice(), till.Currency(o.opt.Currency), o.shop.Currency)
	if currency == "" {
		o.questions = append(o.questions, NoCurrency.With())
		currency = "KWD" // it has the most decimals, so the row's other faults are found
	}
	given[till.FieldCurrency] = string(currency)
	given[till.FieldTaxRate] = cmp.Or(given[till.FieldTaxRate], o.opt.Tax)
	o.guessUnit(given)

	if given[till.FieldUntracked] == "" && (e.blankStock || e.vendorKeepsNone) {
		given[till.FieldUntracked] = "true"
	}
	o.lacksStock = o.keepsStock && !e.sheet.hasStock && given[till.FieldUntracked] == ""
	if o.lacksStock && o.opt.Stock == KeepNoStock {
		given[till.FieldUntracked] = "true"
	}
	o.count(NoStock, o.lacksStock && o.opt.Stock != KeepNoStock)
	o.count(noStockKept, given[till.FieldUntracked] == "true")
	o.count(namesMissing, e.Name == "" && !e.sheet.hasName)
	o.count(codesMade, e.SKU == "")
	o.count(pricesOpen, e.price.Text == "" && !e.zeroPrice)
	o.count(NoTax, given[till.FieldTaxRate] == "")
	o.count(stockElsewhere, e.stock != nil && !o.keepsStock)
	return o.keepsStock
}

// addForKnown is addDefaults for a known article.
func (o *outcome) addForKnown(given map[string]string, neverStocked bool) (takesStock bool) {
	e := o.row
	was := o.Was
	if e.price.Text != "" || e.openPrice {
		currency := cmp.Or(o.currencyOfPrice(), till.Currency(o.opt.Currency), was.Currency)
		given[till.FieldCurrency] = string(currency)
		given[till.FieldPrice] = "" // setPrice follows
		if currency != was.Currency {
			given[till.FieldCost] = "" // it was in the other currency
		}
	}

	// The shop may count here what its web shop does not.
	isCountedHere := was.Minimum != nil || o.level.Sign() > 0
	if e.vendorKeepsNone && !isCountedHere && given[till.FieldUntracked] == "" {
		given[till.FieldUntracked] = "true"
	}
	if !neverStocked {
		o.count(stockKept, e.stock != nil && !o.level.Equal(*e.stock))
		return false
	}
	o.refuse(e.ownFaults().ofStock...)
	given[till.FieldUntracked] = "false"
	if was.Unit != till.Kilo {
		o.guessUnit(given)
	}
	o.count(stockTaken, true)
	return true
}

// guessUnit takes an article whose stock has decimals to be sold by the kilo, unless its row names a unit.
func (o *outcome) guessUnit(given map[string]string) {
	stock := o.row.stock
	if given[till.FieldUnit] == "" && stock != nil && stock.Places() > 0 {
		given[till.FieldUnit] = string(till.Kilo)
		o.count(kilosGuessed, true)
	}
}

// patchOf has all that the row gives, but for its price and its cost. Those depend on the rates and the currency.
func (o *outcome) patchOf(given map[string]string, m meaning) till.ArticlePatch {
	patch := till.ArticlePatch{CostsWithTax: o.shop.CostsWithTax, ForgetCodes: o.codesGivenUp(m)}
	for field, text := range given {
		patch.Set(field, text)
	}
	if o.row.Name != "" {
		patch.Set(till.FieldName, o.row.Name)
	}
	if m.was != nil && m.was.SKU != m.sku {
		patch.Set(till.FieldSKU, m.sku)
	}
	if setsBarcodes(o.row, m.was) {
		patch.SetList(till.FieldBarcodes, o.row.Barcodes)
	}
	return patch
}

// setsBarcodes is false for those that a spreadsheet has only written in another way, and for the unchanged cell of our
// download. That may read as other barcodes, since one can have a comma or a space in it.
func setsBarcodes(e *entry, was *knownArticle) bool {
	if len(e.Barcodes) == 0 {
		return false
	}
	if was == nil {
		return true
	}
	sameKey := func(a, b string) bool { return till.CodeKey(a) == till.CodeKey(b) }
	if slices.EqualFunc(e.Barcodes, was.Barcodes, sameKey) {
		return false
	}
	downloaded := splitBarcodes(strings.Join(was.Barcodes, listSeparator))
	return !slices.EqualFunc(e.Barcodes, downloaded, sameKey)
}

// codesGivenUp are the present and former codes of an article that the list gives to another.
func (b *basis) codesGivenUp(m meaning) (codes []string) {
	if m.was == nil {
		return nil
	}
	for _, code := range append([]string{m.was.SKU}, m.was.FormerCodes...) {
		if cmp.Or(b.given[till.CodeKey(code)], m.sku) != m.sku {
			codes = append(codes, code)
		}
	}
	return codes
}

// codesAfter are all by which a scan finds the article of a row after the import, unless it is archived.
func (b *basis) codesAfter(index int) []string {
	e := &b.entries[index]
	m := b.meanings[index]
	a := till.Article{SKU: m.sku, Barcodes: e.Barcodes}
	if m.was == nil {
		return slices.Compact(a.Codes())
	}
	if !setsBarcodes(e, m.was) {
		a.Barcodes = m.was.Barcodes
	}
	givenUp := b.codesGivenUp(m)
	was := till.Article{SKU: m.was.SKU, FormerCodes: m.was.FormerCodes}
	a.KeepCodes(was, func(code string) bool { return slices.Contains(givenUp, code) })
	return slices.Compact(a.Codes())
}

// refuseFor words a refusal of the till's own rules as the fault of a row.
func (o *outcome) refuseFor(err error) {
	if err == nil {
		return
	}
	r, isRefusal := errors.AsType[*till.Refusal](err)
	switch {
	case !isRefusal:
		o.refuse(badText.With(err.Error()))
	case r.Code == till.BadAmount || r.Code == till.Scanned:
		o.refuse(badPrice.With(r.Name, o.Currency.Zero().Places()))
	case r.Code == till.BadTax:
		o.refuse(badTax.With(r.Name))
	case r.Code == till.BadRequest:
		o.refuse(manyBarcodes.With(till.MostBarcodes))
	default:
		o.refuse(badText.With(r.Name))
	}
}
