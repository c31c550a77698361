package compensation

import (
	"fmt"
	"slices"
	"strings"
)

// mostNamed is how many steps a text names for one outcome. It names all that stay done, since a confirmation vouches for those.
const mostNamed = 10

// Names lists the steps with an outcome, as in "reserve ×3, charge", or is "".
func (s Summary) Names(outcome Outcome) string {
	names := s.names(slices.DeleteFunc(slices.Concat(s.Steps, s.NeverSent), func(step Step) bool { return step.Outcome != outcome }))
	if len(names) > mostNamed && outcome != Stays {
		names = append(names[:mostNamed], fmt.Sprintf("… (+%d)", len(names)-mostNamed))
	}
	return strings.Join(names, ", ")
}

// MayAskNames is Names for MayAsk.
func (s Summary) MayAskNames() string {
	var steps []Step
	for _, step := range s.MayAsk {
		step.Outcome = ""
		steps = added(steps, step)
	}
	return strings.Join(s.names(steps), ", ")
}

func (s Summary) names(steps []Step) (names []string) {
	all := slices.Concat(s.Steps, s.NeverSent, s.MayAsk)
	hasSeveralWorkflows := slices.ContainsFunc(all, func(step Step) bool { return step.Workflow != all[0].Workflow })
	for _, step := range steps {
		name := step.Name
		if hasSeveralWorkflows {
			name = step.Workflow + "/" + name
		}
		if step.Runs > 1 {
			name += fmt.Sprintf(" ×%d", step.Runs)
		}
		names = append(names, name)
	}
	return names
}

var labels = map[Outcome]string{
	PivotDone:    "nothing is undone in a run that is past its pivot",
	PivotOpen:    "nothing is undone in a run whose pivot turns out done",
	Undone:       "to be undone",
	UndoneIfDone: "to be undone if done",
	Stays:        "done, and not undone",
	StaysIfDone:  "perhaps done, and can't be undone",
	Withdrawn:    "will never be sent",
}

// Clauses is the summary in English, as parts of a sentence.
func (s Summary) Clauses() (all []string) {
	if s.RolledBack == 1 {
		all = append(all, "it rolls back 1 run")
	} else if s.RolledBack > 1 {
		all = append(all, fmt.Sprintf("it rolls back %d runs", s.RolledBack))
	}
	for _, outcome := range Outcomes {
		names := s.Names(outcome)
		if names != "" {
			all = append(all, labels[outcome]+": "+names)
		}
	}
	if len(s.MayAsk) > 0 {
		all = append(all, "a rollback may first wait for your decision about: "+s.MayAskNames())
	}
	if len(s.OnEnd) > 0 {
		all = append(all, "on-end then sends: "+strings.Join(s.OnEnd, ", "))
	}
	if s.Unexamined > 0 {
		all = append(all, fmt.Sprintf("further runs that were not examined, and may be rolled back: %d", s.Unexamined))
	}
	return all
}
