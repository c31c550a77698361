//go:build integration

package simulation

import (
	"slices"
	"time"
)

// The judge's own shifts. Each has two accounts: the book, by the figures that were typed and corrected, and the notes and
// coins that were really in the drawer.

// shift is what has happened at a till after one closing, up to the next.
type shift struct {
	corrections
	last    *deed   // the closing before it; nil for the first
	deeds   []*deed // with memos and thefts, and without its closing
	closing *deed   // nil while it goes on
}

// shifts ends with the one that goes on.
func (c *counter) shifts(till string) (all []shift) {
	s := shift{corrections: c.corrections()}
	for _, d := range c.deeds {
		switch {
		case d.till != till:
		case d.kind == "closing":
			s.closing = d
			all = append(all, s)
			s = shift{corrections: s.corrections, last: d}
		default:
			s.deeds = append(s.deeds, d)
		}
	}
	return append(all, s)
}

func (c *counter) shiftAt(till string) shift {
	all := c.shifts(till)
	return all[len(all)-1]
}

func (d *deed) is(kinds ...string) bool { return slices.Contains(kinds, d.kind) }

// opensShift is false for a memo, and for what nobody has booked.
func (d *deed) opensShift() bool { return !d.is("no_sale", "void", "delivery", "theft") }

func (d *deed) servesCustomer() bool { return d.is("sale", "return", "payment") }

func (d *deed) hasTypedCash() bool { return d.is("float", "in", "out", "closing") }

func (s shift) isOpen() bool { return slices.ContainsFunc(s.deeds, (*deed).opensShift) }

// firstFloat is the float with which the shift begins. Once cash has moved, none can count what was handed over.
func (s shift) firstFloat() *deed {
	for _, d := range those(s.deeds, (*deed).opensShift) {
		if d.kind == "float" {
			return d
		}
		if s.isHandedOver() && d.cash != 0 {
			break
		}
	}
	return nil
}

// isHandedOver reports whether the last closing has said what stays. After any other the drawer is emptied.
func (s shift) isHandedOver() bool { return s.last != nil && s.last.stays != nil }

// left is what the last closing has left by the book.
func (s shift) left() cents {
	if !s.isHandedOver() {
		return 0
	}
	return s.staysOf(s.last)
}

// expected is the drawer's cash by the book.
func (s shift) expected() (cash cents) {
	if s.firstFloat() == nil {
		cash = s.left()
	}
	for _, d := range those(s.deeds, (*deed).opensShift) {
		amount := d.cash
		if d.hasTypedCash() {
			amount = s.amountOf(d)
		}
		if d.paysOut() {
			amount = -amount
		}
		cash += amount
	}
	return cash
}

// closingDifference is below 0 if cash is missing.
func (s shift) closingDifference() cents { return s.amountOf(s.closing) - s.expected() }

// floatDifference is 0 if there is nothing to compare.
func (s shift) floatDifference() cents {
	if !s.isHandedOver() || s.firstFloat() == nil {
		return 0
	}
	return s.amountOf(s.firstFloat()) - s.left()
}

// stolen is the cash that has left unbooked before the shift's first entry, and after it.
func (s shift) stolen() (before, during cents) {
	hasBegun := false
	for _, d := range s.deeds {
		hasBegun = hasBegun || d.opensShift()
		switch {
		case d.kind != "theft":
		case hasBegun:
			during += d.cash
		default:
			before += d.cash
		}
	}
	return before, during
}

// beganWith is the cash that the drawer really held at the shift's first entry.
func (s shift) beganWith() cents {
	if !s.isHandedOver() {
		return 0
	}
	before, _ := s.stolen()
	return s.last.reallyStays - before
}

// realCash is what a careful count would find now.
func (s shift) realCash() cents {
	_, during := s.stolen()
	cash := s.beganWith() - during
	for _, d := range those(s.deeds, (*deed).opensShift) {
		amount := d.cash
		if d.hasTypedCash() {
			amount = d.really
		}
		switch {
		case s.isHandedOver() && d == s.firstFloat(): // it only counts what is there
		case d.paysOut():
			cash -= amount
		default:
			cash += amount
		}
	}
	return cash
}

