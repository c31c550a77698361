package send

import (
	"context"
	"time"

	"comanda/relay/internal/claims"
	"comanda/relay/internal/job"
	"comanda/relay/internal/rules"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

// Deliver sends a job's request, and takes the reply. The timeout counts from before the attempt was written, so the attempt's row
// bounds the time in which bytes can leave.
func (s *Sender) Deliver(ctx context.Context, j *job.Job) {
	target := s.target
	ctx, release := s.outlastStop(ctx, j)
	defer release()
	timeLeft := target.Remote.Timeout - (target.Uptime() - j.Next.At)
	sending, cancel := claims.TimeoutAcrossSleep(ctx, timeLeft, target.Opt.DB.Boot)
	defer cancel()
	deadline, _ := sending.Deadline()

	target.Opt.Crash("effect.before_send")
	began := time.Now()
	request := s.requestOf(j)
	reply := s.call(sending, j, request)
	j.AnsweredIn = time.Since(began)

	if !outbox.IsStepKey(j.Ticket.Key) {
		s.prefetch.Observe(j.AnsweredIn, len(request.Body), target.Rules.Policy(j.Next.Past) == rules.RepeatAlways)
	}
	reply = s.steps.DoubtReply(j, reply)
	target.Opt.Observe.Sent(target.Remote.Name, "send", string(reply.Evidence), j.AnsweredIn)
	target.Opt.Crash("effect.after_send")
	if reply.Evidence == outbox.Unknown && context.Cause(ctx) == claims.ErrStopped {
		target.Opt.Observe.Interrupted()
	}

	interrupted := target.InterruptedSince(ctx, j.Next.At)
	isPastDeadline := !began.Add(j.AnsweredIn).Before(deadline)
	if !interrupted && target.Rules.IsTooSlow(reply, isPastDeadline) {
		reply = reply.AsTooSlow()
	}
	reply = s.steps.TrimReply(j, reply).Hiding(j.Outgoing.Hide)
	s.takeReply(j, reply, interrupted)
}

// requestOf completes the frozen request with the facts that are not stored with it.
func (s *Sender) requestOf(j *job.Job) outbox.Request {
	request := j.Next.Attempt.Request
	request.AggregateID = j.Ticket.AggregateID
	request.WantsResult = outbox.IsStepKey(j.Ticket.Key)
	request.TrimsResult = j.Outgoing.TrimsResult
	request.IsUndo = form.IsUndoKey(j.Ticket.Key)
	request.Traceparent = j.Ticket.Traceparent()
	request.Attempt = int(s.target.Rules.FailedTries(j.Ticket, j.Next.Past)) + 1
	return request
}

// outlastStop returns the context of a job's send. If the send can't be repeated, a stop cuts it off only after
// Settings.LongStopWait, since an operator would have to find out how it has ended.
func (s *Sender) outlastStop(ctx context.Context, j *job.Job) (_ context.Context, release func()) {
	r := &s.target.Rules
	canBeRepeated := r.KeyTTL > 0 || r.Repeatable() || r.Policy(j.Next.Past) != rules.RepeatWhileRemembered
	if canBeRepeated || ctx.Err() != nil {
		return ctx, func() {}
	}
	longer, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() {
		var extra time.Duration
		if context.Cause(ctx) == claims.ErrStopped {
			extra = s.target.Claimer.ProlongStop(j.Scope.Ctx)
		}
		if extra > 0 {
			s.target.Log.Info("the stop waits for a request that can't be repeated", "id", j.Ticket.ID, "at_most", extra)
		}
		time.AfterFunc(extra, func() { cancel(context.Cause(ctx)) })
	})
	return longer, func() {
		stop()
		cancel(nil)
	}
}
