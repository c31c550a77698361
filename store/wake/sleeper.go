package wake

import (
	"context"
	"math"
	"sync/atomic"
	"time"
)

// sleeper is a running job.
type sleeper struct {
	Job
	runner *Runner
	causes atomic.Uint32 // raised since the last run began
	signal chan struct{} // a cause was added
	ran    atomic.Int64  // the runner's age when the last run began
}

const (
	never     = time.Duration(math.MaxInt64)
	blindPoll = time.Second            // for changes that nothing reports, where the job names no pace
	fileDelay = 100 * time.Millisecond // lets the writer of a file finish
)

func (s *sleeper) run(ctx context.Context, after time.Duration) {
	Sleep(ctx, after)
	timer := time.NewTimer(never)
	defer timer.Stop()
	for why := Start; ctx.Err() == nil; {
		s.ran.Store(int64(time.Since(s.runner.born)))
		watched := s.runner.watch(s.Files) // before the run reads them
		next := s.Do(ctx, why|s.take())
		if next.end {
			return
		}
		why = s.sleep(ctx, timer, next, watched)
	}
}

func (s *sleeper) unrunFor() time.Duration {
	return time.Since(s.runner.born) - time.Duration(s.ran.Load())
}

func (s *sleeper) raise(why Cause) {
	if !Cause(s.causes.Or(uint32(why))).Has(why) {
		select {
		case s.signal <- struct{}{}:
		default:
		}
	}
}

// take returns and clears the causes that the coming run serves.
func (s *sleeper) take() Cause {
	why := Cause(s.causes.Swap(0))
	select {
	case <-s.Bell:
		why |= Rung
	default:
	}
	return why
}

// delay is how long the job waits after a cause; 0 if that does not wake it.
func (s *sleeper) delay(why Cause) time.Duration {
	switch {
	case why == Own:
		return s.Own
	case why == Others:
		return s.Others
	case why == File && len(s.Files) == 0:
		return 0
	case why == File:
		return fileDelay
	}
	return AtOnce
}

// firstTimer is the time until the job is due, or must poll for changes that nothing reports.
func (s *sleeper) firstTimer(next Next, watched bool) (in time.Duration, why Cause) {
	in = never
	sooner := func(d time.Duration, cause Cause) {
		if d < in {
			in, why = d, cause
		}
	}
	switch {
	case next.poll:
		sooner(s.runner.Stretch(next.in), Due)
	case next.due:
		sooner(next.in, Due)
	}
	if pace := s.Others; pace > 0 && s.runner.listeners.Load() == 0 {
		if pace == AtOnce {
			pace = blindPoll
		}
		sooner(s.runner.Stretch(pace), Others)
	}
	if !watched {
		sooner(s.runner.Stretch(blindPoll), File)
	}
	return in, why
}

// sleep returns when the job is to run, or ctx has ended. Its times count from its call.
func (s *sleeper) sleep(ctx context.Context, timer *time.Timer, next Next, watched bool) Cause {
	began := time.Now()
	timed, timedBy := s.firstTimer(next, watched)
	for woken := never; ; {
		now, causes := time.Since(began), Cause(s.causes.Load())
		for _, why := range [...]Cause{Own, Others, File, Look} {
			switch delay := s.delay(why); {
			case !causes.Has(why):
			case delay == AtOnce:
				woken = 0
			default:
				woken = min(woken, now+delay)
			}
		}
		at := max(min(timed, woken), next.rest)
		switch {
		case at <= now && timed <= now:
			return timedBy
		case at <= now, causes.Has(Clock):
			return 0
		case at == never:
			timer.Stop()
		default:
			timer.Reset(at - now)
		}
		select {
		case <-ctx.Done():
			return 0
		case <-s.Bell:
			return Rung
		case <-s.signal:
		case <-timer.C:
			s.runner.checkClocks()
		}
	}
}
