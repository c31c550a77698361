package effects

import (
	"slices"
	"strings"

	"comanda/store/outbox"
)

// Slack and many mail services refuse a message with a 200. At-least-once delivery reads no other state from a body, since a
// record may well be "cancelled", and a report may count its errors.

var (
	refusalWords = strings.Fields(`failed rejected declined denied refused`)
	// refusalFlags refuse when they are false. A 0 may be a count.
	refusalFlags = strings.Fields(`ok success succeeded successful issuccess issuccessful`)
)

// refusal is the caveat of an at-least-once 2xx whose top level refuses the request, or nil. The body of a GET is the record
// that was asked for, and Standard Webhooks define every 2xx as a delivery.
func (t *Target) refusal(a *answer, request outbox.Request) []outbox.Caveat {
	if t.conf.ReadOnly || t.conf.Sign != nil || t.statusDecides() {
		return nil
	}
	members, _, _ := objectMembers(a.body) // a list has none
	because := signOfRefusal(members)
	if because != (sign{}) { // only now is the request worth decoding
		because = signOfRefusal(withoutRepeated(members, request))
	}
	var says outbox.Reason
	switch {
	case because != (sign{}):
		says = statement{because: a.shown(because)}.but()
	case isAmong(bare(a.loneWord()), refusalWords) && !a.repeats(request):
		says = remarkWord(a.loneWord())
	default:
		return nil
	}
	response := a.reason()
	if !a.isObject() {
		response = outbox.Reason{Detail: a.statusLine()}
	}
	return t.caveat(outbox.ReportsFailure, outbox.Rejected, after(response, says, t.remarkRefusal()))
}

// flagOf is "true" or "false" for a member that has such a value, with or without quotes.
func flagOf(m member) string { return bare(strings.Trim(string(m.value), `"`)) }

// signOfRefusal returns the zero value if no member refuses. A member such as payment_status or failed may describe a record,
// so it yields to a success in the response's own state.
func signOfRefusal(members []member) sign {
	var guessed sign
	var saysSuccess bool
	for _, m := range members {
		name := bare(m.name)
		value := flagOf(m)
		alone := statement{readingRules: readingRules{ownEffect: true}}
		alone.readTop([]member{m}, slices.Concat(plainWords, recordWords))
		isOwnState := slices.Contains(stateNames, name) || slices.Contains(resultNames, name)
		isFlag := slices.Contains(refusalFlags, name)
		hasRefusalWord := alone.state == stateFailed && isAmong(bare(alone.because.word), refusalWords)
		switch {
		case isFlag && value == "false", isOwnState && hasRefusalWord:
			return alone.because
		case isFlag && value == "true", isOwnState && alone.state >= stateDone && alone.state <= statePending:
			saysSuccess = true
		case hasRefusalWord, value == "true" && slices.Contains(refusalWords, name):
			guessed = alone.because
		}
	}
	if saysSuccess {
		return sign{}
	}
	return guessed
}
