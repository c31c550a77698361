package outbox

import (
	"errors"
	"time"
)

// Evidence is one send's finding about whether the effect happened. The relay weighs it with the findings of earlier
// sends.
type Evidence string

// The kinds of evidence.
const (
	NotSent  Evidence = "not sent" // no byte of the request left, or the target says that it is closed: nothing happened
	Happened Evidence = "done"     // the target says that it did it
	Accepted Evidence = "pending"  // it has taken the request and has not finished
	Failed   Evidence = "failed"   // it has made a record of the effect, and that has failed
	Doubtful Evidence = "unclear"  // its answer needs a person, and another send would get the same
	NotYet   Evidence = "not yet"  // 425, 429: the target has not read the request
	Rejected Evidence = "rejected" // it says that it will not do this
	Denied   Evidence = "denied"   // 401, 403: it does not let us in
	NoPlace  Evidence = "no place" // 404, 405: there is nothing at this address
	Unknown  Evidence = "unknown"  // bytes left, and the outcome is unknown
)

// Reply is the outcome of one send.
type Reply struct {
	Evidence    Evidence
	Status      int           // the HTTP status; 0 when no answer came
	Receipt     string        // the target's own id of the effect
	Detail      string        // one sentence, without secrets, for the story of the ticket
	RetryAfter  time.Duration // how long the target asks to wait, at most 24 h; 0 when it does not
	Unreachable bool          // it counts towards the target being offline
	Replayed    bool          // the answer is marked as one that the target had stored for this key
	Final       bool          // the target has answered this key for good: a refusal, or a stored answer
	MadeBefore  bool          // of Unknown: the target says that the effect was made before, so it is looked up, not sent again
	OwnPlace    bool          // of NoPlace: the address names this ticket's payment or article, so the target itself is fine
	Cause       Cause         // of Detail; the zero value if that is the target's own words
	Dates       ResponseDates

	// Inconclusive says that a rejection may only mean that an earlier request with its key is still running.
	Inconclusive bool

	Caveats []Caveat // of Happened, the gravest first. See Reply.For

	// A Go function can say whether the ticket or the service has the problem. Neither of these uses up the ticket's retry budget.
	Later       time.Duration // of NotYet: this ticket alone is to wait so long, and the target is fine
	ServiceDown bool          // of Unknown and Unreachable: the ticket is not the cause

	// Of Happened, for a step of a workflow. Neither is set for a response without JSON.
	Result       string // JSON
	ResultIsLost bool   // it is too large or unreadable, or contains a credential

	caused string // the Detail that Saying has given with Cause

	// RolledBack says of NotSent that a function has failed inside its transaction, which counts against its ticket.
	RolledBack bool
}

// ResponseDates are the times in a response about a refund, in Unix milliseconds by the target's clock. Each may be 0.
type ResponseDates struct {
	Header int64 // its Date header
	Made   int64 // when the refund was made, by its body
}

// Unprepared is the error of a request that needs an answer from its target first, and got none. Its evidence is NotSent,
// NotYet or Denied.
type Unprepared struct{ Reply }

func (u *Unprepared) Error() string { return u.Detail }

// ErrUnkept is the error of a request that is needless, since its target keeps no stock of the ticket's article.
var ErrUnkept = errors.New("the service keeps no stock of this article")

// Unkept is the ledger's column how for the ticket of such a request.
const Unkept = "unkept"

// Verdict is the meaning of a target's answer, as the target's own settings read it.
type Verdict struct {
	Is      string // one of Verdicts
	Receipt string
	Says    string
	Next    string // of an unclear lookup: its next page
	At      int64  // when the target says that it made the effect, in Unix milliseconds; or 0
}

// Verdicts are the meanings that settings can give to an answer. Only that of a lookup can be "absent". "refused" is "rejected" in
// words that only the gateway itself has, so it holds with a 404 too. "already done" is "done" that holds with a 4xx too.
// "unchanged" is "absent" by the very object that the request would have changed. "denied" counts as a 403.
// "blocked" is a lookup's "pending" that only a person can end, at the target.
var Verdicts = []string{"done", "pending", "failed", "rejected", "refused", "not yet", "offline", "unknown", "unclear", "ask", "absent",
	"already done", "unchanged", "denied", "blocked"}

// LookupResult is the finding of a look-up: whether the target knows a key.
type LookupResult string

// The answers to a lookup.
const (
	Found        LookupResult = "found"         // it did it
	FoundPending LookupResult = "pending"       // it has it, and has not finished
	FoundFailed  LookupResult = "failed"        // it has it, and it has failed
	Absent       LookupResult = "absent"        // it says that it never did
	CouldNotAsk  LookupResult = "could not ask" // no answer that means anything: asked again later
	Unclear      LookupResult = "unclear"       // an answer that is neither
)

