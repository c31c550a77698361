package workflow

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"comanda/schema/jq"
)

// HiddenPayload stands in a ticket's public payload for a value that an expression has built from personal data.
const HiddenPayload = `{"hidden":"personal data"}`

// isPrivate reports whether the payloads of a step may hold personal data of the run's input. A service may echo that data,
// so it also reaches every step that reads this one's result.
func (p *planner) isPrivate(s *step) bool {
	if !p.run.hasPrivateData() {
		return false
	}
	if p.private == nil {
		p.private = map[*step]bool{}
		for _, other := range p.workflow.steps { // its ancestors come first
			getsWholeInput := other.payload == nil && other.Signal == ""
			p.private[other] = getsWholeInput || p.readsPrivate(other, other.each) || p.readsPrivate(other, other.payload)
		}
	}
	return p.private[s]
}

func (r Run) hasPrivateData() bool { return len(r.PrivateMembers) > 0 || r.InputIsPrivate }

// publicInput is the input as JSON that may stand in a public payload. It runs no expression and needs no budget, so that every end
// of a run can have it. An input that was built from personal data is hidden whole, since a mask misses a part of a name.
func (r Run) publicInput() string {
	if !r.hasPrivateData() {
		return r.Input
	}
	var members map[string]json.RawMessage
	if r.InputIsPrivate || json.Unmarshal([]byte(r.Input), &members) != nil {
		return HiddenPayload
	}
	for _, name := range r.PrivateMembers {
		delete(members, name)
	}
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(members) // each is valid JSON
	return strings.TrimSpace(text.String())
}

func (p *planner) mask(text string) string {
	if p.run.Mask == nil {
		return text
	}
	return p.run.Mask(text)
}

// undoIsPrivate is isPrivate for a step's undo, which also sees the step's result and element.
func (p *planner) undoIsPrivate(s *step) bool {
	return p.isPrivate(s) || p.readsPrivate(s, s.undoPayload)
}

func (p *planner) readsPrivate(s *step, e *expression) bool {
	if e == nil {
		return false
	}
	if p.run.InputIsPrivate && e.reads.Includes("input") {
		return true
	}
	readsMember := func(member string) bool { return e.reads.Includes("input", member) }
	readsResult := func(ancestor *step) bool { return p.private[ancestor] && e.reads.Includes("steps", ancestor.Name) }
	return slices.ContainsFunc(p.run.PrivateMembers, readsMember) || slices.ContainsFunc(s.ancestors, readsResult)
}

// rebuild gives the open tickets of a step the current personal data, since a buyer may correct an address during a delay or
// after a rejection. A send in doubt is still repeated with its frozen request.
func (p *planner) rebuild(ctx context.Context, s *step) {
	isOpen := func(t Ticket) bool { return t.Status == Unsent || t.Status == InFlight || t.needsPerson() }
	tickets := p.tickets[s.Name]
	if !slices.ContainsFunc(tickets, isOpen) || !p.isSetUp(s) {
		return
	}
	rebuilt, _, wait := p.ticketsOf(ctx, s)
	lacksMeans := wait != nil && (wait.Cause == WaitsMemory || wait.Cause == WaitsCrashes)
	if lacksMeans { // that says nothing about the payloads
		p.plan.RebuildIsOwed = true
		p.wait(*wait)
		return
	}
	stillFits := len(rebuilt) == len(tickets) // or else an expression fails or decides otherwise now
	for i, t := range tickets {
		switch {
		case stillFits && isOpen(t):
			p.plan.Rebuild = append(p.plan.Rebuild, rebuilt[i])
		case t.Status == Unsent:
			p.plan.Outdated = append(p.plan.Outdated, t)
		}
	}
}

// withoutPrivate is the input for an expression whose value goes into a ticket, where it can't be erased with the input.
func (p *planner) withoutPrivate(input any) any {
	if p.run.InputIsPrivate {
		input, _ = jq.Decode([]byte(p.mask(p.run.Input))) // it stays JSON
	}
	members, isObject := input.(map[string]any)
	if !isObject {
		return input
	}
	public := maps.Clone(members)
	for _, name := range p.run.PrivateMembers {
		delete(public, name)
	}
	return public
}
