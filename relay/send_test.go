package relay

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"comanda/relay/internal/claims"
	"comanda/relay/internal/relaytest"
	"comanda/relay/upkeep"
	"comanda/schema/health"
	"comanda/schema/schedule"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
)

func TestRemoteSuccess(t *testing.T) {
	db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
	relaytest.Put(t, db, 3)
	r := remoteRunner(t, db, relaytest.Remote(g))
	for i := range 3 {
		if got, want := runOnce(t, r), (claims.Tally{Claimed: 1, Done: 1}); got != want {
			t.Fatalf("pass %d: %+v, want %+v", i, got, want)
		}
	}
	if diff := cmp.Diff([]string{"test:O-1", "test:O-2", "test:O-3"}, g.Sent); diff != "" {
		t.Errorf("oldest first (-want +got):\n%s", diff)
	}
	if effectsOf(t, db, "1=1") != 0 {
		t.Error("an effect of a real target was simulated")
	}
	got := relaytest.Ticket(t, db, 1)
	if got.Status != "done" || got.WireKey == nil || *got.WireKey != "test:O-1" {
		t.Errorf("ticket %+v", got)
	}
	if diff := cmp.Diff([]string{"send done"}, attempts(t, db, 1)); diff != "" {
		t.Error(diff)
	}
	a, err := db.Query(t.Context(), `SELECT how, effect_type FROM ledger WHERE effect_key = 'test:O-1'`)
	if err != nil || len(a.Rows) != 1 || a.Rows[0][0] != "remote" || a.Rows[0][1] != "test" {
		t.Errorf("ledger %v, %v", a.Rows, err)
	}
	if target(t, db).Proven != "https://gateway.example/…" {
		t.Errorf("the address was not noted as one that answers: %+v", target(t, db))
	}
}

// A ticket whose key an operator has put into the ledger is not sent.
func TestLedgerIsReadBeforeASend(t *testing.T) {
	db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
	relaytest.Put(t, db, 1)
	relaytest.Outside(t, db, `INSERT INTO ledger (effect_key, order_id, effect_type, status) VALUES ('test:O-1', 'O-1', 'test', 'done')`)
	if got, want := runOnce(t, remoteRunner(t, db, relaytest.Remote(g))), (claims.Tally{Claimed: 1, Done: 1}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
	if sent, _, _ := g.Seen(); sent != 0 {
		t.Errorf("%d sends of what is in the ledger", sent)
	}
}

// A file that once sent out for real is not simulated by a process without the address.
func TestRealTargetIsNotSimulated(t *testing.T) {
	db := relaytest.OpenRemote(t, "test")
	relaytest.Put(t, db, 2)
	r := newRunner(t, db, nil)
	if got := runOnce(t, r); got != (claims.Tally{}) {
		t.Errorf("a process without the address claimed %+v", got)
	}
	ticks, err := schedule.Parse("@every 1h")
	if err != nil {
		t.Fatal(err)
	}
	dog := &upkeep.Watchdog{DB: db, Loop: NewLoop(r, ticks)}
	if all := dog.Problems(); len(all) != 1 || all[0].Level != health.Warning || all[0].Cause() != "target test without address" {
		t.Errorf("the watchdog sees %q", all.Causes())
	}
	if n := effectsOf(t, db, "1=1"); n != 0 || relaytest.Counts(t, db).Pending != 2 {
		t.Errorf("%d simulated effects; %+v", n, relaytest.Counts(t, db))
	}
}

func TestRejectedIsDead(t *testing.T) {
	db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
	relaytest.Put(t, db, 1)
	g.Set(always(rejected))
	if got, want := runOnce(t, remoteRunner(t, db, relaytest.Remote(g))), (claims.Tally{Claimed: 1, Dead: 1}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
	if got := relaytest.Ticket(t, db, 1); got.Status != "dead" || got.Detail != rejected.Detail {
		t.Errorf("%+v", got)
	}
}

// "Already refunded" after a time-out is no rejection: the first try may have been the one.
func TestRejectedAfterAnUnknownTryIsUnknown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
		relaytest.Put(t, db, 1)
		r := remoteRunner(t, db, relaytest.Remote(g))
		g.Set(func(_ context.Context, l outbox.Request) outbox.Reply { g.Perform(l); return timedOut })
		runOnce(t, r)
		g.Set(always(rejected))
		time.Sleep(2 * time.Minute)
		runOnce(t, r)
		if got := relaytest.Ticket(t, db, 1); got.Status != "pending" {
			t.Fatalf("%+v", got)
		}
		g.Set(nil)
		time.Sleep(2 * time.Minute)
		runOnce(t, r)
		if diff := cmp.Diff([]string{"send unknown", "send unknown", "send done"}, attempts(t, db, 1)); diff != "" {
			t.Error(diff)
		}
		if _, _, did := g.Seen(); did["test:O-1"] != 1 || relaytest.Ticket(t, db, 1).Status != "done" {
			t.Errorf("did %v; %+v", did, relaytest.Ticket(t, db, 1))
		}
	})
}

func TestRetryBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
		r := remoteRunner(t, db, relaytest.Remote(g), func(o *Options) { o.RetryBudget = 3 })
		relaytest.Put(t, db, 1)
		g.Set(always(vague))
		for range 6 {
			runOnce(t, r)
			time.Sleep(2 * time.Minute)
		}
		if got := relaytest.Ticket(t, db, 1); got.Status != "review" || got.Failures != 4 {
			t.Errorf("%+v", got)
		}
		if sent, _, _ := g.Seen(); sent != 3 {
			t.Errorf("%d sends, want 3", sent)
		}
	})
}

// A target that does not let us in is paused: one request, not one for each ticket. Then one an hour.
func TestDeniedPausesTheTarget(t *testing.T) {
	testrun.Slow(t, "a long simulated time")
	synctest.Test(t, func(t *testing.T) {
		db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
		relaytest.Put(t, db, 500)
		r := remoteRunner(t, db, relaytest.Remote(g))
		g.Set(always(denied))
		for range 50 {
			runOnce(t, r)
		}
		if sent, _, _ := g.Seen(); sent != 1 {
			t.Fatalf("%d requests, want one", sent)
		}
		if got := target(t, db); got.State(0) != "paused" || relaytest.Counts(t, db).Pending != 500 {
			t.Fatalf("%+v, %+v", got, relaytest.Counts(t, db))
		}
		time.Sleep(time.Hour + time.Second)
		for range 50 {
			runOnce(t, r)
		}
		if sent, _, _ := g.Seen(); sent != 2 {
			t.Fatalf("%d requests after an hour, want one more", sent)
		}
		g.Set(nil)
		time.Sleep(time.Hour + time.Second)
		for range 50 {
			runOnce(t, r)
		}
		if got := target(t, db); got.Paused != nil || relaytest.Counts(t, db).Done != 50 {
			t.Errorf("%+v, %+v", got, relaytest.Counts(t, db))
		}
	})
}

func TestOperatorsPauseIsNotProbed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
		relaytest.Put(t, db, 2)
		r := remoteRunner(t, db, relaytest.Remote(g))
		act := func(fn func(*outbox.Tx) error) {
			if err := db.Update(t.Context(), fn); err != nil {
				t.Fatal(err)
			}
		}
		act(func(tx *outbox.Tx) error { return tx.PauseTarget("test", "test", "stocktaking") })
		time.Sleep(100 * time.Hour)
		runOnce(t, r)
		if sent, _, _ := g.Seen(); sent != 0 {
			t.Fatal("sent while paused by an operator")
		}
		act(func(tx *outbox.Tx) error { return tx.ResumeTarget("test", "test") })
		runOnce(t, r)
		if sent, _, _ := g.Seen(); sent != 1 {
			t.Error("not sent after it was resumed")
		}
	})
}

