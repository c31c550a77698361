package queue

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/trace"

	"comanda/relay/node"
	"comanda/relay/upkeep"
	"comanda/store"
	"comanda/store/wake"
)

// Queue is an open database with its relay. It is safe for concurrent use. Several processes may each open one on the same
// database and share the work: on one machine with SQLite, and on any number with PostgreSQL.
type Queue struct {
	config   Config
	registry *registry
	node     *node.Node
	harness  *node.Harness // nil outside the test kit
	sqlite   *sql.DB       // nil on PostgreSQL and in the test kit
	tracer   trace.Tracer
	waiters  store.RunWaiters

	isEmbedded bool // an appliance starts and closes it, and the next five fields are unused

	background    context.Context // ends with Close
	stop          context.CancelFunc
	stopListening context.CancelFunc
	services      sync.WaitGroup
	awaitRelay    func() (inTime bool)

	lifecycle      sync.Mutex // held by Start and Close
	isStarted      atomic.Bool
	isClosed       atomic.Bool // only once the calls have ended, which may add tickets until then
	wasInterrupted atomic.Bool
}

// current is the queue's node, unless the test kit has replaced that after a crash.
func (q *Queue) current() *node.Node {
	if q.harness != nil {
		return q.harness.Node
	}
	return q.node
}

// Start starts the relay in the background, and returns at once. Call it when your functions are ready to be called, for
// example after your own migrations. A second call does nothing, and neither does one on the queue of an appliance.
//
// A queue that is never started can still add tickets and await runs, which another process carries out. It needs the whole
// [Config] too, since [Open] removes the workflows that no running process has, and the schedules of its effects.
func (q *Queue) Start() {
	q.lifecycle.Lock()
	defer q.lifecycle.Unlock()
	if q.isClosed.Load() || q.isStarted.Load() || q.isEmbedded {
		return
	}
	q.isStarted.Store(true)
	q.stopListening() // the relay listens by itself
	ctx := wake.With(q.background, q.node.DB.Jobs())
	q.awaitRelay = q.node.RunRelay(ctx)

	// One process runs each nightly task. Under the appliance's name, this one would keep a shop's orders from being pruned.
	prune := upkeep.Task{Name: "prune tickets", Do: func(ctx context.Context) (string, error) { return q.node.DB.Retention.PruneNightly(ctx, nil) }}
	for _, service := range q.node.Services(prune) {
		q.services.Go(func() { service(ctx) })
	}
}

// SQLite returns a connection pool to the queue's file, for your own tables and transactions. [Queue.Close] closes it. On
// PostgreSQL it returns nil, and you open a pool of your own.
//
// A transaction holds the file's one write lock, so keep it short, and pass it to every call that adds something meanwhile.
// Give your tables a prefix such as app_, since plain names like orders and customers are taken. A statement that drops or
// alters one of comanda's fails as "not authorized". Never open the file with another SQLite driver or with os.Open in this
// process, because that drops its locks. [Config.AppDB] has none of these rules.
func (q *Queue) SQLite() *sql.DB {
	if q.harness != nil {
		return q.harness.SQLite
	}
	return q.sqlite
}

// Close stops the relay and closes the database. Unfinished tickets and runs go on after the next start.
//
// It waits for running calls for [Config.StopWait]. Then it cancels their contexts, waits a few seconds more at most, and returns
// [ErrInterrupted]. Each [Run.Await] returns [ErrClosed]. A second call does nothing.
//
// The queue of an appliance is closed with that appliance, so there Close does nothing.
func (q *Queue) Close() error {
	q.lifecycle.Lock()
	defer q.lifecycle.Unlock()
	if q.isClosed.Load() || q.isEmbedded {
		return nil
	}
	began := time.Now()
	q.stop()
	q.waiters.Close()
	isOverdue := q.isStarted.Load() && !q.awaitRelay()
	q.services.Wait()
	q.registry.network.Close()

	var err error
	if isOverdue || q.wasInterrupted.Load() {
		took := time.Since(began).Round(10 * time.Millisecond)
		err = fmt.Errorf("%w after %s, and the next start takes its ticket up again: raise Config.StopWait to let such calls end", ErrInterrupted, took)
	}
	err = errors.Join(err, q.disconnect(), q.node.Depart(), q.node.DB.Close())
	if err != nil {
		return fmt.Errorf("close the queue: %w", err)
	}
	return nil
}

func (q *Queue) noteInterruption() { q.wasInterrupted.Store(true) }
