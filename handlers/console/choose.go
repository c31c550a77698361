package console

import (
	"errors"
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
}

// confirmChoice is POST /waiting/confirm: a preview of the choice for the chosen orders.
func (c *Console) confirmChoice(v *visit) error {
	s, err := v.readChoice((*choiceSheet).takeChosen)
	if err != nil {
		return err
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
			s.Target, s.Unmoved = &stock, refund.Real() && !stock.Real()
		}
		return nil
	})
}

// choose is POST /waiting/act: it carries out the confirmed choice and shows the result.
func (c *Console) choose(v *visit) error {
	s, err := v.readChoice((*choiceSheet).takeShown)
	if err != nil {
		return err
	}
	if strings.TrimSpace(s.Reason) == "" {
		s.Wrong = "confirm.needs_reason"
		return v.askForChoice(http.StatusUnprocessableEntity, s)
	}
	switch s.Report, err = s.Carry(v.Request().Context(), c.opt.DB); {
	case errors.Is(err, store.ErrBusy):
		s.Wrong = "error.busy"
		return v.askForChoice(http.StatusServiceUnavailable, s)
	case err != nil:
		return actRefusal(err)
	}
	return v.show(http.StatusOK, "chosen", sheet{Body: s})
}

// readChoice reads a form; take reads which orders it is for.
func (v *visit) readChoice(take func(*choiceSheet, *visit, url.Values) error) (*choiceSheet, error) {
	f, err := v.form()
	if err != nil {
		return nil, err
	}
	s := &choiceSheet{Back: ownPath(f.Get("back"))}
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
	case len(s.Orders) == 0:
		return nil, refusal{http.StatusUnprocessableEntity, "error.no_order_chosen", ""}
	case len(s.Orders) > acts.MostAtOnce:
		return nil, refusal{http.StatusUnprocessableEntity, "error.too_many_orders", ""}
	}
	return s, nil
}

// takeShown reads the form's orders, each as "SEQ ID".
func (s *choiceSheet) takeShown(_ *visit, f url.Values) error {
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

// takeChosen is takeShown, or with all=CAUSE takes the newest orders of that cause. They are shown before anything is done.
func (s *choiceSheet) takeChosen(v *visit, f url.Values) error {
	cause := f.Get("all")
	if cause == "" {
		return s.takeShown(v, f)
	}
	return v.view(func(tx *store.Tx) error {
		sales, err := tx.HeldSales(cause, 0, acts.MostAtOnce)
		s.Orders = nil
		for _, row := range sales {
			s.Orders = append(s.Orders, row.OrderID)
		}
		return err
	})
}
