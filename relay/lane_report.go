package relay

import (
	"cmp"
	"context"
	"log/slog"
	"time"

	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

// report logs one line for a job that has ended, tells the metrics, and returns its share of the tally.
func (l *lane) report(j *job, e *end, began time.Time) Tally {
	var sum Tally
	level := slog.LevelInfo
	outcome := e.outcome
	if e.err != nil && outcome != outcomeLost { // the transaction that would have had that outcome has failed
		outcome = outcomeUnsettled
	}
	switch outcome {
	case outcomeDone, outcomeAlreadyDone:
		sum.Done = 1
	case outcomeRetried:
		sum.Retried = 1
		level = slog.LevelWarn
	case outcomeOffline:
		sum.Offline = 1
	case outcomeDead:
		sum.Dead = 1
		level = slog.LevelError
		// A declined card is an ordinary end of a run. A refused undo always needs a person.
		if outbox.IsStepKey(j.ticket.Key) && !form.IsUndoKey(j.ticket.Key) {
			level = slog.LevelInfo
		}
	case outcomeReview:
		sum.Review = 1
		level = slog.LevelError
	case outcomeTooLate, outcomeUnsettled:
		level = slog.LevelError
	}
	attrs := ticketAttrs(&j.ticket, outcome, time.Since(began))
	if e.detail != "" {
		attrs = append(attrs, slog.String("detail", l.veil(e.detail)))
	}
	observed := cmp.Or(outcome, outcomeUnsettled)
	if e.err != nil {
		level = slog.LevelError
		observed = outcomeUnsettled
		attrs = append(attrs, slog.String("error", e.err.Error()))
	}
	if outbox.IsStepKey(j.ticket.Key) && l.log.Enabled(context.Background(), level) {
		attrs = append(attrs, l.r.stepAttrs(&j.ticket)...)
	}
	attrs = append(attrs, traceAttrs(j.ticket.Traceparent())...)
	l.log.LogAttrs(context.Background(), level, "ticket", attrs...)
	l.r.opt.Observe.Settled(l.remote.Name, observed, time.Since(began))
	return sum
}
