package articlelist

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"

	"comanda/handlers/spreadsheet"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store"
)

// amount is a price or a cost as a cell has it. What $45.000 is depends on the currency, which may be the shop's.
type amount struct {
	text           string // "" if the row gives none
	usual, inWhole reading
}

type reading struct {
	value  money.Amount
	faults spreadsheet.Remarks
}

func (a amount) in(c till.Currency) reading {
	if c.Zero().Places() == 0 {
		return a.inWhole
	}
	return a.usual
}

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
	if !r.has(cost) {
		return asTheShopTypes
	}
	heading := spreadsheet.Words(r.header[r.of[cost][0]])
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

// amount reads a cell of a field. named is the currency that the row or the heading names, or "".
func (r *reader) amount(cell spreadsheet.Cell, f field, named string) (amount, till.Currency) {
	m, faults := r.numbers[f].Read(cell, named)
	a := amount{text: cell.Text, usual: readingOf(cell.Text, f, m, faults)}
	a.inWhole = a.usual
	mayBeThousands := faults != nil || a.usual.value.Places() > 0 || strings.Contains(cell.Text, "000")
	if mayBeThousands {
		whole, faults := r.numbers[f].Whole().Read(cell, named)
		a.inWhole = readingOf(cell.Text, f, whole, faults)
	}
	return a, till.Currency(m.Currency)
}

func readingOf(text string, f field, m spreadsheet.Money, faults spreadsheet.Remarks) reading {
	const mostDecimals = 9 // of a money.Amount
	if faults != nil {
		return reading{faults: faults}
	}
	whole, decimals, _ := strings.Cut(m.Amount, ".")
	value, err := money.Parse(whole + "." + (decimals + "0")[:min(len(decimals)+1, mostDecimals)])
	switch {
	case err != nil:
		faults = append(faults, tooMuch.With(text))
	case m.Negative && f == price:
		faults = append(faults, negative.With(text))
	case m.Negative:
		faults = append(faults, badCost.With(text))
	}
	return reading{value.Short(), faults}
}

func (r *reader) readPrice(row spreadsheet.Row, e *entry) {
	if !r.has(price) {
		return
	}
	cell := row.Cell(r.of[price]...)
	offer := row.Cell(r.of[salePrice]...)
	hasOffer := offer.Text != "" && !isZero(offer.Text)
	if hasOffer && r.text(row, saleDates) != "" {
		r.report.Notes.Add(row.Place, datedOffer.With(offer.Text))
	} else if hasOffer {
		cell = offer
	}
	named := cmp.Or(r.text(row, currency), spreadsheet.HeaderCurrency(r.header[r.of[price][0]]))
	// Other programs write 0 where nobody has set a price. comanda's own export writes "variable" there, so its 0 is meant.
	e.zeroPrice = isZero(cell.Text) && !r.isOwn
	e.openPrice = e.zeroPrice || slices.Contains(openPrices, strings.ToLower(cell.Text))
	if e.openPrice || cell.Text == "" {
		_, e.Currency = r.amount(spreadsheet.Number("0"), price, named)
		return
	}
	e.price, e.Currency = r.amount(cell, price, named)
}

// readCost takes a cost of 0 for none, as readPrice does. Else all that such an article sells for would count as profit.
func (r *reader) readCost(row spreadsheet.Row, e *entry) {
	cell := row.Cell(r.of[cost]...)
	if cell.Text == "" || slices.Contains(noValue, spreadsheet.Words(cell.Text)) || (isZero(cell.Text) && !r.isOwn) {
		return
	}
	e.cost, e.costCurrency = r.amount(cell, cost, spreadsheet.HeaderCurrency(r.header[r.of[cost][0]]))
	e.costBasis = r.costBasis
}

// isZero finds 0, 0,00 and $0.00.
func isZero(text string) bool {
	if !strings.Contains(text, "0") || strings.ContainsAny(text, "123456789") {
		return false
	}
	_, isNumber := roughly(spreadsheet.Text(text))
	return isNumber
}

// setPrice gives an article the price of its row, rounded as the spreadsheet may have shown it.
func (p *planner) setPrice(e entry, a *till.Article) (ok bool) {
	p.count(pricesZero, e, e.zeroPrice)
	if e.price.text == "" {
		return true
	}
	read, places := e.price.in(a.Currency), a.Currency.Zero().Places()
	if read.faults != nil {
		p.Faults.Add(e.at, read.faults...)
		return false
	}
	value, isRounded := read.value, read.value.Places() > places
	if p.opt.AddTax {
		value = a.WithTax(value)
	} else if isRounded {
		value = value.Of(money.Whole(1), money.Whole(1), places)
	}
	// In a currency without decimals, 3.5 is more likely what a spreadsheet has left of 3.500 than a price to be rounded.
	mayBeThousands := isRounded && places == 0 && money.Whole(100).Above(read.value)
	vanishes := value.IsZero() && !read.value.IsZero()
	checked, err := till.Typed(value.String()).Money(a.Currency)
	if err != nil {
		p.Faults.Add(e.at, tooMuch.With(e.price.text))
		return false
	}
	if mayBeThousands { // then the list's 2 and 12 were 2.000 and 12.000, so its other rows are no better
		p.ask(thousandsLost.With(e.price.text, e.at))
		return false
	}
	if vanishes {
		p.Faults.Add(e.at, badPrice.With(e.price.text, places))
		return false
	}
	a.Price = &checked
	p.count(pricesRounded, e, isRounded && !p.opt.AddTax)
	p.count(pricesFree, e, checked.IsZero())
	return true
}

// setCost gives an article the cost of its row, less the tax that it includes.
func (p *planner) setCost(e entry, a *till.Article) (ok bool) {
	if e.cost.text == "" {
		return true
	}
	read := e.cost.in(a.Currency)
	if read.faults != nil {
		p.Faults.Add(e.at, read.faults...)
		return false
	}
	if e.costCurrency != "" && e.costCurrency != a.Currency {
		p.count(costsForeign, e, true)
		return true
	}
	shop := p.shop
	if e.costBasis != asTheShopTypes {
		shop.CostsWithTax = e.costBasis == withTax
	}
	const morePlaces = 4 // than a price has
	rounded := read.value.Of(money.Whole(1), money.Whole(1), a.Currency.Zero().Places()+morePlaces)
	net, err := till.Typed(shop.NetCost(rounded, *a).String()).Cost(a.Currency)
	if err != nil {
		p.Faults.Add(e.at, badCost.With(e.cost.text))
		return false
	}
	a.Cost = &net
	p.count(costsWithTax, e, shop.CostsWithTax)
	p.count(costsWithoutTax, e, !shop.CostsWithTax)
	isTaxed := !a.TaxRate.IsZero() || !a.FirstTaxRate.IsZero()
	p.count(CostsUnsaid, e, isTaxed && e.costBasis == asTheShopTypes && !shop.CostsSaid)
	return true
}

// rememberCosts makes a person's word on the list's costs the shop's way to type them, unless the shop has one.
func (l List) rememberCosts(ctx context.Context, db *store.DB, who string) error {
	if l.opt.Costs == "" {
		return nil
	}
	return db.Update(ctx, func(tx *store.Tx) error {
		shop, err := tx.TillShop()
		if err != nil {
			return err
		}
		if shop.CostsSaid {
			return nil
		}
		return tx.SetCostsWithTax(l.opt.Costs == CostsWithTax, who)
	})
}
