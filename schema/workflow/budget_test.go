package workflow

import (
	"errors"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// stockRows is a result that takes about 0.5 MB once it is decoded.
var stockRows = `{"id":1,"rows":[` + strings.Repeat(`{"sku":"a","n":1},`, 1000) + `0]}`

// afterStock returns a workflow whose last step has a payload, and a run that has reached it with unread results.
func afterStock(t *testing.T, payload string) (*Workflow, Run) {
	t.Helper()
	w, problems := Compile(Definition{Steps: []Step{
		{Name: "stock", Effect: "e", Each: ".input"},
		{Name: "price", Effect: "e"},
		{Name: "note", Effect: "e", After: []string{"stock", "price"}, When: payload, Payload: payload},
	}})
	if problems != nil {
		t.Fatal(problems)
	}
	run := Run{Input: "{}", Effects: map[string]bool{"e": true}, Tickets: ticketsFrom("stock.0:done stock.1:done stock.2:done price:done")}
	for i := range run.Tickets {
		run.Tickets[i].Unread = true
	}
	run.Load = func(Ref) (string, string, error) { return stockRows, "", nil }
	return w, run
}

func TestPlanLoadsOnlyWhatItNames(t *testing.T) {
	w, run := afterStock(t, ".steps.price.id")
	var loaded []Ref
	run.Load = func(ref Ref) (string, string, error) {
		loaded = append(loaded, ref)
		return stockRows, "", nil
	}
	got := summary(w.Plan(t.Context(), run))
	if got != "running +e1" || !slices.Equal(loaded, []Ref{{Step: "price"}}) {
		t.Errorf("the plan is %s, after loading %v", got, loaded)
	}

	lost := errors.New("the connection was lost")
	run.Load = func(Ref) (string, string, error) { return "", "", lost }
	if err := w.Plan(t.Context(), run).Err; !errors.Is(err, lost) {
		t.Errorf("a failed read ends the plan with %v", err)
	}
}

func TestBudget(t *testing.T) {
	for name, c := range map[string]struct {
		payload string
		budget  Budget
		want    WaitCause
	}{
		"results that fit":             {"[.steps.stock[].id]", Budget{Memory: 64 << 20}, ""},
		"results that don't":           {"[.steps.stock[].id]", Budget{Memory: 1 << 20}, WaitsMemory},
		"a value that keeps doubling":  {`reduce range(28) as $i ("x"; . + .) | length`, Budget{Memory: 8 << 20}, WaitsMemory},
		"the work of two expressions":  {"[range(1000)] | length", Budget{Instructions: 5000}, WaitsExpression},
		"instructions that are costly": {"[range(50000)] as $a | [range(500) | $a | sort | 1]", Budget{CPUTime: time.Millisecond}, WaitsExpression},
		"one that would take minutes":  {"[range(100000)] | . - .", Budget{}, WaitsExpression},
	} {
		w, run := afterStock(t, c.payload)
		run.Budget = c.budget
		plan := w.Plan(t.Context(), run)
		if plan.Err != nil || plan.Wait.Cause != c.want {
			t.Errorf("%s: %s, %v", name, summary(plan), plan.Err)
		}
		run.Budget.Tentative = true
		err := w.Plan(t.Context(), run).Err
		if errors.Is(err, ErrOverBudget) != (c.want != "") {
			t.Errorf("%s: a tentative budget gives %v", name, err)
		}
	}
}

func TestGarbageIsNotChargedToAPlan(t *testing.T) {
	ballast := make([]byte, 128<<20) // so that the runtime does not collect by itself
	w, run := afterStock(t, `[range(400) | "x" * 100000 | 1] | length`)
	run.Budget.Memory = 16 << 20
	got := summary(w.Plan(t.Context(), run))
	runtime.KeepAlive(ballast)
	if got != "running +e400" {
		t.Error(got)
	}
}

func TestFrozenProcessMakesNoRunInvalid(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, run := afterStock(t, "[.steps.stock[].id]")
		run.Load = func(Ref) (string, string, error) {
			time.Sleep(time.Hour)
			return stockRows, "", nil
		}
		got := summary(w.Plan(t.Context(), run))
		if got != "running +e[1,1,1]" {
			t.Error(got)
		}
	})
}

func TestCrashingRunRunsNoExpression(t *testing.T) {
	for _, c := range []planCase{
		{"forward", checkout, Run{Crashes: true}, "reserve:done:1 log:done", "running crashes(charge)"},
		{"it still withdraws", checkout, Run{Crashes: true, RollingBack: true}, "reserve:done:1 charge:unsent", "rolling_back -charge"},
		{"an undo", checkout, Run{Crashes: true, RollingBack: true}, "reserve:done:1", "rolling_back crashes(reserve)"},
	} {
		t.Run(c.name, c.check)
	}
}

func TestStepsThatFitOneByOneNeedNoOperator(t *testing.T) {
	w, _ := Compile(Definition{Steps: []Step{{Name: "a", Effect: "e", Payload: ".input"}, {Name: "b", Effect: "e", Payload: ".input"}}})
	input := `"` + strings.Repeat("x", 1_000_000) + `"`
	plan := w.Plan(t.Context(), Run{Input: input, Effects: map[string]bool{"e": true}, Budget: Budget{Memory: 4 << 20}})
	if len(plan.Add) != 1 || !plan.IsPartial || plan.Wait.Cause != "" {
		t.Errorf("%d new tickets, partial: %t, %+v", len(plan.Add), plan.IsPartial, plan.Wait)
	}
}

func TestCrashingRunParksNoPrivateStep(t *testing.T) {
	w, _ := Compile(oneStep(Step{}))
	run := Run{Input: "{}", Effects: map[string]bool{"only": true}, PrivateMembers: []string{"name"}, Tickets: ticketsFrom("only:unsent"), Crashes: true}
	plan := w.Plan(t.Context(), run)
	if len(plan.Outdated) > 0 || !plan.RebuildIsOwed || plan.Wait.Cause != WaitsCrashes {
		t.Errorf("%+v", plan)
	}
}
