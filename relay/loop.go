package relay

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/robfig/cron/v3"

	"comanda/relay/internal/background"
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
	failedPasses background.Failures
	alarm        alarm
	standby      *func() store.Claim // ends the standby between two rounds; a pointer keeps Loop comparable
	restsUntil   time.Time           // a round is owed then; zero without a rest
}

// NewLoop returns a Loop. It starts nothing.
func NewLoop(r *Runner, schedule cron.Schedule) *Loop {
	return &Loop{runner: r, alarm: alarm{schedule: schedule}, log: r.opt.Log, pulse: newPulse(), period: period(schedule), failedPasses: background.Failures{Log: r.opt.Log}}
}

// Run works until ctx ends, then settles or releases its claimed tickets and returns nil. After a panic it logs and
// restarts the loop.
func (l *Loop) Run(ctx context.Context) error {
	db := l.runner.opt.DB
	job := wake.Job{Bell: db.Wake(), Do: l.wakeUp, Recover: l.fell(l.log, "relay begins again")}
	var lanes sync.WaitGroup
	defer lanes.Wait()
	if every := l.runner.opt.Listen; every > 0 {
		job.Others = wake.AtOnce
		db.OnArrival(l.runner.lookout.ticketArrived)
		defer db.OnArrival(nil)
		lanes.Go(func() { _, _ = db.Listen(ctx, every) }) // it fails when the file is closed, or the loop has ended
	}
	for _, lane := range l.runner.lanes {
		lanes.Go(func() { lane.run(ctx, l.fell(lane.log, "lane begins again")) })
		lanes.Go(func() { lane.watchRate(ctx, l.fell(lane.log, "lane begins again")) })
		lanes.Go(func() { lane.followCredential(ctx, l.fell(lane.log, "lane begins again")) })
	}
	if len(l.runner.lanes) > 0 {
		lanes.Go(func() { l.runner.lookout.run(ctx, l.fell(l.log, "relay begins again")) })
	}
	lanes.Go(func() { l.runner.rechecker.run(ctx, l.fell(l.log, "checks of refunds begin again")) })
	lanes.Go(func() { l.runner.keepReleasing(ctx, l.fell(l.log, "relay begins again")) })
	lanes.Go(func() { l.runner.planner.Run(ctx, l.fell(l.log, "planner begins again")) })
	if len(l.runner.opt.Periodic) > 0 {
		lanes.Go(func() { l.runner.keepPeriodic(ctx, l.fell(l.log, "relay begins again")) })
	}
	now := db.Now()
	l.alarm.set(now, now, db.Jobs().Uptime())
	db.Jobs().Run(ctx, job)
	_ = l.runner.runClaimed(ctx, l.endStandby()) // tickets that can't be released are freed with their holder
	return nil
}

// fell returns the function that counts and logs a panic of one of the relay's jobs, which is then begun again.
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

// wakeUp makes a round if there is a reason for one, and says when to come again.
func (l *Loop) wakeUp(ctx context.Context, why wake.Cause) wake.Next {
	db := l.runner.opt.DB
	if time.Now().Before(l.restsUntil) {
		l.runner.lookout.ticketsMayBeDue()
		return l.nextWakeUp()
	}
	tick := l.alarm.due(db.Now(), db.Jobs().Uptime())
	expectsTickets := l.expectsTickets(ctx, why)
	if expectsTickets || tick || why.Has(wake.Clock) {
		mayBeEmpty := !expectsTickets
		l.round(ctx, mayBeEmpty)
	}
	return l.nextWakeUp()
}

// nextWakeUp is the end of a rest, or else the earlier of the retry of a failed pass and the schedule's next tick. With none
// of them, the loop sleeps until it is woken.
func (l *Loop) nextWakeUp() wake.Next {
	if !l.restsUntil.IsZero() {
		return wake.In(time.Until(l.restsUntil))
	}
	db := l.runner.opt.DB
	in := l.failedPasses.Wait() // 0 if no retry is needed
	if !l.alarm.next.IsZero() {
		untilTick := l.alarm.in(db.Now(), db.Jobs().Uptime())
		if in == 0 || untilTick < in {
			in = untilTick
		}
	}
	if in == 0 {
		return wake.Asleep()
	}
	return wake.In(in)
}

// expectsTickets reports whether the cause of a wake-up points to tickets that are due.
func (l *Loop) expectsTickets(ctx context.Context, why wake.Cause) bool {
	hasRested := !l.restsUntil.IsZero()
	if hasRested || why.Has(wake.Start|wake.Rung) {
		return true
	}
	if why.Has(wake.Due) && l.failedPasses.Wait() > 0 {
		return true
	}
	// Another process's commit counts only if it has made a ticket due: two relays that record their passes would keep
	// each other awake.
	return why.Has(wake.Others) && l.runner.localDue(ctx)
}

// round drains the outbox and goes on standby. mayBeEmpty says that no commit has asked for it.
func (l *Loop) round(ctx context.Context, mayBeEmpty bool) {
	l.restsUntil = time.Time{}
	rest, err := l.drainOutbox(ctx, mayBeEmpty)
	if ctx.Err() != nil {
		return
	}
	if err != nil {
		l.failedPasses.Failed(err)
	} else {
		l.failedPasses.Passed()
		l.pulse.beat()
	}
	if rest > 0 { // no standby, since the lease of its claim would run during the rest
		l.restsUntil = time.Now().Add(rest)
		return
	}
	end := l.runner.onStandby(ctx)
	l.standby = &end
}

// drainOutbox wakes the lanes and carries out the local effects, first those that were claimed during the standby.
func (l *Loop) drainOutbox(ctx context.Context, mayBeEmpty bool) (rest time.Duration, err error) {
	claim := l.endStandby()
	if mayBeEmpty && len(claim.Tickets) == 0 {
		empty, err := l.runner.passIfEmpty(ctx)
		if err != nil {
			return 0, err
		}
		if empty {
			return 0, nil
		}
	}
	l.runner.lookout.ticketsMayBeDue()
	if err := l.runner.runClaimed(ctx, claim); err != nil {
		return 0, err
	}
	return l.runner.drain(ctx, l.pulse.beat)
}

// endStandby returns the claim that was made during the standby, which may be empty.
func (l *Loop) endStandby() store.Claim {
	if l.standby == nil {
		return store.Claim{}
	}
	end := *l.standby
	l.standby = nil
	return end()
}
