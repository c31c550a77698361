package effects

import (
	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

// role is a ticket's part in a workflow. It decides what some words of a response mean.
type role int

const (
	plainTicket role = iota
	forwardStep
	undoStep
)

func roleOfRequest(request outbox.Request) role { return newRole(request.WantsResult, request.IsUndo) }

func roleOfTicket(o outbox.Outgoing) role {
	return newRole(outbox.IsStepKey(o.EffectKey), form.IsUndoKey(o.EffectKey))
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
