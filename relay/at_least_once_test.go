package relay

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/relay/internal/relaytest"
	"comanda/store/lab/testrun"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// service is an application's own service behind an effect whose `send` can be changed. It answers with its replies in
// turn, and with a success after the last.
type service struct {
	*relaytest.Gateway
	body     string
	replies  []outbox.Reply
	requests []string // as "key body"; a prime marks a new key
	attempts []int
}

func (s *service) Request(_ context.Context, o outbox.Outgoing) (outbox.Request, error) {
	return outbox.Request{Key: s.Key(o), Body: []byte(s.body), Mapped: true}, nil
}

func (s *service) Send(_ context.Context, l outbox.Request) outbox.Reply {
	s.requests = append(s.requests, strings.TrimPrefix(l.Key, "test:O-")+" "+string(l.Body))
	s.attempts = append(s.attempts, l.Attempt)
	if len(s.replies) == 0 {
		return outbox.Reply{Evidence: outbox.Happened, Status: 200}
	}
	reply := s.replies[0]
	s.replies = s.replies[1:]
	return reply
}

// application is a database whose ticket 2 waits to be sent to a service. The retry budget is 3.
type application struct {
	*testShop
	service *service
}

func inApplication(t *testing.T, name string, mode outbox.DeliveryMode, story func(a application)) {
	inShop(t, name, func(s *testShop) {
		a := application{testShop: s, service: &service{Gateway: s.g, body: "old"}}
		s.remote.Client = a.service
		s.remote.RetryBudget = 3
		a.deploy(mode, relaytest.GatewayAddress)
		story(a)
	})
}

// deploy is a start with new settings.
func (a application) deploy(mode outbox.DeliveryMode, address string) {
	a.Helper()
	a.remote.Delivery = mode
	a.remote.Address = address
	relaytest.Write(a.T, a.db, func(tx *outbox.Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{{Name: "test", URL: address, Credential: "token", EffectPolicy: outbox.EffectPolicy{Delivery: mode}}}, "test")
		return err
	})
}

// respond has the service give these replies, one in each pass.
func (a application) respond(replies ...outbox.Reply) {
	a.Helper()
	a.service.replies = replies
	a.passes(len(replies), 2*time.Minute)
}

func (a application) expect(status string, requests ...string) {
	a.Helper()
	got := relaytest.Ticket(a.T, a.db, 2)
	if got.Status != status || !slices.Equal(a.service.requests, requests) {
		a.Fatalf("%s after %q, want %s after %q: %s", got.Status, a.service.requests, status, requests, got.Detail)
	}
}

func (a application) expectDoubt(want bool) {
	a.Helper()
	relaytest.Write(a.T, a.db, func(tx *outbox.Tx) error {
		inDoubt, err := tx.HasUnknown(2)
		if inDoubt != want {
			a.Errorf("a send is in doubt: %t, want %t", inDoubt, want)
		}
		return err
	})
}

func (a application) expectOffers(want ...string) {
	a.Helper()
	relaytest.Write(a.T, a.db, func(tx *outbox.Tx) error {
		offers, err := shop.Operator(tx).TicketOffers(2)
		if !slices.Equal(offers, want) {
			a.Errorf("a person is offered %q, want %q", offers, want)
		}
		return err
	})
}

var (
	plainRetry     = operator.TicketAction{Do: outbox.ActRetry}
	confirmedRetry = operator.TicketAction{Do: outbox.ActRetry, SendAgain: true}
	sayNotHappened = operator.TicketAction{Do: outbox.ActResolve, Reason: "its log shows a crash"}
)

const otherAddress = "https://other.example/mail"

func TestAtLeastOnceRepeatsWhatIsInDoubt(t *testing.T) {
	inApplication(t, "after a long outage", outbox.AtLeastOnce, func(a application) {
		a.respond(timedOut)
		time.Sleep(90 * 24 * time.Hour)
		a.passes(1, time.Minute)
		a.expect("done", "2 old", "2 old")
	})
	inApplication(t, "after a reboot without a clock", outbox.AtLeastOnce, func(a application) {
		a.respond(timedOut)
		a.boot = "second"
		a.passes(1, time.Minute)
		a.expect("done", "2 old", "2 old")
	})
	inApplication(t, "at a new address, with the first body", outbox.AtLeastOnce, func(a application) {
		a.respond(timedOut)
		a.service.body = "new"
		a.deploy(outbox.AtLeastOnce, otherAddress)
		a.passes(1, time.Minute)
		a.expect("done", "2 old", "2 old")
	})
	inApplication(t, "after a response that would need a person", outbox.AtLeastOnce, func(a application) {
		a.respond(outbox.Reply{Evidence: outbox.Doubtful, Status: 302, Detail: "302", Final: true})
		a.passes(1, time.Minute)
		a.expect("done", "2 old", "2 old")
	})
}

