package planner

import (
	"context"
	"log/slog"

	"comanda/schema/workflow"
	"comanda/store"
)

// Options are all required, except CheckSignal. Those without a comment are the relay's options of the same name.
type Options struct {
	DB          *store.DB
	Holder      *store.Holder
	Log         *slog.Logger
	Batch       int
	Crash       func(point string)
	CheckSignal func(workflow, signal string, data []byte) error

	FindKeptRows func(reruns []store.Ticket) (record func(*store.Tx) error) // see relay.Options

	Workflows []string          // whose runs this process starts. It plans the runs of any
	Workers   map[string]int    // by effect
	TargetOf  map[string]string // by effect type
	Memory    int64             // the largest budget of a plan, in bytes
}

// Relay is all that the planner asks of the relay.
type Relay interface {
	// NewRequest asks for up to limit tickets under a new token, which counts as in use until drop.
	NewRequest(limit int) (want store.ClaimRequest, drop func())
	// Claim frees void leases, and claims tickets in a transaction of its own.
	Claim(ctx context.Context, want store.ClaimRequest) (store.Claim, error)
	// Admit ends the claim of a ticket that must start no run.
	Admit(tx *store.Tx, token string, t store.Ticket) (mayStart bool, err error)
	// CheckPayload accepts any payload for an effect that only another process has.
	CheckPayload(effect, payload string) error
	// StorePlans commits plans, and sets their steps going. The errors are those of store.Tx.StorePlans.
	StorePlans(ctx context.Context, planned ...store.PlannedRun) error
	// HasBacklog reports whether new steps might only queue.
	HasBacklog() bool
	// SyncAppDB returns the time, in Unix milliseconds, by which all signals in the application's own table have become tickets.
	SyncAppDB(ctx context.Context) (readFrom int64, err error)
	// WaitForAppDB is the backoff of a step after SyncAppDB has failed.
	WaitForAppDB() store.Requeue
}

// runsSide is all that the planner asks of the store about runs. The methods are documented in store/internal/runs.
type runsSide interface {
	// To start and plan runs.
	StartRuns(token, name string, tickets []store.Ticket) (int, error)
	Workflows() ([]workflow.Definition, error)
	WorkflowDefinition(digest string) (workflow.Definition, error)
	DueWorkflows() ([]string, error)
	RunsToPlan(store.DueFilter) ([]store.DueRun, error)
	StepValues(run int64, from workflow.Ref, limit int) ([]workflow.Ticket, error)
	StepFailure(run int64, step string) (workflow.Failure, error)
	DueRunIDs() ([]int64, error)
	CountPlanCrashes(ids []int64) error

	// To give runs their signals, timeouts and deadlines.
	DispatchSignals(token string, tickets []store.Ticket) error
	TimerOutlook() (store.Outlook, error)
	FireTimersDueBy(limit int, dueBy int64) (int, error)
}

func runsOf(tx *store.Tx) runsSide { return tx }
