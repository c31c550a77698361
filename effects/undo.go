package effects

import (
	"slices"
	"strings"
)

// undoneWords are the words of failure that a service also uses when it has undone something.
var undoneWords = strings.Fields(`canceled cancelled voided`)

func (s sign) saysUndone() bool {
	return isAmong(bare(s.word), undoneWords) || isAmong(bare(s.member), undoneWords)
}

// forUndo corrects the reading of a response to the undo of a workflow's step. There, "cancelled" may speak of the step or of
// the undo itself, so it counts as an unknown word. As a failure, it would let a retry undo the step twice. So would "voided" beside a failure.
func (s statement) forUndo(a *answer) statement {
	if s.state <= stateDone && !s.taught {
		return s.withRefundFields(a)
	}
	if s.state == stateFailed && s.undone != (sign{}) {
		s.because = s.undone
		s.state = stateStrange
		s.contrary = sign{}
	}
	return s
}

// withRefundFields reads the fields that only a refund has, since an undo may well be one. They can leave it pending or in
// doubt, and prove no failure.
func (s statement) withRefundFields(a *answer) statement {
	members, _, _ := objectMembers(a.body) // a list has none
	var asRefund statement
	asRefund.knownOnly = true
	for _, m := range members {
		name := bare(m.name)
		isOverruled := name == "refunded" && s.state == stateDone // it is false after a void or a partial refund too
		if slices.Contains(refundNames, name) && !isOverruled {
			asRefund.readMember(m, nil)
		}
	}
	if asRefund.state > stateDone {
		s.state = asRefund.state
		s.guessed = true
		s.because = a.shown(asRefund.because)
	}
	return s
}
