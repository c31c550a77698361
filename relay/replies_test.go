package relay

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/relay/internal/relaytest"
	"comanda/relay/internal/rules"
	"comanda/store/lab/testrun"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

var (
	accepted     = outbox.Reply{Evidence: outbox.Accepted, Status: 202, Receipt: "re_2", Detail: "202"}
	broken       = outbox.Reply{Evidence: outbox.Unknown, Status: 500, Detail: "500", Unreachable: true}
	keptFailure  = outbox.Reply{Evidence: outbox.Unknown, Status: 500, Detail: "500", Replayed: true, Final: true}
	keptSuccess  = outbox.Reply{Evidence: outbox.Happened, Status: 200, Detail: "200", Replayed: true}
	forbidden    = outbox.Reply{Evidence: outbox.Denied, Status: 403, Detail: "403"}
	retry        = operator.TicketAction{Do: outbox.ActRetry}
	sendAgain    = operator.TicketAction{Do: outbox.ActRetry, SendAgain: true}
	didNotHappen = operator.TicketAction{Do: outbox.ActResolve}
)

func TestPendingIsNeverSentAgain(t *testing.T) {
	testrun.Slow(t, "a long simulated time")
	for end, want := range map[outbox.LookupResult]string{outbox.Found: "done", outbox.FoundFailed: "review", outbox.Unclear: "review", outbox.Absent: "pending", outbox.CouldNotAsk: "pending"} {
		inShop(t, string(end), func(s *testShop) {
			s.answers(accepted)
			s.finds(outbox.FoundPending)
			s.passes(10, time.Hour)
			s.act(retry)
			s.passes(1, time.Hour)
			s.want("pending", "2")
			s.finds(end)
			s.passes(7, time.Hour)
			s.want(want, "2")
		})
	}
	inShop(t, "without a lookup a person is asked in time", func(s *testShop) {
		s.answers(accepted)
		s.remote.PendingFor, s.remote.KeyTTL = 30*time.Hour, 1000*time.Hour
		s.passes(3, 10*time.Hour)
		s.want("pending", "2")
		s.passes(1, 0)
		s.want("review", "2")
		s.act(retry)
		s.passes(1, 0)
		s.want("review", "2")
	})
	inShop(t, "a lookup that is not let in is told", func(s *testShop) {
		s.answers(accepted)
		s.remote.CanLookup = true
		s.g.OnLookup = func(context.Context, string) outbox.Finding {
			return outbox.Finding{Lookup: outbox.CouldNotAsk, Status: 401}
		}
		s.remote.RetryBudget = 5
		s.passes(6, time.Minute)
		s.want("review", "2")
	})
	inShop(t, "its gateway is removed from the settings", func(s *testShop) {
		s.answers(accepted)
		s.passes(1, 24*time.Hour)
		s.remote.Address = "https://other.example"
		relaytest.Outside(s.T, s.db, `UPDATE targets SET url = 'https://other.example'; UPDATE outbox SET payload = 'poison'`)
		s.passes(1, 0)
		if got := relaytest.Ticket(s.T, s.db, 2); got.Status != "review" || !strings.Contains(got.Detail, "ask there whether it happened") {
			s.Errorf("%s: %s", got.Status, got.Detail)
		}
	})
	inShop(t, "learnt by a lookup", func(s *testShop) {
		s.answers(timedOut)
		s.finds(outbox.FoundPending)
		s.remote.KeyTTL = 0
		s.passes(2, time.Hour)
		s.finds(outbox.Absent)
		s.passes(2, time.Hour)
		s.want("pending", "2")
		s.act(operator.TicketAction{Do: outbox.ActResolve, Happened: true})
		s.want("done", "2")
	})
	inShop(t, "an unknown word, even if its ticket is put back", func(s *testShop) {
		s.answers(outbox.Reply{Evidence: outbox.Doubtful, Detail: "parked"})
		s.passes(1, time.Minute)
		setTicket(s.T, s.db, `status = 'pending'`, 2)
		s.passes(2, time.Minute)
		s.want("review", "2")
	})
}

