package queue

import (
	"context"
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"

	"comanda/relay"
	"comanda/schema/workflow"
	"comanda/store"
	"comanda/store/enqueue"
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

func messageAttributes(name, key string) trace.SpanStartOption {
	return trace.WithAttributes(
		attribute.String("messaging.system", "comanda"), attribute.String("messaging.destination.name", name), attribute.String("messaging.message.id", key))
}

// add gives a ticket the span of its addition as its parent.
func (q *Queue) add(ctx context.Context, tx Tx, t enqueue.Ticket) (added bool, err error) {
	ctx, span := q.tracer.Start(ctx, "send "+t.Type, trace.WithSpanKind(trace.SpanKindProducer), messageAttributes(t.Type, t.Key))
	defer span.End()
	t.Traceparent = traceparentOf(ctx)
	added, err = q.insert(ctx, tx, t)
	span.SetAttributes(attribute.Bool("comanda.added", added))
	if err != nil {
		span.SetStatus(codes.Error, err.Error())
	}
	return added, err
}

// tracedClient makes a span of each call or request.
type tracedClient struct {
	relay.Client
	name   string
	tracer trace.Tracer
}

func (c tracedClient) Send(ctx context.Context, l store.Letter) (reply store.Reply) {
	ctx, span := c.tracer.Start(withTraceparent(ctx, l.Traceparent), "process "+c.name, trace.WithSpanKind(trace.SpanKindConsumer), messageAttributes(c.name, l.Key))
	defer func() { // also after a panic
		span.SetAttributes(attribute.Int("comanda.attempt", l.Attempt), attribute.Bool("comanda.undo", l.IsUndo), attribute.String("comanda.outcome", string(reply.Evidence)))
		if reply.SampleKind(true) != store.SampleOK && reply.Later == 0 {
			span.SetStatus(codes.Error, reply.Detail)
		}
		span.End()
	}()
	l.Traceparent = traceparentOf(ctx)
	return c.Client.Send(ctx, l)
}

// traceRun records a run's span at its end, since no process need have lived through all of it.
func (q *Queue) traceRun(end store.RunEnding) {
	ctx := withTraceparent(context.Background(), end.Traceparent)
	_, span := q.tracer.Start(ctx, "run "+end.Workflow, trace.WithTimestamp(time.Now().Add(-end.Took)), messageAttributes(end.Workflow, end.Key))
	span.SetAttributes(attribute.Int64("comanda.run", end.ID), attribute.String("comanda.state", string(end.State)))
	if end.State == workflow.RolledBack || end.State == workflow.Failed {
		span.SetStatus(codes.Error, joinDetails(string(end.State), end.FailedStep))
	}
	span.End()
}
