//go:build integration

package postgres

import (
	"sync"

	"comanda/e2e/internal/histories"
)

// history is safe for concurrent use.
type history struct {
	mu    sync.Mutex
	deeds []histories.Deed
}

// add notes a deed, which stays open unless it was answered.
func (h *history) add(d histories.Deed, answered bool) bool {
	if !answered {
		d.Back = histories.Never
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.deeds = append(h.deeds, d)
	return answered
}

func (h *history) count(is func(histories.Deed) bool) (n int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, d := range h.deeds {
		if is(d) {
			n++
		}
	}
	return n
}
