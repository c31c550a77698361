package articlelist

import (
	"regexp"
	"slices"

	"comanda/handlers/text/spreadsheet"
)

// guesser holds the columns that were found by their headings against their values.
type guesser struct {
	*columns
	header []string
	sample []spreadsheet.Row
}

// hint finds the headings that may mean a field, where none of its known names does. It reads them as spreadsheet.Key writes them.
type hint struct{ has, lacks *regexp.Regexp }

var hints = map[field]hint{
	name: {regexp.MustCompile(`nombre|name|^desc|descri|detalle|nome|designa`),
		regexp.MustCompile(`categ|depart|famil|grup|group|marca|brand|prove|suppl|vendor|manufact|opcion|option|atribu|attribu|ima?g|file|uni[dt]|tax|client|custom|user|seo`)},
	price: {regexp.MustCompile(`precio|price|pvp|prix|preco|preis|prezzo|mrp`),
		regexp.MustCompile(`cost|compra|purchas|buy|prove|suppl|mayor|wholesale|siniva|sinimp|masiva|antes|without|exc|net|cent|oferta|desc|disc|compar|anterior|old|total|min|max|id$`)},
	cost:     {regexp.MustCompile(`cost|custo$|compra$|purchaseprice`), regexp.MustCompile(`total|envio|ship|flete|centro|center|margen|margin|id$|ultimacompra|fecha|unidad|factor|cant`)},
	minimum:  {regexp.MustCompile(`(inv|stock|exist)\w*min|min\w*(inv|stock|exist)`), regexp.MustCompile(`admin|termin|precio|price`)},
	byWeight: {regexp.MustCompile(`granel|byweight|porpeso`), regexp.MustCompile(`precio|price|cost`)},
	barcode:  {regexp.MustCompile(`barra|barcode|gtin|^ean|^upc`), regexp.MustCompile(`tipo|type|symb|format|caja|case`)},
}

// weighValues changes the columns whose values contradict their headings, and doubts those that it can't change.
func (c *columns) weighValues(s spreadsheet.Sheet) {
	g := guesser{columns: c, header: s.Header, sample: sampleOf(s.Rows)}
	for _, f := range []field{name, code, price, cost, stockField, minimum, barcode, department, currency} {
		if g.has(f) {
			g.weigh(f)
		} else {
			g.seek(f)
		}
	}
	if !g.has(byWeight) {
		g.seek(byWeight)
	}
	g.weighTax()
	g.weighFirstTax()
}

// fits is the misfit of a column that has none.
var fits spreadsheet.Phrase

// misfit says what speaks against some values as a field's.
func misfit(f field, v values) spreadsheet.Phrase {
	isAmount := slices.Contains([]field{price, cost, stockField, minimum}, f)
	// One or two odd cells are their rows' faults, and say nothing of the column.
	isTelling := v.filled >= 3
	switch {
	case v.filled == 0 || (f == price && v.zeros == v.filled):
		return holdsNothing
	case f == name && v.mostly(v.codes):
		return holdsCodes
	case (f == name || f == code) && v.repeat():
		return holdsRepeats
	case (f == price || f == barcode) && v.areFlags():
		return holdsFlags
	case isAmount && isTelling && !v.areAmounts():
		return holdsNoAmounts
	case f == price && isTelling && v.distinct == 1:
		return holdsOnePrice
	case (f == department || f == currency) && v.mostly(v.numbers):
		return holdsCodes
	}
	return fits
}

// fitting are those of some columns that are not read, and whose values fit a field.
func (g guesser) fitting(f field, among []int) []int {
	return slices.DeleteFunc(slices.Clone(among), func(i int) bool {
		if g.isRead(i) {
			return true
		}
		v := valuesOf(g.sample, i)
		needsAmounts := f == price || f == cost
		lacksAmounts := needsAmounts && !v.areAmounts()
		hasFlagsForNames := f == name && v.mostly(v.flags)
		return misfit(f, v) != fits || lacksAmounts || hasFlagsForNames
	})
}

// hinted are the columns whose headings may mean a field.
func (g guesser) hinted(f field) (some []int) {
	h, has := hints[f]
	for i, heading := range g.header {
		key := spreadsheet.Key(heading)
		if has && h.has.MatchString(key) && !h.lacks.MatchString(key) {
			some = append(some, i)
		}
	}
	return some
}

// possible are the columns that may hold a field, since nothing in their headings speaks against it.
func (g guesser) possible(f field) (some []int) {
	const most = 200 // a sheet may have thousands of columns
	for i, heading := range g.header[:min(len(g.header), most)] {
		if !hints[f].lacks.MatchString(spreadsheet.Key(heading)) {
			some = append(some, i)
		}
	}
	return some
}

