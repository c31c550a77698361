package relay

import (
	"context"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"comanda/relay/internal/relaytest"
	"comanda/store/operator"
	"comanda/store/outbox"
)

// The key's window: within half of it the same request goes again, after it nothing goes blindly.
func TestKeyExpires(t *testing.T) {
	for _, c := range []struct {
		name     string
		lookup   bool
		did      bool // the time-out came after the target had done it
		known    bool // another effect is known to be done there
		want     string
		wantDid  int
		attempts []string
	}{
		{"no lookup", false, true, true, "review", 1, []string{"send unknown"}},
		{"found", true, true, true, "done", 1, []string{"send unknown", "lookup found"}},
		{"absent, and the lookup is tested", true, false, true, "done", 1, []string{"send unknown", "lookup absent", "send done"}},
		{"absent, and nothing to test the lookup with", true, false, false, "review", 0, []string{"send unknown", "lookup unclear"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
				remote := relaytest.Remote(g)
				remote.CanLookup, remote.LookupGrace = c.lookup, time.Minute
				r := remoteRunner(t, db, remote)
				relaytest.Put(t, db, 2)
				if c.known {
					runOnce(t, r)
				} else {
					setTicket(t, db, `status = 'discarded', processed_at = 1`, 1)
				}
				g.Set(func(_ context.Context, l outbox.Request) outbox.Reply {
					if c.did {
						g.Perform(l)
					}
					return timedOut
				})
				runOnce(t, r)
				g.Set(nil)
				time.Sleep(12*time.Hour + time.Minute) // half of the time-to-live has passed since the row
				runOnce(t, r)
				if got := relaytest.Ticket(t, db, 2); got.Status != c.want {
					t.Errorf("%s, want %s: %s", got.Status, c.want, got.Detail)
				}
				if diff := cmp.Diff(c.attempts, attempts(t, db, 2)); diff != "" {
					t.Error(diff)
				}
				if _, _, did := g.Seen(); did["test:O-2"] != c.wantDid {
					t.Errorf("did %v", did)
				}
			})
		})
	}
}

// A lookup that answers 404 to everything finds nothing that is done either, and proves nothing.
func TestMistypedLookupIsFoundOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
		remote := relaytest.Remote(g)
		remote.CanLookup, remote.KeyTTL = true, 0
		g.OnLookup = func(context.Context, string) outbox.Finding {
			return outbox.Finding{Lookup: outbox.Absent, Status: 404}
		}
		r := remoteRunner(t, db, remote)
		relaytest.Put(t, db, 2)
		runOnce(t, r)
		g.Set(func(_ context.Context, l outbox.Request) outbox.Reply { g.Perform(l); return timedOut })
		runOnce(t, r)
		time.Sleep(time.Hour)
		runOnce(t, r)
		if got := relaytest.Ticket(t, db, 2); got.Status != "review" {
			t.Errorf("%+v", got)
		}
		if _, asked, did := g.Seen(); asked != 2 || did["test:O-2"] != 1 {
			t.Errorf("asked %d times, did %v", asked, did)
		}
	})
}

// "Not there" is believed only when the target has had its grace to know.
func TestLookupGrace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
		remote := relaytest.Remote(g)
		remote.CanLookup, remote.KeyTTL, remote.LookupGrace = true, 0, 10*time.Minute
		r := remoteRunner(t, db, remote)
		relaytest.Put(t, db, 2)
		runOnce(t, r)
		g.Set(always(timedOut))
		runOnce(t, r)
		g.Set(nil)
		time.Sleep(time.Minute + time.Second)
		runOnce(t, r)
		if sent, asked, _ := g.Seen(); sent != 2 || asked != 1 {
			t.Fatalf("within the grace: %d sends, %d lookups", sent, asked)
		}
		time.Sleep(10 * time.Minute)
		runOnce(t, r)
		if got := relaytest.Ticket(t, db, 2); got.Status != "done" {
			t.Errorf("after the grace: %+v", got)
		}
		if diff := cmp.Diff([]string{"send unknown", "lookup absent", "lookup absent", "send done"}, attempts(t, db, 2)); diff != "" {
			t.Error(diff)
		}
	})
}

// refusesLookups gives ticket 2 a send in doubt, and a lookup that is refused.
func (s *testShop) refusesLookups() {
	s.answers(vague)
	s.remote.CanLookup = true
	s.g.OnLookup = func(context.Context, string) outbox.Finding {
		return outbox.Finding{Lookup: outbox.CouldNotAsk, Status: 403, Detail: "403"}
	}
}