// workers are those with whom the closing's difference stands, by name.
func (s shift) workers() []string {
	var served, movedCash []string
	hasBegun := false
	for _, d := range s.deeds {
		hasBegun = hasBegun || d.opensShift()
		openedAtWill := d.kind == "no_sale" && !d.toCount && hasBegun
		if d.servesCustomer() || openedAtWill {
			served = append(served, d.who)
		} else if d.hasTypedCash() {
			movedCash = append(movedCash, d.who)
		}
	}
	if len(served) == 0 {
		served = movedCash
	}
	slices.Sort(served)
	return slices.Compact(served)
}

// openingToCount returns the one free opening since the last count among some deeds of a shift, or nil.
func openingToCount(deeds []*deed) (opening *deed, hasServedSince bool) {
	for _, d := range slices.Backward(deeds) {
		if d.kind == "float" {
			break
		}
		if d.toCount {
			return d, hasServedSince
		}
		hasServedSince = hasServedSince || d.servesCustomer()
	}
	return nil, false
}

// addIdleOpening marks a free opening that a count has not followed at once. The times are those on the papers.
func (s cashierSums) addIdleOpening(before []*deed, count *deed) {
	opening, hasServedSince := openingToCount(before)
	if opening == nil {
		return
	}
	if hasServedSince || count.at-opening.at > time.Hour.Milliseconds() {
		s.exception(opening.who, "no_sale", 0)
	}
}

// addDifference shares a difference out, so that the shares add up to it.
func (s cashierSums) addDifference(people []string, difference cents, ifShort, ifOver string) {
	if difference == 0 {
		return
	}
	kind := ifOver
	if difference < 0 {
		kind = ifShort
	}
	whole := distance(difference, 0)
	for i, who := range people {
		s.exception(who, kind, share(whole, i+1, len(people))-share(whole, i, len(people)))
	}
}

func distance(a, b cents) cents { return max(a-b, b-a) }

// addShift adds the marks of a shift's floats and its closing.
func (s cashierSums) addShift(in shift) {
	for i, d := range in.deeds {
		if d.kind != "float" {
			continue
		}
		s.addIdleOpening(in.deeds[:i], d)
		if d != in.firstFloat() {
			s.exception(d.who, "further_float", in.amountOf(d))
		} else if in.isHandedOver() {
			s.addDifference(slices.Compact([]string{in.last.who, d.who}), in.floatDifference(), "float_short", "float_over")
		}
	}
	z := in.closing
	if z == nil {
		return
	}
	s.addIdleOpening(in.deeds, z)
	s.addDifference(in.workers(), in.closingDifference(), "cash_missing", "cash_over")
	if z.stays != nil && in.amountOf(z) > in.staysOf(z) {
		s.exception(z.who, "closing_out", in.amountOf(z)-in.staysOf(z))
	}
	endsHandovers := z.stays == nil && in.isHandedOver()
	if endsHandovers && in.amountOf(z) > 0 {
		s.exception(z.who, "closing_out", in.amountOf(z))
	}
}

// corrections has the last correction of each figure.
type corrections map[typedFigure]*deed

// typedFigure is the amount, the cost or the quantity of a deed.
type typedFigure struct {
	of      *deed
	subject string
}

func (c *counter) corrections() corrections {
	all := corrections{}
	for _, d := range c.all("correction") {
		all[d.corrects] = d
	}
	return all
}

func (all corrections) amountOf(d *deed) cents {
	if last := all[typedFigure{d, "amount"}]; last != nil {
		return last.rightAmount
	}
	if d.is("account", "charge") {
		return d.debt
	}
	return d.total
}

// staysOf is for a closing that has said what stays.
func (all corrections) staysOf(closing *deed) cents {
	if last := all[typedFigure{closing, "amount"}]; last != nil {
		return *last.stays
	}
	return *closing.stays
}

// isMistyped reports whether a figure of cash still differs from what the person meant.
func (all corrections) isMistyped(d *deed) bool {
	if !d.hasTypedCash() {
		return false
	}
	return all.amountOf(d) != d.really || (d.stays != nil && all.staysOf(d) != d.reallyStays)
}

// addTypingError marks a corrected amount of cash with the one who typed it.
func (s cashierSums) addTypingError(d *deed, all corrections) {
	if !d.hasTypedCash() || all[typedFigure{d, "amount"}] == nil {
		return
	}
	size := distance(d.total, all.amountOf(d))
	if d.stays != nil {
		size = max(size, distance(*d.stays, all.staysOf(d)))
	}
	s.exception(d.who, "corrected", size)
}
