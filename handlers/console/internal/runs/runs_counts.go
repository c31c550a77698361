package runs

import (
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// What the first page and Attention say of runs.

// CausesOfTheRun are the waits that no stuck ticket shows. A run with any other cause waits for a ticket that is dead or in
// review, and that ticket is counted in its place.
var CausesOfTheRun = []workflow.WaitCause{
	workflow.WaitsRestored, workflow.WaitsMissingResult, workflow.WaitsExpression, workflow.WaitsNoEffect, workflow.WaitsKeyTaken,
	workflow.WaitsMemory, workflow.WaitsCrashes,
	workflow.WaitsIrreversible, workflow.WaitsLatePivot, workflow.WaitsCatchUp, workflow.WaitsChildFailed, workflow.WaitsTreeLimit,
	workflow.WaitsStalled, workflow.WaitsBlocked, workflow.WaitsUncompensated, workflow.WaitsLostRow,
	workflow.WaitsDefinition, workflow.WaitsLateSuccess,
}

// CausesOfATicket are the other waits, apart from that for a child.
var CausesOfATicket = []workflow.WaitCause{workflow.WaitsInDoubt, workflow.WaitsParked, workflow.WaitsRefused}

// RunCounts are the numbers of runs by workflow.
type RunCounts struct {
	byState []runs.RunCount
	Waiting []runs.WaitingRuns
}

func (c *RunCounts) Read(tx *outbox.Tx) error {
	return tx.Together(db.Into(&c.byState, runs.In(tx).RunCounts), db.Into(&c.Waiting, runs.In(tx).CountWaitingRuns))
}

// keepOnly forgets the counts of other workflows.
func (c *RunCounts) keepOnly(names []string) {
	c.byState = slices.DeleteFunc(c.byState, func(n runs.RunCount) bool { return !slices.Contains(names, n.Workflow) })
	c.Waiting = slices.DeleteFunc(c.Waiting, func(n runs.WaitingRuns) bool { return !slices.Contains(names, n.Workflow) })
}

// InState counts runs. An empty name or state stands for all.
func (c RunCounts) InState(name string, state workflow.State) (n int64) {
	for _, count := range c.byState {
		isOfWorkflow := name == "" || count.Workflow == name
		isInState := state == "" || count.State == state
		if isOfWorkflow && isInState {
			n += count.N
		}
	}
	return n
}

// CountWaiting counts runs that need a person. An empty name stands for all workflows, and no cause for all causes.
func CountWaiting(all []runs.WaitingRuns, name string, causes ...workflow.WaitCause) (n int64) {
	for _, count := range all {
		isOfWorkflow := name == "" || count.Workflow == name
		hasCause := len(causes) == 0 || slices.Contains(causes, count.Cause)
		if isOfWorkflow && hasCause {
			n += count.N
		}
	}
	return n
}
