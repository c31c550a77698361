package cli

import (
	"cmp"
	"slices"
	"strings"

	"comanda/handlers/settings"
	"comanda/schema/workflow"
)

// tellWorkflows lists the workflows and the periodic tickets of the settings.
func (m *meaning) tellWorkflows(c settings.RemoteConfig) {
	for _, w := range c.Workflows {
		m.Workflows = append(m.Workflows, w.WithReadOnly(c.ReadOnlyEffects()))
	}
	for _, p := range c.Periodic {
		m.Periodic = append(m.Periodic, p.Periodic)
	}
}

func (s *session) explainWorkflows(m meaning) {
	line := func(left, right string) { s.printf("%-22s %s\n", s.show(left), s.show(right)) }
	for _, w := range m.Workflows {
		onFailure := "a failure holds the steps that depend on it"
		if slices.ContainsFunc(w.Steps, func(s workflow.Step) bool { return !s.Optional && s.Timeout+s.FailWhen != "" }) {
			onFailure = "a rejection holds the steps that depend on it, and a timeout or a fail-when ends the run"
		}
		if w.HasUndo() {
			onFailure = "a failure rolls the run back"
			if hasPivot(w) {
				onFailure += " until a pivot is done"
			}
			if slices.ContainsFunc(w.Steps, workflow.Step.WaitsAtRejection) {
				onFailure += ", but a step with on-rejection asks first"
			}
		}
		line("workflow "+w.Name, plural(len(w.Steps), "step")+"; "+onFailure)
		for _, step := range w.Steps {
			line("", stepMeaning(step))
		}
		if w.Deadline != "" {
			line("", "an unfinished run is cancelled after "+w.Deadline)
		}
		if w.Again != "" {
			line("", "a completed run may start the next")
		}
		if w.Exclusive != "" {
			line("", "one run at a time for each aggregate: "+w.Exclusive)
		}
		if w.MaxRunsBy != "" {
			line("", "at most "+plural(w.MaxRuns, "run")+" at a time for each value of "+w.MaxRunsBy)
		} else if w.MaxRuns > 0 {
			line("", "at most "+plural(w.MaxRuns, "run")+" at a time")
		}
		if w.OnEndInput {
			line("", "a run's end gives a ticket for "+w.OnEnd+", with the run's input")
		} else if w.OnEnd != "" {
			line("", "a run's end gives a ticket for "+w.OnEnd)
		}
	}
	for _, p := range m.Periodic {
		line("periodic "+p.Name, "gives a ticket for "+p.Ticket+" at "+p.Cron)
	}
}

// stepMeaning leaves the expressions to `comanda graph`.
func stepMeaning(step workflow.Step) string {
	parts := []string{step.Name + ": " + cmp.Or(step.Effect, "waits for the signal "+step.Signal)}
	if step.Workflow != "" {
		parts[0] = step.Name + ": a child run of " + step.Workflow
	}
	add := func(applies bool, text string) {
		if applies {
			parts = append(parts, text)
		}
	}
	add(len(step.After) > 0, "after "+strings.Join(step.After, " and "))
	add(step.When != "", "on a condition")
	add(step.Each != "", "for each element")
	add(step.Delay != "", "delayed by "+step.Delay)
	add(step.NotBefore != "", "at a time from the data")
	add(step.Timeout != "", "for up to "+step.Timeout)
	add(step.OnlyWakes, "the signal only ends the wait")
	add(step.FailWhen != "", "may fail by its result")
	add(step.Optional, "optional")
	add(step.GiveUp, "gives up when its retry budget is spent")
	add(step.WaitsAtRejection(), "needs attention if it is rejected")
	add(step.Pivot, "pivot")
	add(step.Undo != "", "undone by "+step.Undo)
	return strings.Join(parts, ", ")
}

func hasPivot(w workflow.Definition) bool {
	return slices.ContainsFunc(w.Steps, func(s workflow.Step) bool { return s.Pivot })
}
