// Package articlelist imports a shop's articles from a spreadsheet, and exports them.
//
// Read needs only the file. Preview compares it with the shop's articles, and Import writes the plan in one transaction,
// in the frame of package listimport. A list with a fault changes nothing (TestAllFaultsAndNothingHalf). Only a new
// article takes its stock from a list, and an empty or missing cell leaves a known article as it is
// (TestSecondImport).
//
// Each habit of a vendor follows from the columns that a sheet has. So does the vendor whose ids it has (ids.go), and
// identify.go finds each row's article by these and its other names.
package articlelist

import (
	"cmp"
	"slices"
	"strings"

	"comanda/handlers/internal/listimport"
	"comanda/handlers/spreadsheet"
	"comanda/schema/till"
)

// MostArticles bounds a list, since sales wait for its transaction.
const MostArticles = 100_000

// Options say what a file leaves open.
type Options struct {
	Currency string // of prices that name none; "" means that of the shop's articles
	Decimal  string // spreadsheet.Point, spreadsheet.Comma or ""
	Shop     string // whose prices and stock are read, if the file has several; "" means the first
	Tax      string // the rate of new articles that have none in the file
	AddTax   bool   // the file's prices lack the tax
	IDs      string // FollowIDs or IgnoreIDs; with "", an id that contradicts the shop's articles is a fault
}

// List is a file that was read.
type List struct {
	Shops []string // that have columns of their own

	opt     Options
	entries []entry
	vendors []string // whose ids it has
	report  listimport.Report
	skipped spreadsheet.Remarks
}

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
	sheets, report := listimport.Read(data, strings.Fields(strings.Join(headers[:vendorID], " ")))
	rows := 0
	for _, s := range sheets {
		rows += len(s.Rows)
	}
	if rows > MostArticles || report.Faults.Has(spreadsheet.TooManyRows) || report.Faults.Has(spreadsheet.TooLarge) {
		return List{report: listimport.Refusal(tooLong.With(MostArticles, spreadsheet.MaxBytes>>20))}
	}
	l := List{opt: opt, report: report, entries: make([]entry, 0, rows)}
	for _, s := range sheets {
		at, c := spreadsheet.Place{Sheet: s.Name}, findColumns(s.Header, opt.Shop)
		l.Shops = append(l.Shops, c.shops...)
		switch {
		case s.Header == nil:
			l.report.LeaveOut(at, noHeader.With())
		case len(c.shops) > 0 && c.shop == "":
			l.report.Faults.Add(at, noShop.With(opt.Shop, strings.Join(c.shops, ", ")))
		case !c.has(code, name, barcode):
			l.report.LeaveOut(at, noArticleColumn.With(strings.Join(s.Header, ", ")))
		case !c.has(price) && (len(sheets) > 1 || (!c.has(stock, minimum, unit, byWeight, tax, archived) && len(slices.Concat(c.of[code], c.of[name], c.of[barcode])) < 2)):
			l.report.LeaveOut(at, noPriceColumn.With(strings.Join(s.Header, ", ")))
		default:
			l.readSheet(s, c)
		}
	}
	l.checkIDs()
	l.report.End(len(l.entries), noRows)
	return l
}

// reader reads the rows of one sheet.
type reader struct {
	*List
	columns
	header  []string
	vendor  string // see vendorOf
	numbers [fields]spreadsheet.Numbers
	firsts  map[string]spreadsheet.Row // the row with the name, by handle
	parents map[string]spreadsheet.Row // the rows with variations, by both names that a variation may give them
	noted   map[string]bool            // the notes that were given once for the whole sheet
}

func (l *List) readSheet(s spreadsheet.Sheet, c columns) {
	at := spreadsheet.Place{Sheet: s.Name}
	if l.opt.AddTax {
		l.report.Notes.Add(at, columnsReadNet.With(c.read(s.Header)))
	} else {
		l.report.Notes.Add(at, columnsRead.With(c.read(s.Header)))
	}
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
	r.numbers[stock], r.numbers[minimum] = s.Numbers(mark, c.of[stock]...), s.Numbers(mark, c.of[minimum]...)
	for _, row := range slices.Backward(s.Rows) {
		if of := r.text(row, handle); of != "" && r.text(row, name) != "" {
			r.firsts[of] = row
		}
		if r.word(row, kind) == "variable" {
			r.parents[r.text(row, code)], r.parents["id:"+cmp.Or(r.text(row, vendorID), r.text(row, code))] = row, row
		}
	}
	for _, row := range s.Rows {
		if why, skip := r.skip(row); skip {
			l.skipped.Add(row.Place, why)
		} else {
			l.entries = append(l.entries, r.entry(row))
		}
	}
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
