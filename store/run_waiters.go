package store

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/wake"
)

// RunWaiters are callers that wait for runs or their steps. The process's relay tells each of its own run (run_news.go), and one
// read after other commits serves them all. Nothing runs while there is none. The zero value is usable, with one database.
type RunWaiters struct {
	Max int // callers at once; 0 means any number

	mu        sync.Mutex
	awaited   map[chan struct{}]runs.AwaitedStep // by the channel that wakes a caller
	stopWatch context.CancelFunc
	isClosed  bool
}

var errTooManyWaiters = errors.New("too many callers wait for runs")

// Await returns once a run has ended or needs an operator, its awaited step has ended, ctx has ended, or w is closed. It also returns
// if the run's workflow has no such step. The caller then reads the run to see which, unless it has got the story of a run that has
// just completed. Its only error is that Max callers wait already.
func (w *RunWaiters) Await(ctx context.Context, db *DB, awaited runs.AwaitedStep) (completed *runs.RunStory, err error) {
	woken, err := w.join(db, awaited)
	if err != nil {
		return nil, err
	}
	defer w.leave(woken)
	news := db.runNews.subscribe(awaited)
	defer db.runNews.unsubscribe(news)
	if awaited.Step != "" || !RunnerOf(db).GoesOn(awaited.Key) { // only after joining, so that no commit falls in between
		w.wakeAtRest(ctx, db, []runs.AwaitedStep{awaited})
	}
	for {
		select {
		case <-news.mayBeAtRest:
			w.wakeAtRest(ctx, db, []runs.AwaitedStep{awaited})
		case completed = <-news.hasEnded:
			return completed, nil
		case <-woken:
			return nil, nil
		case <-ctx.Done():
			return nil, nil
		}
	}
}

// Len is the number of callers that wait.
func (w *RunWaiters) Len() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.awaited)
}

// IsClosed reports whether Close was called.
func (w *RunWaiters) IsClosed() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.isClosed
}

// Close ends all waits, also later ones.
func (w *RunWaiters) Close() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.isClosed = true
	for woken := range w.awaited {
		w.wake(woken)
	}
}

func (w *RunWaiters) join(db *DB, awaited runs.AwaitedStep) (woken chan struct{}, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	woken = make(chan struct{})
	switch {
	case w.isClosed:
		close(woken)
		return woken, nil
	case w.Max > 0 && len(w.awaited) >= w.Max:
		return nil, errTooManyWaiters
	case len(w.awaited) == 0:
		w.awaited = map[chan struct{}]runs.AwaitedStep{}
		var ctx context.Context
		ctx, w.stopWatch = context.WithCancel(context.Background())
		go w.watch(ctx, db)
	}
	w.awaited[woken] = awaited
	return woken, nil
}

func (w *RunWaiters) leave(woken chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()
	_, isWaiting := w.awaited[woken]
	if isWaiting {
		w.wake(woken)
	}
}

// wake needs the lock.
func (w *RunWaiters) wake(woken chan struct{}) {
	close(woken)
	delete(w.awaited, woken)
	if len(w.awaited) == 0 {
		w.stopWatch()
	}
}

// readAfter is how soon a read follows a commit of which no relay tells, such as an operator's act or another process's plan.
const readAfter = 25 * time.Millisecond

// watch rests after each query, so that on a busy database it takes a tenth of a core at most.
func (w *RunWaiters) watch(ctx context.Context, db *DB) {
	poll := 5 * time.Second
	if db.OnServer() { // there a process without a relay notices the commits of others only once a second
		poll = 100 * time.Millisecond
	}
	db.Jobs().Run(ctx, wake.Job{After: readAfter, Own: readAfter, Others: readAfter, Do: func(ctx context.Context, _ wake.Cause) wake.Next {
		w.mu.Lock()
		all := slices.Collect(maps.Values(w.awaited))
		w.mu.Unlock()
		began := time.Now()
		w.wakeAtRest(ctx, db, all)
		return wake.Poll(poll).NotBefore(min(9*time.Since(began), time.Second))
	}})
}

func (w *RunWaiters) wakeAtRest(ctx context.Context, db *DB, all []runs.AwaitedStep) {
	var keys []string
	var ids []int64
	var steps []runs.AwaitedStep
	for _, awaited := range all {
		keys = append(keys, awaited.Key)
		if awaited.RunID != 0 {
			ids = append(ids, awaited.RunID)
		}
		if awaited.Step != "" {
			steps = append(steps, awaited)
		}
	}
	keys = slices.Compact(slices.Sorted(slices.Values(keys)))
	var runsAtRest []string
	var ended []int64
	var stepsAtRest map[runs.AwaitedStep]bool
	_ = db.View(ctx, func(tx *outbox.Tx) (err error) { // the next query may succeed, and the caller's own read reports a lasting error
		runsAtRest, err = runs.In(tx).RunsAtRest(keys)
		if err != nil {
			return err
		}
		ended, err = runs.EndedRuns(runs.In(tx), ids)
		if err != nil {
			return err
		}
		stepsAtRest, err = runs.StepsAtRest(runs.In(tx), steps)
		return err
	})
	w.mu.Lock()
	defer w.mu.Unlock()
	for woken, awaited := range w.awaited {
		if stepsAtRest[awaited] || slices.Contains(runsAtRest, awaited.Key) || slices.Contains(ended, awaited.RunID) {
			w.wake(woken)
		}
	}
}
