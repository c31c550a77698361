package effects

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"comanda/schema/translate"
	"comanda/store/outbox"
)

// Lookup asks the target what has become of a ticket's key.
func (t *Target) Lookup(ctx context.Context, o outbox.Outgoing) outbox.Finding {
	return t.search(ctx, o).Hiding(t.redact)
}

// search makes a lookup's request, and one for each further page that the dialect names.
func (t *Target) search(ctx context.Context, o outbox.Outgoing) outbox.Finding {
	q, err := t.lookupRequest(o)
	if err != nil {
		return unwritten(err)
	}
	f := t.lookAt(ctx, o, q)
	dialect, hasPages := t.conf.Dialect.(PagingDialect)
	if !hasPages {
		return f
	}
	for n := 1; f.Next != "" && n < mostPages; n++ {
		q, err := dialect.LookupPage(o, f.Next)
		if err != nil {
			return unwritten(err)
		}
		f = t.lookAt(ctx, o, q)
		if ctx.Err() != nil { // the list is too long for the timeout, which must not open the circuit breaker
			f.Unreachable = false
		}
	}
	return f
}

// unwritten is the finding of a lookup whose request could not be written.
func unwritten(err error) outbox.Finding {
	return outbox.Finding{Lookup: outbox.Unclear, Detail: clean(translate.Text(err), 300)}
}

// PagingDialect is a Dialect whose lookups may search a list of several pages.
type PagingDialect interface {
	// LookupPage is the request for the page that a Verdict has named as Next.
	LookupPage(o outbox.Outgoing, next string) (outbox.Request, error)
}

// lookAt makes one request of a lookup.
func (t *Target) lookAt(ctx context.Context, o outbox.Outgoing, q outbox.Request) outbox.Finding {
	q, err := t.withHeadersOfLastSend(q, o)
	if err != nil {
		return unwritten(err)
	}
	x := t.exchange(ctx, t.lookups.forResult(o.TrimsResult), q)
	if x.answer == nil {
		r := x.unanswered(q.URL)
		return outbox.Finding{Lookup: outbox.CouldNotAsk, Status: r.Status, Unreachable: r.Unreachable}.Saying(x.askedInVain(q.URL))
	}
	f := t.tell(x.answer, o)
	f.Dates.Header = t.dateHeader(x.answer)
	if f.Lookup == outbox.Found && outbox.IsStepKey(o.EffectKey) {
		return t.withLookupResult(x.answer, o, f)
	}
	return f
}

// lookupRequest is the dialect's lookup, or else a GET of LookupURL.
func (t *Target) lookupRequest(o outbox.Outgoing) (outbox.Request, error) {
	q, err := t.conf.Dialect.Lookup(o)
	if err != nil {
		return q, err
	}
	if q.URL != "" {
		return q, nil
	}
	if t.conf.LookupURL == "" {
		return q, errors.New("no lookup is configured")
	}
	return outbox.Request{Method: http.MethodGet, URL: lookupAddress(t.conf.LookupURL, o)}, nil
}

// lookupAddress fills in {key} and {effect_key}, escaped for the path or the query.
func lookupAddress(pattern string, o outbox.Outgoing) string {
	fill := func(s string, escape func(string) string) string {
		return strings.NewReplacer("{key}", escape(o.Key), "{effect_key}", escape(o.EffectKey)).Replace(s)
	}
	path, query, hasQuery := strings.Cut(pattern, "?")
	if !hasQuery {
		return fill(path, url.PathEscape)
	}
	return fill(path, url.PathEscape) + "?" + fill(query, url.QueryEscape)
}

