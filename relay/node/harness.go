package node

import (
	"context"
	"database/sql"

	"comanda/effects/egress"
	"comanda/store/db"
)

// Harness lets the test kit drive a queue. It reaches queue.Open in the context, so that users' Config has no field for it.
type Harness struct {
	Disk   db.Options  // with the clocks
	Dial   egress.Dial // in memory, without TLS
	Crash  func(point string)
	SQLite *sql.DB // the kit closes it
	Drain  func()  // does all work that is due

	// Node is set by each queue.Open. All queues of a harness use the newest, so a test's handles outlast a crash.
	Node *Node
}

type harnessKey struct{}

// WithHarness returns a context for queue.Open.
func WithHarness(ctx context.Context, h *Harness) context.Context {
	return context.WithValue(ctx, harnessKey{}, h)
}

// HarnessOf is nil outside the test kit.
func HarnessOf(ctx context.Context) *Harness {
	h, _ := ctx.Value(harnessKey{}).(*Harness)
	return h
}
