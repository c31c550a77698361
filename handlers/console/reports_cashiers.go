package console

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"comanda/handlers/internal/sales"
	"comanda/handlers/report"
	"comanda/schema/till"
	"comanda/store"
)

// cashiersSheet is what the cashiers did in a period.
type cashiersSheet struct {
	reportSheet
	Who     *string
	Kind    till.ExceptionKind
	Entries []till.Entry
	Older   string // the place at which the next page begins, or ""
}

// cashiersReport is GET /reports/cashiers?who=ana&kind=discount.
func (c *Console) cashiersReport(v *visit) (err error) {
	s := cashiersSheet{Who: v.named("who"), Kind: till.ExceptionKind(v.QueryParam("kind"))}
	if s.reportSheet, err = v.newReportSheet("/reports/cashiers", "who", "kind"); err != nil {
		return err
	}
	var beforeAt, beforeSeq int64
	if v.QueryParam("before") != "" {
		_, err = fmt.Sscanf(v.QueryParam("before"), "%d-%d", &beforeAt, &beforeSeq)
	}
	if err != nil {
		return refusal{http.StatusBadRequest, "error.filter", ""}
	}
	if s.Kind != "" && !slices.Contains(till.ExceptionKinds(), s.Kind) {
		return refusal{http.StatusBadRequest, "error.filter", ""}
	}
	err = v.view(func(tx *store.Tx) (err error) {
		if err := s.read(tx); err != nil {
			return err
		}
		f := s.ExceptionFilter(s.Period, s.Who, s.Kind)
		f.BeforeAt, f.BeforeSeq, f.Limit = beforeAt, beforeSeq, pageRows+1
		s.Entries, err = tx.TillExceptions(f)
		return err
	})
	if err != nil {
		return err
	}
	s.keepChosen()
	if v.QueryParam("format") != "" {
		return s.download(v)
	}
	if len(s.Entries) > pageRows {
		s.Entries = s.Entries[:pageRows]
		last := s.Entries[pageRows-1]
		s.Older = fmt.Sprintf("%d-%d", last.At, last.Seq)
	}
	return v.show(http.StatusOK, "reports_cashiers", sheet{Body: &s})
}

// keepChosen leaves out the web, and the other people if one is chosen.
func (s *cashiersSheet) keepChosen() {
	isOther := func(seller sales.Seller) bool { return seller.Web || (s.Who != nil && seller.Who != *s.Who) }
	for i := range s.Sales {
		in := &s.Sales[i]
		in.Cashiers = slices.DeleteFunc(in.Cashiers, func(c sales.Cashier) bool { return isOther(c.Seller) })
		in.CashierDays = slices.DeleteFunc(in.CashierDays, func(d sales.CashierDay) bool { return isOther(d.Seller) })
	}
}

func (s *cashiersSheet) download(v *visit) error {
	if v.QueryParam("table") != sales.TableExceptions || s.Behind {
		return v.downloadSales(&s.reportSheet)
	}
	t, err := sales.Exceptions(v.Request().Context(), v.console.opt.DB, s.ExceptionFilter(s.Period, s.Who, s.Kind), s.Kind, s.From.Location(), v.reportColumn)
	if err != nil {
		return err
	}
	return v.downloadTable(t, s.fileName(sales.TableExceptions))
}

// Kinds are those of which the chosen people have exceptions.
func (s *cashiersSheet) Kinds() []till.ExceptionKind {
	counted := s.ExceptionFilter(s.Period, s.Who, "").Of
	return slices.DeleteFunc(till.ExceptionKinds(), func(kind till.ExceptionKind) bool {
		return !slices.ContainsFunc(counted, func(k store.SalesKey) bool { return k.Kind == string(kind) })
	})
}

// DayLink leads to what one person did in a step of the period.
func (s *cashiersSheet) DayLink(d sales.CashierDay) string {
	return s.address(s.path, datesOf(report.Period{Span: s.Step(), From: d.From}), "who", ":"+d.Who)
}

// StepName is the day, month or year that begins at a time.
func (s *reportSheet) StepName(from time.Time) string { return stepName(from, s.Step(), s.lang.region) }

// cashiersFound are the cashiers whose names fit a search, and their latest exceptions.
type cashiersFound struct {
	Names   []string
	Entries []till.Entry
}

func (found *cashiersFound) read(tx *store.Tx, search string) error {
	names, err := tx.TillPeople()
	if err != nil {
		return err
	}
	f := store.ExceptionFilter{Until: store.EndOfTime, Limit: 10}
	for _, name := range names {
		if !strings.HasPrefix(store.Fold(name), store.Fold(search)) {
			continue
		}
		found.Names = append(found.Names, name)
		for _, kind := range till.ExceptionKinds() {
			f.Of = append(f.Of, store.SalesKey{Name: name, Kind: string(kind)})
		}
	}
	if len(found.Names) == 0 {
		return nil
	}
	found.Entries, err = tx.TillExceptions(f)
	return err
}

// exceptionList is the data of the template "exceptions".
type exceptionList struct {
	Entries []till.Entry
	Kind    till.ExceptionKind // the only one that is shown, or ""
	ToPaper bool               // a sale leads to its paper, since the reader may not open its order
}

func exceptionsOf(entries []till.Entry, kind till.ExceptionKind, toPaper bool) exceptionList {
	return exceptionList{entries, kind, toPaper}
}

// Link leads to an entry's sale, or else to its paper.
func (l exceptionList) Link(e till.Entry) string {
	if e.OrderID == "" || l.ToPaper {
		return paperPath(e.Number)
	}
	return orderPath(e.OrderID)
}

// WithExceptions lists the order's sale and its returns at the till, as far as they have exceptions.
func (p *orderForPeople) WithExceptions() []till.Entry {
	all := slices.Clone(p.TillReturns)
	if p.Sale != nil && len(p.Sale.Exceptions()) > 0 {
		all = slices.Insert(all, 0, *p.Sale)
	}
	return all
}

// Tallies add up the exceptions of a closing's drawer.
func (s *paperSheet) Tallies() []sales.Tally { return sales.Tallies(s.WithExceptions) }
