package blame

// Suspicion is the evidence that the failures of an application's service concern only one aggregate, the suspect. These numbers
// are stored.
type Suspicion int64

// The degrees of suspicion.
const (
	NoSuspect   Suspicion = iota // nothing has failed, or several aggregates have
	FailedOnce                   // the suspect has had the only failure since a success
	FailedAgain                  // it has had several, and no other aggregate any
	Confirmed                    // another aggregate has succeeded while it kept failing
)

// Link says how a request's ticket is related to the suspect.
type Link struct {
	SameAggregate bool
	FailedLast    bool // this very ticket has had the latest failure
}

// After is the suspicion after a request. was and ticket are as for Judge. If a failure leaves any suspicion, its own aggregate
// is the suspect.
func (s Suspicion) After(was Target, ticket Ticket, r Request, link Link) Suspicion {
	if !r.OwnService {
		return NoSuspect
	}
	switch r.Outcome {
	case Took, Answered:
		if link.SameAggregate {
			return NoSuspect
		}
		if r.Probe && s.LetsOthersProbe() {
			return Confirmed
		}
		return s
	case Missed, Crashed, Busy:
		if link.FailedLast && ticket.OthersTaken { // a success of its own aggregate would have ended the suspicion
			return Confirmed
		}
		if link.SameAggregate {
			return max(s, FailedAgain)
		}
		wasHealthy := was == Target{}
		if wasHealthy {
			return FailedOnce
		}
	}
	return NoSuspect
}

// LetsOthersProbe reports whether the tickets of other aggregates need not wait for the next probe's time. In a real outage the
// first of them fails, which ends the suspicion.
func (s Suspicion) LetsOthersProbe() bool { return s >= FailedAgain }
