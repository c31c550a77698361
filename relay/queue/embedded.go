package queue

import (
	"context"
	"strings"

	"comanda/effects"
	"comanda/relay/node"
)

// Embedded is a queue on the node of an appliance. It serves package [comanda/handlers/app], and is not for applications.
//
// A start calls [Embed], adds to Tasks, and calls Configure for the node that it opens. Connect follows, and CheckRows once the node
// has arrived.
type Embedded struct {
	Queue *Queue
	Tasks *node.Tasks
	// HasSecret says that an [Endpoint] has one.
	HasSecret bool
}

// Embed checks c, whose Database and Lease are the appliance's, and assembles its tasks. harness is nil outside the test kit.
// It is not for applications, which give their Config to [Open] or to package app.
func Embed(c Config, network *effects.Network, harness *node.Harness) (*Embedded, error) {
	r := newRegistry(c.withDefaults(), network)
	if c.Adopt || c.Moved { // an appliance that restarts itself would apply them again
		r.refuse("Adopt and Moved are for queue.Open: give an appliance --adopt, or run `comanda restore --moved`")
	}
	q, err := newQueue(r)
	if err != nil {
		return nil, err
	}
	q.isEmbedded = true
	q.harness = harness
	r.pinZone()
	return &Embedded{Queue: q, Tasks: r.assembled, HasSecret: r.hasSecret}, nil
}

// Outline returns the tasks of c without their faults, for commands that only show them. It is not for applications.
func Outline(c Config) *node.Tasks {
	r := newRegistry(c.withDefaults(), &effects.Network{})
	r.pinZone()
	return r.assembled
}

// pinZone writes Config.Zone into each schedule, since an appliance's own zone is that of its shop.
func (r *registry) pinZone() {
	for i, p := range r.assembled.Periodic {
		hasZone := strings.HasPrefix(p.Cron, "CRON_TZ=") || strings.HasPrefix(p.Cron, "TZ=")
		isInterval := strings.HasPrefix(p.Cron, "@every")
		if !hasZone && !isInterval {
			r.assembled.Periodic[i].Cron = "CRON_TZ=" + r.config.Zone + " " + p.Cron
		}
	}
}

// Configure adds the tasks and what they need to the settings of a node.
func (e *Embedded) Configure(c *node.Config) { e.Queue.configure(c) }

// Connect puts the queue on an open node. Call Close afterwards, also after an error.
func (e *Embedded) Connect(ctx context.Context, n *node.Node) error {
	q := e.Queue
	q.node = n
	if q.harness != nil {
		q.harness.Node = n
	}
	return q.connect(ctx)
}

// CheckRows makes the runs wait whose done steps the program's database has lost. The relay must not run before it has succeeded.
func (e *Embedded) CheckRows(ctx context.Context) error { return e.Queue.checkRows(ctx) }

// NoteStart tells the queue that the appliance runs.
func (e *Embedded) NoteStart() { e.Queue.isStarted.Store(true) }

// Close ends the queue's waits and closes its pool. The relay has stopped, and the node is still open.
func (e *Embedded) Close() error {
	e.Queue.waiters.Close()
	return e.Queue.disconnect()
}
