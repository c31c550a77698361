package relay

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"comanda/store"
)

// Client makes the requests to one real target. It never repeats one by itself.
type Client interface {
	// Letter builds a ticket's request. After a *store.Unprepared it is tried again; any other error sends the
	// ticket to review.
	Letter(ctx context.Context, o store.Outgoing) (store.Letter, error)
	// Key is the key that Letter would give the ticket. It makes no request.
	Key(o store.Outgoing) string
	Send(ctx context.Context, l store.Letter) store.Reply
	// Lookup asks what has become of a ticket's key.
	Lookup(ctx context.Context, o store.Outgoing) store.Finding
}

// Remote is the settings of a real target. Name, Address, Client and Timeout are required.
type Remote struct {
	Name        string // the key prefix of its effects, or one of that store.Family
	Address     string // as store.Address makes it
	Client      Client
	Timeout     time.Duration // of one send or lookup, which the lease must outlast
	KeyTTL      time.Duration // how long the target honours a key; 0 means that it honours none
	CanLookup   bool
	CanFollow   bool                      // a pending effect can be looked up by the target's own id
	Serves      func(gateway string) bool // see store.Scope.Serving
	LookupGrace time.Duration             // how long after a send a lookup may still miss it
	Rate        float64                   // sends a second; 0 means as fast as they go
	Concurrency int                       // sends at once; 0 means 4
	Credential  string                    // after a refusal, a start with another credential resumes the target
	PendingFor  time.Duration             // how long an effect may be pending there before a person is asked; 0 means 72 h
	Ordered     bool                      // see store.TargetAddress
	Own         bool                      // it is an application's own service, which single tickets may crash
	Shops       []string                  // the sources that are this very target, so that its list of refunds shows their records

	// For the checks of refunds that count.
	FailsWithin time.Duration                     // how long a refund that is done there can still fail; 0 makes no check
	Knows       func(refs map[string]string) bool // whether it can be asked about the payment with these ids; nil says yes
}

func (r Remote) withDefaults() Remote {
	if r.Concurrency == 0 {
		r.Concurrency = 4
	}
	if r.PendingFor == 0 {
		r.PendingFor = 72 * time.Hour
	}
	return r
}

// repeatable reports whether the target takes a request again without harm, at any time and under any key.
func (r Remote) repeatable() bool { return r.Name == store.Centre }

// inCode reports whether the target is a function. It is called again under the same key however old that is, and its
// refusal is final whatever came before.
func (r Remote) inCode() bool { return r.Address == store.InCode }

// scope is whose tickets the lane claims. Without keys, each probe that fails would need a person, so none goes early.
func (r Remote) scope() store.Scope {
	return store.RealTarget(r.Name, r.Address).Serving(r.Serves).ProbingEarly(r.Own && r.KeyTTL > 0)
}

// step is the next action for a ticket, with its reason.
type step struct {
	do  stepKind
	why string
}

type stepKind string

const (
	stepSend      stepKind = "send"
	stepLookup    stepKind = "lookup"
	stepRemember  stepKind = "remember"
	stepPark      stepKind = "park"
	stepStop      stepKind = "stop"        // the gate has refused it
	stepWait      stepKind = "wait"        // for news that may change the gate's answer
	stepAskOfList stepKind = "ask of list" // whether to send without looking
	stepAwait     stepKind = "await"       // the effect is pending at a target that can't be asked
	stepClock     stepKind = "clock"       // the age of a send can be proven once the clock is synchronised
	stepRelease   stepKind = "release"     // there is no time left for a send or a lookup
)

// plan chooses the next step from a ticket's earlier sends. An unknown send is repeated only while the target surely
// remembers its key.
func (r Remote) plan(t store.Ticket, p store.Past, budget int64) step {
	switch {
	case p.InLedger:
		return step{stepRemember, "its effect is in the ledger"}
	case p.Unknown == 0:
		return step{stepSend, ""}
	case p.Elsewhere != "":
		return step{stepPark, fmt.Sprintf("sent to an address that is no longer configured (%s): ask there whether it happened", p.Elsewhere)}
	case p.Doubtful != "":
		return step{stepPark, p.Doubtful}
	case r.CanFollow && p.Accepted, r.CanLookup && (p.Accepted || p.MadeBefore || p.LastReplayed || refused(p) || p.Age != store.AgeProven):
		return step{stepLookup, ""}
	case p.Accepted:
		return step{stepAwait, ""}
	case p.Presumed:
		return step{stepPark, store.PerhapsSent}
	case r.inCode() && int64(p.Unknown) >= budget: // calls that ended the process count too
		return step{stepPark, strings.TrimSuffix(fmt.Sprintf("gave up after %d calls that failed or did not end; last: %s", p.Unknown, p.LastAnswer), "; last: ")}
	case r.inCode():
		return step{stepSend, ""}
	case p.MadeBefore:
		return step{stepPark, madeBefore + t.Detail}
	case p.LastReplayed:
		return step{stepPark, "the target repeats a stored failure for this key: ask it whether it happened. If not, resolve it so, and a retry gets a new key; last: " + t.Detail}
	case p.Age == store.AgeAwaitsClock && r.KeyTTL > 0:
		return step{stepClock, "sent before the machine restarted; waits for the clock to be synchronised, to prove that its key is still good"}
	case r.remembers(p) && t.Failures < budget:
		return step{stepSend, ""}
	case r.CanLookup:
		return step{stepLookup, ""}
	}
	return step{stepPark, r.whyPark(t, budget)}
}

const madeBefore = "the target says that this was done before, and it is not known to be ours: look there, and resolve it; last: "

// whyPark tells the operator why the ticket is not sent again, with the last answer.
func (r Remote) whyPark(t store.Ticket, budget int64) string {
	why := "it is not known whether it happened, and by now the target may have forgotten the key: ask it before it is sent again"
	switch {
	case r.KeyTTL == 0:
		why = "it is not known whether it happened, and the target honours no keys: ask it before it is sent again"
	case t.Failures >= budget:
		why = fmt.Sprintf("gave up after %d answers that tell nothing: ask the target whether it happened", t.Failures)
	}
	if t.Detail != "" {
		why += "; last: " + t.Detail
	}
	return why
}

// refused reports whether the repeat of an unknown send was refused. Only a lookup can then tell whether the first one
// happened.
func refused(p store.Past) bool {
	return p.Unknown > 1 && p.LastStatus >= 400 && p.LastStatus < 500 && p.LastStatus != http.StatusRequestTimeout
}

// remembers reports whether the target surely still honours the key of the oldest unknown send. It takes the shorter of
// the key's lifetimes configured then and now, and trusts half of it, since the target has its own clock. A new send
// must also end within the lifetime.
func (r Remote) remembers(p store.Past) bool {
	first := time.Duration(p.FirstMS) * time.Millisecond
	ttl := min(r.KeyTTL, time.Duration(p.KeyTTL)*time.Millisecond)
	return (p.Age == store.AgeProven || p.Age == store.AgeLikely) && first < ttl/2 && first+r.Timeout < ttl
}
