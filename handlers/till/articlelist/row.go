package articlelist

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"comanda/handlers/text/spreadsheet"
	"comanda/schema/money"
	"comanda/schema/till"
)

// The values of cells, as spreadsheet.Words writes them.
var (
	yes          = strings.Fields(`y yes s si true verdadero 1 x`)
	no           = strings.Fields(`n no false falso 0 none ninguno`)
	notKept      = []string{"n a", "na", "no aplica", "not tracked", "ilimitado", "unlimited"}
	noDepartment = []string{"", "sin departamento", "sin categoria", "sin categorizar", "uncategorized", "uncategorised"}
	openPrices   = []string{"variable", "open", "abierto", "libre"}
	untaxed      = append([]string{"exento", "exenta", "exempt", "zero rate", "tasa cero", "tasa 0", "sin iva", "sin impuesto", "sin impuestos",
		"exentos", "excluido", "excluida", "excluidos", "excluded", "exonerado", "exonerada", "inafecto", "inafecta", "no gravado", "no gravada", "no objeto",
		"no sujeto", "no sujeta", "no causa", "zero rated", "no tax", "no vat", "tax free", "tax exempt", "non taxable", "not taxable"}, no...)
	kilos  = strings.Fields(`kg kgs kgm kilo kilos kilogram kilograms kilogramo kilogramos granel peso weight`)
	pieces = strings.Fields(`piece pieces pc pcs each ea item unit units pieza piezas pz pza pzas pzs unidad unidades u ud uds un h87 paquete paq pack kit caja box bolsa bag botella bottle lata can`)
)

// guarded finds the apostrophes with which an export keeps a text from being a formula.
var guarded = regexp.MustCompile(`((?:^|;)[\s"]*)'([-=+@])|^'(')`)

func (r *reader) text(row spreadsheet.Row, f field) string {
	text := row.Cell(r.of[f]...).Text
	if f != name && !r.isOwn && isNull(text) {
		return ""
	}
	return unguarded(text)
}

func unguarded(text string) string {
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
	for f := range fields {
		isOfArticle := f < vendorID || f == tracked // the fields from vendorID on are those of exports, which fill them in any row
		if isOfArticle && row.Cell(r.of[f]...).Text != "" {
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
	case !r.isOwn && !slices.ContainsFunc(row.Cells, func(c spreadsheet.Cell) bool { return !isNone(c.Text) }):
		return noArticle.With(), true
	case filled == 0 || (filled == 1 && r.text(row, price) == "" && r.text(row, option1) == ""):
		return noArticle.With(), true
	case slices.Contains(no, r.word(row, forSale)):
		return notForSale.With(called), true
	}
	return why, false
}

func (r *reader) entry(row spreadsheet.Row) entry {
	e := entry{at: row.Place, sheet: r.facts}
	if row.Faults != nil {
		e.addFaults(row.Faults...)
		return e
	}
	r.readNames(row, &e)
	r.readPrice(row, &e)
	r.readCost(row, &e)
	r.readStock(row, &e)
	var texts []byte
	for _, k := range columnKinds {
		if k.sets == "" {
			continue
		}
		text, faults := r.textOf(k, row)
		e.addFaults(faults...)
		texts = append(append(texts, text...), textEnd...)
	}
	e.texts = string(texts)
	e.detach()
	return e
}

func (r *reader) textOf(k columnKind, row spreadsheet.Row) (string, spreadsheet.Remarks) {
	if k.read == nil {
		return unguarded(r.cell(row, k.of[0]).Text), nil
	}
	return k.read(r, row)
}

func (r *reader) readArchived(row spreadsheet.Row) (string, spreadsheet.Remarks) {
	switch flag, state := r.word(row, archived), r.word(row, status); {
	case slices.Contains(yes, flag) || slices.Contains([]string{"archived", "archivado", "inactive", "inactivo"}, state):
		return "true", nil
	case slices.Contains(no, flag) || state == "active" || state == "activo":
		return "false", nil
	}
	return "", nil
}

func (r *reader) readNames(row spreadsheet.Row, e *entry) {
	e.SKU = asCode(unguarded(r.cell(row, code).Text))
	if r.noCodes[e.SKU] {
		e.SKU = ""
	}
	e.Name = cmp.Or(r.text(row, name), r.text(r.firsts[r.text(row, handle)], name))
	if e.SKU != "" && r.sharedCodes[productCode{r.text(row, handle), r.text(row, code)}] {
		e.SKU, e.sharesCode = "", true
	}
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
		cells, e.Barcodes = append(cells, row.Cell(i).Text), append(e.Barcodes, splitBarcodes(unguarded(row.Cell(i).Text))...)
	}
	for _, text := range cells {
		switch {
		case spreadsheet.CheckID(strings.ToUpper(text)) != nil:
			e.addFaults(rounded.With(text))
		case spreadsheet.IsFailedFormula(text):
			e.addFaults(formulaError.With(text))
		case spreadsheet.IsGarbled(text):
			r.report.Notes.Add(row.Place, garbled.With(text))
		}
	}
	if e.faults != nil {
		e.SKU, e.Name, e.Barcodes = "", "", nil // so that they meet no other row's
	}
}

func (r *reader) readID(row spreadsheet.Row, e *entry, options []string) {
	if r.opt.IDs == IgnoreIDs {
		return
	}
	e.identity = unguarded(r.cell(row, vendorID).Text)
	if r.codeIsID && r.noCodes[e.identity] {
		e.identity = ""
	}
	id := till.VendorID{Vendor: r.vendor, ID: e.identity}
	if e.identity == "" && r.text(row, handle) != "" {
		e.identity = strings.Join(append(options, r.text(row, handle)), "/")
	}
	if id.IsHandle() {
		id.ID = e.identity
	}
	isPlain := len(id.ID) <= mostIDBytes && !strings.ContainsFunc(id.ID, unicode.IsControl)
	e.hasID = id.Vendor != "" && id.ID != "" && isPlain
}