func TestReplayOfAFirstSend(t *testing.T) {
	inShop(t, "is another shop's", func(s *testShop) {
		s.finds(outbox.Found)
		s.answers(notSent, keptSuccess)
		s.passes(4, time.Minute)
		s.want("review", "2 2")
		if s.db.View(s.Context(), func(tx *outbox.Tx) error { _, err := shop.Operator(tx).MayAct(2, sendAgain); return err }) == nil {
			s.Error("a confirmation is accepted that could only fetch the same answer")
		}
		s.act(didNotHappen)
		s.act(retry)
		s.passes(1, 0)
		s.want("done", "2 2 2'")
	})
	inShop(t, "after an unknown one it is ours", func(s *testShop) {
		s.answers(timedOut, keptSuccess)
		s.passes(2, time.Minute)
		s.want("done", "2 2")
	})
}

func TestNewKeyOnlyAfterAFinalAnswer(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	inShop(t, "a refusal and a person", func(s *testShop) {
		s.answers(rejected)
		s.passes(2, time.Minute)
		s.act(retry)
		s.passes(1, 0)
		s.want("done", "2 2'")
	})
	inShop(t, "a stored failure and a person", func(s *testShop) {
		s.answers(broken, keptFailure)
		s.passes(5, time.Minute)
		s.want("review", "2 2")
		s.act(didNotHappen)
		s.act(retry)
		s.passes(1, 0)
		s.want("done", "2 2 2'")
	})
	for found, sent := range map[outbox.LookupResult]string{outbox.Absent: "2 2 2'", outbox.Found: "2 2"} {
		inShop(t, "a stored failure that is "+string(found), func(s *testShop) {
			s.answers(broken, keptFailure)
			s.finds(found)
			s.passes(5, time.Minute)
			s.want("done", sent)
		})
	}
	for _, open := range []outbox.Reply{timedOut, vague, broken} {
		inShop(t, open.Detail, func(s *testShop) {
			s.answers(open)
			s.finds(outbox.Absent)
			s.passes(2, 13*time.Hour)
			s.remote.CanLookup = false
			s.passes(1, 0)
			s.act(didNotHappen)
			s.act(retry)
			s.passes(1, 0)
			s.want("pending", "2 2 2")
		})
	}
	inShop(t, "a lookup finds the failure of the old key", func(s *testShop) {
		s.answers(outbox.Reply{Evidence: outbox.Failed, Receipt: "re_1", Final: true})
		s.remote.CanLookup, s.remote.KeyTTL = true, 0
		s.g.OnLookup = func(context.Context, string) outbox.Finding {
			return outbox.Finding{Lookup: outbox.FoundFailed, Receipt: "re_1"}
		}
		s.passes(1, 0)
		s.g.Set(always(timedOut))
		for range 2 {
			s.act(sendAgain)
			s.passes(2, time.Minute)
		}
		s.want("review", "2 2' 2'")
	})
	inShop(t, "nor the same key for ever", func(s *testShop) {
		s.answers(broken)
		s.finds(outbox.Absent)
		s.remote.KeyTTL = 0
		const restarts = 12
		s.passes(restarts+3, time.Minute)
		s.want("review", "2"+strings.Repeat(" 2", restarts))
	})
	inShop(t, "not for ever", func(s *testShop) {
		s.finds(outbox.Absent)
		s.g.Set(func(_ context.Context, l outbox.Request) outbox.Reply {
			if slices.Index(s.g.Sent, l.Key) < len(s.g.Sent)-1 {
				return keptFailure
			}
			return broken
		})
		s.passes(20, time.Minute)
		if got := relaytest.Ticket(s.T, s.db, 2); got.Status != "review" || len(s.g.Sent) != 2*(rules.KeyBudget+1) {
			s.Errorf("%s after %v", got.Status, s.g.Sent)
		}
	})
}

func TestProbesPreferTicketsNeverSent(t *testing.T) {
	testrun.Slow(t, "a long simulated time")
	inShop(t, "each key keeps its 500", func(s *testShop) {
		relaytest.Put(s.T, s.db, 9)
		s.g.Set(func(_ context.Context, l outbox.Request) outbox.Reply {
			if l.Key < "test:O-9" {
				return broken
			}
			return s.g.Perform(l)
		})
		s.passes(5, 0)
		time.Sleep(time.Hour)
		s.passes(3, time.Minute)
		s.want("pending", "2 3 4 5 6 9 2 3")
	})
	inShop(t, "a long outage puts few in doubt", func(s *testShop) {
		relaytest.Put(s.T, s.db, 100)
		s.g.Set(always(timedOut))
		s.passes(100, time.Minute)
		if n := len(slices.Compact(slices.Sorted(slices.Values(s.g.Sent)))); n < 12 || n > 45 {
			s.Errorf("100 probes were made by %d tickets", n)
		}
	})
}

