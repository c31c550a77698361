package runview

import (
	"fmt"
	"strings"

	"comanda/schema/workflow"
	"comanda/store/runs"
)

// What a workflow.Ref or a wait points at in a run, and its name in a sentence.

// name is "step charge", "item 2 of step lines" or "the undo of step charge".
func (r Run) name(ref workflow.Ref) string {
	if !r.step(ref.Step).Each {
		return r.wholeName(ref)
	}
	text := fmt.Sprintf("item %d of step %s", ref.Item, ref.Step)
	if ref.Undo {
		return "the undo of " + text
	}
	return text
}

// AwaitsLimitValue reports whether a run needs an operator because max-runs-by has given no value. Such a wait has no step, like
// one for output, but a queued run evaluates no other expression.
func AwaitsLimitValue(r runs.Run) bool { return r.Queued && r.WaitsFor.IsOfExpression() }

// wholeName is name without the element.
func (r Run) wholeName(ref workflow.Ref) string {
	if AwaitsLimitValue(r.Run) {
		return "its limit"
	}
	if ref.Step == "" {
		return "its end"
	}
	if ref.Undo {
		return "the undo of step " + ref.Step
	}
	return "step " + ref.Step
}

func (r Run) step(name string) Step {
	for _, s := range r.Steps {
		if s.Name == name {
			return s
		}
	}
	return Step{}
}

func (r Run) ticket(ref workflow.Ref) Ticket {
	tickets := r.step(ref.Step).Tickets
	if ref.Undo {
		tickets = r.step(ref.Step).Undos
	}
	for _, t := range tickets {
		if t.Item == ref.Item {
			return t
		}
	}
	return Ticket{}
}

// SplitDoneSteps reads Run.DoneSteps as a flag or a form has it, with commas. An empty text is an empty list, and not nil.
func SplitDoneSteps(text string) []string {
	return append([]string{}, strings.FieldsFunc(text, func(r rune) bool { return r == ',' })...)
}
