package relay

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/robfig/cron/v3"

	"comanda/store"
	"comanda/store/wake"
)

// Loop drives a Runner: at its start, at every tick of the schedule, and after any process has committed new tickets.
// Each time it drains until no ticket is due.
type Loop struct {
	runner       *Runner
	log          *slog.Logger
	pulse        pulse
	period       time.Duration
	restarts     restarts
	failedPasses failedPasses
	alarm        alarm
	standby      *func() store.Claim // ends the standby between two rounds; a pointer keeps Loop comparable
}

// NewLoop returns a Loop. It starts nothing.
func NewLoop(r *Runner, schedule cron.Schedule) *Loop {
	return &Loop{runner: r, alarm: alarm{schedule: schedule}, log: r.opt.Log, pulse: newPulse(), period: period(schedule), failedPasses: failedPasses{log: r.opt.Log}}
}

// Run works until ctx ends, then settles or releases its claimed tickets and returns nil. After a panic it logs and
// restarts the loop.
func (l *Loop) Run(ctx context.Context) error {
	db, job := l.runner.opt.DB, wake.Job{Bell: l.runner.opt.DB.Wake(), Do: l.wakeUp, Recover: l.fell(l.log, "relay begins again")}
	var lanes sync.WaitGroup
	defer lanes.Wait()
	if every := l.runner.opt.Listen; every > 0 {
		job.Others = wake.AtOnce
		lanes.Go(func() { _, _ = db.Listen(ctx, every) }) // it fails when the file is closed, or the loop has ended
	}
	for _, lane := range l.runner.lanes {
		lanes.Go(func() { lane.run(ctx, l.fell(lane.log, "lane begins again")) })
	}
	if len(l.runner.lanes) > 0 {
		lanes.Go(func() { l.runner.lookout.run(ctx, l.fell(l.log, "relay begins again")) })
	}
	lanes.Go(func() { l.runner.rechecker.run(ctx, l.fell(l.log, "checks of refunds begin again")) })
	now := db.Now()
	l.alarm.set(now, now, db.Jobs().Uptime())
	db.Jobs().Run(ctx, job)
	_ = l.runner.runClaimed(ctx, l.endStandby()) // tickets that can't be released are freed with their holder
	return nil
}

func (l *Loop) fell(log *slog.Logger, says string) func(error) {
	return func(err error) {
		l.restarts.note()
		log.Error(says, "error", err)
	}
}

// Start runs the loop in the background. ended waits for it to finish, and returns false if it is still running
// stopWithin after the end of ctx.
func (l *Loop) Start(ctx context.Context, stopWithin time.Duration) (ended func() bool) {
	stopped, overdue := make(chan struct{}), make(chan struct{})
	context.AfterFunc(ctx, func() { time.AfterFunc(stopWithin, func() { close(overdue) }) })
	go func() {
		defer close(stopped)
		_ = l.Run(ctx) // always nil: a failed pass is logged and tried again
	}()
	return func() bool {
		select {
		case <-stopped:
			return true
		case <-overdue:
			return false
		}
	}
}

func offer(tick chan<- struct{}) {
	select {
	case tick <- struct{}{}:
	default: // one is waiting already
	}
}

// wakeUp makes a round if there is a reason for one. Another process's commit is one only if it has made a ticket due:
// two relays that record their passes would keep each other awake.
func (l *Loop) wakeUp(ctx context.Context, why wake.Cause) wake.Next {
	db := l.runner.opt.DB
	tick := l.alarm.due(db.Now(), db.Jobs().Uptime())
	switch {
	case why.Has(wake.Start | wake.Rung), why.Has(wake.Due) && l.failedPasses.failures > 0, why.Has(wake.Others) && l.runner.localDue(ctx):
		l.round(ctx, false)
	case tick, why.Has(wake.Clock):
		l.round(ctx, true)
	}
	in := l.failedPasses.wait()
	if !l.alarm.next.IsZero() {
		untilTick := l.alarm.in(db.Now(), db.Jobs().Uptime())
		in = min(cmp.Or(in, untilTick), untilTick)
	}
	if in == 0 {
		return wake.Asleep()
	}
	return wake.In(in)
}

// round drains the rail and goes on standby. mayBeEmpty says that no commit has asked for it.
func (l *Loop) round(ctx context.Context, mayBeEmpty bool) {
	claim := l.endStandby()
	var empty bool
	var err error
	if mayBeEmpty && len(claim.Tickets) == 0 {
		empty, err = l.runner.passIfEmpty(ctx)
	}
	if err == nil && !empty {
		l.runner.lookout.ticketsMayBeDue()
		if err = l.runner.runClaimed(ctx, claim); err == nil {
			err = l.runner.drain(ctx, l.pulse.beat)
		}
	}
	switch {
	case ctx.Err() != nil:
		return
	case err == nil:
		l.failedPasses.passed()
		l.pulse.beat()
	default:
		l.failedPasses.failed(err)
	}
	end := l.runner.onStandby(ctx)
	l.standby = &end
}

func (l *Loop) endStandby() (claim store.Claim) {
	if end := l.standby; end != nil && *end != nil {
		l.standby, claim = nil, (*end)()
	}
	return claim
}
