package app_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"comanda/relay/queue"
	"comanda/store/lab/testrun"
)

func TestFuncCanWaitOrReportAnOutageWithoutUsingItsBudget(t *testing.T) {
	testrun.Slow(t, "a relay")
	synctest.Test(t, func(t *testing.T) {
		down := fmt.Errorf("%w: connection refused", queue.ErrUnavailable)
		results := []error{
			errors.New("a failure"),
			fmt.Errorf("not indexed yet: %w", queue.Later(time.Minute)),
			queue.Later(0),
			down, down, down,
		}
		var mu sync.Mutex
		var attempts []int
		var times []time.Time
		do := func(_ context.Context, t rawTicket) error {
			mu.Lock()
			defer mu.Unlock()
			attempts = append(attempts, t.Attempt)
			times = append(times, time.Now())
			if len(attempts) > len(results) {
				return nil
			}
			return results[len(attempts)-1]
		}
		r := newRig(t)
		r.inGo(goEffect("mail", do, queue.EffectOptions{RetryBudget: 2, RetryBase: time.Second}))
		r.embed("relay").add("mail", "ana")
		time.Sleep(2 * time.Minute)

		r.wantRows(`SELECT status, failures FROM outbox`, "done 1")
		mu.Lock()
		defer mu.Unlock()
		if want := []int{1, 2, 2, 2, 2, 2, 2}; !slices.Equal(attempts, want) {
			t.Fatalf("the calls had the numbers %v, want %v", attempts, want)
		}
		for call, want := range map[int]time.Duration{2: time.Minute, 3: time.Second} {
			waited := times[call].Sub(times[call-1])
			if waited < want || waited > want+time.Second {
				t.Errorf("call %d came after %s, want %s", call+1, waited, want)
			}
		}
	})
}
