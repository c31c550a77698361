package orders

import (
	"html/template"

	"github.com/bojanz/currency"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/triage"
)

// chooseView is the confirmation of a choice for orders that wait for a person.
type chooseView struct {
	Title    string
	Wrong    string
	Form     *chooseForm // nil if no order is left to decide
	BackHref string
	Chosen   []chosenRow
	Refused  []refusedRow
}

type chooseForm struct {
	Outcome     string
	Sums        []currency.Amount
	Destination *destinationView // nil if no effect leaves
	LeavesStock bool             // a person has to move it

	Do          string
	BackHref    string
	Orders      []string // see shownOrder
	Next        string   // the confirmation of further matches, or ""
	Reason      string
	ButtonLabel string
}

// destinationView is where the effects of a choice go.
type destinationView struct {
	MovesStock bool
	Target     acts.Target
	Address    string
}

type chosenRow struct {
	Order    orderLink
	Amount   string
	Cause    template.HTML
	SamePaid []orderLink
}

type refusedRow struct {
	Number  string
	OrderID string
	Why     template.HTML
}

func newChooseView(l *page.Language, s *choiceSheet) *chooseView {
	view := &chooseView{Title: l.Say("choose.title." + s.Do), BackHref: s.Back}
	if s.Wrong != "" {
		view.Wrong = l.Say(s.Wrong)
	}
	if len(s.Report.Orders) > 0 {
		view.Form = newChooseForm(l, s)
	}
	for _, o := range s.Report.Orders {
		row := chosenRow{Order: linkToOrder(o.Number, o.OrderID), Amount: l.Amount(o.Amount, o.Currency), Cause: l.Said("cause."+o.Cause, o.Cause)}
		for _, id := range o.SamePaid {
			row.SamePaid = append(row.SamePaid, linkToOrder("", id))
		}
		view.Chosen = append(view.Chosen, row)
	}
	for _, o := range s.Report.Refused {
		view.Refused = append(view.Refused, refusedRow{Number: o.Number, OrderID: o.OrderID, Why: l.Said("objection."+o.Objection, o.Why)})
	}
	return view
}

func newChooseForm(l *page.Language, s *choiceSheet) *chooseForm {
	count := len(s.Report.Orders)
	form := &chooseForm{
		Outcome:     l.Say("choose.does."+s.Do, "N", count),
		Sums:        s.Report.Sums,
		LeavesStock: s.Unmoved,
		Do:          s.Do,
		BackHref:    s.Back,
		Next:        s.Next,
		Reason:      s.Reason,
		ButtonLabel: l.Say("choose.do."+s.Do, "N", count),
	}
	if s.Target != nil && !s.Unmoved {
		form.Destination = &destinationView{MovesStock: s.Do == triage.ChooseAccept, Target: *s.Target, Address: s.Target.Address}
	}
	for _, o := range s.Report.Orders {
		form.Orders = append(form.Orders, shownOrder(o.Seq, o.OrderID))
	}
	return form
}
