package workflow

import (
	"crypto/sha256"
	"fmt"
	"slices"
)

// After a restore, a run repeats what it did in the lost database, and its keys make the repeats harmless. No key guards against
// another path: a renewal that was paid from the wallet there would charge the card here. So a run is held before it departs from
// the path that the replaced file has recorded. choice.go is for a restore without that file.

// Path is what a run has done with its steps. It has no payload and no result.
type Path struct {
	Steps     []PathStep `json:"steps,omitempty"` // those that it has reached, without signals and without steps that only read
	Completed bool       `json:"completed,omitempty"`
	HasNext   bool       `json:"has_next,omitempty"` // again has started another run
}

// PathStep is one step of a Path.
type PathStep struct {
	Name    string `json:"name"`
	Effect  string `json:"effect"`         // or the workflow of its children
	Tickets int    `json:"tickets"`        // 0 if it was skipped, or had no element
	Sent    bool   `json:"sent,omitempty"` // one of them has happened, or may have

	// Of a step with Each: the digests of that expression, of Payload, and of its tickets' payloads.
	Each     string `json:"each,omitempty"`
	Payload  string `json:"payload,omitempty"`
	Requests string `json:"requests,omitempty"`
}

// NewPathStep is a step without tickets.
func NewPathStep(s Step) PathStep {
	step := PathStep{Name: s.Name, Effect: s.ticketType()}
	if s.Each != "" {
		step.Each, step.Payload = shortDigest(s.Each), shortDigest(s.Payload)
	}
	return step
}

// AddTicket takes the step's tickets in the order of their elements.
func (s *PathStep) AddTicket(payload string, isSent bool) {
	s.Tickets++
	s.Sent = s.Sent || isSent
	if s.Each != "" {
		s.Requests = shortDigest(s.Requests + payload)
	}
}

// shortDigest shows a change, and is too short to identify a customer.
func shortDigest(text string) string { return fmt.Sprintf("%.4x", sha256.Sum256([]byte(text))) }

// Sends reports whether a Path has the step.
func (s Step) Sends() bool { return s.Signal == "" && !s.ReadOnly }

// SentSteps names the steps that have happened, or may have.
func (p Path) SentSteps() (names []string) {
	for _, s := range p.Steps {
		if s.Sent {
			names = append(names, s.Name)
		}
	}
	return names
}

// Join returns what two histories of a run have done together. The second has kept to the first as far as it has come.
func (p Path) Join(second Path) Path {
	joined := Path{Steps: slices.Clone(p.Steps), Completed: p.Completed || second.Completed, HasNext: p.HasNext || second.HasNext}
	for _, s := range second.Steps {
		i := slices.IndexFunc(joined.Steps, func(first PathStep) bool { return first.Name == s.Name })
		if i < 0 {
			joined.Steps = append(joined.Steps, s)
		} else if s.Sent && !joined.Steps[i].Sent {
			joined.Steps[i] = s
		}
	}
	return joined
}

// Departure is where a run would leave a Path.
type Departure struct {
	Kind DepartureKind `json:"kind"`
	Step string        `json:"step,omitempty"` // "" with OtherChain
}

// DepartureKind says how. These words are stored.
type DepartureKind string

// The kinds.
const (
	SendsSkipped   DepartureKind = "sends_skipped"
	SendsUnplanned DepartureKind = "sends_unplanned" // the path has completed without the step
	LeavesOut      DepartureKind = "leaves_out"      // a step that was sent
	OtherElements  DepartureKind = "other_elements"
	OtherChain     DepartureKind = "other_chain" // only one of the two starts a next run
)

// DepartureOf is for a run as a backup has it. A relay may send its open tickets before any plan. It returns nil if the run is on the path.
func (p Path) DepartureOf(d Definition, tickets []Ticket) *Departure {
	if departure := p.departureByDefinition(d); departure != nil {
		return departure
	}
	for _, t := range tickets {
		isOpen := slices.Contains([]Status{Unsent, InFlight, InDoubt}, t.Status)
		if t.Undo || !isOpen {
			continue
		}
		if departure := p.departureBySend(d.step(t.Step)); departure != nil {
			return departure
		}
	}
	return nil
}

