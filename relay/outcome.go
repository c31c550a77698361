package relay

import (
	"log/slog"
	"time"

	"comanda/store/outbox"
)

// The outcomes of one try at a ticket, as the log and Observer.Settled name them.
const (
	outcomeDone        = string(outbox.Done)
	outcomeAlreadyDone = string(outbox.AlreadyDone)
	outcomeTooLate     = string(outbox.TooLate)
	outcomeLost        = string(outbox.Lost)

	outcomeReview = outbox.StatusReview
	outcomeDead   = outbox.StatusDead

	// After these the ticket is pending again.
	outcomeRetried  = "retried"
	outcomeReleased = "released" // it was not tried
	outcomeOffline  = "offline"  // no failure was counted
	outcomeWaiting  = "waiting"  // a refund waits for news
	outcomePending  = "pending"  // the target has accepted the effect, and has not finished it

	outcomeUnsettled = "unsettled" // the try could not be recorded
)

func isDone(outcome string) bool { return outcome == outcomeDone || outcome == outcomeAlreadyDone }

// orLost is the outcome of a write that is fenced by the claim's token. ours says that the token still stood.
func orLost(ours bool, outcome string) string {
	if ours {
		return outcome
	}
	return outcomeLost
}

// ticketAttrs are the fields with which each line "ticket" of the log begins.
func ticketAttrs(t *outbox.Ticket, outcome string, took time.Duration) []slog.Attr {
	return []slog.Attr{
		slog.Int64("id", t.ID), slog.String("order_id", t.AggregateID), slog.String("effect", t.EffectType), slog.String("key", t.Key),
		slog.Int64("attempt", t.Attempts), slog.String("outcome", outcome), slog.Duration("took", took),
	}
}
