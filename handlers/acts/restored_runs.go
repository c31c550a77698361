package acts

import (
	"strings"

	"comanda/schema/workflow"
	"comanda/store/runs"
)

// LostRun has a clause for each thing that the replaced file knew of a run, apart from its state.
func (l Locale) LostRun(known runs.KnownRun) (clauses []string) {
	for _, signal := range known.Signals {
		id := "lost.signal"
		if signal.Approved != nil {
			id = map[bool]string{true: "lost.approved", false: "lost.rejected"}[*signal.Approved]
		}
		clauses = append(clauses, l.say(id, "Signal", signal.Name))
	}
	if sent := known.Path.SentSteps(); len(sent) > 0 {
		clauses = append(clauses, l.say("lost.sent", "Steps", strings.Join(sent, ", ")))
	}
	for _, d := range known.Departures {
		clauses = append(clauses, l.say("departure."+string(d.Kind), "Step", d.Step, "Instead", strings.Join(d.Instead, ", ")))
	}
	return clauses
}

// OpenChoice says what a run may have decided otherwise in a lost database. The choice may be nil.
func (l Locale) OpenChoice(c *workflow.Choice) string {
	if c == nil {
		return l.say("choice.unknown")
	}
	if c.Cause == workflow.ByDeploy {
		return l.say("choice.deploy", "Workflow", c.Workflow, "Step", c.Step)
	}
	return l.say("choice", "Workflow", c.Workflow, "Cause", l.say("choice."+string(c.Cause), "Source", c.Source), "Step", c.Step)
}
