package effects

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"comanda/store/outbox"
)

// Many gateways wrap their payment, as in {"data":{"status":"unpaid"}}. This file reads such an envelope by the rules of the top
// level, for a step whose success is passed on.

// stepEnvelopes are the members that hold a step's own record. They may be nested in each other.
var stepEnvelopes = strings.Fields(`data result response transaction payment charge`)

// innerEnvelopes hold that record only within one of those, as in JSON:API and in Stripe's events.
var innerEnvelopes = strings.Fields(`attributes object`)

// envelopeCaveats are the caveats of a forward step's response that counts as a success.
func (t *Target) envelopeCaveats(a *answer, request outbox.Request) []outbox.Caveat {
	if t.statusDecides() || !a.hasEnvelopeOrPaid() || a.saysOneOf(t.conf.SuccessWords) {
		return nil
	}
	r := envelopeReader{target: t, words: t.successWords(forwardStep)}
	r.readingRules = readingRules{ownEffect: true, skipsUnknownWords: t.conf.UnknownStatesDone}
	top, _ := requestLeaves(request).remove(decoded(a.body), "", "", "").(map[string]any)
	r.readRecord(top, "", stateDepth)
	s := r.statement
	s.because = a.shown(s.because)

	switch {
	case s.state >= stateStrange:
		return t.caveat(outbox.Unconfirmed, outbox.Doubtful, after(a.reason(), s.but(), t.strangeWord(s)))
	case t.isUnfinished(s): // a pending payment is not yet paid either
		return t.caveat(outbox.Unconfirmed, outbox.Accepted, after(a.reason(), s.but(), t.ifSuccess()))
	case r.unpaid != (sign{}) && !t.conf.UnknownStatesDone:
		s.because = a.shown(r.unpaid)
		return t.caveat(outbox.Unconfirmed, outbox.Doubtful, after(a.reason(), s.but(), remarkUnpaid))
	case t.conf.Assumes202 && s.saysQueued():
		return t.caveat(outbox.OnlyAcceptedInEnvelope, outbox.Doubtful, after(a.reason(), s.but(), t.remarkOnlyAccepted()))
	}
	return nil
}

func (a *answer) hasEnvelopeOrPaid() bool {
	for name := range a.object {
		if bare(name) == "paid" || slices.Contains(stepEnvelopes, bare(name)) {
			return true
		}
	}
	return false
}

// envelopeReader notes the highest state in the envelopes of a response.
type envelopeReader struct {
	statement
	unpaid sign // a "paid": false, in an envelope or at the top level

	target *Target
	words  []string // of success
}

// readRecord reads a decoded object and its envelopes. path is "" for the top level, whose state has been judged.
func (r *envelopeReader) readRecord(record map[string]any, path string, depth int) {
	var members []member
	for _, name := range slices.Sorted(maps.Keys(record)) {
		m := member{name, fold(name), outline(record[name])}
		if !isRegion(m) {
			members = append(members, m)
		}
	}
	if namesOneOf(members, r.target.conf.SuccessWords) {
		return
	}
	if path != "" {
		r.readState(members, path)
	}
	for _, m := range members {
		switch name := bare(m.name); {
		case name == "paid" && flagOf(m) == "false": // a 0 may be an amount
			r.unpaid = itsFlag(path+m.name, "false")
		case isEnvelope(name, path) && depth > 0:
			r.readEnvelope(record[m.name], path+m.name, depth-1)
		}
	}
}

func isEnvelope(name, path string) bool {
	return slices.Contains(stepEnvelopes, name) || (path != "" && slices.Contains(innerEnvelopes, name))
}

func (r *envelopeReader) readEnvelope(value any, path string, depth int) {
	switch value := value.(type) {
	case map[string]any:
		r.readRecord(value, path+".", depth)
	case []any:
		if len(value) == 1 && depth > 0 { // a longer list holds other records
			r.readEnvelope(value[0], path+"[]", depth-1)
		}
	case string:
		if stateOf(bare(value), r.words) == statePending { // an unknown word may be an id
			r.note(statePending, itsValue(path, value))
		}
	}
}

func (r *envelopeReader) readState(members []member, path string) {
	own := r.blank()
	own.readTop(members, r.words)
	r.note(own.state, itsValue(path+own.because.member, own.because.word))
}

var regionCode = regexp.MustCompile(`^[A-Z]{2}$`)

// isRegion reports whether a member is a part of an address, as "state": "TX" is.
func isRegion(m member) bool {
	code := scalar(m.value)
	return bare(m.name) == "state" && regionCode.MatchString(code) && code != "KO" && code != "NO"
}
