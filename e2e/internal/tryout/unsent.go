package tryout

import (
	"slices"

	"comanda/schema/workflow"
	"comanda/store/outbox"
)

// unsendable finds the tickets that the engine has parked without a request. Their effect's URL or send can't use the payload, which
// is as much a fault as an expression that fails.
func (p *play) unsendable() (all []finding) {
	for _, r := range p.runs() {
		w := p.workflow(r.Workflow)
		for _, t := range r.Steps {
			isItsRequest := func(sent request) bool { return sent.runID == r.ID && sent.ref == t.Ref }
			if t.Status != workflow.Parked || t.ChildID != 0 || slices.ContainsFunc(p.sent, isItsRequest) {
				continue
			}
			at := place{workflow: w, key: "effect", step: slices.IndexFunc(w.Steps, func(s workflow.Step) bool { return s.Name == t.Step })}
			if t.Undo {
				at.key = "undo"
			}
			all = append(all, at.finding(levelError, t.Detail))
		}
	}
	for _, t := range p.stuck {
		for _, w := range p.workflows {
			if w.OnEnd == t.EffectType && !outbox.IsStepKey(t.Key) {
				all = append(all, place{workflow: w, step: -1, key: "on-end"}.finding(levelError, t.Detail))
			}
		}
	}
	return all
}

// readStuck reads the tickets that wait for an operator.
func (p *play) readStuck(tx *outbox.Tx) error {
	p.stuck = nil
	for _, status := range []string{outbox.StatusReview, outbox.StatusDead} {
		some, err := tx.Tickets(outbox.TicketFilter{Status: status, Limit: 100, Brief: true})
		if err != nil {
			return err
		}
		p.stuck = append(p.stuck, some...)
	}
	return nil
}

// isRejectionMisread reports whether the effect's settings have taken the mishap's rejection for something else.
func (p *play) isRejectionMisread() bool {
	step, found := p.rejectedStep()
	return found && step.Status != workflow.Refused && step.Status != workflow.Discarded
}
