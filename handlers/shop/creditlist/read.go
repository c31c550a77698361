// Package creditlist imports a shop's list of credit limits from a spreadsheet.
//
// ReadAs needs only the file, Preview compares it with the book, and Import writes the plan in one transaction, in the
// frame of package listimport. A list with a fault changes nothing (TestAllFaultsAndNothingHalf) unless its odd rows are
// left out, and no import touches a balance.
package creditlist

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"comanda/handlers/shop/order"
	"comanda/handlers/text/spreadsheet"
	"comanda/handlers/till/listimport"
)

// maxLimits bounds the transaction, for which orders wait.
const maxLimits = 20_000

// Choices say what a file leaves open.
type Choices struct {
	Currency string             // of rows that name none; "" means the book's, if it has only one
	Decimal  string             // spreadsheet.Point, spreadsheet.Comma or ""
	Columns  spreadsheet.Choice // by Fields
	Source   string             // whose customers the ids are: a source's name, spreadsheet.None for the shop's own, or "" to tell by the list
	Sources  map[string]string  // the preset of each source in the settings, by its name
	SkipOdd  bool               // rows with faults are left out, and the others count
}

// List is a file that was read.
type List struct {
	Header  []string          // of the sheet that was read first, or else of the widest
	Columns map[string]string // the first that was read for each field of it

	opt       Choices
	vendor    vendor
	unlimited int // rows without a limit
	entries   []entry
	report    listimport.Report
	layout    listimport.Layout
}

type entry struct {
	at       spreadsheet.Place
	id, name string // either may be ""
	limit    spreadsheet.Money
	total    bool // it looks like a row of totals
	faults   spreadsheet.Remarks
}

// ReadAs reads every sheet that has a column of customers and one of limits.
func ReadAs(data []byte, opt Choices) List {
	file, report := listimport.Read(data, "customers", allNames(), opt.Columns)
	l := List{opt: opt, report: report}
	for _, s := range file.Sheets {
		at, header := spreadsheet.Place{Sheet: s.Name}, strings.Join(s.Header, ", ")
		chosen := file.ChoiceFor(s)
		c, faults := findColumns(s.Sheet, chosen)
		faults = append(faults, chosenTwice(s, chosen)...)
		if len(l.entries) == 0 && (len(s.Header) > len(l.Header) || len(c["limit"]) > 0) {
			l.Header, l.Columns = s.Header, s.Named(c)
			l.layout = file.Layout(s, shownFields, c)
		}
		switch limits := c["limit"]; {
		case s.Headless && len(chosen) == 0:
			l.report.LeaveOut(at, NoHeader.With())
		case faults != nil:
			l.report.LeaveOut(at, faults...)
		case len(limits) == 0:
			l.report.LeaveOut(at, NoLimitColumn.With(header))
		case len(c["id"])+len(c["name"]) == 0:
			l.report.LeaveOut(at, NoCustomerColumn.With(header))
		case !oneForEachCurrency(s.Sheet, limits):
			l.report.Faults.Add(at, TwoLimitColumns.With(s.Header[limits[0]], s.Header[limits[1]]))
		default:
			l.readSheet(s.Sheet, c)
		}
	}
	if len(l.entries) > maxLimits {
		return List{opt: opt, report: listimport.Refusal(tooManyLimits.With(maxLimits))}
	}
	if len(l.entries) == 0 && l.unlimited > 0 {
		l.report.Faults = append(l.report.Faults, noLimits.With())
		return l
	}
	l.report.End(len(l.entries), noRows)
	if l.unlimited > 0 {
		l.report.Notes = append(l.report.Notes, withoutLimit.With(l.unlimited))
	}
	return l
}

// Layout says what each column was taken for.
func (l List) Layout() listimport.Layout { return l.layout }

// chosenTwice lets the id and the name share a column, since a small shop knows its customers by their names.
func chosenTwice(s listimport.Sheet, chosen spreadsheet.Choice) spreadsheet.Remarks {
	apart := maps.Clone(chosen)
	if apart["id"] == apart["name"] {
		delete(apart, "id")
	}
	return s.ChosenTwice(apart)
}

func oneForEachCurrency(s spreadsheet.Sheet, limits []int) bool {
	codes := map[string]bool{"": true}
	for _, i := range limits {
		codes[spreadsheet.HeaderCurrency(s.Header[i])] = true
	}
	return len(limits) == 1 || len(codes) > len(limits)
}

