package queue

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// TicketFilter chooses the tickets of [Queue.Tickets]. An empty field chooses all.
type TicketFilter struct {
	Task        string // the name of an effect or a workflow
	State       string // as in [TicketStatus]
	AggregateID string

	Before int64 // only IDs below this one. For the next page, give the last ID of a full one
	Limit  int   // up to 1,000; the default is 100
}

// TicketInfo is one ticket of a list.
type TicketInfo struct {
	TicketStatus
	Key         string
	Task        string
	AggregateID string
	Payload     string // JSON, or "" if it has more than 64 KiB
	Attempts    int    // how often a relay has claimed it
	CreatedAt   time.Time
}

// Tickets lists tickets, newest first. Those that wait for an operator have the State "review" or "dead". A workflow's ticket is
// "done" once its run has started, and a rejected step is "discarded" once its run rolls back. A wrong filter gives [ErrInvalid].
func (q *Queue) Tickets(ctx context.Context, f TicketFilter) ([]TicketInfo, error) {
	states := []string{
		"", outbox.StatusPending, outbox.StatusProcessing, outbox.StatusDone, outbox.StatusReview, outbox.StatusDead, outbox.StatusDiscarded,
	}
	if err := checkFilter(f.Limit, f.State, states, f.Task, f.AggregateID); err != nil {
		return nil, fmt.Errorf("list tickets: %w", err)
	}
	filter := outbox.TicketFilter{
		EffectType: f.Task, Status: f.State, AggregateID: f.AggregateID, Before: f.Before, Limit: cmp.Or(f.Limit, defaultLimit), Brief: true,
	}
	var found []outbox.Ticket
	err := q.current().DB.View(ctx, func(tx *outbox.Tx) (err error) {
		found, err = tx.Tickets(filter)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("list tickets: %w", err)
	}
	all := make([]TicketInfo, len(found))
	for i, t := range found {
		all[i] = TicketInfo{
			TicketStatus: TicketStatus{ID: t.ID, State: t.Status, Detail: t.Detail},
			Key:          t.Key, Task: t.EffectType, AggregateID: t.AggregateID, Payload: t.Payload,
			Attempts: int(t.Attempts), CreatedAt: time.UnixMilli(t.CreatedAt),
		}
	}
	return all, nil
}

// RunFilter chooses the runs of [Queue.Runs]. An empty field chooses all.
type RunFilter struct {
	Workflow      string
	State         string // as in [RunStatus], except "not_started"
	AggregateID   string
	NeedsOperator bool

	// Step chooses the runs that stand at this step or its undo, or have failed there.
	Step string
	// Cause chooses the runs that stand or have failed for this cause, such as "rejected", "in_doubt" or "signal". The manual's
	// reference on runs lists them. With Step, it must be that step's.
	Cause string
	// HTTPStatus chooses the runs that have failed, or wait for an operator, after a response with this status, such as 400.
	HTTPStatus int
	// Since and Until choose the runs that started at Since or later, and before Until.
	Since, Until time.Time

	Before int64 // as in [TicketFilter]
	Limit  int
}

func (f RunFilter) check() error {
	switch {
	case f.Cause != "" && !slices.Contains(runs.RunCauses(), f.Cause):
		return errorOf(ErrInvalid, "Cause must be one of %q, not %.50q", runs.RunCauses(), f.Cause)
	case f.HTTPStatus != 0 && (f.HTTPStatus < 100 || f.HTTPStatus > 599):
		return errorOf(ErrInvalid, "HTTPStatus must be between 100 and 599, not %d", f.HTTPStatus)
	case !f.Until.IsZero() && f.Until.Before(f.Since):
		return errorOf(ErrInvalid, "Until lies before Since")
	}
	states := []workflow.State{
		"", workflow.Running, workflow.RollingBack, workflow.Completed, workflow.RolledBack, workflow.Cancelled, workflow.Failed,
	}
	return checkFilter(f.Limit, workflow.State(f.State), states, f.Workflow, f.AggregateID, f.Step)
}

// timeBound gives Unix milliseconds. The store takes 0 for no bound, so only the zero time gives that.
func timeBound(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return max(1, t.UnixMilli())
}

// RunInfo is one run of a list. Give its Key to [Workflow.Run] for the rest.
type RunInfo struct {
	ID          int64
	Key         string
	Workflow    string
	AggregateID string
	State       string // as in [RunStatus]
	WaitsFor    string // likewise
	FailedStep  string // or ""
	StartedAt   time.Time
	EndedAt     time.Time // zero until it has ended
}

// Runs lists the runs that have started, newest first. A wrong filter gives [ErrInvalid].
func (q *Queue) Runs(ctx context.Context, f RunFilter) ([]RunInfo, error) {
	err := f.check()
	if err != nil {
		return nil, fmt.Errorf("list runs: %w", err)
	}
	filter := runs.RunFilter{
		Workflow: f.Workflow, State: workflow.State(f.State), AggregateID: f.AggregateID, Waiting: f.NeedsOperator,
		Step: f.Step, Cause: f.Cause, HTTPStatus: f.HTTPStatus, Since: timeBound(f.Since), Until: timeBound(f.Until),
		Before: f.Before, Limit: cmp.Or(f.Limit, defaultLimit),
	}
	var found []runs.Run
	err = q.current().DB.View(ctx, func(tx *outbox.Tx) (err error) {
		found, err = runs.In(tx).Runs(filter)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("list runs: %w", err)
	}
	all := make([]RunInfo, len(found))
	for i, r := range found {
		all[i] = RunInfo{
			ID: r.ID, Key: r.Key, Workflow: r.Workflow, AggregateID: r.AggregateID, State: string(r.State),
			WaitsFor: string(r.WaitsFor), FailedStep: r.FailedStep, StartedAt: time.UnixMilli(r.StartedAt),
		}
		if r.EndedAt != nil {
			all[i].EndedAt = time.UnixMilli(*r.EndedAt)
		}
	}
	return all, nil
}

const (
	defaultLimit = 100
	largestLimit = 1000
)

func checkFilter[S ~string](limit int, state S, states []S, names ...string) error {
	if limit < 0 || limit > largestLimit {
		return errorOf(ErrInvalid, "Limit must be between 0 and %d, not %d", largestLimit, limit)
	}
	if !slices.Contains(states, state) {
		return errorOf(ErrInvalid, "State must be one of %q, not %.50q", states[1:], state)
	}
	for _, name := range names {
		if !isText(name) {
			return errorOf(ErrInvalid, "%.50q is no text", name)
		}
	}
	return nil
}
