package relay

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store"
)

func TestSetLingersOnlyWhileThatPays(t *testing.T) {
	const quick, write = longestLinger / 4, time.Second
	for name, c := range map[string]struct {
		claimed                           int // tickets of the jobs' claim
		foreseen, secondAfter, firstWaits time.Duration
		sizes                             []int
	}{
		"the other comes as foreseen": {1, quick, quick, quick, []int{2}},
		"the other hangs":             {1, quick, time.Minute, longestLinger, []int{1, 1}},
		"requests are slow":           {1, longestLinger, quick, 0, []int{1, 1}},
		"slow ones began together":    {2, time.Minute, 2 * longestLinger, 2 * longestLinger, []int{2}},
		"one of those hangs":          {2, time.Minute, time.Minute, longestClaimWait, []int{1, 1}},
		"there is no backlog":         {2, unforeseen, quick, 0, []int{1, 1}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g := newGathering(2)
				var sizes []int
				join := func() {
					_ = g.join(&job{claim: store.Claim{Tickets: make([]store.Ticket, c.claimed)}}, 0, c.foreseen, func(jobs []*job) error {
						sizes = append(sizes, len(jobs))
						time.Sleep(write)
						return nil
					})
				}
				join() // so that it knows the time of a write
				var second sync.WaitGroup
				second.Go(func() {
					time.Sleep(c.secondAfter)
					join()
				})
				began := time.Now()
				join()
				waited := time.Since(began) - write
				second.Wait()
				if waited != c.firstWaits || !slices.Equal(sizes[1:], c.sizes) {
					t.Errorf("sets of %v after %v, want %v after %v", sizes[1:], waited, c.sizes, c.firstWaits)
				}
			})
		})
	}
}
