package articlelist

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"comanda/handlers/spreadsheet"
	"comanda/schema/money"
	"comanda/schema/till"
)

// entry is one row. An empty field of its form is one that the row does not give.
type entry struct {
	at spreadsheet.Place
	till.ArticleForm
	identity  string        // by which the list knows it, or ""
	id        till.VendorID // that identity, if a vendor knows it too
	codeIsID  bool
	openPrice bool // the row says that the price is asked for at each sale
	archived  *bool
	stock     *money.Amount
	faults    spreadsheet.Remarks
	ifNew     spreadsheet.Remarks // faults that count only for a new article
}

// The values of cells, as spreadsheet.Words writes them.
var (
	yes        = strings.Fields(`y yes s si true verdadero 1 x`)
	no         = strings.Fields(`n no false falso 0 none ninguno`)
	noValue    = []string{"", "n a", "na", "n d", "parent", "no aplica", "not tracked", "ilimitado", "unlimited"}
	openPrices = []string{"variable", "open", "abierto", "libre"}
	untaxed    = append([]string{"exento", "exenta", "exempt", "zero rate", "tasa cero", "tasa 0", "sin iva"}, no...)
	kilos      = strings.Fields(`kg kgs kgm kilo kilos kilogram kilograms kilogramo kilogramos granel peso weight`)
	pieces     = strings.Fields(`piece pieces pc pcs each ea item unit units pieza piezas pz pza pzas pzs unidad unidades u ud uds un h87 paquete paq pack kit caja box bolsa bag botella bottle lata can`)
)

// guarded finds the apostrophes with which an export keeps a text from being a formula.
var guarded = regexp.MustCompile(`((?:^|;)[\s"]*)'([-=+@])|^'(')`)

func (r *reader) text(row spreadsheet.Row, f field) string {
	text := row.Cell(r.of[f]...).Text
	if strings.Contains(text, "'") {
		return guarded.ReplaceAllString(text, "$1$2$3")
	}
	return text
}

// shared returns a cell that a variant leaves to its article's first row.
func (r *reader) shared(row spreadsheet.Row, columns ...int) string {
	return cmp.Or(row.Cell(columns...).Text, r.firsts[r.text(row, handle)].Cell(columns...).Text)
}

func (r *reader) word(row spreadsheet.Row, f field) string {
	if !r.has(f) {
		return ""
	}
	return spreadsheet.Words(r.shared(row, r.of[f]...))
}

// skip says why a row is no article.
func (r *reader) skip(row spreadsheet.Row) (why spreadsheet.Remark, skip bool) {
	filled := 0
	for f := range vendorID {
		if row.Cell(r.of[f]...).Text != "" {
			filled++
		}
	}
	called := cmp.Or(r.text(row, name), r.text(row, code), r.text(row, handle))
	switch kind := r.word(row, kind); {
	case row.Faults != nil:
		return why, false
	case kind == "variable" || kind == "grouped":
		return onlyVariants.With(called), true
	case (r.text(row, code) == "" || r.text(row, name) == "") && row.IsTotal():
		return spreadsheet.TotalSkipped.With(), true
	case filled == 0 || (filled == 1 && r.text(row, price) == "" && r.text(row, option1) == ""):
		return noArticle.With(), true
	case slices.Contains(no, r.word(row, forSale)):
		return notForSale.With(called), true
	}
	return why, false
}

func (r *reader) entry(row spreadsheet.Row) entry {
	e := entry{at: row.Place}
	if row.Faults != nil {
		e.faults = row.Faults
		return e
	}
	r.readNames(row, &e)
	r.readPrice(row, &e)
	r.readTax(row, &e)
	r.readStock(row, &e)
	r.readUnit(row, &e)
	switch flag, state := r.word(row, archived), r.word(row, status); {
	case slices.Contains(yes, flag) || slices.Contains([]string{"archived", "archivado", "inactive", "inactivo"}, state):
		e.archived = new(true)
	case slices.Contains(no, flag) || state == "active" || state == "activo":
		e.archived = new(false)
	}
	return e
}

