package till

import (
	"slices"

	"comanda/schema/money"
)

// Handover follows the cash that a closing has left in the drawer into the next shift. The shift's first float counts it.
// Without a float it is carried: the shift begins with it uncounted.
type Handover struct {
	Closing    Number        `json:"closing"`
	LeftBy     string        `json:"left_by"`
	Left       money.Amount  `json:"left"`
	Float      Number        `json:"float,omitzero"` // that has counted it; only the next closing names it
	TakenBy    string        `json:"taken_by,omitempty"`
	Counted    *money.Amount `json:"counted,omitempty"` // nil without a float
	Difference money.Amount  `json:"difference"`        // below 0 if cash is missing
}

// HandsOver returns the cash that a closing leaves to the next shift, as it is corrected. It is nil if the closing did not
// say what stays, and for any other entry.
func (e Entry) HandsOver() *Handover {
	count := e.Current().Closing
	if count == nil || count.Stays == nil {
		return nil
	}
	return &Handover{Closing: e.Number, LeftBy: e.Who, Left: *count.Stays, Difference: e.Currency.Zero()}
}

// Carried is the cash with which a shift without a float has begun. It is 0 for nil.
func (h *Handover) Carried() money.Amount {
	if h == nil || h.Counted != nil {
		return money.Amount{}
	}
	return h.Left
}

func (h *Handover) settle() {
	if h.Counted != nil {
		h.Difference = h.Counted.Sub(h.Left)
	}
}

// HasFloat reports whether a float was booked in the drawer's shift.
func (d Drawer) HasFloat() bool {
	return slices.ContainsFunc(d.Sums, func(s Sum) bool { return s.Kind == Float })
}

// HasMovedCash reports whether cash has entered or left the drawer in its shift.
func (d Drawer) HasMovedCash() bool {
	return slices.ContainsFunc(d.Sums, func(s Sum) bool { return s.Way == Cash })
}

// HasServed reports whether a customer was served from the drawer in its shift.
func (d Drawer) HasServed() bool {
	return slices.ContainsFunc(d.Sums, func(s Sum) bool { return s.Kind == Sale || s.Kind == Return || s.Kind == Payment })
}

// Cash is the money that the drawer should hold.
func (d Drawer) Cash() money.Amount { return d.Sums.Net(Cash).Add(d.Carried) }

// BelowZero reports whether more cash has left the drawer than it had. A float is missing, or an amount is wrong.
func (d Drawer) BelowZero() bool { return d.Cash().Sign() < 0 }

// takeOver compares a drawer's first float with what the last closing has left. A further float only adds cash, so it can't
// make up for the difference of the first. So does one after cash has moved: what the closing left can't be counted any
// more, and a difference would stand with the cashier who left it.
func (e *Entry) takeOver(d Drawer) {
	isTooLateToCompare := d.Handover != nil && d.HasMovedCash()
	if d.HasFloat() || isTooLateToCompare {
		e.IsFurtherFloat = true
		return
	}
	if d.Handover == nil {
		return
	}
	h := *d.Handover
	h.TakenBy = e.Who
	h.Counted = new(e.Total)
	h.settle()
	e.Handover = &h
}

// close compares the count in e.Total with the drawer.
func (e *Entry) close(d Drawer, stays Typed) error {
	e.Handover = d.Handover
	e.Closing = &Count{OpenedAt: d.OpenedAt, Sums: d.Sums, Rounding: d.Sums.Rounding().Like(e.Total), Counted: e.Total}
	if stays != "" {
		amount, err := stays.Money(e.Currency)
		if err != nil {
			return err
		}
		e.Closing.Stays = &amount
	}
	e.Closing.settle(e.Handover)
	return e.Closing.checkStays()
}

// settle works out the figures that follow from the sums, the count and what stays.
func (c *Count) settle(h *Handover) {
	c.Expected = c.Sums.Net(Cash).Add(h.Carried()).Like(c.Counted)
	c.Difference = c.Counted.Sub(c.Expected)
	if c.Stays != nil {
		c.TakenOut = new(c.Counted.Sub(*c.Stays))
	}
}

func (c *Count) checkStays() error {
	if c.Stays == nil || !c.Stays.Above(c.Counted) {
		return nil
	}
	return Refuse(BadStays, c.Stays.String(), c.Counted.String(), "%s can't stay in a drawer in which %s were counted", c.Stays, c.Counted)
}

// BlindFor is the entry as a cashier may read it. She is not told what another person has left in a drawer, since her float
// is a blind count of that.
func (e Entry) BlindFor(cashier string) Entry {
	if e.Closing == nil || e.Who == cashier {
		return e
	}
	e.Closing = e.Closing.blind()
	if e.Restated == nil {
		return e
	}
	restated := *e.Restated
	restated.Closing = restated.Closing.blind()
	restated.By = slices.Clone(restated.By)
	for i := range restated.By {
		restated.By[i].Note = "" // a reason may name the amount
	}
	e.Restated = &restated
	return e
}

func (c Count) blind() *Count {
	c.Stays = nil
	c.TakenOut = nil
	c.isBlind = true
	return &c
}
