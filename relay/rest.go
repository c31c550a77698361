package relay

import "time"

// A process writes through one connection, so orders wait while a local pass writes. A pass for every order or two would
// cost a stream of orders much of its throughput: on SQLite by its commits, on PostgreSQL by its round trips. While orders
// keep coming, the loop therefore rests between its passes, and each finds a larger batch. An isolated order and a backlog
// meet no rest, and neither do the lanes.
const (
	restPerWork       = 9 // so the passes take a tenth of the time
	longestRest       = 250 * time.Millisecond
	longestRestOnFile = 20 * time.Millisecond // a pass there has no round trips, so a longer rest would only add latency
)

// restAfter is how long the loop should rest after a local pass that began at the given time.
func (r *Runner) restAfter(began time.Time, pass Tally) time.Duration {
	hasBacklog := pass.Claimed == r.opt.Batch
	if hasBacklog || !r.opt.DB.OptimisticAcceptSince(began) {
		return 0
	}
	longest := longestRestOnFile
	if r.opt.DB.HasOptimisticTx() {
		longest = longestRest
	}
	return min(restPerWork*time.Since(began), longest)
}
