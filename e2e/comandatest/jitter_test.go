package comandatest_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"comanda/e2e/comandatest"
	"comanda/relay/queue"
)

func TestRetriesComeAtTheSameTimesInEveryRun(t *testing.T) {
	t.Parallel()
	play := func() (calls []time.Duration) {
		began := time.Date(2030, time.January, 1, 0, 0, 0, 0, time.UTC)
		var box *comandatest.Box
		opt := mailBy(func(context.Context, queue.Ticket[any]) error {
			calls = append(calls, box.Now().Sub(began))
			return errors.New("down")
		})
		opt.Now = began
		box = comandatest.Open(t, opt)
		box.Add(mail("1"))
		box.Advance(time.Minute)
		return calls
	}
	first, second := play(), play()
	if len(first) < 3 || !slices.Equal(first, second) {
		t.Errorf("the calls come after %v, and in another run after %v", first, second)
	}
}
