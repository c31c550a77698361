package queue_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"comanda/e2e/comandatest"
	"comanda/relay/queue"
	"comanda/store/lab/testrun"
)

type (
	basket struct {
		Name  string   `json:"name"`
		Lines []string `json:"lines"`
		Gift  bool     `json:"gift"`
	}
	hold struct {
		Line string `json:"line"`
	}
	basketCall = queue.Call[basket]
)

// deeds is a service that honours idempotency keys.
type deeds struct {
	mu    sync.Mutex
	byKey map[string]string
}

func (d *deeds) do(key string, words ...any) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.byKey[key] = strings.TrimSpace(fmt.Sprintln(words...))
}

func (d *deeds) want(t *testing.T, want ...string) {
	t.Helper()
	var got []string
	for _, deed := range d.byKey {
		got = append(got, deed)
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("the service has done %q, want %q", got, want)
	}
}

const consent = queue.Signal[string]("consent")

// shipping has every feature. A basket is rejected after its signal if that says "no". version is told to the label.
func shipping(d *deeds, version int) *queue.Workflow[basket, string] {
	countdown := queue.Define("countdown", func(f queue.Flow[int]) queue.Handle[int] {
		left := queue.Compute(f, "left", func(c queue.Call[int]) (int, error) { return c.Input - 1, nil })
		f.Again(queue.Compute(f, "more", func(c queue.Call[int]) (bool, error) { return left.Of(c) > 0, nil }, left), left)
		return left
	})
	notify := queue.NewEffectWithResult("notify", func(_ context.Context, t queue.Ticket[string]) (int, error) {
		d.do(t.Key, "notify", t.Payload)
		return 7, nil
	}, &queue.EffectOptions{AtLeastOnce: true})

	return queue.Define("shipping", func(f queue.Flow[basket]) queue.Handle[string] {
		charge := queue.DoTx(f, "charge", func(c basketCall, tx *sql.Tx) (cents int, err error) {
			cents = 100 * len(c.Input.Lines)
			return cents, errOf(tx.ExecContext(c, `INSERT INTO my_charges VALUES ($1)`, cents))
		}).UndoTx(func(c basketCall, tx *sql.Tx, cents int) error {
			return errOf(tx.ExecContext(c, `INSERT INTO my_charges VALUES ($1)`, -cents))
		})
		line := queue.ElementOf(queue.Compute(f, "lines", func(c basketCall) ([]string, error) { return c.Input.Lines, nil }))
		holds := queue.Do(f, "hold", func(c basketCall) (hold, error) {
			d.do(c.Key, "hold", line.Of(c))
			return hold{Line: line.Of(c)}, nil
		}, charge).Undo(func(c basketCall, h hold) error {
			d.do(c.Key, "free", h.Line, line.Of(c), charge.Of(c))
			return nil
		}).With(func(s *queue.Step) { s.Parallel = 1 }).Each(line)
		isGift := queue.Compute(f, "is-gift", func(c basketCall) (bool, error) { return c.Input.Gift, nil }).After(charge)
		ribbons := queue.Do(f, "wrap", func(basketCall) ([]string, error) { return nil, nil }).After().
			Undo(func(basketCall, []string) error { return nil }).When(isGift)
		coupon := queue.Do(f, "coupon", func(basketCall) (int, error) { return 0, fmt.Errorf("expired: %w", queue.ErrPermanent) }).
			Options(queue.EffectOptions{RemembersRejections: true}).Optional()
		answer := queue.Wait(f, consent, 24*time.Hour).NeedsNoUndo()
		two := queue.Compute(f, "check", func(c basketCall) (int, error) {
			if answer.Of(c) == "no" {
				return 0, queue.ErrPermanent
			}
			return 2, nil
		}, answer)
		zero := queue.Child(f, "count", countdown, two)
		reads := []queue.AnyHandle{holds, ribbons, coupon, zero, f.RunKey()}
		if version > 1 {
			reads = append(reads, charge)
		}
		label := queue.Do(f, "ship", func(c basketCall) (string, error) {
			label := fmt.Sprint(f.RunKey().Of(c), holds.Of(c), zero.Of(c), " wrap: ", errOf(ribbons.Of(c)), "; coupon: ", errOf(coupon.Of(c)))
			if version > 1 {
				label += fmt.Sprint("; ", charge.Of(c))
			}
			d.do(c.Key, "ship")
			return label, nil
		}, reads...).Delay(time.Hour).Pivot()
		queue.Send[int](f, "notify", notify, answer)
		return label
	})
}

func shippingBox(t *testing.T, open func(comandatest.Options) *comandatest.Box, w queue.Task) *comandatest.Box {
	box := open(comandatest.Options{Queue: queue.Config{Tasks: []queue.Task{w}, Strict: true}})
	must(box.DB().ExecContext(t.Context(), `CREATE TABLE my_charges (cents INTEGER)`))
	return box
}

func opener(t *testing.T) func(comandatest.Options) *comandatest.Box {
	return func(opt comandatest.Options) *comandatest.Box { return comandatest.Open(t, opt) }
}

