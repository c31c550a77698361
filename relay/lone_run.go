package relay

import (
	"context"
	"slices"
	"strings"
	"sync"

	"comanda/store/outbox"
	"comanda/store/outbox/form"
	"comanda/store/runs"
)

// A lone run spends its time on commits in a row. So while no worker is busy, its start shares the commit of its ticket (standby.go),
// and each plan shares its commit with the claim and the attempt of the step that it adds. The claim is the lane's usual one, so the
// run's gate still holds a step whose cancellation is committed. With more runs, separate commits make larger batches, which is faster.

// loopScope is what it takes to start jobs for a running Loop.
type loopScope struct {
	ctx     context.Context
	running *sync.WaitGroup // the planner is one of its members, so it may add to it
}

type loopScopeKey struct{}

// inLoop returns the context for a Loop's planner. The plans of a single pass lack it, since that pass must await all its sends.
func inLoop(ctx context.Context, running *sync.WaitGroup) context.Context {
	return context.WithValue(ctx, loopScopeKey{}, loopScope{ctx: ctx, running: running})
}

func (r *Runner) hasBusyWorker() bool {
	return slices.ContainsFunc(r.lanes, func(l *lane) bool { return len(l.workers) > 0 })
}

// sharedCommit is the outcome of storeWithClaim.
type sharedCommit struct {
	isStored bool
	served   *lane // it has claimed all its new steps, and need not look for more; mostly nil
}

// storeWithClaim runs storePlans and one lane's claim in one transaction, if the plan is that of a lone run. Its only error is an
// unknown outcome. After any other the caller stores the plan alone, and so learns whether the fault is the plan's.
func (r *Runner) storeWithClaim(ctx context.Context, planned []runs.PlannedRun, storePlans func(*outbox.Tx) error) (sharedCommit, error) {
	loop, isInLoop := ctx.Value(loopScopeKey{}).(loopScope)
	isLone := len(planned) == 1 && !r.hasBusyWorker()
	if !isInLoop || !isLone {
		return sharedCommit{}, nil
	}
	due := newStepsOf(planned).due
	i := slices.IndexFunc(r.lanes, func(l *lane) bool { return due[l.remote.Name] > 0 && l.mayClaimWithPlan() })
	if i < 0 {
		return sharedCommit{}, nil
	}
	l := r.lanes[i]
	free := room{workers: l.takeFree(l.workers, r.opt.Batch)}
	if free.workers == 0 {
		return sharedCommit{}, nil
	}
	var c claimed
	defer func() { l.freeRoom(free, len(c.jobs)) }()
	c, err := l.claimBy(free, func(want outbox.ClaimRequest) (claimed, error) {
		return l.claimAndBegin(loop.ctx, storePlans, want, nil)
	})
	if mayBeWritten(err) {
		return sharedCommit{}, err
	}
	if err != nil {
		return sharedCommit{}, nil
	}
	if len(c.jobs) > 0 {
		l.start(loop.ctx, c, &tallies{}, loop.running)
	}
	moreMayBeDue := countSteps(c.Tickets, planned[0]) < due[l.remote.Name] || len(c.jobs) == free.workers || c.Probe
	if moreMayBeDue {
		return sharedCommit{isStored: true}, nil
	}
	return sharedCommit{isStored: true, served: l}, nil
}

// countSteps counts the tickets that belong to a run.
func countSteps(tickets []outbox.Ticket, run runs.PlannedRun) (n int) {
	prefix := form.StepKeyPrefix(run.Run.Key)
	for _, t := range tickets {
		if strings.HasPrefix(t.Key, prefix) {
			n++
		}
	}
	return n
}

// mayClaimWithPlan reports whether the lane sleeps with no trouble. On PostgreSQL only a claim by template can follow a plan without
// holding the write lock across a round trip.
func (l *lane) mayClaimWithPlan() bool {
	fitsOneTrip := !l.r.opt.DB.HasOptimisticTx() || l.template() != nil
	return l.readyNap() != nil && fitsOneTrip && l.pace.isResumed() && !l.r.closed.Load()
}