var scaled = regexp.MustCompile(`\b(miles|mil|millones|thousands|millions|000s?|k|cents|centavos)\b`)

// cutNumber matches two cells that may be one number, cut at its comma.
var cutNumber = regexp.MustCompile(`^\D*[1-9]\d{0,2},\d{3}(\.\d+)?$`)

func (l *List) readSheet(s spreadsheet.Sheet, c spreadsheet.Columns) {
	at, limits := spreadsheet.Place{Sheet: s.Name}, c["limit"]
	var read []string
	for _, field := range shownFields {
		for _, i := range c[field] {
			read = append(read, s.Header[i])
		}
	}
	if len(l.entries) > 0 { // the layout shows those of the first sheet
		l.report.Notes.Add(at, columnsRead.With(strings.Join(read, ", ")))
	}
	for _, i := range s.Find(balanceNames...) {
		if !slices.Contains(limits, i) {
			l.report.Notes.Add(at, balanceIgnored.With(s.Header[i]))
		}
	}
	l.vendor = cmp.Or(l.vendor, vendorByColumns(s))
	s.Rows = l.withLimits(s.Rows, c)
	for _, column := range limits {
		if scaled.MatchString(spreadsheet.Words(s.Header[column])) {
			l.report.Faults.Add(at, scaledColumn.With(s.Header[column]))
		}
		l.readLimits(s, c, column)
	}
}

// withLimits leaves out the rows without a limit, as an export has them, and a footer: last rows that name no customer.
func (l *List) withLimits(rows []spreadsheet.Row, c spreadsheet.Columns) []spreadsheet.Row {
	nameless := func(row spreadsheet.Row) bool { return row.Cell(c["id"]...).Text+nameOf(row, c) == "" }
	rows = slices.DeleteFunc(slices.Clone(rows), func(row spreadsheet.Row) bool {
		empty := row.Cell(c["limit"]...).Text == "" && row.Faults == nil
		if empty && !nameless(row) && !row.IsTotal() {
			l.unlimited++
		}
		return empty
	})
	for len(rows) > 1 && nameless(rows[len(rows)-1]) {
		l.report.Notes.Add(rows[len(rows)-1].Place, footer.With())
		rows = rows[:len(rows)-1]
	}
	return rows
}

func (l *List) readLimits(s spreadsheet.Sheet, c spreadsheet.Columns, column int) {
	numbers, code := s.Numbers(l.opt.Decimal, column), spreadsheet.HeaderCurrency(s.Header[column])
	for _, row := range s.Rows {
		if row.Cell(column).Text == "" && row.Faults == nil {
			continue // its limit is in another currency's column
		}
		e := customerOf(row, c)
		limit, faults := numbers.Read(row.Cell(column), cmp.Or(row.Cell(c["currency"]...).Text, code))
		e.limit, e.faults = limit, append(e.faults, faults...)
		e.limit.Currency = cmp.Or(limit.Currency, code, strings.ToUpper(strings.TrimSpace(l.opt.Currency)))
		if limit.Negative {
			e.faults = append(e.faults, negative.With(row.Cell(column).Text))
		}
		if whole, next := row.Cell(column).Text, row.Cell(column+1).Text; cutNumber.MatchString(whole+","+next) && !slices.Contains(slices.Concat(c["limit"], c["id"]), column+1) {
			l.report.Doubts.Add(row.Place, cutLimit.With(whole, next))
		}
		if row.Faults != nil {
			e.faults = row.Faults
		}
		l.entries = append(l.entries, e)
	}
}

func customerOf(row spreadsheet.Row, c spreadsheet.Columns) entry {
	e := entry{at: row.Place, id: row.Cell(c["id"]...).Text, name: norm.NFC.String(nameOf(row, c))}
	e.total = row.IsTotal() && (e.id == "" || e.name == "")
	if e.id == "" && e.name == "" {
		e.faults = append(e.faults, noCustomer.With())
	}
	for _, text := range []string{e.id, e.name} {
		if spreadsheet.IsFailedFormula(text) {
			e.faults = append(e.faults, formulaError.With(text))
		} else if spreadsheet.IsGarbled(text) {
			e.faults = append(e.faults, wrongEncoding.With(text))
		} else if text != "" && order.CheckID("", text) != "" {
			e.faults = append(e.faults, badCustomer.With(text))
		}
		e.faults = append(e.faults, spreadsheet.CheckID(text)...)
	}
	return e
}
