package console

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/handlers/acts"
	"comanda/handlers/acts/compensation"
	"comanda/handlers/acts/runview"
	"comanda/schema/workflow"
	"comanda/store/lab/testrun"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/runs"
)

var (
	reserveStep = workflow.Step{Name: "reserve", Effect: "seat.reserve", Undo: "seat.free"}
	chargeStep  = workflow.Step{Name: "charge", Effect: "card.charge", Undo: "card.void"}
	printStep   = workflow.Step{Name: "print", Effect: "pass.print"}
	mailStep    = workflow.Step{Name: "mail", Effect: "mail.send"}
	confirmStep = workflow.Step{Name: "confirm", Signal: "confirm"}
)

func inLine(name string, steps ...workflow.Step) workflow.Definition {
	for i := 1; i < len(steps); i++ {
		steps[i].After = []string{steps[i-1].Name}
	}
	return workflow.Definition{Name: name, Steps: steps}
}

// previewedShapes each have a workflow "order", and perhaps its child "part".
func previewedShapes() [][]workflow.Definition {
	pivot, child, undoneChild := printStep, workflow.Step{Name: "part", Workflow: "part"}, workflow.Step{Name: "part", Workflow: "part", Undo: "card.void"}
	pivot.Pivot = true
	beside := func(steps ...workflow.Step) workflow.Definition {
		return workflow.Definition{Name: "order", Steps: steps}
	}
	return [][]workflow.Definition{
		{inLine("order", reserveStep, printStep, chargeStep, confirmStep)},
		{inLine("order", reserveStep, chargeStep, pivot, mailStep, confirmStep)},
		{beside(reserveStep, printStep, chargeStep, confirmStep)},
		{inLine("order", reserveStep, child, confirmStep), inLine("part", chargeStep, printStep, confirmStep)},
		{inLine("order", reserveStep, child, confirmStep), inLine("part", printStep, chargeStep, mailStep)},
		{inLine("order", reserveStep, undoneChild, confirmStep), inLine("part", pivot, mailStep)},
		{beside(printStep, child), inLine("part", chargeStep, confirmStep)},
	}
}

// previewScene is some runs at random places.
type previewScene struct {
	flows
	random *rand.Rand
	shape  []workflow.Definition
}

func (s previewScene) pending(effect string) (tickets []outbox.Ticket) {
	s.update(func(tx *outbox.Tx) (err error) {
		tickets, err = tx.Tickets(outbox.TicketFilter{Status: outbox.StatusPending, EffectType: effect, Limit: 100})
		return err
	})
	return tickets
}

func (s previewScene) wander() {
	for i := range 3 {
		s.start("order", "{}", fmt.Sprint("cart-", i))
		for range s.random.IntN(4) {
			s.settle()
			steps := slices.DeleteFunc(s.pending(""), func(t outbox.Ticket) bool { return !outbox.IsStepKey(t.Key) })
			if len(steps) == 0 {
				break
			}
			effect := steps[s.random.IntN(len(steps))].EffectType
			if len(s.pending(effect)) == 1 && s.random.IntN(4) == 0 {
				s.refuse(effect)
			} else {
				s.succeed(effect, "{}")
			}
		}
		s.settle()
	}
}

// settle starts the children, and lets every undo succeed.
func (s previewScene) settle() {
	for isQuiet := false; !isQuiet; {
		isQuiet = true
		s.plan()
		if len(s.pending("part")) > 0 {
			s.startChildren("part")
			isQuiet = false
		}
		for _, undo := range []string{"seat.free", "card.void"} {
			if len(s.pending(undo)) > 0 {
				s.succeed(undo, "{}")
				isQuiet = false
			}
		}
	}
}

// finishSparedChildren lets the children complete for which a rollback waits, since they are past their pivots.
func (s previewScene) finishSparedChildren() {
	state := s.state()
	isAwaited := func(r runs.RunStory) bool {
		return r.GoesForward() && r.ParentID != 0 && state.stories[r.ParentID].State == workflow.RollingBack
	}
	if len(state.choose(isAwaited)) > 0 {
		s.succeed("mail.send", "{}")
		s.settle()
	}
}

// sceneState is what the runs have done, and what they wait for.
type sceneState struct {
	stories map[int64]runs.RunStory
	undos   map[string]int // runs, by workflow and step
	open    map[string]int // runs with a ticket that may still be sent, likewise
}

