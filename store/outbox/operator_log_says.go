package outbox

import "fmt"

// ArgSays is the argument of a line that names the sentence of its detail. Without it the detail is a name or a person's words.
const ArgSays = "says"

// Says makes the arguments from which a page words a line's detail. args are names and values in turn, and never personal.
func Says(sentence string, args ...string) Args { return NewArgs(args...).With(ArgSays, sentence) }

// WithPlace notes in a line's arguments where a person's words stand in its detail, which begins with before + words. The
// words may be personal, so only the detail has them: it can be blotted out, and the arguments can't.
func WithPlace(args Args, name, before, words string) Args {
	return args.With(name+"_at", fmt.Sprint(len(before), len(before)+len(words)))
}

// WordsAt returns the words at a place that WithPlace has noted, or "".
func (a OperatorAction) WordsAt(name string) string {
	var start, end int
	if _, err := fmt.Sscan(a.Args.Get(name+"_at"), &start, &end); err != nil {
		return ""
	}
	if start < 0 || start > end || end > len(a.Detail) {
		return ""
	}
	return a.Detail[start:end]
}
