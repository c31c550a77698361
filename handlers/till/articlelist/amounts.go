package articlelist

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"comanda/handlers/text/spreadsheet"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store"
	"comanda/store/journal"
	"comanda/store/outbox"
)

// The values of Options.Costs.
const (
	CostsWithTax    = "with"
	CostsWithoutTax = "without"
)

// taxBasis says whether the costs of a column include tax.
type taxBasis int

const (
	asTheShopTypes taxBasis = iota
	withoutTax
	withTax
)

var (
	saysWithoutTax = regexp.MustCompile(`\b((sin|mas|antes de) (iva|impuestos?)|without|excl?|net|neto)\b`)
	saysWithTax    = regexp.MustCompile(`\b(con (iva|impuestos?)|with (tax|vat)|incl?|incluido)\b`)
)

func (r *reader) basisOfCosts() taxBasis {
	heading := spreadsheet.Words(r.heading(cost))
	switch {
	case saysWithTax.MatchString(heading):
		return withTax
	case saysWithoutTax.MatchString(heading):
		return withoutTax
	case r.opt.Costs == CostsWithTax:
		return withTax
	case r.opt.Costs == CostsWithoutTax || r.opt.AddTax:
		return withoutTax
	}
	return asTheShopTypes
}

// readAmount reads a cell of a price or a cost. named is the currency that the row or the heading names, or "".
func readAmount(numbers spreadsheet.Numbers, cell spreadsheet.Cell, named string, in till.Currency) (value money.Amount, m spreadsheet.Money, faults spreadsheet.Remarks) {
	const mostDecimals = 9 // of a money.Amount
	if in != "" && in.Zero().Places() == 0 {
		numbers = numbers.Whole()
	}
	m, faults = numbers.Read(cell, named)
	if faults != nil {
		return value, m, faults
	}
	whole, decimals, _ := strings.Cut(m.Amount, ".")
	value, err := money.Parse(whole + "." + (decimals + "0")[:min(len(decimals)+1, mostDecimals)])
	if err != nil {
		return value, m, spreadsheet.Remarks{tooMuch.With(cell.Text)}
	}
	return value.Short(), m, nil
}

func roundTo(n money.Amount, places int) money.Amount {
	return n.Of(money.Whole(1), money.Whole(1), places)
}

func (r *reader) readPrice(row spreadsheet.Row, e *entry) {
	if !r.has(price) {
		return
	}
	cell := r.cell(row, price)
	offer := r.cell(row, salePrice)
	hasOffer := offer.Text != "" && !isZero(offer.Text)
	if hasOffer && r.cell(row, saleDates).Text != "" {
		r.report.Notes.Add(row.Place, datedOffer.With(offer.Text))
	} else if hasOffer {
		cell = offer
	}
	// Other programs write 0 where nobody has set a price. comanda's own export writes "variable" there, so its 0 is meant.
	e.zeroPrice = isZero(cell.Text) && !r.isOwn
	e.openPrice = e.zeroPrice || slices.Contains(openPrices, strings.ToLower(cell.Text))
	if !e.openPrice {
		e.price = cell
	}
}

// readCost takes a cost of 0 for none, as readPrice does. Else all that such an article sells for would count as profit.
func (r *reader) readCost(row spreadsheet.Row, e *entry) {
	cell := row.Cell(r.of[cost]...)
	if cell.Text == "" || slices.Contains(noValue, spreadsheet.Words(cell.Text)) || (isZero(cell.Text) && !r.isOwn) {
		return
	}
	e.cost = cell
	repeated := row.Cell(r.of[downloadedCost]...)
	e.costAsDownloaded = cell.Text == repeated.Text
	if e.costAsDownloaded || repeated.Text == "" {
		return
	}
	now, _, faultsNow := readAmount(r.numbers[cost], cell, "", "")
	then, _, faultsThen := readAmount(r.numbers[cost], repeated, "", "")
	e.costAsDownloaded = faultsNow == nil && faultsThen == nil && showsCost(now, then)
}

// showsCost reports whether a cell has a cost, which a spreadsheet may have saved with no more than two decimals.
func showsCost(cell, cost money.Amount) bool { return roundTo(cost, max(cell.Places(), 2)).Equal(cell) }

// isZero finds 0, 0,00 and $0.00.
func isZero(text string) bool {
	if !strings.Contains(text, "0") || strings.ContainsAny(text, "123456789") {
		return false
	}
	_, isNumber := roughly(spreadsheet.Text(text))
	return isNumber
}

// currencyOfPrice is the one that the row's price, its currency's cell or the heading names, or "".
func (o *outcome) currencyOfPrice() till.Currency {
	if !o.row.sheet.hasPrice {
		return ""
	}
	cell := o.row.price
	if o.namedCurrency == "" && strings.Trim(cell.Text, "0123456789.,") == "" { // as in most lists
		return ""
	}
	if cell.Text == "" {
		cell = spreadsheet.Number("0")
	}
	m, _ := o.row.sheet.prices.Read(cell, o.namedCurrency) // setPrice tells the faults
	return till.Currency(m.Currency)
}

