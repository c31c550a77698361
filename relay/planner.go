package relay

import (
	"context"
	"maps"
	"slices"

	"comanda/relay/internal/background"
	"comanda/relay/internal/planner"
	"comanda/store"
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

func (p plannersRelay) NewRequest(limit int) (want store.ClaimRequest, drop func()) {
	want = p.r.newRequest(limit)
	return want, func() { p.r.watch.Drop(want.Token) }
}

func (p plannersRelay) Claim(ctx context.Context, want store.ClaimRequest) (store.Claim, error) {
	return p.r.freeAndClaim(ctx, want)
}

func (p plannersRelay) SyncAppDB(ctx context.Context) (readFrom int64, err error) {
	return p.r.syncAppDB(ctx)
}

func (p plannersRelay) HasBacklog() bool {
	return slices.ContainsFunc(p.r.lanes, func(l *lane) bool { return l.standingBacklog() != nil })
}

// Admit has a rule's ticket meet the shop's gate, as it would before a send.
func (plannersRelay) Admit(tx *store.Tx, token string, t store.Ticket) (mayStart bool, err error) {
	why, err := shopOf(tx).AskGate(t)
	if err != nil {
		return false, err
	}
	if why == (store.Why{}) {
		return true, nil
	}
	_, err = shopOf(tx).StopFor(token, t, why)
	return false, err
}

func (p plannersRelay) CheckPayload(effect, payload string) error {
	return p.r.checkPayload(effect, payload, true)
}

func (p plannersRelay) PlansStored(stored []store.PlannedRun) {
	for _, run := range stored {
		p.r.reportPlan(run)
	}
	p.wakeLanes(stored)
}

// wakeLanes wakes the lanes that have new steps, and nothing else. A lane need not poll for a step that is due at once. For a
// delayed one it polls, and so learns how long to sleep.
func (p plannersRelay) wakeLanes(stored []store.PlannedRun) {
	hasNewStep := map[string]bool{} // by effect
	hasDueStep := map[string]bool{}
	for _, run := range stored {
		for _, t := range run.Plan.Add {
			hasNewStep[t.Effect] = true
			if t.Delay == 0 && t.NotBefore.IsZero() {
				hasDueStep[t.Effect] = true
			}
		}
	}
	for _, l := range p.r.lanes {
		if !hasNewStep[l.remote.Name] {
			continue
		}
		nap := l.nap.Load()
		halted, _ := l.halted.Load().(store.Halt)
		if hasDueStep[l.remote.Name] && nap != nil && halted == store.NotHalted {
			nap.due.Store(true)
		}
		background.Ring(l.poke)
	}
}