func TestReceiverSwitchedOff(t *testing.T) {
	inShop(t, "its tickets wait and take turns", func(s *testShop) {
		relaytest.Put(s.T, s.db, 3)
		s.g.Set(always(noPlace))
		s.passes(4, 5*time.Minute)
		s.want("pending", "2 3 2 3")
		s.g.Set(nil)
		s.passes(2, 0)
		s.want("done", "2 3 2 3 2 3")
	})
}

func TestRefusalOfOneTicket(t *testing.T) {
	for _, refusal := range []outbox.Reply{forbidden, noPlace} {
		inShop(t, refusal.Detail, func(s *testShop) {
			relaytest.Put(s.T, s.db, 4)
			s.answers(refusal)
			s.passes(5, 5*time.Second)
			s.want("review", "2 4 2 3")
		})
	}
}

func TestPowerCutDuringASend(t *testing.T) {
	for name, c := range map[string]struct {
		before, after bool
		off           time.Duration
		status, sent  string
	}{
		"synchronised before and after":     {true, true, 11 * time.Hour, "done", "2 2"},
		"and off for half the key's life":   {true, true, 12 * time.Hour, "review", "2"},
		"only after, and off for a minute":  {false, true, time.Minute, "done", "2 2"},
		"only after, and off for some time": {false, true, 10 * time.Minute, "review", "2"},
		"never":                             {false, false, time.Minute, "review", "2"},
		"not yet again":                     {true, false, time.Minute, "pending", "2"},
	} {
		inShop(t, name, func(s *testShop) {
			s.answers(timedOut, keptSuccess)
			s.synchronised = c.before
			s.passes(1, c.off)
			s.boot, s.bootedAt, s.synchronised = "second", time.Now(), c.after
			s.passes(2, 30*time.Minute)
			s.want(c.status, c.sent)
			if c.status == "pending" {
				s.passes(1, 0)
				s.want("review", "2")
			}
		})
	}
}

func TestLongHoldIsToldAndEnded(t *testing.T) {
	for _, each := range []time.Duration{5 * time.Minute, 20 * time.Hour} {
		inShop(t, each.String(), func(s *testShop) {
			s.answers(outbox.Reply{Evidence: outbox.NotYet, Status: 429, RetryAfter: each})
			s.passes(3, 5*time.Minute)
			s.passes(1, 0)
			relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
				if told, err := views.In(tx).Conditions(); len(told) != 1 || told[0].Cause != "target test held" {
					s.Errorf("told %v, %v", told, err)
				}
				return tx.ResumeTarget("test", "ana")
			})
			s.g.Set(nil)
			s.g.Forget()
			s.passes(1, 0)
			s.want("done", "2")
		})
	}
}

// Every pass is made by another process.
func TestOutageUsesUpNoBudget(t *testing.T) {
	inShop(t, "lookups", func(s *testShop) {
		s.answers(timedOut)
		s.finds(outbox.CouldNotAsk)
		s.remote.KeyTTL = 0
		for range 12 {
			s.passes(1, time.Minute)
		}
		if got := relaytest.Ticket(s.T, s.db, 2); got.Lookups != 0 || target(s.T, s.db).OfflineSince == nil {
			s.Errorf("%d lookups were charged, at %+v", got.Lookups, target(s.T, s.db))
		}
		s.finds(outbox.Found)
		s.passes(1, 0)
		s.want("done", "2")
	})
	inShop(t, "sends, until another ticket gets through", func(s *testShop) {
		s.answers(timedOut)
		for range 8 {
			s.passes(1, time.Minute)
		}
		relaytest.Put(s.T, s.db, 3)
		s.passes(2, time.Minute)
		if got := relaytest.Ticket(s.T, s.db, 2); got.Failures != 2 {
			s.Errorf("%d of the sends %v were charged, want the first and the last", got.Failures, s.g.Sent)
		}
	})
}

func TestPausedProcessIsNoOutage(t *testing.T) {
	inShop(t, "six sends wake up late", func(s *testShop) {
		s.g.Set(func(context.Context, outbox.Request) outbox.Reply {
			time.Sleep(2 * s.remote.Timeout)
			return timedOut
		})
		s.passes(6, time.Minute)
		if got := relaytest.Ticket(s.T, s.db, 2); got.Failures != 0 || target(s.T, s.db).OfflineSince != nil {
			s.Errorf("%d failures, at %+v", got.Failures, target(s.T, s.db))
		}
	})
}
