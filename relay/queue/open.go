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
	relayconfig "comanda/relay/config"
	"comanda/relay/node"
	"comanda/relay/upkeep"
	"comanda/store/appdb"
	"comanda/store/db"
	"comanda/store/deploy"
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
	return openOn(ctx, c, db.Options{Ballast: true, Synchronised: platform.ClockSynchronised})
}

func openOn(ctx context.Context, c Config, disk db.Options) (*Queue, error) {
	r := newRegistry(c.withDefaults(), &effects.Network{})
	r.checkStandalone()
	q, err := newQueue(r)
	if err != nil {
		return nil, err
	}
	if err := q.open(db.Starting(ctx), disk); err != nil {
		return nil, fmt.Errorf("open the queue: %w", err)
	}
	return q, nil
}

func (q *Queue) open(ctx context.Context, disk db.Options) (err error) {
	database := q.config.Database
	if err := refuseLostFile(database); err != nil {
		return err
	}
	q.node, err = node.Open(ctx, q.nodeConfig(disk))
	if err != nil {
		return explainFailure(ctx, database, err)
	}
	q.background, q.stop = context.WithCancel(context.Background())
	if err := q.arrive(ctx); err != nil {
		closeErr := q.Close()
		return errors.Join(explainFailure(ctx, database, err), closeErr)
	}
	return nil
}

func (q *Queue) nodeConfig(disk db.Options) node.Config {
	c := q.config
	config := node.Config{
		Database: c.Database,
		Disk:     disk,
		Log:      c.Logger,
		Relay:    relay.Options{Settings: relayconfig.Settings{RealOnly: true, Lease: c.Lease, StopWait: c.StopWait, Observe: relayconfig.Observer{Interrupted: q.noteInterruption}}},
		Schedule: cron.Every(10 * time.Second),
		Shared:   deploy.Settings{IsLibrary: true, Zone: c.Zone},
		AppDB:    appdb.Options{InApplication: true},
		Machine:  c.Machine,
		Adopt:    c.Adopt,
	}
	q.configure(&config)
	return config
}

// arrive records the start, and refuses a database from which nothing could be sent.
func (q *Queue) arrive(ctx context.Context) (err error) {
	n := q.node
	r := q.registry
	err = n.DB.Update(ctx, func(tx *outbox.Tx) error {
		if q.config.Moved && !q.config.Adopt {
			if _, err := tx.ConfirmMove(outbox.Machine(q.config.Machine), "start"); err != nil {
				return err
			}
		}
		if err := deploy.RecordLibraryTargets(tx, slices.Collect(maps.Keys(r.tasks)), r.assembled.Targets); err != nil {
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
	n.Watchdog.Others = q.problems

	var listening context.Context
	listening, q.stopListening = context.WithCancel(q.background)
	n.Listen(listening)
	if err := q.connect(ctx); err != nil {
		return err
	}
	return q.checkRows(ctx)
}
