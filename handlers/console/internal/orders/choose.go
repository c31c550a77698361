package orders

import (
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/triage"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// choiceSheet is a choice for orders that wait for a person, before it is carried out or after.
type choiceSheet struct {
	triage.Choice
	Report  triage.Report
	Target  *acts.Target // where its effects go; nil when there are none
	Unmoved bool         // refunds are real, but inventory is simulated
	Wrong   string       // the form's error, or ""
	Back    string       // where the visitor came from
	Next    string       // the confirmation of further matches, or ""
}

// confirmChoice is GET /waiting/confirm: a preview of the choice for the chosen orders.
func (c *Pages) confirmChoice(v *page.Visit) error {
	s, err := c.readChoice(v, v.QueryParams(), (*choiceSheet).takeChosen)
	if err != nil {
		return err
	}
	if len(s.Orders) == 0 { // all of the cause are decided
		return showChoice(v, http.StatusOK, s)
	}
	return askForChoice(v, http.StatusOK, s)
}

// askForChoice shows the choice's form. It carries each order's seq, and an order that has changed since is left alone.
func askForChoice(v *page.Visit, status int, s *choiceSheet) error {
	trial := s.Choice
	trial.Seen, trial.Reason = nil, ""
	var err error
	if s.Report, err = trial.Preview(v.Request().Context(), v.Site.DB); err != nil {
		return page.ActRefusal(err)
	}
	if err := s.readTargets(v); err != nil {
		return err
	}
	return showChoice(v, status, s)
}

func showChoice(v *page.Visit, status int, s *choiceSheet) error {
	view := newChooseView(v.Lang, s)
	return v.Show(status, "choose", page.Sheet{Title: view.Title, Body: view})
}

// readTargets finds out whether the choice reaches a real target.
func (s *choiceSheet) readTargets(v *page.Visit) error {
	return v.View(func(tx *outbox.Tx) error {
		targets, err := acts.Targets(tx, []string{outbox.LedgerInventory, outbox.LedgerRefund}) // refund last: its gateways follow it
		if err != nil {
			return err
		}
		stock, refund := targets[0], targets[1]
		switch s.Do {
		case triage.ChooseRefund:
			s.Target = &refund
		case triage.ChooseAccept:
			s.Target, s.Unmoved = &stock, refund.Real() && !stock.Real() && !stock.OwnStock()
		}
		return nil
	})
}

// choose is POST /waiting/act: it carries out the confirmed choice and leads back.
func (c *Pages) choose(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	s, err := c.readChoice(v, f, (*choiceSheet).takeShown)
	if err != nil {
		return err
	}
	if strings.TrimSpace(s.Reason) == "" {
		s.Wrong = "confirm.needs_reason"
		return askForChoice(v, http.StatusUnprocessableEntity, s)
	}
	switch s.Report, err = s.Carry(v.Request().Context(), c.DB); {
	case errors.Is(err, db.ErrBusy):
		s.Wrong = page.TroubleOf(err)
		return askForChoice(v, http.StatusServiceUnavailable, s)
	case err != nil:
		return page.ActRefusal(err)
	}
	return v.Tell(s.Back, s.result(v))
}

// result is the word after a choice.
func (s *choiceSheet) result(v *page.Visit) *page.Flash {
	l, r := v.Lang, s.Report
	f := &page.Flash{Text: l.Say("result.nothing"), Next: s.Next}
	if len(r.Orders) > 0 {
		f.Text = l.Say("chosen."+s.Do, "N", len(r.Orders)) + " " + l.SumsText(r.Sums)
	}
	var reasons []string
	for _, o := range r.Refused {
		reasons = append(reasons, page.Visible(o.OrderID)+": "+l.SayOr("objection."+o.Objection, o.Why))
	}
	f.AddLeftAlone(l, reasons)
	if s.Do == triage.ChooseNothing { // the other choices decide an order, which happens once
		f.Undo = s.undoForm(v)
	}
	return f
}

// undoForm returns the button that has closed orders wait again, or nil.
func (s *choiceSheet) undoForm(v *page.Visit) *page.Undo {
	fields := url.Values{"do": {s.Do}, "back": {s.Back}}
	err := v.View(func(tx *outbox.Tx) error {
		for _, o := range s.Report.Orders {
			row, _, err := shop.In(tx).Sale(o.OrderID)
			if err != nil {
				return err
			}
			if row.State == shop.SaleClosed {
				fields.Add("order", shownOrder(row.Seq, row.OrderID))
			}
		}
		return nil
	})
	if err != nil || !fields.Has("order") {
		return nil
	}
	return &page.Undo{Path: "/waiting/undo", Fields: fields}
}

// undoChoice is POST /waiting/undo.
func (c *Pages) undoChoice(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	s, err := c.readChoice(v, f, (*choiceSheet).takeShown)
	if err != nil {
		return err
	}
	var n int
	err = c.DB.Update(v.Request().Context(), func(tx *outbox.Tx) error {
		n = 0
		for _, id := range s.Orders {
			if reopened, err := shop.In(tx).ReopenSale(id, s.Seen[id], s.Who); err != nil {
				return err
			} else if reopened {
				n++
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return v.TellUndone(s.Back, n, len(s.Orders))
}

// readChoice reads a form; take reads which orders it is for.
func (c *Pages) readChoice(v *page.Visit, f url.Values, take func(*choiceSheet, *page.Visit, url.Values) error) (*choiceSheet, error) {
	s := &choiceSheet{Back: page.OwnPath(f.Get("back")), Next: page.NextOf(f)}
	if s.Back == "/" {
		s.Back = "/waiting"
	}
	s.Do, s.Reason, s.Who, s.Rules = f.Get("do"), f.Get("reason"), v.Who(), c.Rules
	if !slices.Contains(triage.Choices(), s.Do) {
		return nil, page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	switch err := take(s, v, f); {
	case err != nil:
		return nil, err
	case len(s.Orders) > acts.MostAtOnce:
		return nil, page.Refusal{Status: http.StatusUnprocessableEntity, Word: "error.too_many_orders"}
	}
	return s, nil
}

// takeShown reads the form's orders, each as "SEQ ID".
func (s *choiceSheet) takeShown(_ *page.Visit, f url.Values) error {
	if len(f["order"]) == 0 {
		return page.Refusal{Status: http.StatusUnprocessableEntity, Word: "error.no_order_chosen"}
	}
	s.Seen = map[string]int64{}
	for _, given := range f["order"] {
		seq, id, _ := strings.Cut(given, " ")
		n, err := strconv.ParseInt(seq, 10, 64)
		if err != nil || id == "" {
			return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
		}
		s.Orders, s.Seen[id] = append(s.Orders, id), n
	}
	return nil
}

// takeChosen is takeShown, or with all=CAUSE takes the newest orders of that cause, with all=notices those that their
// shop has changed. They are shown before anything is done.
func (s *choiceSheet) takeChosen(v *page.Visit, f url.Values) error {
	cause := f.Get("all")
	if cause == "" {
		return s.takeShown(v, f)
	}
	below, err := page.Before(v)
	if err != nil {
		return err
	}
	return v.View(func(tx *outbox.Tx) (err error) {
		var sales []shop.Sale
		if cause == "notices" {
			sales, err = shop.In(tx).Notices(below, acts.MostAtOnce+1)
		} else {
			sales, err = shop.In(tx).HeldSales(cause, below, acts.MostAtOnce+1)
		}
		if len(sales) > acts.MostAtOnce {
			sales, s.Next = sales[:acts.MostAtOnce], v.Continued(sales[acts.MostAtOnce-1].Seq)
		}
		s.Orders = nil
		for _, row := range sales {
			s.Orders = append(s.Orders, row.OrderID)
		}
		return err
	})
}
