package articlelist

import (
	"cmp"
	"slices"
	"strings"

	"comanda/handlers/text/spreadsheet"
	"comanda/handlers/till/listimport"
	"comanda/schema/till"
)

// MostArticles bounds a list, since all its rows are in memory while it is planned.
const MostArticles = 100_000

// Options say what a file leaves open.
type Options struct {
	Currency string // of prices that name none; "" means that of the shop's articles, or else of its set-up
	Decimal  string // spreadsheet.Point, spreadsheet.Comma or ""
	Shop     string // whose prices and stock are read, if the file has several; "" means the first
	Tax      string // the rate of new articles that have none in the file
	AddTax   bool   // the file's prices lack the tax
	Costs    string // CostsWithTax or CostsWithoutTax, where their heading does not say it; "" means as the shop types them
	Stock    string // KeepStock or KeepNoStock, for new articles of a list without stock; "" keeps it
	IDs      string // FollowIDs or IgnoreIDs; with "", an id that contradicts the shop's articles is a fault

	Columns spreadsheet.Choice // by Fields
	SkipOdd bool               // rows with faults are left out, and the others count
}

// The values of Options.Stock.
const (
	KeepStock   = "keep"
	KeepNoStock = "none"
)

// List is a file that was read.
type List struct {
	Shops []string // that have columns of their own

	opt     Options
	entries []entry
	vendors []string // whose ids it has
	report  listimport.Report
	layout  listimport.Layout
	skipped spreadsheet.Remarks
}

// Layout says what each column was taken for.
func (l List) Layout() listimport.Layout { return l.layout }

// Read reads every sheet that has articles.
func Read(data []byte, opt Options) List {
	opt.Currency = strings.ToUpper(strings.TrimSpace(opt.Currency))
	if opt.Currency != "" && till.Currency(opt.Currency).Check() != nil {
		return List{report: listimport.Refusal(badCurrency.With(opt.Currency))}
	}
	if _, err := till.Typed(opt.Tax).Rate(); err != nil {
		return List{report: listimport.Refusal(badTax.With(opt.Tax))}
	}
	if !slices.Contains([]string{"", FollowIDs, IgnoreIDs}, opt.IDs) {
		return List{report: listimport.Refusal(badIDs.With(opt.IDs))}
	}
	if !slices.Contains([]string{"", CostsWithTax, CostsWithoutTax}, opt.Costs) {
		return List{report: listimport.Refusal(badCosts.With(opt.Costs))}
	}
	if !slices.Contains([]string{"", KeepStock, KeepNoStock}, opt.Stock) {
		return List{report: listimport.Refusal(badStock.With(opt.Stock))}
	}
	file, report := listimport.Read(data, "articles", strings.Fields(strings.Join(headers[:vendorID], " ")), opt.Columns)
	rows := 0
	for _, s := range file.Sheets {
		rows += len(s.Rows)
	}
	if rows > MostArticles || report.Faults.Has(spreadsheet.TooManyRows) || report.Faults.Has(spreadsheet.TooLarge) {
		return List{report: listimport.Refusal(tooLong.With(MostArticles, spreadsheet.MaxBytes>>20))}
	}
	l := List{opt: opt, report: report}
	for _, s := range file.Sheets {
		l.addSheet(file, s)
	}
	l.entries = slices.Clone(l.entries) // without the spare capacity
	l.checkIDs()
	l.report.End(len(l.entries), noRows)
	if len(l.entries) > 0 && opt.AddTax {
		l.report.Notes = append(l.report.Notes, taxAdded.With())
	} else if len(l.entries) > 0 {
		l.report.Notes = append(l.report.Notes, taxIncluded.With())
	}
	return l
}

// addSheet reads a sheet if it has the columns of articles.
func (l *List) addSheet(file listimport.File, s listimport.Sheet) {
	at, headings := spreadsheet.Place{Sheet: s.Name}, strings.Join(s.Header, ", ")
	c, choice := findColumns(s.Header, l.opt.Shop), file.ChoiceFor(s)
	faults := c.choose(s, choice)
	if !s.Headless || len(choice) > 0 {
		c.weighValues(s.Sheet)
	}
	l.Shops = append(l.Shops, c.shops...)
	lacksPrice := !c.has(price) && !c.chosen[price]
	isFirst, isRead := len(l.entries) == 0, false
	switch {
	case s.Headless && len(choice) == 0:
		l.report.LeaveOut(at, NoHeader.With())
	case faults != nil:
		l.report.LeaveOut(at, faults...)
	case len(c.shops) > 0 && c.shop == "":
		l.report.Faults.Add(at, noShop.With(l.opt.Shop, strings.Join(c.shops, ", ")))
	case !c.has(code, name, barcode):
		l.report.LeaveOut(at, NoArticleColumn.With(headings))
	case lacksPrice && (len(file.Sheets) > 1 || !c.setsAField()): // it may change known articles, if it is all that its file has
		l.report.LeaveOut(at, NoPriceColumn.With(headings))
	default:
		isRead = true
		if lacksPrice {
			c.ifNew = append(c.ifNew, NoPriceColumn.With(headings))
		}
	}
	if isFirst && (isRead || len(s.Header) > len(l.layout.Header)) {
		l.layout = file.Layout(s, shownFields, c.shown())
	}
	if isRead {
		l.readSheet(s.Sheet, c)
	}
}

