package queue_test

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"comanda/relay/queue"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
)

func TestOperatorsActs(t *testing.T) {
	ctx := t.Context()
	var called sync.Map
	pay := queue.NewEffect("pay", func(_ context.Context, t queue.Ticket[int]) error {
		_, isRepeat := called.LoadOrStore(t.Key, true)
		if isRepeat {
			return nil
		}
		return errors.New("a timeout")
	}, &queue.EffectOptions{RetryBudget: 1, RetryBase: soon.RetryBase})
	database := storetest.Path(t)
	outcomes := make(chan string, 10)
	q := open(t, queue.Config{Database: database, Tasks: []queue.Task{pay}, OnAttempt: func(a queue.Attempt) {
		outcomes <- fmt.Sprint(a.Effect, " ", a.Key, " ", a.Outcome)
		panic("a callback's bug changes no outcome")
	}})
	q.Start()
	for _, key := range []string{"retry", "discard", "resolve"} {
		must(pay.Add(ctx, q, nil, queue.Ticket[int]{Key: key, Payload: 5}))
		awaitState(t, q, key, "review")
		wantText(t, <-outcomes, "pay "+key+" failed")
	}

	page := must(q.Tickets(ctx, queue.TicketFilter{Task: "pay", State: "review", Limit: 2}))
	rest := must(q.Tickets(ctx, queue.TicketFilter{State: "review", Before: page[1].ID}))
	if page[0].Key != "resolve" || page[0].Payload != "5" || len(rest) != 1 || rest[0].Key != "retry" {
		t.Errorf("the pages are %+v and %+v", page, rest)
	}
	wantError(t, errOf(q.Tickets(ctx, queue.TicketFilter{State: "failed"})), queue.ErrInvalid, `"dead"`)

	act := queue.Act{Who: "support", Reason: "asked the bank"}
	wantError(t, q.Retry(ctx, "retry", act), queue.ErrNotAllowed, "Act.Confirm")
	wantError(t, q.Retry(ctx, "other", act), queue.ErrNotFound, "other")
	wantError(t, q.Discard(ctx, "discard", queue.Act{}), queue.ErrInvalid, "Reason")
	noError(t, q.Retry(ctx, "retry", queue.Act{Confirm: true}))
	noError(t, q.Discard(ctx, "discard", act))
	noError(t, q.Resolve(ctx, "resolve", true, act))
	awaitState(t, q, "retry", "done")
	awaitState(t, q, "discard", "discarded")
	awaitState(t, q, "resolve", "done")
	wantText(t, <-outcomes, "pay retry done")
	wantText(t, rows(t, database, `SELECT effect_type, how FROM ledger WHERE effect_key = 'resolve'`), "pay by hand")
	wantText(t, rows(t, database, `SELECT detail FROM operator_log WHERE who = 'support'`), "asked the bank")
}

func TestAwaitResultAndListRuns(t *testing.T) {
	ctx := t.Context()
	session := queue.NewEffectWithResult("session", func(_ context.Context, t queue.Ticket[int]) (int, error) {
		if t.Payload < 0 {
			return 0, queue.ErrPermanent
		}
		return t.Payload + 1, nil
	}, nil)
	steps := []queue.Step{
		{Name: "session", Do: session, FailWhen: ".result == 1"},
		{Name: "paid", After: []string{"session"}, Signal: queue.Signal[int]("paid")},
	}
	w := &queue.Workflow[int, any]{Name: "w", Steps: steps}
	q := start(t, storetest.Path(t), w)
	good, bad := w.Run(q, "good"), w.Run(q, "bad")
	must(good.Start(ctx, nil, 7, nil))
	must(bad.Start(ctx, nil, -1, nil))

	result := must(queue.AwaitResult[int](ctx, good, "session"))
	if result != 8 {
		t.Errorf("the result is %d", result)
	}
	wantError(t, errOf(queue.AwaitResult[int](ctx, good, "sesion")), queue.ErrNotFound, "sesion")
	wantError(t, errOf(queue.AwaitResult[int](ctx, bad, "session")), queue.ErrNeedsOperator, "refused")

	all := must(q.Runs(ctx, queue.RunFilter{Workflow: "w", State: "running"}))
	waiting := must(q.Runs(ctx, queue.RunFilter{NeedsOperator: true}))
	if len(all) != 2 || len(waiting) != 1 || waiting[0].Key != "bad" || waiting[0].WaitsFor != "refused" {
		t.Errorf("all: %+v, waiting: %+v", all, waiting)
	}

	hence := time.Now().Add(time.Hour)
	for filter, want := range map[queue.RunFilter]int{
		{Cause: "refused"}: 1, {Step: "none"}: 0, {HTTPStatus: 400}: 0, {Since: hence}: 0, {Until: hence}: 2, {Until: time.UnixMilli(0)}: 0,
	} {
		found := must(q.Runs(ctx, filter))
		if len(found) != want {
			t.Errorf("%+v finds %d runs, want %d", filter, len(found), want)
		}
	}
	wantError(t, errOf(q.Runs(ctx, queue.RunFilter{Cause: "typo"})), queue.ErrInvalid, "typo")
	wantError(t, errOf(q.Runs(ctx, queue.RunFilter{HTTPStatus: 4})), queue.ErrInvalid, "HTTPStatus")

	declined := w.Run(q, "declined")
	must(declined.Start(ctx, nil, 0, nil))
	result, err := queue.AwaitResult[int](ctx, declined, "session")
	if err == nil {
		t.Errorf("a step that has failed has the result %d", result)
	}
}

func TestCatchUp(t *testing.T) {
	pgtest.FileOnly(t, "a backup")
	ctx, mail, database := t.Context(), nothing[int]("mail"), storetest.Path(t)
	q := start(t, database, mail)
	must(mail.Add(ctx, q, nil, queue.Ticket[int]{Key: "first"}))
	awaitState(t, q, "first", "done")
	noError(t, q.Close())
	backup := filepath.Join(t.TempDir(), "backup.db")
	command(t, database, "backup", backup)
	command(t, database, "restore", backup)

	q = start(t, database, mail)
	must(mail.Add(ctx, q, nil, queue.Ticket[int]{Key: "perhaps sent"}))
	awaitState(t, q, "perhaps sent", "review")
	noError(t, q.CatchUp(ctx, queue.Act{}))
	must(mail.Add(ctx, q, nil, queue.Ticket[int]{Key: "new"}))
	awaitState(t, q, "new", "done")
}
