package blame

// Outcome is how a request has ended.
type Outcome int

// The outcomes.
const (
	Took      Outcome = iota // the target has taken the effect
	Answered                 // it has read the request, and said anything but what follows
	Unsent                   // no byte has left
	Missed                   // no answer came, or one that may be a proxy's
	Crashed                  // 500, which comes from a service itself
	Busy                     // 425, 429
	Refused                  // 403, 404, 405
	LockedOut                // 401
)

// Request is a request that has ended.
type Request struct {
	Outcome
	Probe      bool // it began while its target was failing
	OnlyAsked  bool // it was a lookup or a read, or the target says that it has done nothing
	OwnService bool // the target is an application's own
}

// Ticket is what was known of the request's ticket before.
type Ticket struct {
	Failed       bool // an earlier request of it has reached for the target in vain
	OthersTaken  bool // the target has taken a ticket that was claimed after the last of those
	FailsAlone   bool // as in Verdict
	RefusedAlone bool // its last request was refused, and the target has taken another ticket since
}

// Target is the state of a target. Its three flags are the states that users know as offline, paused and held.
type Target struct {
	Offline, Refuses, Busy bool
	Misses                 int64 // failures in a row that speak against it
}

// Failing reports whether only probes go to the target.
func (t Target) Failing() bool { return t.Offline || t.Refuses || t.Busy }

// Verdict is the consequence of a request.
type Verdict struct {
	Target     Target // from now on
	Charge     bool   // if the ticket is tried again, this try comes out of its budget
	FailsAlone bool   // it has failed before and after another ticket's success, so it goes to the back of the line
	ToPerson   bool   // it is not tried again
}

// outageAfter is how many failures in a row make a target failing, if no single one does.
const outageAfter = 5

// Judge is the one rule for whether the ticket or its target has caused a failure. Only another ticket's success shows that the
// ticket has.
func Judge(target Target, ticket Ticket, r Request) Verdict {
	v := Verdict{Target: target, FailsAlone: ticket.FailsAlone}
	switch r.Outcome {
	case Took, Answered:
		v.Target = target.answering(r)
		v.Charge = true
	case Refused, LockedOut:
		v.Target = target.answering(r)
		// A 401 that other tickets get too is about the credential, whatever this ticket has got before.
		allLockedOut := r.Outcome == LockedOut && target.Refuses
		if ticket.RefusedAlone && !allLockedOut {
			v.ToPerson = true
			v.Target.Refuses = target.Refuses // another ticket's refusal is still unexplained
			return v
		}
		v.Target.Refuses = true
		v.Target.Busy = target.Busy
	case Unsent: // the target has not seen the ticket, so that is never the cause
		v.Target = target.missed()
	default:
		return judgeFailure(target, ticket, r)
	}
	return v
}

// judgeFailure is Judge for the outcomes that a bad ticket and an outage have in common: Missed, Crashed and Busy.
func judgeFailure(target Target, ticket Ticket, r Request) Verdict {
	proven := ticket.Failed && ticket.OthersTaken
	v := Verdict{Target: target, FailsAlone: ticket.FailsAlone || proven, Charge: proven}

	// A read that gets no answer may not even have left, so an old proof does not count against its ticket.
	vague := r.OnlyAsked && r.Outcome != Crashed
	knownBad := v.FailsAlone && !vague
	// An application's service crashes on single tickets more often than on all, so a repeated 500 needs no proof there.
	crashesAgain := r.Outcome == Crashed && (knownBad || (r.OwnService && ticket.Failed))
	// A bad ticket counts once between two successes. So it can't stop its target, and yet five of them show an outage.
	countedAlready := knownBad && !proven

	switch {
	case r.Outcome == Busy && (target.Failing() || !v.FailsAlone):
		v.Target = target.busy(r)
	case target.Failing():
		v.Target = target.missed()
	case crashesAgain, countedAlready:
		v.Charge = true
	case r.Outcome == Busy && target.Misses+1 >= outageAfter:
		v.Target = target.busy(r)
	default:
		v.Target = target.missed()
		firstSend := !ticket.Failed && !r.OnlyAsked
		v.Charge = proven || (firstSend && !v.Target.Failing())
	}
	return v
}

// answering is the target after it has answered. A request that began before a refusal or a 429 says nothing against those,
// so only a probe ends them. A token that may read may still not write.
func (t Target) answering(r Request) Target {
	t.Offline = false
	t.Misses = 0
	if r.Probe {
		t.Busy = false
		t.Refuses = t.Refuses && r.OnlyAsked
	}
	return t
}

func (t Target) busy(r Request) Target {
	t = t.answering(r)
	t.Busy = true
	return t
}

func (t Target) missed() Target {
	t.Misses++
	t.Offline = t.Offline || t.Misses >= outageAfter
	return t
}
