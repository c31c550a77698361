//go:build integration

package released

import (
	"slices"
	"strings"
	"time"

	"comanda/e2e/internal/e2etest"
)

// checkSignalShop shows that today's program finishes the runs of e1059ec3 with the requests that the released program
// sent from the same data, and that no effect happens twice.
func (s *oldShop) checkSignalShop(was bookAnswers) {
	s.sameRuns(was.Runs)
	s.checkOldFailureNeedsNoOperator()
	s.close()

	s.sameRequests(was, s.finishSignalRuns())
	s.checkOldFailureNeedsNoOperator()
	s.run("doctor")
	s.close()
	s.checkNothingHappenedTwice()
}

func (s *oldShop) checkNothingHappenedTwice() {
	done := s.vendors.Steps.Done // includes the keys from before the upgrade
	for i, key := range done {
		if slices.Contains(done[:i], key) {
			s.t.Errorf("the effect %s has happened twice", key)
		}
	}
}

// checkOldFailureNeedsNoOperator looks at the run that had failed past its pivot before the upgrade.
func (s *oldShop) checkOldFailureNeedsNoOperator() {
	s.t.Helper()
	s.wantRows(`SELECT state, failed_step, waits_for FROM runs_v WHERE aggregate_id = 'past-pivot'`, "failed | receipt | ")
	link := `href="/runs/` + s.runID("past-pivot") + `"`
	for path, want := range map[string]bool{"/runs": true, "/runs?waiting=1": false, "/attention": false} {
		isListed := strings.Contains(string(e2etest.Fetched(s.t, s.server, path)), link)
		if isListed != want {
			s.t.Errorf("%s lists the run that failed past its pivot: %t, want %t", path, isListed, want)
		}
	}
}

// finishSignalRuns starts the server, brings every run to its end, and returns the requests that this took.
func (s *oldShop) finishSignalRuns() []string {
	// The recording may be of any age: its timeouts may have passed, and a relay keeps a signal without a run for only a day.
	s.endTimeoutsIn("payment", 24*time.Hour)
	s.startRun("parcel", "not-started")
	s.openWithRelay()
	if s.restored {
		s.continueRestoredRuns()
	}
	s.awaitStates("not-started", "completed")

	s.pay("waiting", "in-time")
	s.awaitStates("waiting", "completed")

	s.pay(s.newestRunningKey("rerun"), "second-try")
	s.awaitStates("rerun", "rolled_back\ncompleted")

	s.pay(s.newestRunningKey("tree"), "other-child")
	s.awaitStates("tree", "completed\ncompleted\ncompleted")

	s.pay("chain", "month-2")
	s.awaitStates("chain", "completed\ncompleted\nrunning")
	s.pay("chain", "month-3")
	s.awaitStates("chain", "completed\ncompleted\ncompleted")

	s.wantRows(`SELECT idempotency_key FROM runs_v WHERE queued = 1`, "queued")
	s.pay("exclusive", "first-in-queue")
	s.awaitStates("exclusive", "completed\ncompleted")

	s.wantRows(`SELECT aggregate_id FROM runs_v WHERE ended_at IS NULL`, "times-out")
	s.close()
	s.endTimeoutsIn("payment", -time.Minute)
	s.open(oldGateway)
	s.awaitStates("times-out", "rolled_back")
	s.wantRows(`SELECT DISTINCT status FROM outbox WHERE effect_type = 'comanda.signal'`, "done")
	return s.vendors.Steps.takeRequests()
}

func (s *oldShop) endTimeoutsIn(step string, d time.Duration) {
	s.t.Helper()
	s.execute(`UPDATE run_timers SET due_at = $1 WHERE step = $2`, time.Now().Add(d).UnixMilli(), step)
}
