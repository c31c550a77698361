package relay

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/outbox"
)

// jobsOfOneClaim returns n jobs that were claimed together.
func jobsOfOneClaim(n int) []*job {
	return withJobs(outbox.Claim{Tickets: make([]outbox.Ticket, n)}).jobs
}

func TestSetLingersOnlyWhileThatPays(t *testing.T) {
	const quick, write = longestLinger / 4, time.Second
	for name, c := range map[string]struct {
		shareAClaim                       bool
		foreseen, secondAfter, firstWaits time.Duration
		sizes                             []int
	}{
		"the other comes as foreseen": {false, quick, quick, quick, []int{2}},
		"the other hangs":             {false, quick, time.Minute, longestLinger, []int{1, 1}},
		"requests are slow":           {false, longestLinger, quick, 0, []int{1, 1}},
		"slow ones began together":    {true, time.Minute, 2 * longestLinger, 2 * longestLinger, []int{2}},
		"one of those hangs":          {true, time.Minute, time.Minute, longestClaimWait, []int{1, 1}},
		"there is no backlog":         {true, unforeseen, quick, 0, []int{1, 1}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g := newGathering(2)
				var sizes []int
				join := func(j *job) {
					_ = g.join(j, 0, c.foreseen, func(jobs []*job) error {
						sizes = append(sizes, len(jobs))
						time.Sleep(write)
						return nil
					})
				}
				join(&job{}) // so that it knows the time of a write
				jobs := []*job{{}, {}}
				if c.shareAClaim {
					jobs = jobsOfOneClaim(2)
				}
				var second sync.WaitGroup
				second.Go(func() {
					time.Sleep(c.secondAfter)
					join(jobs[1])
				})
				began := time.Now()
				join(jobs[0])
				waited := time.Since(began) - write
				second.Wait()
				if waited != c.firstWaits || !slices.Equal(sizes[1:], c.sizes) {
					t.Errorf("sets of %v after %v, want %v after %v", sizes[1:], waited, c.sizes, c.firstWaits)
				}
			})
		})
	}
}

// Of the other two jobs, one was recorded in an earlier set, and one has ended without joining any.
func TestLastJobOfAClaimDoesNotWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const write = time.Second
		g := newGathering(3)
		jobs := jobsOfOneClaim(3)
		join := func(j *job) {
			_ = g.join(j, 0, time.Minute, func([]*job) error {
				time.Sleep(write)
				return nil
			})
		}
		join(jobs[0])
		jobs[1].hasEnded.Store(true)
		began := time.Now()
		join(jobs[2])
		if waited := time.Since(began) - write; waited != 0 {
			t.Errorf("it has waited for %v", waited)
		}
	})
}
