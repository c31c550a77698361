package runview

import (
	"encoding/json"
	"strings"
	"testing"

	"comanda/schema/workflow"
	"comanda/store/runs"
)

func TestResults(t *testing.T) {
	done := func(result string) runs.RunStep {
		return runs.RunStep{Status: workflow.Done, TicketID: 1, Result: result}
	}
	in := func(status workflow.Status) runs.RunStep { return runs.RunStep{Status: status, TicketID: 1} }
	undo := done(`"freed"`)
	undo.Undo = true
	plain := workflow.Step{}
	each := workflow.Step{Each: ".input"}
	for name, c := range map[string]struct {
		step            workflow.Step
		rows            []runs.RunStep
		status, results string
		isMissing       bool
	}{
		"not begun":          {plain, nil, "not_started", `{}`, false},
		"a large number":     {plain, []runs.RunStep{done(`{"id":12345678901234567890}`)}, "done", `{"s":{"id":12345678901234567890}}`, false},
		"a real null":        {plain, []runs.RunStep{done("null")}, "done", `{"s":null}`, false},
		"missing":            {plain, []runs.RunStep{done("")}, "done", `{}`, true},
		"undone":             {plain, []runs.RunStep{done("1"), undo}, "done", `{"s":1}`, false},
		"failed":             {plain, []runs.RunStep{in(workflow.Discarded)}, "discarded", `{}`, false},
		"skipped":            {each, []runs.RunStep{{Status: workflow.Skipped}}, "skipped", `{"s":null}`, false},
		"no elements":        {each, []runs.RunStep{{Status: workflow.Empty}}, "empty", `{"s":[]}`, false},
		"one element":        {each, []runs.RunStep{done("1")}, "done", `{"s":[1]}`, false},
		"an element is open": {each, []runs.RunStep{done("1"), in(workflow.Unsent), in(workflow.InDoubt)}, "in_doubt", `{}`, false},
		"an element lacks":   {each, []runs.RunStep{done("1"), done("")}, "done", `{}`, true},
		"optional elements":  {workflow.Step{Each: ".input", Optional: true}, []runs.RunStep{in(workflow.Discarded), done("2")}, "discarded", `{"s":[null,2]}`, false},
	} {
		c.step.Name = "s"
		for i := range c.rows {
			c.rows[i].Step = "s"
		}
		r := fromStory(runs.RunStory{Definition: workflow.Definition{Steps: []workflow.Step{c.step}}, Steps: c.rows})
		results, err := json.Marshal(r.Results)
		isMissing := strings.Join(r.MissingResults, " ") == "s"
		if err != nil || string(results) != c.results || r.Steps[0].Status != c.status || isMissing != c.isMissing {
			t.Errorf("%s: %s, results %s, missing %q, %v", name, r.Steps[0].Status, results, r.MissingResults, err)
		}
	}
}

func TestRollbackAdvisesOnlyWhatIsAllowed(t *testing.T) {
	story := runs.RunStory{
		Run:        runs.Run{ID: 7, State: workflow.RollingBack, WaitsFor: workflow.WaitsKeyTaken, WaitsStep: "s"},
		Definition: workflow.Definition{Steps: []workflow.Step{{Name: "s"}}},
		Steps:      []runs.RunStep{{Ref: workflow.Ref{Step: "s"}, Status: workflow.Unsent, TicketID: 8}},
	}
	if open := fromStory(story).openTickets(); len(open) > 0 {
		t.Errorf("it waits for %v, which will be withdrawn", open)
	}
	if _, advice := fromStory(story).waitForPerson(); advice != "" {
		t.Errorf("without an offer it advises %s", advice)
	}
	story.Offers = []string{runs.RunCancel}
	if _, advice := fromStory(story).waitForPerson(); !strings.Contains(advice, "`comanda runs cancel 7 --not-sent s`") {
		t.Errorf("it advises %s", advice)
	}
}
