// Package tracing tests comanda with the OpenTelemetry SDK, which the main module must not require.
package tracing

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/propagation"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"go.opentelemetry.io/otel/trace"

	"comanda/relay/queue"
)

func TestOneTraceFromTheCallerToTheLastUndo(t *testing.T) {
	recorder := tracetest.NewSpanRecorder()
	provider := sdk.NewTracerProvider(sdk.WithSpanProcessor(recorder))
	tracer := provider.Tracer("test")
	warehouse := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, span := tracer.Start(propagation.TraceContext{}.Extract(r.Context(), propagation.HeaderCarrier(r.Header)), "warehouse")
		span.End()
	}))
	defer warehouse.Close()

	reserve := queue.NewEffect("reserve", func(context.Context, queue.Ticket[int]) error { return nil }, nil)
	free := queue.NewHTTPEffect[any]("free", queue.Endpoint{URL: warehouse.URL}, nil)
	charge := queue.NewEffect("charge", func(ctx context.Context, _ queue.Ticket[int]) error {
		_, span := tracer.Start(ctx, "bank")
		span.End()
		return queue.ErrPermanent
	}, nil)
	payment := &queue.Workflow[int, any]{Name: "payment", Steps: []queue.Step{{Name: "charge", Do: charge, Undo: free}}}
	checkout := &queue.Workflow[int, any]{Name: "checkout", Steps: []queue.Step{
		{Name: "reserve", Do: reserve, Undo: free},
		{Name: "pay", After: []string{"reserve"}, Do: payment, Undo: free},
	}}
	q, err := queue.Open(t.Context(), queue.Config{Database: filepath.Join(t.TempDir(), "q.db"), Tasks: []queue.Task{checkout}, TracerProvider: provider})
	if err != nil {
		t.Fatal(err)
	}
	q.Start()
	run := checkout.Run(q, "1")
	ctx, caller := tracer.Start(t.Context(), "caller")
	if _, err := run.Start(ctx, nil, 7, nil); err != nil {
		t.Fatal(err)
	}
	caller.End()
	if _, err := run.Await(t.Context()); !errors.As(err, new(*queue.RunError)) {
		t.Errorf("the run has ended with %v", err)
	}
	if err := q.Close(); err != nil {
		t.Fatal(err)
	}

	names := map[trace.SpanID]string{}
	for _, span := range recorder.Ended() {
		names[span.SpanContext().SpanID()] = span.Name()
	}
	var edges []string
	for _, span := range recorder.Ended() {
		edges = append(edges, names[span.Parent().SpanID()]+" > "+span.Name())
		if span.SpanContext().TraceID() != caller.SpanContext().TraceID() {
			t.Errorf("%s is in another trace", span.Name())
		}
		attributes := attribute.NewSet(span.Attributes()...)
		operation, _ := attributes.Value("messaging.operation.name")
		errorType, _ := attributes.Value("error.type")
		verb, _, isOurs := strings.Cut(span.Name(), " ")
		if isOurs && operation.AsString() != verb {
			t.Errorf("%s has the operation %q", span.Name(), operation.AsString())
		}
		errorTypes := map[string]string{"process charge": "rejected", "run payment": "rolled_back", "run checkout": "rolled_back"}
		if errorType.AsString() != errorTypes[span.Name()] {
			t.Errorf("%s has the error type %q", span.Name(), errorType.AsString())
		}
	}
	slices.Sort(edges)
	want := []string{
		" > caller", "caller > send checkout", "process charge > bank", "process free > warehouse",
		"send checkout > process charge", "send checkout > process free", "send checkout > process reserve",
		"send checkout > run checkout", "send checkout > run payment",
	}
	if !slices.Equal(edges, want) {
		t.Errorf("the spans are %q, want %q", edges, want)
	}
}
