package effects

import "strings"

// undoneWords are the words of failure that a service also uses when it has undone something.
var undoneWords = strings.Fields(`canceled cancelled voided`)

func (s sign) saysUndone() bool {
	return isAmong(bare(s.word), undoneWords) || isAmong(bare(s.member), undoneWords)
}

// forUndo corrects the reading of a response to the undo of a workflow's step. There, "voided" may speak of the step or of
// the undo itself, so it counts as an unknown word. As a failure, it would let a retry undo the step twice.
func (s statement) forUndo() statement {
	if s.state == stateFailed && s.undone != (sign{}) {
		s.because = s.undone
		s.state = stateStrange
		s.contrary = sign{}
	}
	return s
}
