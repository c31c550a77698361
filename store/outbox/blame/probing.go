package blame

import (
	"cmp"
	"math"
	"time"
)

// The pace of probes. The brisk gap stays below the five seconds that the manual promises, since a claim takes time too.
const (
	briskFor     = 2 * time.Minute
	firstGap     = time.Second
	briskGap     = 4 * time.Second
	SlowestGap   = time.Minute
	ParkingGap   = time.Hour // takes the place of SlowestGap where each probe that fails parks its ticket
	LockedOutGap = time.Hour // a wrong credential is tried rarely at a vendor, who may lock the account
)

// Forever is the Repeatable of a target at which a send in doubt never needs a person.
const Forever = time.Duration(math.MaxInt64)

// Probing is what a target's settings say about its probes.
type Probing struct {
	RetryBase  time.Duration // 0 means a second
	RetryMax   time.Duration // bounds every gap; 0 means no bound
	Slowest    time.Duration // the gap at which probes settle; 0 means SlowestGap
	Repeatable time.Duration // for how long a send in doubt can be cleared up without a person
}

// Outage is what is known of a target that is failing.
type Outage struct {
	Lasted   time.Duration
	Swallows bool  // it is offline, and its last failure has left a send in doubt
	Misses   int64 // as in Target
	Risked   int64 // tickets that its probes have put in doubt while that was costly
}

// Plan says how a failing target is probed just now.
type Plan struct {
	Gap time.Duration // to the next probe
	// Costly says that a send in doubt would likely need a person. Probes then go one at a time, and Gap counts from the end
	// of the last one. Otherwise it counts from its beginning, so that a probe that hangs delays no other.
	Costly   bool
	Cautious bool // and the next probe would likely leave one, so that other tickets wait for longer

	// The tickets that were never tried, of which a probe may take one although a tried one is due.
	Oldest  bool
	Newest  bool
	Arrival bool // the newest, if it has come during the outage
}

// likelyOutlasts is the share of Repeatable after which an outage is taken to outlast it: half an hour for keys of a day.
const likelyOutlasts = 24

// spareRisks are kept for tickets that arrive during an outage, so that a heap of bad ones can't use up all.
const spareRisks = 5

// Plan is the one rule for the pace and the choice of probes.
func (p Probing) Plan(o Outage) Plan {
	base := cmp.Or(p.RetryBase, firstGap)
	slowest := cmp.Or(p.Slowest, SlowestGap)
	probeParksTicket := o.Swallows && p.Repeatable < SlowestGap // its doubt can't wait for the next probe
	if probeParksTicket {
		slowest = ParkingGap
	}
	slowest = min(slowest, cmp.Or(p.RetryMax, Forever))
	brisk := o.Lasted < briskFor

	plan := Plan{Gap: slowest, Costly: o.Lasted >= p.Repeatable/likelyOutlasts, Newest: true, Arrival: true}
	// Once it looks like an outage, the oldest ticket that is in doubt anyway serves as well as another.
	plan.Oldest = brisk || !o.Swallows
	plan.Cautious = plan.Costly && o.Swallows
	switch {
	case plan.Cautious:
		plan.Gap = doubling(o.Lasted, base, slowest)
		plan.Newest = o.mayRisk(0)
		plan.Oldest = plan.Oldest && plan.Newest
		plan.Arrival = o.mayRisk(spareRisks)
	case brisk:
		plan.Gap = doubling(o.Lasted, min(base, firstGap), min(briskGap, slowest))
	}
	return plan
}

// doubling is a wait as long as the outage has lasted, within bounds.
func doubling(lasted, least, most time.Duration) time.Duration { return min(most, max(least, lasted)) }

// mayRisk reports whether one more ticket may be put in doubt. Each waits a quarter longer than the one before, so three days
// risk some forty. spare allows so many more. It only chooses: if no tried ticket is due, a new one has to probe.
func (o Outage) mayRisk(spare int64) bool {
	return float64(o.Misses+1) >= math.Pow(1.25, float64(o.Risked-spare))
}