// setPrice gives the article the price of its row, rounded as the spreadsheet may have shown it.
func (o *outcome) setPrice() {
	cell := o.row.price
	o.count(pricesZero, o.row.zeroPrice)
	if cell.Text == "" {
		return
	}
	read, m, faults := readAmount(o.row.sheet.prices, cell, o.namedCurrency, o.Currency)
	if faults != nil {
		o.refuse(faults...)
		return
	}
	if m.Negative {
		o.refuse(negative.With(cell.Text))
		return
	}
	places := o.Currency.Zero().Places()
	value := read
	isRounded := read.Places() > places
	if o.opt.AddTax {
		value = o.WithTax(value)
	} else if isRounded {
		value = roundTo(value, places)
	}
	var patch till.ArticlePatch
	patch.Set(till.FieldPrice, value.String())
	priced, err := patch.Apply(o.Article)
	// In a currency without decimals, 3.5 is more likely what a spreadsheet has left of 3.500 than a price to be rounded.
	mayBeThousands := isRounded && places == 0 && money.Whole(100).Above(read)
	vanishes := value.IsZero() && !read.IsZero()
	switch {
	case err != nil:
		o.refuse(tooMuch.With(cell.Text))
	case mayBeThousands: // then the list's 2 and 12 were 2.000 and 12.000, so its other rows are no better
		o.questions = append(o.questions, thousandsLost.With(cell.Text, o.row.at))
	case vanishes:
		o.refuse(badPrice.With(cell.Text, places))
	default:
		o.Article = priced
		o.count(pricesRounded, isRounded && !o.opt.AddTax)
		o.count(pricesFree, value.IsZero())
	}
}

// setCost gives the article the cost of its row, and reports whether the row has one to give.
func (o *outcome) setCost() (isSet bool) {
	cell := o.row.cost
	sheet := o.row.sheet
	if cell.Text == "" {
		return false
	}
	read, m, faults := readAmount(sheet.costs, cell, sheet.costCurrency, o.Currency)
	switch {
	case faults != nil:
		o.refuse(faults...)
		return false
	case m.Negative:
		o.refuse(badCost.With(cell.Text))
		return false
	case m.Currency != "" && till.Currency(m.Currency) != o.Currency:
		o.count(costsForeign, true)
		return false
	case o.costIsUntouched(read):
		o.count(costsUntouched, !showsCost(read, *o.Article.Cost))
		return false
	}
	patch := till.ArticlePatch{CostsWithTax: o.shop.CostsWithTax}
	if sheet.costBasis != asTheShopTypes {
		patch.CostsWithTax = sheet.costBasis == withTax
	}
	const morePlaces = 4 // than a price has
	patch.Set(till.FieldCost, roundTo(read, o.Currency.Zero().Places()+morePlaces).String())
	costed, err := patch.Apply(o.Article)
	if err != nil {
		o.refuse(badCost.With(cell.Text))
		return false
	}
	o.Article = costed
	o.count(costsWithTax, patch.CostsWithTax)
	o.count(costsWithoutTax, !patch.CostsWithTax)
	isTaxed := !o.TaxRate.IsZero() || !o.FirstTaxRate.IsZero()
	o.count(CostsUnsaid, isTaxed && sheet.costBasis == asTheShopTypes && !o.shop.CostsSaid)
	return true
}

// costIsUntouched reports whether the cost in a row is still the one that our download wrote. That one is without tax, so
// beside a new rate it would raise what the owner pays.
//
// A shop that types costs with tax gets each cost twice in its download, which settles the question. In other files the cell
// is compared with the article. Once a rate has replaced 0 %, the downloaded cost is the article's cost with tax.
func (o *outcome) costIsUntouched(cell money.Amount) bool {
	was := o.Was
	hasCostToKeep := was != nil && was.Cost != nil && o.Article.Cost != nil
	if !hasCostToKeep {
		return false
	}
	sheet := o.row.sheet
	if sheet.repeatsCosts {
		// The owner may rename the column to type some costs with tax, and the other cells are still without it. Only
		// a heading of her own that says "without tax" asks to have them all read.
		asksForAll := !sheet.hasOurCosts && sheet.costBasis == withoutTax
		return o.row.costAsDownloaded && !asksForAll
	}
	if !sheet.hasOurCosts {
		return false
	}
	if cell.Equal(*was.Cost) {
		return true
	}
	paid, _ := money.Parse(string(o.shop.TypedCost(*was))) // the article has a cost
	return o.shop.CostsWithTax && (showsCost(cell, *was.Cost) || showsCost(cell, paid))
}

// rememberCosts makes a person's word on the list's costs the shop's way to type them, unless the shop has one.
func (l List) rememberCosts(ctx context.Context, db *store.DB, who string) error {
	if l.opt.Costs == "" {
		return nil
	}
	return db.Update(ctx, func(tx *outbox.Tx) error {
		shop, err := journal.In(tx).TillShop()
		if err != nil {
			return err
		}
		if shop.CostsSaid {
			return nil
		}
		return journal.In(tx).SetCostsWithTax(l.opt.Costs == CostsWithTax, who)
	})
}
