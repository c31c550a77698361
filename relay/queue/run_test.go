package queue_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"comanda/e2e/comandatest"
	"comanda/relay/queue"
	"comanda/store/enqueue"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

type (
	purchase struct{ Cents int }
	receipt  struct{ ID string }
)

const approved = queue.Signal[bool]("approved")

// newCheckout books each key once.
func newCheckout(book map[string]int) *queue.Workflow[purchase, receipt] {
	charge := queue.NewEffectWithResult("charge", func(_ context.Context, t queue.Ticket[purchase]) (receipt, error) {
		if t.Payload.Cents < 0 {
			return receipt{}, fmt.Errorf("%w: declined", queue.ErrPermanent)
		}
		book[t.Key] = t.Payload.Cents
		return receipt{ID: t.Key}, nil
	}, nil)
	void := queue.NewEffect("void", func(_ context.Context, t queue.Ticket[queue.Undo[purchase, receipt]]) error {
		book[t.Key] = -book[t.Payload.Result.ID]
		return nil
	}, nil)
	return &queue.Workflow[purchase, receipt]{Name: "checkout", Output: ".steps.charge", Steps: []queue.Step{
		{Name: "charge", Do: charge, Undo: void},
		{Name: "approval", After: []string{"charge"}, Signal: approved, Timeout: time.Hour, FailWhen: ".result | not"},
	}}
}

func inBox(tasks ...queue.Task) comandatest.Options {
	return comandatest.Options{Queue: queue.Config{Tasks: tasks}}
}

func wantRunError(t *testing.T, err error, want queue.RunError) {
	t.Helper()
	var got *queue.RunError
	if !errors.As(err, &got) || *got != want {
		t.Fatalf("%v, want %v", err, &want)
	}
}

func TestHandleOutlastsACrashAtEveryPoint(t *testing.T) {
	testrun.Slow(t, "many starts")
	comandatest.CrashAtEveryPoint(t, func(t *testing.T, open func(comandatest.Options) *comandatest.Box) {
		book := map[string]int{}
		checkout := newCheckout(book)
		run := checkout.Run(open(inBox(checkout)).Queue(), "1")
		must(run.Start(t.Context(), nil, purchase{500}, nil))
		must(run.Signal(t.Context(), nil, approved.Event("no", false)))
		wantRunError(t, errOf(run.Await(t.Context())), queue.RunError{State: "rolled_back", Step: "approval", Cause: "fail_when"})
		charge := must(queue.Result[receipt](must(run.Status(t.Context())), "charge")).ID
		if len(book) != 2 || book[charge] != 500 || book[charge+":undo"] != -500 {
			t.Errorf("the bank has %v", book)
		}
	})
}

func TestAwaitTellsHowARunHasEnded(t *testing.T) {
	ctx := t.Context()
	checkout := newCheckout(map[string]int{})
	var causes []string
	checkout.OnEnd = queue.NewEffect("ended", func(_ context.Context, t queue.Ticket[queue.End[receipt]]) error {
		causes = append(causes, t.Payload.Error.Cause)
		return nil
	}, nil)
	box := comandatest.Open(t, inBox(checkout))
	begin := func(key string, cents int) queue.Run[purchase, receipt] {
		run := checkout.Run(box.Queue(), key)
		must(run.Start(ctx, nil, purchase{cents}, nil))
		return run
	}
	wantRunError(t, errOf(begin("declined", -1).Await(ctx)), queue.RunError{State: "rolled_back", Step: "charge", Cause: "rejected", Message: "refused for good: declined"})

	late, cancelled := begin("late", 1), begin(strings.Repeat("k", 1000), 1)
	box.Drain()
	must(cancelled.Cancel(ctx, nil))
	wantRunError(t, errOf(cancelled.Await(ctx)), queue.RunError{State: "cancelled", Cause: "cancelled"})
	box.Advance(2 * time.Hour)
	wantRunError(t, errOf(late.Await(ctx)), queue.RunError{State: "rolled_back", Step: "approval", Cause: "timeout"})
	if fmt.Sprint(causes) != "[rejected cancelled timeout]" {
		t.Errorf("OnEnd got %v", causes)
	}

	discarded := begin("discarded", 1)
	must(box.Command("tickets", "discard", fmt.Sprint(must(discarded.Status(ctx)).ID), "--reason", "a test"))
	wantRunError(t, errOf(discarded.Await(ctx)), queue.RunError{State: "cancelled", Cause: "cancelled", Message: "a test"})
}

