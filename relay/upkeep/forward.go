package upkeep

import (
	"context"
	"log/slog"
	"time"

	"comanda/store"
	"comanda/store/centre"
	"comanda/store/wake"
)

const (
	forwardAfter = 2 * time.Second       // a commit
	forwardSoon  = 25 * time.Millisecond // after a report that has left orders over
)

// Forward puts a box's reports in the outbox until ctx ends. Without a centre it returns after one read.
func Forward(ctx context.Context, db *store.DB, log *slog.Logger) {
	var before centre.ForwardStep
	wait, failing := forwardAfter, false
	db.Jobs().Run(ctx, wake.Job{Own: forwardAfter, Others: forwardAfter, Do: func(ctx context.Context, _ wake.Cause) wake.Next {
		s, err := forwardOnce(ctx, db, before)
		if hasFailed(ctx, err) && !failing && before.On {
			log.Warn("no report for the centre can be made for now, and nothing is lost: see `comanda doctor`", "error", err)
		}
		switch failing = err != nil; {
		case failing:
			return wake.Poll(forwardAfter)
		case !s.On:
			return wake.End()
		}
		logStep(log, s)
		wait = min(2*wait, forwardAfter)
		if s.Unsent > 0 && s.MadeAt != before.MadeAt {
			wait = forwardSoon
		}
		before = s
		switch {
		case wait < forwardAfter:
			return wake.In(wait)
		case s.UnderWay:
			return wake.Asleep()
		}
		if s.Unsent == 0 { // the next report is only a sign of life
			return wake.Poll(max(s.QuietIn, forwardAfter))
		}
		return wake.In(max(s.QuietIn, forwardAfter))
	}})
}

// forwardOnce first brings the order index up to date, which finds the orders that are due.
func forwardOnce(ctx context.Context, db *store.DB, before centre.ForwardStep) (centre.ForwardStep, error) {
	if before.On {
		if err := db.Views.IndexOrders(ctx, 1, func(int64) { _ = wake.Sleep(ctx, forwardSoon) }); err != nil {
			return before, err
		}
	}
	return db.Centre.Forward(ctx)
}

func logStep(log *slog.Logger, s centre.ForwardStep) {
	if s.Anew != "" {
		log.Warn("all orders are reported to the centre again", "why", s.Anew)
	}
	for _, id := range s.Skipped {
		log.Error("an order can't be reported to the centre: mend its id, sums or currency, and run `comanda centre resend`", "order_id", id)
	}
}
