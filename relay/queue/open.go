package queue

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/robfig/cron/v3"

	"comanda/effects"
	"comanda/relay"
	"comanda/relay/node"
	"comanda/relay/upkeep"
	"comanda/store/appdb"
	"comanda/store/db"
	"comanda/store/deploy"
	"comanda/store/enqueue"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/platform"
)

// Open checks c, creates or migrates the database, and records the effects, workflows and schedules in it. It notices a
// crash and a restore. Nothing is carried out before [Queue.Start]. ctx bounds only the opening.
//
// It returns [ErrConfig], [ErrDamaged], [ErrOtherMachine], [ErrCopied], or the reason why the database can't be reached.
//
// The database may also hold comanda's shop. A queue neither sends nor simulates the shop's tickets, and can't take the
// names of its effects and workflows.
func Open(ctx context.Context, c Config) (*Queue, error) {
	q := &Queue{config: c.withDefaults(), harness: node.HarnessOf(ctx), network: &effects.Network{}}
	if q.harness != nil {
		q.network = &effects.Network{Dial: q.harness.Dial, Now: q.harness.Disk.Now, InMemory: true}
	}
	r, err := newRegistry(q.config, q.network)
	if err != nil {
		return nil, err
	}
	for _, warning := range r.missingFields {
		q.config.Logger.Warn("a payload lacks a required field, so its run would wait", "detail", warning)
	}
	q.tasks = r.tasks
	q.tracer = q.config.TracerProvider.Tracer("comanda/relay/queue")
	for i, remote := range r.remotes {
		r.remotes[i].Client = observedClient{Client: remote.Client, name: remote.Name, queue: q}
	}
	if err := q.open(db.Starting(ctx), r); err != nil {
		return nil, fmt.Errorf("open the queue: %w", err)
	}
	return q, nil
}

func (q *Queue) open(ctx context.Context, r *registry) (err error) {
	database := q.config.Database
	if err := refuseLostFile(database); err != nil {
		return err
	}
	q.node, err = node.Open(ctx, q.nodeConfig(r))
	if err != nil {
		return explainFailure(ctx, database, err)
	}
	q.background, q.stop = context.WithCancel(context.Background())
	if err := q.arrive(ctx, r); err != nil {
		closeErr := q.Close()
		return errors.Join(explainFailure(ctx, database, err), closeErr)
	}
	return nil
}

func (q *Queue) nodeConfig(r *registry) node.Config {
	c := q.config
	config := node.Config{
		Database: c.Database,
		Disk:     db.Options{Ballast: true, Synchronised: platform.ClockSynchronised, NoMigrate: c.NoMigrate},
		Log:      c.Logger,
		Relay: relay.Options{RealOnly: true, Effects: r.effects, Remotes: r.remotes, Lease: c.Lease, StopWait: c.StopWait,
			CheckSignal: r.checkSignal, CheckMembers: r.checkRequired, Observe: relay.Observer{Sent: q.noteCall, RunEnded: q.traceRun},
			FindKeptRows: r.rowCheck.findKept},
		Schedule: cron.Every(10 * time.Second),
		Shared:   deploy.Settings{IsLibrary: true, Workflows: r.definitions.Workflows, Periodic: r.definitions.Periodic, Zone: c.Zone, Keep: r.keep},
		AppDB:    appdb.Options{Pool: c.AppDB, InApplication: true, WentBack: r.rowCheck.checkAll, TakesString: r.stringTasks()},
		Machine:  c.Machine,
		Adopt:    c.Adopt,
	}
	if q.harness == nil {
		return config
	}
	config.Disk = q.harness.Disk
	config.Relay.Crash = q.harness.Crash
	config.Relay.SeededJitter = true
	config.Relay.Batch = 1 // so that every play of a test makes the same claims
	for i := range config.Relay.Remotes {
		config.Relay.Remotes[i].Rate = 0 // a limit would wait on a real timer
	}
	return config
}

// arrive records the start, and refuses a database from which nothing could be sent.
func (q *Queue) arrive(ctx context.Context, r *registry) (err error) {
	n := q.node
	err = n.DB.Update(ctx, func(tx *outbox.Tx) error {
		if q.config.Moved && !q.config.Adopt {
			if _, err := tx.ConfirmMove(outbox.Machine(q.config.Machine), "start"); err != nil {
				return err
			}
		}
		if err := deploy.RecordLibraryTargets(tx, slices.Collect(maps.Keys(r.tasks)), r.targets); err != nil {
			return err
		}
		if r.hasSecret { // a server on this database can't see it
			if err := login.In(tx).CloseLocalhost("start"); err != nil {
				return err
			}
		}
		return n.Record(tx)
	})
	if err != nil {
		return err
	}
	n.Arrive(ctx)
	if err := cmp.Or(ctx.Err(), refuseUnusable(n.DB)); err != nil { // Arrive only logs that it was cut short
		return err
	}
	upkeep.MarkShop(ctx, n.DB)
	n.Watchdog.Loop = libraryLoop{n.Loop}
	n.Watchdog.Others = q.troubles

	if err := q.connect(); err != nil {
		return err
	}
	appDB := cmp.Or(q.config.AppDB, q.SQLite())
	if q.sqlite != nil && appDB == q.sqlite {
		r.transactions.writerPause.db = n.DB
	}
	err = r.transactions.open(ctx, appDB)
	if err != nil {
		return err
	}
	err = r.rowCheck.open(ctx, q, appDB, r.transactions.isSQLite)
	if err != nil {
		return err
	}
	if r.transactions.isUsed && q.config.AppDB != nil {
		return r.transactions.warnOfWeakCommits(ctx, q.config.Logger)
	}
	return nil
}

// connect follows the commits of other processes, and opens the pool of Queue.SQLite. The test kit does both itself.
func (q *Queue) connect() (err error) {
	if q.harness != nil {
		q.harness.Node = q.node
		return nil
	}
	var listening context.Context
	listening, q.stopListening = context.WithCancel(q.background)
	q.node.Listen(listening)
	if !db.IsURL(q.config.Database) {
		q.sqlite, err = db.OpenGuarded(enqueue.SQLiteDSN(q.node.DB.Path()), q.config.Logger)
	}
	return err
}