// "Not yet" holds the whole target and counts as no ticket's failure.
func TestNotYetHoldsTheTarget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
		relaytest.Put(t, db, 5)
		r := remoteRunner(t, db, relaytest.Remote(g))
		g.Set(always(outbox.Reply{Evidence: outbox.NotYet, Status: 429, RetryAfter: 20 * time.Hour}))
		for range 5 {
			runOnce(t, r)
		}
		time.Sleep(20*time.Hour - time.Second)
		runOnce(t, r)
		if sent, _, _ := g.Seen(); sent != 1 {
			t.Fatalf("%d sends while the target is held", sent)
		}
		g.Set(nil)
		time.Sleep(2 * time.Second)
		for range 5 {
			runOnce(t, r)
		}
		if c := relaytest.Counts(t, db); c.Done != 5 || relaytest.Ticket(t, db, 1).Failures != 0 {
			t.Errorf("%+v, %+v", c, relaytest.Ticket(t, db, 1))
		}
	})
}

// A worker that lost its lease: its success is written all the same, and no second effect follows.
func TestLateSuccessAfterALostLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
		relaytest.Put(t, db, 1)
		hang := make(chan struct{})
		g.Set(func(_ context.Context, l outbox.Request) outbox.Reply { <-hang; return g.Perform(l) })
		one := remoteRunner(t, db, relaytest.Remote(g))
		var under sync.WaitGroup
		under.Go(func() { runOnce(t, one) })
		synctest.Wait()
		two := remoteRunner(t, db, relaytest.Remote(g))
		runOnce(t, two) // sees the token for the first time
		time.Sleep(3 * time.Minute)
		g.Set(always(timedOut))
		if got, want := runOnce(t, two), (claims.Tally{Claimed: 1, Retried: 1}); got != want {
			t.Fatalf("the second one: %+v, want %+v", got, want)
		}
		close(hang)
		under.Wait()
		if got := relaytest.Ticket(t, db, 1); got.Status != "done" {
			t.Errorf("%+v", got)
		}
		time.Sleep(time.Hour)
		runOnce(t, two)
		sent, _, did := g.Seen()
		if sent != 2 || did["test:O-1"] != 1 {
			t.Errorf("%d sends, did %v", sent, did)
		}
		if diff := cmp.Diff([]string{"send done", "send unknown"}, attempts(t, db, 1)); diff != "" {
			t.Error(diff)
		}
	})
}

// An unreadable ticket is parked, and the others go out.
func TestRemotePoisonIsParked(t *testing.T) {
	db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
	relaytest.Put(t, db, 2)
	setTicket(t, db, `payload = 'poison'`, 1)
	r := remoteRunner(t, db, relaytest.Remote(g))
	if got, want := runOnce(t, r), (claims.Tally{Claimed: 1, Review: 1}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
	if got, want := runOnce(t, r), (claims.Tally{Claimed: 1, Done: 1}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
	g.Set(func(context.Context, outbox.Request) outbox.Reply { panic("a defect") })
	relaytest.Put(t, db, 3)
	if got, want := runOnce(t, r), (claims.Tally{Claimed: 1, Review: 1}); got != want {
		t.Errorf("a panic: %+v, want %+v", got, want)
	}
}

// Being stopped is not failing: the send is unknown, and nothing is charged for it.
func TestStopWhileSending(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
		relaytest.Put(t, db, 1)
		g.Set(func(ctx context.Context, _ outbox.Request) outbox.Reply { <-ctx.Done(); return timedOut })
		ctx, stop := context.WithCancel(t.Context())
		r := remoteRunner(t, db, relaytest.Remote(g))
		var under sync.WaitGroup
		under.Go(func() { _, _ = r.RunOnce(ctx) })
		synctest.Wait()
		stop()
		under.Wait()
		got := relaytest.Ticket(t, db, 1)
		if got.Status != "pending" || got.Failures != 0 || got.DueAt != 0 {
			t.Errorf("%+v", got)
		}
		if !slices.Equal(attempts(t, db, 1), []string{"send unknown"}) {
			t.Errorf("%v", attempts(t, db, 1))
		}
	})
}