func TestSignalThatOnlyWakesMayHaveAnyData(t *testing.T) {
	w := &queue.Workflow[int, map[string]any]{Name: "w", Steps: []queue.Step{
		{Name: "wait", Signal: approved, Timeout: time.Hour, OnlyWakes: true},
	}}
	box := comandatest.Open(t, inBox(w))
	keys := []string{box.Signal("1", "approved", `{"is":"no boolean"}`), box.Signal("1", "approved", `"`+strings.Repeat("x", 60_000)+`"`)}
	box.Drain()
	run := w.Run(box.Queue(), "1")
	must(run.Start(t.Context(), nil, 0, nil))
	output := must(run.Await(t.Context()))
	if fmt.Sprint(output) != "map[wait:<nil>]" {
		t.Errorf("the output is %v", output)
	}
	keys = append(keys, box.Signal("1", "approved", `null`))
	box.Drain()
	for _, key := range keys {
		awaitState(t, box.Queue(), key, "done")
	}
}

func TestDefaultOutputHasLargeResults(t *testing.T) {
	large := strings.Repeat("x", 60_000)
	fetch := queue.NewEffectWithResult("fetch", func(context.Context, queue.Ticket[int]) (string, error) { return large, nil }, nil)
	type output struct{ Pages []string }
	w := &queue.Workflow[[]int, output]{Name: "w", Steps: []queue.Step{{Name: "pages", Do: fetch, Each: ".input"}}}
	run := w.Run(comandatest.Open(t, inBox(w)).Queue(), "1")
	must(run.Start(t.Context(), nil, make([]int, 20), nil))
	pages := must(run.Await(t.Context())).Pages
	if len(pages) != 20 || pages[19] != large {
		t.Errorf("%d pages", len(pages))
	}
}

func TestPayloadOfAnotherTypeReachesNoFunction(t *testing.T) {
	book := map[string]int{}
	checkout := newCheckout(book)
	checkout.Steps[0].Payload = ".input | {Cents: .cents?}"
	box := comandatest.Open(t, inBox(checkout))
	box.Add(enqueue.Ticket{Type: "charge", Key: "raw", AggregateID: "1", Payload: []byte(`{"Cents":"five"}`)})
	run := checkout.Run(box.Queue(), "1")
	must(run.Start(t.Context(), nil, purchase{500}, nil))

	wantError(t, errOf(run.Await(t.Context())), queue.ErrNeedsOperator, "null at .Cents")
	status := must(box.Queue().Ticket(t.Context(), "raw"))
	if status.State != "review" || !strings.Contains(status.Detail, "queue_test.purchase") || len(book) > 0 {
		t.Fatalf("%+v, and the bank has %v", status, book)
	}

	box.Stop()
	box.Start(inBox(newCheckout(book)))
	must(box.Command("runs", "refresh", fmt.Sprint(must(run.Status(t.Context())).ID)))
	junk := box.Signal("1", "approved", `"no"`)
	box.Drain()
	box.Require(junk, "review")
	must(run.Signal(t.Context(), nil, approved.Event("yes", true)))
	if book[must(run.Await(t.Context())).ID] != 500 {
		t.Errorf("after the fix the bank has %v", book)
	}
}

func TestChildIsSignalledByTheKeyInItsPayload(t *testing.T) {
	type question struct{ Run string }
	var key string
	ask := queue.NewEffect("ask", func(_ context.Context, t queue.Ticket[question]) error {
		key = t.Payload.Run
		return nil
	}, nil)
	child := &queue.Workflow[int, struct{}]{Name: "child", Steps: []queue.Step{
		{Name: "ask", Do: ask, Payload: "{Run: $run}"},
		{Name: "approval", Signal: approved},
	}}
	parent := &queue.Workflow[int, struct{}]{Name: "parent", Steps: []queue.Step{{Name: "child", Do: child}}}
	box := comandatest.Open(t, inBox(parent, child))
	run := parent.Run(box.Queue(), "1")
	must(run.Start(t.Context(), nil, 0, nil))
	box.Drain()
	must(child.Run(box.Queue(), key).Signal(t.Context(), nil, approved.Event("yes", true)))
	must(run.Await(t.Context()))
}

