package queue

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"

	"comanda/schema/translate"
	"comanda/schema/workflow"
	"comanda/store/enqueue"
	"comanda/store/runs"
)

func traceparentOf(ctx context.Context) string {
	span := trace.SpanContextFromContext(ctx)
	if !span.IsValid() {
		return ""
	}
	return fmt.Sprintf("00-%s-%s-%s", span.TraceID(), span.SpanID(), span.TraceFlags())
}

// withTraceparent takes a value that the store has checked, or "".
func withTraceparent(ctx context.Context, traceparent string) context.Context {
	raw, _ := hex.DecodeString(strings.ReplaceAll(traceparent, "-", ""))
	if len(raw) != 1+16+8+1 {
		return ctx
	}
	parent := trace.SpanContextConfig{TraceID: trace.TraceID(raw[1:17]), SpanID: trace.SpanID(raw[17:25]), TraceFlags: trace.TraceFlags(raw[25])}
	return trace.ContextWithRemoteSpanContext(ctx, trace.NewSpanContext(parent))
}

// messageAttributes follows https://opentelemetry.io/docs/specs/semconv/messaging/messaging-spans/.
func messageAttributes(operation, name, key string) trace.SpanStartOption {
	return trace.WithAttributes(
		attribute.String("messaging.system", "comanda"),
		attribute.String("messaging.operation.name", operation),
		attribute.String("messaging.destination.name", name),
		attribute.String("messaging.message.id", key))
}

// failSpan takes an errorType of few values, and a description that may have any.
func failSpan(span trace.Span, errorType, description string) {
	span.SetAttributes(attribute.String("error.type", errorType))
	span.SetStatus(codes.Error, description)
}

// add gives a ticket the span of its addition as its parent.
func (q *Queue) add(ctx context.Context, tx Tx, t enqueue.Ticket) (added bool, err error) {
	ctx, span := q.tracer.Start(ctx, "send "+t.Type, trace.WithSpanKind(trace.SpanKindProducer), messageAttributes("send", t.Type, t.Key))
	defer span.End()
	t.Traceparent = traceparentOf(ctx)
	added, err = q.insert(ctx, tx, t)
	span.SetAttributes(attribute.Bool("comanda.added", added))
	if err != nil {
		failSpan(span, errorTypeOf(err), translate.Text(err))
	}
	return added, err
}

func errorTypeOf(err error) string {
	switch {
	case errors.Is(err, ErrInvalid):
		return "invalid"
	case errors.Is(err, ErrKeyTaken):
		return "key_taken"
	}
	return "_OTHER"
}

// traceRun records a run's span at its end, since no process need have lived through all of it.
func (q *Queue) traceRun(end runs.RunEnding) {
	ctx := withTraceparent(context.Background(), end.Traceparent)
	_, span := q.tracer.Start(ctx, "run "+end.Workflow, trace.WithTimestamp(time.Now().Add(-end.Took)),
		messageAttributes("run", end.Workflow, end.Key))
	span.SetAttributes(attribute.Int64("comanda.run", end.ID), attribute.String("comanda.state", string(end.State)))
	if end.State == workflow.RolledBack || end.State == workflow.Failed {
		failSpan(span, string(end.State), joinDetails(string(end.State), end.FailedStep))
	}
	span.End()
}
