package relay

import (
	"context"
	"fmt"
	"testing"
	"time"

	"comanda/relay/internal/relaytest"
	"comanda/relay/recheck"
	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// checks makes the next n checks without their waits, or as many as the round has left. It returns their number.
func (s *till) checks(n int) (made int) {
	for ; made < n && s.value(`SELECT count(due_at) FROM rechecks`) == "1"; made++ {
		relaytest.Outside(s.T, s.db, fmt.Sprint(`UPDATE rechecks SET due_at = `, time.Now().UnixMilli()))
		s.passAfter(time.Second)
	}
	return made
}

// pendingAgain has a refund be done, and then pending for more checks than a round has. They span 22 days.
func (s *till) pendingAgain() string {
	s.Helper()
	s.remote.PendingFor = 46 * day
	id := s.refunded()
	s.listsAs(id, book.Pending)
	if made := s.checks(9); made != 9 {
		s.Fatalf("the round has ended after %d checks", made)
	}
	s.asks()
	return id
}

func TestPendingRefundIsFollowedUntilItEnds(t *testing.T) {
	atTill(t, "it takes too long, which is told once, and fails", func(s *till) {
		id := s.pendingAgain()
		s.checks(6)
		s.asks("unfinished")
		s.failsThere(id)
		s.checks(1)
		s.want(1, "review", "it has failed after all", 1)
	})
	atTill(t, "it is pending at the last check, is done again, and gets a whole round", func(s *till) {
		id := s.refunded()
		s.checks(6)
		s.listsAs(id, book.Pending)
		s.checks(1)
		s.listsAs(id, book.Done)
		if made := s.checks(20); made != 7 {
			s.Errorf("%d checks after its end, want 7", made)
		}
		s.asks()
	})
	atTill(t, "a list without it is not its end", func(s *till) {
		s.pendingAgain()
		s.g.problem = &shop.Listing{Status: 200}
		s.checks(6)
		s.asks("unfinished")
	})
	atTill(t, "by a lookup", func(s *till) {
		s.g.can = false
		s.remote.CanLookup = true
		s.remote.PendingFor = day
		s.refunded()
		s.g.OnLookup = func(context.Context, string) outbox.Finding {
			return outbox.Finding{Lookup: outbox.FoundPending}
		}
		s.checks(5)
		s.asks("unfinished")
	})
	atTill(t, "another payment's pending refund is not followed", func(s *till) {
		s.refunded()
		row := listedRefund("re_other", "pi_other")
		row.Movements[0].State = book.Pending
		s.g.problem = &shop.Listing{Status: 200, Rows: []book.Report{row}}
		if made := s.checks(9); made != 7 {
			s.Errorf("%d checks, want 7", made)
		}
	})
}

func TestCheckThatGivesUpTellsAPerson(t *testing.T) {
	atTill(t, "its budget is spent", func(s *till) {
		s.refunded()
		s.g.problem = &shop.Listing{Status: 200, Unusable: "HTML"}
		s.checks(recheck.Budget)
		s.asks()
		if made := s.checks(2); made != 1 || s.value(`SELECT coalesce(max(topic), '') FROM questions`) != "unchecked" {
			s.Errorf("the round has not ended with a question, after %d more checks", made)
		}
		relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error { return shop.In(tx).SeeNotices("P") })
		s.asks()
	})
	atTill(t, "the gateway of a pending refund can no longer be asked", func(s *till) {
		s.pendingAgain()
		s.remote.FailsWithin = 0
		s.runner = nil
		s.checks(1)
		s.asks("unchecked")
	})
}