// After a target is made local, a ticket with an unknown send is not simulated; one that was never sent is.
func TestMadeLocalAfterAnUnknownSend(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
		relaytest.Put(t, db, 2)
		r := remoteRunner(t, db, relaytest.Remote(g))
		g.Set(always(timedOut))
		runOnce(t, r)
		g.Set(always(notSent))
		runOnce(t, r)
		err := db.Update(t.Context(), func(tx *outbox.Tx) error { _, err := tx.TargetLocal("test", "me"); return err })
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Hour)
		if got, want := runOnce(t, newRunner(t, db, nil)), (claims.Tally{Claimed: 2, Done: 1, Review: 1}); got != want {
			t.Errorf("%+v, want %+v", got, want)
		}
		err = db.Update(t.Context(), func(tx *outbox.Tx) error {
			_, err := shop.Operator(tx).Act(1, operator.TicketAction{Do: outbox.ActRetry, SendAgain: true, Who: "me"})
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		runOnce(t, newRunner(t, db, nil)) // "send again" does not make a simulation of it
		if n := effectsOf(t, db, "effect_key = 'test:O-1'"); n != 0 || relaytest.Ticket(t, db, 1).Status != "review" {
			t.Errorf("%d simulated, %+v", n, relaytest.Ticket(t, db, 1))
		}
	})
}

// A pause that another process set holds at once, and its end is seen within a second.
func TestPauseFromAnotherProcess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		database, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
		other, err := storetest.Open(t, database.Path(), db.Options{Readers: 1})
		if err != nil {
			t.Fatal(err)
		}
		defer other.Close()
		act := func(fn func(*outbox.Tx) error) {
			t.Helper()
			if err := other.Update(t.Context(), fn); err != nil {
				t.Fatal(err)
			}
		}
		act(func(tx *outbox.Tx) error { return tx.PauseTarget("test", "me", "stocktaking") })
		ticks, err := schedule.Parse("@every 1h")
		if err != nil {
			t.Fatal(err)
		}
		ctx, stop := context.WithCancel(t.Context())
		var loop sync.WaitGroup
		r := remoteRunner(t, database, relaytest.Remote(g))
		loop.Go(func() { _ = NewLoop(r, ticks).Run(ctx) })
		relaytest.Put(t, database, 1)
		time.Sleep(time.Minute)
		if sent, _, _ := g.Seen(); sent != 0 {
			t.Error("sent while another process had paused the target")
		}
		act(func(tx *outbox.Tx) error { return tx.ResumeTarget("test", "me") })
		time.Sleep(time.Second + 10*time.Millisecond)
		if sent, _, _ := g.Seen(); sent != 1 {
			t.Errorf("%d sends a second after it was resumed", sent)
		}
		stop()
		loop.Wait()
	})
}

// A reply is recorded though another program locks the file for a minute.
func TestEvidenceOutlastsAHeldFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// A server waits for the lock in real time, while the bubble's clock stands still.
		db, err := storetest.Open(t, storetest.Path(t), db.Options{Boot: relaytest.FakeBoot, Synchronous: "OFF", BusyTimeout: pgtest.Either(0, time.Millisecond)})
		if err != nil {
			t.Fatal(err)
		}
		defer db.Close()
		relaytest.MarkReal(t, db, "test")
		relaytest.Put(t, db, 1)
		g, other := relaytest.NewGateway(), storetest.Client(t, db.Path())
		remote := relaytest.Remote(g)
		remote.KeyTTL = 0 // what is not written down would be left to a person
		var free sync.WaitGroup
		g.Set(func(_ context.Context, l outbox.Request) outbox.Reply {
			release := pgtest.HoldWriteLock(t, other)
			free.Go(func() {
				time.Sleep(time.Minute)
				release()
			})
			return g.Perform(l)
		})
		if got, want := runOnce(t, remoteRunner(t, db, remote)), (claims.Tally{Claimed: 1, Done: 1}); got != want {
			t.Errorf("%+v, want %+v", got, want)
		}
		free.Wait()
		if diff := cmp.Diff([]string{"send done"}, attempts(t, db, 1)); diff != "" {
			t.Error(diff)
		}
	})
}
