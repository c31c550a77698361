package workflow

import (
	"context"
	"slices"
)

// needsPayload reports whether a stale ticket can get its new payload now. One in flight or in doubt must keep its request.
func (t Ticket) needsPayload() bool {
	return t.IsStale && (t.Status == Unsent || t.Status == Refused || t.Status == Parked)
}

// refreshPayloads rebuilds the stale tickets of a step. The step has begun, so its When is not asked again. Its Each is unchanged.
func (p *planner) refreshPayloads(ctx context.Context, s *step) {
	tickets := p.tickets[s.Name]
	if !slices.ContainsFunc(tickets, Ticket.needsPayload) {
		return
	}
	if p.run.Crashes {
		p.wait(Wait{Cause: WaitsCrashes, Ref: Ref{Step: s.Name}})
		return
	}
	rebuilt, _, wait := p.requestsOf(ctx, s)
	if wait != nil {
		p.wait(*wait)
		return
	}
	if len(rebuilt) != len(tickets) {
		p.wait(Wait{Cause: WaitsExpression, Ref: Ref{Step: s.Name}, Detail: "its each no longer gives the tickets that it has"})
		return
	}
	for i, t := range tickets {
		if t.needsPayload() {
			p.plan.Refreshed = append(p.plan.Refreshed, rebuilt[i])
		}
	}
}

// refreshUndos is refreshPayloads for the undos of a step.
func (p *planner) refreshUndos(ctx context.Context, s *step) {
	var stale []Ticket
	for _, t := range p.tickets[s.Name] {
		if p.undos[Ref{Step: t.Step, Item: t.Item, Undo: true}].needsPayload() {
			stale = append(stale, t)
		}
	}
	if len(stale) > 0 {
		p.buildUndos(ctx, s, stale, &p.plan.Refreshed)
	}
}
