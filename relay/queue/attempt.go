package queue

import (
	"context"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/trace"

	"comanda/relay/config"
	"comanda/relay/internal/lane"
	"comanda/store/outbox"
)

// Attempt is one call of a function or one request, as [Config.OnAttempt] gets it.
type Attempt struct {
	Effect string
	Key    string // the idempotency key, as the function or the service got it
	Number int    // as in [Ticket.Attempt]
	IsUndo bool

	// Outcome is "done", "rejected", "later", "unavailable", "panicked", or "failed" for any other error. A request can also be
	// "pending" at its service.
	Outcome string
	Detail  string // the function's error or the service's response, in one line; it may be ""

	Took time.Duration
}

func outcomeOf(reply outbox.Reply) string {
	switch {
	case reply.Evidence == "":
		return "panicked"
	case reply.Evidence == outbox.Happened:
		return "done"
	case reply.Evidence == outbox.Accepted:
		return "pending"
	case reply.Evidence == outbox.Rejected, reply.Evidence == outbox.Failed:
		return "rejected"
	case reply.Evidence == outbox.NotYet:
		return "later"
	case reply.Unreachable:
		return "unavailable"
	}
	return "failed"
}

// observedClient makes a span of each call or request, and tells Config.OnAttempt.
type observedClient struct {
	config.Client
	name  string
	queue *Queue
}

func (c observedClient) Send(ctx context.Context, l outbox.Request) (reply outbox.Reply) {
	ctx, span := c.queue.tracer.Start(withTraceparent(ctx, l.Traceparent), "process "+c.name,
		trace.WithSpanKind(trace.SpanKindConsumer), messageAttributes("process", c.name, l.Key))
	began := time.Now()
	defer func() { // also after a panic
		reply := reply
		if !l.WantsResult || l.IsUndo { // only the relay knows which caveats count for a forward step
			reply = reply.For(outbox.StepUse{})
		}
		attempt := Attempt{
			Effect: c.name, Key: l.Key, Number: l.Attempt, IsUndo: l.IsUndo,
			Outcome: outcomeOf(reply), Detail: reply.Detail, Took: time.Since(began),
		}
		span.SetAttributes(attribute.Int("comanda.attempt", l.Attempt), attribute.Bool("comanda.undo", l.IsUndo),
			attribute.String("comanda.outcome", string(reply.Evidence)))
		if reply.SampleKind(true) != outbox.SampleOK && reply.Later == 0 {
			failSpan(span, attempt.Outcome, reply.Detail)
		}
		span.End()
		if call := lane.CallOf(ctx); call != nil { // it holds the write lock, and may yet be repeated
			call.AfterCommit(func() { c.queue.reportAttempt(attempt) })
			return
		}
		c.queue.reportAttempt(attempt)
	}()
	l.Traceparent = traceparentOf(ctx)
	return c.Client.Send(ctx, l)
}

// reportAttempt keeps a panic of the callback from putting a ticket in doubt whose outcome is known.
func (q *Queue) reportAttempt(attempt Attempt) {
	if q.config.OnAttempt == nil {
		return
	}
	defer func() {
		cause := recover()
		if cause != nil {
			q.config.Logger.Error("Config.OnAttempt panicked", "panic", cause)
		}
	}()
	q.config.OnAttempt(attempt)
}
