package relay

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/robfig/cron/v3"

	"comanda/schema/workflow"
	"comanda/store"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
	"comanda/store/runs"
)

func threeSteps() []workflow.Step {
	return []workflow.Step{
		{Name: "a", Effect: "test"},
		{Name: "b", Effect: "test", After: []string{"a"}},
		{Name: "c", Effect: "test", After: []string{"b"}},
	}
}

// timeToRest is how long a caller waits for a run, or for one of its steps.
func (f flows) timeToRest(key, step string) time.Duration {
	f.Helper()
	began := time.Now()
	err := new(store.RunWaiters).AwaitStep(f.Context(), f.db, runs.AwaitedStep{Key: key, Step: step})
	if err != nil {
		f.Fatal(err)
	}
	return time.Since(began)
}

func (f flows) runState(key string) (state workflow.State) {
	_ = f.db.View(f.Context(), func(tx *outbox.Tx) error { // without a run it stays ""
		run, err := runs.In(tx).RunByKey(key)
		state = run.State
		return err
	})
	return state
}

// They are the ticket with its start, a plan with a claim for each step, each step's result, and the last plan.
func TestLoneRunTakesEightCommits(t *testing.T) {
	pgtest.FileOnly(t, "the start that shares its ticket's commit")
	// A plan that overtakes the worker of the last step finds the lane busy, and rightly takes a commit of its own. Virtual
	// time passes only once every goroutine is blocked, so this sleep lets the lane go idle first.
	awaitIdleLane := func(_ *testing.T, o *Options) {
		o.Crash = func(point string) {
			if point == "plan.before_write" {
				time.Sleep(time.Microsecond)
			}
		}
	}
	withFlow(t, threeSteps(), awaitIdleLane, func(f flows) {
		f.healthyTakes = time.Millisecond
		synctest.Wait()
		before := f.db.Commits()
		f.begin("lone", 1)
		f.timeToRest("lone", "")
		commits := f.db.Commits() - before
		if commits != 8 || f.runState("lone") != workflow.Completed {
			t.Errorf("the run is %s after %d commits", f.runState("lone"), commits)
		}
	})
}

// Six runs are a backlog for four workers, but only for a moment.
func TestPlannerPausesOnlyDuringABacklog(t *testing.T) {
	withFlow(t, threeSteps(), nil, func(f flows) {
		f.healthyTakes = time.Millisecond
		synctest.Wait()
		began := time.Now()
		putRuns(f.T, f.db, "run", 6)
		for i := range 6 {
			f.timeToRest(fmt.Sprint("flow:run", i), "")
		}
		took := time.Since(began)
		if took > 6*time.Millisecond {
			t.Errorf("three steps of two requests in a row have taken %v", took)
		}
	})
}

func TestWaiterIsWokenWithoutDelay(t *testing.T) {
	broken := threeSteps()
	broken[2].Payload = `error("typo")`
	skipped := threeSteps()
	skipped[1].When = "false"
	for name, c := range map[string]struct {
		steps    []workflow.Step
		step     string
		requests time.Duration
	}{
		"the run ends":              {threeSteps(), "", 3},
		"the run needs an operator": {broken, "", 2},
		"a plan skips the step":     {skipped, "b", 1},
	} {
		t.Run(name, func(t *testing.T) {
			withFlow(t, c.steps, nil, func(f flows) {
				f.healthyTakes = 7 * time.Millisecond
				f.begin("run", 1)
				took := f.timeToRest("run", c.step)
				if took != c.requests*f.healthyTakes {
					t.Errorf("the caller has waited for %v", took)
				}
			})
		})
	}
}

func TestWaiterForAStepDoesNotWaitForThePlanner(t *testing.T) {
	var stall chan struct{} // it is made inside the bubble
	plans := 0
	stallSecondPlan := func(_ *testing.T, o *Options) {
		stall = make(chan struct{})
		o.Crash = func(point string) {
			if point != "plan.before_write" {
				return
			}
			plans++
			if plans == 2 {
				<-stall
			}
		}
	}
	withFlow(t, threeSteps(), stallSecondPlan, func(f flows) {
		defer close(stall)
		f.healthyTakes = 7 * time.Millisecond
		f.begin("run", 1)
		took := f.timeToRest("run", "a")
		if took != f.healthyTakes {
			t.Errorf("the caller has waited for %v", took)
		}
	})
}

func TestCancellationHoldsAStepThatWouldShareItsPlansCommit(t *testing.T) {
	plans := 0
	cancelBeforeSecondPlan := func(t *testing.T, o *Options) {
		db := o.DB
		o.Crash = func(point string) {
			if point != "plan.before_write" {
				return
			}
			plans++
			if plans == 2 {
				write(t, db, func(tx *outbox.Tx) error {
					cancel := outbox.NewTicket{AggregateID: "run", EffectType: "comanda.cancel", Payload: `{"run":"run"}`, Key: "stop"}
					_, err := tx.InsertTickets(cancel)
					return err
				})
			}
		}
	}
	withFlow(t, threeSteps(), cancelBeforeSecondPlan, func(f flows) {
		f.begin("run", 1)
		time.Sleep(time.Minute)
		synctest.Wait()
		if len(f.g.sent) != 1 {
			t.Errorf("the steps %v were sent", f.g.sent)
		}
	})
}

func TestStartWithItsTicketKeepsTheRulesOfAPass(t *testing.T) {
	withFlow(t, threeSteps(), nil, func(f flows) {
		for key, c := range map[string]struct {
			input string
			want  workflow.State
		}{
			"large":   {`"` + strings.Repeat("x", 100_000) + `"`, workflow.Completed},
			"no JSON": {"{", ""},
		} {
			synctest.Wait()
			waited := make(chan time.Duration)
			go func() { waited <- f.timeToRest(key, "") }()
			synctest.Wait()
			f.begin(key, c.input)
			took := <-waited
			if f.runState(key) != c.want || took%time.Second != 0 { // a request takes a second
				t.Errorf("%s: the run is %q after %v", key, f.runState(key), took)
			}
		}
	})
}

func TestFailedReadDoesNotLoseAWakeUp(t *testing.T) {
	db := openFile(t)
	l := NewLoop(newRunner(t, db, nil), cron.Every(time.Hour))
	_ = db.Close()
	_, err := l.drainIfDue(t.Context(), outbox.Claim{})
	if err == nil {
		t.Error("the round counts as passed, so it is not tried again")
	}
}
