package sets

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

type testJob struct{ Member }

// jobsOfOneClaim returns n jobs that were claimed together.
func jobsOfOneClaim(n int) (jobs []*testJob) {
	for range n {
		jobs = append(jobs, &testJob{})
	}
	KeepTogether(jobs)
	return jobs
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
		"there is no backlog":         {true, Unforeseen, quick, 0, []int{1, 1}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g := New[*testJob](2, false)
				var sizes []int
				join := func(j *testJob) {
					_ = g.Join(j, 0, c.foreseen, func(jobs []*testJob) error {
						sizes = append(sizes, len(jobs))
						time.Sleep(write)
						return nil
					})
				}
				join(&testJob{}) // so that it knows the time of a write
				jobs := []*testJob{{}, {}}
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
		g := New[*testJob](3, false)
		jobs := jobsOfOneClaim(3)
		join := func(j *testJob) {
			_ = g.Join(j, 0, time.Minute, func([]*testJob) error {
				time.Sleep(write)
				return nil
			})
		}
		join(jobs[0])
		jobs[1].LeaveSets()
		began := time.Now()
		join(jobs[2])
		if waited := time.Since(began) - write; waited != 0 {
			t.Errorf("it has waited for %v", waited)
		}
	})
}

func TestSetWaitsOnlyForItsClaims(t *testing.T) {
	const write = time.Second
	for name, c := range map[string]struct {
		claimed                 int
		secondAfter, firstWaits time.Duration
	}{
		"a lone refund":      {1, time.Millisecond, 0},
		"the other is quick": {2, time.Millisecond, time.Millisecond},
		"the other hangs":    {2, time.Minute, longestKeptWait},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g := New[*testJob](16, true)
				g.took = write
				jobs := append(jobsOfOneClaim(c.claimed), &testJob{})
				join := func(j *testJob) { _ = g.Join(j, 0, Unforeseen, func([]*testJob) error { return nil }) }
				var second sync.WaitGroup
				second.Go(func() {
					time.Sleep(c.secondAfter)
					join(jobs[1])
				})
				began := time.Now()
				join(jobs[0])
				if waited := time.Since(began); waited != c.firstWaits {
					t.Errorf("it waited %v, want %v", waited, c.firstWaits)
				}
				second.Wait()
			})
		})
	}
}
