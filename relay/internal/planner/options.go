package planner

import (
	"context"
	"log/slog"

	"comanda/relay/internal/transition"
	"comanda/store"
	"comanda/store/outbox"
)

// Options are all required, except CheckSignal. Those without a comment are the relay's options of the same name.
type Options struct {
	Transitions *transition.Engine

	DB          *store.DB
	Holder      *outbox.Holder
	Log         *slog.Logger
	Batch       int
	Crash       func(point string)
	CheckSignal func(workflow, signal string, data []byte) error

	FindKeptRows func(reruns []outbox.Ticket) (record func(*outbox.Tx) error) // see relay.Options

	Workflows []string          // whose runs this process starts. It plans the runs of any
	Workers   map[string]int    // by effect
	TargetOf  map[string]string // by effect type
	Memory    int64             // the largest budget of a plan, in bytes
}

// Relay is all that the planner asks of the relay.
type Relay interface {
	// NewRequest asks for up to limit tickets under a new token, which counts as in use until drop.
	NewRequest(limit int) (want outbox.ClaimRequest, drop func())
	// Claim frees void leases, and claims tickets in a transaction of its own.
	Claim(ctx context.Context, want outbox.ClaimRequest) (outbox.Claim, error)
	// Admit ends the claim of a ticket that must start no run.
	Admit(tx *outbox.Tx, token string, t outbox.Ticket) (mayStart bool, err error)
	// CheckPayload accepts any payload for an effect that only another process has.
	CheckPayload(effect, payload string) error
	// HasBacklog reports whether new steps might only queue.
	HasBacklog() bool
	// HasAppDB reports whether the application may have a table of its own.
	HasAppDB() bool
	// SyncAppDB returns the time, in Unix milliseconds, by which all signals in the application's own table have become tickets.
	SyncAppDB(ctx context.Context) (readFrom int64, err error)
	// WaitForAppDB is the backoff of a step after SyncAppDB has failed.
	WaitForAppDB() outbox.Requeue
}