func TestOlderRunStillGetsItsSignal(t *testing.T) {
	older, newer := newCheckout(map[string]int{}), newCheckout(nil)
	newer.Steps = newer.Steps[:1]
	box := comandatest.Open(t, inBox(older))
	must(older.Run(box.Queue(), "old").Start(t.Context(), nil, purchase{1}, nil))
	box.Drain()
	box.Stop()
	box.Start(inBox(newer))
	yes := approved.Event("yes", true)
	wantError(t, errOf(newer.Run(box.Queue(), "new").Signal(t.Context(), nil, yes)), queue.ErrInvalid, "no step of checkout")
	must(newer.Run(box.Queue(), "old").Signal(t.Context(), nil, yes))
	box.Drain()
	box.RequireDone("old")
}

func TestLostResponseIsLookedUp(t *testing.T) {
	pay := queue.NewHTTPEffect[purchase]("pay", queue.Endpoint{
		URL: "https://bank.example/pay", Method: "put", Header: map[string]string{"x-version": "2"}, Token: "sk_secret", TokenHeader: "X-Token",
		KeyHeader: "X-Key", IgnoresKeys: true, LookupURL: "https://bank.example/pay/{key}", LookupHasResult: true,
	}, nil)
	w := &queue.Workflow[purchase, receipt]{Name: "w", Steps: []queue.Step{{Name: "pay", Do: pay}}, Output: ".steps.pay"}
	var sends []string
	var key string
	options := inBox(w)
	options.Services = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("X-Version") != "2" || r.Header.Get("X-Token") != "sk_secret" {
			t.Errorf("%s has the headers %v", r.Method, r.Header)
		}
		if r.Method == http.MethodPut {
			key = r.Header.Get("X-Key")
			sends = append(sends, string(must(io.ReadAll(r.Body))))
			panic(http.ErrAbortHandler)
		}
		w.Header().Set("Content-Type", "application/json")
		if r.URL.Path != "/pay/"+key {
			http.Error(w, `{}`, http.StatusNotFound)
			return
		}
		fmt.Fprint(w, `{"id":"p1"}`)
	})
	box := comandatest.Open(t, options)
	run := w.Run(box.Queue(), "1")
	must(run.Start(t.Context(), nil, purchase{5}, nil))
	box.Advance(time.Hour)
	paid := must(run.Await(t.Context()))
	if paid.ID != "p1" || fmt.Sprint(sends) != `[{"Cents":5}]` {
		t.Errorf("%v after the requests %v", paid, sends)
	}
}

func TestStepWithDependentsGoesOnAfterA202OnlyIfTold(t *testing.T) {
	for on202, wantPaths := range map[string]string{"": "[/pay]", "done": "[/pay /ship]"} {
		pay := queue.NewHTTPEffect[purchase]("pay", queue.Endpoint{URL: "https://shop.example/pay", On202: on202}, nil)
		ship := queue.NewHTTPEffect[purchase]("ship", queue.Endpoint{URL: "https://shop.example/ship"}, nil)
		w := &queue.Workflow[purchase, any]{Name: "w", Steps: []queue.Step{{Name: "pay", Do: pay}, {Name: "ship", Do: ship, After: []string{"pay"}}}}
		var paths []string
		options := inBox(w)
		options.Services = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			paths = append(paths, r.URL.Path)
			w.WriteHeader(http.StatusAccepted)
		})
		box := comandatest.Open(t, options)
		must(w.Run(box.Queue(), "1").Start(t.Context(), nil, purchase{5}, nil))
		box.Advance(time.Hour)
		if fmt.Sprint(paths) != wantPaths {
			t.Errorf("with On202 %q the requests are %v", on202, paths)
		}
		reason := box.Tickets("pay")[0].Detail
		if on202 == "" && !strings.Contains(reason, `"done" to On202 in the queue.Endpoint of pay`) {
			t.Errorf("the reason is %q", reason)
		}
	}
}

