package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"comanda/handlers/settings"
	"comanda/handlers/shop/report"
	"comanda/handlers/text/spreadsheet"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/views"
)

type reportCmd struct {
	Period  string `arg:"" enum:"day,week,month,year" help:"day, week, month or year."`
	Date    string `arg:"" optional:"" help:"A date in it, such as 2026-11-30, or yesterday; today if not given."`
	Zone    string `placeholder:"ZONE" help:"The shop's time zone. Give a name such as America/Mexico_City. Without this flag it is the machine's."`
	Through string `placeholder:"DATE" env:"-" help:"Report up to the end of this date instead, such as 2026-12-15."`
	Table   string `placeholder:"NAME" env:"-" help:"Print one table as CSV: sales, articles, departments, cashiers, cashier_days, exceptions, debts, losses or stock."`
	CSV     bool   `name:"csv" env:"-" help:"Print CSV: a row for each day, source and currency. A period of more than 62 days has months or years in place of days."`
	Recount bool   `env:"-" help:"Rebuild the index for search and totals first. Use it after another program has changed old orders."`
	fileFlag
	jsonFlag
}

// Run prints the totals of a period.
func (c *reportCmd) Run(s *session) error {
	if c.CSV && c.JSON {
		return settings.Usage(errors.New("give --csv or --json, not both"))
	}
	if c.Table != "" && c.JSON {
		return settings.Usage(errors.New("give --table or --json, not both"))
	}
	period, err := s.period(c.periodOf, c.Period, c.Date, c.Zone)
	if err != nil {
		return err
	}
	return s.withFile(c.DB, func(db *store.DB) error {
		r, err := c.read(s, db, period)
		switch {
		case err != nil:
			return err
		case c.JSON:
			return s.json(r)
		case c.Table != "":
			return s.printTable(db, r, c.Table)
		case c.CSV:
			return spreadsheet.WriteCSV(s.data(), r.Days(inEnglish))
		}
		err = s.printReport(r.Report)
		for _, in := range r.Sales {
			err = cmp.Or(err, s.printSales(in))
		}
		return cmp.Or(err, s.printLosses(r.Losses), s.printStock(r.Stock))
	})
}

func (c *reportCmd) periodOf(span, date string, now time.Time) (report.Period, error) {
	p, err := report.ReceiptsPeriod(span, date, now)
	if err != nil {
		return p, err
	}
	if c.Through == "" {
		return p, nil
	}
	return p.Through(c.Through, now)
}

// period reads the arguments of a period, and warns if no zone is given.
func (s *session) period(of func(span, date string, now time.Time) (report.Period, error), span, date, zoneName string) (p report.Period, err error) {
	zone, err := settings.ReadZone(zoneName)
	if err != nil {
		return p, err
	}
	if p, err = of(span, date, s.now().In(cmp.Or(zone, time.Local))); err != nil {
		return p, settings.Usage(err)
	}
	if zoneName == "" {
		fmt.Fprintln(s.program.Stderr, "these are the machine's days: if serve has --zone, give it here too, or set zone in the settings file for both")
	}
	return p, nil
}

// read returns a complete report. It brings an index that is far behind up to date, since no server may be running.
func (c *reportCmd) read(s *session, db *store.DB, period report.Period) (r wholeReport, err error) {
	if c.Recount {
		if err := db.Update(s.ctx, func(tx *outbox.Tx) error { return views.In(tx).DropIndex() }); err != nil {
			return r, err
		}
	}
	onlyDays, index := c.CSV && c.Table == "", db.Views.Index
	if onlyDays { // they need not wait until the sales of years are added up
		index = db.Views.IndexOrders
	}
	for {
		var complete bool
		err = db.View(s.ctx, func(tx *outbox.Tx) (err error) {
			complete, err = r.read(tx, period, !onlyDays)
			return err
		})
		if err != nil {
			return r, err
		}
		if complete {
			return r, nil
		}
		if r.Behind > 0 {
			fmt.Fprintf(s.program.Stderr, "indexing %s first\n", plural(int(r.Behind), "order"))
		} else {
			fmt.Fprintln(s.program.Stderr, "adding up the sales first")
		}
		const rest = 5 * time.Millisecond // for a server's orders
		if err := index(s.ctx, 1, func(int64) { time.Sleep(rest) }); err != nil {
			return r, fmt.Errorf("index the orders, which the next run goes on with: %w", err)
		}
	}
}

// failedColumnNote explains the heading FAILED, which can't be renamed because programs read it.
const failedColumnNote = "the column FAILED includes all refunds that need attention: those that are held, are unclear or have failed\n"

func (s *session) printReport(r report.Report) error {
	s.printf("%s to %s (%s)\n", r.FirstDay(), r.LastDay(), r.From.Format("MST"))
	if len(r.ByCurrency) == 0 {
		s.printf("no orders and no refunds\n")
		return s.printTill(r)
	}
	err := s.table(func(row func(...string)) {
		cell := func(t views.Tally) string { return fmt.Sprintf("%s (%d)", t.Amount, t.N) }
		line := func(source string, t views.Total) {
			row(t.Currency, source, cell(t.Sold), cell(t.Returned), cell(t.Waiting), cell(t.Failed), t.Net, cell(t.Cancelled))
		}
		row("CURRENCY", "SOURCE", "SOLD", "RETURNED", "WAITING", "FAILED", "NET", "CANCELLED")
		for _, t := range r.ByCurrency {
			line("(all)", t)
		}
		for _, t := range r.BySource {
			line(cmp.Or(t.Source, "(direct)"), t.Total)
		}
	})
	if slices.ContainsFunc(r.ByCurrency, func(t views.Total) bool { return t.Failed.N > 0 }) {
		s.printf(failedColumnNote)
	}
	for _, t := range r.ByCurrency {
		var terms string
		if t.AnyCredit() {
			terms = fmt.Sprintf(", less %s sold on credit, plus %s taken off debts and %s in payments", t.OnCredit.Amount, t.OffDebt.Amount, t.Collected.Amount)
		}
		if rounding := r.RoundingIn(t.Currency); !rounding.IsZero() {
			terms += fmt.Sprintf(", with %s from rounding cash", rounding)
		}
		if terms != "" {
			s.printf("takings %s %s: net%s\n", t.Takings, t.Currency, terms)
		}
	}
	return cmp.Or(err, s.printTill(r))
}

// printTill prints the tills' money by way of payment, and their closings.
func (s *session) printTill(r report.Report) (err error) {
	for _, m := range r.Till {
		s.printf("\nat the till, in %s: cash in %s, cash out %s, rounding %s\n", s.show(string(m.Currency)), m.CashIn, m.CashOut, m.Rounding)
		err = cmp.Or(err, s.table(func(row func(...string)) {
			row("WAY", "SOLD", "RETURNED", "PAYMENTS", "NET")
			for _, w := range m.Ways {
				row(string(w.Way), w.Sold.String(), w.Returned.String(), w.Collected.String(), w.Net.String())
			}
		}))
	}
	if err != nil || len(r.Closings) == 0 {
		return err
	}
	s.printf("\n")
	return s.table(func(row func(...string)) {
		row("CLOSING", "AT", "TILL", "CASHIER", "CURRENCY", "EXPECTED", "COUNTED", "DIFFERENCE")
		for _, c := range r.Closings {
			row(c.Number, c.At.Format("2006-01-02 15:04"), c.Till, c.Who, string(c.Currency), c.Expected.String(), c.Counted.String(), c.Difference.String())
		}
	})
}
