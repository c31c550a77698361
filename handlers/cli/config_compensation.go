package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"comanda/schema/workflow"
)

// failWhenAdvice warns of each effect that a failure by fail-when leaves done. It does not suggest a later step that takes
// the work back, since a rollback would then do so a second time.
func failWhenAdvice(all []workflow.Definition) (warnings []string) {
	const text = "workflow %s: if the optional step %s fails by fail-when, it stays done, and the run can complete without %s. " +
		"Leave optional out, so that the step's failure stops the run"
	for _, w := range all {
		for _, s := range w.Steps {
			hasEffect := s.Signal == "" || s.Undo != "" // a signal without an undo is only an answer
			if s.Optional && s.FailWhen != "" && hasEffect {
				warnings = append(warnings, fmt.Sprintf(text, w.Name, s.Name, cmp.Or(s.Undo, "any compensation")))
			}
		}
	}
	return warnings
}

// childPivotAdvice warns where a parent's rollback could void the payment of a parcel that a descendant has shipped.
func childPivotAdvice(all []workflow.Definition) (warnings []string) {
	const text = "workflow %s: a pivot in a child run of step %s does not keep a rollback from compensating these steps: %s. " +
		"Set pivot = true in place of the undo of %s. Every step with an undo must come before a pivot"
	catalog := workflow.Catalog{}
	for _, w := range all {
		catalog[w.Name] = w
	}
	for _, w := range all {
		for _, s := range w.Steps {
			exposed := undoableBeforeOrBeside(w, s)
			_, missing := missingPivots(catalog, w, s, workflow.MaxDepth)
			if len(exposed) > 0 && len(missing) > 0 {
				warnings = append(warnings, fmt.Sprintf(text, w.Name, s.Name, strings.Join(exposed, ", "), strings.Join(missing, " and ")))
			}
		}
	}
	return warnings
}

// missingPivots reports whether a step is a pivot or has one among its descendants, and names the steps on the way down
// that are not pivots. It looks at most depth levels down, since the settings may have a cycle.
func missingPivots(catalog workflow.Catalog, w workflow.Definition, s workflow.Step, depth int) (reachesPivot bool, missing []string) {
	if s.Workflow == "" || depth == 0 || isAlwaysPastPivot(w, s) {
		return s.Pivot, nil
	}
	child := catalog[s.Workflow]
	for _, step := range child.Steps {
		reaches, below := missingPivots(catalog, child, step, depth-1)
		reachesPivot = reachesPivot || reaches
		missing = append(missing, below...)
	}
	if reachesPivot && !s.Pivot {
		missing = append(missing, "step "+s.Name+" in "+w.Name)
	}
	slices.Sort(missing)
	return reachesPivot || s.Pivot, slices.Compact(missing)
}

// isAlwaysPastPivot reports whether a step depends on a pivot that can't be skipped.
func isAlwaysPastPivot(w workflow.Definition, s workflow.Step) bool {
	return slices.ContainsFunc(w.Steps, func(other workflow.Step) bool {
		alwaysRuns := other.When == "" && other.Each == ""
		return other.Pivot && alwaysRuns && stepsAfter(w, other)[s.Name]
	})
}

// undoableBeforeOrBeside names the other steps that have an undo and do not depend on a step.
func undoableBeforeOrBeside(w workflow.Definition, s workflow.Step) (names []string) {
	isLater := stepsAfter(w, s)
	for _, other := range w.Steps {
		if other.Undo != "" && other.Name != s.Name && !isLater[other.Name] {
			names = append(names, other.Name)
		}
	}
	return names
}

// stepsAfter is the set of steps that depend on a step, directly or not.
func stepsAfter(w workflow.Definition, first workflow.Step) map[string]bool {
	isLater := map[string]bool{}
	for range w.Steps { // they may be listed in any order, and each pass gets at least one step further
		for _, s := range w.Steps {
			isLater[s.Name] = slices.ContainsFunc(s.After, func(name string) bool { return name == first.Name || isLater[name] })
		}
	}
	return isLater
}
