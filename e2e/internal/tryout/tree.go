package tryout

import (
	"fmt"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// run is a run with the runs that it has started.
type run struct {
	runs.RunStory
	prefix   string                // of its steps' labels, such as "lines[0]/"
	children map[workflow.Ref]*run // the first run of each child
	next     *run                  // of its chain
}

func readRun(tx *outbox.Tx, id int64, prefix string) (*run, error) {
	story, err := runs.In(tx).RunStory(id)
	if err != nil {
		return nil, err
	}
	r := &run{RunStory: story, prefix: prefix, children: map[workflow.Ref]*run{}}
	for _, row := range story.Steps {
		if row.ChildID == 0 {
			continue
		}
		r.children[row.Ref], err = readRun(tx, row.TicketID, r.label(row.Ref)+"/")
		if err != nil {
			return nil, err
		}
	}
	if story.NextID != 0 {
		r.next, err = readRun(tx, story.NextID, prefix)
	}
	return r, err
}

func (r *run) step(name string) workflow.Step {
	i := slices.IndexFunc(r.Definition.Steps, func(s workflow.Step) bool { return s.Name == name })
	return r.Definition.Steps[i]
}

// rowsOf lists a step's tickets by element, without their undos.
func (r *run) rowsOf(step string) (rows []runs.RunStep) {
	for _, row := range r.Steps {
		if row.Step == step && !row.Undo {
			rows = append(rows, row)
		}
	}
	return rows
}

// label names one ticket of a step, such as "lines[0]/reserve" or "charge#2" in the second run of a chain.
func (r *run) label(ref workflow.Ref) string {
	label := r.prefix + ref.Step
	if r.step(ref.Step).Each != "" {
		label += fmt.Sprintf("[%d]", ref.Item)
	}
	if r.FirstKey != "" {
		label += fmt.Sprintf("#%d", r.Iteration)
	}
	return label
}

// last is the newest run of a chain.
func (r *run) last() *run {
	if r.next == nil {
		return r
	}
	return r.next.last()
}

// all lists the run, its descendants and the rest of its chain.
func (r *run) all() []*run {
	runs := []*run{r}
	for _, row := range r.Steps {
		child := r.children[row.Ref]
		if child != nil {
			runs = append(runs, child.all()...)
		}
	}
	if r.next != nil {
		runs = append(runs, r.next.all()...)
	}
	return runs
}

// hasStepToCome reports whether a ticket waits for a delay, a backoff or a poll.
func (r *run) hasStepToCome() bool {
	return slices.ContainsFunc(r.Steps, func(t runs.RunStep) bool { return t.TicketID != 0 && t.DueAt != 0 })
}

// needsOperator returns the run that has a cause of its own, or nil.
func (r *run) needsOperator() *run {
	for _, one := range r.all() {
		if one.WaitsFor != "" && one.WaitsFor != workflow.WaitsChild {
			return one
		}
	}
	return nil
}
