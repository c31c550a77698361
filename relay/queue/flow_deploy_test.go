package queue_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"comanda/e2e/comandatest"
	"comanda/relay/queue"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

// deployed is a workflow in one of its releases. Its run waits for a signal between the steps pay and ship.
type deployed[R any] struct {
	result     R
	isOptional bool // pay
	readsGift  bool // ship
	gift       string
	undone     chan string
}

func (d deployed[R]) workflow() *queue.Workflow[struct{}, string] {
	return queue.Define("w", func(f plainFlow) queue.Handle[string] {
		var reads []queue.AnyHandle
		if d.gift != "deleted" {
			gift := giving(f, "gift", "ribbon").Undo(func(_ plainCall, result string) error { d.undone <- result; return nil })
			if d.gift == "removed" {
				gift.Removed()
			}
			if d.readsGift {
				reads = append(reads, gift)
			}
		}
		pay := giving(f, "pay", d.result).Undo(func(plainCall, R) error { return nil })
		if d.isOptional {
			reads = append(reads, pay.When(queue.Compute(f, "never", func(plainCall) (bool, error) { return false, nil }).After()))
		} else {
			reads = append(reads, pay)
		}
		queue.Wait(f, consent, 0)
		return giving(f, "ship", "shipped", reads...)
	})
}

type (
	payment struct {
		ID string `json:"id"`
	}
	longerPayment struct {
		payment
		Cents int `json:"cents"`
	}
)

func TestDeployNeverGivesAFunctionAZero(t *testing.T) {
	paid := deployed[payment]{result: payment{"p1"}}
	for name, c := range map[string]struct {
		before, after *queue.Workflow[struct{}, string]
		says          string // both Diff and the run; "" if it goes on
	}{
		"nothing has changed":   {paid.workflow(), paid.workflow(), ""},
		"a step is kept":        {paid.workflow(), deployed[payment]{gift: "removed"}.workflow(), ""},
		"a handle is new":       {paid.workflow(), deployed[payment]{readsGift: true}.workflow(), "it lacks the result of step gift"},
		"an array is longer":    {deployed[[1]int]{}.workflow(), deployed[[2]int]{}.workflow(), "it has no member [1]"},
		"a type is another":     {paid.workflow(), deployed[int]{}.workflow(), "the result of step pay: the JSON does not decode into int"},
		"a field is new":        {paid.workflow(), deployed[longerPayment]{}.workflow(), "the result of step pay: it has no member cents"},
		"a step is now certain": {deployed[*payment]{isOptional: true}.workflow(), deployed[*payment]{}.workflow(), "step pay"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			path := waitingRun(t, c.before)
			report := must(queue.Diff(t.Context(), queue.Config{Database: path, Tasks: []queue.Task{c.after}}, 0))
			wantText(t, report.String(), "the code of its functions can't be compared")
			_, stop, _ := strings.Cut(report.String(), "1 unfinished run would wait at ship; ")
			if (stop == "") != (c.says == "") || !strings.Contains(stop, c.says) || (c.says != "" && report.IsSafe()) {
				t.Errorf("want %q in\n%s", c.says, report)
			}

			run := c.after.Run(start(t, path, c.after), "1")
			must(run.Signal(t.Context(), nil, consent.Event("answer", "yes")))
			if _, err := run.Await(t.Context()); c.says == "" {
				noError(t, err)
			} else {
				wantError(t, err, queue.ErrNeedsOperator, c.says)
				wantText(t, must(run.Status(t.Context())).State, "running")
			}
		})
	}
}

// waitingRun returns a closed database with one run that waits for its signal.
func waitingRun[I any](t *testing.T, w *queue.Workflow[I, string]) (path string) {
	path = storetest.Path(t)
	q := start(t, path, w)
	must(w.Run(q, "1").Start(t.Context(), nil, *new(I), nil))
	testrun.Await(t, "the run to wait", func() bool {
		return rows(t, path, `SELECT count(*) FROM run_steps WHERE step = 'consent'`) == "[[1]]"
	})
	noError(t, q.Close())
	return path
}

func TestRemovedStepIsStillUndone(t *testing.T) {
	t.Parallel()
	path := waitingRun(t, deployed[int]{}.workflow())
	report := must(queue.Diff(t.Context(), queue.Config{Database: path, Tasks: []queue.Task{deployed[int]{gift: "deleted"}.workflow()}}, 0))
	wantText(t, report.String(), "would wait at the undo of gift; run 1: the program lacks w.gift.undo")

	release := deployed[int]{gift: "removed", undone: make(chan string, 1)}
	w := release.workflow()
	q := start(t, path, w)
	must(w.Run(q, "1").Cancel(t.Context(), nil))
	wantText(t, fmt.Sprint(errOf(w.Run(q, "1").Await(t.Context()))), "cancelled")
	wantText(t, <-release.undone, "ribbon")
}

