package relay

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"

	"comanda/relay/internal/job"
	"comanda/relay/internal/relaytest"
	"comanda/relay/internal/sets"
	"comanda/schema/book"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/shop"
)

func setsOf(r *Runner) job.Sets { return r.lanes.All[0].Target.Sets }

// hold keeps a step busy with a set of its own until release is called, so that the jobs which reach the step form the next set.
func hold(step *sets.Batcher[*job.Job]) (release func()) {
	isServed, released := make(chan struct{}), make(chan struct{})
	go func() {
		_ = step.Join(&job.Job{}, 0, sets.Unforeseen, func([]*job.Job) error {
			close(isServed)
			<-released
			return nil
		})
	}()
	<-isServed
	return func() { close(released) }
}

// passAsOneSet makes a pass whose jobs all take a step as one set, and calls meanwhile just before that step. It needs a
// synctest bubble.
func passAsOneSet(t *testing.T, r *Runner, step *sets.Batcher[*job.Job], meanwhile func()) {
	t.Helper()
	var pass sync.WaitGroup
	defer pass.Wait()
	release := hold(step)
	defer release()
	pass.Go(func() { runOnce(t, r) })
	synctest.Wait()
	if relaytest.Counts(t, r.opt.DB).Processing < 2 {
		t.Fatal("no set waits at the step")
	}
	meanwhile()
}

// wantSent checks the keys of all requests so far, in any order.
func wantSent(t *testing.T, g *relaytest.Gateway, keys ...string) {
	t.Helper()
	g.Mu.Lock()
	defer g.Mu.Unlock()
	got, want := slices.Sorted(slices.Values(g.Sent)), slices.Sorted(slices.Values(keys))
	if !slices.Equal(got, want) {
		t.Errorf("sent %q, want %q", got, want)
	}
}

// wantTicket checks a ticket's status and all its attempts.
func wantTicket(t *testing.T, db *store.DB, id int64, status string, tries ...string) {
	t.Helper()
	got, gotTries := relaytest.Ticket(t, db, id).Status, attempts(t, db, id)
	if got != status || !slices.Equal(gotTries, tries) {
		t.Errorf("ticket %d is %s after %q, want %s after %q", id, got, gotTries, status, tries)
	}
}

// The stock line of a cancelled order stands between those of two other orders.
func TestRefusedTicketOfASet(t *testing.T) {
	for name, withClaim := range map[string]bool{"begun with its claim": true, "begun by its workers": false} {
		atTill(t, name, func(s *till) {
			s.remote.Name, s.remote.Concurrency, s.remote.PlainRequests = outbox.LedgerInventory, relaytest.SetWorkers, withClaim
			s.sell("O", "pi_0")
			s.sell("Q", "pi_2")
			for _, order := range []string{"O", "P", "Q"} {
				relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
					_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: order, EffectType: outbox.TicketInventorySync,
						Payload: `{"sku":"A","quantity":1}`, Key: "inventory:" + order + ":A"})
					return err
				})
			}
			cancel := func() {
				relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error { return shop.In(tx).Book("P", "shop", book.Report{Ends: book.Cancelled}) })
			}
			s.passes(0, 0) // only makes the runner
			if withClaim {
				whileClaimed(s.T, s.runner, cancel) // or the cancellation would end the line by itself
				s.want(2, outbox.StatusPending, "", 0)
				runOnce(s.T, s.runner)
			} else {
				passAsOneSet(s.T, s.runner, setsOf(s.runner).Begins, cancel)
			}

			wantSent(s.T, s.g.Gateway, "inventory:O:A", "inventory:Q:A")
			wantTicket(s.T, s.db, 1, outbox.StatusDone, "send done")
			wantTicket(s.T, s.db, 3, outbox.StatusDone, "send done")
			s.want(2, outbox.StatusDead, "cancelled", 2)
		})
	}
}

// whileClaimed claims the tickets of a runner's lane, calls meanwhile, and releases them.
func whileClaimed(t *testing.T, r *Runner, meanwhile func()) {
	t.Helper()
	want := r.claimer.NewRequest(relaytest.SetWorkers)
	want.Scope = r.lanes.All[0].Target.Scope()
	claim, err := r.opt.DB.Claim(t.Context(), want)
	if err != nil {
		t.Fatal(err)
	}
	meanwhile()
	relaytest.Write(t, r.opt.DB, func(tx *outbox.Tx) error {
		var ids []int64
		for _, claimed := range claim.Tickets {
			ids = append(ids, claimed.ID)
		}
		_, err := tx.Release(claim.Token, ids)
		return err
	})
}

// Another relay takes one ticket over between the claim and the set's attempts.
func TestLostTicketOfASet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
		relaytest.Put(t, db, 3)
		remote := relaytest.Remote(g)
		remote.Concurrency, remote.PlainRequests = relaytest.SetWorkers, false
		r := remoteRunner(t, db, remote)
		passAsOneSet(t, r, setsOf(r).Begins, func() { setTicket(t, db, `claim_token = 'another'`, 2) })

		wantSent(t, g, "test:O-1", "test:O-3")
		wantTicket(t, db, 1, outbox.StatusDone, "send done")
		wantTicket(t, db, 2, outbox.StatusProcessing)
		wantTicket(t, db, 3, outbox.StatusDone, "send done")
	})
}

// A success needs no token, so only its status keeps a ticket that has ended during its send from becoming done.
func TestEndedTicketOfASet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
		relaytest.Put(t, db, 3)
		remote := relaytest.Remote(g)
		remote.Concurrency = relaytest.SetWorkers
		r := remoteRunner(t, db, remote)
		passAsOneSet(t, r, setsOf(r).Results, func() {
			setTicket(t, db, `status = 'dead', processed_at = 1, claim_token = NULL, lease_holder = NULL, lease_ms = NULL`, 2)
		})

		wantSent(t, g, "test:O-1", "test:O-2", "test:O-3")
		wantTicket(t, db, 1, outbox.StatusDone, "send done")
		wantTicket(t, db, 2, outbox.StatusDead, "send done")
		wantTicket(t, db, 3, outbox.StatusDone, "send done")
		if n := numberOf(t, db, `SELECT count(*) FROM ledger`); n != 3 {
			t.Errorf("the ledger has %d of the three effects", n)
		}
	})
}
