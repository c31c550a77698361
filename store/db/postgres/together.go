package postgres

import "sync"

// Together lets calls that come at the same time share round trips. Its zero value is ready.
type Together[T any] struct {
	turn sync.Mutex // held by the call that serves a company
	mu   sync.Mutex
	next *company[T]
}

type company[T any] struct {
	items  []T
	served sync.Once
}

// Do returns when one of the calls that waited with it has run its serve for all their items.
func (t *Together[T]) Do(item T, serve func([]T)) {
	t.mu.Lock()
	if t.next == nil {
		t.next = &company[T]{}
	}
	c := t.next
	c.items = append(c.items, item)
	t.mu.Unlock()
	c.served.Do(func() {
		t.turn.Lock()
		defer t.turn.Unlock()
		t.mu.Lock()
		t.next = nil
		t.mu.Unlock()
		serve(c.items)
	})
}
