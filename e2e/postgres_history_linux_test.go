package e2e

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"
)

// deed is one call in a history, with its answer.
type deed struct {
	key    string // the account, order or currency; each has a history of its own
	do     string
	id     int // among the key's orders, payments or refunds
	amount int

	call, back int64 // back is never for an open call
	yes        bool
	repeat     bool
	balance    int
	limit      int
	seq        int64 // of the row that it wrote, if that was looked up
}

func (d deed) String() string {
	back := "open"
	if d.back != never {
		back = time.Duration(d.back).String()
	}
	return fmt.Sprintf("%v to %s: %s #%d of %d → yes %t, repeat %t, balance %d, limit %d, seq %d", time.Duration(d.call), back, d.do, d.id, d.amount, d.yes, d.repeat, d.balance, d.limit, d.seq)
}

// history is safe for concurrent use.
type history struct {
	mu    sync.Mutex
	deeds []deed
}

// add notes a deed, which stays open unless it was answered.
func (h *history) add(d deed, answered bool) bool {
	if !answered {
		d.back = never
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.deeds = append(h.deeds, d)
	return answered
}

func (h *history) count(is func(deed) bool) (n int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, d := range h.deeds {
		if is(d) {
			n++
		}
	}
	return n
}

// unexplained returns the histories of those keys whose deeds fit no order in which one writer could have done them.
func unexplained[S comparable](deeds []deed, step func(S, deed) (bool, S)) (faults []string) {
	model := porcupine.Model{
		Init: func() any { return *new(S) },
		Step: func(state, input, _ any) (bool, any) { return step(state.(S), input.(deed)) },
	}
	byKey := map[string][]porcupine.Operation{}
	for _, d := range deeds {
		byKey[d.key] = append(byKey[d.key], porcupine.Operation{Input: d, Call: d.call, Return: d.back})
	}
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		if result := porcupine.CheckOperationsTimeout(model, byKey[key], patience); result != porcupine.Ok {
			lines := []string{fmt.Sprintf("%s: %s", key, result)}
			for _, op := range byKey[key] {
				lines = append(lines, fmt.Sprint(op.Input))
			}
			faults = append(faults, strings.Join(lines, "\n  "))
		}
	}
	return faults
}

// units reads a number without its decimals, which are 0 in these histories.
func units(text string) int {
	whole, _, _ := strings.Cut(text, ".")
	n, _ := strconv.Atoi(whole) // a 0 in its place fits no history
	return n
}
