package workflow

import (
	"slices"
	"time"
)

// A timer that fires either rolls its run back, or has it take another branch: other steps, or another ticket for OnEnd.

// DeadlineMayBranch reports whether the workflow has a deadline that ends a run without a rollback.
func (d Definition) DeadlineMayBranch() bool { return d.Deadline != "" && !d.HasUndo() }

// BranchingTimeouts returns the timeouts that lead to no rollback, by step. In a workflow with an undo it leaves out those of signals
// that only wake.
func (d Definition) BranchingTimeouts() map[string]time.Duration {
	timeouts := map[string]time.Duration{}
	for _, s := range d.Steps {
		if s.Timeout == "" {
			continue
		}
		skipsRollback := s.Optional || d.followsPivot(s.Name)
		if !d.HasUndo() || (skipsRollback && !s.OnlyWakes) {
			timeouts[s.Name], _ = ReadDelay(s.Timeout) // Compile checks it
		}
	}
	return timeouts
}

func (d Definition) followsPivot(step string) bool {
	ancestors := d.Ancestors(step)
	return slices.ContainsFunc(d.Steps, func(s Step) bool { return s.Pivot && slices.Contains(ancestors, s.Name) })
}
