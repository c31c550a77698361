package effects

import (
	"context"
	"maps"
	"strings"

	"comanda/store/outbox"
)

// Send sends a letter once and classifies the outcome.
func (t *Target) Send(ctx context.Context, l outbox.Request) outbox.Reply {
	r := t.send(ctx, l)
	if r.Evidence != outbox.Happened && r.Evidence != outbox.Accepted {
		t.startAfresh()
	}
	return r.Hiding(t.veil)
}

// veil takes the secret paths of the target's addresses out of a text, since answers repeat them.
func (t *Target) veil(text string) string {
	if t.conf.LookupURL != "" {
		text = outbox.Redact(t.conf.Name, t.conf.LookupURL, text)
	}
	return outbox.Redact(t.conf.Name, t.conf.URL, text)
}

func (t *Target) send(ctx context.Context, l outbox.Request) outbox.Reply {
	x := t.request(ctx, t.letters.forResult(l.TrimsResult), t.posted(l))
	switch {
	case x.answer == nil:
		return x.unanswered(t.conf.URL)
	case x.kept && x.answer.isToAnother(l.Key):
		why := outbox.NewReason("what came back is the answer to another key", outbox.CauseUnanswered, "kind", "other_key")
		return outbox.Reply{Evidence: outbox.Unknown, Status: x.answer.status, Unreachable: true}.Saying(why)
	}
	reply := t.obeyShouldRetry(x.answer, t.weigh(x.answer, l))
	if reply.Evidence != outbox.Happened || !l.WantsResult {
		return reply
	}
	if !x.answer.ok() { // "already done": the body is an error, and no result
		reply.ResultIsLost = true
		return reply
	}
	return x.answer.withResult(reply, l.TrimsResult)
}

// posted is a frozen letter with its key filled in, and with the query of the target's address.
func (t *Target) posted(l outbox.Request) outbox.Request {
	if l.URL == "" {
		l = t.addressed(l)
	}
	l.Header = maps.Clone(l.Header)
	for name, value := range l.Header {
		l.Header[name] = strings.ReplaceAll(value, "{key}", l.Key)
	}
	_, fixed, hasFixed := strings.Cut(t.conf.URL, "?")
	switch {
	case hasFixed && l.Query != "":
		l.URL += "?" + fixed + "&" + l.Query
	case hasFixed || l.Query != "":
		l.URL += "?" + fixed + l.Query
	}
	return l
}
