package blame

// Suspicion is the evidence that the failures of an application's service concern only one aggregate, the suspect. These numbers
// are stored.
type Suspicion int64

// The degrees of suspicion.
const (
	NoSuspect   Suspicion = iota // nothing has failed, or several aggregates have
	FailedOnce                   // the suspect has had the only failure since a success
	FailedAgain                  // it has had several, and no other aggregate any
	Confirmed                    // another aggregate's probe has then succeeded
)

// After is the suspicion after a request. was is the target before it, and ofSuspect says that its ticket has the suspect's
// aggregate. If a failure leaves any suspicion, its own aggregate is the suspect.
func (s Suspicion) After(was Target, r Request, ofSuspect bool) Suspicion {
	if !r.OwnService {
		return NoSuspect
	}
	switch r.Outcome {
	case Took, Answered:
		if ofSuspect {
			return NoSuspect
		}
		if r.Probe && s.LetsOthersProbe() {
			return Confirmed
		}
		return s
	case Missed, Crashed, Busy:
		if ofSuspect {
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
