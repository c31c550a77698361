package outbox

import (
	"slices"
	"strings"
	"testing"
)

func TestSecretsAreHiddenInQuotedCauses(t *testing.T) {
	answer := NewReason("404 at Calle answered", CauseAnswered, "kind", "not_json", "answer", "404 at Calle answered")
	reason := NewReason("the lookup answered …", CauseLookup, "kind", "answered").Quoting(answer)
	r := Reply{}.Saying(reason).Hiding(strings.NewReplacer("Calle", "…", "answered", "…").Replace)
	if r.Cause.Args.Get("kind") != "answered" || r.Cause.Last().Code != CauseAnswered || !slices.Equal(r.Cause.Answers(), []string{"404 at … …"}) {
		t.Errorf("%+v", r)
	}
}

// A line from before schema step 53 has its ticket's warnings in its sentence alone. In a later one that may be a quotation.
func TestUndoOfAnOldActKeepsItsWarnings(t *testing.T) {
	act := OperatorAction{WasReason: Plainly(overtaken + PerhapsSent + "; last: 409")}
	if got, want := act.reasonBefore().Cause, NewCause(CauseOther, ArgOvertaken, "yes", ArgPerhapsSent, "yes"); got != want {
		t.Errorf("of an old line: %+v", got)
	}
	act.Args = Says("was", "status", StatusDead)
	if got := act.reasonBefore(); got != act.WasReason {
		t.Errorf("of a new line: %+v", got)
	}
}
