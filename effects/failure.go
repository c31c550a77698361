package effects

import (
	"slices"
	"strings"
)

// A failure lets a retry take a new idempotency key, and lets a run roll back without an undo. So an application's own
// service must state it in a documented field, with nothing beside it that says otherwise.

var (
	// refundNames are not read for an own effect: a successful charge has "refunded": false.
	refundNames = strings.Fields(`refunded refundstatus refundstate`)
	// successFlags contradict a failure when they are true. They never prove a success.
	successFlags = strings.Fields(`ok success succeeded successful issuccess issuccessful approved accepted paid captured charged`)
)

func (r readingRules) ignores(m member) bool {
	return r.ownEffect && slices.Contains(refundNames, bare(m.name))
}

// checkFailure tests a failure or an error of an own effect against the members of the response's top level. more are
// further words of success.
func (a *answer) checkFailure(s statement, top []member, more []string) statement {
	if !s.ownEffect || s.state < stateError {
		return s
	}
	s.guessed = s.state == stateFailed
	if s.because.saysUndone() {
		s.undone = s.because
	}
	for _, m := range top {
		if s.ignores(m) {
			continue
		}
		alone := s.blank()
		alone.readTop([]member{m}, more)
		isDocumented := slices.Contains(stateNames, bare(m.name))
		if s.guessed && isDocumented && alone.state == stateFailed {
			s.guessed = false
			s.because = a.shown(alone.because)
		}
		if alone.because.saysUndone() {
			s.undone = a.shown(alone.because)
		}
		if !s.isContradicted() {
			s.contrary = a.shown(signOfEffect(m, alone, more))
		}
	}
	return s
}

// signOfEffect is the sign by which a member says that the effect has happened or still may, or the zero value. alone is
// the reading of that member.
func signOfEffect(m member, alone statement, more []string) sign {
	name := bare(m.name)
	isTrue := string(m.value) == "true" || bare(scalar(m.value)) == "true"
	if isTrue && slices.Contains(successFlags, name) {
		return itsFlag(m.folded, "true")
	}
	if isLikeState(m) && isAmong(bare(scalar(m.value)), successFlags) {
		return itsValue(m.name, scalar(m.value))
	}
	if slices.Contains(envelopeNames, name) || slices.Contains(relatedNames, name) {
		alone.read(m.value, more, 0)
	}
	isDoneOrUnderWay := alone.state >= stateDone && alone.state <= statePending
	if isDoneOrUnderWay && oneWord.MatchString(alone.because.word) { // a number only repeats the HTTP status
		return alone.because
	}
	return sign{}
}

func (s statement) isContradicted() bool { return s.contrary != sign{} }

// isUnprovenFailure reports whether a response suggests a failure, though the effect may have happened.
func (s statement) isUnprovenFailure() bool {
	return s.state == stateFailed && (s.guessed || s.isContradicted())
}
