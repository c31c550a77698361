package queue_test

import (
	"context"
	"database/sql"
	"testing"

	"comanda/relay/queue"
	"comanda/store/lab/testrun"
)

func TestTransactionalStepWaitsAtItsRejection(t *testing.T) {
	w := newWriter(t, func(_ context.Context, _ *sql.Tx, call int) error {
		if call == 2 {
			return queue.ErrPermanent
		}
		return nil
	})
	flow := &queue.Workflow[int, any]{Name: "w", Steps: []queue.Step{
		{Name: "a", Do: w.Effect, Undo: w.Effect, UndoPayload: ".input"},
		{Name: "b", Do: w.Effect, After: []string{"a"}, OnRejection: "wait"},
	}}
	q := w.startOnNewDatabase(t, flow)
	run := flow.Run(q, "1")
	must(run.Start(t.Context(), nil, 0, nil))
	testrun.Await(t, "the run to wait", func() bool { return must(run.Status(t.Context())).WaitsFor == "refused" })
	w.want(t, 2, 1)

	noError(t, q.Retry(t.Context(), "comanda.step:1:b:0", queue.Act{Reason: "fixed"}))
	awaitRun(t, run, "completed")
	w.want(t, 3, 2)
}
