package relay

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"comanda/relay/internal/planner"
	"comanda/relay/internal/transition"
	"comanda/relay/recheck"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

// ErrPaused is returned by RunOnce while the relays of the file are paused.
var ErrPaused = errors.New("the relay is paused")

// Runner claims, carries out and settles tickets: local effects in one pass at a time, each real target in its lane.
type Runner struct {
	opt         Options
	watch       *outbox.Watch
	local       chan struct{}         // the lock of local passes
	waiters     atomic.Int32          // passes that wait for that lock
	lanes       []*lane               // one for each target with an address
	laneOf      map[string]*lane      // by target
	loop        atomic.Pointer[scope] // nil before a Loop runs
	lookout     lookout
	calls       calls
	targetOf    map[string]string        // the target of each effect type
	elsewhere   atomic.Pointer[[]string] // see Loop.Unaddressed
	rechecker   *recheck.Checker
	planner     *planner.Planner
	transitions *transition.Engine
	shop        atomic.Pointer[shopName]
	planMemory  int64 // bytes
	trimmers    trimmers
	periodic    periodicEntries
	runLabels   runLabels
	made        time.Time
	stopping    sync.Once
	closed      atomic.Bool // Stopped was called
	stopped     chan struct{}

	extraStopWait atomic.Int64 // by how much a request that can't be repeated has prolonged the stop
}

// NewRunner returns a Runner. It starts nothing.
func NewRunner(opt Options) *Runner {
	opt = opt.withDefaults()
	r := &Runner{opt: opt, watch: opt.DB.NewWatch(opt.Holder.ID), local: make(chan struct{}, 1), targetOf: opt.Effects.TargetOf(), made: time.Now()}
	r.lookout = lookout{r: r, bell: make(chan struct{}, 1)}
	r.laneOf = map[string]*lane{}
	for _, remote := range opt.Remotes {
		r.laneOf[remote.Name] = newLane(r, remote)
		r.lanes = append(r.lanes, r.laneOf[remote.Name])
	}
	r.rechecker = recheck.New(r.opt.DB, r.opt.Log, r.gateways()...)
	r.planMemory = planMemory()
	r.trimmers = newTrimmers(r.planMemory)
	r.transitions = transition.New(transition.Options{DB: opt.DB, Holder: opt.Holder, Log: opt.Log, Crash: opt.Crash}, transitionsRelay{r})
	r.planner = newPlanner(r)
	r.periodic = newPeriodicEntries(opt.Periodic)
	return r
}

// RunOnce claims at most one batch, local effects first, carries it out and settles it before it returns. When ctx ends
// it begins no further ticket and releases the rest. If no ticket is due, it makes one check of refunds that is.
//
// Before that it adds the periodic tickets that are due, and starts and plans runs. It plans again after its sends.
func (r *Runner) RunOnce(ctx context.Context) (Tally, error) {
	_, _ = r.syncAppDB(ctx)                    // its reader reports an error, and steps and timers wait
	defer func() { _, _ = r.syncAppDB(ctx) }() // a function may have added rows
	r.releaseParked(ctx)
	_, periodicErr := r.addPeriodic(ctx)
	sum := &tallies{}
	local, err := r.runLocal(ctx, oneBatch)
	if err != nil {
		return local, err
	}
	sum.add(local)
	planErr := r.drainPlanner(ctx, sum)
	var under sync.WaitGroup
	limit := r.opt.Batch - local.Claimed
	for _, l := range r.lanes {
		n, passErr := l.pass(&scope{ctx: ctx, running: &under}, limit, new(time.Time), sum)
		limit -= n
		if passErr != nil {
			err = passErr
		}
	}
	under.Wait()
	err = cmp.Or(err, periodicErr, planErr, r.drainPlanner(ctx, sum))
	if err != nil {
		return sum.total(), err
	}
	if sum.total().Claimed == 0 {
		_, err = r.rechecker.Pass(ctx, false)
	}
	return sum.total(), err
}

// noteUnaddressed records for the watchdog those of the targets that have no lane in this process.
func (r *Runner) noteUnaddressed(targets []string) {
	if slices.ContainsFunc(targets, form.GoesToRun) {
		r.planner.SignalsArePending()
	}
	targets = slices.DeleteFunc(slices.Clone(targets), func(name string) bool {
		hasLane := slices.ContainsFunc(r.lanes, func(l *lane) bool { return outbox.Family(l.remote.Name) == name })
		return hasLane || r.planner.Starts(name) || form.GoesToRun(name)
	})
	r.elsewhere.Store(&targets)
}

// Stop waits for running passes and requests, and lets no new one begin. It returns false if they did not end in time.
func (r *Runner) Stop(within time.Duration) bool {
	select {
	case <-r.Stopped():
		return true
	case <-time.After(within):
		return false
	}
}

// Stopped lets no new pass or request begin, and is closed once the running ones have ended.
func (r *Runner) Stopped() <-chan struct{} {
	r.stopping.Do(func() {
		r.closed.Store(true)
		r.stopped = make(chan struct{})
		go func() {
			defer close(r.stopped)
			_ = r.lockLocal(context.Background()) // it fails only when its context ends
			for _, l := range r.lanes {
				l.workers.takeAll()
				l.prefetch.spare.takeAll()
			}
		}()
	})
	return r.stopped
}

// freeAndClaim frees void leases and claims tickets in one transaction.
func (r *Runner) freeAndClaim(ctx context.Context, want outbox.ClaimRequest) (claim outbox.Claim, err error) {
	err = r.withVoidLeases(ctx, func(void []outbox.VoidLease) (_ outbox.Claim, err error) {
		want.Void = void
		claim, err = r.opt.DB.Claim(ctx, want)
		return claim, err
	})
	return claim, err
}

// withVoidLeases finds the void leases for a claim that frees them.
func (r *Runner) withVoidLeases(ctx context.Context, makeClaim func([]outbox.VoidLease) (outbox.Claim, error)) error {
	void, err := r.watch.Void(ctx)
	if err != nil {
		return err
	}
	void = slices.DeleteFunc(void, r.calls.holds)
	freed := false
	defer func() { r.watch.Done(void, freed) }() // also after an error: a dead holder's lock must be given back
	claim, err := makeClaim(void)
	freed = err == nil
	if claim.Freed > 0 {
		r.opt.Log.Info("leases freed", "tickets", claim.Freed, "parked", claim.Parked)
	}
	return err
}

// newRequest asks for up to limit tickets under a new token. The token counts as in use from before its claim is
// committed until the caller drops it from r.watch.
func (r *Runner) newRequest(limit int) outbox.ClaimRequest {
	token := outbox.NewToken()
	r.watch.Take(token)
	return outbox.ClaimRequest{Limit: limit, Token: token, Lease: r.opt.Lease, Holder: r.opt.Holder.ID, TargetOf: r.targetOf,
		Scope: r.opt.localScope(), Patience: r.opt.patience(), OnSetback: r.logSetback}
}
