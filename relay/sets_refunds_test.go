package relay

import (
	"fmt"
	"testing"
	"time"

	"comanda/relay/internal/relaytest"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// The gateway's webhooks come before the answers that name their refunds, and those answers are recorded as one set.
func TestEachRefundOfASetHearsItsNews(t *testing.T) {
	atTill(t, "two of three have failed", func(s *till) {
		s.part("P", "a")
		s.part("P", "b")
		s.sell("Q", "pi_2")
		s.part("Q", "a")
		for _, id := range []int64{1, 3} {
			failure := shop.News{Receipt: "rf_" + relaytest.Ticket(s.T, s.db, id).Key, Outcome: outbox.Failed, Says: "failed"}
			relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
				_, err := shop.In(tx).Hear(failure)
				return err
			})
		}
		s.g.Set(after(time.Second, s.g.Gateway))
		s.remote.Concurrency = relaytest.SetWorkers
		s.passes(0, 0)
		time.AfterFunc(2*time.Second, hold(setsOf(s.runner).Results))
		s.passes(1, 0)
		s.want(1, outbox.StatusReview, "says failed", 3)
		s.want(2, outbox.StatusDone, "", 3)
		s.want(3, outbox.StatusReview, "says failed", 3)
	})
}

// All the answers are there before the first is recorded. As one set they would run under the write lock, statement by statement.
func TestManyRefundsAreRecordedOptimistically(t *testing.T) {
	pgtest.Long(t)
	const refunds = 80
	line := pgtest.Proxy(t, pgtest.URL(t))
	line.Delay(time.Millisecond) // a nearer server settles refunds under the lock
	s := &till{T: t, db: relaytest.OpenOnServer(t, line.URL()), g: &listingGateway{Gateway: relaytest.NewGateway(), can: true}}
	relaytest.MarkReal(t, s.db, outbox.LedgerRefund)
	s.remote = relaytest.Remote(s.g.Gateway)
	s.remote.Name, s.remote.Client, s.remote.Concurrency = outbox.LedgerRefund, s.g, 256
	for i := range refunds {
		order := fmt.Sprint("O", i)
		s.sell(order, "pi_"+order)
		s.part(order, "a")
	}
	s.passes(0, 0)
	release := hold(setsOf(s.runner).Results)
	before := s.db.OptimisticCounts().Locked
	passed := make(chan error, 1)
	go func() {
		_, err := s.runner.RunOnce(t.Context())
		passed <- err
	}()
	testrun.Await(t, "all requests", func() bool {
		sent, _, _ := s.g.Seen()
		return sent == refunds
	})
	release()
	if err := <-passed; err != nil {
		t.Fatal(err)
	}
	locked := s.db.OptimisticCounts().Locked - before
	if done := relaytest.Counts(t, s.db).Done; done != refunds || locked != 0 {
		t.Errorf("%d refunds are done, and %d transactions ran under the lock", done, locked)
	}
}

func TestListedIDWithNULIsBookedOnce(t *testing.T) {
	pgtest.FileOnly(t, "a text with NUL")
	atTill(t, "in two reads", func(s *till) {
		s.g.byHand = append(s.g.byHand, listedRefund("re_\x001", "pi_1"))
		for _, part := range []string{"a", "b"} {
			s.part("P", part)
			s.passes(1, time.Second)
		}
		if rows := s.value(`SELECT count(*) FROM movements WHERE gateway_id LIKE 're%'`); rows != "1" {
			s.Errorf("it has %s rows", rows)
		}
	})
}
