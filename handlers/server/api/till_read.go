package api

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/labstack/echo/v4"

	"comanda/handlers/access"
	"comanda/handlers/server/problem"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/journal"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// tillState is the answer of /api/till.
type tillState struct {
	till.Shop
	KeepsStock       bool         `json:"keeps_stock"`
	NewCustomerLimit money.Amount `json:"new_customer_limit"`
	Drawers          []openDrawer `json:"drawers"`
}

type openDrawer struct {
	till.Drawer
	BelowZero bool `json:"below_zero,omitempty"`
	AddsFloat bool `json:"adds_float,omitempty"` // a float would be added to the carried cash, and not count it
}

// getTill is GET /api/till. A cashier is not told a drawer's sums, so that the count comes first.
func (s *Service) getTill(c echo.Context) error {
	state := tillState{Drawers: []openDrawer{}}
	var drawers []till.Drawer
	err := s.DB.View(c.Request().Context(), func(tx *outbox.Tx) error {
		return tx.Together(db.Into(&state.Shop, journal.In(tx).TillShop), db.Into(&state.KeepsStock, stock.In(tx).KeepsStock),
			db.Into(&state.NewCustomerLimit, journal.In(tx).NewCustomerLimit), db.Into(&drawers, journal.In(tx).Drawers))
	})
	for _, d := range drawers {
		addsFloat := !d.Carried.IsZero() && d.HasMovedCash()
		if access.VisitorOf(c).Role == login.RoleCashier {
			d.Sums = nil
			d.Carried = money.Amount{}
		}
		state.Drawers = append(state.Drawers, openDrawer{Drawer: d, BelowZero: d.BelowZero(), AddsFloat: addsFloat})
	}
	return ok(c, state, err)
}

// putTill is PUT /api/till.
func (s *Service) putTill(c echo.Context) error {
	var asked struct {
		CashStep     till.Typed `json:"cash_step"`
		CostsWithTax *bool      `json:"costs_with_tax"`
	}
	if err := readRequest(c, &asked); err != nil {
		return err
	}
	err := s.DB.AtTill(c.Request().Context(), func(tx *outbox.Tx) error {
		if asked.CostsWithTax == nil {
			return journal.In(tx).SetCashStep(asked.CashStep, who(c))
		}
		if asked.CashStep != "" {
			if err := journal.In(tx).SetCashStep(asked.CashStep, who(c)); err != nil {
				return err
			}
		}
		return journal.In(tx).SetCostsWithTax(*asked.CostsWithTax, who(c))
	})
	if err != nil {
		return err
	}
	return s.getTill(c)
}

// listJournal is GET /api/till/journal.
func (s *Service) listJournal(c echo.Context) error {
	l, err := readList(c, "kind", "drawer")
	if err != nil {
		return err
	}
	f := journal.JournalFilter{Kind: till.Kind(l.values.Get("kind"))}
	if f.Before, err = l.before("journal"); err != nil {
		return err
	}
	if l.values.Has("drawer") {
		if f.Drawer, err = strconv.ParseInt(l.values.Get("drawer"), 10, 64); err != nil || f.Drawer < 1 {
			return problem.BadRequest("drawer must be the id of a drawer")
		}
	}
	if !slices.Contains(till.Kinds(), f.Kind) && (f.Kind != "" || f.Drawer == 0) {
		return problem.BadRequest(fmt.Sprintf("name a drawer, or a kind: one of %v", till.Kinds()))
	}
	p, err := readPage(c.Request().Context(), s.DB, l, "journal", func(e till.Entry) string { return number(e.Seq) },
		func(tx *outbox.Tx, limit int) ([]till.Entry, error) {
			f.Limit = limit
			entries, err := journal.In(tx).TillEntries(f)
			return access.VisitorOf(c).Readable(entries), err
		})
	return ok(c, p, err)
}

// getJournalEntry is GET /api/till/journal/{number}. A sale comes with its returns, and with each line's quantity that can still come back.
func (s *Service) getJournalEntry(c echo.Context) error {
	var answer struct {
		till.Entry
		Returns []till.Entry   `json:"returns,omitempty"`
		Left    []money.Amount `json:"left,omitempty"`
	}
	var found bool
	err := s.DB.View(c.Request().Context(), func(tx *outbox.Tx) (err error) {
		if answer.Entry, found, err = journal.In(tx).TillEntry(pathID(c)); found && answer.Kind == till.Sale {
			answer.Returns, err = journal.In(tx).TillReturns(answer.OrderID)
			answer.Left = answer.Entry.Left(answer.Returns)
		}
		return err
	})
	if err != nil {
		return err
	}
	readable := access.VisitorOf(c).Readable([]till.Entry{answer.Entry})
	if !found || len(readable) == 0 {
		return problem.NotFound("no entry of the till has this number")
	}
	answer.Entry = readable[0]
	return ok(c, answer, nil)
}
