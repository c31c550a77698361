package relay

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"comanda/relay/internal/relaytest"
	"comanda/schema/book"
	"comanda/store/lab/testrun"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
)

func TestListIsReadBeforeEverySend(t *testing.T) {
	atTill(t, "two equal parts meet no question", func(s *till) {
		s.part("P", "a")
		s.part("P", "b")
		s.passes(2, time.Minute)
		s.want(2, "done", "", 2)
		s.asks()
		if s.g.reads != 2 {
			s.Errorf("%d reads", s.g.reads)
		}
	})
	atTill(t, "a refund by hand parks ours, under any name of the payment", func(s *till) {
		s.part("P", "a")
		relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
			return shop.In(tx).Book("P", "shop", book.Report{Payments: []string{"pi_1", "ch_1"}})
		})
		s.g.byHand = []book.Report{listedRefund("re_9", "ch_1")}
		s.passes(2, time.Minute)
		s.want(1, "review", "re_9", 0)
		s.asks(book.AskInstead)
	})
	atTill(t, "a refund that was noted without its id holds no later one", func(s *till) {
		relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
			_, err := shop.In(tx).DoMoney(shop.MoneyAction{OrderID: "P", ID: "1", Do: book.ActNote, Amount: "300", Way: book.ByGateway, Who: "ana"})
			return err
		})
		s.part("P", "a")
		s.g.byHand = []book.Report{listedRefund("re_9", "pi_1")}
		s.passes(1, time.Minute)
		s.want(1, "done", "", 1)
		s.asks()
	})
	atTill(t, "a row of another payment does not count, and names nothing", func(s *till) {
		s.part("P", "a")
		s.g.byHand = []book.Report{listedRefund("re_9", "pi_2", "ch_2")}
		s.passes(1, time.Minute)
		s.want(1, "done", "", 1)
		s.asks()
		if s.value(`SELECT count(*) FROM names`) != "0" {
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
		relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
			_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "X", EffectType: outbox.TicketIssueRefund, Payload: shop.RefundPayload("9.00", "MXN"), Key: "x"})
			return err
		})
		s.g.problem = &shop.Listing{Outage: &notSent}
		s.passes(1, time.Minute)
		s.want(1, "done", "", 1)
	})
}

func TestListInAnOutage(t *testing.T) {
	testrun.Slow(t, "a long simulated time")
	for name, outage := range map[string]outbox.Reply{"no answer": notSent, "429": {Evidence: outbox.NotYet, Status: 429, Detail: "429"}} {
		atTill(t, name, func(s *till) {
			s.part("P", "a")
			s.g.problem = &shop.Listing{Outage: &outage}
			s.passes(30, time.Hour)
			s.want(1, "pending", "waits for the list", 0)
			if failures := relaytest.Ticket(s.T, s.db, 1).Failures; failures != 0 || s.offline() != outage.Unreachable {
				s.Errorf("%d failures, offline %t", failures, s.offline())
			}
			s.g.problem, s.g.byHand = nil, []book.Report{listedRefund("re_9", "pi_1")}
			s.passes(1, time.Minute)
			s.want(1, "review", "re_9", 0)
			if s.offline() {
				s.Error("the target has answered, and is still offline")
			}
		})
	}
	atTill(t, "a target that lists and takes nothing goes offline", func(s *till) {
		s.part("P", "a")
		s.g.Set(always(notSent))
		s.passes(6, 2*time.Minute)
		if !s.offline() {
			s.Error("it is not offline")
		}
	})
}

var garbage = &shop.Listing{Status: 200, Unusable: "it was answered 200 OK, and not a JSON object"}

func (s *till) retry(id int64, confirmed bool) {
	relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
		_, err := shop.Operator(tx).Act(id, operator.TicketAction{Do: outbox.ActRetry, SendAgain: confirmed, Who: "ana"})
		return err
	})
}

// problems checks the causes of the standing problems.
func (s *till) problems(want ...shop.ReadCause) {
	s.Helper()
	var got []shop.ReadCause
	relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
		all, err := shop.In(tx).ReadTroubles()
		got = nil
		for _, t := range all {
			got = append(got, t.Cause)
		}
		return err
	})
	if !slices.Equal(got, want) {
		s.Errorf("the problems are %v, want %v", got, want)
	}
}

