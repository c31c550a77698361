package relay

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/robfig/cron/v3"

	"comanda/relay/internal/routine"
	"comanda/store"
)

// Loop drives a Runner: at its start, at every tick of the schedule, and after any process has committed new tickets.
// Each time it drains until no ticket is due.
type Loop struct {
	runner       *Runner
	schedule     cron.Schedule
	log          *slog.Logger
	pulse        pulse
	period       time.Duration
	restarts     restarts
	failedPasses failedPasses
}

// NewLoop returns a Loop. It starts nothing.
func NewLoop(r *Runner, schedule cron.Schedule) *Loop {
	return &Loop{runner: r, schedule: schedule, log: r.opt.Log, pulse: newPulse(), period: period(schedule), failedPasses: failedPasses{log: r.opt.Log}}
}

// Run works until ctx ends, then settles or releases its claimed tickets and returns nil. After a panic it logs and
// restarts the loop.
func (l *Loop) Run(ctx context.Context) error {
	tick := make(chan struct{}, 1)
	lanes := l.runLanes(ctx)
	lanes.Go(func() { ring(ctx, l.schedule, uptime(l.runner.opt.DB.Boot), tick) })
	if l.runner.opt.Listen > 0 {
		lanes.Go(func() { l.listen(ctx, tick) })
	}
	defer lanes.Wait()
	for ctx.Err() == nil {
		if err := l.rounds(ctx, tick); err != nil {
			l.restarts.note()
			l.log.Error("relay begins again", "error", err)
			offer(tick)
			routine.Sleep(ctx, time.Second)
		}
	}
	return nil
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

// runLanes starts every lane, and restarts one that panics.
func (l *Loop) runLanes(ctx context.Context) *sync.WaitGroup {
	var lanes sync.WaitGroup
	for _, lane := range l.runner.lanes {
		lanes.Go(func() {
			for ctx.Err() == nil {
				if err := routine.Guarded(func() { lane.run(ctx) }); err != nil {
					l.restarts.note()
					lane.log.Error("lane begins again", "error", err)
					routine.Sleep(ctx, time.Second)
				}
			}
		})
	}
	return &lanes
}

// pokeLanes wakes every lane.
func (l *Loop) pokeLanes() {
	for _, lane := range l.runner.lanes {
		offer(lane.poke)
	}
}

func offer(tick chan<- struct{}) {
	select {
	case tick <- struct{}{}:
	default: // one is waiting already
	}
}

// rounds drains, waits, drains … until ctx ends. It returns an error only for a panic.
func (l *Loop) rounds(ctx context.Context, tick <-chan struct{}) (err error) {
	return routine.Guarded(func() {
		var claim store.Claim // made on standby
		for {
			l.pokeLanes()
			err := l.runner.runClaimed(ctx, claim)
			if ctx.Err() != nil {
				return
			}
			if err == nil {
				err = l.runner.drain(ctx, l.pulse.beat)
			}
			switch {
			case err == nil:
				l.failedPasses.passed()
				l.pulse.beat()
			case ctx.Err() == nil:
				l.failedPasses.failed(err)
			}
			claim = l.runner.onStandby(ctx, func() {
				select {
				case <-ctx.Done():
				case <-tick:
				case <-l.runner.opt.DB.Wake():
				case <-l.failedPasses.again():
				}
			})
		}
	})
}
