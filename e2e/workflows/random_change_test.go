package workflows

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"comanda/schema/workflow"
)

// This file makes random workflows, and random changes of them.

// sketch is a step that keeps its id when it is renamed. Its requests name that id, and the version of their expression.
type sketch struct {
	workflow.Step
	id                   string
	version, undoVersion int
	firstItem, items     int // 0 items: it has no each
	readsResults         bool
}

// sketches is a workflow, with each step behind those that it depends on.
type sketches struct {
	name  string
	steps []sketch
}

func (all sketches) byID(id string) (sketch, bool) {
	i := slices.IndexFunc(all.steps, func(s sketch) bool { return s.id == id })
	if i < 0 {
		return sketch{}, false
	}
	return all.steps[i], true
}

func (all sketches) named(name string) sketch {
	return all.steps[slices.IndexFunc(all.steps, func(s sketch) bool { return s.Name == name })]
}

func (all sketches) definition() workflow.Definition {
	d := workflow.Definition{Name: all.name}
	for _, s := range all.steps {
		step, item, saw := s.Step, "0", ".input.total"
		if s.readsResults {
			saw = ".steps"
		}
		if s.items > 0 && s.Signal == "" {
			step.Each, item = fmt.Sprintf("[range(%d; %d)]", s.firstItem, s.firstItem+s.items), ".item"
		}
		names := fmt.Sprintf("run: .input.run, step: %q, item: %s", s.id, item)
		if s.Signal == "" {
			step.Payload = fmt.Sprintf("{%s, version: %d, saw: %s}", names, s.version, saw)
		}
		if s.Undo != "" {
			step.UndoPayload = fmt.Sprintf("{%s, undo: true, version: %d, saw: .result}", names, s.undoVersion)
		}
		d.Steps = append(d.Steps, step)
	}
	return d
}

// editor draws workflows and their changes.
type editor struct {
	*rand.Rand
	names int // that it has given out
}

func (e *editor) oneIn(n int) bool { return e.IntN(n) == 0 }

func (e *editor) oneOf(choices ...string) string { return choices[e.IntN(len(choices))] }

func (e *editor) newName() string {
	e.names++
	return fmt.Sprint("s", e.names)
}

func (e *editor) newWorkflow(name string) sketches {
	return e.untilValid(sketches{name: name}, func(all *sketches) {
		for range 2 + e.IntN(4) {
			e.insertStep(all, len(all.steps))
		}
	})
}

func (e *editor) changed(all sketches) sketches {
	return e.untilValid(all, func(all *sketches) {
		for range 1 + e.IntN(3) {
			e.edit(all)
		}
	})
}

func (e *editor) untilValid(from sketches, edit func(*sketches)) sketches {
	for {
		all := sketches{name: from.name, steps: slices.Clone(from.steps)}
		edit(&all)
		_, problems := workflow.Compile(all.definition())
		if len(problems) == 0 && len(workflow.Changes(from.definition(), all.definition())) > 0 {
			return all
		}
	}
}

func (e *editor) insertStep(all *sketches, at int) {
	s := sketch{id: e.newName(), readsResults: e.oneIn(2)}
	s.Name, s.Optional = s.id, e.oneIn(6)
	if e.oneIn(5) {
		s.Signal, s.Timeout = s.id, e.oneOf("", "10h")
	} else {
		s.Effect, s.Undo = e.oneOf("first", "second"), e.oneOf("", "undo-first", "undo-first")
		s.Delay, s.OnRejection, s.When = e.oneOf("", "", "", "2h"), e.oneOf("", "wait"), e.oneOf("", "", "", ".input.total > 5")
		s.items = e.IntN(4) * e.IntN(2)
	}
	s.After = e.parents(all.steps[:at])
	all.steps = slices.Insert(all.steps, at, s)
	if at+1 < len(all.steps) && e.oneIn(2) {
		all.steps[at+1].After = append(slices.Clone(all.steps[at+1].After), s.Name)
	}
}

func (e *editor) parents(earlier []sketch) (names []string) {
	for i, s := range earlier {
		if isLast := i == len(earlier)-1; e.oneIn(4) || (isLast && !e.oneIn(4)) {
			names = append(names, s.Name)
		}
	}
	return names
}

// rename with "" takes a name out of the steps' after.
func (all sketches) rename(old, name string) {
	for i, s := range all.steps {
		after := slices.Clone(s.After)
		if at := slices.Index(after, old); at >= 0 {
			after[at] = name
		}
		all.steps[i].After = slices.DeleteFunc(after, func(parent string) bool { return parent == "" })
	}
}

// edit may leave the workflow invalid.
func (e *editor) edit(all *sketches) {
	if len(all.steps) == 0 {
		return
	}
	i := e.IntN(len(all.steps))
	s := &all.steps[i]
	edits := []func(){
		func() { s.version++ },
		func() { s.version++ },
		func() { s.undoVersion++ },
		func() { e.insertStep(all, e.IntN(len(all.steps)+1)) },
		func() { all.rename(s.Name, ""); all.steps = slices.Delete(all.steps, i, i+1) },
		func() { name := e.newName(); all.rename(s.Name, name); s.Name = name },
		func() { s.After = e.parents(all.steps[:i]) },
		func() { s.Effect = e.oneOf("first", "second") },
		func() { s.Undo = e.oneOf("", "undo-first", "undo-second") },
		func() { s.firstItem, s.items = e.IntN(2), e.IntN(4) },
		func() { s.When = e.oneOf("", "false", ".input.total > 5") },
		func() { s.Delay = e.oneOf("", "1h", "5h") },
		func() { s.Timeout = e.oneOf("", "30m", "20h") },
		func() { s.FailWhen = e.oneOf("", "false", "true") },
		func() { s.Result = e.oneOf("", "{kept: .result.id}") },
		func() { s.Optional = !s.Optional },
		func() { s.Pivot, s.Undo = !s.Pivot, "" },
		func() { s.OnRejection = e.oneOf("", "wait") },
	}
	edits[e.IntN(len(edits))]()
}