// Finding is the outcome of one lookup.
type Finding struct {
	Next        string // of Unclear: the next page of the lookup
	Lookup      LookupResult
	Status      int
	Receipt     string
	Detail      string
	RetryAfter  time.Duration
	Unreachable bool
	Cause       Cause // as in Reply
	Dates       ResponseDates

	Result string // of Found, for a step of a workflow: JSON, or "" if the result is missing

	Caveats []Caveat // of Found: as in Reply

	IsRejection bool // of FoundFailed: the settings call it a rejection
	IsBlocked   bool // of FoundPending: the target can't finish it until a person acts there
	IsUnchanged bool // of Absent: the target has shown the object, so the lookup's address is right

	caused string // as in Reply
}

func (r Reply) said() Reason { return UnlessRewritten(Reason{r.Detail, r.Cause}, r.caused) }

// Reason is the reply's detail with its cause.
func (r Reply) Reason() Reason { return r.said().orAnswer() }

// Saying returns the reply with another detail and cause.
func (r Reply) Saying(reason Reason) Reply {
	r.Detail = reason.Detail
	r.Cause = reason.Cause
	r.caused = Caused(reason)
	return r
}

// Hiding returns the reply after hide has taken secrets out of its detail and its cause.
func (r Reply) Hiding(hide func(string) string) Reply { return r.Saying(r.said().Hiding(hide)) }

func (f Finding) said() Reason { return UnlessRewritten(Reason{f.Detail, f.Cause}, f.caused) }

// Reason is the finding's detail with its cause.
func (f Finding) Reason() Reason { return f.said().orAnswer() }

// Saying returns the finding with another detail and cause.
func (f Finding) Saying(reason Reason) Finding {
	f.Detail = reason.Detail
	f.Cause = reason.Cause
	f.caused = Caused(reason)
	return f
}

// Hiding returns the finding after hide has taken secrets out of its detail and its cause.
func (f Finding) Hiding(hide func(string) string) Finding { return f.Saying(f.said().Hiding(hide)) }

// Caveat is a part of a successful response that speaks against the success. Whether it counts depends on the ticket's step,
// which a target's client does not know.
type Caveat struct {
	Kind     CaveatKind
	Evidence Evidence // of the response, if the caveat counts
	Reason   Reason
}

// CaveatKind says for which tickets a Caveat counts.
type CaveatKind int

const (
	// ReportsFailure counts unless a step's fail-when judges the response.
	ReportsFailure CaveatKind = iota
	// Unconfirmed counts for a step without fail-when whose success is passed on, to another step or to an on-end.
	Unconfirmed
	// OnlyAccepted counts for a step that has dependents.
	OnlyAccepted
	// OnlyAcceptedInEnvelope counts for such a step unless it has a fail-when.
	OnlyAcceptedInEnvelope
)

// StepUse is what a run does with the success of a step. It is the zero value for an undo, and for a ticket that is no step.
type StepUse struct {
	HasFailWhen   bool
	HasDependents bool // in a child, these may be steps of an ancestor
	HasOnEnd      bool // its run has one, or an ancestor
}

// firstCaveat returns the first of some caveats that counts for a ticket.
func firstCaveat(all []Caveat, use StepUse) (_ Caveat, found bool) {
	for _, c := range all {
		if c.countsFor(use) {
			return c, true
		}
	}
	return Caveat{}, false
}

func (c Caveat) countsFor(use StepUse) bool {
	switch c.Kind {
	case Unconfirmed:
		return !use.HasFailWhen && (use.HasDependents || use.HasOnEnd)
	case OnlyAccepted:
		return use.HasDependents
	case OnlyAcceptedInEnvelope:
		return !use.HasFailWhen && use.HasDependents
	}
	return !use.HasFailWhen
}

// For returns the reply as it counts for a ticket, after its caveats.
func (r Reply) For(use StepUse) Reply {
	c, found := firstCaveat(r.Caveats, use)
	if !found {
		return r
	}
	r.Evidence = c.Evidence
	r.Final = c.Evidence == Rejected
	r.Result, r.ResultIsLost = "", false
	return r.Saying(c.Reason)
}

// For returns the finding as it counts for a ticket, after its caveats.
func (f Finding) For(use StepUse) Finding {
	c, found := firstCaveat(f.Caveats, use)
	if !found {
		return f
	}
	f.Lookup = Unclear
	if c.Evidence == Accepted {
		f.Lookup = FoundPending
	}
	f.Result = ""
	return f.Saying(c.Reason)
}
