package report

import (
	"time"

	"comanda/handlers/text/spreadsheet"
	"comanda/store/outbox"
	"comanda/store/views"
)

// Report is the money of a period.
type Report struct {
	Period
	views.Totals
	Steps []Step `json:"steps"`

	Till     []TillMoney `json:"till,omitempty"`
	Closings []Closing   `json:"closings,omitempty"`
}

// Step is one of the parts into which Period.Bounds cuts a period.
type Step struct {
	From time.Time `json:"from"`
	views.Totals
}

// Read makes the report of a period. It is incomplete unless Behind is 0.
func Read(tx *outbox.Tx, p Period) (Report, error) {
	bounds := p.Bounds()
	whole, steps, err := views.In(tx).TotalsBetween(bounds)
	r := Report{Period: p, Totals: whole}
	for i, step := range steps {
		r.Steps = append(r.Steps, Step{time.UnixMilli(bounds[i]).In(p.From.Location()), step})
	}
	if err == nil {
		err = r.readTill(tx)
	}
	return r, err
}

// Words translates the name of a column or a sheet.
type Words func(name string) string

func (say Words) table(name string, columns ...string) spreadsheet.Table {
	return say.headed(name, append(columns, "currency", "sold", "sold_count", "returned", "returned_count", "waiting", "waiting_count", "failed", "failed_count", "net",
		"on_credit", "off_debt", "collected", "takings", "cancelled", "cancelled_count")...)
}

func (say Words) headed(name string, columns ...string) spreadsheet.Table {
	t := spreadsheet.Table{Name: say(name)}
	for _, column := range columns {
		t.Header = append(t.Header, say(column))
	}
	return t
}

func row(t views.Total, cells ...spreadsheet.Cell) []spreadsheet.Cell {
	cells = append(cells, spreadsheet.Text(t.Currency))
	for _, tally := range []views.Tally{t.Sold, t.Returned, t.Waiting, t.Failed} {
		cells = append(cells, spreadsheet.Number(tally.Amount), spreadsheet.Count(tally.N))
	}
	for _, amount := range []string{t.Net, t.OnCredit.Amount, t.OffDebt.Amount, t.Collected.Amount, t.Takings} {
		cells = append(cells, spreadsheet.Number(amount))
	}
	return append(cells, spreadsheet.Number(t.Cancelled.Amount), spreadsheet.Count(t.Cancelled.N))
}

// Days is the table for CSV: a row for each day or longer step, source and currency. It has no subtotals, so its columns can be summed.
func (r Report) Days(say Words) spreadsheet.Table {
	t, days := say.table("by_day", "date", "source"), r.Steps
	if r.Span == Day {
		days = []Step{{r.From, r.Totals}}
	}
	for _, day := range days {
		for _, s := range day.BySource {
			t.Rows = append(t.Rows, row(s.Total, spreadsheet.Day(day.From), spreadsheet.Text(s.Source)))
		}
	}
	return t
}

// Sheets are the tables of a workbook: by currency, by source, by day or hour, and those of the till.
func (r Report) Sheets(say Words) []spreadsheet.Table {
	from, to := spreadsheet.Day(r.From), spreadsheet.Day(r.Last())
	currencies, sources := say.table("by_currency", "from", "to"), say.table("by_source", "from", "to", "source")
	for _, t := range r.ByCurrency {
		currencies.Rows = append(currencies.Rows, row(t, from, to))
	}
	for _, s := range r.BySource {
		sources.Rows = append(sources.Rows, row(s.Total, from, to, spreadsheet.Text(s.Source)))
	}
	if r.Span != Day {
		return append([]spreadsheet.Table{currencies, sources, r.Days(say)}, r.tillSheets(say)...)
	}
	hours := say.table("by_hour", "from")
	for _, hour := range r.Steps {
		for _, t := range hour.ByCurrency {
			hours.Rows = append(hours.Rows, row(t, spreadsheet.Time(hour.From)))
		}
	}
	return append([]spreadsheet.Table{currencies, sources, hours}, r.tillSheets(say)...)
}
