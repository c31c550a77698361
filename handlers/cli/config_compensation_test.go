package cli

import (
	"strings"
	"testing"

	"comanda/schema/workflow"
)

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
