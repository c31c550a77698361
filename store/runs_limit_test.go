package store

import (
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
	"comanda/store/runs"
)

// limited has runs whose inputs are their keys, such as "a1". The first letter is the account.
type limited struct {
	family
	open map[string]outbox.Ticket // the steps that are in flight, by their runs' keys
}

func limitTo(maxRuns int) workflow.Definition {
	d := workflow.Definition{Name: "flow", Deadline: "1h", MaxRuns: maxRuns, Steps: packLine.Steps}
	if maxRuns > 0 {
		d.MaxRunsBy = `.input[:1] | if . == "?" then null end`
	}
	return d
}

func newLimited(t *testing.T, d workflow.Definition) limited {
	return limited{family: family{newFlow(t, d)}, open: map[string]outbox.Ticket{}}
}

func (l limited) add(key string, notBefore time.Time) {
	update(l, l.db, func(tx *outbox.Tx) error {
		_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "ana", EffectType: "flow", Payload: `"` + key + `"`, Key: key, NotBefore: notBefore})
		return err
	})
}

func (l limited) startAll(keys string) {
	for key := range strings.FieldsSeq(keys) {
		l.add(key, time.Time{})
	}
	l.startClaimed("flow", l.claim("flow", outbox.InWorkflow, 100))
}

// begin requires that exactly these runs have got their turns since the last call.
func (l limited) begin(want string) {
	l.Helper()
	l.settle()
	var keys []string
	for _, step := range l.claim("pack", gate, 100).Tickets {
		key := strings.Trim(step.Payload, `"`)
		l.open[key] = step
		keys = append(keys, key)
	}
	slices.Sort(keys)
	got := strings.Join(keys, " ")
	if got != want {
		l.Fatalf("the runs %q have begun, want %q", got, want)
	}
}

func (l limited) deploy(d workflow.Definition) {
	update(l, l.db, func(tx *outbox.Tx) error { return runs.In(tx).SetWorkflows([]workflow.Definition{d}, "test") })
}

func (l limited) story(key string) runs.RunStory {
	run := view(l, l.db, func(tx *outbox.Tx) (runs.Run, error) { return runs.In(tx).RunByKey(key) })
	return view(l, l.db, func(tx *outbox.Tx) (runs.RunStory, error) { return runs.In(tx).RunStory(run.ID) })
}

func (l limited) actOn(key, do string) {
	l.id = l.story(key).ID
	l.act(do)
}

func TestEachValueHasItsOwnQueue(t *testing.T) {
	l := newLimited(t, limitTo(2))
	l.startAll("a1 a2 ?1 a3 a4 a5 b1")
	l.begin("a1 a2 b1")
	queued := l.story("a3")
	if !queued.Queued || queued.LimitValue != "a" || queued.Blocker.Key != "a1" || queued.DeadlineAt != 0 {
		t.Errorf("the third run is %+v", queued)
	}
	count := view(t, l.db, func(tx *outbox.Tx) (map[string]runs.QueuedRuns, error) { return runs.In(tx).CountQueuedRuns() })["flow"]
	if count.N != 3 || count.OldestID != queued.ID {
		t.Errorf("the queue is %+v", count)
	}

	l.actOn("a4", runs.RunCancel)
	l.begin("")
	l.succeed(l.open["a2"])
	l.begin("a3")
	if l.story("a3").DeadlineAt == 0 {
		t.Error("its deadline has not begun with its turn")
	}
	l.succeed(l.open["a1"])
	l.begin("a5")
}

func TestLimitWithoutAnExpressionIsForTheWholeWorkflow(t *testing.T) {
	d := limitTo(2)
	d.MaxRunsBy = ""
	l := newLimited(t, d)
	l.startAll("a1 b1 c1")
	l.begin("a1 b1")
	l.succeed(l.open["b1"])
	l.begin("c1")
}

func TestChangedLimitReachesTheQueuedRuns(t *testing.T) {
	l := newLimited(t, limitTo(0))
	l.startAll("a0")
	l.deploy(limitTo(1))
	l.startAll("a1 a2 a3 a4 a5 b1 b2 ?1")
	l.begin("a0 a1 b1")

	l.deploy(limitTo(3))
	l.begin("a2 a3 b2")

	l.deploy(limitTo(2))
	l.succeed(l.open["a1"])
	l.begin("")
	l.succeed(l.open["a2"])
	l.begin("a4")

	l.deploy(limitTo(0))
	l.begin("?1 a5")
}