// mostIDBytes is far more than any vendor's id has, and fits into an index.
const mostIDBytes = 600

var (
	// formatted finds a long code that a spreadsheet has written as a number: 7,501,234,567,890, 7.501.234.567.890 or
	// 7501234567890.00. A shorter one with points, such as 1.001.002.003, may be meant so.
	formatted = regexp.MustCompile(`^(\d{1,3}(?:,\d{3}){3,}|\d{1,3}(?:[.\x{a0}\x{202f}]\d{3}){4,}|\d{8,})(?:[.,]00?)?$`)
	// groupedBarcode also finds those of 8 and 12 digits, since no barcode has points of its own.
	groupedBarcode = regexp.MustCompile(`^(\d{1,3}(?:[.,']\d{3}){2,})(?:[.,]00?)?$`)
	dropMarks      = strings.NewReplacer(",", "", ".", "", "'", "", "\u00a0", "", "\u202f", "")
)

func asCode(text string) string {
	if strings.ContainsAny(text, ".,\u00a0\u202f") && formatted.MatchString(text) {
		return dropMarks.Replace(formatted.ReplaceAllString(text, "$1"))
	}
	return text
}

// plainSpace turns a hard or thin space into a plain one.
func plainSpace(r rune) rune {
	if unicode.Is(unicode.Zs, r) {
		return ' '
	}
	return r
}

func splitBarcodes(text string) (codes []string) {
	text = strings.Map(plainSpace, text)
	if m := groupedBarcode.FindStringSubmatch(text); m != nil {
		text = dropMarks.Replace(m[1])
	}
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

// squaresToken is the id that Square writes after a category's name.
var squaresToken = regexp.MustCompile(` \([0-9A-Z]{24}\)$`)

// readDepartment gives a variation the department of its parent.
func (r *reader) readDepartment(row spreadsheet.Row) (string, spreadsheet.Remarks) {
	if !r.has(department) {
		return "", nil
	}
	text := r.shared(row, r.of[department]...)
	if of := r.text(row, parent); text == "" && of != "" {
		text = r.parents[of].Cell(r.of[department]...).Text
	}
	called := norm.NFC.String(unguarded(text))
	if r.isOwn {
		return called, nil
	}
	if r.vendor == till.WooCommerce || r.vendor == till.Square { // they list all categories of an article
		called, _, _ = strings.Cut(strings.ReplaceAll(called, `\,`, ""), ",")
	}
	called, _, _ = strings.Cut(called, " > ")
	if r.vendor == till.Square {
		called = squaresToken.ReplaceAllString(called, "")
	}
	hasEmoji := strings.ContainsFunc(called, func(r rune) bool { return unicode.Is(unicode.So, r) })
	switch {
	case spreadsheet.IsFailedFormula(text):
		return "", spreadsheet.Remarks{formulaError.With(text)}
	case hasEmoji: // it needs no words to be a name
	case isNone(called) || slices.Contains(noDepartment, spreadsheet.Words(called)):
		return "", nil
	case strings.ContainsAny(called[:1], "=+-@"):
		r.noteOnce(row.Place, likeFormula, called)
	}
	return called, nil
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

// readUntracked gives "true" if the row says that no stock is kept, and "false" if it says that one is.
func (r *reader) readUntracked(row spreadsheet.Row) (string, spreadsheet.Remarks) {
	switch flag := r.word(row, tracked); {
	case slices.Contains(yes, flag):
		return "false", nil
	case slices.Contains(no, flag) || slices.Contains(notKept, spreadsheet.Words(r.text(row, stockField))):
		return "true", nil
	}
	return "", nil
}

func (r *reader) saysUntracked(row spreadsheet.Row) bool {
	text, _ := r.readUntracked(row)
	return text == "true"
}

func (r *reader) readStock(row spreadsheet.Row, e *entry) {
	e.blankStock = r.has(stockField) && r.text(row, stockField) == ""
	e.vendorKeepsNone = r.has(tracker) && r.text(row, tracker) == "" // its quantity is 0 all the same
	if e.vendorKeepsNone || r.saysUntracked(row) {
		return
	}
	level, faults := r.quantity(row, stockField)
	e.stock = level
	if faults != nil {
		e.faults = &rowFaults{always: e.ownFaults().always, ofStock: faults}
	}
}

func (r *reader) readMinimum(row spreadsheet.Row) (string, spreadsheet.Remarks) {
	least, faults := r.quantity(row, minimum)
	if least == nil {
		return "", faults
	}
	if least.IsZero() && !r.isOwn && r.saysUntracked(row) { // Eleventa gives an article without a stock the minimum 0
		return "", nil
	}
	return least.String(), nil
}

func (r *reader) readUnit(row spreadsheet.Row) (string, spreadsheet.Remarks) {
	words := strings.Fields(r.word(row, unit))
	among := func(all []string) bool {
		return slices.ContainsFunc(words, func(w string) bool { return slices.Contains(all, w) })
	}
	switch weighed := r.word(row, byWeight); {
	case slices.Contains(yes, weighed):
		return string(till.Kilo), nil
	case slices.Contains(no, weighed) || among(pieces):
		return string(till.Piece), nil
	case among(kilos) && !strings.ContainsAny(words[0], "23456789"): // "5 kg" is a sack
		return string(till.Kilo), nil
	case len(words) > 0 && !isNone(r.shared(row, r.of[unit]...)):
		r.noteOnce(row.Place, otherUnit, r.text(row, unit))
	}
	return "", nil
}
