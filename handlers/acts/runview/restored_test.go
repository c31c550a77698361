package runview

import (
	"strings"
	"testing"

	"comanda/store/runs"
)

func TestKnownCancellationIsNotHiddenByAPossibleBranch(t *testing.T) {
	var r Run
	r.MayHaveBranched = true
	r.story.Difference = &runs.RunDifference{RunID: 7, Outcome: "cancelled"}
	if cause, _ := r.waitAfterRestore(); !strings.Contains(cause, "run 7 was cancelled") {
		t.Errorf("the run waits because %s", cause)
	}
}
