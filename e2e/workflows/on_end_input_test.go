package workflows

import (
	"strings"
	"testing"

	"comanda/schema/workflow"
)

func TestOnEndGetsTheInputOfAChainsLastRun(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{onEnd: "recall", onEndInput: true, again: `{total: (.input.total + 1)}`})
	sc.will("charge", succeeds, refuses)
	sc.begin()
	sc.counted("recall", 1)
	sc.heard("recall", `{"run":"run",`)
	sc.heard("recall", `"input":{"total":13}}`)
}

func TestLargestInputIsNotCutForOnEnd(t *testing.T) {
	t.Parallel()
	input := `"` + strings.Repeat("x", workflow.MaxPayload-2) + `"`
	end := func(t *testing.T, onEnd string) *scene {
		steps := []workflow.Step{{Name: "ship", Effect: "ship", Payload: "{}"}}
		sc := newScene(t, setup{steps: steps, onEnd: onEnd, onEndInput: true, children: []workflow.Definition{{Name: "repay", Steps: steps}}})
		sc.Add(runTicket("run", input))
		sc.Drain()
		sc.Require("run", "completed")
		return sc
	}
	t.Run("an effect", func(t *testing.T) {
		if got := end(t, "recall").payloads["recall"]; !strings.HasSuffix(got, `"input":`+input+"}") {
			t.Errorf("the effect got %d bytes", len(got))
		}
	})
	t.Run("a workflow", func(t *testing.T) {
		ticket := end(t, "repay").Tickets("repay")[0]
		if ticket.Status != "review" || !strings.Contains(ticket.Detail, "1 MiB at most") || !strings.Contains(ticket.Payload, input) {
			t.Errorf("the ticket is %s with %d bytes: %s", ticket.Status, len(ticket.Payload), ticket.Detail)
		}
	})
}
