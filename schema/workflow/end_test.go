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
