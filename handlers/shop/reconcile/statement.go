package reconcile

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"comanda/handlers/text/spreadsheet"
	"comanda/store/views"
)

// Line is a refund on a statement.
type Line struct {
	spreadsheet.Place
	Reference string `json:"reference"` // its first id
	Amount    string `json:"amount"`
	Currency  string `json:"currency"` // "" if the statement names none
	Day       string `json:"day"`      // in the shop's zone; "" likewise

	at     int64
	ids    [levels][]string
	orders []views.NamedOrder // that its ids lead to
	hold   bool               // the money is only set aside for a dispute
	failed bool               // the refund has failed
	undoes bool               // this row takes an earlier one back
}

// statement is the content of all sheets.
type statement struct {
	lines       []*Line
	chargebacks []*Line
	first, last time.Time      // of rows of any type; zero without dates
	others      map[string]int // rows that are no refunds, by type
	notes       spreadsheet.Remarks
	faults      spreadsheet.Remarks
}

type sheetReader struct {
	*statement
	columns      columns
	layout       Layout
	numbers      spreadsheet.Numbers
	dates        spreadsheet.Dates
	clock, zones []int // columns beside the date
	known        map[string]*time.Location
	shop, zone   *time.Location // zone is that of dates which name none
	currency     string         // in the amount's header
	hasSigns     bool           // money that leaves is negative
	buys         bool           // the account pays suppliers too, so only a negative refund is the shop's
}

func (st *statement) read(s spreadsheet.Sheet, c columns, l Layout, shop *time.Location) {
	if s.Find("fuseauhoraire") != nil {
		l.Dates = cmp.Or(l.Dates, spreadsheet.DayFirst)
	}
	r := sheetReader{statement: st, columns: c, layout: l, shop: shop, zone: shop, known: map[string]*time.Location{},
		numbers: s.Numbers(l.Decimal, c["amount"]...), dates: s.Dates(l.Dates, c["date"]...),
		clock: s.Find("time", "hora", "heure"), zones: s.Find("timezone", "zonahoraria", "fuseauhoraire"), currency: spreadsheet.HeaderCurrency(s.Header[c["amount"][0]])}
	if len(c["date"]) > 0 && strings.HasSuffix(spreadsheet.Key(s.Header[c["date"][0]]), "utc") {
		r.zone = time.UTC
	}
	if l.Columns["amount"] == "" { // a chosen column may be one of debits
		r.buys = vendorOf(s) == "paypal" || s.Find("settlementnetamount") != nil || s.Find(balanceNames...) != nil
	}
	r.hasSigns = r.buys || (slices.Contains([]string{"stripe", "shopify"}, vendorOf(s)) && len(c["type"]) > 0) ||
		slices.ContainsFunc(s.Rows, func(row spreadsheet.Row) bool { return r.isNegative(row) && !row.IsTotal() })
	if len(c["type"]) == 0 {
		st.notes.Add(spreadsheet.Place{Sheet: s.Name}, map[bool]spreadsheet.Phrase{true: negativeRows, false: allRows}[r.hasSigns].With())
	}
	if !hasIDs(c) {
		st.notes.Add(spreadsheet.Place{Sheet: s.Name}, withoutIDs.With())
	}
	for _, row := range s.Rows {
		switch {
		case row.IsTotal() && !strings.ContainsAny(row.Cell(c["date"]...).Text, "-/"): // a dated "Total" is the opposite of "Parcial"
			st.notes.Add(row.Place, spreadsheet.TotalSkipped.With())
		case row.Faults != nil:
			st.faults.Add(row.Place, row.Faults...)
		default:
			r.readRow(row)
			if !st.first.IsZero() && len(c["date"]) > 0 && row.Cell(c["date"]...).Text == "" && row.Line == s.Rows[len(s.Rows)-1].Line {
				st.notes.Add(row.Place, undated.With())
			}
		}
	}
}

// isNegative asks each column of the amount, since Shopify's presentment amount has no sign.
func (r sheetReader) isNegative(row spreadsheet.Row) bool {
	return slices.ContainsFunc(r.columns["amount"], func(i int) bool {
		m, _ := r.numbers.Read(row.Cell(i), "")
		return m.Negative
	})
}

