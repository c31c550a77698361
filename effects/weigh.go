package effects

import (
	"cmp"
	"net/http"
	"regexp"
	"strings"

	"comanda/store/outbox"
)

// weigh classifies the answer to a send, without regard to earlier sends.
func (t *Target) weigh(a *answer, request outbox.Request) outbox.Reply {
	if t.conf.Name == outbox.Centre {
		return a.withBeginning(weighCentre(a, request))
	}
	if t.atLeastOnce() {
		return t.weighAtLeastOnce(a, request)
	}
	r := t.weighStatus(a)
	r, judged := t.weighVerdict(a, request.Key, r)
	if !judged && a.ok() {
		s := t.statementOnSend(a, request)
		r = t.weighSuccess(a, request, s, r)
		if r.Evidence == outbox.Happened {
			r.Caveats = append(t.bodyCaveats(a, request, roleOfRequest(request)), t.onlyAccepted(a, s)...)
		}
	}
	if !a.hasDialectReason {
		r = a.withBeginning(r)
	}
	// The address names this ticket's payment or article, so its 404 says nothing against the target.
	if request.Own && a.status == http.StatusNotFound && r.Evidence == outbox.NoPlace {
		r.OwnPlace = true
		r.Unreachable = false
	}
	r.Dates.Header = t.dateHeader(a)
	if a.replayed {
		r = asStored(r)
	}
	return r
}

// weighStatus is the reply that an answer's status gives. A 2xx stays unknown here, since its body decides.
func (t *Target) weighStatus(a *answer) outbox.Reply {
	r := outbox.Reply{Evidence: outbox.Unknown, Status: a.status, RetryAfter: a.retryAfter, Unreachable: !a.isObject()}.Saying(a.reason())
	r.Inconclusive = t.mayStillRun(a)
	isListed := t.rejectsByListedStatus(a)
	switch {
	case a.ok():
		return r
	case a.status == http.StatusTooEarly, a.status == http.StatusTooManyRequests:
		r.Evidence = outbox.NotYet
		r.Unreachable = false
	case a.status == http.StatusUnauthorized, !isListed && (a.status == http.StatusForbidden || t.refusesSignature(a)):
		r.Evidence = outbox.Denied
		r.Unreachable = false
	case t.rejects(a) && keyReused.Match(a.body):
		r.Evidence = outbox.Doubtful
		r = r.Saying(before(remarkKeyReused, r.Reason()))
	case t.rejects(a):
		r.Evidence = outbox.Rejected
		r.Final = true
		r.Unreachable = false
	case a.status == http.StatusNotFound, a.status == http.StatusMethodNotAllowed:
		r.Evidence = outbox.NoPlace
	case a.status >= 500, a.status < 400:
		r.Unreachable = true
	}
	return r
}

// keyReused matches the codes of Stripe, Square and others for a known key with another body. That is no refusal of the effect.
var keyReused = regexp.MustCompile(`(?i)"(idempotency_error|(idempotency_)?key_reused|idempotency_(key_)?(parameter_)?mismatch)"`)

// asStored corrects a reply whose answer the target had stored for the key. It was reached, and the answer says nothing
// of its state today. A conflict or a pending effect may still end otherwise.
func asStored(r outbox.Reply) outbox.Reply {
	r.Replayed = true
	r.Unreachable = false
	r = r.Saying(after(r.Reason(), remarkReplayed))
	switch r.Evidence {
	case outbox.NotYet, outbox.NotSent, outbox.Denied, outbox.NoPlace:
		r.Evidence = outbox.Unknown
	}
	storedError := r.Evidence == outbox.Unknown && r.Status >= 400
	if storedError && r.Status != http.StatusConflict {
		r.Final = true
	}
	return r
}

