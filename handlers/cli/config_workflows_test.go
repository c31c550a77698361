package cli

import (
	"strings"
	"testing"

	"comanda/schema/workflow"
)

func TestConfigTellsTheLimit(t *testing.T) {
	var s session
	s.explainWorkflows(meaning{Workflows: []workflow.Definition{
		{Name: "notify", MaxRuns: 5, MaxRunsBy: ".input.account"},
		{Name: "import", MaxRuns: 1},
	}})
	for _, want := range []string{"at most 5 runs at a time for each value of .input.account\n", "at most 1 run at a time\n"} {
		if !strings.Contains(s.out.String(), want) {
			t.Errorf("no %q in\n%s", want, &s.out)
		}
	}
}

func TestConfigTellsOfAWaitAtARejection(t *testing.T) {
	var s session
	steps := []workflow.Step{{Name: "label", Effect: "label", Undo: "void", OnRejection: "wait"}}
	s.explainWorkflows(meaning{Workflows: []workflow.Definition{{Name: "fulfil", Steps: steps}}})
	for _, want := range []string{"but a step with on-rejection asks first", "needs attention if it is rejected"} {
		if !strings.Contains(s.out.String(), want) {
			t.Errorf("no %q in\n%s", want, &s.out)
		}
	}
}
