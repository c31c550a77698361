package cli

import (
	"cmp"
	"fmt"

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
