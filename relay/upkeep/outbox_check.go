package upkeep

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"comanda/schema/health"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/wake"
)

// OutboxCheck searches for accepted tickets that no claim finds. It rebuilds an index that hides them, and parks impossible rows.
type OutboxCheck struct {
	db     *store.DB
	check  outbox.IndexCheck
	log    *slog.Logger
	hidden atomic.Pointer[string] // the names of the wrong indexes, or nil
}

// NewOutboxCheck returns an OutboxCheck. It starts nothing.
func NewOutboxCheck(db *store.DB, log *slog.Logger) *OutboxCheck {
	return &OutboxCheck{db: db, check: outbox.IndexCheck{DB: db.DB}, log: log}
}

const (
	outboxCheckEvery = 5 * time.Second  // after a commit, and between two checks at the least
	outboxCheckShare = 50               // a check is followed by a pause of so many times its length
	outboxCheckRest  = 10 * time.Minute // and at the most so long
	// rebuiltWarnsFor is how long a rebuilt index stays a warning, so that the alerts and the console tell of it.
	rebuiltWarnsFor = 10 * time.Minute
)

// Run checks at once and then after commits, until ctx ends. A lasting error is logged once.
func (r *OutboxCheck) Run(ctx context.Context) {
	jobs, failed := r.db.Jobs(), false
	after := jobs.Stretch(outboxCheckEvery) // the whole check is a safety net
	jobs.Run(ctx, wake.Job{Own: after, Others: after, Do: func(ctx context.Context, _ wake.Cause) wake.Next {
		began, next := time.Now(), wake.Asleep()
		var err error
		if panicked := wake.Guarded(func() { err = r.runOnce(ctx) }); panicked != nil {
			err = panicked
		}
		if hasFailed(ctx, err) && !failed {
			r.log.Warn("the check of the rail failed; it is tried again", "error", err)
		}
		if failed = err != nil; failed || len(r.db.SkippedTickets()) > 0 {
			next = wake.Poll(outboxCheckEvery)
		}
		return next.NotBefore(min(outboxCheckShare*time.Since(began), outboxCheckRest))
	}})
}

func (r *OutboxCheck) runOnce(ctx context.Context) error {
	if err := r.mendIndexes(ctx); err != nil {
		return err
	}
	parked, err := r.check.ParkImpossible(ctx)
	for _, id := range parked {
		r.log.Error("a ticket's row was impossible; it is in review", "id", id)
	}
	r.check.ForgetEnded(ctx)
	return err
}

func (r *OutboxCheck) mendIndexes(ctx context.Context) error {
	wrong, err := r.check.WrongIndexes(ctx)
	if err != nil {
		return err
	}
	if len(wrong) == 0 {
		r.hidden.Store(nil)
		return nil
	}
	names := strings.Join(wrong, ", ")
	r.hidden.Store(&names)
	if err = r.check.Rebuild(ctx, wrong); err == nil {
		r.hidden.Store(nil)
		r.log.Error("an index disagreed with the tickets and was rebuilt", "index", names)
	}
	if r.db.Damage() == nil { // it may have been the table that lost rows, and other indexes may be wrong too
		_, _ = checkFile(ctx, r.db, r.log, true)
	}
	return err
}

// Problems has the findings of the last check. A restart mends none of them.
func (r *OutboxCheck) Problems() (all health.List) {
	if names := r.hidden.Load(); names != nil {
		all = append(all, health.New(health.TicketsHidden, "", "Indexes", *names))
	}
	if r.db.RebuiltWithin(rebuiltWarnsFor) {
		all = append(all, health.New(health.IndexRebuilt, ""))
	}
	if skipped := r.db.SkippedTickets(); len(skipped) > 0 {
		unwritable := health.New(health.TicketsUnwritable, "", "N", len(skipped))
		if slices.ContainsFunc(skipped, func(s outbox.Skipped) bool { return s.Lasting }) {
			unwritable.Level = health.Fault
		}
		all = append(all, unwritable)
	}
	return all
}
