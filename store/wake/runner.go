package wake

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Options are the settings of a Runner. The zero value is usable.
type Options struct {
	Now     func() time.Time               // the wall clock; nil means time.Now
	Boot    func() (boot string, ms int64) // the time since boot, sleep included; nil or "" if it can't be told
	Idle    time.Duration                  // the least interval of every safety net
	Inotify bool                           // Job.Files are watched where the system can
}

// Runner wakes the jobs of one process. It is safe for concurrent use, and costs nothing while it has no job.
type Runner struct {
	opt       Options
	born      time.Time
	bootMS    int64 // at born
	listeners atomic.Int32

	mu         sync.Mutex
	sleepers   []*sleeper
	clockTimer *time.Timer // nil without a job
	glanced    time.Time
	clocks     reading
	files      *fileWatch
}

// New returns a Runner. It starts nothing.
func New(opt Options) *Runner {
	if opt.Now == nil {
		opt.Now = time.Now
	}
	if opt.Boot == nil {
		opt.Boot = func() (string, int64) { return "", 0 }
	}
	_, ms := opt.Boot()
	return &Runner{opt: opt, born: time.Now(), bootMS: ms}
}

type runnerKey struct{}

// With returns a context that carries r, for jobs whose package knows no database.
func With(ctx context.Context, r *Runner) context.Context {
	return context.WithValue(ctx, runnerKey{}, r)
}

// From returns the Runner of With, or else a new one with the zero Options.
func From(ctx context.Context) *Runner {
	if r, ok := ctx.Value(runnerKey{}).(*Runner); ok {
		return r
	}
	return New(Options{})
}

// Run runs a job until ctx ends or the job returns End. A job that blocks holds up no other.
func (r *Runner) Run(ctx context.Context, job Job) {
	s := &sleeper{Job: job, runner: r, signal: make(chan struct{}, 1)}
	r.join(s)
	defer r.leave(s)
	if job.Recover == nil {
		s.run(ctx, job.After)
		return
	}
	for after := job.After; ; after = restartAfter {
		err := Guarded(func() { s.run(ctx, after) })
		if err == nil {
			return
		}
		job.Recover(err)
	}
}

const restartAfter = time.Second

func (r *Runner) join(s *sleeper) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sleepers = append(r.sleepers, s)
	if r.clockTimer == nil {
		r.glanced, r.clocks = time.Now(), r.readClocks()
		r.clockTimer = time.AfterFunc(r.Stretch(ClockCheckEvery), r.checkClocks)
	}
}

func (r *Runner) leave(s *sleeper) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.sleepers = slices.DeleteFunc(r.sleepers, func(other *sleeper) bool { return other == s }); len(r.sleepers) == 0 {
		r.clockTimer.Stop()
		r.files.close()
		r.clockTimer, r.files = nil, nil
	}
}

// Changed reports a change within this process: a commit, good or failed, or a new finding. It never waits for a job.
func (r *Runner) Changed() { r.raise(Own) }

// ClockMoved reports a jump of the clocks at once, which the Runner would notice only at its next look at them.
func (r *Runner) ClockMoved() { r.glanceAt(true) }

// OthersChanged reports a commit of another process.
func (r *Runner) OthersChanged() { r.raise(Others) }

// Listening says that the caller reports the commits of other processes, until it calls ended.
func (r *Runner) Listening() (ended func()) {
	r.listeners.Add(1)
	return func() {
		r.listeners.Add(-1)
		r.raise(Others) // the jobs go back to polling
	}
}

func (r *Runner) raise(why Cause) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.sleepers {
		if s.delay(why) > 0 {
			s.raise(why)
		}
	}
}

// Stretch is d, or Options.Idle if that is longer.
func (r *Runner) Stretch(d time.Duration) time.Duration { return max(d, r.opt.Idle) }
