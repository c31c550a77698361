package cli

import (
	"strings"
	"testing"

	"comanda/schema/workflow"
)

func TestPivotAdvice(t *testing.T) {
	all := []workflow.Definition{{Name: "checkout", Steps: []workflow.Step{
		{Name: "mail", After: []string{"ship"}},
		{Name: "ship", After: []string{"label"}},
		{Name: "label", After: []string{"charge"}, Optional: true},
		{Name: "charge", After: []string{"quote"}, Undo: "card.void"},
		{Name: "quote"},
	}}}
	advice := pivotAdvice(all)
	if len(advice) != 1 || !strings.Contains(advice[0], "stay done: mail, ship. ") {
		t.Errorf("without a pivot: %q", advice)
	}
	all[0].Steps[1].Pivot = true
	advice = pivotAdvice(all)
	if len(advice) > 0 {
		t.Errorf("with a pivot: %q", advice)
	}
}
