package relay

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"comanda/relay/internal/relaytest"
	"comanda/schema/schedule"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

// Three days without a network: nothing dies, nothing is charged, one ticket knocks now and then, and on its
// return everything goes out in order at the target's pace. The slow run has one hour, or 15 minutes on a server.
func TestThreeDaysOffline(t *testing.T) {
	testrun.Slow(t, "a long simulated time")
	for name, reply := range map[string]outbox.Reply{"not sent": notSent, "bytes out": timedOut} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				orders, minutes := testrun.Size(pgtest.Either(200, 100), 3000), testrun.Size(pgtest.Either(60, 15), 72*60)
				db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
				defer db.Jobs().Listening()() // as in a server; else the relay polls the file every second
				relaytest.Put(t, db, 1)
				runOnce(t, remoteRunner(t, db, relaytest.Remote(g))) // by which a lookup can be tested
				remote := relaytest.Remote(g)
				remote.Rate, remote.Concurrency, remote.CanLookup = 20, 4, true
				g.Set(always(reply))
				g.OnLookup = func(context.Context, string) outbox.Finding {
					return outbox.Finding{Lookup: outbox.CouldNotAsk, Detail: "no route", Unreachable: true}
				}
				r := remoteRunner(t, db, remote, func(o *Options) { o.Backoff = nil })
				ticks, err := schedule.Parse("@every 10m")
				if err != nil {
					t.Fatal(err)
				}
				ctx, stop := context.WithCancel(t.Context())
				var loop sync.WaitGroup
				loop.Go(func() { _ = NewLoop(r, ticks).Run(ctx) })
				relaytest.Put(t, db, orders) // all but the first are new
				time.Sleep(time.Duration(minutes) * time.Minute)
				sent, asked, _ := g.Seen()
				if c := relaytest.Counts(t, db); c.Dead+c.Review != 0 || c.Done != 1 || c.Pending+c.Processing != int64(orders-1) {
					t.Fatalf("after %d minutes: %+v", minutes, c)
				}
				if knocks := sent + asked; knocks < minutes*59/60 || knocks > minutes+45 {
					t.Errorf("%d tries in %d minutes, want about one a minute", knocks, minutes)
				}
				if got := target(t, db); got.OfflineSince == nil {
					t.Errorf("the file does not say that the target is offline: %+v", got)
				}
				g.Set(nil)
				g.Mu.Lock()
				knocked := slices.Clone(g.Sent)
				g.OnLookup = nil
				g.Mu.Unlock()
				g.Forget()
				back := time.Now()
				for relaytest.Counts(t, db).Done < int64(orders) && time.Since(back) < time.Hour {
					time.Sleep(time.Second)
				}
				took := time.Since(back)
				if c := relaytest.Counts(t, db); c.Done != int64(orders) {
					t.Fatalf("after the return: %+v", c)
				}
				if least := time.Duration(orders/20) * time.Second; took < least-2*time.Minute || took > least+3*time.Minute {
					t.Errorf("the return took %v, want about %v and a probe", took, least)
				}
				checkOrder(t, g, knocked)
				stop()
				loop.Wait()
			})
		})
	}
}

// checkOrder: each key was sent once, by id but for what workers side by side and the tickets that knocked
// may change.
func checkOrder(t *testing.T, g *relaytest.Gateway, knocked []string) {
	t.Helper()
	g.Mu.Lock()
	defer g.Mu.Unlock()
	seen := map[string]bool{}
	for _, key := range g.Sent {
		if seen[key] {
			t.Errorf("%s was sent twice", key)
		}
		seen[key] = true
	}
	var ids []int
	for _, key := range g.Sent[1:] { // the first is a probe
		var id int
		if _, err := fmt.Sscanf(key, "test:O-%d", &id); err != nil {
			t.Fatal(err)
		}
		if !slices.Contains(knocked, key) {
			ids = append(ids, id)
		}
	}
	if len(ids) < 20 {
		t.Errorf("only %d tickets have not knocked", len(ids))
	}
	for i := 0; i+10 < len(ids); i++ {
		if ids[i] > ids[i+10] {
			t.Fatalf("O-%d went out after O-%d", ids[i+10], ids[i])
		}
	}
	for key, n := range g.Did {
		if n != 1 {
			t.Errorf("%s happened %d times", key, n)
		}
	}
}

