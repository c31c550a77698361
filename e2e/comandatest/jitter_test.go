package comandatest_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"comanda/e2e/comandatest"
	"comanda/handlers/ticket"
	"comanda/relay/queue"
)

func TestRetriesComeAtTheSameTimesInEveryRun(t *testing.T) {
	t.Parallel()
	programs := map[string]func(fail func() error) comandatest.Options{
		"app": func(fail func() error) comandatest.Options {
			return mailBy(func(context.Context, ticket.Ticket) error { return fail() })
		},
		"queue": func(fail func() error) comandatest.Options {
			send := queue.NewEffect("mail", func(context.Context, queue.Ticket[struct{}]) error { return fail() }, nil)
			return comandatest.Options{Queue: queue.Config{Tasks: []queue.Task{send}}}
		},
	}
	for name, program := range programs {
		play := func() (calls []time.Duration) {
			began := time.Date(2030, time.January, 1, 0, 0, 0, 0, time.UTC)
			var box *comandatest.Box
			opt := program(func() error {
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
			t.Errorf("%s: the calls come after %v, and in another run after %v", name, first, second)
		}
	}
}