func TestAtLeastOnceSendsAfterARestore(t *testing.T) {
	testrun.Slow(t, "restores a backup")
	inApplication(t, "a ticket that this copy has never sent", outbox.AtLeastOnce, func(a application) {
		a.restore()
		a.expectDoubt(true)
		a.passes(1, time.Minute)
		a.expect("done", "2 old")
	})
	inApplication(t, "a ticket that waits for a person gets no question", outbox.AtLeastOnce, func(a application) {
		a.respond(rejected)
		before := relaytest.Ticket(a.T, a.db, 2).Reason()
		a.restore()
		if after := relaytest.Ticket(a.T, a.db, 2).Reason(); after != before {
			a.Errorf("its reason is now %+v", after)
		}
		a.act(plainRetry)
		a.passes(1, time.Minute)
		a.expect("done", "2 old", "2 old")
	})
}

func TestAtLeastOnceTakesAnySuccess(t *testing.T) {
	for name, reply := range map[string]outbox.Reply{
		"accepted":                     {Evidence: outbox.Accepted, Status: 202},
		"stored before our first send": {Evidence: outbox.Happened, Status: 200, Replayed: true},
	} {
		inApplication(t, name, outbox.AtLeastOnce, func(a application) {
			a.respond(reply)
			a.expect("done", "2 old")
		})
	}
}

func TestAtLeastOnceKeepsKeyAndDoubtThroughAPersonsActs(t *testing.T) {
	inApplication(t, "the retry budget is spent", outbox.AtLeastOnce, func(a application) {
		a.respond(vague, vague, vague)
		a.expect("review", "2 old", "2 old", "2 old")
		if cause := relaytest.Ticket(a.T, a.db, 2).Cause; cause.Code != outbox.CauseRetriesSpent {
			a.Errorf("its cause is %v", cause)
		}
		a.expectOffers(outbox.ActRetry, outbox.ActDiscard)

		a.service.body = "new"
		a.act(plainRetry)
		a.expectDoubt(true)
		a.respond(vague)
		a.service.body = "newer" // no person has asked for this one
		a.passes(1, time.Minute)
		a.expect("done", "2 old", "2 old", "2 old", "2 new", "2 new")
		if want := []int{1, 2, 3, 1, 2}; !slices.Equal(a.service.attempts, want) {
			a.Errorf("the attempts had the numbers %v, want %v", a.service.attempts, want)
		}
	})
	inApplication(t, "a refusal after a send in doubt", outbox.AtLeastOnce, func(a application) {
		a.respond(timedOut, rejected)
		a.expect("dead", "2 old", "2 old")
		a.expectOffers(outbox.ActRetry, outbox.ActDiscard)
		a.act(confirmedRetry)
		a.expectDoubt(true)
		a.passes(1, time.Minute)
		a.expect("done", "2 old", "2 old", "2 old")
	})
	inApplication(t, "a refusal of the first send", outbox.AtLeastOnce, func(a application) {
		a.respond(rejected)
		a.service.body = "new"
		a.act(plainRetry)
		a.passes(1, time.Minute)
		a.expect("done", "2 old", "2 new")
	})
}

func TestDeliveryModeChangesWhileATicketIsInDoubt(t *testing.T) {
	inApplication(t, "to at-least-once", outbox.ExactlyOnce, func(a application) {
		a.respond(timedOut)
		time.Sleep(48 * time.Hour)
		a.deploy(outbox.AtLeastOnce, relaytest.GatewayAddress)
		a.passes(1, time.Minute)
		a.expect("done", "2 old", "2 old")
	})
	inApplication(t, "to exactly-once, which can't rely on the key of that send", outbox.AtLeastOnce, func(a application) {
		a.respond(timedOut)
		a.deploy(outbox.ExactlyOnce, relaytest.GatewayAddress)
		a.passes(1, time.Minute)
		a.expect("review", "2 old")
	})
	inApplication(t, "to exactly-once, while a process of the old settings still runs", outbox.AtLeastOnce, func(a application) {
		a.respond(timedOut)
		a.deploy(outbox.ExactlyOnce, relaytest.GatewayAddress)
		a.remote.Delivery = outbox.AtLeastOnce
		a.passes(1, time.Minute)
		a.expect("review", "2 old")
	})
	inApplication(t, "to at-least-once, while a process that trusts no key still runs", outbox.ExactlyOnce, func(a application) {
		a.remote.KeyTTL = 0
		a.deploy(outbox.AtLeastOnce, relaytest.GatewayAddress)
		a.remote.Delivery = outbox.ExactlyOnce
		a.respond(timedOut)
		a.passes(1, time.Minute)
		a.expect("review", "2 old")
	})
	inApplication(t, "back to exactly-once between a retry and its send", outbox.ExactlyOnce, func(a application) {
		a.respond(timedOut)
		a.deploy(outbox.AtLeastOnce, relaytest.GatewayAddress)
		a.act(plainRetry)
		a.service.body = "new"
		a.deploy(outbox.ExactlyOnce, relaytest.GatewayAddress)
		a.passes(1, time.Minute)
		a.expect("done", "2 old", "2 old")
	})
}

