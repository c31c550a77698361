package outbox

import (
	"slices"
	"time"
)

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
