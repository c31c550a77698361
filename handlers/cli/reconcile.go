package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"comanda/handlers/settings"
	"comanda/handlers/shop/reconcile"
	"comanda/handlers/text/spreadsheet"
	"comanda/store"
	"comanda/store/views"
)

type reconcileCmd struct {
	spreadsheetFlags
	From         string   `env:"-" placeholder:"DATE" help:"The period's first day, such as 2026-11-01; that of the earliest row if not given."`
	To           string   `env:"-" placeholder:"DATE" help:"The period's last day; that of the latest row if not given."`
	Column       []string `env:"-" sep:"none" placeholder:"FIELD=NAME" help:"The column of amount, reference, payment, order, date, type, status or currency; - for none. May be repeated, and is remembered."`
	RefundType   string   `env:"-" placeholder:"WORD" help:"The type column's word for a refund, if it is an unusual one."`
	Dates        string   `env:"-" placeholder:"ORDER" help:"dmy or mdy: the order of dates, where a column does not tell."`
	Gateway      string   `env:"-" placeholder:"NAME" help:"The statement's gateway, in a shop with several."`
	Anew         bool     `env:"-" help:"Forget the choices that were remembered for this header."`
	BookDisputes bool     `env:"-" help:"Book the chargebacks and reversals that comanda does not know. Each counts once."`
	CSV          bool     `name:"csv" env:"-" help:"Print the differences as CSV."`
	Zone         string   `placeholder:"ZONE" help:"The shop's time zone; the machine's if not given."`
	fileFlag
	jsonFlag
}

func (c *reconcileCmd) options() (reconcile.Options, error) {
	zone, err := settings.ReadZone(c.Zone)
	opt := reconcile.Options{From: c.From, To: c.To, Anew: c.Anew, Zone: cmp.Or(zone, time.Local), Who: who(),
		Layout: reconcile.Layout{RefundType: c.RefundType, Decimal: c.Decimal, Dates: c.Dates, Gateway: c.Gateway}}
	columns, badColumn := chosenColumns(c.Column, reconcile.Fields)
	opt.Layout.Columns, err = columns, cmp.Or(badColumn, err)
	if c.BookDisputes {
		opt.Book = reconcile.All
	}
	if c.Dates != "" && c.Dates != spreadsheet.DayFirst && c.Dates != spreadsheet.MonthFirst {
		return opt, settings.Usage(fmt.Errorf("--dates must be dmy or mdy, not %q", c.Dates))
	}
	if c.CSV && c.JSON {
		return opt, settings.Usage(errors.New("--csv and --json exclude each other: give one"))
	}
	return opt, err
}

func (c *reconcileCmd) Run(s *session) error {
	opt, err := c.options()
	if err != nil {
		return err
	}
	data, err := c.content()
	if err != nil {
		return err
	}
	var r *reconcile.Report
	err = s.withFile(c.DB, func(db *store.DB) (err error) {
		r, err = reconcile.Run(s.ctx, db, data, opt)
		return err
	})
	switch {
	case err != nil:
		return err
	case c.JSON:
		err = s.json(r)
	case len(r.Faults) > 0:
		s.remarks("", r.Faults)
	case c.CSV:
		err = s.visibleCSV(r.Table("en", opt.Zone))
	default:
		err = s.reconciliation(r)
	}
	if len(r.Faults) > 0 {
		return settings.Usage(fmt.Errorf("%s has %s, so nothing was compared", c.File, plural(len(r.Faults), "fault")))
	}
	if err == nil && len(r.Findings) > 0 {
		err = fmt.Errorf("%s to look at", plural(len(r.Findings), "difference"))
	}
	return err
}

func (s *session) visibleCSV(t spreadsheet.Table) error {
	for _, row := range t.Rows {
		for i := range row {
			row[i].Text = s.show(row[i].Text)
		}
	}
	return spreadsheet.WriteCSV(s.data(), t)
}

func (s *session) reconciliation(r *reconcile.Report) (err error) {
	s.printf("%s to %s: %s in agreement, %s\n", r.From, r.To, plural(r.Agreed, "refund"), plural(len(r.Findings), "difference"))
	for _, t := range r.Totals {
		s.printf("%s: %s here, %s on the statement\n", s.show(cmp.Or(t.Currency, "without a currency")), t.Ours, t.Theirs)
	}
	s.remarks("note: ", r.Notes)
	for _, group := range r.Groups() {
		s.printf("\n%s (%d)\n%s", group[0].Kind.Title("en"), len(group), wrap(group[0].Do, "", helpWidth))
		err = errors.Join(err, s.table(func(row func(...string)) {
			row("order", "number", "customer", "here", "statement", "reference", "where")
			for _, f := range group {
				ours, theirs := cmp.Or(f.Ours, &views.Refund{Customer: "-", Amount: "-"}), cmp.Or(f.Theirs, &reconcile.Line{Amount: "-"})
				row(cmp.Or(f.OrderID, "-"), cmp.Or(f.Number, "-"), ours.Customer, ours.Amount+" "+ours.Currency, theirs.Amount+" "+theirs.Currency,
					cmp.Or(theirs.Reference, ours.Receipt, "-"), cmp.Or(theirs.In("en"), "-"))
			}
		}))
		if slices.ContainsFunc(group, func(f reconcile.Finding) bool { return f.Book != "" }) {
			s.printf("to book the disputes, run this command again with --book-disputes\n")
		}
		for _, f := range group {
			if f.Kind == reconcile.Failed && f.Ours.TicketID != 0 {
				s.printf("to reopen it: comanda tickets fail %d --reason 'failed on the statement'\n", f.Ours.TicketID)
			}
		}
	}
	return err
}
