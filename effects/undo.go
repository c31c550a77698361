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

// forUndo corrects the reading of a response to the undo of a workflow's step. There, "voided" may speak of the step or of
// the undo itself, so it counts as an unknown word. As a failure, it would let a retry undo the step twice.
func (s statement) forUndo(a *answer) statement {
	if s.state == stateUnnamed {
		return s.withRefundFields(a)
	}
	if s.state == stateFailed && s.undone != (sign{}) {
		s.because = s.undone
		s.state = stateStrange
		s.contrary = sign{}
	}
	return s
}

// withRefundFields is for a response that names no other state. An undo may well be a refund, so {"refunded": false} must not
// make it done. Such a field leaves a doubt, and proves no failure.
func (s statement) withRefundFields(a *answer) statement {
	members, _, _ := objectMembers(a.body) // a list has none
	var asRefund statement
	for _, m := range members {
		if slices.Contains(refundNames, bare(m.name)) {
			asRefund.readMember(m, nil)
		}
	}
	if asRefund.state == stateFailed {
		s.state = stateFailed
		s.guessed = true
		s.because = a.shown(asRefund.because)
	}
	return s
}
