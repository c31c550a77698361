package tryout

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/runs"
)

// report is what --json prints.
type report struct {
	Workflow     string    `json:"workflow"`
	Rows         []row     `json:"rows"` // the first is the good path
	Findings     []finding `json:"findings"`
	NeverReached []string  `json:"never_reached"` // WORKFLOW/STEP
	NotPlayed    []string  `json:"not_played"`    // the rows past mostRequests
	HasChain     bool      `json:"chain_cut"`     // a workflow has again, and was ended after its second run

	OnlyAfterMishap []string `json:"only_after_mishap"` // the steps that the good path does not reach, and that so have no rows

	Sources []string `json:"sources_not_played"` // all those of the settings

	isFound map[finding]bool
}

func newReport(t *trial) *report {
	r := &report{Workflow: t.config.Workflow, Findings: []finding{}, NeverReached: []string{}, NotPlayed: []string{}}
	r.isFound = map[finding]bool{}
	r.OnlyAfterMishap = []string{}
	r.Sources = []string{}
	for _, s := range slices.Concat(t.config.File.Sources, t.config.File.TicketSources) {
		r.Sources = append(r.Sources, s.Name)
	}
	for _, w := range t.workflows {
		for _, s := range w.Steps {
			r.NeverReached = append(r.NeverReached, w.Name+"/"+s.Name)
		}
	}
	return r
}

func (r *report) add(p *play) {
	r.Rows = append(r.Rows, p.row())
	for _, f := range slices.Concat(p.findings(), p.unsendable(), p.sentNulls()) {
		if !r.isFound[f] {
			r.isFound[f] = true
			r.Findings = append(r.Findings, f)
		}
	}
	reached := map[string]bool{}
	for _, one := range p.runs() {
		r.HasChain = r.HasChain || one.next != nil
		for _, t := range one.Steps {
			if isReached(t) {
				reached[one.Workflow+"/"+t.Step] = true
			}
		}
	}
	for _, label := range r.NeverReached {
		if reached[label] && p.mishap.kind != noMishap {
			r.OnlyAfterMishap = append(r.OnlyAfterMishap, label)
		}
	}
	r.NeverReached = slices.DeleteFunc(r.NeverReached, func(label string) bool { return reached[label] })
}

func isReached(t runs.RunStep) bool {
	return t.Status != workflow.Skipped && t.Status != workflow.Empty
}

func (r *report) finish() {
	slices.SortStableFunc(r.Findings, func(a, b finding) int { return cmp.Compare(a.Line, b.Line) })
}

func (r *report) ofLevel(level string) []finding {
	return slices.DeleteFunc(slices.Clone(r.Findings), func(f finding) bool { return f.Level != level })
}

// verdict is nil unless a finding is an error, or the good path does not complete.
func (r *report) verdict() error {
	faults := r.ofLevel(levelError)
	switch {
	case len(faults) == 1:
		return fmt.Errorf("the settings have a fault in line %d", faults[0].Line)
	case len(faults) > 1:
		return fmt.Errorf("the settings have %d faults, from line %d on", len(faults), faults[0].Line)
	case r.Rows[0].State != workflow.Completed:
		return errors.New("the run does not complete although all goes well: if a step needs a certain response, give it with --responses")
	}
	return nil
}
