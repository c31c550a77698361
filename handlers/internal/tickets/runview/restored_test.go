package runview

import (
	"strings"
	"testing"

	"comanda/store"
)

func TestKnownCancellationIsNotHiddenByAPossibleBranch(t *testing.T) {
	var r Run
	r.MayHaveBranched = true
	r.story.Difference = &store.RunDifference{RunID: 7, Outcome: "cancelled"}
	if cause, _ := r.waitAfterRestore(); !strings.Contains(cause, "run 7 was cancelled") {
		t.Errorf("the run waits because %s", cause)
	}
}