func (r *reader) readNames(row spreadsheet.Row, e *entry) {
	e.SKU, e.Name = asCode(r.text(row, code)), cmp.Or(r.text(row, name), r.text(r.firsts[r.text(row, handle)], name))
	var options []string
	for _, f := range []field{option1, option2, option3} {
		value := r.text(row, f)
		// Shopify and Square give the only variant of a product a name of their own.
		isShopifysDefault := value == "Default Title"
		isSquaresDefault := value == "Regular" && r.has(vendorID) && !r.codeIsID
		if value == "" || isShopifysDefault || isSquaresDefault {
			continue
		}
		options = append(options, value)
	}
	if e.Name != "" && len(options) > 0 {
		e.Name += " - " + strings.Join(options, " / ")
	}
	e.Name = norm.NFC.String(e.Name)
	r.readID(row, e, options)
	cells := []string{e.SKU, e.Name}
	for _, i := range r.of[barcode] {
		cells, e.Barcodes = append(cells, row.Cell(i).Text), append(e.Barcodes, splitBarcodes(row.Cell(i).Text)...)
	}
	for _, text := range cells {
		switch {
		case spreadsheet.CheckID(strings.ToUpper(text)) != nil:
			e.faults = append(e.faults, rounded.With(text))
		case spreadsheet.IsFailedFormula(text):
			e.faults = append(e.faults, formulaError.With(text))
		case spreadsheet.IsGarbled(text):
			r.report.Notes.Add(row.Place, garbled.With(text))
		}
	}
	if e.faults != nil {
		e.SKU, e.Name, e.Barcodes = "", "", nil // so that they meet no other row's
	}
	if e.Name == "" && r.has(name) {
		e.ifNew = append(e.ifNew, noName.With())
	}
}

func (r *reader) readID(row spreadsheet.Row, e *entry, options []string) {
	if r.opt.IDs == IgnoreIDs {
		return
	}
	e.identity, e.codeIsID = r.text(row, vendorID), r.codeIsID
	id := till.VendorID{Vendor: r.vendor, ID: e.identity}
	if e.identity == "" && r.text(row, handle) != "" {
		e.identity = strings.Join(append(options, r.text(row, handle)), "/")
	}
	if id.IsHandle() {
		id.ID = e.identity
	}
	isPlain := len(id.ID) <= mostIDBytes && !strings.ContainsFunc(id.ID, unicode.IsControl)
	if id.Vendor != "" && id.ID != "" && isPlain {
		e.id = id
	}
}

// mostIDBytes is far more than any vendor's id has, and fits into an index.
const mostIDBytes = 600

// formatted finds a long code that a spreadsheet has written as a number: 7,501,234,567,890 or 7501234567890.00.
var formatted = regexp.MustCompile(`^(\d{1,3}(?:,\d{3}){3,}|\d{8,})(?:[.,]00?)?$`)

func asCode(text string) string {
	if strings.ContainsAny(text, ".,") && formatted.MatchString(text) {
		return strings.ReplaceAll(formatted.ReplaceAllString(text, "$1"), ",", "")
	}
	return text
}

func splitBarcodes(text string) (codes []string) {
	for part := range strings.FieldsFuncSeq(asCode(text), func(r rune) bool { return strings.ContainsRune(",;|\n", r) }) {
		switch groups := strings.Fields(part); {
		case slices.Contains(noValue, spreadsheet.Words(part)) || strings.Trim(part, "0 ") == "":
		case strings.Trim(part, "0123456789 ") != "":
			codes = append(codes, strings.TrimSpace(part))
		case len(groups[0]) >= 8:
			codes = append(codes, groups...)
		default: // as it is printed: 7 501234 567890
			codes = append(codes, strings.Join(groups, ""))
		}
	}
	return codes
}

func (r *reader) readPrice(row spreadsheet.Row, e *entry) {
	if !r.has(price) {
		e.ifNew = append(e.ifNew, noPriceColumn.With(strings.Join(r.header, ", ")))
		return
	}
	cell := row.Cell(r.of[price]...)
	if offer := row.Cell(r.of[salePrice]...); offer.Text != "" && r.text(row, saleDates) != "" {
		r.report.Notes.Add(row.Place, datedOffer.With(offer.Text))
	} else if offer.Text != "" {
		cell = offer
	}
	named := cmp.Or(r.text(row, currency), spreadsheet.HeaderCurrency(r.header[r.of[price][0]]))
	if e.openPrice = slices.Contains(openPrices, strings.ToLower(cell.Text)); e.openPrice || cell.Text == "" {
		m, _ := r.numbers[price].Read(spreadsheet.Number("0"), named)
		e.Currency = till.Currency(m.Currency)
		return
	}
	m, faults := r.numbers[price].Read(cell, named)
	if m.Negative {
		faults = append(faults, negative.With(cell.Text))
	}
	e.faults = append(e.faults, faults...)
	if faults == nil {
		e.Price, e.Currency = till.Typed(m.Amount), till.Currency(m.Currency)
	}
}

