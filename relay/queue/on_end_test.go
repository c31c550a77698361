package queue_test

import (
	"context"
	"testing"

	"comanda/relay/queue"
	"comanda/store/lab/storetest"
)

func TestOnEndGetsTheTypedInput(t *testing.T) {
	type end = queue.EndWithInput[purchase, struct{}]
	ends := make(chan end, 1)
	tell := queue.NewEffect("tell", func(_ context.Context, sent queue.Ticket[end]) error {
		ends <- sent.Payload
		return nil
	}, nil)
	w := &queue.Workflow[purchase, struct{}]{Name: "w", OnEnd: tell, Steps: []queue.Step{{Name: "a", Signal: approved}}}
	_, err := queue.Open(t.Context(), queue.Config{Database: storetest.Path(t), Tasks: []queue.Task{w}})
	wantError(t, err, queue.ErrConfig, "set OnEndInput")

	w.OnEndInput = true
	run := w.Run(start(t, storetest.Path(t), w), "1")
	must(run.Start(t.Context(), nil, purchase{89900}, nil))
	must(run.Cancel(t.Context(), nil))
	got := <-ends
	if got.State != "cancelled" || got.Input.Cents != 89900 {
		t.Errorf("OnEnd got %+v", got)
	}
}
