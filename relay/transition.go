package relay

import (
	"context"
	"slices"
	"time"

	"comanda/relay/internal/background"
	"comanda/relay/internal/transition"
	"comanda/schema/workflow"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// transitionsRelay implements transition.Relay, where its methods are documented. Its jobs are in lane_offer.go.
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
	if !t.r.hasAppDB() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, transition.SyncWithin)
	defer cancel()
	_, err := t.r.syncAppDB(ctx)
	return err
}

func (t transitionsRelay) Offer(step transition.Step, ended []transition.Job) transition.Job {
	l := t.r.laneOf[step.Ticket.EffectType]
	if l == nil || t.r.closed.Load() {
		return nil
	}
	if j := l.offer(step, ended); j != nil {
		return j
	}
	return nil
}

func (t transitionsRelay) IsPlain(effect string) bool {
	l := t.r.laneOf[effect]
	return l != nil && l.remote.PlainLetters
}

// A step needs a read of the application's table that began after the response before it, and none can be made under the lock.
func (t transitionsRelay) CallsOn(effect string) *db.Pool {
	l := t.r.laneOf[effect]
	if l == nil || l.remote.OwnFile == nil || t.r.hasAppDB() {
		return nil
	}
	return l.remote.OwnFile()
}

func (transitionsRelay) Record(tx *outbox.Tx, ended []transition.Job) error {
	for l, jobs := range byLane(ended) {
		if err := l.recorder(jobs)(tx); err != nil {
			return err
		}
	}
	return nil
}

// byLane keeps the order of the jobs, since a draft must make the same statements in each run.
func byLane(all []transition.Job) func(yield func(*lane, []*job) bool) {
	return func(yield func(*lane, []*job) bool) {
		var seen []*lane
		for i, first := range all {
			l := first.(*stepJob).lane
			if slices.Contains(seen, l) {
				continue
			}
			seen = append(seen, l)
			var jobs []*job
			for _, other := range all[i:] {
				if j := other.(*stepJob); j.lane == l {
					jobs = append(jobs, j.job)
				}
			}
			if !yield(l, jobs) {
				return
			}
		}
	}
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
			r.announce(step)
		}
	}
	r.reportPlan(made.PlannedRun)
	store.TellOfPlan(r.opt.DB, made, r.planner.Definition(made.Digest))
}

// hasShortDeadline reports whether the planner would learn too late of a new run's timer, by its look after each commit.
func (r *Runner) hasShortDeadline(digest string) bool {
	deadline, err := time.ParseDuration(r.planner.Definition(digest).Deadline)
	return err == nil && deadline <= 2*background.LookAfter
}

// announce wakes the lane of a pending step, and nothing else. A lane need not poll for a step that is due at once. For a delayed
// one it polls, and so learns how long to sleep.
func (r *Runner) announce(step workflow.NewTicket) {
	l := r.laneOf[step.Effect]
	if l == nil {
		return
	}
	if nap := l.readyNap(); nap != nil && step.Delay == 0 && step.NotBefore.IsZero() {
		nap.due.Store(true)
	}
	background.Ring(l.poke)
}

func (t transitionsRelay) WakePlanner() { t.r.planner.StepEnded() }

// shopName is part of each key on the wire.
type shopName struct {
	name   string
	readAt time.Time
}

// shopName may be a second old, or wrong after an error. The guard then leaves the step to its lane.
func (r *Runner) shopName() string {
	known := r.shop.Load()
	if known != nil && time.Since(known.readAt) < time.Second {
		return known.name
	}
	known = &shopName{readAt: time.Now()}
	_ = r.opt.DB.View(context.Background(), func(tx *outbox.Tx) (err error) {
		known.name, err = tx.Shop()
		return err
	})
	r.shop.Store(known)
	return known.name
}
