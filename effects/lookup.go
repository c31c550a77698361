package effects

import (
	"context"
	"net/http"
	"net/url"
	"strings"

	"comanda/store"
)

// Lookup asks the target what has become of a ticket's key.
func (t *Target) Lookup(ctx context.Context, o store.Outgoing) store.Finding {
	if t.conf.LookupURL == "" {
		return store.Finding{Knowledge: store.Unclear, Detail: "no lookup is configured"}
	}
	ctx, cancel := context.WithTimeout(ctx, t.conf.Timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, lookupAddress(t.conf.LookupURL, o), nil)
	if err != nil {
		return store.Finding{Knowledge: store.Unclear, Detail: "the lookup's address can't be read"}
	}
	t.header(req)
	x := t.roundTrip(ctx, t.lookups, req)
	if x.answer == nil {
		return store.Finding{Knowledge: store.CouldNotAsk, Detail: "asked " + host(t.conf.LookupURL) + ": " + plain(x.err), Unreachable: true}
	}
	return t.tell(x.answer)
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

// couldNotAsk are the statuses that concern the request and say nothing about the key.
var couldNotAsk = map[int]bool{
	http.StatusUnauthorized: true, http.StatusForbidden: true, http.StatusRequestTimeout: true,
	http.StatusTooEarly: true, http.StatusTooManyRequests: true,
}

// tell interprets the answer to a lookup.
func (t *Target) tell(a *answer) store.Finding {
	f := store.Finding{Knowledge: store.Unclear, Status: a.status, Detail: "the lookup answered " + a.says(), RetryAfter: a.retryAfter}
	switch {
	case couldNotAsk[a.status]:
		f.Knowledge, f.Unreachable = store.CouldNotAsk, a.status == http.StatusRequestTimeout
	case a.status >= 500, a.status >= 300 && a.status < 400, !a.json:
		f.Knowledge, f.Unreachable = store.CouldNotAsk, true
	case a.ok() && a.isJSON():
		return t.tellFound(a, f)
	case a.status == http.StatusNotFound:
		f.Knowledge = store.Absent
	}
	return f
}

// tellFound interprets a 2xx. It must name one effect by its id.
func (t *Target) tellFound(a *answer, f store.Finding) store.Finding {
	s := a.statement(t.conf.SuccessWords)
	if f.Receipt = s.receipt; s.state > stateDone {
		f.Detail += ", but " + s.because
	}
	switch {
	case s.receipt == "", s.state == stateError:
	case s.state == stateFailed:
		f.Knowledge = store.FoundFailed
	case t.conf.AcceptAny:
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
