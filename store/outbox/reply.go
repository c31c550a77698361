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
	NotSent  Evidence = "not sent" // no byte of the letter left, or the target says that it is closed: nothing happened
	Happened Evidence = "done"     // the target says that it did it
	Accepted Evidence = "pending"  // it has taken the letter and has not finished
	Failed   Evidence = "failed"   // it has made a record of the effect, and that has failed
	Doubtful Evidence = "unclear"  // its answer needs a person, and another send would get the same
	NotYet   Evidence = "not yet"  // 425, 429: the target has not read the letter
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

	// A Go function can say whose trouble it is. Neither of these uses up the ticket's retry budget.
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

// Unprepared is the error of a letter that needs an answer from its target first, and got none. Its evidence is NotSent,
// NotYet or Denied.
type Unprepared struct{ Reply }

func (u *Unprepared) Error() string { return u.Detail }

// ErrUnkept is the error of a letter that is needless, since its target keeps no stock of the ticket's article.
var ErrUnkept = errors.New("the target keeps no stock of this article")

// Unkept is the ledger's word for the ticket of such a letter.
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
var Verdicts = []string{"done", "pending", "failed", "rejected", "refused", "not yet", "offline", "unknown", "unclear", "ask", "absent",
	"already done", "unchanged", "denied"}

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
	IsUnchanged bool // of Absent: the target has shown the object, so the lookup's address is right

	caused string // as in Reply
}
