package workflows

import (
	"testing"
	"time"
)

func TestUndoOfAKeptStepNamesTheRunThatDidIt(t *testing.T) {
	s := pastPivot()
	s.steps[len(s.steps)-1].UndoPayload = "{ref: $run}"
	sc := unconfirmed(t, s)
	s.steps[0].Pivot = false
	sc.deploy(s)
	sc.rerun("run")
	sc.Advance(time.Hour)
	sc.do("runs", "continue", sc.runID(rerunKey))
	sc.sent("free", `{"ref":"run"}`)
}
