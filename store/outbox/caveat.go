package outbox

// Caveat is a part of a successful response that speaks against the success. Whether it counts depends on the ticket's step,
// which a target's client does not know.
type Caveat struct {
	Kind     CaveatKind
	Evidence Evidence // of the response, if the caveat counts
	Why      Reason
}

// CaveatKind says for which tickets a Caveat counts.
type CaveatKind int

const (
	// ReportsFailure counts unless a step's fail-when judges the response.
	ReportsFailure CaveatKind = iota
	// Unconfirmed counts for a step without fail-when whose success is passed on, to another step or to an on-end.
	Unconfirmed
	// OnlyAccepted counts for a step that has dependents.
	OnlyAccepted
	// OnlyAcceptedInEnvelope counts for such a step unless it has a fail-when.
	OnlyAcceptedInEnvelope
)

// StepUse is what a run does with the success of a step. It is the zero value for an undo, and for a ticket that is no step.
type StepUse struct {
	HasFailWhen   bool
	HasDependents bool // in a child, these may be steps of an ancestor
	HasOnEnd      bool // its run has one, or an ancestor
}

// firstCaveat returns the first of some caveats that counts for a ticket.
func firstCaveat(all []Caveat, use StepUse) (_ Caveat, found bool) {
	for _, c := range all {
		if c.countsFor(use) {
			return c, true
		}
	}
	return Caveat{}, false
}

func (c Caveat) countsFor(use StepUse) bool {
	switch c.Kind {
	case Unconfirmed:
		return !use.HasFailWhen && (use.HasDependents || use.HasOnEnd)
	case OnlyAccepted:
		return use.HasDependents
	case OnlyAcceptedInEnvelope:
		return !use.HasFailWhen && use.HasDependents
	}
	return !use.HasFailWhen
}

// For returns the reply as it counts for a ticket, after its caveats.
func (r Reply) For(use StepUse) Reply {
	c, found := firstCaveat(r.Caveats, use)
	if !found {
		return r
	}
	r.Evidence = c.Evidence
	r.Final = c.Evidence == Rejected
	r.Result, r.ResultIsLost = "", false
	return r.Saying(c.Why)
}

// For returns the finding as it counts for a ticket, after its caveats.
func (f Finding) For(use StepUse) Finding {
	c, found := firstCaveat(f.Caveats, use)
	if !found {
		return f
	}
	f.Lookup = Unclear
	if c.Evidence == Accepted {
		f.Lookup = FoundPending
	}
	f.Result = ""
	return f.Saying(c.Why)
}
