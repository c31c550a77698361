package workflow

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// treeModel plays the store, the services and the operator for a random tree of chains. The services' records outlive a restore.
type treeModel struct {
	*testing.T
	dice      *rand.Rand
	workflows map[string]*Workflow
	runs      []modelRun      // each after its parent
	happened  map[string]bool // by key; false for a rejection
	seen      map[string]bool
}

type modelRun struct {
	Run
	workflow string
	state    State
	parent   int // its index; -1 without one
	step     Step
}

func (r modelRun) keyOf(ref Ref) string { return fmt.Sprintf("%s/%s:%v", r.Key, ref.Step, ref.Undo) }

func (r *modelRun) ticket(ref Ref) *Ticket {
	return &r.Tickets[slices.IndexFunc(r.Tickets, func(t Ticket) bool { return t.Ref == ref })]
}

func TestTreeModel(t *testing.T) {
	seen := map[string]bool{}
	for seed := range uint64(300) {
		m := &treeModel{T: t, dice: rand.New(rand.NewPCG(seed, 0)), workflows: map[string]*Workflow{}, happened: map[string]bool{}, seen: seen}
		m.define("w")
		m.start(modelRun{workflow: "w", parent: -1, Run: Run{Key: "run", Input: "0"}})
		m.play(m.dice.IntN(15))
		backup := slices.Clone(m.runs)
		for i := range backup {
			backup[i].Tickets = slices.Clone(backup[i].Tickets)
		}
		m.play(m.dice.IntN(15))
		if m.oneIn(2) {
			m.cancel(0)
		}
		m.play(m.dice.IntN(15))
		if m.oneIn(2) {
			m.restore(backup)
		}
		for round := 0; round < 200 && !m.runs[0].state.Ended(); round++ {
			m.play(1)
		}
		m.judge()
		if t.Failed() {
			t.Fatalf("seed %d: %v\n%+v", seed, m.happened, m.runs)
		}
	}
	for _, want := range []string{"completed", "rolled_back", "cancelled", "child_failed", "next run", "completed instead"} {
		if !seen[want] {
			t.Errorf("no seed has %s", want)
		}
	}
}

func (m *treeModel) oneIn(n int) bool { return m.dice.IntN(n) == 0 }

// define gives either every step an undo, or in a leaf perhaps none.
func (m *treeModel) define(name string) {
	d := Definition{Name: name, Output: "null"}
	isChild := len(name) > 1
	hasUndos := !isChild || !m.oneIn(4)
	if isChild && m.oneIn(4) {
		d.Again = "if .input < 1 then 1 else null end"
	}
	for i := range 1 + m.dice.IntN(3) {
		s := Step{Name: fmt.Sprint("s", i), Effect: "do", Payload: "0"}
		if hasUndos {
			s.Undo = "undo"
		}
		if hasUndos && len(name) < 3 && m.oneIn(2) {
			s.Effect = ""
			s.Workflow = fmt.Sprint(name, i)
			m.define(s.Workflow)
		}
		if m.oneIn(8) {
			s.When = "false"
		}
		if i > 0 && !m.oneIn(3) {
			s.After = []string{d.Steps[i-1].Name}
		}
		d.Steps = append(d.Steps, s)
	}
	m.workflows[name], _ = Compile(d)
}

func (m *treeModel) start(r modelRun) {
	r.state = Running
	r.Effects = map[string]bool{"do": true, "undo": true}
	r.Workflows = map[string]bool{}
	for name := range m.workflows {
		r.Workflows[name] = true
	}
	m.runs = append(m.runs, r)
	if r.parent >= 0 {
		m.report(r, Plan{Outcome: ChildRuns})
		if m.runs[r.parent].RollingBack {
			m.cancel(len(m.runs) - 1)
		}
	}
}

func (m *treeModel) report(child modelRun, p Plan) {
	t := m.runs[child.parent].ticket(Ref{Step: child.step.Name})
	t.Child = p.Outcome
	t.Status = p.Outcome.Status("")
	t.Result = p.Result
}

func (m *treeModel) cancel(i int) {
	if m.runs[i].state == Running {
		m.runs[i].Cancelled = true
		m.rollBack(i)
	}
}

func (m *treeModel) rollBack(i int) {
	m.runs[i].state = RollingBack
	m.runs[i].RollingBack = true
	for child := range m.runs {
		if m.runs[child].parent == i {
			m.cancel(child)
		}
	}
}

