package workflow

import "testing"

func TestOutputSeesNoPrivateInputAndNoUnnamedErrors(t *testing.T) {
	w, _ := Compile(Definition{Output: "[., .input.errors?]", Steps: []Step{{Name: "a", Effect: "e"}}})
	p := w.Plan(t.Context(), Run{Input: `{"buyer":"Ana","n":1}`, PrivateMembers: []string{"buyer"}, Tickets: ticketsFrom("a:done:2")})
	if p.Output != `[{"input":{"n":1},"steps":{"a":2}},null]` {
		t.Errorf("the output is %s", p.Output)
	}
}

func TestEndOfARun(t *testing.T) {
	reading := oneStep(Step{})
	reading.Output = ".steps.only"
	telling := oneStep(Step{})
	telling.OnEnd = "tell"
	pastDeadline := Run{CancelRequested: true, PastDeadline: true}
	for _, c := range []planCase{
		{"an output waits for its result", reading, Run{}, "only:done", "running missing_result(only)"},
		{"the default output does not", telling, Run{}, "only:done", "completed"},
		{"a deadline spares a run that only lacks its plan", oneStep(Step{Undo: "undo"}), pastDeadline, "only:done:1", "completed"},
	} {
		t.Run(c.name, c.check)
	}
}

func TestEndTicketHasTheInputOnlyIfAsked(t *testing.T) {
	const members = `{"run":"k","workflow":"w","state":"cancelled","output":null,"failed_step":null,` +
		`"error":{"cause":"cancelled","message":null,"status":null}`
	const input = `{"street":"Tinoco","id":9007199254740993,"note":"<&>"}`
	for name, c := range map[string]struct {
		isAsked bool
		run     Run
		want    string
	}{
		"not asked":            {false, Run{}, ""},
		"asked":                {true, Run{}, `,"input":` + input},
		"a plan that crashes":  {true, Run{Crashes: true}, `,"input":` + input},
		"with a buyer":         {true, Run{PrivateMembers: []string{"street"}}, `,"input":{"id":9007199254740993,"note":"<&>"}`},
		"built from its buyer": {true, Run{InputIsPrivate: true}, `,"input":` + HiddenPayload},
	} {
		w, _ := Compile(Definition{Name: "w", OnEnd: "tell", OnEndInput: c.isAsked, Steps: []Step{{Name: "a", Effect: "e"}}})
		c.run.Key, c.run.Input, c.run.CancelRequested = "k", input, true
		got := w.Plan(t.Context(), c.run).OnEnd.Payload
		if got != members+c.want+"}" {
			t.Errorf("%s: the payload is %s", name, got)
		}
	}
}