// A dead gateway never blocks the warehouse.
func TestTargetsAreApart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, dead, fine := relaytest.OpenRemote(t, "test", "other"), relaytest.NewGateway(), relaytest.NewGateway()
		dead.Set(func(ctx context.Context, _ outbox.Request) outbox.Reply { <-ctx.Done(); return timedOut })
		other := relaytest.Remote(fine)
		other.Name = "other"
		r := remoteRunner(t, db, relaytest.Remote(dead), func(o *Options) {
			o.Remotes = append(o.Remotes, other)
			o.Effects["other"] = relaytest.Carrier{Name: "other"}
		})
		relaytest.Put(t, db, 200)
		err := db.Update(t.Context(), func(tx *outbox.Tx) error {
			for i := range 100 {
				order := fmt.Sprintf("W-%d", i)
				if _, err := tx.InsertTickets(outbox.NewTicket{AggregateID: order, EffectType: "other", Payload: "{}", Key: "other:" + order}); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		ticks, _ := schedule.Parse("@every 10s")
		ctx, stop := context.WithCancel(t.Context())
		var loop sync.WaitGroup
		loop.Go(func() { _ = NewLoop(r, ticks).Run(ctx) })
		time.Sleep(15 * time.Second) // less than the dead one's time-out
		if sent, _, _ := fine.Seen(); sent != 100 {
			t.Errorf("%d of 100 went to the target that is fine", sent)
		}
		stop()
		loop.Wait()
	})
}

// Sends keep to the target's concurrency, and no claimed ticket waits for a worker.
func TestConcurrency(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
		remote := relaytest.Remote(g)
		remote.Concurrency = 3
		var mu sync.Mutex
		now, most := 0, 0
		g.Set(func(_ context.Context, l outbox.Request) outbox.Reply {
			mu.Lock()
			now++
			most = max(most, now)
			mu.Unlock()
			time.Sleep(time.Second)
			mu.Lock()
			now--
			mu.Unlock()
			return g.Perform(l)
		})
		relaytest.Put(t, db, 30)
		r := remoteRunner(t, db, remote)
		ticks, _ := schedule.Parse("@every 10s")
		ctx, stop := context.WithCancel(t.Context())
		var loop sync.WaitGroup
		loop.Go(func() { _ = NewLoop(r, ticks).Run(ctx) })
		for range 9 {
			time.Sleep(time.Second)
			if c := relaytest.Counts(t, db); c.Processing > 3 {
				t.Errorf("%d claimed for 3 workers", c.Processing)
			}
		}
		time.Sleep(10 * time.Second)
		if c := relaytest.Counts(t, db); c.Done != 30 || most != 3 {
			t.Errorf("%+v, at most %d at once", c, most)
		}
		stop()
		loop.Wait()
	})
}

// One ticket that the target can't bear does not hold the others.
func TestPoisonTicketDoesNotHoldTheTarget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
		relaytest.Put(t, db, 10)
		g.Set(func(_ context.Context, l outbox.Request) outbox.Reply {
			if l.Key == "test:O-1" {
				return outbox.Reply{Evidence: outbox.Unknown, Status: 500, Detail: "500", Unreachable: true}
			}
			return g.Perform(l)
		})
		r := remoteRunner(t, db, relaytest.Remote(g))
		relaytest.Write(t, db, func(tx *outbox.Tx) error { return tx.Offline("test", true) })
		ticks, _ := schedule.Parse("@every 10s")
		ctx, stop := context.WithCancel(t.Context())
		var loop sync.WaitGroup
		loop.Go(func() { _ = NewLoop(r, ticks).Run(ctx) })
		time.Sleep(3 * time.Minute)
		if c := relaytest.Counts(t, db); c.Done != 9 {
			t.Errorf("%+v", c)
		}
		stop()
		loop.Wait()
	})
}

// However long an outage lasts, its ticket keeps few attempts, so each probe costs the same. No unknown send is dropped.
func TestOutageKeepsFewAttempts(t *testing.T) {
	testrun.Slow(t, "thousands of attempts")
	for name, c := range map[string]struct {
		reply outbox.Reply
		sends func(sent int) int
	}{"not sent": {notSent, func(int) int { return 20 }}, "bytes out": {timedOut, func(sent int) int { return sent }}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
				remote := relaytest.Remote(g)
				remote.CanLookup, remote.KeyTTL = true, time.Hour
				g.Set(always(c.reply))
				g.OnLookup = func(context.Context, string) outbox.Finding {
					return outbox.Finding{Lookup: outbox.CouldNotAsk, Detail: "no route", Unreachable: true}
				}
				_, stop := startLoop(t, remoteRunner(t, db, remote, func(o *Options) { o.Backoff = nil }))
				relaytest.Put(t, db, 1)
				time.Sleep(2 * time.Hour)
				stop()
				sent, asked, _ := g.Seen()
				if rows, want := len(attempts(t, db, 1)), c.sends(sent)+min(asked, 20); rows != want || sent <= 21 || sent+asked < 120 {
					t.Errorf("%d attempts are kept of %d sends and %d lookups, want %d", rows, sent, asked, want)
				}
			})
		})
	}
}