func TestGarbledListIsNoRead(t *testing.T) {
	atTill(t, "it holds its ticket without a charge, until the list can be read", func(s *till) {
		s.part("P", "a")
		s.g.problem = garbage
		s.passes(8, 6*time.Minute)
		s.want(1, "pending", "can't be understood", 0)
		if failures := relaytest.Ticket(s.T, s.db, 1).Failures; failures != 0 || s.offline() {
			s.Errorf("%d failures, offline %t", failures, s.offline())
		}
		s.g.problem, s.g.byHand = nil, []book.Report{listedRefund("re_9", "pi_1")}
		s.passes(1, 0)
		s.want(1, "review", "re_9", 0)
	})
	atTill(t, "after an hour a person is asked, across a restart, and obeyed", func(s *till) {
		s.part("P", "a")
		s.g.problem = garbage
		s.passes(1, 59*time.Minute)
		s.retry(1, true) // nobody has asked yet
		s.passes(1, 6*time.Minute)
		s.want(1, "pending", "can't be understood", 0)
		s.runner = nil
		s.passes(1, 0)
		s.want(1, "review", "without looking", 0)
		s.retry(1, true)
		s.passes(1, 0)
		s.want(1, "done", "", 1)
		s.part("P", "b")
		s.passes(1, 0)
		s.want(2, "pending", "can't be understood", 1)
	})
	atTill(t, "a slow one is followed by a long pause", func(s *till) {
		s.part("P", "a")
		s.g.problem, s.g.readTakes = garbage, 2*time.Second
		s.passes(5, 10*time.Second)
		s.wantListed(1)
	})
	atTill(t, "a No to another question does not waive the list", func(s *till) {
		s.part("P", "a")
		s.g.problem = garbage
		s.passes(2, time.Hour)
		relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error { return shop.In(tx).Book("", "stripe", listedRefund("re_9", "pi_1")) })
		relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
			_, err := shop.In(tx).DoMoney(shop.MoneyAction{OrderID: "P", ID: "1", Do: book.ActNo, Who: "ana"})
			return err
		})
		s.passes(1, 0)
		s.want(1, "review", "without looking", 0)
	})
	atTill(t, "the confirmation holds if the list is away by then", func(s *till) {
		s.part("P", "a")
		s.g.problem = garbage
		s.passes(2, time.Hour)
		s.retry(1, true)
		s.g.problem = &shop.Listing{Outage: &notSent}
		s.passes(1, 0)
		s.want(1, "done", "", 1)
	})
	atTill(t, "a lost answer is not repeated", func(s *till) {
		s.part("P", "a")
		s.losesAnswers()
		s.passes(1, 2*time.Minute)
		s.g.problem = garbage
		s.passes(2, time.Hour)
		s.want(1, "review", "may have gone out", 1)
	})
}

func TestNoWithoutAQuestionAnswersOneReport(t *testing.T) {
	atTill(t, "two refunds by hand", func(s *till) {
		s.part("P", "a")
		s.g.byHand = []book.Report{listedRefund("re_8", "pi_1"), listedRefund("re_9", "pi_1")}
		s.passes(1, 0)
		for i, status := range []string{"review", "done"} {
			relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
				_, err := shop.In(tx).DoMoney(shop.MoneyAction{OrderID: "P", ID: status, Do: book.ActNo, Who: "ana"})
				return err
			})
			s.passes(1, 0)
			s.want(1, status, "", i)
		}
	})
}

func TestRefusedListIsALastingProblem(t *testing.T) {
	atTill(t, "no list", func(s *till) {
		s.part("P", "a")
		s.g.problem = &shop.Listing{Status: 404, Unusable: "it was refused", Refused: shop.ReadNoList}
		s.passes(1, time.Minute)
		s.want(1, "done", "", 1)
		s.problems(shop.ReadNoList)
		s.part("P", "b")
		s.g.problem, s.runner = garbage, nil
		s.passes(1, 10*time.Minute)
		s.problems(shop.ReadNoList)
		s.g.problem = &shop.Listing{Status: 200}
		s.passes(1, 0)
		s.want(2, "done", "", 2)
		s.problems()
	})
}

