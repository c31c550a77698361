// Small is the program whose size is measured. It runs one workflow, and then idles until its input ends.
package main

import (
	"context"
	"io"
	"log"
	"os"

	"comanda/relay/queue"
)

func main() {
	ctx := context.Background()
	double := queue.NewEffectWithResult("double", func(_ context.Context, t queue.Ticket[int]) (int, error) { return 2 * t.Payload, nil }, nil)
	w := &queue.Workflow[int, int]{Name: "w", Steps: []queue.Step{{Name: "a", Do: double}}, Output: ".steps.a"}
	q, err := queue.Open(ctx, queue.Config{Database: "small.db", Tasks: []queue.Task{w}})
	if err != nil {
		log.Fatal(err)
	}
	defer q.Close()
	q.Start()
	run := w.Run(q, "1")
	log.Println(run.Start(ctx, nil, 21, nil))
	log.Println(run.Await(ctx))
	_, _ = io.Copy(io.Discard, os.Stdin)
}
