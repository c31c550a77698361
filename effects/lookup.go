package effects

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"comanda/store"
)

// Lookup asks the target what has become of a ticket's key.
func (t *Target) Lookup(ctx context.Context, o store.Outgoing) store.Finding {
	q, err := t.lookupRequest(o)
	f := t.lookAt(ctx, o, q, err)
	d, pages := t.conf.Dialect.(PagingDialect)
	for n := 1; pages && f.Next != "" && n < mostPages; n++ {
		q, err = d.LookupPage(o, f.Next)
		f = t.lookAt(ctx, o, q, err)
	}
	f.Detail = t.veil(f.Detail)
	return f
}

// PagingDialect is a Dialect whose lookups may search a list of several pages.
type PagingDialect interface {
	// LookupPage is the request for the page that a Word has named as Next.
	LookupPage(o store.Outgoing, next string) (store.Letter, error)
}

// lookAt makes one request of a lookup, unless it could not be written.
func (t *Target) lookAt(ctx context.Context, o store.Outgoing, q store.Letter, err error) store.Finding {
	if err != nil {
		return store.Finding{Knowledge: store.Unclear, Detail: clean(err.Error(), 300)}
	}
	x := t.request(ctx, t.lookups, q)
	if x.answer == nil {
		r := x.unanswered(q.URL)
		return store.Finding{Knowledge: store.CouldNotAsk, Detail: "asked " + host(q.URL) + ": " + plain(x.err), Status: r.Status, Unreachable: r.Unreachable}
	}
	return t.tell(x.answer, o)
}

func (t *Target) lookupRequest(o store.Outgoing) (store.Letter, error) {
	q, err := t.conf.Dialect.Lookup(o)
	switch {
	case err != nil || q.URL != "":
		return q, err
	case t.conf.LookupURL == "":
		return q, errors.New("no lookup is configured")
	}
	return store.Letter{Method: http.MethodGet, URL: lookupAddress(t.conf.LookupURL, o)}, nil
}

// lookupAddress fills in {key} and {effect_key}, escaped for the path or the query.
func lookupAddress(pattern string, o store.Outgoing) string {
	fill := func(s string, escape func(string) string) string {
		return strings.NewReplacer("{key}", escape(o.Key), "{effect_key}", escape(o.EffectKey)).Replace(s)
	}
	path, query, hasQuery := strings.Cut(pattern, "?")
	if !hasQuery {
		return fill(path, url.PathEscape)
	}
	return fill(path, url.PathEscape) + "?" + fill(query, url.QueryEscape)
}

// tell interprets the answer to a lookup.
func (t *Target) tell(a *answer, o store.Outgoing) store.Finding {
	f := store.Finding{Knowledge: store.Unclear, Status: a.status, Detail: "the lookup answered " + a.says(), RetryAfter: a.retryAfter}
	switch miss := a.miss(); {
	case miss != "", a.status == http.StatusUnauthorized, a.status == http.StatusForbidden:
		f.Knowledge, f.Unreachable = store.CouldNotAsk, miss == store.NotSent
	case a.ok() && a.tooLong: // it will be as long the next time
	case t.conf.AcceptPlain && !a.json && !a.isPage() && (a.ok() || a.status == http.StatusNotFound):
		return t.tellPlain(a, f)
	case a.status >= 300 && a.status < 400, !a.json:
		f.Knowledge, f.Unreachable = store.CouldNotAsk, true
	default:
		if word, judged := t.tellWord(a, o, f); judged {
			return word
		}
		if a.ok() && a.isJSON() {
			return t.tellFound(a, f)
		}
		if a.ok() && t.conf.AcceptPlain {
			return t.tellPlain(a, f)
		}
		if a.status == http.StatusNotFound {
			f.Knowledge = store.Absent
		}
	}
	return f
}

// tellFound interprets a 2xx. It must name one effect by its id, or in the plain reading by a state of its own.
func (t *Target) tellFound(a *answer, f store.Finding) store.Finding {
	s := t.statement(a)
	named := s.receipt != "" || s.taught ||
		(t.conf.AcceptPlain && (a.status == http.StatusAccepted || (s.state != stateUnnamed && !isAmong(bare(a.text("status")), envelopeWords))))
	f.Receipt = s.receipt
	if s.state > stateDone {
		f.Detail += ", but " + s.because
	}
	switch {
	case !named, s.state == stateError, a.holdsNothing():
	case s.state == stateFailed:
		f.Knowledge = store.FoundFailed
	case t.conf.AcceptAny, s.taught:
		f.Knowledge = store.Found
	case s.state == stateStrange:
		f.Detail += t.strangeWord()
	case s.state > stateDone, a.status == http.StatusAccepted && !t.conf.Done202:
		f.Knowledge = store.FoundPending
	default:
		f.Knowledge = store.Found
	}
	return f
}

// holdsNothing reports whether an answer has an empty place for the effect. Its id is then the request's.
func (a *answer) holdsNothing() bool {
	for name, value := range a.object {
		if slices.Contains(envelopeNames, strings.TrimSuffix(bare(name), "s")) && slices.Contains([]string{"null", "[]", "{}"}, string(value)) {
			return true
		}
	}
	return false
}