// restore has the operator cancel the tree if the lost database has begun any rollback.
func (m *treeModel) restore(backup []modelRun) {
	mustCancel := slices.ContainsFunc(m.runs, func(r modelRun) bool { return r.RollingBack })
	m.runs = backup
	for i, r := range m.runs {
		m.runs[i].UnplannedInDoubt = r.state == Running
		for n, t := range r.Tickets {
			if t.Status == Unsent {
				r.Tickets[n].Status = InFlight
			}
		}
	}
	if mustCancel || m.oneIn(2) {
		m.cancel(0)
	}
}

func (m *treeModel) play(rounds int) {
	for range rounds {
		for i := range len(m.runs) {
			if m.runs[i].state.Ended() {
				continue
			}
			for n := range m.runs[i].Tickets {
				if !m.oneIn(3) {
					m.send(i, &m.runs[i].Tickets[n])
				}
			}
			isKilled := m.oneIn(4) // before its plan is stored
			if !isKilled {
				m.plan(i)
			}
		}
	}
}

// send only looks a step up that its run no longer wants.
func (m *treeModel) send(i int, t *Ticket) {
	r := m.runs[i]
	key := r.keyOf(t.Ref)
	isWanted := t.Undo || !r.RollingBack
	isDue := t.Status == InFlight || (t.Status == Unsent && isWanted)
	if !isDue || t.Child != "" {
		return
	}
	step := m.workflows[r.workflow].definition.Steps[t.Step[1]-'0']
	if step.Workflow != "" && !t.Undo {
		m.start(modelRun{workflow: step.Workflow, parent: i, step: step, Run: Run{Key: key, Input: "0", UnplannedInDoubt: r.UnplannedInDoubt}})
		return
	}
	_, isRepeat := m.happened[key]
	if isWanted && !isRepeat {
		m.happened[key] = t.Undo || !m.oneIn(12)
	}
	t.Status = Discarded
	if m.happened[key] {
		t.Status = Done
		t.Result = "null"
	}
}

func (m *treeModel) plan(i int) {
	r := &m.runs[i]
	if r.parent >= 0 {
		r.Parent = &Parent{Step: r.step, IsStopping: m.runs[r.parent].RollingBack}
	}
	p := m.workflows[r.workflow].Plan(m.Context(), r.Run)
	if !slices.Contains([]State{Running, Completed, Failed}, p.State) {
		m.rollBack(i)
	}
	r.state = p.State
	m.seen[string(p.State)] = true
	if p.State == Completed && r.Cancelled {
		m.seen["completed instead"] = true
	}
	r.Tickets = append(r.Tickets, p.Pass...)
	for _, t := range p.Discard {
		r.ticket(t.Ref).Status = Discarded
	}
	for _, t := range p.Add {
		r.Tickets = append(r.Tickets, Ticket{Ref: t.Ref, Status: Unsent})
		if r.UnplannedInDoubt {
			r.ticket(t.Ref).Status = InFlight
		}
	}
	if p.Wait.Cause == WaitsChildFailed {
		m.seen["child_failed"] = true
		m.happened["by hand "+r.keyOf(p.Wait.Ref)] = true
		r.ticket(p.Wait.Ref).Status = Discarded
	}
	if r.parent >= 0 {
		m.report(*r, p)
	}
	if p.Next != nil {
		m.seen["next run"] = true
		next := *r
		next.Run = Run{Key: r.Key + "/next", FirstKey: r.Key, Input: p.Next.Payload, UnplannedInDoubt: r.UnplannedInDoubt}
		m.start(next)
	}
}

// judge counts the undos of each step that has happened, and those of the steps above it.
func (m *treeModel) judge() {
	if slices.ContainsFunc(m.runs, func(r modelRun) bool { return !r.state.Ended() }) {
		m.Error("a run has not ended")
	}
	isCompleted := m.runs[0].state == Completed
	for key, hasHappened := range m.happened {
		if !hasHappened && isCompleted {
			m.Errorf("it is completed without %s", key)
		}
		if !hasHappened || !strings.HasPrefix(key, "run") || !strings.HasSuffix(key, ":false") {
			continue
		}
		undos := 0
		wasShown := false
		for above := key; above != "run"; above = above[:strings.LastIndex(above, "/")] {
			wasShown = wasShown || m.happened["by hand "+above]
			if m.happened[strings.TrimSuffix(above, "false")+"true"] {
				undos++
			}
		}
		isOwed := !isCompleted && !wasShown
		if undos > 1 || (undos == 0 && isOwed) || (undos > 0 && isCompleted) {
			m.Errorf("%s is undone %d times", key, undos)
		}
	}
}
