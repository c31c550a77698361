package relay

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	"comanda/schema/book"
	"comanda/store"
	"comanda/store/testrun"
)

func TestListIsReadBeforeEverySend(t *testing.T) {
	atTill(t, "two equal parts meet no question", func(s *till) {
		s.part("P", "a")
		s.part("P", "b")
		s.passes(2, time.Minute)
		s.want(2, "done", "", 2)
		if s.asks(); s.g.reads != 2 {
			s.Errorf("%d reads", s.g.reads)
		}
	})
	atTill(t, "a refund by hand parks ours, under any name of the payment", func(s *till) {
		s.part("P", "a")
		write(s.T, s.db, func(tx *store.Tx) error { return tx.Book("P", "shop", book.Report{Payments: []string{"pi_1", "ch_1"}}) })
		s.g.byHand = []book.Report{listedRefund("re_9", "ch_1")}
		s.passes(2, time.Minute)
		s.want(1, "review", "re_9", 0)
		s.asks(book.AskInstead)
	})
	atTill(t, "a row of another payment does not count, and names nothing", func(s *till) {
		s.part("P", "a")
		s.g.byHand = []book.Report{listedRefund("re_9", "pi_2", "ch_2")}
		s.passes(1, time.Minute)
		s.want(1, "done", "", 1)
		if s.asks(); s.value(`SELECT count(*) FROM names`) != "0" {
			s.Error("the payment got another name")
		}
	})
	atTill(t, "our own row spares the repeat", func(s *till) {
		s.part("P", "a")
		s.losesAnswers()
		s.passes(2, 2*time.Minute)
		s.want(1, "done", "", 1)
	})
	atTill(t, "our own row settles where keys and lookups can't", func(s *till) {
		s.remote.KeyTTL = 0
		s.part("P", "a")
		s.losesAnswers()
		s.passes(2, 2*time.Minute)
		s.want(1, "done", "", 1)
	})
	atTill(t, "both were made", func(s *till) {
		s.part("P", "a")
		s.losesAnswers()
		s.passes(1, 2*time.Minute)
		s.g.byHand = []book.Report{listedRefund("re_9", "pi_1")}
		s.passes(1, time.Minute)
		s.want(1, "done", "", 1)
		s.asks(book.AskTwice)
	})
	atTill(t, "a ticket without an order goes unread", func(s *till) {
		write(s.T, s.db, func(tx *store.Tx) error {
			_, err := tx.InsertTickets(store.NewTicket{OrderID: "X", EffectType: store.TicketIssueRefund, Payload: store.RefundPayload("9.00", "MXN"), Key: "x"})
			return err
		})
		s.g.trouble = &store.Listing{Outage: &notSent}
		s.passes(1, time.Minute)
		s.want(1, "done", "", 1)
	})
}

func TestListInAnOutage(t *testing.T) {
	testrun.Slow(t, "a long simulated time")
	for name, outage := range map[string]store.Reply{"no answer": notSent, "429": {Evidence: store.NotYet, Status: 429, Detail: "429"}} {
		atTill(t, name, func(s *till) {
			s.part("P", "a")
			s.g.trouble = &store.Listing{Outage: &outage}
			s.passes(30, time.Hour)
			s.want(1, "pending", "waits for the list", 0)
			if failures := ticket(s.T, s.db, 1).Failures; failures != 0 || s.offline() != outage.Unreachable {
				s.Errorf("%d failures, offline %t", failures, s.offline())
			}
			s.g.trouble, s.g.byHand = nil, []book.Report{listedRefund("re_9", "pi_1")}
			s.passes(1, time.Minute)
			if s.want(1, "review", "re_9", 0); s.offline() {
				s.Error("the target has answered, and is still offline")
			}
		})
	}
	atTill(t, "a target that lists and takes nothing goes offline", func(s *till) {
		s.part("P", "a")
		s.g.set(always(notSent))
		if s.passes(6, 2*time.Minute); !s.offline() {
			s.Error("it is not offline")
		}
	})
}

func TestUnusableListIsWarnedOfOnce(t *testing.T) {
	atTill(t, "403", func(s *till) {
		var log strings.Builder
		s.change = append(s.change, func(o *Options) { o.Log = slog.New(slog.NewTextHandler(&log, nil)) })
		s.part("P", "a")
		s.part("P", "b")
		s.g.trouble = &store.Listing{Status: 403, Unusable: "it was answered 403"}
		s.passes(2, time.Minute)
		if s.want(2, "done", "", 2); strings.Count(log.String(), "it was answered 403") != 1 {
			s.Error(&log)
		}
	})
}

func TestKeylessGateway(t *testing.T) {
	atTill(t, "a lost answer", func(s *till) {
		s.g.keyless, s.remote.KeyTTL = true, 0
		s.sell("Q", "pi_2")
		s.part("P", "a")
		s.part("P", "b")
		s.losesAnswers()
		s.passes(6, 2*time.Minute)
		s.want(1, "review", "", 1)
		s.want(2, "review", "waits until it is known", 1)
		s.asks(book.AskOurs)
		s.g.set(nil)
		s.part("Q", "a")
		s.passes(2, 0)
		s.want(3, "done", "", 2)
		write(s.T, s.db, func(tx *store.Tx) error {
			statement, err := tx.Statement("P")
			if err == nil {
				_, err = tx.DoMoney(store.MoneyAct{OrderID: "P", ID: "1", Do: book.ActYes, Question: statement.Questions[0].ID, Who: "ana"})
			}
			return err
		})
		time.Sleep(time.Minute)
		s.passes(1, time.Minute)
		s.want(1, "done", "", 3)
		s.want(2, "done", "", 3)
		s.asks()
	})
	atTill(t, "an id from before the send is not proposed, and the next refund waits", func(s *till) {
		s.g.keyless, s.remote.KeyTTL = true, 0
		s.part("P", "a")
		s.passes(1, time.Minute)
		s.part("P", "b")
		s.g.set(always(timedOut))
		s.passes(3, 2*time.Minute)
		s.want(2, "review", "", 2)
		s.asks()
		s.part("P", "c")
		s.passes(2, time.Minute)
		s.want(3, "pending", "how ticket 2 has ended", 2)
	})
	atTill(t, "workers send one at a time", func(s *till) {
		s.g.keyless, s.remote.Concurrency = true, 4
		s.part("P", "a")
		s.part("P", "b")
		s.g.set(func(_ context.Context, l store.Letter) store.Reply {
			time.Sleep(5 * time.Second)
			return s.g.perform(l)
		})
		s.passes(2, time.Minute)
		s.want(1, "done", "", 2)
		if s.want(2, "done", "", 2); s.g.at[1].Sub(s.g.at[0]) < 5*time.Second {
			s.Errorf("sent at %v", s.g.at)
		}
	})
}
