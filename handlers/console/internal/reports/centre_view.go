package reports

import (
	"cmp"
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/report"
	"comanda/store/centre"
	"comanda/store/views"
)

// centreView is the page of a chain's boxes and their money.
type centreView struct {
	Boxes   []boxRow
	Heading string // the period in words
	Switch  periodSwitch
	Totals  totalsTable
}

type boxRow struct {
	Name, Href string
	WasHeard   bool
	HeardAt    int64
	IsRevoked  bool
	Warning    string // "" for a box that is up to date
}

func newCentreView(v *page.Visit, chain report.Chain, now time.Time) centreView {
	l := v.Lang
	view := centreView{
		Heading: periodHeading(l, chain.Period),
		Switch:  newDaySwitch(v, "/centre", chain.Period, now),
		Totals:  totalsTable{Heading: l.Say("centre.box")},
	}
	for _, box := range chain.Boxes {
		view.Boxes = append(view.Boxes, newBoxRow(l, box))
	}
	for _, t := range chain.Totals {
		total := views.Total{
			Currency:  t.Currency,
			Sold:      t.Sold,
			Returned:  t.Returned,
			Cancelled: t.Cancelled,
			Waiting:   t.Waiting,
			Failed:    t.Failed,
			Net:       t.Net,
		}
		row := newTotalsRow(l, cmp.Or(t.Box, l.Say("centre.all")), href("/centre/orders", "box", t.Box), total)
		view.Totals.Rows = append(view.Totals.Rows, row)
	}
	return view
}

func newBoxRow(l *page.Language, box centre.Box) boxRow {
	row := boxRow{Name: box.Name, Href: href("/centre/orders", "box", box.Name)}
	if box.HeardAt != nil {
		row.WasHeard = true
		row.HeardAt = *box.HeardAt
	}
	switch {
	case box.Revoked:
		row.IsRevoked = true
	case box.Silent:
		row.Warning = l.Say("centre.silent")
	case box.Unsent != 0:
		row.Warning = l.Say("centre.unsent", "Count", box.Unsent)
	}
	return row
}

// boxOrdersView is a page of the orders that the boxes have reported.
type boxOrdersView struct {
	Filter    boxFilterView
	Rows      []boxOrderRow
	OlderHref string // "" on the last page
}

type boxFilterView struct {
	IsOpen        bool
	Box, ID       string
	Boxes, States []option
}

type boxOrderRow struct {
	Href, Name, Amount string
	DecidedAt          int64
	Marks              []string
	State              string
	Refunds            []boxRefund
	Cancelled          *boxCancellation
	Lines              []boxOrderLine // only where one order was searched for
}

type boxRefund struct {
	Label, Amount string
	At            int64
	IsOutside     bool
	FailedAt      int64 // 0 unless the gateway took its word back
	IsLostAtBox   bool
}

type boxCancellation struct {
	Amount string
	At     int64
}

type boxOrderLine struct{ Quantity, SKU string }

func newBoxOrdersView(l *page.Language, s boxOrdersSheet) boxOrdersView {
	view := boxOrdersView{Filter: newBoxFilterView(l, s)}
	for _, o := range s.Rows {
		row := newBoxOrderRow(l, o)
		if s.ID != "" {
			for _, line := range o.Lines {
				row.Lines = append(row.Lines, boxOrderLine{Quantity: line.Quantity.String(), SKU: line.SKU})
			}
		}
		view.Rows = append(view.Rows, row)
	}
	if s.More != "" {
		view.OlderHref = href("/centre/orders", "box", s.Box, "state", s.State, "id", s.ID, "after", s.More)
	}
	return view
}

func newBoxFilterView(l *page.Language, s boxOrdersSheet) boxFilterView {
	filter := boxFilterView{IsOpen: s.State != "" || s.ID != "", Box: s.Box, ID: s.ID}
	for _, box := range s.Boxes {
		filter.Boxes = append(filter.Boxes, option{Label: box.Name, IsSelected: box.Name == s.Box})
	}
	for _, state := range views.OrderStates {
		filter.States = append(filter.States, option{Value: state, Label: l.Say("orders.state." + state), IsSelected: state == s.State})
	}
	return filter
}

func newBoxOrderRow(l *page.Language, o centre.BoxOrder) boxOrderRow {
	row := boxOrderRow{
		Href:      href("/centre/orders", "id", o.OrderID),
		Name:      page.PaperName(o.OrderID),
		Amount:    l.Amount(o.Amount, o.Currency),
		DecidedAt: o.DecidedAt,
		Marks:     boxOrderMarks(l, o),
		State:     o.State,
	}
	for _, r := range o.Refunds {
		refund := boxRefund{
			Label:       l.Say("day.column.off_debt"),
			Amount:      l.Amount(r.Amount, r.Currency),
			At:          r.At,
			IsOutside:   r.Outside,
			FailedAt:    r.FailedAt,
			IsLostAtBox: r.LostAtBox,
		}
		if r.Key != "" {
			refund.Label = l.Say("centre.refund." + r.Outcome)
		}
		row.Refunds = append(row.Refunds, refund)
	}
	if o.Cancelled != nil {
		row.Cancelled = &boxCancellation{Amount: l.Amount(o.Cancelled.Amount, o.Currency), At: o.Cancelled.At}
	}
	return row
}

func boxOrderMarks(l *page.Language, o centre.BoxOrder) (marks []string) {
	if o.AtTill {
		marks = append(marks, l.Say("orders.till"))
	}
	if o.Unpaid && o.Accepted {
		marks = append(marks, l.Say("day.on_account"))
	}
	if o.TakenBack {
		marks = append(marks, l.Say("centre.taken_back"))
	}
	if o.ByHand {
		marks = append(marks, l.Say("centre.by_hand"))
	}
	return marks
}
