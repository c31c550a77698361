package tickets

import (
	"errors"
	"net/http"
	"slices"

	"comanda/handlers/acts"
	"comanda/handlers/acts/ticketact"
	"comanda/handlers/console/internal/orders"
	"comanda/handlers/console/internal/page"
	"comanda/store/db"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
)

// actPreview is what is read for the confirmation of an act.
type actPreview struct {
	// Only resolve has these.
	Epoch       outbox.Epoch
	CanBeResent bool // a ticket that has not happened would be sent

	Report             acts.Report
	Lines              []orders.OrderLine // of Report.Tickets
	TakenBack          int                // how many of them are lines of an order that is taken back
	HasTakenBackRefund bool               // some are part refunds of such an order, whose money can't be given back anew

	// Only a retry has these.
	Questions []string // that it would answer with no
	Targets   map[string]acts.Target
}

// confirm is GET /rail/confirm: a preview of the act on the chosen tickets.
func (c *Pages) confirm(v *page.Visit) error {
	f := v.QueryParams()
	a, err := readAct(f)
	if err != nil {
		return err
	}
	if f.Has("all") || f.Has("cause") {
		a.IncludeHref = v.Request().URL.RequestURI() + "&ignore_later_runs=1"
		err = a.takeMatching(v, f)
	} else {
		a.IDs, err = readIDs(f)
	}
	if err != nil {
		return err
	}
	if a.Kind.AddsCopy() {
		a.ResendID = page.NewFormID()
	}
	return askToConfirm(v, http.StatusOK, a, "")
}

// askToConfirm shows the act's form with a preview, made as if the form were filled in. The form carries each ticket's
// version. A ticket that has changed since is left alone, so one confirmation never causes two sends.
func askToConfirm(v *page.Visit, status int, a *askedAct, errorID string) error {
	var p actPreview
	if len(a.IDs) > 0 {
		if err := p.read(v, a); err != nil {
			return err
		}
	}
	view := newConfirmView(v, a, &p, errorID)
	return v.Show(status, "confirm", page.Sheet{Title: view.Title, Body: view})
}

func (p *actPreview) read(v *page.Visit, a *askedAct) error {
	var err error
	if p.Report, err = a.preview(v); err != nil {
		return page.ActRefusal(err)
	}
	return v.View(func(tx *outbox.Tx) error {
		reads := []func() error{func() error { return p.readLines(v, tx, a) }}
		if a.Kind.Name == outbox.ActRetry {
			reads = append(reads, func() error { return p.readQuestions(v, tx) }, func() error { return p.readTargets(v, tx) })
		}
		if a.Kind.Name == outbox.ActResolve {
			reads = append(reads, db.Into(&p.Epoch, tx.Epoch), func() error { return p.readResendable(tx) })
		}
		return tx.Together(reads...)
	})
}

// preview tries the act with the answers that the most tickets allow.
func (a *askedAct) preview(v *page.Visit) (acts.Report, error) {
	ctx := v.Request().Context()
	trial := acts.Action{IDs: a.IDs, ByFilter: a.ByFilter, LedgerTypes: v.Site.LedgerTypes, TicketAction: operator.TicketAction{
		Do:        a.Kind.Name,
		Reason:    "-",
		SendAgain: true,
		Happened:  a.Kind.Asks == ticketact.Outcome,
		Who:       v.Who(),
		ResendID:  a.ResendID,

		IgnoreLaterRuns: a.IgnoreLaterRuns,
	}}
	r, err := trial.Preview(ctx, v.Site.DB)
	if err != nil {
		return r, err
	}
	if a.Kind.Asks != ticketact.SendAgain || len(r.Tickets) > 0 {
		return r, nil
	}
	trial.SendAgain = false // nothing can be sent again, but a pending one can be looked up
	lookUps, err := trial.Preview(ctx, v.Site.DB)
	if err != nil {
		return r, err
	}
	if lookUps.LookedUp > 0 {
		return lookUps, nil
	}
	return r, nil
}

// readResendable looks for a ticket that is still wanted. A run that has stopped discards its step if that has not happened.
func (p *actPreview) readResendable(tx *outbox.Tx) error {
	for _, one := range p.Report.Tickets {
		t, err := tx.LightTicket(one.ID)
		if err != nil {
			return err
		}
		gate, err := runs.In(tx).AskStepGate(t)
		if err != nil {
			return err
		}
		if !gate.Stopped {
			p.CanBeResent = true
			break
		}
	}
	return nil
}

// readLines reads each ticket's customer and amount. Among several, a line leads to the same act for itself alone.
func (p *actPreview) readLines(v *page.Visit, tx *outbox.Tx, a *askedAct) (err error) {
	p.Lines, err = outbox.Map(tx, p.Report.Tickets, func(t acts.One) (orders.OrderLine, error) {
		line, err := orders.LineOfTicket(v, tx, t.ID, t.OrderID, t.Effect, t.Payload)
		if err != nil {
			return line, err
		}
		if len(p.Report.Tickets) > 1 {
			line.Link = withQuery("/rail/confirm", "do", a.Kind.Name, "id", t.ID, "back", a.Back)
		}
		if t.Effect != outbox.TicketInventorySync && t.Effect != outbox.TicketPartRefund {
			return line, nil
		}
		isTakenBack, err := shop.In(tx).Compensating(t.OrderID)
		switch {
		case isTakenBack && t.Effect == outbox.TicketPartRefund:
			p.HasTakenBackRefund = true
		case isTakenBack:
			p.TakenBack++
		}
		return line, err
	})
	return err
}

// readQuestions reads the first questions that park the tickets.
func (p *actPreview) readQuestions(v *page.Visit, tx *outbox.Tx) error {
	parked := slices.DeleteFunc(slices.Clone(p.Report.Tickets), func(t acts.One) bool {
		return t.State != outbox.StatusReview || !outbox.IsRefund(t.Effect)
	})
	each, err := outbox.Map(tx, parked, func(t acts.One) (asked []string, err error) {
		m, err := shop.In(tx).Statement(t.OrderID)
		if errors.Is(err, outbox.ErrNotFound) { // a ticket needs no order
			return nil, nil
		}
		for _, q := range orders.Parking(m, t.ID, t.Effect).Questions {
			one := orders.WordQuestion(v.Lang, m, q)
			for _, n := range one.News {
				one.Text += " " + n.Text
			}
			asked = append(asked, page.Visible(t.OrderID)+": "+one.Text)
		}
		return asked, err
	})
	for i := 0; i < len(each) && len(p.Questions) < page.ShownItems; i++ {
		p.Questions = append(p.Questions, each[i]...)
	}
	return err
}

func (p *actPreview) readTargets(v *page.Visit, tx *outbox.Tx) error {
	targets, err := acts.Targets(tx, v.Site.TargetNames)
	p.Targets = make(map[string]acts.Target, len(targets))
	for _, t := range targets {
		p.Targets[t.Name] = t
	}
	return err
}