// seek takes the only column that may be a field by both its heading and its values.
func (g guesser) seek(f field) {
	if g.chosen[f] || g.isExport() {
		return
	}
	if found := g.fitting(f, g.hinted(f)); len(found) == 1 {
		g.of[f] = found
		g.doubts = append(g.doubts, guessed.With(g.header[found[0]], fieldWords[f]))
		return
	}
	if f != name {
		return
	}
	if found := g.fitting(name, g.possible(name)); len(found) > 0 {
		g.ifNew = append(g.ifNew, NoNameColumn.With(g.header[found[0]]))
	}
}

// weigh puts a column with a known heading in the place of one whose values don't fit. If only a column with another
// heading fits, a person must choose.
func (g guesser) weigh(f field) {
	first := g.of[f][0]
	v := valuesOf(g.sample, g.of[f]...)
	why := misfit(f, v)
	if why == fits {
		return
	}
	doubt := why.With(g.header[first], fieldWords[f])
	if g.chosen[f] || g.isExport() {
		isUsual := why == holdsNothing || (why == holdsRepeats && g.isExport()) // variants share their name
		if !isUsual {
			g.doubts = append(g.doubts, doubt)
		}
		return
	}
	// Equal prices may be right, as in a shop where everything costs 10.
	if others := g.fitting(f, g.named[f]); len(others) > 0 && why != holdsOnePrice {
		g.of[f] = others[:1]
		g.doubts = append(g.doubts, otherTaken.With(doubt, g.header[others[0]]))
		if f == name && why == holdsCodes {
			g.takeAsCode(first, v)
		}
		return
	}
	if rivals := g.rivals(f, why); len(rivals) > 0 {
		question := map[field]spreadsheet.Phrase{name: WhichName, price: WhichPrice}[f]
		g.questions = append(g.questions, question.With(doubt, g.header[rivals[0]]))
		return
	}
	switch {
	case why == holdsNothing:
	case f == name || f == code || f == price || f == department:
		g.doubts = append(g.doubts, doubt)
	default:
		g.of[f] = nil
		g.doubts = append(g.doubts, notTaken.With(doubt))
	}
}

// rivals are the columns that fit a name or a price better than the one that its heading has found.
func (g guesser) rivals(f field, why spreadsheet.Phrase) []int {
	if f != name && f != price {
		return nil
	}
	among := slices.Concat(g.named[f], g.hinted(f))
	if why == holdsCodes || why == holdsFlags || why == holdsNoAmounts {
		among = append(among, g.possible(f)...)
	}
	return g.fitting(f, among)
}

// takeAsCode reads a column that has codes in place of names as what it is. Rows' numbers are no codes, since they change
// with the order of the list.
func (g guesser) takeAsCode(column int, v values) {
	switch {
	case v.mostly(v.counting) || v.repeat():
	case !g.has(code) && !g.chosen[code]:
		g.of[code], g.codeIsID = []int{column}, false
	case !g.has(barcode) && !g.chosen[barcode] && v.mostly(v.barcodes):
		g.of[barcode] = []int{column}
	}
}

// weighTax takes no rates from a column of amounts, classes or flags. Such a column still says which articles are untaxed.
func (g guesser) weighTax() {
	var doubt spreadsheet.Remark
	var withoutRates []int
	for _, column := range g.taxCandidates() {
		heading, t := g.header[column], taxValuesOf(g.sample, []int{column}, g.of[price], isUsualRate)
		areRates := !t.areAmounts && !t.areClasses && !valuesOf(g.sample, column).areFlags()
		if areRates || g.chosen[tax] || g.isOwn {
			g.of[tax] = []int{column}
			if withoutRates != nil {
				g.doubts = append(g.doubts, otherTaken.With(doubt, heading))
			}
			if t.unusual != "" {
				g.doubts = append(g.doubts, unusualRate.With(heading, t.unusual))
			}
			return
		}
		withoutRates, doubt = []int{column}, holdsNoRates.With(heading)
	}
	if withoutRates != nil {
		g.of[tax], g.of[taxable] = nil, append(g.of[taxable], withoutRates...)
		g.doubts = append(g.doubts, doubt)
	}
}

// weighFirstTax leaves out a column of the first tax that has amounts, classes or flags.
func (g guesser) weighFirstTax() {
	if !g.has(firstTax) || g.isOwn {
		return
	}
	columns := g.of[firstTax]
	heading, t := g.header[columns[0]], taxValuesOf(g.sample, columns, g.of[price], isUsualFirstRate)
	areRates := !t.areAmounts && !t.areClasses && !valuesOf(g.sample, columns...).areFlags()
	switch {
	case !areRates && !g.chosen[firstTax]:
		g.of[firstTax] = nil
		g.doubts = append(g.doubts, notTaken.With(holdsNoRates.With(heading)))
	case t.unusual != "":
		g.doubts = append(g.doubts, unusualRate.With(heading, t.unusual))
	}
}

func (g guesser) taxCandidates() []int {
	if g.chosen[tax] {
		return g.of[tax]
	}
	return slices.Concat(g.of[tax], slices.DeleteFunc(slices.Clone(g.named[tax]), g.isRead))
}
