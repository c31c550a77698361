package runs

import (
	"fmt"
	"testing"
)

func TestPlansThatConflictKeepTheirOrder(t *testing.T) {
	runs := []DueRun{
		{ID: 1, root: 1, aggregate: "a"},
		{ID: 2, root: 1, aggregate: "b"}, // in the tree of the first
		{ID: 3, root: 3, aggregate: "c"},
		{ID: 4, root: 4, aggregate: "b"},                // of the second's aggregate
		{ID: 5, root: 5, aggregate: "d", doubtedSeq: 7}, // in doubt, so it has a round of its own
		{ID: 6, root: 6, aggregate: "e"},
		{ID: 7, root: 7, aggregate: "f"},
	}
	var plans []*PlannedRun
	for _, run := range runs {
		plans = append(plans, &PlannedRun{DueRun: run})
	}
	var got [][]int64
	for _, round := range inRounds(plans, (*PlannedRun).conflictsWith) {
		var ids []int64
		for _, plan := range round {
			ids = append(ids, plan.ID)
		}
		got = append(got, ids)
	}
	const want = "[[1 3] [2] [4] [5] [6 7]]"
	if fmt.Sprint(got) != want {
		t.Errorf("the rounds are %v, and should be %s", got, want)
	}
}
