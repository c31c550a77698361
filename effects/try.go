package effects

import (
	"context"
	"net/http"

	"comanda/schema/translate"
	"comanda/store/outbox"
)

// Try makes one read-only request, the dialect's trial or else a lookup of a key that no ticket has, and says what its
// answer shows. The error says what is wrong with the address or the credential.
func (t *Target) Try(ctx context.Context) (string, error) {
	shows, err := t.try(ctx)
	if err == nil {
		return shows, nil
	}
	holdsSecret := t.redact(err.Error()) != err.Error()
	if holdsSecret {
		return "", redactedError{err, t}
	}
	return "", err
}

// redactedError is an error without the secret path of its target, in any language.
type redactedError struct {
	err    error
	target *Target
}

func (v redactedError) Error() string { return v.In("en") }

func (v redactedError) In(lang string) string { return v.target.redact(translate.In(v.err, lang)) }

// trialRequest is the dialect's trial, or else the lookup of a key that is made up.
func (t *Target) trialRequest() (q outbox.Request, madeUp bool, err error) {
	q, err = t.conf.Dialect.Trial()
	if err != nil {
		return q, false, err
	}
	if q.URL != "" {
		return q, false, nil
	}
	if t.conf.LookupURL == "" {
		return q, false, translate.Errorf("it has no lookup-url and no test-url, so it can't be tried without an effect: give one of them")
	}
	q, err = t.lookupRequest(outbox.Outgoing{Key: "comanda-test", SaleRefs: `{"payment":"comanda-test","order":"comanda-test"}`,
		Work: outbox.Work{AggregateID: "comanda-test", EffectKey: "comanda-test", Payload: "{}"}})
	return q, true, err
}

func (t *Target) try(ctx context.Context) (string, error) {
	q, madeUp, err := t.trialRequest()
	if err != nil {
		return "", err
	}
	at := host(q.URL)
	x := t.exchange(ctx, t.lookups, q)
	if isWrongCredential(x.err) {
		return "", translate.Errorf("the client gets no token: %s", translate.Phrase(plain(x.err)))
	}
	if x.err != nil {
		return "", translate.Errorf("%s can't be reached (%s): check the address and the network", at, translate.Phrase(plain(x.err)))
	}
	a := x.answer
	switch {
	case a.cause != "":
		return "", translate.Errorf("%s answered %s", at, a.translatableReason())
	case a.status == http.StatusUnauthorized:
		return "", translate.Errorf("the token is wrong, or has ended: %s answered %s", at, a.statusLine())
	case a.status == http.StatusForbidden:
		return "", translate.Errorf("the token is wrong, or lacks a right: %s answered %s", at, a.translatableReason())
	case a.miss() != "":
		return "", translate.Errorf("%s answered %s: try again later", at, a.translatableReason())
	case a.ok() && len(a.object["errors"]) > len("null"): // GraphQL
		return "", translate.Errorf("%s answered with errors, so check the token's rights: %s", at, clean(a.hide(string(a.object["errors"])), 200))
	case a.ok() && a.json:
		return translate.Sprintf(ctx, "address and token are right: %s answered %s", at, a.statusLine()), nil
	case a.status == http.StatusNotFound && a.json && madeUp:
		return translate.Sprintf(ctx, "address and token seem right: %s does not know a made-up key. A wrong path may answer 404 too", at), nil
	default:
		return "", translate.Errorf("%s answered %s: check the address", at, a.translatableReason())
	}
}