func (s previewScene) state() sceneState {
	state := sceneState{stories: map[int64]runs.RunStory{}, undos: map[string]int{}, open: map[string]int{}}
	s.update(func(tx *outbox.Tx) error {
		all, err := runs.In(tx).Runs(runs.RunFilter{Limit: 100})
		for _, r := range all {
			if err == nil {
				state.stories[r.ID], err = runs.In(tx).RunStory(r.ID)
			}
		}
		return err
	})
	for _, story := range state.stories {
		for _, t := range story.Steps {
			if t.Undo {
				state.undos[story.Workflow+"/"+t.Step]++
			} else if t.Status == workflow.Unsent {
				state.open[story.Workflow+"/"+t.Step]++
			}
		}
	}
	return state
}

func (s sceneState) String() string {
	var lines []string
	for _, id := range slices.Sorted(maps.Keys(s.stories)) {
		r := s.stories[id]
		line := fmt.Sprintf("  %d %s %s %s:", id, r.Workflow, r.State, r.WaitsFor)
		for _, t := range r.Steps {
			line += fmt.Sprintf(" %s/%t=%s", t.Step, t.Undo, t.Status)
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}

func (s sceneState) choose(is func(runs.RunStory) bool) (ids []int64) {
	for _, id := range slices.Sorted(maps.Keys(s.stories)) {
		if is(s.stories[id]) {
			ids = append(ids, id)
		}
	}
	return ids
}

func offering(do string) func(runs.RunStory) bool {
	return func(r runs.RunStory) bool { return slices.Contains(r.Offers, do) }
}

// promise is what an act has said before it was done. An act without a preview says it in its report.
type promise struct {
	compensation.Summary
	runs       []int64
	isKept     func(runs.RunStory) bool // of each of those, once the runs have settled
	sentAtOnce int
}

func idsOf(all []runview.One) (ids []int64) {
	for _, one := range all {
		ids = append(ids, one.ID)
	}
	return ids
}

// confirm previews an act, and then does it with the preview's mark.
func (s previewScene) confirm(act runview.Action, before sceneState) promise {
	preview, err := act.Preview(s.Context(), s.db)
	if err != nil {
		s.Fatal(err)
	}
	if now := s.state(); now.String() != before.String() {
		s.Errorf("the preview has changed the runs:\n%s", now)
	}
	act.Previewed = preview.Previewed
	report, err := act.Carry(s.Context(), s.db)
	if err != nil {
		s.Fatal(err)
	}
	if !slices.Equal(idsOf(report.Runs), idsOf(preview.Runs)) {
		s.Errorf("the preview has the runs %v, and the act %v", idsOf(preview.Runs), idsOf(report.Runs))
	}
	sent, _ := preview.SentAtOnce()
	return promise{Summary: preview.Compensation, runs: idsOf(preview.Runs), sentAtOnce: sent}
}

// actOnOne does an act on a random run that offers it. Its promise is what the run has shown.
func (s previewScene) actOnOne(do string, before sceneState, vouches bool) promise {
	ids := before.choose(offering(do))
	if len(ids) == 0 {
		return promise{}
	}
	id := ids[s.random.IntN(len(ids))]
	var shown runview.Run
	s.update(func(tx *outbox.Tx) (err error) {
		shown, err = runview.Read(tx, id)
		return err
	})
	act := runview.Action{RunAction: runs.RunAction{Do: do, Who: "ana"}, IDs: []int64{id}}
	if vouches {
		act.DoneSteps = shown.DoneSteps
	}
	report, err := act.Carry(s.Context(), s.db)
	if err != nil || len(report.Runs) != 1 {
		s.Fatalf("%s of run %d: %+v, %v", do, id, report, err)
	}
	switch {
	case vouches, do == runs.RunContinue && shown.ContinueRollsBack():
		return promise{Summary: shown.Compensation, runs: []int64{id}}
	case do == runs.RunCancel:
		return promise{Summary: report.Compensation, runs: []int64{id}}
	}
	return promise{runs: []int64{id}}
}

func (s previewScene) discard(isByFilter bool) promise {
	var ids []int64
	for _, t := range s.pending("") {
		if outbox.IsStepKey(t.Key) && (isByFilter || len(ids) == 0) {
			ids = append(ids, t.ID)
		}
	}
	if len(ids) == 0 {
		return promise{}
	}
	act := acts.Action{IDs: ids, ByFilter: isByFilter, TicketAction: operator.TicketAction{Do: outbox.ActDiscard, Reason: "test", Who: "ana"}}
	preview, err := act.Preview(s.Context(), s.db)
	if err != nil {
		s.Fatal(err)
	}
	if _, err := act.Carry(s.Context(), s.db); err != nil {
		s.Fatal(err)
	}
	return promise{Summary: preview.Compensation}
}

// deploy gives the workflow a new first step.
func (s previewScene) deploy() {
	changed := slices.Clone(s.shape)
	changed[0].Steps = append(slices.Clone(changed[0].Steps), workflow.Step{Name: "notice", Effect: "mail.send", Optional: true})
	s.setUp(changed...)
}

func (p promise) keptIf(isKept func(runs.RunStory) bool) promise {
	p.isKept = isKept
	return p
}

func hasStopped(r runs.RunStory) bool   { return !r.GoesForward() }
func needsNobody(r runs.RunStory) bool  { return r.WaitsFor == "" }
func hasRefreshed(r runs.RunStory) bool { return !r.OldDefinition }

func bulk(do string, ids []int64, filter runview.Filter) runview.Action {
	return runview.Action{RunAction: runs.RunAction{Do: do, Who: "ana"}, IDs: ids, Filter: filter}
}

var ofOrders = runview.Filter{Workflow: "order"}

var previewedActs = map[string]func(previewScene, sceneState) promise{
	"cancel one with its done steps": func(s previewScene, b sceneState) promise {
		return s.actOnOne(runs.RunCancel, b, true).keptIf(hasStopped)
	},
	"cancel one unseen": func(s previewScene, b sceneState) promise {
		return s.actOnOne(runs.RunCancel, b, false).keptIf(hasStopped)
	},
	"cancel by numbers": func(s previewScene, b sceneState) promise {
		ids := b.choose(func(r runs.RunStory) bool { return r.ParentID == 0 })
		return s.confirm(bulk(runs.RunCancel, ids, runview.Filter{}), b).keptIf(hasStopped)
	},
	"cancel by workflow": func(s previewScene, b sceneState) promise {
		return s.confirm(bulk(runs.RunCancel, nil, ofOrders), b).keptIf(hasStopped)
	},
	"cancel by state": func(s previewScene, b sceneState) promise {
		return s.confirm(bulk(runs.RunCancel, nil, runview.Filter{State: workflow.Running}), b).keptIf(hasStopped)
	},
	"discard one":       func(s previewScene, _ sceneState) promise { return s.discard(false) },
	"discard by filter": func(s previewScene, _ sceneState) promise { return s.discard(true) },
	"continue one":      func(s previewScene, b sceneState) promise { return s.actOnOne(runs.RunContinue, b, false) },
	"end by numbers": func(s previewScene, b sceneState) promise {
		hasFailed := func(r runs.RunStory) bool { return r.State == workflow.Failed }
		return s.confirm(bulk(runs.RunEnd, b.choose(offering(runs.RunEnd)), runview.Filter{}), b).keptIf(hasFailed)
	},
	"dismiss by filter": func(s previewScene, b sceneState) promise {
		p := s.confirm(bulk(runs.RunDismiss, nil, ofOrders), b)
		return promise{runs: p.runs, isKept: needsNobody}
	},
	"refresh by filter": func(s previewScene, _ sceneState) promise {
		s.deploy()
		return s.confirm(bulk(runs.RunRefresh, nil, ofOrders), s.state()).keptIf(hasRefreshed)
	},
}

func countsOf(steps []compensation.Step, outcome compensation.Outcome) map[string]int {
	counts := map[string]int{}
	for _, step := range steps {
		if step.Outcome == outcome {
			counts[step.Workflow+"/"+step.Name] += step.Runs
		}
	}
	return counts
}

// check returns how the runs differ from a promise.
func (p promise) check(before, after sceneState) (faults []string) {
	promised := countsOf(p.Steps, compensation.Undone)
	perhaps := countsOf(p.Steps, compensation.UndoneIfDone)
	asks := len(after.choose(func(r runs.RunStory) bool {
		return r.WaitsFor == workflow.WaitsIrreversible && before.stories[r.ID].WaitsFor != r.WaitsFor
	})) > 0
	if asks && len(p.MayAsk) == 0 {
		faults = append(faults, "a run asks")
	}
	isExcused := len(p.MayAsk) > 0 && len(after.choose(func(r runs.RunStory) bool { return r.WaitsFor != "" })) > 0
	for _, step := range []string{"order/reserve", "order/charge", "order/part", "part/charge"} {
		undone := after.undos[step] - before.undos[step]
		if undone > promised[step]+perhaps[step] || (undone < promised[step] && !isExcused) {
			faults = append(faults, fmt.Sprintf("%s is undone in %d runs", step, undone))
		}
	}
	for _, id := range p.runs {
		if p.isKept != nil && !p.isKept(after.stories[id]) {
			faults = append(faults, fmt.Sprint("run ", id, " is not as it should be"))
		}
	}
	if sent := after.open["order/notice"]; sent != p.sentAtOnce {
		faults = append(faults, fmt.Sprint(sent, " steps go out at once"))
	}
	for step, n := range countsOf(p.NeverSent, compensation.Withdrawn) {
		if after.open[step] > len(after.stories)-n {
			faults = append(faults, step+" may still be sent")
		}
	}
	return faults
}

func TestEveryActEndsAsItsPreviewSaid(t *testing.T) {
	testrun.Slow(t, "many runs")
	t.Parallel()
	for name, act := range previewedActs {
		for i, shape := range previewedShapes() {
			for seed := range uint64(2) {
				t.Run(fmt.Sprintf("%s/%d/%d", name, i, seed), func(t *testing.T) {
					t.Parallel()
					s := previewScene{flows: newFlows(t, shape...), random: rand.New(rand.NewPCG(seed, uint64(i*100+len(name)))), shape: shape}
					s.wander()
					before := s.state()
					p := act(s, before)
					s.settle()
					s.finishSparedChildren()
					after := s.state()
					if faults := p.check(before, after); len(faults) > 0 {
						t.Errorf("%s, after the promise %q\nbefore:\n%s\nafter:\n%s", faults, p.Clauses(), before, after)
					}
				})
			}
		}
	}
}

func TestCancellationByFilterVouchesOnlyForWhatItsPreviewShowed(t *testing.T) {
	t.Parallel()
	f := newFlows(t, inLine("order", reserveStep, printStep, confirmStep))
	f.start("order", "{}", "printed")
	f.succeed("seat.reserve", "{}")
	f.succeed("pass.print", "{}")
	late := f.start("order", "{}", "late")
	f.succeed("seat.reserve", "{}")
	preview := f.says("/runs/matching?workflow=order&do=cancel", "Will be undone: reserve ×2.", "Done, and can't be undone: print.").lacks("may wait")
	time.Sleep(2 * time.Millisecond) // the clock must move
	f.succeed("pass.print", "{}")
	preview.press("/runs/matching?workflow=order").wants(200, "2 runs")
	f.plan()
	f.says("/runs/1", "to send the undo of “reserve”")
	f.says(late, "can't be undone").hasBadge("1")
}

func TestPreviewOfManyRunsNamesEveryStepThatStays(t *testing.T) {
	testrun.Slow(t, "many runs")
	t.Parallel()
	f := newFlows(t, inLine("order", reserveStep, confirmStep), inLine("rush", reserveStep, printStep, confirmStep))
	carts := make([]string, 200)
	for i := range carts {
		carts[i] = fmt.Sprint("cart-", i)
	}
	f.start("order", "{}", carts...)
	f.start("rush", "{}", "last")
	f.succeed("seat.reserve", "{}")
	f.succeed("pass.print", "{}")
	f.says("/runs/matching?state=running&do=cancel", "order/reserve ×200", "Done, and can't be undone: rush/print.").lacks("not examined")
}

func TestPreviewNamesTheStepsOfAChainsNewestRun(t *testing.T) {
	t.Parallel()
	ticket, wait := printStep, confirmStep
	ticket.When, wait.When = ".input.isSecond", ".input.isSecond"
	d := inLine("order", reserveStep, ticket, wait)
	d.Again = "{isSecond: true}"
	f := newFlows(t, d)
	f.start("order", `{"isSecond":false}`, "1")
	f.succeed("seat.reserve", "{}")
	f.plan()
	f.succeed("seat.reserve", "{}")
	f.succeed("pass.print", "{}")

	preview, err := bulk(runs.RunCancel, []int64{1}, runview.Filter{}).Preview(t.Context(), f.db)
	if err != nil {
		t.Fatal(err)
	}
	if stays := preview.Compensation.Names(compensation.Stays); stays != "print" {
		t.Errorf("the preview says that %q stays: %+v", stays, preview)
	}
}

func TestMistypedFilterWidensNoCancellation(t *testing.T) {
	t.Parallel()
	f := newFlows(t, inLine("order", reserveStep))
	f.start("order", "{}", "1")
	f.get("/runs/matching?workflw=other&state=running&do=cancel").wants(400)
	f.says("/runs/matching?workflow=order&state=running&do=cancel", "If a service rejects an undo")
}
