package machine

import (
	"context"
	"slices"
	"sync"
)

// watchers stand in for inotify, on which a bubble can't wait.
type watchers struct {
	mu  sync.Mutex
	all []watcher
}

type watcher struct {
	ctx     context.Context
	path    string
	written chan struct{}
}

// watch signals the writes of all processes to the file at path, until ctx ends.
func (w *watchers) watch(ctx context.Context, path string) <-chan struct{} {
	w.mu.Lock()
	defer w.mu.Unlock()
	written := make(chan struct{}, 1)
	w.all = append(slices.DeleteFunc(w.all, func(o watcher) bool { return o.ctx.Err() != nil }), watcher{ctx, path, written})
	return written
}

func (w *watchers) wrote(path string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, o := range w.all {
		if o.path == path {
			select {
			case o.written <- struct{}{}:
			default: // a signal is pending
			}
		}
	}
}
