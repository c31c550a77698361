package outbox

import (
	"cmp"
	"slices"
	"time"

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

// Serving narrows a scope to the tickets for whose refs.gateway, which may be "", serves is true. nil takes all.
func (s Scope) Serving(serves func(gateway string) bool) Scope {
	s.serves = serves
	return s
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
func (s Scope) halt(all map[string]Target, now int64) (reason Halt, probe bool) {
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

// Outlook is what a claim would find.
type Outlook struct {
	Due    bool          // a ticket can be claimed now
	NextIn time.Duration // otherwise the time until the first one is due, LongestWait at most; 0 if none is pending
	Halted Halt
	// Crowded is set by Outlooks alone. Other gateways have so many due tickets that it has not searched past them.
	Crowded bool
}

// Outlook tells what a claim of a scope would find, without writing. targetOf is as in ClaimRequest.
func (tx *Tx) Outlook(scope Scope, targetOf map[string]string) (Outlook, error) {
	outlooks, err := tx.outlooks([]Scope{scope}, targetOf, true)
	if err != nil {
		return Outlook{}, err
	}
	return outlooks[0], nil
}

// Outlooks is Outlook for each of the scopes, from one reading of what they have in common. It reads few tickets, so
// that one target's backlog holds up no other: see Outlook.Crowded.
func (tx *Tx) Outlooks(scopes []Scope, targetOf map[string]string) ([]Outlook, error) {
	return tx.outlooks(scopes, targetOf, false)
}

func (tx *Tx) outlooks(scopes []Scope, targetOf map[string]string, thorough bool) ([]Outlook, error) {
	outlooks := make([]Outlook, len(scopes))
	if len(scopes) == 0 {
		return outlooks, nil
	}
	paused, err := tx.Paused()
	if err != nil {
		return nil, err
	}
	if paused {
		return outlooks, nil
	}
	clock, err := tx.compareClock()
	if err != nil {
		return nil, err
	}
	tx.now -= clock.step // due times were written before the clock's step; only a claim shifts them
	all, err := tx.overview(scopes, targetOf)
	if err != nil {
		return nil, err
	}
	s := survey{tx: tx, all: all, targetOf: targetOf, thorough: thorough, heads: map[string]head{}, waits: map[string]time.Duration{}}
	for i, scope := range scopes {
		outlooks[i], err = s.outlook(scope)
		if err != nil {
			return nil, err
		}
	}
	return outlooks, nil
}

// survey finds the outlooks of scopes. The gateways of a family share their ticket types, so it reads each type once.
type survey struct {
	tx       *Tx
	all      overview
	targetOf map[string]string
	thorough bool                     // it searches past any number of other gateways' tickets
	heads    map[string]head          // by ticket type
	waits    map[string]time.Duration // by ticket type: see nextIn
}

func (s survey) outlook(scope Scope) (Outlook, error) {
	var c Claim
	kinds := s.tx.typesInScope(s.all, ClaimRequest{Scope: scope, TargetOf: s.targetOf}, &c)
	t := s.all.targets[scope.target]
	if err := s.tx.probeByOtherAggregate(&c, t); err != nil {
		return Outlook{}, err
	}
	if c.Halted != NotHalted {
		until := t.ProbeAt
		if t.held(s.tx.now) {
			until = t.HoldUntil
		}
		return Outlook{Halted: c.Halted, NextIn: time.Duration(max(until-s.tx.now, 0)) * time.Millisecond}, nil
	}
	o, err := s.findDue(scope, kinds)
	if err != nil {
		return Outlook{}, err
	}
	if o.Due {
		return o, nil
	}
	for _, kind := range kinds {
		in, err := s.nextIn(kind)
		if err != nil {
			return Outlook{}, err
		}
		soonest := o.NextIn == 0 || in < o.NextIn
		if in > 0 && soonest {
			o.NextIn = in
		}
	}
	return o, nil
}

// findDue sets Due and Crowded.
func (s survey) findDue(scope Scope, kinds []string) (o Outlook, err error) {
	if s.thorough || scope.serves == nil {
		ids, err := s.tx.dueIn(scope, kinds, 1)
		return Outlook{Due: len(ids) > 0}, err
	}
	for _, kind := range kinds {
		h, err := s.head(kind)
		if err != nil {
			return Outlook{}, err
		}
		if slices.ContainsFunc(h.gateways, scope.serves) {
			return Outlook{Due: true}, nil
		}
		o.Crowded = o.Crowded || h.more
	}
	return o, nil
}

// headLength is how many due tickets of a type Outlooks reads for all gateways together.
const headLength = 32

// head describes the first due tickets of a type.
type head struct {
	gateways []string // of those that are not skipped
	more     bool     // others may follow
}

func (s survey) head(kind string) (head, error) {
	h, known := s.heads[kind]
	if known {
		return h, nil
	}
	read := 0
	err := s.tx.eachDue(kind, headLength, func(id int64, gateway string) error {
		read++
		if !s.tx.skips(id) {
			h.gateways = append(h.gateways, gateway)
		}
		return nil
	})
	if err != nil {
		return head{}, err
	}
	h.more = read == headLength
	s.heads[kind] = h
	return h, nil
}

// The earliest future due time of a ticket type: one step in outbox_pending.
const sqlSoonest = `SELECT due_at FROM outbox WHERE status = 'pending' AND effect_type = $1 AND due_at > $2 AND due_at < ` + heldDueText + `
	ORDER BY due_at LIMIT 1`

// nextIn is the time until the next ticket of a type becomes due, or 0 if none will.
func (s survey) nextIn(kind string) (time.Duration, error) {
	in, known := s.waits[kind]
	if known {
		return in, nil
	}
	var due int64
	found, err := s.tx.sql.Find(sqlSoonest, []any{kind, s.tx.now}, &due)
	if err != nil {
		return 0, err
	}
	if found {
		in = time.Duration(min(due-s.tx.now, LongestWait.Milliseconds())) * time.Millisecond
	}
	s.waits[kind] = in
	return in, nil
}
