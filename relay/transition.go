package relay

import (
	"context"
	"time"

	"comanda/relay/internal/background"
	"comanda/relay/internal/lane"
	"comanda/relay/internal/transition"
	"comanda/schema/workflow"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// transitionsRelay implements transition.Relay, where its methods are documented. Its jobs are in internal/lane/offer.go.
type transitionsRelay struct{ r *Runner }

func (t transitionsRelay) Blueprint(ctx context.Context, name string) *runs.Blueprint {
	return t.r.planner.Blueprint(ctx, name)
}

func (t transitionsRelay) Definition(digest string) workflow.Definition {
	return t.r.planner.Definition(digest)
}

func (t transitionsRelay) Plan(run runs.DueRun, isUnderLock bool) runs.PlannedRun {
	if !isUnderLock {
		return t.r.planner.PlanCached(run)
	}
	return t.r.planner.PlanUnderLock(run, t.IsPlain)
}

func (t transitionsRelay) SyncAppDB(ctx context.Context) error {
	if !t.r.opt.HasAppDB() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, transition.SyncWithin)
	defer cancel()
	_, err := t.r.opt.SyncAppDB(ctx)
	return err
}

func (t transitionsRelay) Offer(step transition.Step, ended []transition.Job) transition.Job {
	return t.r.lanes.Offer(step, ended)
}

func (t transitionsRelay) IsPlain(effect string) bool {
	target := t.r.lanes.Target(effect)
	return target != nil && target.Remote.PlainRequests
}

// A step needs a read of the application's table that began after the response before it, and none can be made under the lock.
func (t transitionsRelay) CallsOn(effect string) *db.Pool {
	target := t.r.lanes.Target(effect)
	if target == nil || target.Remote.OwnFile == nil || t.r.opt.HasAppDB() {
		return nil
	}
	return target.Remote.OwnFile()
}

func (transitionsRelay) Record(tx *outbox.Tx, ended []transition.Job) error {
	return lane.RecordSteps(tx, ended)
}

func (transitionsRelay) RecordPlainly(p *outbox.Plain, ended []transition.Job) error {
	return lane.RecordStepsPlainly(p, ended)
}

func (t transitionsRelay) Committed(made *runs.Transition) {
	r := t.r
	if made.WakesPlanner() || (made.IsStarted && r.hasShortDeadline(made.Digest)) {
		t.WakePlanner()
	}
	if !made.IsStored || !made.HasPlan {
		return
	}
	for i, step := range made.Plan.Add {
		if made.Sends == nil || made.Sends[i] == nil || !made.Sends[i].IsBegun {
			r.lanes.Announce(step)
		}
	}
	r.runLog.ReportPlan(made.PlannedRun)
	store.TellOfPlan(r.opt.DB, made, r.planner.Definition(made.Digest))
}

// hasShortDeadline reports whether the planner would learn too late of a new run's timer, by its look after each commit.
func (r *Runner) hasShortDeadline(digest string) bool {
	deadline, err := time.ParseDuration(r.planner.Definition(digest).Deadline)
	return err == nil && deadline <= 2*background.LookAfter
}

func (t transitionsRelay) WakePlanner() { t.r.planner.StepEnded() }