// departureByDefinition finds a sent step that a definition lacks. A run would neither recognise nor undo it.
func (p Path) departureByDefinition(d Definition) *Departure {
	for _, lost := range p.Steps {
		if lost.Sent && d.step(lost.Name).ticketType() != lost.Effect {
			return &Departure{Kind: LeavesOut, Step: lost.Name}
		}
	}
	return nil
}

func (p Path) departureBySend(s Step) *Departure {
	lost := p.step(s.Name)
	switch {
	case !s.Sends():
		return nil
	case lost.Name != "" && lost.Tickets == 0:
		return &Departure{Kind: SendsSkipped, Step: s.Name}
	case p.Completed && lost.Effect != s.ticketType():
		return &Departure{Kind: SendsUnplanned, Step: s.Name}
	}
	return nil
}

// step returns the zero value for one that the path has not reached.
func (p Path) step(name string) PathStep {
	for _, s := range p.Steps {
		if s.Name == name {
			return s
		}
	}
	return PathStep{}
}

// departure returns where the finished plan leaves the run's LostPath, or nil.
func (p *planner) departure() *Departure {
	path := p.run.LostPath
	if path == nil || p.run.standsStill() {
		return nil
	}
	if departure := path.departureByDefinition(p.workflow.definition); departure != nil {
		return departure
	}
	for _, s := range p.workflow.steps {
		if departure := p.departureAt(s, *path); departure != nil {
			return departure
		}
	}
	bothComplete := path.Completed && p.plan.State == Completed
	actsOnce := func(s *step) bool { return s.Sends() && !p.run.AtLeastOnce[s.Effect] }
	if bothComplete && path.HasNext != (p.plan.Next != nil) && slices.ContainsFunc(p.workflow.steps, actsOnce) {
		return &Departure{Kind: OtherChain}
	}
	return nil
}

func (p *planner) departureAt(s *step, path Path) *Departure {
	lost := path.step(s.Name)
	if lost.Sent && p.leavesOut(s) {
		return &Departure{Kind: LeavesOut, Step: s.Name}
	}
	added := slices.DeleteFunc(slices.Clone(p.plan.Add), func(t NewTicket) bool { return t.Step != s.Name || t.Undo })
	if len(added) == 0 {
		return nil
	}
	if departure := path.departureBySend(s.Step); departure != nil && !p.isStopping { // a run that stops only looks its steps up
		return departure
	}
	hasElements := lost.Sent || (path.Completed && lost.Tickets > 0)
	if hasElements && p.hasOtherElements(s, added, lost) {
		return &Departure{Kind: OtherElements, Step: s.Name}
	}
	return nil
}

// leavesOut reports whether the plan skips a step, or ends or compensates the run without having reached it.
func (p *planner) leavesOut(s *step) bool {
	if slices.ContainsFunc(p.plan.Pass, func(t Ticket) bool { return t.Step == s.Name }) {
		return true
	}
	compensates := slices.ContainsFunc(p.plan.Add, func(t NewTicket) bool { return t.Undo })
	isUnreached := len(p.tickets[s.Name]) == 0 && !p.mayAbandon(s)
	return isUnreached && (compensates || p.plan.State.Ended())
}

// hasOtherElements reports whether a key may now stand for another element. Its service would take that for a repeat.
func (p *planner) hasOtherElements(s *step, added []NewTicket, lost PathStep) bool {
	if len(p.tickets[s.Name]) != lost.Tickets {
		return true
	}
	now := NewPathStep(s.Step)
	for _, t := range added {
		now.AddTicket(t.Payload, true)
	}
	isBuiltAlike := now.Payload == lost.Payload && now.Tickets == lost.Tickets
	if !isBuiltAlike || added[0].Private || readsClock(s.Payload) {
		return now.Each != lost.Each
	}
	return now.Requests != lost.Requests
}