func TestRefreshEvaluatesTheLimitValueAgain(t *testing.T) {
	for name, steps := range map[string][]workflow.Step{"same steps": packLine.Steps, "other steps": {{Name: "other", Effect: "pack"}}} {
		t.Run(name, func(t *testing.T) {
			l := newLimited(t, limitTo(1))
			l.startAll("a1 ?1 a2")
			l.begin("a1")
			waiting := l.story("?1")
			if waiting.WaitsFor != workflow.WaitsExpression {
				t.Fatalf("the run waits for %q", waiting.WaitsFor)
			}
			l.deploy(workflow.Definition{Name: "flow", MaxRuns: 1, MaxRunsBy: `"a"`, Steps: steps})
			l.actOn("?1", runs.RunRefresh)
			l.begin("")
			l.succeed(l.open["a1"])
			l.begin("?1")
		})
	}
}

func TestRefreshMovesAQueuedRunToItsNewLimitValue(t *testing.T) {
	d := limitTo(1)
	l := newLimited(t, d)
	l.startAll("a1 a2")
	l.begin("a1")
	d.MaxRunsBy = `"other"`
	l.deploy(d)
	l.actOn("a2", runs.RunRefresh)
	l.begin("a2")
}

func TestLimitReplacesExclusiveAndBack(t *testing.T) {
	exclusive := limitTo(0)
	exclusive.Exclusive = "queue"
	l := newLimited(t, exclusive)
	l.startAll("a1 a2")
	l.begin("a1")

	d := limitTo(1)
	d.Steps = []workflow.Step{{Name: "pack", Effect: "pack", Payload: ".input"}}
	d.MaxRunsBy = `if .input == "?1" then null else "ana" end` // the aggregate of the exclusive runs
	l.deploy(d)
	l.actOn("a2", runs.RunRefresh) // its definition must not get both keys
	l.startAll("b1 b2 ?1")
	l.begin("b1")

	l.deploy(exclusive)
	l.startAll("c1")
	l.succeed(l.open["b1"])
	l.begin("")
	for _, turn := range [][2]string{{"a1", "a2"}, {"a2", "b2"}, {"b2", "?1"}, {"?1", "c1"}} {
		l.succeed(l.open[turn[0]])
		l.begin(turn[1])
	}
}

func TestScheduledRunJoinsTheEndOfItsQueue(t *testing.T) {
	l := newLimited(t, limitTo(1))
	l.add("a0", time.Now().Add(time.Hour))
	l.startAll("a1")
	l.begin("a1")
	l.startAll("a2")
	update(t, l.db, func(tx *outbox.Tx) error {
		return outbox.SQL(tx).Do(`UPDATE outbox SET due_at = 1 WHERE idempotency_key = 'a0'`)
	})
	l.startAll("")
	l.begin("")
	l.succeed(l.open["a1"])
	l.begin("a2")
	l.succeed(l.open["a2"])
	l.begin("a0")
}

func TestChainFromBeforeTheLimitJoinsItsQueue(t *testing.T) {
	chain := limitTo(0)
	chain.Again = `"a9"`
	l := newLimited(t, chain)
	l.startAll("a0")
	l.deploy(limitTo(1))
	l.startAll("a1")
	l.begin("a0 a1")
	l.succeed(l.open["a0"])
	l.begin("")
	l.succeed(l.open["a1"])
	l.begin("a9")
}

func TestQueuedChildNamesNoRunOfAnotherTree(t *testing.T) {
	line := packLine
	line.MaxRuns = 1
	l := limited{family: startFamily(t, workflow.Step{Each: `["x", "y"]`}, line), open: map[string]outbox.Ticket{}}
	l.begin("x")
	second := form.StepKey("flow:1", "lines", 1, false)
	if l.story(second).Blocker == nil {
		t.Error("it does not name its sibling")
	}
	update(t, l.db, func(tx *outbox.Tx) error {
		_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "bob", EffectType: "line", Payload: `"alone"`, Key: "alone"})
		return err
	})
	l.succeed(l.open["x"])
	l.begin("y")
	l.add("flow:2", time.Time{})
	l.start()
	l.succeed(l.open["y"])
	l.begin("alone")
	child := l.story(form.StepKey("flow:2", "lines", 0, false))
	if !child.Queued || child.Blocker != nil {
		t.Errorf("a child with queued = %v names %+v", child.Queued, child.Blocker)
	}
}