func wantCharged(t *testing.T, box *comandatest.Box, want string) {
	t.Helper()
	var got string
	noError(t, box.DB().QueryRow(`SELECT group_concat(cents) FROM my_charges`).Scan(&got))
	if got != want {
		t.Errorf("the charges are %s, want %s", got, want)
	}
}

const failedCoupon = "coupon: the step has no result: rejected: expired"

// ship plays one run of two lines, whose signal has an answer.
func ship(t *testing.T, open func(comandatest.Options) *comandatest.Box, isGift bool, answer string) {
	d := &deeds{byKey: map[string]string{}}
	w := shipping(d, 1)
	box := shippingBox(t, open, w)
	must(w.Run(box.Queue(), "b1").Start(t.Context(), nil, basket{Lines: []string{"mug", "cup"}, Gift: isGift}, nil))
	box.Drain()
	must(w.Run(box.Queue(), "b1").Signal(t.Context(), nil, consent.Event("answer", answer)))
	box.Advance(3 * time.Hour)
	if answer == "no" {
		box.Require("b1", "rolled_back")
		d.want(t, "hold mug", "hold cup", "free mug mug 200", "free cup cup 200")
		wantCharged(t, box, "200,-200")
		return
	}
	box.Require("b1", "completed")
	wrapped := map[bool]string{true: "<nil>", false: "the step has no result: skipped"}[isGift] // both results are null
	wantText(t, must(w.Run(box.Queue(), "b1").Await(t.Context())), "b1[{mug} {cup}] 0 wrap: "+wrapped+"; "+failedCoupon)
	d.want(t, "hold mug", "hold cup", "ship", "notify yes")
	wantCharged(t, box, "200")
}

func TestFlowWithEveryFeature(t *testing.T) {
	t.Parallel()
	ship(t, opener(t), true, "yes")
	ship(t, opener(t), false, "yes")
	ship(t, opener(t), true, "no")
}

func TestFlowSurvivesEveryCrash(t *testing.T) {
	testrun.Slow(t, "a crash at every point")
	for _, answer := range []string{"yes", "no"} {
		t.Run(answer, func(t *testing.T) {
			t.Parallel()
			comandatest.CrashAtEveryPoint(t, func(t *testing.T, open func(comandatest.Options) *comandatest.Box) { ship(t, open, true, answer) })
		})
	}
}

func TestFlowIsRerunAndRefreshed(t *testing.T) {
	t.Parallel()
	d := &deeds{byKey: map[string]string{}}
	w := shipping(d, 1)
	box := shippingBox(t, opener(t), w)
	run := w.Run(box.Queue(), "b1")
	must(run.Start(t.Context(), nil, basket{Lines: []string{"mug"}}, nil))
	box.Advance(25 * time.Hour)
	box.Require("b1", "rolled_back")
	id := fmt.Sprint(must(run.Status(t.Context())).ID)
	preview, err := box.Command("runs", "rerun", id)
	if token := regexp.MustCompile(`--previewed (\S+)`).FindStringSubmatch(fmt.Sprint(preview, err)); token != nil {
		must(box.Command("runs", "rerun", id, "--previewed", token[1]))
	}
	box.Drain()
	key := must(run.Status(t.Context())).RerunKey

	box.Stop()
	w = shipping(d, 2)
	box.Start(comandatest.Options{Queue: queue.Config{Tasks: []queue.Task{w}}})
	run = w.Run(box.Queue(), key)
	must(run.Signal(t.Context(), nil, consent.Event("answer", "yes")))
	box.Advance(48 * time.Hour)
	wantError(t, errOf(run.Await(t.Context())), queue.ErrNeedsOperator, "it lacks the result of step charge")
	must(box.Command("runs", "refresh", fmt.Sprint(must(run.Status(t.Context())).ID)))
	box.Advance(2 * time.Hour)
	label := must(run.Await(t.Context()))
	if !strings.HasPrefix(label, key+"[{mug}]") || !strings.HasSuffix(label, "; 100") {
		t.Errorf("the label is %s", label)
	}
	d.want(t, "hold mug", "free mug mug 100", "hold mug", "ship", "notify yes")
	wantCharged(t, box, "100,-100,100")
}