// weighSuccess completes the reply r for a 2xx by s, the reading of its body. Where r is returned as it came, the outcome is unknown.
func (t *Target) weighSuccess(a *answer, request outbox.Request, s statement, r outbox.Reply) outbox.Reply {
	if request.IsUndo {
		s = s.forUndo(a)
	}
	byStatus := t.statusDecides()
	anyBodyWillDo := byStatus || (t.conf.AcceptPlain && a.isWhole())
	if anyBodyWillDo && !a.isObject() && !a.hasDialectReason { // such a body is no fault there, so the story does not call it one
		r = r.Saying(outbox.Reason{Detail: a.statusLine()})
	}
	if byStatus {
		return s.reply(r, outbox.Happened)
	}

	// What speaks against a success in every other reading.
	switch {
	case a.ambiguous && !t.conf.AcceptPlain:
		return r
	case s.isUnprovenFailure():
		return s.reply(r, outbox.Doubtful, s.but())
	case s.state == stateFailed && s.receipt != "": // without an id, the word may speak of the request alone
		r.Final = true
		return s.reply(r, outbox.Failed, s.but())
	case s.state >= stateError:
		r.Final = s.state == stateFailed || (a.replayed && !s.isContradicted())
		return s.reply(r, outbox.Unknown, s.but())
	case a.replayed && otherAmount(s.amount, request):
		r.Final = true
		return s.reply(r, outbox.Doubtful, remarkOtherAmount(clean(s.amount, 30)))
	}

	switch {
	case t.conf.AcceptAny:
		return s.reply(r, outbox.Happened)
	case t.conf.AcceptPlain && (a.isWhole() || a.tooLong):
		evidence, but := t.weighPlain(a, request, s)
		return s.reply(r, evidence, but...)
	case !a.isWhole(): // the rest may have named an error. An application's service has shown by its status that it is up
		r.Unreachable = r.Unreachable && !t.conf.AcceptPlain
		return r
	}
	return t.weighStrictly(a, s, r)
}

// statusDecides reports whether a 2xx is a success whatever its body says. Money and stock are never taken on trust so.
func (t *Target) statusDecides() bool { return t.conf.AcceptAny && t.isOwnEffect() }

// hasAnswer reports whether the settings judge the responses to sends themselves.
func (t *Target) hasAnswer() bool {
	dialect, canTell := t.conf.Dialect.(interface{ HasAnswer() bool })
	return canTell && dialect.HasAnswer()
}

// weighStrictly classifies the whole 2xx of a gateway or a warehouse, which names no failure. Only a JSON object is a
// success, since a captive portal answers 200 too.
func (t *Target) weighStrictly(a *answer, s statement, r outbox.Reply) outbox.Reply {
	switch {
	case t.onlyAccepts(a) && a.isBlank():
		return s.reply(r, outbox.Accepted)
	case t.isKit(): // this is not the kit's response, and with the advice below it would make each call done
		return r
	case !a.isObject():
		return r.Saying(after(r.Reason(), remarkAcceptAny))
	case s.state == stateStrange:
		return s.reply(r, outbox.Doubtful, s.but(), t.strangeWord(s))
	case s.state == statePending, s.state == stateReceived && a.status != http.StatusAccepted:
		return s.reply(r, outbox.Accepted, s.but())
	case t.onlyAccepts(a):
		return s.reply(r, outbox.Accepted)
	}
	return s.reply(r, outbox.Happened)
}

// onlyAccepts reports whether an answer is a 202 that means "not finished", as it does unless the settings say otherwise.
func (t *Target) onlyAccepts(a *answer) bool {
	return a.status == http.StatusAccepted && !t.conf.Done202
}

// reply completes r with the evidence that the statement gives. but says what keeps it from being a success.
func (s statement) reply(r outbox.Reply, e outbox.Evidence, but ...outbox.Reason) outbox.Reply {
	r.Evidence = e
	r.Receipt = cmp.Or(r.Receipt, s.receipt)
	r.Unreachable = false
	if len(but) == 0 {
		return r
	}
	return r.Saying(after(r.Reason(), but...))
}

// setting names one of the target's settings in a piece of advice.
func (t *Target) setting(key string) string {
	if t.conf.Setting == nil {
		return key
	}
	return t.conf.Setting(key)
}

// otherAmount reports whether an answer names an amount that is not the request's, in major or minor units.
func otherAmount(amount string, request outbox.Request) bool {
	ours := scalar(object(request.Body)["amount"])
	if amount == "" || ours == "" {
		return false
	}
	oursInMinorUnits := strings.Replace(ours, ".", "", 1)
	return significant(amount) != significant(ours) && significant(amount) != significant(oursInMinorUnits)
}

// significant is a decimal number without its sign and without zeros at either end, so that 12.50 and -12.5 are one.
func significant(number string) string {
	whole, fraction, _ := strings.Cut(number, ".")
	return strings.TrimLeft(whole, "-0") + "." + strings.TrimRight(fraction, "0")
}