func (r sheetReader) readRow(row spreadsheet.Row) {
	cell := func(field string) spreadsheet.Cell { return row.Cell(r.columns[field]...) }
	money, faults := r.numbers.Read(cell("amount"), cmp.Or(cell("currency").Text, r.currency))
	money.Negative = r.isNegative(row)
	at, dateFaults := r.when(row)
	line := &Line{Place: row.Place, Amount: withDecimals(money.Amount, money.Currency), Currency: money.Currency}
	kind, refund := cell("type").Text, !r.hasSigns || money.Negative || faults != nil
	if len(r.columns["type"]) > 0 {
		refund, line.undoes = isRefund(kind, r.layout.RefundType)
		if kind == "" && money.Negative {
			r.faults.Add(row.Place, noType.With())
		}
	}
	if dateFaults.Has(spreadsheet.AmbiguousDate) { // it decides the period, whatever the row is; one example is enough
		if !r.faults.Has(spreadsheet.AmbiguousDate) {
			r.faults.Add(row.Place, dateFaults...)
		}
		dateFaults = nil
	}
	if !at.IsZero() {
		line.at, line.Day = at.UnixMilli(), at.In(r.shop).Format(time.DateOnly)
	}
	if !refund && r.readChargeback(row, line, money.Negative, faults == nil) {
		return
	}
	if refund && r.buys && faults == nil && !money.Negative && !line.undoes { // a supplier's refund to the shop
		refund, kind = false, kind+" (+)"
	}
	if line.undoes && cell("amount").Text == "" { // Adyen books it in the column of credits
		line.Amount, faults = "", nil
	} else if !refund || (faults == nil && money.Amount == "0") {
		r.others[cmp.Or(strings.Join(strings.Fields(strings.ToLower(kind)), " "), "–")]++
		return
	}
	line.failed = line.undoes || hasStem(cell("status").Text, failureStems)
	r.faults.Add(row.Place, slices.Concat(faults, dateFaults, r.readIDs(row, line))...)
	r.lines = append(r.lines, line)
}

func (r sheetReader) readIDs(row spreadsheet.Row, line *Line) (faults spreadsheet.Remarks) {
	for level, field := range [levels]string{"reference", "payment", "order"} {
		for _, i := range r.columns[field] {
			if id := row.Cell(i).Text; id != "" {
				line.ids[level], line.Reference = append(line.ids[level], id), cmp.Or(line.Reference, id)
				if faults == nil {
					faults = spreadsheet.CheckID(id)
				}
			}
		}
	}
	return faults
}

// when reads a row's time and widens the statement's span by it.
func (r sheetReader) when(row spreadsheet.Row) (time.Time, spreadsheet.Remarks) {
	day := row.Cell(r.columns["date"]...)
	if day.Text == "" {
		return time.Time{}, nil
	}
	zone := r.zoneOf(row.Cell(r.zones...).Text)
	t, timed, faults := r.dates.Read(day, zone)
	if faults != nil {
		return t, faults
	}
	if !timed {
		if exact, ok, _ := r.dates.Read(spreadsheet.Text(t.Format(time.DateOnly)+" "+row.Cell(r.clock...).Text), zone); ok {
			t, timed = exact, true
		}
	}
	end := t
	if !timed {
		t = time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, r.shop)
		end = t.AddDate(0, 0, 1).Add(-time.Millisecond)
	}
	if r.first.IsZero() || t.Before(r.first) {
		r.first = t
	}
	if end.After(r.last) {
		r.last = end
	}
	return t, nil
}

// zoneHours has the abbreviations that PayPal and Adyen write.
var zoneHours = map[string]int{"PST": -8, "PDT": -7, "MST": -7, "MDT": -6, "CST": -6, "CDT": -5, "EST": -5, "EDT": -4, "BST": 1, "CET": 1, "CEST": 2}

func (r sheetReader) zoneOf(name string) *time.Location {
	if r.known[name] == nil {
		r.known[name] = r.zone
		if hours, has := zoneHours[name]; has {
			r.known[name] = time.FixedZone(name, hours*3600)
		} else if zone, err := time.LoadLocation(name); err == nil && name != "" {
			r.known[name] = zone
		}
	}
	return r.known[name]
}

// The beginnings of words in a row's type or status.
var (
	refundStems  = strings.Fields("refund reembols rembours devol devuelt t1107")
	failureStems = strings.Fields("fail cancel revers denied declin reject fall rechaz deneg revert anula annul refus echou rejet")
	// A fee that is returned, or money that is set aside for a refund, reaches no customer.
	notRefundStems = strings.Fields("fee frais comision tarifa reserv transfer tax impuesto shipping envio refundauthorised")
)

func hasStem(text string, stems []string) bool {
	words := " " + spreadsheet.Words(text)
	return slices.ContainsFunc(stems, func(stem string) bool { return strings.Contains(words, " "+stem) })
}

// isRefund reports whether a type is a refund's, and whether it is the failure of one.
func isRefund(kind, chosen string) (refund, undoes bool) {
	switch key := spreadsheet.Key(kind); {
	case chosen != "" && key == spreadsheet.Key(chosen):
		return true, false
	case key == "refundedreversed" || key == "refundfailed":
		return true, true
	case key == "paymentfailurerefund" || !hasStem(kind, refundStems) || hasStem(kind, notRefundStems):
		return false, false
	}
	return true, hasStem(kind, failureStems)
}
