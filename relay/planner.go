package relay

import (
	"context"
	"maps"
	"slices"

	"comanda/relay/internal/background"
	"comanda/relay/internal/planner"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
)

func newPlanner(r *Runner) *planner.Planner {
	opt := planner.Options{DB: r.opt.DB, Holder: r.opt.Holder, Log: r.opt.Log, Batch: r.opt.Batch, Crash: r.opt.Crash,
		CheckSignal: r.opt.CheckSignal, Workers: map[string]int{}, TargetOf: r.targetOf, Memory: r.planMemory,
		FindKeptRows: r.opt.FindKeptRows}
	for _, l := range r.lanes {
		opt.Workers[l.remote.Name] = l.remote.Concurrency
	}
	for _, name := range slices.Sorted(maps.Keys(r.opt.Effects)) {
		if _, isWorkflow := r.opt.Effects[name].(Workflow); isWorkflow {
			opt.Workflows = append(opt.Workflows, name)
		}
	}
	return planner.New(opt, plannersRelay{r})
}

// drainPlanner adds the tickets of the runs that it starts to sum.
func (r *Runner) drainPlanner(ctx context.Context, sum *tallies) error {
	started, err := r.planner.Drain(ctx)
	sum.add(Tally{Claimed: started.Claimed, Done: started.Done, Review: started.Review})
	return err
}

// plannersRelay implements planner.Relay, where its methods are documented.
type plannersRelay struct{ r *Runner }

func (p plannersRelay) NewRequest(limit int) (want outbox.ClaimRequest, drop func()) {
	want = p.r.newRequest(limit)
	return want, func() { p.r.watch.Drop(want.Token) }
}

func (p plannersRelay) Claim(ctx context.Context, want outbox.ClaimRequest) (outbox.Claim, error) {
	return p.r.freeAndClaim(ctx, want)
}

func (p plannersRelay) SyncAppDB(ctx context.Context) (readFrom int64, err error) {
	return p.r.syncAppDB(ctx)
}

func (p plannersRelay) WaitForAppDB() outbox.Requeue { return p.r.waitForAppDB() }

func (p plannersRelay) HasBacklog() bool {
	return slices.ContainsFunc(p.r.lanes, func(l *lane) bool { return l.standingBacklog() != nil })
}

// Admit has a rule's ticket meet the shop's gate, as it would before a send.
func (plannersRelay) Admit(tx *outbox.Tx, token string, t outbox.Ticket) (mayStart bool, err error) {
	why, err := shop.In(tx).AskGate(t)
	if err != nil {
		return false, err
	}
	if why == (outbox.Reason{}) {
		return true, nil
	}
	_, err = shop.In(tx).StopFor(token, t, why)
	return false, err
}

func (p plannersRelay) CheckPayload(effect, payload string) error {
	return p.r.checkPayload(effect, payload)
}

func (p plannersRelay) StorePlans(ctx context.Context, planned ...runs.PlannedRun) error {
	var stored []runs.PlannedRun
	storePlans := func(tx *outbox.Tx) (err error) {
		stored, err = runs.In(tx).StorePlans(planned)
		return err
	}
	shared, err := p.r.storeWithClaim(ctx, planned, storePlans)
	if err != nil {
		return err
	}
	if !shared.isStored {
		err = p.r.opt.DB.UpdateOptimistic(ctx, nil, storePlans)
		if err != nil {
			return err
		}
	}
	p.wakeLanes(newStepsOf(stored), shared.served)
	for _, run := range stored {
		p.r.reportPlan(run)
	}
	store.TellOfPlans(p.r.opt.DB, stored)
	return nil
}

// newSteps counts the steps that some plans add, by effect.
type newSteps struct{ due, delayed map[string]int }

func newStepsOf(plans []runs.PlannedRun) newSteps {
	steps := newSteps{due: map[string]int{}, delayed: map[string]int{}}
	for _, run := range plans {
		for _, t := range run.Plan.Add {
			if t.Delay == 0 && t.NotBefore.IsZero() {
				steps.due[t.Effect]++
			} else {
				steps.delayed[t.Effect]++
			}
		}
	}
	return steps
}

// wakeLanes wakes the lanes that have new steps, and nothing else. A lane need not poll for a step that is due at once. For a
// delayed one it polls, and so learns how long to sleep. served has claimed its due steps already, and may be nil.
func (p plannersRelay) wakeLanes(steps newSteps, served *lane) {
	for _, l := range p.r.lanes {
		hasDueStep := steps.due[l.remote.Name] > 0 && l != served
		if !hasDueStep && steps.delayed[l.remote.Name] == 0 {
			continue
		}
		nap := l.readyNap()
		if hasDueStep && nap != nil {
			nap.due.Store(true)
		}
		background.Ring(l.poke)
	}
}
