package book

import (
	"cmp"
	"slices"
)

// readCertain makes the certain reading, from names and people's words alone. No amount and no date joins two reports here.
// It is set aside before the likely reading begins, so no guess can reach it.
func (w *work) readCertain() {
	w.groupByName()
	w.dropEchoedDisputes()
	w.nameCarriedSums()
	w.addRises()
	for _, e := range w.entries {
		w.strike(e)
	}
	w.nameNotes()
	w.joinAsSaid()
	w.certain = make([]*entry, 0, len(w.entries))
	for _, e := range w.live() {
		w.readPays(e)
		w.setAside(e)
	}
}

// setAside adds an entry to the certain reading, as it stands now.
func (w *work) setAside(e *entry) {
	certain := *e
	certain.Movements = slices.Clip(e.Movements) // a join only appends
	certain.Pays = slices.Clone(e.Pays)
	certain.likely = e
	w.certain = append(w.certain, &certain)
}

// findUntied works out how much of each report is tied to no return, by the certain reading. That is its Free. Of an
// outside refund of 500 that a person has said to pay a return of 300, 200 are untied.
func (w *work) findUntied() {
	for _, e := range w.certain {
		e.Counts = w.counts(e) && !w.lowersDebt(e)
	}
	w.shareOut(where(w.certain, func(e *entry) bool { return e.Counts }))

	// The gateway can't say for which of several orders with one payment a refund was made. It counts for none of the
	// others, but may have been made in place of any one's return.
	for _, e := range w.certain {
		ofOtherOrder := e.OrderID != w.Order.ID && e.Origin != Ours
		if ofOtherOrder && e.stands() && len(e.Pays) == 0 {
			e.Free = e.Amount
		}
	}
}

// stands reports whether an entry has neither failed nor been struck.
func (e *entry) stands() bool { return !e.Struck && e.State != Failed }

// untiedSince lists the reports that may have been paid in place of a return: money that became known after the return
// was made, that is tied to no return, and that no person has explained.
func (w *work) untiedSince(p *Promised) []*entry {
	made := w.first(p).Seq
	untied := where(w.certain, func(e *entry) bool {
		if e.Kind != Refunded || e.Free.IsZero() || e.known <= made {
			return false
		}
		ourOwn := e.Origin == Ours && e.OrderID == w.Order.ID
		return !ourOwn && !w.explained(p, e)
	})
	return where(untied, func(e *entry) bool {
		note := w.noteOf(e)
		isNoteUntied := slices.ContainsFunc(untied, func(other *entry) bool { return other.likely == note })
		return note == nil || isNoteUntied
	})
}

// noteOf returns the person's note that a row of the gateway's list must be, or nil. The owner has noted 300 as refunded at
// the gateway, without an id, and the list has one such refund: it is that one. If the list has two, either may be other
// money. So may a refund that a webhook tells of, since the webhook of the noted one may be late or lost.
func (w *work) noteOf(row *entry) *entry {
	note := w.takenFor(row)
	isNotedAtGateway := note != nil && note.onlyBy(Person) && note.Way == ByGateway
	mayBeOurs := !row.echoed.IsZero()
	if !row.Movements[0].Listed || !isNotedAtGateway || mayBeOurs {
		return nil
	}
	hasRival := slices.ContainsFunc(w.live(), func(other *entry) bool {
		isUnnoted := other.Kind == Refunded && other.Origin == Elsewhere && !other.noted
		return isUnnoted && other.Amount.Equal(note.Amount) && w.stoodAt(other, note)
	})
	if hasRival {
		return nil
	}
	return note
}

// news shows a report of the certain reading, with what the likely one makes of it.
func (w *work) news(e *entry) News {
	n := News{Refund: e.ID, Teller: e.Movements[0].Teller, Amount: e.Free.Like(w.Order.Amount), Reference: e.Reference}
	n.At = cmp.Or(e.date, e.Movements[0].KnownAt)
	known := w.takenFor(e)
	if known != nil {
		n.CopyOf, n.CopyOfAt = known.ID, known.At
	}
	return n
}

// takenFor is the refund that the likely reading takes a report for, or nil. That may be a person's note: 50 were noted
// without an id, and the gateway now tells of 50. A question that hid the note would have the person count them again.
func (w *work) takenFor(e *entry) *entry {
	original := e.likely.original()
	if original != nil {
		return original
	}
	for _, note := range w.entries {
		if note.guessed && note.host == e.likely && note.onlyBy(Person) {
			return note
		}
	}
	return nil
}
