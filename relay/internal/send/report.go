package send

import (
	"cmp"
	"context"
	"log/slog"
	"time"

	"comanda/relay/internal/claims"
	"comanda/relay/internal/job"
	"comanda/relay/internal/steps"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

// Report logs one line for a job that has ended, tells the metrics, and returns its share of the tally.
func (s *Sender) Report(j *job.Job, e *job.End, began time.Time) claims.Tally {
	var sum claims.Tally
	level := slog.LevelInfo
	outcome := e.Outcome
	if e.Err != nil && outcome != claims.OutcomeLost { // the transaction that would have had that outcome has failed
		outcome = claims.OutcomeUnsettled
	}
	switch outcome {
	case claims.OutcomeDone, claims.OutcomeAlreadyDone:
		sum.Done = 1
	case claims.OutcomeRetried:
		sum.Retried = 1
		level = slog.LevelWarn
	case claims.OutcomeOffline:
		sum.Offline = 1
	case claims.OutcomeDead:
		sum.Dead = 1
		level = slog.LevelError
		// A declined card is an ordinary end of a run. A refused undo always needs a person.
		if outbox.IsStepKey(j.Ticket.Key) && !form.IsUndoKey(j.Ticket.Key) {
			level = slog.LevelInfo
		}
	case claims.OutcomeReview:
		sum.Review = 1
		level = slog.LevelError
	case claims.OutcomeTooLate, claims.OutcomeUnsettled:
		level = slog.LevelError
	}
	attrs := claims.TicketAttrs(&j.Ticket, outcome, time.Since(began))
	if e.Detail != "" {
		attrs = append(attrs, slog.String("detail", s.target.Redact(e.Detail)))
	}
	observed := cmp.Or(outcome, claims.OutcomeUnsettled)
	if e.Err != nil {
		level = slog.LevelError
		observed = claims.OutcomeUnsettled
		attrs = append(attrs, slog.Any("error", e.Err))
	}
	if outbox.IsStepKey(j.Ticket.Key) && s.target.Log.Enabled(context.Background(), level) {
		attrs = append(attrs, s.runLog.StepAttrs(&j.Ticket)...)
	}
	attrs = append(attrs, steps.TraceAttrs(j.Ticket.Traceparent())...)
	s.target.Log.LogAttrs(context.Background(), level, "ticket", attrs...)
	s.target.Opt.Observe.Settled(s.target.Remote.Name, observed, time.Since(began))
	return sum
}
