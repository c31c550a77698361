package relay

import (
	"context"
	"maps"
	"slices"

	"comanda/relay/internal/planner"
	"comanda/store/outbox"
	"comanda/store/shop"
)

func newPlanner(r *Runner) *planner.Planner {
	opt := planner.Options{Transitions: r.transitions, DB: r.opt.DB, Holder: r.opt.Holder, Log: r.opt.Log, Batch: r.opt.Batch, Crash: r.opt.Crash,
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

func (p plannersRelay) HasAppDB() bool { return p.r.hasAppDB() }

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