// reader reads the rows of one sheet.
type reader struct {
	*List
	columns
	header      []string
	vendor      string // see vendorOf
	facts       *sheetFacts
	numbers     [fields]spreadsheet.Numbers
	firsts      map[string]spreadsheet.Row // the row with the name, by handle
	parents     map[string]spreadsheet.Row // the rows with variations, by both names that a variation may give them
	sharedCodes map[productCode]bool
	noCodes     map[string]bool // see repeatedNones
	noted       map[string]bool // the notes that were given once for the whole sheet
}

// readSheet takes the cells out of the sheet as it goes. They are several times the size of the file, and together with all
// entries they would be the peak memory of an import.
func (l *List) readSheet(s spreadsheet.Sheet, c columns) {
	at := spreadsheet.Place{Sheet: s.Name}
	if len(l.entries) > 0 { // the layout shows those of the first sheet
		l.report.Notes.Add(at, columnsRead.With(c.read(s.Header)))
	}
	l.report.Faults.Add(at, c.questions...)
	l.report.Doubts.Add(at, c.doubts...)
	if len(c.shops) > 1 && l.opt.Shop == "" {
		l.report.Notes.Add(at, FirstShop.With(strings.Join(c.shops, ", "), c.shop))
	}
	r := reader{List: l, columns: c, header: s.Header, firsts: map[string]spreadsheet.Row{}, parents: map[string]spreadsheet.Row{}, noted: map[string]bool{}}
	r.vendor = vendorOf(c, s.Header)
	if r.vendor != "" && !slices.Contains(l.vendors, r.vendor) {
		l.vendors = append(l.vendors, r.vendor)
	}
	r.numbers[price] = s.Numbers(l.opt.Decimal, slices.Concat(c.of[price], c.of[salePrice])...)
	mark := r.quantityMark()
	r.numbers[cost] = s.Numbers(mark, c.of[cost]...)
	r.numbers[stockField], r.numbers[minimum] = s.Numbers(mark, c.of[stockField]...), s.Numbers(mark, c.of[minimum]...)
	for _, row := range slices.Backward(s.Rows) {
		if of := r.text(row, handle); of != "" && r.text(row, name) != "" {
			r.firsts[of] = row
		}
		if r.word(row, kind) == "variable" {
			r.parents[r.text(row, code)], r.parents["id:"+cmp.Or(r.text(row, vendorID), r.text(row, code))] = row, row
		}
	}
	r.sharedCodes = r.codesOfSeveralVariants(s.Rows)
	r.noCodes = r.repeatedNones(s.Rows)
	r.facts = r.sheetFacts()
	for i, row := range s.Rows {
		s.Rows[i].Cells = nil
		if why, skip := r.skip(row); skip {
			l.skipped.Add(row.Place, why)
		} else {
			l.entries = append(l.entries, r.entry(row))
		}
	}
}

func (r *reader) sheetFacts() *sheetFacts {
	return &sheetFacts{
		vendor:        r.vendor,
		codeIsID:      r.codeIsID && r.opt.IDs != IgnoreIDs,
		hasName:       r.has(name),
		hasPrice:      r.has(price),
		hasStock:      r.has(stockField),
		questions:     r.ifNew,
		prices:        r.numbers[price],
		costs:         r.numbers[cost],
		priceCurrency: spreadsheet.HeaderCurrency(r.heading(price)),
		costCurrency:  spreadsheet.HeaderCurrency(r.heading(cost)),
		costBasis:     r.basisOfCosts(),
		hasOurCosts:   isOwnHeading(r.heading(cost), till.FieldCost),
		repeatsCosts:  r.has(downloadedCost),
	}
}

// heading is that of a field's first column, or "".
func (r *reader) heading(f field) string {
	if !r.has(f) {
		return ""
	}
	return r.header[r.of[f][0]]
}

// productCode is a code within the variants of one product.
type productCode struct{ handle, code string }

// codesOfSeveralVariants finds the codes that name a model and none of its sizes. Shopify allows those.
func (r *reader) codesOfSeveralVariants(rows []spreadsheet.Row) map[productCode]bool {
	firstOptions, shared := map[productCode][3]string{}, map[productCode]bool{}
	for _, row := range rows {
		of := productCode{r.text(row, handle), r.text(row, code)}
		if of.handle == "" || of.code == "" {
			continue
		}
		options := [3]string{r.text(row, option1), r.text(row, option2), r.text(row, option3)}
		if first, seen := firstOptions[of]; !seen {
			firstOptions[of] = options
		} else if first != options {
			shared[of] = true
		}
	}
	return shared
}

// quantityMark is the decimal mark of a quantity such as 11.000: that of the prices. Loyverse always writes a point.
func (r *reader) quantityMark() string {
	for mark, thousand := range map[string]string{spreadsheet.Point: "1,000", spreadsheet.Comma: "1.000"} {
		if m, _ := r.numbers[price].Read(spreadsheet.Text(thousand), ""); m.Amount == "1000" {
			return mark
		}
	}
	if r.shop != "" && r.has(handle) {
		return spreadsheet.Point
	}
	return r.opt.Decimal
}

// noteOnce gives a note at the first row that it is true of.
func (r *reader) noteOnce(at spreadsheet.Place, p spreadsheet.Phrase, value string) {
	if !r.noted[p.EN+value] {
		r.noted[p.EN+value] = true
		r.report.Notes.Add(at, p.With(value))
	}
}