func TestFailedLookupsHaveTheLargerOfFiveAndTheRetryBudget(t *testing.T) {
	for budget, want := range map[int]int{2: 5, 9: 9} {
		inShop(t, strconv.Itoa(budget), func(s *testShop) {
			s.refusesLookups()
			s.remote.KeyTTL, s.remote.RetryBudget = 0, budget
			s.passes(12, time.Hour)
			s.want("review", "2")
			_, asked, _ := s.g.Seen()
			if asked != want {
				s.Errorf("%d lookups, want %d", asked, want)
			}
		})
	}
}

// The key is still good, so a new retry budget would have the send repeated.
func TestRetryAfterFailedLookupsOnlyLooksUp(t *testing.T) {
	for name, act := range map[string]operator.TicketAction{"plain": retry, "confirmed": sendAgain} {
		inShop(t, name, func(s *testShop) {
			s.refusesLookups()
			s.remote.RetryBudget = 1
			s.passes(8, 20*time.Minute)
			s.want("review", "2")
			s.act(act)
			s.passes(8, 20*time.Minute)
			s.want("review", "2")
			s.act(act)
			s.finds(outbox.Found)
			s.passes(1, 0)
			s.want("done", "2")
		})
	}
}

// The newest done ticket may have been refunded since, which says nothing against the lookup.
func TestControlThatHasChangedSinceStillProvesTheLookup(t *testing.T) {
	for receipt, want := range map[string]string{"pi_2": "done", "pi_9": "review"} {
		inShop(t, receipt, func(s *testShop) {
			s.remote.CanLookup, s.remote.KeyTTL = true, 0
			s.answers(outbox.Reply{Evidence: outbox.Happened, Status: 200, Receipt: "pi_2"})
			s.passes(1, time.Hour)
			s.g.OnLookup = func(_ context.Context, key string) outbox.Finding {
				if key == "test:O-2" {
					return outbox.Finding{Lookup: outbox.FoundFailed, Receipt: receipt}
				}
				return outbox.Finding{Lookup: outbox.Absent}
			}
			relaytest.Put(s.T, s.db, 3)
			s.g.Set(always(vague))
			s.passes(1, time.Hour)
			s.g.Set(nil)
			s.passes(1, 0)
			got := relaytest.Ticket(s.T, s.db, 5) // the two repeats of put have used up an id each
			if got.Status != want {
				s.Errorf("%s, want %s: %s", got.Status, want, got.Detail)
			}
		})
	}
}

// A shop's record of a refund exists before its bank has answered.
func TestAnUnclearLookupIsRepeatedThroughTheGrace(t *testing.T) {
	declined := outbox.Reply{Evidence: outbox.Unknown, Status: 500, Detail: "500: no funds"}
	for name, c := range map[string]struct {
		reply        outbox.Reply
		bankTakes    time.Duration
		status, says string
	}{
		"the bank answers":       {timedOut, 3 * time.Minute, "done", ""},
		"it takes too long":      {timedOut, time.Hour, "review", "not paid out"},
		"the send has an answer": {declined, 3 * time.Minute, "review", "no funds"},
	} {
		synctest.Test(t, func(t *testing.T) {
			db, g, began := relaytest.OpenRemote(t, "test"), relaytest.NewGateway(), time.Now()
			remote := relaytest.Remote(g)
			remote.CanLookup, remote.KeyTTL, remote.LookupGrace = true, 0, 10*time.Minute
			g.OnLookup = func(context.Context, string) outbox.Finding {
				if time.Since(began) < c.bankTakes {
					return outbox.Finding{Lookup: outbox.Unclear, Status: 200, Detail: "not paid out"}
				}
				return outbox.Finding{Lookup: outbox.Found, Status: 200, Receipt: "7"}
			}
			r := remoteRunner(t, db, remote)
			relaytest.Put(t, db, 1)
			g.Set(always(c.reply))
			for range 20 {
				runOnce(t, r)
				time.Sleep(time.Minute)
			}
			if sent, _, _ := g.Seen(); sent != 1 || relaytest.Ticket(t, db, 1).Status != c.status || !strings.Contains(relaytest.Ticket(t, db, 1).Detail, c.says) {
				t.Errorf("%s: %d sends, %+v", name, sent, relaytest.Ticket(t, db, 1))
			}
		})
	}
}

// The first undo of a shop has no finished ticket to test its lookup with.
func TestUnchangedObjectNeedsNoControl(t *testing.T) {
	inShop(t, "an open session", func(s *testShop) {
		s.remote.CanLookup, s.remote.KeyTTL = true, 0
		s.g.OnLookup = func(context.Context, string) outbox.Finding { // it would fail the control
			return outbox.Finding{Lookup: outbox.Absent, IsUnchanged: true}
		}
		s.answers(vague, outbox.Reply{Evidence: outbox.Happened, Status: 200})
		s.passes(2, time.Hour)
		s.want("done", "2 2")
	})
}
