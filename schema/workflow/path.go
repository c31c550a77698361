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

	Accepted []Departure `json:"accepted,omitempty"` // an operator has seen these, and has continued the run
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

// Join returns what two histories of a run have done together. An operator's answers about the second do not hold for a third.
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
	Step string        `json:"step,omitempty"` // "" with OtherChain and OtherEnd
	// Instead names the steps that the path does not have, if the run's definition lacks Step. One may be that step's new name.
	Instead []string `json:"instead,omitempty"`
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
	OtherEnd       DepartureKind = "other_end"   // the path has completed, and the run fails or rolls back
)

// DeparturesOf is for a run as a backup has it. A relay may send its open tickets before any plan.
func (p Path) DeparturesOf(d Definition, tickets []Ticket) []Departure {
	all := p.departuresByDefinition(d)
	for _, s := range d.Steps {
		isOpen := func(t Ticket) bool {
			return t.Step == s.Name && !t.Undo && slices.Contains([]Status{Unsent, InFlight, InDoubt}, t.Status)
		}
		if kind := p.departureBySend(s); kind != "" && slices.ContainsFunc(tickets, isOpen) {
			all = append(all, Departure{Kind: kind, Step: s.Name})
		}
	}
	return p.withoutAccepted(all)
}

func (p Path) withoutAccepted(all []Departure) []Departure {
	return slices.DeleteFunc(all, func(d Departure) bool {
		return slices.ContainsFunc(p.Accepted, func(seen Departure) bool {
			wasNamed := d.Kind == SendsUnplanned && slices.Contains(seen.Instead, d.Step)
			return wasNamed || (seen.Kind == d.Kind && seen.Step == d.Step)
		})
	})
}

// departuresByDefinition finds the sent steps that a definition lacks. A run would neither recognise nor undo them.
func (p Path) departuresByDefinition(d Definition) (all []Departure) {
	for _, lost := range p.Steps {
		if lost.Sent && d.step(lost.Name).ticketType() != lost.Effect {
			all = append(all, Departure{Kind: LeavesOut, Step: lost.Name, Instead: p.stepsOutside(d)})
		}
	}
	return all
}

func (p Path) stepsOutside(d Definition) (names []string) {
	for _, s := range d.Steps {
		if s.Sends() && p.step(s.Name).Effect != s.ticketType() {
			names = append(names, s.Name)
		}
	}
	return names
}

// departureBySend returns "" for a step that the path allows.
func (p Path) departureBySend(s Step) DepartureKind {
	lost := p.step(s.Name)
	switch {
	case !s.Sends():
		return ""
	case lost.Name != "" && lost.Tickets == 0:
		return SendsSkipped
	case p.Completed && lost.Effect != s.ticketType():
		return SendsUnplanned
	}
	return ""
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

// departures returns where the finished plan leaves the run's LostPath.
func (p *planner) departures() []Departure {
	path := p.run.LostPath
	if path == nil || p.run.standsStill() {
		return nil
	}
	all := path.departuresByDefinition(p.workflow.definition)
	for _, s := range p.workflow.steps {
		if kind := p.departureAt(s, *path); kind != "" {
			all = append(all, Departure{Kind: kind, Step: s.Name})
		}
	}
	if kind := p.departureAtEnd(*path); kind != "" {
		all = append(all, Departure{Kind: kind})
	}
	return path.withoutAccepted(all)
}

func (p *planner) departureAt(s *step, path Path) DepartureKind {
	lost := path.step(s.Name)
	if lost.Sent && p.leavesOut(s) {
		return LeavesOut
	}
	added := slices.DeleteFunc(slices.Clone(p.plan.Add), func(t NewTicket) bool { return t.Step != s.Name || t.Undo })
	if len(added) == 0 {
		return ""
	}
	if kind := path.departureBySend(s.Step); kind != "" && !p.isStopping { // a run that stops only looks its steps up
		return kind
	}
	hasElements := lost.Sent || (path.Completed && lost.Tickets > 0)
	if hasElements && p.hasOtherElements(s, added, lost) {
		return OtherElements
	}
	return ""
}

func (p *planner) departureAtEnd(path Path) DepartureKind {
	isStoppedByOperator := p.run.Ending || (p.run.Cancelled && !p.run.CancelRequested)
	isStoppedByParent := p.run.Parent != nil && p.run.Parent.IsStopping // which asks for itself
	actsOnce := func(s *step) bool { return s.Sends() && !p.run.AtLeastOnce[s.Effect] }
	switch {
	case !path.Completed, !p.endsOrCompensates(), isStoppedByOperator, isStoppedByParent:
		return ""
	case p.plan.State != Completed:
		return OtherEnd
	case path.HasNext != (p.plan.Next != nil) && slices.ContainsFunc(p.workflow.steps, actsOnce):
		return OtherChain
	}
	return ""
}

func (p *planner) endsOrCompensates() bool {
	return p.plan.State.Ended() || slices.ContainsFunc(p.plan.Add, func(t NewTicket) bool { return t.Undo })
}

// leavesOut reports whether the plan skips a step, or ends or compensates the run without having reached it.
func (p *planner) leavesOut(s *step) bool {
	isSkipped := slices.ContainsFunc(p.plan.Pass, func(t Ticket) bool { return t.Step == s.Name })
	isUnreached := len(p.tickets[s.Name]) == 0 && !p.mayAbandon(s)
	return isSkipped || (isUnreached && p.endsOrCompensates())
}

// hasOtherElements reports whether a key may now stand for another element. Its service would take that for a repeat.
func (p *planner) hasOtherElements(s *step, added []NewTicket, lost PathStep) bool {
	if len(p.tickets[s.Name]) != lost.Tickets {
		return true
	}
	if s.each == nil {
		return false
	}
	now := NewPathStep(s.Step)
	for _, t := range added {
		now.AddTicket(t.Payload, true)
	}
	isBuiltAlike := now.Payload == lost.Payload && now.Tickets == lost.Tickets
	if isBuiltAlike && !added[0].Private && !readsClock(s.Payload) {
		return now.Requests != lost.Requests
	}
	return now.Each != lost.Each || p.elementsMayVary(s) // the requests can't be compared
}

// elementsMayVary reports whether a step's Each reads more than the input and the results that keys give again.
func (p *planner) elementsMayVary(s *step) bool {
	gap := Gap{AtLeastOnce: p.run.AtLeastOnce}
	return readsClock(s.Each) || slices.ContainsFunc(s.ancestors, func(earlier *step) bool {
		isRead := s.each.reads.Includes("steps", earlier.Name) || s.each.reads.Includes("errors", earlier.Name)
		return isRead && (earlier.Workflow != "" || gap.mayTurnOutOtherwise(earlier.Step))
	})
}
