package effects

import "strings"

// undoneWords are the words of failure that a service also uses when it has undone something.
var undoneWords = strings.Fields(`canceled cancelled voided`)

// forUndo corrects the reading of a response to the undo of a workflow's step. There, "voided" may speak of the step or of
// the undo itself, so it counts as an unknown word. As a failure, it would let a retry undo the step twice.
func (s statement) forUndo() statement {
	saysUndone := isAmong(bare(s.because.word), undoneWords) || isAmong(bare(s.because.member), undoneWords)
	if s.state == stateFailed && saysUndone {
		s.state = stateStrange
	}
	return s
}
