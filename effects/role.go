package effects

import "comanda/store"

// role is a ticket's part in a workflow. It decides what some words of a response mean.
type role int

const (
	plainTicket role = iota
	forwardStep
	undoStep
)

func roleOfLetter(l store.Letter) role { return newRole(l.WantsResult, l.IsUndo) }

func roleOfTicket(o store.Outgoing) role {
	return newRole(store.IsStepKey(o.EffectKey), store.IsUndoKey(o.EffectKey))
}

func newRole(isStep, isUndo bool) role {
	switch {
	case isUndo:
		return undoStep
	case isStep:
		return forwardStep
	}
	return plainTicket
}