func TestDeniedListHoldsRefunds(t *testing.T) {
	for _, status := range []int{401, 403} {
		denied := &shop.Listing{Status: status, Unusable: "it was refused", Refused: shop.ReadDenied}
		atTill(t, fmt.Sprint(status, " holds them until the key may read"), func(s *till) {
			s.sell("Q", "pi_2")
			s.part("P", "a")
			s.part("Q", "a")
			s.g.problem = denied
			s.passes(30, time.Hour)
			s.want(1, "pending", "waits for the list", 0)
			s.want(2, "pending", "", 0)
			s.problems(shop.ReadDenied)
			if paused := s.value(`SELECT coalesce(paused, '') FROM targets WHERE name = 'refund'`); paused != "answer" {
				s.Errorf("the target is paused by %q", paused)
			}
			s.g.problem, s.g.byHand = nil, []book.Report{listedRefund("re_9", "pi_1")}
			s.passes(4, time.Hour)
			s.want(1, "review", "re_9", 1)
			s.want(2, "done", "", 1)
			s.g.problem = &shop.Listing{Status: 200}
			s.part("Q", "b")
			s.passes(1, 0)
			s.problems()
		})
		atTill(t, fmt.Sprint(status, " holds the repeat of a lost answer"), func(s *till) {
			s.part("P", "a")
			s.g.Set(always(timedOut))
			s.passes(1, 2*time.Minute)
			s.g.Set(nil)
			s.g.problem = denied
			s.passes(3, 10*time.Minute)
			s.want(1, "pending", "waits for the list", 1)
		})
	}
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
		s.g.Set(nil)
		s.part("Q", "a")
		s.passes(2, 0)
		s.want(3, "done", "", 2)
		relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
			statement, err := shop.In(tx).Statement("P")
			if err == nil {
				_, err = shop.In(tx).DoMoney(shop.MoneyAction{OrderID: "P", ID: "1", Do: book.ActYes, Question: statement.Questions[0].ID, Who: "ana"})
			}
			return err
		})
		time.Sleep(time.Minute)
		s.passes(1, time.Minute)
		s.want(1, "done", "", 3)
		s.want(2, "done", "", 3)
		s.asks()
	})
	for end, status := range map[book.Progress]string{book.Done: "done", book.Failed: "review"} {
		atTill(t, "ours is pending when a person names it, and is then "+string(end), func(s *till) {
			s.g.keyless, s.remote.KeyTTL = true, 0
			row := listedRefund("re_1", "pi_1")
			row.Movements[0].State, row.Movements[0].Keyless = book.Pending, true
			s.part("P", "a")
			s.g.Set(always(timedOut))
			s.passes(1, 0)
			s.g.byHand = []book.Report{row}
			s.passes(3, 2*time.Minute)
			s.asks(book.AskOurs)
			relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
				_, err := shop.In(tx).DoMoney(shop.MoneyAction{OrderID: "P", ID: "1", Do: book.ActYes, Who: "ana"})
				return err
			})
			s.passes(2, time.Minute)
			s.want(1, "pending", "accepted there", 1)
			s.asks()
			row.Movements[0].State = end
			relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error { return shop.In(tx).Book("P", outbox.LedgerRefund, row) })
			s.want(1, status, "", 1)
			s.asks()
		})
	}
	atTill(t, "an id from before the send is not proposed, and the next refund waits", func(s *till) {
		s.g.keyless, s.remote.KeyTTL = true, 0
		s.part("P", "a")
		s.passes(1, time.Minute)
		s.part("P", "b")
		s.g.Set(always(timedOut))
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
		s.g.Set(func(_ context.Context, l outbox.Request) outbox.Reply {
			time.Sleep(5 * time.Second)
			return s.g.Perform(l)
		})
		s.passes(2, time.Minute)
		s.want(1, "done", "", 2)
		s.want(2, "done", "", 2)
		if s.g.At[1].Sub(s.g.At[0]) < 5*time.Second {
			s.Errorf("sent at %v", s.g.At)
		}
	})
}
