package relay

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"comanda/relay/internal/relaytest"
	"comanda/schema/schedule"
	"comanda/store/outbox"
)

// A lane claims and sends no more tickets at once than the target's concurrency, and begins none once the target is
// offline.
func TestLaneKeepsToItsConcurrency(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
		remote := relaytest.Remote(g)
		remote.Concurrency = 4
		var now, most, down atomic.Int64
		g.Set(func(_ context.Context, l outbox.Request) outbox.Reply {
			most.Store(max(most.Load(), now.Add(1)))
			defer now.Add(-1)
			time.Sleep(10 * time.Millisecond)
			if down.Load() > 0 {
				down.Add(1)
				return notSent
			}
			return g.Perform(l)
		})
		relaytest.Put(t, db, 200)
		r := remoteRunner(t, db, remote, func(o *Options) { o.RetryBase = time.Hour })
		ticks, _ := schedule.Parse("@every 10s")
		ctx, stop := context.WithCancel(t.Context())
		var loop sync.WaitGroup
		loop.Go(func() { _ = NewLoop(r, ticks).Run(ctx) })
		claimed := int64(0)
		for range 100 {
			time.Sleep(time.Millisecond)
			claimed = max(claimed, relaytest.Counts(t, db).Processing)
		}
		if most.Load() != 4 || claimed != 4 {
			t.Errorf("at most %d at once and %d claimed", most.Load(), claimed)
		}
		down.Store(1)
		time.Sleep(time.Second)
		// A success that is recorded late restarts the count of failures, and the other workers may have begun.
		if c := relaytest.Counts(t, db); c.Processing != 0 || c.Done == 200 || down.Load() > 1+2*5+3 {
			t.Errorf("%+v, %d sent to a target that was out of reach", c, down.Load()-1)
		}
		stop()
		loop.Wait()
	})
}

// The runner is stopped while its lane, which is stopping too, waits for overdue requests. Both end with the last request.
func TestRunnerAndLaneStopTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g, answer := relaytest.OpenRemote(t, "test"), relaytest.NewGateway(), make(chan struct{})
		remote := relaytest.Remote(g)
		remote.Concurrency = 4
		g.Set(func(_ context.Context, l outbox.Request) outbox.Reply { <-answer; return g.Perform(l) })
		relaytest.Put(t, db, 4)
		r := remoteRunner(t, db, remote)
		ticks, _ := schedule.Parse("@every 10s")
		ctx, stop := context.WithCancel(t.Context())
		ended := NewLoop(r, ticks).Start(ctx, time.Minute)
		time.Sleep(time.Second)
		stop()
		synctest.Wait()
		if r.Stop(time.Second) {
			t.Error("the runner has stopped with requests under way")
		}
		close(answer)
		if !ended() || !r.Stop(time.Second) {
			t.Error("the loop or the runner does not stop after the last request")
		}
	})
}