// The refresh keeps the skip, and the new definition has no condition that could tell.
func TestRefreshGivesNoNilForASkippedStep(t *testing.T) {
	t.Parallel()
	path := waitingRun(t, deployed[*payment]{isOptional: true}.workflow())
	w := queue.Define("w", func(f plainFlow) queue.Handle[string] {
		giving(f, "gift", "ribbon").NeedsNoUndo()
		queue.Compute(f, "never", func(plainCall) (bool, error) { return false, nil }).After()
		pay := giving(f, "pay", &payment{}).NeedsNoUndo()
		queue.Wait(f, consent, 0)
		return giving(f, "ship", "shipped", pay)
	})
	run := w.Run(start(t, path, w), "1")
	command(t, path, "runs", "refresh", "1")
	must(run.Signal(t.Context(), nil, consent.Event("answer", "yes")))
	wantError(t, errOf(run.Await(t.Context())), queue.ErrNeedsOperator, "step pay, which has none (skipped)")
}

func parentOf[P any](input P) *queue.Workflow[struct{}, string] {
	child := queue.Define("child", func(f queue.Flow[P]) queue.Handle[string] {
		return queue.Do(f, "a", func(queue.Call[P]) (string, error) { return "", nil })
	})
	return queue.Define("w", func(f plainFlow) queue.Handle[string] {
		pay := giving(f, "pay", input)
		queue.Wait(f, consent, 0)
		return queue.Child(f, "ship", child, pay)
	})
}

func TestDiffChecksTheInputOfAChild(t *testing.T) {
	t.Parallel()
	path := waitingRun(t, parentOf(payment{"p1"}))
	report := must(queue.Diff(t.Context(), queue.Config{Database: path, Tasks: []queue.Task{parentOf(longerPayment{})}}, 0))
	wantText(t, report.String(), "would wait at ship; run 1: it has no member cents")
}

func loopOf[I any](next I) *queue.Workflow[*I, string] {
	return queue.Define("w", func(f queue.Flow[*I]) queue.Handle[string] {
		more := queue.Compute(f, "more", func(queue.Call[*I]) (bool, error) { return true, nil })
		f.Again(more, queue.Compute(f, "next", func(queue.Call[*I]) (*I, error) { return &next, nil }))
		return queue.Wait(f, consent, 0)
	})
}

func TestDiffChecksTheNextInputOfALoop(t *testing.T) {
	t.Parallel()
	path := waitingRun(t, loopOf("page 2"))
	report := must(queue.Diff(t.Context(), queue.Config{Database: path, Tasks: []queue.Task{loopOf(2)}}, 0))
	wantText(t, report.String(), "would wait at the next run of its loop; run 1: the input: the JSON does not decode into *int")
}

// The payment comes when its run has been cancelled, and a deploy has changed the input's type.
func TestLateSignalWaitsForAnUndoThatFits(t *testing.T) {
	t.Parallel()
	refunds := make(chan string, 1)
	first, second := refunding[payment](refunds), refunding[longerPayment](refunds)
	with := func(w queue.Task) comandatest.Options {
		return comandatest.Options{Queue: queue.Config{Tasks: []queue.Task{w}}}
	}
	box := comandatest.Open(t, with(first))
	must(first.Run(box.Queue(), "1").Start(t.Context(), nil, payment{"p1"}, nil))
	box.Drain()
	must(first.Run(box.Queue(), "1").Cancel(t.Context(), nil))
	box.Drain()
	box.Stop()

	box.Start(with(second))
	run := second.Run(box.Queue(), "1")
	must(run.Signal(t.Context(), nil, consent.Event("paid", "pay_1")))
	wantError(t, errOf(run.Await(t.Context())), queue.ErrNeedsOperator, "it has no member cents")
	box.Stop()

	box.Start(with(first))
	box.Advance(2 * time.Minute)
	box.Require("1", "cancelled")
	if len(refunds) != 1 {
		t.Error("the payment is not refunded")
	}
}

func refunding[I any](refunds chan<- string) *queue.Workflow[I, string] {
	return queue.Define("w", func(f queue.Flow[I]) queue.Handle[string] {
		return queue.Wait(f, consent, 0).Undo(func(_ queue.Call[I], id string) error { refunds <- id; return nil })
	})
}
