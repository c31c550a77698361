package reports

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/till/sales"
	"comanda/schema/till"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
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
func (c *Pages) cashiersReport(v *page.Visit) (err error) {
	s := cashiersSheet{Who: withNames(v, "who"), Kind: till.ExceptionKind(v.QueryParam("kind"))}
	if s.reportSheet, err = newReportSheet(v, "/reports/cashiers", "who", "kind"); err != nil {
		return err
	}
	var beforeAt, beforeSeq int64
	if v.QueryParam("before") != "" {
		_, err = fmt.Sscanf(v.QueryParam("before"), "%d-%d", &beforeAt, &beforeSeq)
	}
	if err != nil {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.filter"}
	}
	if s.Kind != "" && !slices.Contains(till.ExceptionKinds(), s.Kind) {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.filter"}
	}
	err = v.View(func(tx *outbox.Tx) (err error) {
		if err := s.read(tx); err != nil {
			return err
		}
		f := s.ExceptionFilter(s.Period, s.Who, s.Kind)
		f.BeforeAt, f.BeforeSeq, f.Limit = beforeAt, beforeSeq, page.PageRows+1
		s.Entries, err = views.In(tx).TillExceptions(f)
		return err
	})
	if err != nil {
		return err
	}
	s.keepChosen()
	if v.QueryParam("format") != "" {
		return s.download(v)
	}
	if len(s.Entries) > page.PageRows {
		s.Entries = s.Entries[:page.PageRows]
		last := s.Entries[page.PageRows-1]
		s.Older = fmt.Sprintf("%d-%d", last.At, last.Seq)
	}
	return v.Show(http.StatusOK, "reports_cashiers", page.Sheet{Body: newCashiersView(v, &s)})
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

func (s *cashiersSheet) download(v *page.Visit) error {
	if v.QueryParam("table") != sales.TableExceptions || s.Behind {
		return downloadSales(v, &s.reportSheet)
	}
	t, err := sales.Exceptions(v.Request().Context(), v.Site.DB, s.ExceptionFilter(s.Period, s.Who, s.Kind), s.From.Location(), columnNames(v.Lang))
	if err != nil {
		return err
	}
	return downloadTable(v, t, s.fileName(sales.TableExceptions))
}

// kinds are those of which the chosen people have exceptions.
func (s *cashiersSheet) kinds() []till.ExceptionKind {
	counted := s.ExceptionFilter(s.Period, s.Who, "").Of
	return slices.DeleteFunc(till.ExceptionKinds(), func(kind till.ExceptionKind) bool {
		return !slices.ContainsFunc(counted, func(k views.SalesKey) bool { return k.Kind == string(kind) })
	})
}

// CashiersFound are the cashiers whose names fit a search, and their latest exceptions.
type CashiersFound struct {
	Names   []string
	Entries []till.Entry
}

// Read finds the cashiers whose names begin with the search.
func (found *CashiersFound) Read(tx *outbox.Tx, search string) error {
	names, err := views.In(tx).TillPeople()
	if err != nil {
		return err
	}
	f := views.ExceptionFilter{Until: views.EndOfTime, Limit: 10}
	for _, name := range names {
		if !strings.HasPrefix(shop.Fold(name), shop.Fold(search)) {
			continue
		}
		found.Names = append(found.Names, name)
		for _, kind := range till.ExceptionKinds() {
			f.Of = append(f.Of, views.SalesKey{Name: name, Kind: string(kind)})
		}
	}
	if len(found.Names) == 0 {
		return nil
	}
	found.Entries, err = views.In(tx).TillExceptions(f)
	return err
}
