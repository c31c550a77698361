package effects

import (
	"bytes"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"comanda/store"
)

// weigh classifies the answer to a letter, without regard to earlier sends.
func (t *Target) weigh(a *answer, l store.Letter) store.Reply {
	if t.conf.Name == store.Centre {
		return weighCentre(a, l)
	}
	r := t.weighStatus(a)
	r, judged := t.weighWord(a, l.Key, r)
	if !judged && a.ok() {
		r = t.weighSuccess(a, l, r)
	}
	if l.Own && a.status == http.StatusNotFound && r.Evidence == store.NoPlace {
		r.OwnPlace, r.Unreachable = true, false
	}
	if a.replayed {
		r = asStored(r)
	}
	return r
}

func (t *Target) weighStatus(a *answer) store.Reply {
	r := store.Reply{Evidence: store.Unknown, Status: a.status, Detail: a.says(), RetryAfter: a.retryAfter, Unreachable: !a.isJSON()}
	switch {
	case a.ok():
	case a.status == http.StatusTooEarly, a.status == http.StatusTooManyRequests:
		r.Evidence, r.Unreachable = store.NotYet, false
	case a.status == http.StatusUnauthorized, a.status == http.StatusForbidden:
		r.Evidence, r.Unreachable = store.Denied, false
	case t.rejects(a) && keyReused.Match(a.body):
		r.Evidence, r.Detail = store.Doubtful, "the target knows this key with another request: look there whose it is. It answered "+r.Detail
	case t.rejects(a):
		r.Evidence, r.Final, r.Unreachable = store.Rejected, true, false
	case a.status == http.StatusNotFound, a.status == http.StatusMethodNotAllowed:
		r.Evidence = store.NoPlace
	case a.status >= 500, a.status < 400:
		r.Unreachable = true
	}
	return r
}

// keyReused matches the codes of Stripe, Square and others for a known key with another body. That is no refusal of the effect.
var keyReused = regexp.MustCompile(`(?i)"(idempotency_error|(idempotency_)?key_reused|idempotency_(key_)?(parameter_)?mismatch)"`)

// asStored corrects a reply whose answer the target had stored for the key. It was reached, and the answer says nothing
// of its state today. A conflict or a pending effect may still end otherwise.
func asStored(r store.Reply) store.Reply {
	r.Replayed, r.Unreachable, r.Detail = true, false, r.Detail+" (replayed)"
	if r.Evidence == store.NotYet || r.Evidence == store.NotSent || r.Evidence == store.Denied || r.Evidence == store.NoPlace {
		r.Evidence = store.Unknown
	}
	r.Final = r.Final || (r.Evidence == store.Unknown && r.Status >= 400 && r.Status != http.StatusConflict)
	return r
}

func (t *Target) weighSuccess(a *answer, l store.Letter, r store.Reply) store.Reply {
	s := t.statement(a)
	only202 := a.status == http.StatusAccepted && !t.conf.Done202
	is := func(e store.Evidence, but string) store.Reply {
		r.Evidence, r.Receipt, r.Unreachable = e, s.receipt, false
		if but != "" {
			r.Detail += ", but " + but
		}
		return r
	}
	if t.conf.AcceptPlain && !a.isJSON() && a.cut == nil {
		r.Detail = a.statusLine()
	}
	switch {
	case a.ambiguous && !t.conf.AcceptPlain:
		return r
	case s.state == stateFailed && s.receipt != "":
		r.Final = true
		return is(store.Failed, s.because)
	case s.state >= stateError:
		r.Final = s.state == stateFailed || a.replayed
		return is(store.Unknown, s.because)
	case a.replayed && otherAmount(s.amount, l):
		r.Final = true
		return is(store.Doubtful, "for the amount "+clean(s.amount, 30)+": look at the target whether that effect is this ticket's")
	case t.conf.AcceptAny:
		return is(store.Happened, "")
	case t.conf.AcceptPlain && (a.cut == nil || a.tooLong):
		return is(t.weighPlain(a, s))
	case a.cut != nil: // the rest may have named an error. An application's service has shown by its status that it is up
		r.Unreachable = r.Unreachable && !t.conf.AcceptPlain
		return r
	case only202 && len(bytes.TrimSpace(a.body)) == 0:
		return is(store.Accepted, "")
	case !a.isJSON():
		r.Detail += `: if the target itself answers so, give it accept = "any"`
		return r
	case s.state == stateStrange:
		return is(store.Doubtful, s.because+t.strangeWord())
	case s.state == statePending, s.state == stateReceived && a.status != http.StatusAccepted:
		return is(store.Accepted, s.because)
	case only202:
		return is(store.Accepted, "")
	}
	return is(store.Happened, "")
}

func (t *Target) strangeWord() string {
	return ", an unknown word: ask the target and resolve it" + t.ifSuccess()
}

func (t *Target) ifSuccess() string {
	return "; if the word means success, add it to " + t.setting("success-words")
}

// setting names one of the target's settings in a piece of advice.
func (t *Target) setting(key string) string {
	if t.conf.Setting == nil {
		return key
	}
	return t.conf.Setting(key)
}

// otherAmount reports whether an answer names an amount that is not the letter's, in major or minor units.
func otherAmount(amount string, l store.Letter) bool {
	ours := scalar(object(l.Body)["amount"])
	digits := func(s string) string {
		whole, part, _ := strings.Cut(s, ".")
		return strings.TrimLeft(whole, "-0") + "." + strings.TrimRight(part, "0")
	}
	return amount != "" && ours != "" && digits(amount) != digits(ours) && digits(amount) != digits(strings.Replace(ours, ".", "", 1))
}

// rejecting are the statuses of a final rejection, which neither time nor another credential changes.
var rejecting = []int{http.StatusBadRequest, http.StatusPaymentRequired, http.StatusGone, http.StatusRequestEntityTooLarge,
	http.StatusUnsupportedMediaType, http.StatusUnprocessableEntity}

// rejectingByCode are the statuses that reject only with one of RejectCodes.
var rejectingByCode = []int{http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusConflict}

func (t *Target) rejects(a *answer) bool {
	if slices.Contains(rejectingByCode, a.status) {
		return slices.Contains(t.conf.RejectCodes, a.text("code")) || slices.Contains(t.conf.RejectCodes, scalar(object(a.object["error"])["code"]))
	}
	// An application's own service refuses by its status, as it succeeds by it. A web page may be a proxy's.
	plainly := (t.conf.AcceptPlain || t.conf.AcceptAny) && store.IsOwnEffect(t.conf.Name) && a.cut == nil && !a.isPage()
	return (a.isJSON() || plainly) && slices.Contains(rejecting, a.status)
}
