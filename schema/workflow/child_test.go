package workflow

import "testing"

// As a completed child, it would be refunded although nothing was charged.
func TestRestoredChildWhoseOptionalStepsHaveNotHappenedIsInDoubt(t *testing.T) {
	w, _ := Compile(Definition{Steps: []Step{{Name: "tip", Effect: "charge", Optional: true}}})
	p := w.Plan(t.Context(), Run{Input: "{}", RollingBack: true, Cancelled: true, UnplannedInDoubt: true,
		Parent: &Parent{Step: Step{Undo: "refund"}, IsStopping: true}, Tickets: []Ticket{{Ref: Ref{Step: "tip"}, Status: Discarded}}})
	if p.Outcome != ChildFailed {
		t.Errorf("the outcome is %s", p.Outcome)
	}
}
