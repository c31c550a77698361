package receipt

import (
	"regexp"
	"testing"

	"comanda/store/operator"
	"comanda/store/outbox"
)

var sendAgain = operator.TicketAction{Do: outbox.ActRetry, SendAgain: true}

// refundAnswered is a shop whose refund of ORD-1, ticket 1, was sent once.
func refundAnswered(t *testing.T, outcome outbox.Evidence) *testShop {
	s := newShopAtNoon(t)
	s.real()
	s.refund("ORD-1")
	s.send("refund", outcome, "rf_1")
	return s
}

func (s *testShop) wantReceipt(code, pattern string) {
	s.t.Helper()
	if r := Of(s.story("ORD-1")); r.Verdict.Code != code || !regexp.MustCompile("(?s)"+pattern).MatchString(r.Text) {
		s.t.Errorf("%s, want %s and %s:\n%s", r.Verdict.Code, code, pattern, r.Text)
	}
}

func TestPendingIsNotRefunded(t *testing.T) {
	s := refundAnswered(t, outbox.Accepted)
	s.wantReceipt(AtTarget, "open: .*verdict: not finished: 1 pending at the target")
	s.byOperator(1, operator.TicketAction{Do: outbox.ActRetry}) // a pending refund is only looked up, and never sent again
	s.send("refund", outbox.Happened, "rf_1")
	s.by(`UPDATE attempts SET kind = 'lookup', outcome = 'found' WHERE id = 2`)
	s.wantReceipt(RefundedConfirmed, "")
}

func TestUnclearAnswerMayHaveHappened(t *testing.T) {
	s := refundAnswered(t, outbox.Doubtful)
	s.byOperator(1, sendAgain)
	s.send("refund", outbox.Happened, "rf_2")
	s.wantReceipt(RefundedSentAgain, "")
}

func TestFailedRefundIsNoEvidenceAndNoDouble(t *testing.T) {
	for _, outcome := range []outbox.Evidence{outbox.Happened, outbox.Accepted} {
		s := refundAnswered(t, outcome)
		s.byOperator(1, operator.TicketAction{Do: outbox.ActFail, Reason: "card closed"})
		s.wantReceipt(NeedsPerson, `outcome="failed later"`)
		s.byOperator(1, sendAgain)
		s.keySuffix = "-b"
		s.send("refund", outbox.Happened, "rf_2")
		s.wantReceipt(RefundedConfirmed, `send 1 ticket=1 key="refund:ORD-1" .*send 3 ticket=1 key="refund:ORD-1-b" .*\(receipt "rf_2"\)`)
		s.by(`DELETE FROM attempts WHERE id = 3`)
		s.wantReceipt(Contradiction, "no attempt shows it")
	}
}

// A send that an operator closed while it ran still counts when its success comes.
func TestLateSuccessIsStillADouble(t *testing.T) {
	s := refundAnswered(t, "")
	s.byOperator(1, sendAgain)
	s.send("refund", outbox.Happened, "rf_2")
	s.do(func(tx *outbox.Tx) error {
		return tx.EndAttempt(outbox.Ended{ID: 1, Outcome: "done", Receipt: "rf_1"})
	})
	s.wantReceipt(Doubled, "2 receipts")
}
