package outbox

import (
	"cmp"
	"slices"

	"comanda/store/outbox/form"
)

// Scope says whose tickets a claim takes.
type Scope struct {
	real            bool
	signals         bool
	nothing         bool
	target, address string
	serves          func(gateway string) bool // see Serving
	probing         Probing
	back            backOfLine
}

// LocalEffects is the scope of all targets that are not real in this file.
func LocalEffects() Scope { return Scope{} }

// NoEffects takes the place of LocalEffects in a process that simulates nothing. Its claims take no ticket. They still free
// void leases, and name all pending types in Claim.Elsewhere.
func NoEffects() Scope { return Scope{nothing: true} }

// Signals is the scope of the tickets that go to runs.
func Signals() Scope { return Scope{signals: true} }

// RealTarget is the scope of one real target. address is where this process sends; tickets are claimed only while it
// is the address in the file, which is that of the process that was started last.
func RealTarget(name, address string) Scope {
	return Scope{real: true, target: name, address: Address(name, address)}
}

// Halt is the reason why no ticket of a real target may be claimed.
type Halt string

// The reasons.
const (
	NotHalted        Halt = ""
	HaltPaused       Halt = "paused"        // by an operator, or by an answer such as 401
	HaltHeld         Halt = "held"          // the target asked for a wait
	HaltOffline      Halt = "offline"       // and no probe is due
	HaltNotReal      Halt = "not real"      // the target is simulated in this file
	HaltOtherAddress Halt = "other address" // another process has given the target another address
)

// overview is what every scope reads first. A claim reads it in its own transaction, so no ticket is simulated whose
// target another process has made real.
type overview struct {
	pending []string // the types that may have pending tickets
	targets map[string]Target
}

// overview reads the targets of the scopes. Those of local effects follow from the pending tickets.
func (tx *Tx) overview(scopes []Scope, targetOf map[string]string) (all overview, err error) {
	all.pending, err = tx.PendingTypes()
	if err != nil {
		return all, err
	}
	var names []string
	for _, scope := range scopes {
		if scope.real {
			names = append(names, scope.target)
			continue
		}
		for _, kind := range all.pending {
			names = append(names, cmp.Or(targetOf[kind], kind))
		}
	}
	all.targets, err = tx.targetsNamed(names...)
	return all, err
}

// overviewFor is the overview of a claim. A real target's few types are known, and looking at each costs less than finding
// out which have tickets.
func (tx *Tx) overviewFor(r ClaimRequest) (all overview, err error) {
	if r.Scope.signals {
		return all, nil
	}
	if !r.Scope.real {
		return tx.overview([]Scope{r.Scope}, r.TargetOf)
	}
	family := Family(r.Scope.target)
	for kind, target := range r.TargetOf {
		if target == family {
			all.pending = append(all.pending, kind)
		}
	}
	slices.Sort(all.pending)
	all.targets, err = tx.targetsNamed(r.Scope.target)
	return all, err
}

// typesInScope returns the ticket types that a claim may take, and sets c.Halted, c.Probe and c.Elsewhere.
func (tx *Tx) typesInScope(all overview, r ClaimRequest, c *Claim) (kinds []string) {
	if r.Scope.signals {
		return []string{form.TicketSignal, form.TicketCancel}
	}
	if !r.Scope.real {
		return localTypes(all, r, c)
	}
	family := Family(r.Scope.target)
	kinds = slices.DeleteFunc(slices.Clone(all.pending), func(kind string) bool { return r.TargetOf[kind] != family })
	c.Halted, c.Probe = r.Scope.halt(all.targets, tx.now)
	return kinds
}

// localTypes is typesInScope for the targets that are not real. It adds the real ones that have tickets to c.Elsewhere.
func localTypes(all overview, r ClaimRequest, c *Claim) (kinds []string) {
	for _, kind := range all.pending {
		target := all.targets[cmp.Or(r.TargetOf[kind], kind)] // an effect of the settings has its type's name
		// A type such as "refund" only has a built-in target's name. Its tickets are claimed here, and go to review.
		misnamed := r.TargetOf[kind] == "" && kind != Centre && !IsOwnEffect(kind)
		switch {
		case form.GoesToRun(kind), r.Scope.nothing:
			c.Elsewhere = append(c.Elsewhere, kind)
		case misnamed:
			kinds = append(kinds, kind)
		case target.Real():
			c.Elsewhere = append(c.Elsewhere, target.Name)
		case target.Paused == nil:
			kinds = append(kinds, kind)
		}
	}
	return kinds
}

// halt says why nothing may be claimed for a real target. probe lets one ticket try it all the same.
func (s Scope) halt(all map[string]Target, now int64) (why Halt, probe bool) {
	t, family := all[s.target], all[Family(s.target)]
	switch {
	case !t.Real() || !family.Real():
		return HaltNotReal, false
	case !t.IsAt(s.address):
		return HaltOtherAddress, false
	case family.pausedByOperator():
		return HaltPaused, false
	case t.probeDue(now) && !t.held(now):
		return NotHalted, true
	case t.Paused != nil:
		return HaltPaused, false
	case t.held(now):
		return HaltHeld, false
	case t.OfflineSince != nil:
		return HaltOffline, false
	case t.busy:
		return HaltHeld, false
	}
	return NotHalted, false
}
