package effects

import (
	"cmp"
	"net/http"

	"comanda/schema/effect"
	"comanda/schema/translate"
	"comanda/store/outbox"
)

// Dialect is a vendor's own form of requests and answers. It makes no connection. Where it has nothing to say it returns
// zero values, and comanda's own format counts. Its errors are sentences for a person.
type Dialect interface {
	// Question is the read-only request whose answer is needed to build a ticket's own. It also refuses tickets that the target does not serve.
	Question(o outbox.Outgoing) (outbox.Request, error)
	// Request is the request for a ticket, whose Key is set. asked is the answer to Question.
	Request(o outbox.Outgoing, asked []byte) (outbox.Request, error)
	Answer(key string, status int, h http.Header, body []byte) (outbox.Verdict, error)
	Lookup(o outbox.Outgoing) (outbox.Request, error)
	Found(o outbox.Outgoing, status int, h http.Header, body []byte) (outbox.Verdict, error)
	// Trial is a read-only request that succeeds if address and credential are right.
	Trial() (outbox.Request, error)
}

// TwiceAskingDialect is a Dialect that may need the answer to a second question to build a ticket's request.
type TwiceAskingDialect interface {
	Dialect
	// Also is that read-only request. Without a URL there is nothing to ask.
	Also(o outbox.Outgoing) (outbox.Request, error)
	// RequestAfter builds a ticket's request from the answers to both questions.
	RequestAfter(o outbox.Outgoing, asked, also []byte) (outbox.Request, error)
}

// ArticleAskingDialect is a Dialect that can ask for an article by another name, if its question has found none.
type ArticleAskingDialect interface {
	Dialect
	// ArticleQuestion is that read-only request, after the answer to Question. Without a URL there is nothing to ask.
	ArticleQuestion(o outbox.Outgoing, asked []byte) (outbox.Request, error)
}

// ownFormat is the Dialect of a target that flags alone describe.
type ownFormat struct{}

func (ownFormat) Question(outbox.Outgoing) (none outbox.Request, _ error)        { return none, nil }
func (ownFormat) Request(outbox.Outgoing, []byte) (none outbox.Request, _ error) { return none, nil }
func (ownFormat) Lookup(outbox.Outgoing) (none outbox.Request, _ error)          { return none, nil }
func (ownFormat) Trial() (none outbox.Request, _ error)                          { return none, nil }

func (ownFormat) Answer(string, int, http.Header, []byte) (none outbox.Verdict, _ error) {
	return none, nil
}

func (ownFormat) Found(outbox.Outgoing, int, http.Header, []byte) (none outbox.Verdict, _ error) {
	return none, nil
}

// readable reports whether a dialect may judge an answer: whole, and JSON or empty. A captive portal answers 200 too.
func (a *answer) readable() bool {
	isJSONOrEmpty := a.json || a.isBlank()
	return a.isWhole() && isJSONOrEmpty && !a.mayMislead()
}

// mayMislead reports whether an expression could read the wrong one of two members. A kit's outcome stands in a header.
func (a *answer) mayMislead() bool { return a.ambiguous && !a.isOfKit }

// told returns a verdict's name, reason and receipt, fit for a ticket's story. An expression that failed gives the verdict "unknown".
func (a *answer) told(verdict outbox.Verdict, err error) (is string, reason outbox.Reason, receipt string) {
	if err != nil {
		verdict = outbox.Verdict{Is: "unknown", Says: translate.Text(err)}
	}
	reason = a.reason()
	if verdict.Says != "" && a.cause == "" {
		reason = outbox.Reason{Detail: a.statusLine() + ": " + clean(a.conceal(verdict.Says), 300)}
	}
	return verdict.Is, reason, a.receipt(verdict.Receipt)
}

