package cli

import (
	"errors"
	"fmt"

	"comanda/handlers/settings"
	"comanda/handlers/shop/report"
	"comanda/handlers/text/spreadsheet"
	"comanda/store"
	"comanda/store/platform"
)

type tillCmd struct {
	Export tillExportCmd `cmd:"" help:"Print the till's sales and returns of a period as CSV, with tax by rate and the ways of payment."`
}

type tillExportCmd struct {
	Period string `arg:"" enum:"day,week,month,year" help:"day, week, month or year."`
	Date   string `arg:"" optional:"" help:"A date in it, such as 2026-11-30, or yesterday; today if not given."`
	Zone   string `placeholder:"ZONE" help:"The shop's time zone. Give a name such as America/Mexico_City. Without this flag it is the machine's."`
	XLSX   string `name:"xlsx" env:"-" placeholder:"FILE" help:"Write a new xlsx file instead, which has the totals by rate too."`
	fileFlag
}

// Run writes the rows as it reads them, since a year of them may not fit the memory.
func (c *tillExportCmd) Run(s *session) error {
	period, err := s.period(report.ReceiptsPeriod, c.Period, c.Date, c.Zone)
	if err != nil {
		return err
	}
	return s.withFile(c.DB, func(db *store.DB) error {
		receipts, totals := report.Receipts(s.ctx, db, period, func(name string) string { return name })
		if c.XLSX == "" {
			return spreadsheet.StreamCSV(s.data(), receipts)
		}
		file, err := platform.CreatePrivate(c.XLSX)
		if err != nil {
			return settings.Usage(fmt.Errorf("--xlsx needs the name of a new file: %w", err))
		}
		if err := errors.Join(spreadsheet.StreamXLSX(file, receipts, totals), file.Close()); err != nil {
			return errors.Join(err, platform.Remove(c.XLSX))
		}
		return nil
	})
}