func (r *reader) readTax(row spreadsheet.Row, e *entry) {
	var sum money.Amount
	var applied []string
	for _, t := range r.taxes {
		text := r.shared(row, t.index)
		if word := spreadsheet.Words(text); slices.Contains(yes, word) && !t.rate.IsZero() {
			sum, applied = sum.Add(t.rate), append(applied, r.header[t.index])
		} else if !slices.Contains(yes, word) && !slices.Contains(no, word) {
			continue
		}
		e.TaxRate = till.Typed(sum.String())
	}
	if len(applied) > 1 {
		r.noteOnce(row.Place, taxesAdded, strings.Join(applied, " + "))
	}
	switch text, class := r.text(row, tax), r.classOf(row); {
	case e.TaxRate != "":
	case slices.Contains(untaxed, r.word(row, tax)) || slices.Contains(untaxed, r.word(row, taxable)) || slices.Contains(untaxed, class):
		e.TaxRate = "0"
	case !slices.Contains(noValue, r.word(row, tax)):
		rate, err := till.Typed(text).Rate()
		if err != nil {
			e.faults = append(e.faults, badTax.With(text))
		} else if !strings.HasSuffix(text, "%") && money.Whole(1).Above(rate) { // a spreadsheet keeps 16 % as 0.16
			rate = rate.Of(money.Whole(100), money.Whole(1), 2)
		}
		e.TaxRate = till.Typed(rate.Short().String())
	case class == "parent" || (!slices.Contains(noValue, class) && class != "standard"):
		r.noteOnce(row.Place, otherTaxClass, class)
	}
}

// classOf is a row's tax class. A variation's stays "parent" only if the list lacks its parent.
func (r *reader) classOf(row spreadsheet.Row) string {
	class, of := r.word(row, taxClass), r.text(row, parent)
	if above, listed := r.parents[of]; class == "parent" && of != "" && listed {
		return r.word(above, taxClass)
	}
	return class
}

// mostStock is the bound of a count at the till.
var mostStock = money.Whole(9_999_999)

// quantity reads a stock or a minimum, to the gram. It is nil if the row has none.
func (r *reader) quantity(row spreadsheet.Row, f field) (*money.Amount, spreadsheet.Remarks) {
	cell := row.Cell(r.of[f]...)
	if slices.Contains(noValue, spreadsheet.Words(cell.Text)) {
		return nil, nil
	}
	m, faults := r.numbers[f].Read(cell, "")
	if faults.Has(spreadsheet.AmbiguousNumber) {
		return nil, faults
	}
	whole, part, _ := strings.Cut(m.Amount, ".")
	n, err := money.Parse(whole + "." + (part + "0000")[:till.Grams+1])
	if err != nil || faults != nil || n.Above(mostStock) || (m.Negative && f == minimum) {
		return nil, spreadsheet.Remarks{badQuantity.With(cell.Text, r.header[r.of[f][0]])}
	}
	if n.Short().Places() > till.Grams {
		n = n.Of(money.Whole(1), money.Whole(1), till.Grams)
	}
	if m.Negative {
		n = n.Neg()
	}
	return new(n.Short()), nil
}

func (r *reader) readStock(row spreadsheet.Row, e *entry) {
	if slices.Contains(no, r.word(row, tracked)) {
		return
	}
	level, faults := r.quantity(row, stock)
	e.stock, e.ifNew = level, append(e.ifNew, faults...)
	least, faults := r.quantity(row, minimum)
	uncounted := level == nil && r.text(row, stock) != "" // Eleventa gives those the minimum 0 too
	e.faults = append(e.faults, faults...)
	if least != nil && !(uncounted && least.IsZero()) {
		e.Minimum = till.Typed(least.String())
	}
}

func (r *reader) readUnit(row spreadsheet.Row, e *entry) {
	words := strings.Fields(r.word(row, unit))
	among := func(all []string) bool {
		return slices.ContainsFunc(words, func(w string) bool { return slices.Contains(all, w) })
	}
	switch weighed := r.word(row, byWeight); {
	case slices.Contains(yes, weighed):
		e.Unit = till.Kilo
	case slices.Contains(no, weighed) || among(pieces):
		e.Unit = till.Piece
	case among(kilos) && !strings.ContainsAny(words[0], "23456789"): // "5 kg" is a sack
		e.Unit = till.Kilo
	case len(words) > 0:
		r.noteOnce(row.Place, otherUnit, r.text(row, unit))
	}
}
