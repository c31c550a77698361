package runview

import (
	"testing"

	"comanda/schema/workflow"
	"comanda/store/login"
	"comanda/store/runs"
)

func TestHeldRunAheadLetsALoginCancelAQueuedRun(t *testing.T) {
	limits := &login.Limits{Tickets: []string{"notify"}}
	for _, isQueued := range []bool{true, false} {
		run := runs.Run{Workflow: "notify", Queued: isQueued, IsLimited: true}
		story := runs.RunStory{Run: run, Blocker: &runs.Run{WaitsFor: workflow.WaitsRestored}}
		if MayCancel(limits, story) != isQueued {
			t.Errorf("with queued = %v, the login may cancel: %v", isQueued, !isQueued)
		}
	}
}
