package queue_test

import (
	"testing"

	"comanda/relay/queue"
	"comanda/store/lab/storetest"
)

func limitedBy(expression string) *queue.Workflow[purchase, struct{}] {
	return &queue.Workflow[purchase, struct{}]{Name: "limited", MaxRuns: 1, MaxRunsBy: expression,
		Steps: []queue.Step{{Name: "a", Signal: approved}}}
}

func TestMaxRunsQueuesTheRunsOfOneValue(t *testing.T) {
	ctx := t.Context()
	database := storetest.Path(t)
	w := limitedBy(".input.Cents")
	q := start(t, database, w)
	first, second, other := w.Run(q, "first"), w.Run(q, "second"), w.Run(q, "other")
	must(first.Start(ctx, nil, purchase{1}, nil))
	must(second.Start(ctx, nil, purchase{1}, nil))
	must(second.Signal(ctx, nil, approved.Event("second-yes", true)))
	must(other.Start(ctx, nil, purchase{2}, nil))
	must(other.Signal(ctx, nil, approved.Event("other-yes", true)))
	must(other.Await(ctx))
	if must(second.Status(ctx)).Ended {
		t.Error("the second run of a value has ended before the first")
	}
	must(first.Signal(ctx, nil, approved.Event("first-yes", true)))
	must(second.Await(ctx))
}

func TestMisspeltMaxRunsByIsRefused(t *testing.T) {
	_, err := queue.Open(t.Context(), queue.Config{Database: storetest.Path(t), Tasks: []queue.Task{limitedBy(".input.Cnts")}})
	wantError(t, err, queue.ErrConfig, "Cnts")
}
