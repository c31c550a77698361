package store

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"comanda/store/wake"
)

// RunWaiters are callers that wait for runs. One query after a commit serves them all, and nothing runs while there is none. The
// zero value is usable, with one database.
type RunWaiters struct {
	Max int // callers at once; 0 means any number

	mu        sync.Mutex
	keys      map[chan struct{}]string // by the channel that wakes a caller
	stopWatch context.CancelFunc
	isClosed  bool
}

var errTooManyWaiters = errors.New("too many callers wait for runs")

// Await returns nil once the run with a key has ended or needs an operator, ctx has ended, or w is closed. The caller then reads
// the run to see which. Its only error is that Max callers wait already.
func (w *RunWaiters) Await(ctx context.Context, db *DB, key string) error {
	woken, err := w.join(db, key)
	if err != nil {
		return err
	}
	defer w.leave(woken)
	w.wakeAtRest(ctx, db, []string{key}) // only after joining, so that no commit falls in between
	select {
	case <-woken:
	case <-ctx.Done():
	}
	return nil
}

// Len is the number of callers that wait.
func (w *RunWaiters) Len() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.keys)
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
	for woken := range w.keys {
		w.wake(woken)
	}
}

func (w *RunWaiters) join(db *DB, key string) (woken chan struct{}, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	woken = make(chan struct{})
	switch {
	case w.isClosed:
		close(woken)
		return woken, nil
	case w.Max > 0 && len(w.keys) >= w.Max:
		return nil, errTooManyWaiters
	case len(w.keys) == 0:
		w.keys = map[chan struct{}]string{}
		var ctx context.Context
		ctx, w.stopWatch = context.WithCancel(context.Background())
		go w.watch(ctx, db)
	}
	w.keys[woken] = key
	return woken, nil
}

func (w *RunWaiters) leave(woken chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()
	_, isWaiting := w.keys[woken]
	if isWaiting {
		w.wake(woken)
	}
}

// wake needs the lock.
func (w *RunWaiters) wake(woken chan struct{}) {
	close(woken)
	delete(w.keys, woken)
	if len(w.keys) == 0 {
		w.stopWatch()
	}
}

// watch rests after each query, so that on a busy database it takes a tenth of a core at most.
func (w *RunWaiters) watch(ctx context.Context, db *DB) {
	db.Jobs().Run(ctx, wake.Job{Own: wake.AtOnce, Others: 25 * time.Millisecond, Do: func(ctx context.Context, _ wake.Cause) wake.Next {
		w.mu.Lock()
		keys := slices.Compact(slices.Sorted(maps.Values(w.keys)))
		w.mu.Unlock()
		began := time.Now()
		w.wakeAtRest(ctx, db, keys)
		return wake.Poll(5 * time.Second).NotBefore(min(9*time.Since(began), time.Second))
	}})
}

func (w *RunWaiters) wakeAtRest(ctx context.Context, db *DB, keys []string) {
	var atRest []string
	_ = db.View(ctx, func(tx *Tx) (err error) { // the next query may succeed, and the caller's own read reports a lasting error
		atRest, err = tx.RunsAtRest(keys)
		return err
	})
	w.mu.Lock()
	defer w.mu.Unlock()
	for woken, key := range w.keys {
		if slices.Contains(atRest, key) {
			w.wake(woken)
		}
	}
}
