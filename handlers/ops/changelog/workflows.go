package changelog

import (
	"slices"

	"comanda/schema/workflow"
)

// workflows makes a condition whose subjects are the workflows that pass a test.
func workflows(test func(*facts, workflow.Definition) bool) condition {
	return listed(func(f *facts) (names []string) {
		for _, d := range f.workflows {
			if test(f, d) {
				names = append(names, d.Name)
			}
		}
		return names
	})
}

// withStep makes a test for a workflow with such a step.
func withStep(test func(*facts, workflow.Definition, workflow.Step) bool) func(*facts, workflow.Definition) bool {
	return func(f *facts, d workflow.Definition) bool {
		return slices.ContainsFunc(d.Steps, func(s workflow.Step) bool { return test(f, d, s) })
	}
}

// use says whether a step uses an effect in the way that a condition is about.
type use func(f *facts, d workflow.Definition, s workflow.Step, effect string) bool

// effects is targets for the effects that some step uses in this way.
func effects(isUsed use, tests ...func(target) bool) condition {
	return func(f *facts) ([]string, bool) {
		hasUse := func(t target) bool {
			usesIt := withStep(func(f *facts, d workflow.Definition, s workflow.Step) bool { return isUsed(f, d, s, t.name) })
			return slices.ContainsFunc(f.workflows, func(d workflow.Definition) bool { return usesIt(f, d) })
		}
		return targets(append(slices.Clone(tests), hasUse)...)(f)
	}
}

func asStep(_ *facts, _ workflow.Definition, s workflow.Step, effect string) bool {
	return s.Effect == effect
}
func asStepOrUndo(_ *facts, _ workflow.Definition, s workflow.Step, effect string) bool {
	return s.Effect == effect || s.Undo == effect
}

// asReliedOn is a step without fail-when whose success lets something else go out. That of a child may do so in its parent.
func asReliedOn(f *facts, d workflow.Definition, s workflow.Step, effect string) bool {
	if s.Effect != effect || s.FailWhen != "" {
		return false
	}
	startsIt := withStep(func(_ *facts, _ workflow.Definition, parent workflow.Step) bool { return parent.Workflow == d.Name })
	isChild := slices.ContainsFunc(f.workflows, func(parent workflow.Definition) bool { return startsIt(f, parent) })
	return d.HasDependents(s.Name) || d.OnEnd != "" || isChild
}

// staysDone is a step that a rollback can't take back, and that does not prevent the rollback either.
func staysDone(f *facts, d workflow.Definition, s workflow.Step) bool {
	isHarmless := slices.ContainsFunc(f.targets, func(t target) bool { return t.name == s.Effect && !t.isExactlyOnce() })
	isIrreversible := s.Undo == "" && !s.OnlyWakes && !isHarmless
	return d.HasUndo() && isIrreversible && !s.Pivot
}

func hasDefaultUndoPayload(_ *facts, _ workflow.Definition, s workflow.Step) bool {
	return s.Undo != "" && s.UndoPayload == ""
}

func hasMaxRuns(_ *facts, d workflow.Definition) bool { return d.MaxRuns > 0 }
func isChain(_ *facts, d workflow.Definition) bool    { return d.Again != "" }
