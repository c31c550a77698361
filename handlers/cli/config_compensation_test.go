package cli

import (
	"strings"
	"testing"

	"comanda/schema/workflow"
)

func TestChildPivotAdvice(t *testing.T) {
	type steps = []workflow.Step
	charge := workflow.Step{Name: "charge", Undo: "void"}
	undoable := func(child string, after ...string) workflow.Step {
		return workflow.Step{Name: "call", Workflow: child, After: after, Undo: "free"}
	}
	pivot := func(child string, after ...string) workflow.Step {
		return workflow.Step{Name: "call", Workflow: child, After: after, Pivot: true}
	}
	behindPivot := func(when, each string) steps {
		return steps{charge, {Name: "print", After: []string{"charge"}, Pivot: true, When: when, Each: each}, pivot("box", "print")}
	}
	later := steps{{Name: "bill", After: []string{"sum"}, Undo: "void"}, {Name: "sum", After: []string{"call"}}, undoable("line")}
	for name, c := range map[string]struct {
		steps steps
		want  string
	}{
		"child":                    {steps{charge, undoable("line", "charge")}, "undo of step call in order."},
		"beside":                   {steps{charge, undoable("line")}, "these steps: charge."},
		"grandchild":               {steps{charge, undoable("box", "charge")}, "undo of step call in box and step call in order."},
		"pivot only at the top":    {steps{charge, pivot("box", "charge")}, "undo of step call in box."},
		"behind a pivot with when": {behindPivot(".input.a", ""), "undo of step call in box."},
		"behind a pivot with each": {behindPivot("", ".input.a"), "undo of step call in box."},
		"behind a pivot":           {behindPivot("", ""), ""},
		"pivot":                    {steps{charge, pivot("line", "charge")}, ""},
		"no earlier undo":          {steps{{Name: "quote"}, undoable("line", "quote")}, ""},
		"only a later undo":        {later, ""},
		"cycle without any pivot":  {steps{charge, undoable("order", "charge")}, ""},
	} {
		advice := childPivotAdvice([]workflow.Definition{
			{Name: "order", Steps: c.steps},
			{Name: "box", Steps: steps{undoable("line")}},
			{Name: "line", Steps: steps{{Name: "ship", Pivot: true}}},
		})
		got := strings.Join(advice, "\n")
		isNeedless := c.want == "" && got != ""
		if isNeedless || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestFailWhenAdvice(t *testing.T) {
	advice := failWhenAdvice([]workflow.Definition{{Name: "checkout", Steps: []workflow.Step{
		{Name: "wallet", Optional: true, FailWhen: ".result.short", Undo: "credit"},
		{Name: "score", Optional: true, FailWhen: ".result.low"},
		{Name: "coupon", Optional: true, Undo: "restore"},
		{Name: "charge", FailWhen: ".result.short", Undo: "void"},
	}}})
	if len(advice) != 2 {
		t.Fatalf("got %q", advice)
	}
	for i, step := range []string{"step wallet ", "step score "} {
		if !strings.Contains(advice[i], step) {
			t.Errorf("%q does not name %s", advice[i], step)
		}
	}
}
