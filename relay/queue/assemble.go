package queue

import (
	"cmp"
	"context"
	"database/sql"

	"comanda/relay/node"
	"comanda/store/enqueue"
	"comanda/store/runs"
)

// These are the steps of a start that Open and an appliance share, in their order.

// newQueue returns a queue that has no node yet, or the faults of its Config.
func newQueue(r *registry) (*Queue, error) {
	if err := r.err(); err != nil {
		return nil, err
	}
	q := &Queue{config: r.config, registry: r, tracer: r.config.TracerProvider.Tracer("comanda/relay/queue")}
	for _, warning := range r.missingFields {
		q.config.Logger.Warn("a payload lacks a required field, so its run would wait", "detail", warning)
	}
	for i, remote := range r.assembled.Remotes {
		r.assembled.Remotes[i].Client = observedClient{Client: remote.Client, name: remote.Name, queue: q}
	}
	return q, nil
}

// configure gives a node the queue's tasks, the checks of their types, and the program's database.
func (q *Queue) configure(c *node.Config) {
	r := q.registry
	c.Tasks = r.assembled
	c.Disk.NoMigrate = c.Disk.NoMigrate || q.config.NoMigrate
	if q.config.AppDB != nil {
		c.AppDB.Pool = q.config.AppDB
		c.AppDB.InApplication = true
		r.addWorkers()
	}
	observe := c.Relay.Observe.RunEnded
	c.Relay.Observe.RunEnded = func(end runs.RunEnding) {
		if observe != nil {
			observe(end)
		}
		q.traceRun(end)
	}
	if len(r.tasks) == 0 { // the relay has faster paths without these checks
		return
	}
	c.Shared.HasGoTypes = true
	c.Relay.CheckSignal = r.checkSignal
	c.Relay.CheckMembers = r.checkRequired
	c.Relay.FindKeptRows = r.rowCheck.findKept
	c.AppDB.WentBack = r.rowCheck.checkAll
	c.AppDB.TakesString = r.stringTasks()
}

// connect opens the pool of Queue.SQLite, and prepares the database of the transactional effects.
func (q *Queue) connect(ctx context.Context) (err error) {
	transactions := q.registry.transactions
	if q.harness == nil {
		pool, err := q.node.DB.PoolBeside(enqueue.SQLiteDSN, q.config.Logger)
		if err != nil {
			return err
		}
		if pool != nil {
			q.sqlite = pool.DB
		}
		if q.config.AppDB == nil {
			transactions.ownFile = ownFile{db: q.node.DB, pool: pool}
		}
	}
	if err := transactions.open(ctx, q.appDB()); err != nil {
		return err
	}
	if transactions.isUsed && q.config.AppDB != nil {
		return transactions.warnOfWeakCommits(ctx, q.config.Logger)
	}
	return nil
}

func (q *Queue) appDB() *sql.DB { return cmp.Or(q.config.AppDB, q.SQLite()) }

// checkRows compares the unfinished runs with comanda_tx_results. It follows the node's Arrive, which notices a restore.
func (q *Queue) checkRows(ctx context.Context) error {
	return q.registry.rowCheck.open(ctx, q, q.appDB(), q.registry.transactions.isSQLite)
}

// disconnect refuses further calls, and closes what connect has opened.
func (q *Queue) disconnect() error {
	q.isClosed.Store(true)
	if q.sqlite == nil {
		return nil
	}
	return q.sqlite.Close()
}