func TestHandleOnARealQueue(t *testing.T) {
	ctx := t.Context()
	database := storetest.Path(t)
	checkout := newCheckout(map[string]int{})
	single := &queue.Workflow[int, struct{}]{Name: "single", Exclusive: "queue", Steps: []queue.Step{{Name: "a", Signal: approved}}}
	q := open(t, queue.Config{Database: database, Tasks: []queue.Task{checkout, single}})
	run := checkout.Run(q, "1")

	tx := must(storetest.Client(t, database).Begin())
	must(run.Start(ctx, tx, purchase{1}, nil))
	noError(t, tx.Rollback())
	wantError(t, errOf(run.Await(ctx)), queue.ErrNotFound, "commit")

	isFirst := must(run.Start(ctx, nil, purchase{2}, nil))
	if !isFirst || must(run.Start(ctx, nil, purchase{2}, nil)) {
		t.Error("exactly the first start must add the run")
	}
	wantError(t, errOf(run.Start(ctx, nil, purchase{3}, nil)), queue.ErrKeyTaken, "")
	wantError(t, errOf(run.Start(ctx, (*sql.Tx)(nil), purchase{2}, nil)), queue.ErrInvalid, "never begun")
	wantError(t, errOf(single.Run(q, "1").Await(ctx)), queue.ErrNotFound, `belongs to "checkout"`)
	wantError(t, errOf(single.Run(q, "1").Cancel(ctx, nil)), queue.ErrKeyTaken, `belongs to "checkout"`)
	wantError(t, errOf(single.Run(q, "2").Start(ctx, nil, 0, nil)), queue.ErrInvalid, "AggregateID")
	wantError(t, errOf(nothing[int]("other").Add(ctx, q, nil, queue.Ticket[int]{Key: "2"})), queue.ErrInvalid, "Config.Tasks")
	for _, key := range []string{"", "\x00", "\xff"} {
		wantError(t, errOf(checkout.Run(q, key).Start(ctx, nil, purchase{}, nil)), queue.ErrInvalid, "key")
		wantError(t, errOf(checkout.Run(q, key).Await(ctx)), queue.ErrNotFound, "")
		wantError(t, errOf(q.Ticket(ctx, key)), queue.ErrNotFound, "")
	}
	short, cancel := context.WithTimeout(ctx, 10*time.Millisecond)
	defer cancel()
	wantError(t, errOf(run.Await(short)), context.DeadlineExceeded, "Queue.Start")

	// Another queue does the work.
	start(t, database, checkout, single)
	must(run.Signal(ctx, nil, approved.Event("yes", true)))
	must(run.Await(ctx))
	noError(t, q.Health())

	waiting := checkout.Run(q, "3")
	must(waiting.Start(ctx, nil, purchase{1}, nil))
	ended := make(chan error)
	go func() { ended <- errOf(waiting.Await(ctx)) }()
	awaitState(t, q, "3", "done")
	noError(t, q.Close())
	wantError(t, <-ended, queue.ErrClosed, "")
	wantError(t, errOf(waiting.Cancel(ctx, nil)), queue.ErrClosed, "")
	wantError(t, q.Health(), queue.ErrClosed, "")
}

func TestRetention(t *testing.T) {
	ctx := t.Context()
	ping := nothing[int]("ping")
	brief := &queue.Workflow[int, struct{}]{Name: "brief", Steps: []queue.Step{{Name: "a", Do: ping}}}
	lasting := &queue.Workflow[int, struct{}]{Name: "lasting", Steps: brief.Steps, Retention: 100 * time.Hour}
	box := comandatest.Open(t, comandatest.Options{Queue: queue.Config{Tasks: []queue.Task{brief, lasting}, Retention: time.Hour}})
	q := box.Queue()
	must(ping.Add(ctx, q, nil, queue.Ticket[int]{Key: "ping"}))
	must(brief.Run(q, "brief").Start(ctx, nil, 0, nil))
	must(lasting.Run(q, "lasting").Start(ctx, nil, 0, nil))
	box.Advance(2 * time.Hour)
	must(box.Command("prune", "--trust-clock"))

	wantError(t, errOf(q.Ticket(ctx, "ping")), queue.ErrPruned, "")
	wantError(t, errOf(brief.Run(q, "brief").Await(ctx)), queue.ErrPruned, "")
	must(lasting.Run(q, "lasting").Await(ctx))
	if must(brief.Run(q, "brief").Start(ctx, nil, 0, nil)) {
		t.Error("a pruned key has started a run")
	}
}
