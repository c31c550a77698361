package planner

import (
	"context"
	"testing"

	"comanda/schema/workflow"
	"comanda/store/runs"
)

// timedOutReads stands for an exhausted pool, on which each real read would take ten seconds.
type timedOutReads struct {
	Relay
	count int
}

func (r *timedOutReads) SyncAppDB(context.Context) (int64, error) {
	r.count++
	return 0, context.DeadlineExceeded
}

func (*timedOutReads) HasAppDB() bool { return true }

func TestPassDoesNotRepeatAFailedRead(t *testing.T) {
	reads := &timedOutReads{}
	p := New(Options{}, reads)
	var completes runs.PlannedRun
	completes.Plan.State = workflow.Completed
	for range 3 { // as for three workflows
		stored, mayBegin := p.syncBeforePlans(t.Context(), []runs.PlannedRun{completes})
		if len(stored) != 0 || mayBegin {
			t.Fatal("a run may complete without a read")
		}
	}
	if reads.count != 1 {
		t.Errorf("%d reads, want 1", reads.count)
	}
}
