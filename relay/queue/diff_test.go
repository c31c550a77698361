package queue_test

import (
	"bytes"
	"context"
	"log/slog"
	"strings"
	"testing"

	"comanda/relay/queue"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

func TestDiffChecksRealRunsAgainstTheNewTypes(t *testing.T) {
	type label struct {
		PostalCode string `json:"postal_code"`
		Note       string `json:"note,omitempty"`
	}
	flowWith := func(ship queue.Task, payload string) *queue.Workflow[purchase, struct{}] {
		return &queue.Workflow[purchase, struct{}]{Name: "w", Steps: []queue.Step{
			{Name: "approval", Signal: approved}, {Name: "ship", Do: ship, After: []string{"approval"}, Payload: payload}}}
	}
	path := storetest.Path(t)
	old := flowWith(queue.NewEffect("ship", func(context.Context, queue.Ticket[map[string]any]) error { return nil }, nil), `{zip: "K1A"}`)
	q := start(t, path, old)
	run := old.Run(q, "1")
	must(run.Start(t.Context(), nil, purchase{89900}, nil))
	testrun.Await(t, "the run to start", func() bool { return must(run.Status(t.Context())).State == "running" })

	ship := queue.NewEffect("ship", func(context.Context, queue.Ticket[label]) error { return nil }, nil)
	for payload, want := range map[string]string{`{postal_code: "K1A"}`: `.postal_code differs in 1 run`, `{note: "K1A"}`: "no member postal_code"} {
		report := must(queue.Diff(t.Context(), queue.Config{Database: path, Tasks: []queue.Task{flowWith(ship, payload)}}, 0))
		if !strings.Contains(report.String(), want) || report.IsSafe() != strings.Contains(want, "differs") {
			t.Errorf("want %q in\n%s", want, report)
		}
	}
	if must(run.Status(t.Context())).OldDefinition {
		t.Error("Diff has recorded a definition")
	}
	noError(t, q.Close())

	var log bytes.Buffer
	fixed := flowWith(ship, `{postal_code: "K1A"}`)
	q = must(queue.Open(t.Context(), queue.Config{Database: path, Tasks: []queue.Task{fixed}, Logger: slog.New(slog.NewTextHandler(&log, nil))}))
	isOld := must(fixed.Run(q, "1").Status(t.Context())).OldDefinition
	noError(t, q.Close())
	if !isOld || !strings.Contains(log.String(), `old definition of their workflow" workflow=w runs=1`) {
		t.Errorf("the run has an old definition: %t, and the log says\n%s", isOld, &log)
	}
}