// weighVerdict corrects the reply r, which the status alone gave, by the dialect's verdict; false means that it has none. A verdict
// can take a success or a rejection away, and can give one only where the status allows it (TestWordsWithinTheStatus).
func (t *Target) weighVerdict(a *answer, key string, r outbox.Reply) (outbox.Reply, bool) {
	if !a.readable() {
		return r, false
	}
	verdict, err := t.conf.Dialect.Answer(key, a.status, a.header, a.body)
	is, reason, receipt := a.told(verdict, err)
	a.hasDialectReason = err == nil && verdict.Says != "" && a.cause == ""
	r = r.Saying(reason)
	r.Dates.Made = verdict.At
	if is == "" {
		r.Receipt = receipt
		return r, false
	}
	rejectedByStatus := r.Evidence == outbox.Rejected
	// The status alone would have ended the ticket.
	decisive := a.ok() || rejectedByStatus
	// The target itself says that it does not know something. A 404 that is no JSON may be a proxy's.
	notFound := a.status == http.StatusNotFound && a.json
	// The target itself has looked at the request.
	heard := decisive || notFound || a.status == http.StatusConflict
	// Refunds and stock must prove that they have moved.
	isVerdict := a.json && effect.IsVerdict(a.status) && !a.isTransientError()
	mayBeDoneBefore := t.isOwnEffect() && (a.ok() || isVerdict)

	switch {
	case is == "done" && a.ok(), is == "already done" && mayBeDoneBefore:
		return withEvidence(r, outbox.Happened, receipt), true
	case is == "pending" && decisive, is == "blocked" && decisive:
		return withEvidence(r, outbox.Accepted, receipt), true
	case is == "failed" && decisive:
		return withEvidence(r, outbox.Failed, receipt), true
	case is == "rejected" && decisive, is == "refused" && (decisive || notFound):
		return withEvidence(r, outbox.Rejected, receipt), true
	case is == "unclear" && heard:
		return withEvidence(r, outbox.Doubtful, receipt), true
	case is == "not yet" && heard:
		return withEvidence(r, outbox.NotYet, receipt), true
	case is == "denied" && heard:
		return withEvidence(r, outbox.Denied, receipt), true
	case is == "offline" && (heard || a.status == http.StatusLocked):
		r = withEvidence(r, outbox.NotSent, receipt)
		r.Unreachable = true
		return r, true
	case is == "ask" && heard:
		r = withEvidence(r, outbox.Unknown, receipt)
		r.MadeBefore = true
		r.Final = rejectedByStatus // the target keeps that answer, also if the other refund fails later
		return r, true
	case decisive:
		return withEvidence(r, outbox.Unknown, receipt), true // no outage: the target may keep an error for this key alone
	}
	return r, true
}

// withEvidence is a reply as the dialect's verdict has corrected it. A verdict shows that the target was reached.
func withEvidence(r outbox.Reply, e outbox.Evidence, receipt string) outbox.Reply {
	r.Evidence = e
	r.Receipt = receipt
	r.Unreachable = false
	r.Final = e == outbox.Rejected || e == outbox.Failed
	return r
}

// tellVerdict is weighVerdict for the answer to a lookup, which is JSON and does not concern the request.
func (t *Target) tellVerdict(a *answer, o outbox.Outgoing, f outbox.Finding) (outbox.Finding, bool) {
	if a.mayMislead() {
		return f, true
	}
	verdict, err := t.conf.Dialect.Found(o, a.status, a.header, a.body)
	is, reason, receipt := a.told(verdict, err)
	if is == "already done" && t.isOwnEffect() { // a table without found follows a pending effect by its answer
		is = "done"
	}
	if is == "unclear" && a.ok() {
		f.Next = verdict.Next
	}
	if is == "" {
		return f, false
	}
	f = f.Saying(before(remarkOfLookup, reason))
	statusAllowsVerdict := a.ok() || (a.status == http.StatusNotFound && is == "absent")
	if statusAllowsVerdict {
		f.Lookup = cmp.Or(findings[is], outbox.Unclear)
		f.Receipt = receipt
		f.Dates.Made = verdict.At
		f.Unreachable = is == "offline"
		f.IsRejection = is == "rejected"
		f.IsBlocked = is == "blocked"
		f.IsUnchanged = is == "unchanged"
	}
	return f, true
}

var findings = map[string]outbox.LookupResult{"done": outbox.Found, "pending": outbox.FoundPending, "blocked": outbox.FoundPending, "failed": outbox.FoundFailed,
	"rejected": outbox.FoundFailed, "absent": outbox.Absent, "unchanged": outbox.Absent,
	"not yet": outbox.CouldNotAsk, "offline": outbox.CouldNotAsk, "denied": outbox.CouldNotAsk}
