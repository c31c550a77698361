package lane

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"comanda/relay/config"
	"comanda/relay/internal/claims"
	"comanda/relay/internal/job"
	"comanda/relay/internal/relaytest"
	"comanda/relay/internal/shoprules"
	"comanda/relay/internal/steps"
	"comanda/schema/workflow"
	"comanda/store"
)

const listenEvery = 75 * time.Millisecond

// lanesOf wires lanes as a Runner does, for effects of the type "test". Their backoffs are a minute.
func lanesOf(t *testing.T, db *store.DB, remotes ...config.Remote) *Set {
	t.Helper()
	opt := relaytest.Settings(t, db)
	opt.Effects["test"] = relaytest.Checker(func(string) error { return nil })
	opt.Backoff = func(int64) time.Duration { return time.Minute }
	opt = opt.WithDefaults()
	claimer, shop := claims.New(&opt), shoprules.New(&opt, nil, false)
	var targets []*job.Target
	for _, remote := range remotes {
		targets = append(targets, job.NewTarget(claimer, remote, shop.At))
	}
	return NewSet(&opt, targets, steps.NewTrimmers(1<<20), &steps.RunLog{Opt: &opt})
}

func laneOf(t *testing.T, db *store.DB, remote config.Remote) *Lane {
	t.Helper()
	return lanesOf(t, db, remote).All[0]
}

// A lane skips polling while its claims are full, and polls right after the first that is not.
func TestLooksOnceClaimsAreNotFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
		relaytest.Put(t, db, 2)
		l := laneOf(t, db, relaytest.Remote(g))
		var polled time.Time
		for i, want := range []struct {
			claimed int
			looks   bool
		}{{1, false}, {1, false}, {0, true}} {
			for len(l.poke) > 0 {
				<-l.poke
			}
			var running sync.WaitGroup
			claimed, err := l.pass(&job.Scope{Ctx: t.Context(), Running: &running}, 10, &polled, &claims.Tallies{})
			if err != nil || claimed != want.claimed || polled.IsZero() != want.looks || (want.looks && len(l.poke) == 0) {
				t.Errorf("pass %d: %d claimed (%v), last looked %v, %d pokes", i, claimed, err, polled, len(l.poke))
			}
			running.Wait()
		}
	})
}

// A lane that is awake may have polled just before the commit, and no look covers it.
func TestCommitWhileALaneIsAwake(t *testing.T) {
	l := laneOf(t, relaytest.OpenRemote(t, "test"), relaytest.Remote(relaytest.NewGateway()))
	l.set.lookout.look(t.Context(), 0)
	if len(l.poke) == 0 {
		t.Error("the lane was not poked")
	}
}

func TestAnnouncedStepWakesOnlyItsLane(t *testing.T) {
	other := relaytest.Remote(relaytest.NewGateway())
	other.Name = "other"
	lanes := lanesOf(t, relaytest.OpenRemote(t, "test", "other"), relaytest.Remote(relaytest.NewGateway()), other)
	for _, l := range lanes.All {
		l.nap.Store(&nap{})
	}
	lanes.Announce(workflow.NewTicket{Effect: "test"})

	own := lanes.All[0]
	if len(own.poke) == 0 {
		t.Error("the step's lane was not woken")
	}
	if !own.nap.Load().due.Load() {
		t.Error("the step's lane will poll before it claims")
	}
	if len(lanes.All[1].poke) > 0 {
		t.Error("another lane was woken")
	}
}
