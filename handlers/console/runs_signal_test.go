package console

import (
	"net/url"
	"testing"

	"comanda/schema/workflow"
)

func TestManagerAnswersOnTheRunsPage(t *testing.T) {
	t.Parallel()
	f := newFlows(t, workflow.Definition{Name: "expense", Deadline: "7d", Output: ".steps.decision", Steps: []workflow.Step{
		{Name: "decision", Signal: "approval", Timeout: "3d", FailWhen: ".result.approved != true"},
	}})
	for answer, outcome := range map[string]string{"true": `"approved": true`, "false": "failed because of the result of the step “decision”"} {
		run := f.start("expense", `{"sum":80}`, answer)
		f.says("/attention").lacks("expense")
		f.says(run, "waits for the signal “approval” until", "Times out", "Deadline").open("Send the signal “approval”").wants(200, "Approve", `"sum": 80`)
		f.submit(run+"/signal", url.Values{"name": {"approval"}, "data": {"{yes"}}).wants(422, "must be JSON", "{yes</textarea>")
		for _, says := range []string{"The signal is sent.", "has this signal already"} {
			f.submit(run+"/signal", url.Values{"name": {"approval"}, "approved": {answer}}).wants(200, says)
		}
		f.plan()
		f.says(run, outcome).lacks("Send the signal", "Deadline")
	}
}

func TestSignalThatOnlyWakesHasNoField(t *testing.T) {
	t.Parallel()
	f := newFlows(t, workflow.Definition{Name: "visit", Steps: []workflow.Step{
		{Name: "buyer", Signal: "back", Timeout: "30m", OnlyWakes: true},
	}})
	run := f.start("visit", `{}`, "1")
	form := f.says(run, "only ends the wait").open("Send the signal “back”")
	form.wants(200, "only ends the wait")
	form.lacks("<textarea")
	for _, says := range []string{"The signal is sent.", "has this signal already"} {
		f.submit(run+"/signal", url.Values{"name": {"back"}}).wants(200, says)
	}
}

func TestRunsPageShowsItsCallback(t *testing.T) {
	t.Parallel()
	f := newFlows(t, workflow.Definition{Name: "visit", OnEnd: "mail.send", Steps: []workflow.Step{{Name: "seat", Effect: "seat.reserve"}}})
	delivered := f.start("visit", `{}`, "1")
	f.says(delivered, "Callback", "It is sent when the run ends")
	f.succeed("seat.reserve", `{}`)
	f.says(delivered, "not delivered yet")
	f.succeed("mail.send", `{}`)
	f.says(delivered, `class="chip done">delivered`)

	refused := f.start("visit", `{}`, "2")
	f.succeed("seat.reserve", `{}`)
	f.refuse("mail.send")
	f.says(refused, `class="chip dead">not delivered`)
}

func TestLateCancellationGetsNoAdviceToRefund(t *testing.T) {
	t.Parallel()
	f := newFlows(t, workflow.Definition{Name: "visit", Steps: []workflow.Step{{Name: "seat", Effect: "seat.reserve"}}})
	f.start("visit", `{}`, "1")
	f.succeed("seat.reserve", `{}`)
	f.dispatch("comanda.cancel", `{"run":"visit:1"}`)
	f.says("/attention", "the cancellation came too late").lacks("refunding")
}
