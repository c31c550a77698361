package queue_test

import (
	"context"
	"fmt"

	"github.com/prometheus/client_golang/prometheus"

	"comanda/relay/queue"
)

// A histogram for Prometheus counts and times the attempts of each effect by their outcome.
func ExampleAttempt() {
	attempts := prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: "queue_attempt_seconds"}, []string{"effect", "outcome"})
	registry := prometheus.NewRegistry()
	registry.MustRegister(attempts)

	charge := queue.NewEffect("card.charge", func(context.Context, queue.Ticket[int]) error { return queue.ErrPermanent }, nil)
	checkout := &queue.Workflow[int, struct{}]{Name: "checkout", Steps: []queue.Step{{Name: "charge", Do: charge, Optional: true}}}
	q, _, stop := startQueue(queue.Config{
		Tasks:     []queue.Task{checkout},
		OnAttempt: func(a queue.Attempt) { attempts.WithLabelValues(a.Effect, a.Outcome).Observe(a.Took.Seconds()) },
	})
	defer stop()

	run := checkout.Run(q, "order-1")
	_, err := run.Start(context.Background(), nil, 4200, nil)
	check(err)
	_, err = run.Await(context.Background())
	check(err)

	families, err := registry.Gather()
	check(err)
	metric := families[0].Metric[0]
	fmt.Println(metric.Label[0].GetValue(), metric.Label[1].GetValue(), metric.Histogram.GetSampleCount())
	// Output: card.charge rejected 1
}
