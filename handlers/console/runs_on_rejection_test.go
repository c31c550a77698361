package console

import (
	"testing"

	"comanda/schema/workflow"
)

func TestRunsPageExplainsAWaitAtARejection(t *testing.T) {
	t.Parallel()
	f := newFlows(t, workflow.Definition{Name: "visit", Deadline: "7d", Steps: []workflow.Step{
		{Name: "seat", Effect: "seat.reserve", Undo: "seat.free"},
		{Name: "mail", Effect: "mail.send", After: []string{"seat"}, OnRejection: "wait"},
	}})
	run := f.start("visit", `{}`, "1")
	f.succeed("seat.reserve", `{}`)
	f.says(run, "Needs attention if it is rejected").lacks("If you discard the ticket")
	f.refuse("mail.send")
	f.says(run, "retry or discard", "If you discard the ticket or cancel the run, it is rolled back", "Its deadline still applies").hasBadge("1")
	f.says("/attention", "visit")
}
