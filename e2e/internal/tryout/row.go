package tryout

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"

	"comanda/handlers/settings"
	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// row is how one play has ended.
type row struct {
	If       string         `json:"if"`
	State    workflow.State `json:"state"`
	Operator string         `json:"needs_operator,omitempty"` // a cause for which a run waits, or deadLetter
	At       string         `json:"at,omitempty"`             // the step of that cause
	IsAtUndo bool           `json:"at_undo,omitempty"`
	Detail   string         `json:"detail,omitempty"`

	Undone    []string `json:"undone"`     // in the order of their undos
	StaysDone []string `json:"stays_done"` // a completed child stands for its steps
	// IsMarked says that the run has ended without completing and leaves steps done, or has completed and leaves a failed one done.
	// An at-least-once step does not count, since its effect is one that nobody undoes.
	IsMarked bool `json:"marked"`

	IsMisread bool `json:"rejection_misread,omitempty"` // the effect's settings do not take the 422 for a rejection

	Requests []request `json:"requests"`
}

// deadLetter is a signal that no step has taken or compensated.
const deadLetter = "dead_letter"

func (p *play) row() row {
	last := p.root.last()
	r := row{If: cmp.Or(p.mishap.title, allGoesWell), State: last.State, Requests: p.labelledRequests()}
	r.IsMisread = p.isRejectionMisread()
	r.addCause(p.root)
	done := doneSteps{trial: p.trial}
	done.addChain(p.root)
	slices.SortStableFunc(done.undos, func(a, b undo) int { return cmp.Compare(a.ticket, b.ticket) })
	r.Undone = []string{}
	for _, u := range done.undos {
		r.Undone = append(r.Undone, u.label)
	}
	r.StaysDone = append([]string{}, done.stay...)
	if last.State == workflow.Completed {
		r.IsMarked = done.hasFailedOne
	} else {
		r.IsMarked = slices.ContainsFunc(last.StaysDone(), func(step string) bool { return p.trial.matters(last, step) })
	}
	return r
}

func (p *play) labelledRequests() []request {
	byID := map[int64]*run{}
	for _, r := range p.runs() {
		byID[r.ID] = r
	}
	all := append([]request{}, p.sent...)
	for i, sent := range all {
		of := byID[sent.runID]
		if of != nil && len(of.rowsOf(sent.ref.Step)) > 0 {
			all[i].Step = of.label(sent.ref)
		}
	}
	return all
}

// addCause says why the run needs an operator, or else why it has not completed.
func (r *row) addCause(root *run) {
	waiting := root.needsOperator()
	if waiting != nil {
		ref := workflow.Ref{Step: waiting.WaitsStep, Item: waiting.WaitsItem, Undo: waiting.WaitsUndo}
		r.Operator, r.Detail = string(waiting.WaitsFor), waiting.WaitsDetail
		if slices.ContainsFunc(waiting.Definition.Steps, func(s workflow.Step) bool { return s.Name == ref.Step }) {
			r.At = waiting.label(ref)
		}
		r.IsAtUndo = ref.Undo
		for _, t := range waiting.Steps {
			if t.Ref == ref {
				r.Detail = cmp.Or(r.Detail, t.Detail)
			}
		}
		return
	}
	for _, one := range root.all() {
		if len(one.DeadSignals) > 0 {
			r.Operator = deadLetter
		}
		if one.CancelledBy == "deadline" {
			r.Detail = "the deadline of " + one.Workflow + " passes"
		}
		for _, t := range one.rowsOf(one.FailedStep) {
			if t.Verdict == workflow.Fails {
				r.Detail = fmt.Sprintf("%s fails by its fail-when, with the result %.200s", one.label(t.Ref), t.Result)
			} else if t.Detail != "" && t.ChildID == 0 {
				r.Detail = fmt.Sprintf("%s: %s", one.label(t.Ref), t.Detail)
			}
		}
	}
}

// matters reports whether a step that stays done marks its row. That of a child does if one of the child's does.
func (t *trial) matters(r *run, name string) bool {
	step := r.step(name)
	if step.Workflow == "" {
		isAtLeastOnce := func(e settings.TargetConfig) bool {
			return e.Name == step.Effect && e.Table().Mode() == outbox.AtLeastOnce
		}
		return !slices.ContainsFunc(t.effects, isAtLeastOnce)
	}
	for ref, first := range r.children {
		for child := first; child != nil && ref.Step == name; child = child.next {
			isDoneAndMatters := func(row runs.RunStep) bool {
				return row.TicketID != 0 && child.step(row.Step).Acts() && t.matters(child, row.Step)
			}
			if slices.ContainsFunc(child.Steps, isDoneAndMatters) {
				return true
			}
		}
	}
	return false
}

type undo struct {
	ticket int64
	label  string
}

// doneSteps sorts the steps that have happened by whether they were compensated.
type doneSteps struct {
	trial        *trial
	undos        []undo
	stay         []string
	hasFailedOne bool // among those that stay
}

func (d *doneSteps) addChain(first *run) {
	for r := first; r != nil; r = r.next {
		byTicket := map[workflow.Ref][]workflow.Ticket{}
		for _, t := range r.Steps {
			ref := workflow.Ref{Step: t.Step, Item: t.Item}
			byTicket[ref] = append(byTicket[ref], workflow.Ticket{Ref: t.Ref, Status: t.Status, Child: t.Child})
			if t.Undo && t.Status == workflow.Done {
				d.undos = append(d.undos, undo{t.TicketID, r.label(ref)})
			}
		}
		for _, s := range r.Definition.Steps {
			for _, t := range r.rowsOf(s.Name) {
				d.add(r, t, len(r.Definition.StaysDone(byTicket[t.Ref])) > 0)
			}
		}
	}
}

func (d *doneSteps) add(r *run, t runs.RunStep, staysDone bool) {
	child := r.children[t.Ref]
	if child != nil && child.last().State != workflow.Completed {
		d.addChain(child)
		return
	}
	if !staysDone {
		return
	}
	d.stay = append(d.stay, r.label(t.Ref))
	d.hasFailedOne = d.hasFailedOne || (t.Verdict == workflow.Fails && d.trial.matters(r, t.Step))
	if child != nil {
		inner := doneSteps{trial: d.trial}
		inner.addChain(child)
		d.undos = append(d.undos, inner.undos...)
		d.hasFailedOne = d.hasFailedOne || inner.hasFailedOne
	}
}

var elementIndex = regexp.MustCompile(`\[\d+\]`)

// shortList joins the elements of a step, as in "lines (3)".
func shortList(labels []string) (short []string) {
	var names []string
	byName := map[string][]string{}
	for _, label := range labels {
		name := elementIndex.ReplaceAllString(label, "")
		if byName[name] == nil {
			names = append(names, name)
		}
		byName[name] = append(byName[name], label)
	}
	for _, name := range names {
		if len(byName[name]) == 1 {
			short = append(short, byName[name][0])
		} else {
			short = append(short, fmt.Sprintf("%s (%d)", name, len(byName[name])))
		}
	}
	return short
}