func TestRetryAfterItDidNotHappenUsesTodaysBody(t *testing.T) {
	giveUp := func(a application) {
		a.respond(vague, vague, vague)
		a.passes(1, time.Minute)
		a.expect("review", "2 old", "2 old", "2 old")
		a.service.requests = nil
	}
	inApplication(t, "a changed body gets a new key", outbox.ExactlyOnce, func(a application) {
		giveUp(a)
		a.act(sayNotHappened)
		a.act(plainRetry)
		a.service.body = "new"
		a.respond(vague)
		a.service.body = "newer"
		a.passes(1, time.Minute)
		a.expect("done", "2' new", "2' new")
	})
	inApplication(t, "the same body keeps its key", outbox.ExactlyOnce, func(a application) {
		giveUp(a)
		a.act(sayNotHappened)
		a.act(plainRetry)
		a.passes(1, time.Minute)
		a.expect("done", "2 old")
	})
	inApplication(t, "a confirmation says nothing of the earlier sends, so key and body stay", outbox.ExactlyOnce, func(a application) {
		giveUp(a)
		a.service.body = "new"
		a.act(confirmedRetry)
		a.passes(1, time.Minute)
		a.expect("done", "2 old")
	})
}

func TestLaterAndServiceDownUseNoRetryBudget(t *testing.T) {
	for _, mode := range []outbox.DeliveryMode{outbox.ExactlyOnce, outbox.AtLeastOnce} {
		inApplication(t, "later "+string(mode), mode, func(a application) {
			a.deploy(mode, outbox.InCode)
			a.respond(vague)
			a.service.replies = slices.Repeat([]outbox.Reply{{Evidence: outbox.NotYet, Later: time.Hour}}, 6)
			a.passes(12, 31*time.Minute) // every second pass comes too early
			a.expect("pending", slices.Repeat([]string{"2 old"}, 7)...)
			if state := target(a.T, a.db).State(time.Now().UnixMilli()); state != outbox.TargetUp {
				a.Errorf("the target is %s", state)
			}
			a.passes(1, time.Minute)
			if want := []int{1, 2, 2, 2, 2, 2, 2, 2}; !slices.Equal(a.service.attempts, want) {
				a.Errorf("the attempts had the numbers %v, want %v", a.service.attempts, want)
			}
		})
		inApplication(t, "down "+string(mode), mode, func(a application) {
			a.deploy(mode, outbox.InCode)
			a.respond(slices.Repeat([]outbox.Reply{{Evidence: outbox.Unknown, Unreachable: true, ServiceDown: true}}, 30)...)
			if state := target(a.T, a.db).State(time.Now().UnixMilli()); state != outbox.TargetOffline {
				a.Errorf("the target is %s", state)
			}
			a.expectDoubt(true)
			if rows := len(attempts(a.T, a.db, 2)); rows != 20 {
				a.Errorf("the outage has left %d attempts, want the ten at either end", rows)
			}
			a.passes(1, time.Minute)
			a.expect("done", slices.Repeat([]string{"2 old"}, 31)...)
			if last := slices.Max(a.service.attempts); last != 1 {
				a.Errorf("an attempt had the number %d", last)
			}
		})
	}
}

// A function that kills its process leaves a send without an end, and no failure.
func TestCallsThatNeverEndUseRetryBudget(t *testing.T) {
	for _, mode := range []outbox.DeliveryMode{outbox.ExactlyOnce, outbox.AtLeastOnce} {
		inApplication(t, "function "+string(mode), mode, func(a application) {
			a.deploy(mode, outbox.InCode)
			for range 3 {
				a.respond(outbox.Reply{Evidence: outbox.Unknown, Unreachable: true, ServiceDown: true}) // which is no failure
				relaytest.Outside(a.T, a.db, `UPDATE attempts SET ended_at = NULL, outcome = NULL WHERE ticket_id = 2`)
			}
			a.passes(1, time.Minute)
			a.expect("review", "2 old", "2 old", "2 old")
			a.act(confirmedRetry)
			a.passes(1, time.Minute)
			if want := []int{1, 2, 3, 1}; !slices.Equal(a.service.attempts, want) {
				a.Errorf("the attempts had the numbers %v, want %v", a.service.attempts, want)
			}
		})
	}
}
