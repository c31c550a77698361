//go:build integration

package released

import (
	"slices"
	"time"
)

// checkLimitShop shows that today's program finishes the queued runs, the kept reruns and the checkouts of dbf2de4e with the
// requests that the released program sent from the same data.
func (s *oldShop) checkLimitShop(was bookAnswers) {
	s.sameRuns(was.Runs)
	s.close()

	s.sameRequests(was, s.finishLimitRuns())
	s.run("doctor")
	s.close()

	s.checkNothingHappenedTwice()
	for _, payout := range []string{"rerun-waits", "rerun-not-started"} { // a repeat in a rerun would have another key
		s.wantRows(`SELECT effect_type FROM outbox WHERE aggregate_id = '`+payout+`' ORDER BY id`, "payout\nreserve\nnotice\npayout\nship")
	}
	if slices.Contains(s.vendors.Steps.Done, "expire:buyer-pays") {
		s.t.Error("the session of the buyer who pays was closed")
	}
}

// finishLimitRuns starts the server, brings every run to its end, and returns the requests that this took.
func (s *oldShop) finishLimitRuns() []string {
	s.endTimeoutsIn("bank", 24*time.Hour)
	s.endTimeoutsIn("buyer", 24*time.Hour)
	s.openWithRelay()
	s.awaitStates("rerun-not-started", "failed\nrunning")
	if s.restored {
		s.continueRestoredRuns()
	}

	for _, payout := range []string{"rerun-waits", "rerun-not-started"} {
		s.pay(payout, payout)
		s.awaitStates(payout, "failed\ncompleted")
	}

	s.pay("queue-2", "second")
	s.wantRows(`SELECT idempotency_key FROM runs_v WHERE queued = 1 AND aggregate_id = 'queue' ORDER BY id`, "queue-2\nqueue-3")
	s.pay("queue-1", "first")
	s.awaitStates("queue", "completed\ncompleted\ncompleted")

	s.pay("behind-rejected", "behind")
	rejected := s.ask(`SELECT id FROM outbox WHERE aggregate_id = 'rejected' AND effect_type = 'ship'`)
	if s.restored { // the lost database may have retried it
		s.run("tickets", "resolve", rejected, "--not-happened", "--reason", "asked the carrier")
	}
	s.run("tickets", "retry", rejected)
	s.awaitStates("rejected", "completed")
	s.awaitStates("behind-rejected", "completed")

	s.payAndComeBack("buyer-pays")
	s.wantRows(`SELECT aggregate_id FROM runs_v WHERE ended_at IS NULL`, "buyer-leaves")
	s.close()
	s.endTimeoutsIn("buyer", -time.Minute)
	s.open(oldGateway)
	s.awaitStep("buyer-leaves", "order.ended", "done")
	return s.vendors.Steps.takeRequests()
}
