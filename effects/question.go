package effects

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"comanda/store/outbox"
)

// requestAfterQuestions puts the dialect's questions, and has it build the ticket's request from their answers.
func (t *Target) requestAfterQuestions(ctx context.Context, o outbox.Outgoing) (none outbox.Request, _ error) {
	asked, err := t.ask(ctx, o, t.conf.Dialect.Question)
	if err != nil {
		return none, err
	}
	asked, err = t.askForArticle(ctx, o, asked)
	if err != nil {
		return none, err
	}
	d, twice := t.conf.Dialect.(TwiceAskingDialect)
	if !twice {
		return t.conf.Dialect.Request(o, asked)
	}
	also, err := t.ask(ctx, o, d.Also)
	if err != nil {
		return none, err
	}
	return d.RequestAfter(o, asked, also)
}

// askForArticle returns the answer about an article's other name, or else the first answer. That stands too if the target
// no longer has such an article, so that a person reads why the first question failed.
func (t *Target) askForArticle(ctx context.Context, o outbox.Outgoing, asked []byte) ([]byte, error) {
	d, asks := t.conf.Dialect.(ArticleAskingDialect)
	if !asks {
		return asked, nil
	}
	found, err := t.ask(ctx, o, func(o outbox.Outgoing) (outbox.Request, error) { return d.ArticleQuestion(o, asked) })
	if _, mayPass := errors.AsType[*outbox.Unprepared](err); mayPass {
		return nil, err
	}
	if found == nil {
		return asked, nil
	}
	return found, nil
}

// ask puts a question of the dialect, if it has one, and returns the answer. The error is a *outbox.Unprepared if another
// attempt may help.
func (t *Target) ask(ctx context.Context, o outbox.Outgoing, question func(outbox.Outgoing) (outbox.Request, error)) ([]byte, error) {
	q, err := question(o)
	if err != nil {
		return nil, err
	}
	if q.URL == "" {
		return nil, nil
	}
	q, err = t.withHeadersOfNextSend(q, o)
	if err != nil {
		return nil, fmt.Errorf("nothing was sent: %w", err)
	}
	x := t.exchange(ctx, t.lists, q) // an order of many lines is as long as a list
	a := x.answer
	if a == nil {
		r := x.unanswered(q.URL)
		if r.Evidence == outbox.Unknown { // only the question has left, so the story must not say "sent"
			r = r.Saying(x.failedAt(q.URL, outbox.NewReason("", outbox.CauseUnanswered, "kind", "question")))
		}
		return nil, unprepared(r)
	}

	byStatus := t.weighStatus(a)
	byVerdict, _ := t.weighVerdict(a, o.Key, byStatus)
	if miss := a.miss(); miss != "" {
		return nil, unprepared(a.outage(miss))
	}
	if byVerdict.Evidence == outbox.NotYet || byVerdict.Evidence == outbox.NotSent {
		return nil, unprepared(byVerdict)
	}
	if a.ok() && a.json {
		return a.body, nil
	}
	// The address names a resource of this ticket, which may not exist yet. The service itself is fine.
	missingResource := q.Own && a.status == http.StatusNotFound
	if t.atLeastOnce() && missingResource {
		return nil, failedAttempt(byStatus)
	}
	mayPass := byStatus.Evidence == outbox.Denied || byStatus.Unreachable
	if mayPass && !a.tooLong {
		return nil, unprepared(byStatus)
	}
	if t.atLeastOnce() && byStatus.Evidence != outbox.Rejected {
		return nil, failedAttempt(byStatus)
	}
	return nil, errors.New("nothing was sent: ask was answered " + byStatus.Detail)
}

// unprepared is the error of a question that has got the reply r. Whatever became of the question, the ticket was not sent.
func unprepared(r outbox.Reply) error {
	if r.Evidence != outbox.NotYet && r.Evidence != outbox.Denied {
		r.Evidence = outbox.NotSent
		r.Unreachable = true
	}
	r = r.Saying(before(remarkAskFailed, r.Reason()))
	return &outbox.Unprepared{Reply: r}
}

// failedAttempt is the error of a question to which the service itself has responded, but not usably. That is no outage, so the
// attempt counts against the ticket's retry budget, and other tickets go on.
func failedAttempt(r outbox.Reply) error {
	r.Evidence = outbox.NotSent
	r.Unreachable = false
	r = r.Saying(before(remarkAskFailed, r.Reason()))
	return &outbox.Unprepared{Reply: r}
}