func TestStepsFollowEachOtherAndJoinBranches(t *testing.T) {
	w := queue.Define("w", func(f plainFlow) queue.Handle[int] {
		a := giving(f, "a", 1)
		giving(f, "b", 1)
		giving(f, "gone", 1).Removed()
		c := giving(f, "c", 1).After(a)
		giving(f, "d", 1, c).After()
		giving(f, "e", 1)
		return giving(f, "f", 1, a)
	})
	var got []string
	for _, s := range w.Steps {
		got = append(got, fmt.Sprint(s.Name, s.After))
	}
	if want := "a[] b[a] c[a] d[c] e[b d] f[a e]"; strings.Join(got, " ") != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// A condition has failed, and a step beside it is done. Neither a doubt nor a done step without an undo has the cancellation ask.
func TestConditionNeverMakesARollbackAsk(t *testing.T) {
	t.Parallel()
	isUndone := false
	w := queue.Define("w", func(f plainFlow) queue.Handle[bool] {
		giving(f, "a", 1).Undo(func(plainCall, int) error { isUndone = true; return nil })
		queue.Compute(f, "holds", func(plainCall) (bool, error) { return true, nil })
		return queue.Compute(f, "fails", func(plainCall) (bool, error) { panic("a bug") }).Options(queue.EffectOptions{RetryBudget: 1})
	})
	box := comandatest.Open(t, comandatest.Options{Queue: queue.Config{Tasks: []queue.Task{w}}})
	run := w.Run(box.Queue(), "1")
	must(run.Start(t.Context(), nil, struct{}{}, nil))
	wantError(t, errOf(run.Await(t.Context())), queue.ErrNeedsOperator, "")
	must(run.Cancel(t.Context(), nil))
	box.Drain()
	box.Require("1", "cancelled")
	if status := must(run.Status(t.Context())); !isUndone || status.WaitsFor != "" || status.StaysDone != nil {
		t.Errorf("it is undone: %t; %+v", isUndone, status)
	}
}

func TestUnnamedHandleGivesNoZero(t *testing.T) {
	t.Parallel()
	var first queue.Handle[int]
	w := queue.Define("w", func(f plainFlow) queue.Handle[int] {
		first = giving(f, "a", 5).Undo(func(plainCall, int) error { return errors.New("it must not be undone") })
		return queue.Do(f, "b", func(c plainCall) (int, error) { return first.Of(c), nil })
	})
	box := comandatest.Open(t, comandatest.Options{Queue: queue.Config{Tasks: []queue.Task{w}}})
	run := w.Run(box.Queue(), "1")
	must(run.Start(t.Context(), nil, struct{}{}, nil))
	wantError(t, errOf(run.Await(t.Context())), queue.ErrNeedsOperator, "the result of step a, and its step does not name that handle")
	if got := must(queue.AwaitStep(t.Context(), run, first)); got != 5 {
		t.Errorf("the first step has given %d", got)
	}
}

func TestChainStoresBytesInProportionToItsLength(t *testing.T) {
	t.Parallel()
	stored := func(length int) (bytes float64) {
		w := queue.Define("w", func(f plainFlow) (last queue.Handle[string]) {
			last = giving(f, "s0", strings.Repeat("x", 500))
			for i := 1; i < length; i++ {
				before := last
				last = queue.Do(f, fmt.Sprint("s", i), func(c plainCall) (string, error) { return before.Of(c), nil }, before)
			}
			return last
		})
		box := comandatest.Open(t, comandatest.Options{Queue: queue.Config{Tasks: []queue.Task{w}}})
		must(w.Run(box.Queue(), "1").Start(t.Context(), nil, struct{}{}, nil))
		wantText(t, must(w.Run(box.Queue(), "1").Await(t.Context())), strings.Repeat("x", 500))
		noError(t, box.DB().QueryRow(`SELECT sum(length(payload)) FROM outbox`).Scan(&bytes))
		return bytes
	}
	short, long := stored(15), stored(60)
	t.Logf("15 steps store %.0f bytes of payloads, and 60 steps %.0f", short, long)
	if long > 4.3*short {
		t.Error("four times the steps take more than four times the bytes")
	}
}

// The pivot of shipping would have its rollback ask nothing.
func TestDeclinedApprovalRollsBack(t *testing.T) {
	t.Parallel()
	const review = queue.Signal[bool]("order.reviewed")
	w := queue.Define("w", func(f plainFlow) queue.Handle[bool] {
		giving(f, "charge", 1).Undo(func(plainCall, int) error { return nil })
		queue.Wait(f, review, 0).NeedsNoUndo()
		return queue.Compute(f, "check", func(plainCall) (bool, error) { return false, queue.ErrPermanent })
	})
	box := comandatest.Open(t, comandatest.Options{Queue: queue.Config{Tasks: []queue.Task{w}}})
	must(w.Run(box.Queue(), "1").Start(t.Context(), nil, struct{}{}, nil))
	box.Drain()
	must(w.Run(box.Queue(), "1").Signal(t.Context(), nil, review.Event("review", false)))
	box.Drain()
	box.Require("1", "rolled_back")
}

func TestNilIsAnEmptyList(t *testing.T) {
	t.Parallel()
	w := queue.Define("w", func(f queue.Flow[[]int]) queue.Handle[[]int] {
		rest := queue.Compute(f, "rest", func(queue.Call[[]int]) ([]int, error) { return nil, nil })
		queue.Do(f, "never", func(queue.Call[[]int]) (int, error) { return 0, queue.ErrPermanent }).Each(queue.ElementOf(rest))
		f.Again(queue.Compute(f, "more", func(c queue.Call[[]int]) (bool, error) { return len(c.Input) > 0, nil }), rest)
		return f.Input()
	})
	run := w.Run(comandatest.Open(t, comandatest.Options{Queue: queue.Config{Tasks: []queue.Task{w}}}).Queue(), "1")
	must(run.Start(t.Context(), nil, []int{1}, nil))
	if input := must(run.Await(t.Context())); len(input) > 0 {
		t.Errorf("the last run had the input %v", input)
	}
}
