package console

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"comanda/handlers/acts"
	"comanda/handlers/triage"
	"comanda/store"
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
func (c *Console) confirmChoice(v *visit) error {
	s, err := v.readChoice(v.QueryParams(), (*choiceSheet).takeChosen)
	if err != nil {
		return err
	}
	if len(s.Orders) == 0 { // all of the cause are decided
		return v.show(http.StatusOK, "choose", sheet{Title: v.lang.say("choose.title." + s.Do), Body: s})
	}
	return v.askForChoice(http.StatusOK, s)
}

// askForChoice shows the choice's form. It carries each order's seq, and an order that has changed since is left alone.
func (v *visit) askForChoice(status int, s *choiceSheet) error {
	trial := s.Choice
	trial.Seen, trial.Reason = nil, ""
	var err error
	if s.Report, err = trial.Preview(v.Request().Context(), v.console.opt.DB); err != nil {
		return actRefusal(err)
	}
	if err := s.readTargets(v); err != nil {
		return err
	}
	return v.show(status, "choose", sheet{Title: v.lang.say("choose.title." + s.Do), Body: s})
}

// readTargets finds out whether the choice reaches a real target.
func (s *choiceSheet) readTargets(v *visit) error {
	return v.view(func(tx *store.Tx) error {
		targets, err := acts.Targets(tx, []string{store.LedgerInventory, store.LedgerRefund}) // refund last: its gateways follow it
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
func (c *Console) choose(v *visit) error {
	f, err := v.form()
	if err != nil {
		return err
	}
	s, err := v.readChoice(f, (*choiceSheet).takeShown)
	if err != nil {
		return err
	}
	if strings.TrimSpace(s.Reason) == "" {
		s.Wrong = "confirm.needs_reason"
		return v.askForChoice(http.StatusUnprocessableEntity, s)
	}
	switch s.Report, err = s.Carry(v.Request().Context(), c.opt.DB); {
	case errors.Is(err, store.ErrBusy):
		s.Wrong = troubleOf(err)
		return v.askForChoice(http.StatusServiceUnavailable, s)
	case err != nil:
		return actRefusal(err)
	}
	return v.tell(s.Back, s.result(v))
}

// result is the word after a choice.
func (s *choiceSheet) result(v *visit) *flash {
	l, r := v.lang, s.Report
	f := &flash{Text: l.say("result.nothing"), Next: s.Next}
	if len(r.Orders) > 0 {
		f.Text = l.say("chosen."+s.Do, "N", len(r.Orders)) + " " + l.sumsText(r.Sums)
	}
	var reasons []string
	for _, o := range r.Refused {
		reasons = append(reasons, visible(o.OrderID)+": "+l.sayOr("objection."+o.Objection, o.Why))
	}
	f.addLeftAlone(l, reasons)
	if s.Do == triage.ChooseNothing { // the other choices decide an order, which happens once
		f.Undo = s.undoForm(v)
	}
	return f
}

// undoForm returns the button that has closed orders wait again, or nil.
func (s *choiceSheet) undoForm(v *visit) *undo {
	fields := url.Values{"do": {s.Do}, "back": {s.Back}}
	err := v.view(func(tx *store.Tx) error {
		for _, o := range s.Report.Orders {
			row, _, err := tx.Sale(o.OrderID)
			if err != nil {
				return err
			}
			if row.State == store.SaleClosed {
				fields.Add("order", fmt.Sprint(row.Seq, " ", row.OrderID))
			}
		}
		return nil
	})
	if err != nil || !fields.Has("order") {
		return nil
	}
	return &undo{"/waiting/undo", fields}
}

// undoChoice is POST /waiting/undo.
func (c *Console) undoChoice(v *visit) error {
	f, err := v.form()
	if err != nil {
		return err
	}
	s, err := v.readChoice(f, (*choiceSheet).takeShown)
	if err != nil {
		return err
	}
	var n int
	err = c.opt.DB.Update(v.Request().Context(), func(tx *store.Tx) error {
		n = 0
		for _, id := range s.Orders {
			if reopened, err := tx.ReopenSale(id, s.Seen[id], s.Who); err != nil {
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
	return v.tellUndone(s.Back, n, len(s.Orders))
}

// readChoice reads a form; take reads which orders it is for.
func (v *visit) readChoice(f url.Values, take func(*choiceSheet, *visit, url.Values) error) (*choiceSheet, error) {
	s := &choiceSheet{Back: ownPath(f.Get("back")), Next: nextOf(f)}
	if s.Back == "/" {
		s.Back = "/waiting"
	}
	s.Do, s.Reason, s.Who, s.Rules = f.Get("do"), f.Get("reason"), v.who(), v.console.opt.Rules
	if !slices.Contains(triage.Choices(), s.Do) {
		return nil, refusal{http.StatusBadRequest, "error.form", ""}
	}
	switch err := take(s, v, f); {
	case err != nil:
		return nil, err
	case len(s.Orders) > acts.MostAtOnce:
		return nil, refusal{http.StatusUnprocessableEntity, "error.too_many_orders", ""}
	}
	return s, nil
}

// takeShown reads the form's orders, each as "SEQ ID".
func (s *choiceSheet) takeShown(_ *visit, f url.Values) error {
	if len(f["order"]) == 0 {
		return refusal{http.StatusUnprocessableEntity, "error.no_order_chosen", ""}
	}
	s.Seen = map[string]int64{}
	for _, given := range f["order"] {
		seq, id, _ := strings.Cut(given, " ")
		n, err := strconv.ParseInt(seq, 10, 64)
		if err != nil || id == "" {
			return refusal{http.StatusBadRequest, "error.form", ""}
		}
		s.Orders, s.Seen[id] = append(s.Orders, id), n
	}
	return nil
}

// takeChosen is takeShown, or with all=CAUSE takes the newest orders of that cause, with all=notices those that their
// shop has changed. They are shown before anything is done.
func (s *choiceSheet) takeChosen(v *visit, f url.Values) error {
	cause := f.Get("all")
	if cause == "" {
		return s.takeShown(v, f)
	}
	below, err := before(v)
	if err != nil {
		return err
	}
	return v.view(func(tx *store.Tx) (err error) {
		var sales []store.Sale
		if cause == "notices" {
			sales, err = tx.Notices(below, acts.MostAtOnce+1)
		} else {
			sales, err = tx.HeldSales(cause, below, acts.MostAtOnce+1)
		}
		if len(sales) > acts.MostAtOnce {
			sales, s.Next = sales[:acts.MostAtOnce], v.continued(sales[acts.MostAtOnce-1].Seq)
		}
		s.Orders = nil
		for _, row := range sales {
			s.Orders = append(s.Orders, row.OrderID)
		}
		return err
	})
}