// tell interprets the answer to a lookup. Absent can let the ticket be sent again, so only the target's own verdict counts
// as that. An answer that fits no rule stays Unclear.
func (t *Target) tell(a *answer, o outbox.Outgoing) outbox.Finding {
	f := outbox.Finding{Lookup: outbox.Unclear, Status: a.status, RetryAfter: a.retryAfter}.Saying(before(remarkOfLookup, a.reason()))
	outage := a.miss()
	denied := a.status == http.StatusUnauthorized || a.status == http.StatusForbidden
	if outage != "" || denied {
		f.Lookup = outbox.CouldNotAsk
		f.Unreachable = outage == outbox.NotSent
		return f
	}
	if a.ok() && a.tooLong { // it will be as long the next time
		return f
	}
	notFound := a.status == http.StatusNotFound
	plainText := t.conf.AcceptPlain && !a.json && !a.isPage()
	if plainText && (a.ok() || notFound) {
		return t.tellPlain(a, roleOfTicket(o), f)
	}
	lacksKitsMark := t.isKit() && !a.isOfKit
	if a.isRedirect() || !a.json || lacksKitsMark { // a proxy or a login may have answered in the target's place
		f.Lookup = outbox.CouldNotAsk
		f.Unreachable = true
		return f
	}
	if byVerdict, judged := t.tellVerdict(a, o, f); judged {
		return byVerdict
	}
	switch {
	case a.ok() && a.isObject():
		return t.tellFound(a, o, f)
	case a.ok() && t.conf.AcceptPlain:
		return t.tellPlain(a, roleOfTicket(o), f)
	case notFound:
		f.Lookup = outbox.Absent
	}
	return f
}

// absentWords are the states by which a lookup may say that it has found nothing, so unknown-states does not cover them.
var absentWords = strings.Fields(`notfound unknown missing absent none`)

// tellFound interprets a 2xx that is a JSON object.
func (t *Target) tellFound(a *answer, o outbox.Outgoing, f outbox.Finding) outbox.Finding {
	of := roleOfTicket(o)
	s := t.statement(a, of)
	if of == undoStep {
		s = s.forUndo(a)
	}
	f.Receipt = s.receipt
	if s.state > stateDone {
		f = f.Saying(after(f.Reason(), s.but()))
	}
	if !t.namesEffect(a, s) || s.state == stateError || a.holdsNothing() {
		return f
	}
	switch {
	case s.isUnprovenFailure():
		return f
	case s.state == stateFailed:
		f.Lookup = outbox.FoundFailed
	case t.conf.AcceptAny, s.taught:
		f.Lookup = outbox.Found
	case s.skipsUnknownWords && a.saysOneOf(absentWords):
		return f.Saying(after(f.Reason(), remarkBeginning(a.beginning())))
	case s.state == stateStrange:
		f = f.Saying(after(f.Reason(), t.strangeWord(s)))
	case s.state > stateDone, t.onlyAccepts(a):
		f.Lookup = outbox.FoundPending
	default:
		f.Lookup = outbox.Found
	}
	if f.Lookup == outbox.Found { // the payload stands in for the request, whose echoes don't count
		f.Caveats = t.bodyCaveats(a, outbox.Request{Body: []byte(o.Payload)}, of)
	}
	return f
}

// namesEffect reports whether the answer to a lookup speaks of one effect, since a 2xx may also mean "nothing found". It
// must give its id or the target's own word of success. In the plain reading a 202 or a state of its own will do.
func (t *Target) namesEffect(a *answer, s statement) bool {
	if s.receipt != "" || s.taught {
		return true
	}
	if !t.conf.AcceptPlain {
		return false
	}
	ofTheRequestAlone := isAmong(bare(a.text("status")), envelopeWords)
	hasOwnState := s.state != stateUnnamed && !ofTheRequestAlone
	return a.status == http.StatusAccepted || hasOwnState
}

// holdsNothing reports whether an answer has an empty place for the effect. Its id is then the request's.
func (a *answer) holdsNothing() bool {
	for name, value := range a.object {
		isPlace := slices.Contains(envelopeNames, strings.TrimSuffix(bare(name), "s")) // "refund" or "refunds"
		isEmpty := slices.Contains([]string{"null", "[]", "{}"}, string(value))
		if isPlace && isEmpty {
			return true
		}
	}
	return false
}
