package effects

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"

	"comanda/store"
)

// Dialect is a vendor's own form of requests and answers. It makes no connection. Where it has nothing to say it returns
// zero values, and comanda's own format counts. Its errors are sentences for a person.
type Dialect interface {
	// Question is the read-only request whose answer Letter needs. It also refuses tickets that the target does not serve.
	Question(o store.Outgoing) (store.Letter, error)
	// Letter is the request for a ticket, whose Key is set. asked is the answer to Question.
	Letter(o store.Outgoing, asked []byte) (store.Letter, error)
	Answer(key string, status int, h http.Header, body []byte) (store.Word, error)
	Lookup(o store.Outgoing) (store.Letter, error)
	Found(o store.Outgoing, status int, h http.Header, body []byte) (store.Word, error)
	// Trial is a read-only request that succeeds if address and credential are right.
	Trial() (store.Letter, error)
}

// TwiceAskingDialect is a Dialect whose letters may need the answer to a second question.
type TwiceAskingDialect interface {
	Dialect
	// Also is that read-only request. Without a URL there is nothing to ask.
	Also(o store.Outgoing) (store.Letter, error)
	// LetterAfter is Letter with its answer.
	LetterAfter(o store.Outgoing, asked, also []byte) (store.Letter, error)
}

// ownFormat is the Dialect of a target that flags alone describe.
type ownFormat struct{}

func (ownFormat) Question(store.Outgoing) (l store.Letter, _ error)               { return l, nil }
func (ownFormat) Letter(store.Outgoing, []byte) (l store.Letter, _ error)         { return l, nil }
func (ownFormat) Lookup(store.Outgoing) (l store.Letter, _ error)                 { return l, nil }
func (ownFormat) Trial() (l store.Letter, _ error)                                { return l, nil }
func (ownFormat) Answer(string, int, http.Header, []byte) (w store.Word, _ error) { return w, nil }
func (ownFormat) Found(store.Outgoing, int, http.Header, []byte) (w store.Word, _ error) {
	return w, nil
}

// readable reports whether a dialect may judge an answer: whole, and JSON or empty. A captive portal answers 200 too.
func (a *answer) readable() bool {
	return a.cut == nil && !a.ambiguous && (a.json || len(bytes.TrimSpace(a.body)) == 0)
}

// told is a word's detail and receipt, fit for a ticket's story. An expression that failed is the word "unknown".
func (a *answer) told(w store.Word, err error) (is, detail, receipt string) {
	if err != nil {
		w = store.Word{Is: "unknown", Says: err.Error()}
	}
	detail = a.says()
	if w.Says != "" && a.cause == "" {
		detail = a.statusLine() + ": " + clean(a.hide(w.Says), 300)
	}
	return w.Is, detail, clean(a.hide(w.Receipt), 200)
}

// weighWord corrects the reply r, which the status alone gave, by the dialect's word; false means that it has none. A word
// can take a success or a rejection away, and can give one only where the status allows it (TestWordsWithinTheStatus).
func (t *Target) weighWord(a *answer, key string, r store.Reply) (store.Reply, bool) {
	if !a.readable() {
		return r, false
	}
	is, detail, receipt := a.told(t.conf.Dialect.Answer(key, a.status, a.header, a.body))
	if is == "" {
		return r, false
	}
	r.Detail = detail
	decisive := a.ok() || r.Evidence == store.Rejected
	heard := decisive || a.status == http.StatusConflict || (a.status == http.StatusNotFound && a.json)
	as := func(e store.Evidence) (store.Reply, bool) {
		r.Evidence, r.Receipt, r.Unreachable, r.Final = e, receipt, false, e == store.Rejected || e == store.Failed
		return r, true
	}
	switch {
	case is == "done" && a.ok(), decisive && (is == "pending" || is == "failed" || is == "rejected"), heard && (is == "unclear" || is == "not yet"):
		return as(store.Evidence(is))
	case is == "offline" && (heard || a.status == http.StatusLocked):
		as(store.NotSent)
		r.Unreachable = true
		return r, true
	case is == "refused" && (decisive || (heard && a.status == http.StatusNotFound)):
		return as(store.Rejected)
	case is == "ask" && heard:
		refused := r.Evidence == store.Rejected // the target keeps that answer, also if the other refund fails later
		as(store.Unknown)
		r.MadeBefore, r.Final = true, refused
		return r, true
	case decisive:
		return as(store.Unknown) // no outage: the target may keep an error for this key alone
	}
	return r, true
}

// tellWord is weighWord for the answer to a lookup, which is JSON and does not concern the request.
func (t *Target) tellWord(a *answer, o store.Outgoing, f store.Finding) (store.Finding, bool) {
	if a.ambiguous {
		return f, true
	}
	word, err := t.conf.Dialect.Found(o, a.status, a.header, a.body)
	is, detail, receipt := a.told(word, err)
	if is == "unclear" && a.ok() {
		f.Next = word.Next
	}
	if is == "" {
		return f, false
	}
	f.Detail = "the lookup answered " + detail
	if a.ok() || (a.status == http.StatusNotFound && is == "absent") {
		f.Knowledge, f.Receipt, f.Unreachable = cmp.Or(findings[is], store.Unclear), receipt, is == "offline"
	}
	return f, true
}

var findings = map[string]store.Knowledge{"done": store.Found, "pending": store.FoundPending, "failed": store.FoundFailed,
	"rejected": store.FoundFailed, "absent": store.Absent, "not yet": store.CouldNotAsk, "offline": store.CouldNotAsk}

// askedLetter is the dialect's letter after its questions.
func (t *Target) askedLetter(ctx context.Context, o store.Outgoing) (none store.Letter, _ error) {
	asked, err := t.ask(ctx, o, t.conf.Dialect.Question)
	if err != nil {
		return none, err
	}
	d, twice := t.conf.Dialect.(TwiceAskingDialect)
	if !twice {
		return t.conf.Dialect.Letter(o, asked)
	}
	also, err := t.ask(ctx, o, d.Also)
	if err != nil {
		return none, err
	}
	return d.LetterAfter(o, asked, also)
}

// ask puts a question of the dialect, if it has one, and returns the answer. The error is a *store.Unprepared if another
// try may help.
func (t *Target) ask(ctx context.Context, o store.Outgoing, question func(store.Outgoing) (store.Letter, error)) ([]byte, error) {
	q, err := question(o)
	if err != nil || q.URL == "" {
		return nil, err
	}
	x := t.request(ctx, t.lists, q) // an order of many lines is as long as a list
	r := x.unanswered(q.URL)
	if a := x.answer; a != nil {
		r = t.weighStatus(a)
		word, _ := t.weighWord(a, o.Key, r)
		switch {
		case a.miss() != "":
			r = a.outage(a.miss())
		case word.Evidence == store.NotYet, word.Evidence == store.NotSent:
			r = word
		case a.ok() && a.json:
			return a.body, nil
		case r.Evidence != store.Denied && !r.Unreachable, a.tooLong:
			return nil, errors.New("nothing was sent: ask was answered " + r.Detail)
		}
	}
	if r.Evidence != store.NotYet && r.Evidence != store.Denied {
		r.Evidence, r.Unreachable = store.NotSent, true
	}
	r.Detail = "nothing was sent, since ask failed: " + strings.TrimPrefix(r.Detail, "sent to ")
	return nil, &store.Unprepared{Reply: r}
}
