package app

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"

	"github.com/robfig/cron/v3"

	"comanda/effects"
	"comanda/handlers/ops/build"
	"comanda/handlers/ops/metrics"
	"comanda/handlers/ops/recovery"
	"comanda/handlers/settings"
	"comanda/handlers/shop/apiversion"
	"comanda/handlers/shop/apiversion/noticelog"
	"comanda/handlers/shop/uses"
	"comanda/relay"
	relayconfig "comanda/relay/config"
	"comanda/relay/node"
	"comanda/relay/queue"
	"comanda/schema/health"
	"comanda/schema/schedule"
	"comanda/store"
	"comanda/store/appdb"
	"comanda/store/db"
	"comanda/store/login"
	"comanda/store/outbox"
)

// Appliance is a server or a relay on one open database. Call Run once, or else Close.
type Appliance struct {
	env     Env
	config  settings.RelayConfig
	log     *slog.Logger
	network *effects.Network
	effects relayconfig.Effects
	targets []string // their names, in the order in which they are shown
	crash   func(string)
	metrics *metrics.Metrics

	credentials []*credential // of the targets whose secrets are read again

	standIn    health.List    // why config.DB is a held file in the database's place; empty if it is not
	loss       *recovery.Loss // for which it stands in, or nil
	lostUses   *uses.Set      // of the file that was lost, or nil
	leavesFile atomic.Bool    // it stops because its file can't be used, so closing that may fail

	queue    *queue.Embedded
	node     *node.Node
	db       *store.DB // the node's
	versions *apiversion.Watch
	server   *testServer // nil in a relay

	closers []func() error // each undoes a step of the start, oldest first
	stop    *orderlyStop   // nil while it runs, and before a restart
	overdue bool           // the relay did not stop in time
}

// New starts a server with its relay. It returns with the listeners open and the start recorded in the database. Nothing
// is answered or sent before Run. After an error nothing is open, but the database may have been made or upgraded. No
// setting is recorded, unless comanda_tx_results could not be read at the very end. A wrong setting is a *settings.UsageError.
// ctx bounds the start alone.
func New(ctx context.Context, c settings.ServeConfig, env Env) (*Appliance, error) {
	return newServer(c, env, nil).start(ctx)
}

// newServer is an appliance that is yet to start. Without a host it has listeners of its own, and is never restarted.
func newServer(c settings.ServeConfig, env Env, h *host) *Appliance {
	return &Appliance{env: env.withDefaults(), server: &testServer{config: c, host: h}, config: settings.RelayConfig{
		DB: c.DB, Schedule: c.Schedule, Batch: c.Batch, Lease: c.Lease, Workers: c.Workers, StopWait: c.StopWait,
		Remote: c.Remote, Home: c.Home, Log: c.Log, AppDB: c.AppDB,
	}}
}

// NewRelay is New for a relay without a server.
func NewRelay(ctx context.Context, c settings.RelayConfig, env Env) (*Appliance, error) {
	a := &Appliance{env: env.withDefaults(), config: c}
	return a.start(ctx)
}

func (a *Appliance) start(ctx context.Context) (*Appliance, error) {
	ctx = db.Starting(ctx)
	a.log, a.network = a.env.logger(a.config.Log), a.env.network()
	a.versions = &apiversion.Watch{Log: a.log, Now: a.env.Now}
	a.opened(func() error { a.network.Close(); return nil })
	progress, started := a.env.service().Starting(a.log)
	defer started()
	err := a.open(ctx, progress)
	if err == nil {
		a.logUpgradeSteps(ctx)
		err = a.record(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, a.Close())
	}
	a.arrive(ctx)
	if err := a.queue.CheckRows(ctx); err != nil {
		return nil, errors.Join(err, a.Close())
	}
	if drive := a.env.Lab.Drive; drive != nil {
		drive(a.db, a.node.Runner)
	}
	if serve := a.env.Lab.Serve; serve != nil && a.server != nil {
		a.server.running = context.Background()
		serve(a.server.handlers.HTTPServer().Handler)
	}
	return a, nil
}

// open does all that can fail, apart from record. The database comes as late as it can, since opening may make or
// upgrade it.
func (a *Appliance) open(ctx context.Context, progress func(string)) error {
	ticks, err := a.readSettings()
	if err != nil {
		return err
	}
	if a.server != nil {
		if err := a.openDoors(ctx); err != nil {
			return err
		}
	}
	if err := a.openNode(ctx, progress, ticks); err != nil {
		return err
	}
	if a.server == nil {
		return nil
	}
	if a.isHostedFile() {
		if err := recovery.InheritGuards(ctx, a.db, a.server.config); err != nil {
			return err
		}
		isLocked, err := recovery.KeepLogin(ctx, a.db, a.server.config)
		if err != nil {
			return err
		}
		if isLocked {
			a.log.Warn("the database had a user with the role operate, and now has none: set a password with `comanda passwd admin`, and check the file with `comanda repair`")
		}
	}
	if err := a.db.View(ctx, a.server.config.Webhooks.CloseIfSetUp); err != nil {
		return err
	}
	return a.buildServer(ctx)
}

// assembleTasks joins the tasks of Env.Queue and those of the settings.
func (a *Appliance) assembleTasks() error {
	if err := cmp.Or(checkNames(a.env.Effects), a.embedQueue()); err != nil {
		return err
	}
	tasks := a.queue.Tasks
	a.effects = tasks.Effects
	for _, t := range tasks.Targets {
		a.config.Remote.InGo = append(a.config.Remote.InGo, t.Name)
	}
	a.targets = append(settings.TargetNames(a.env.Effects.Targets(), a.config.Remote.Targets), a.config.Remote.InGo...)
	if err := a.addWorkflows(tasks); err != nil {
		return err
	}
	return a.addTargets(tasks)
}

func (a *Appliance) readSettings() (ticks cron.Schedule, err error) {
	if err := a.config.Remote.CheckAddresses(effects.CheckAddress); err != nil {
		return nil, err
	}
	if err := a.assembleTasks(); err != nil {
		return nil, settings.Usage(err)
	}
	if ticks, err = schedule.Parse(a.config.Schedule); err != nil {
		return nil, settings.Usage(err)
	}
	if points := a.env.Lab.CrashPoints; points != nil {
		a.crash, err = points(a.env, func(fn func()) { a.db.BetweenWrites(fn) })
	}
	return ticks, settings.Usage(err)
}

func (a *Appliance) openNode(ctx context.Context, progress func(string), ticks cron.Schedule) (err error) {
	if err := a.refuseLoss(ctx); err != nil {
		return err
	}
	v := build.Read(db.EngineVersion)
	a.metrics = metrics.New(metrics.Options{Targets: a.effects.TargetOf(), Names: a.targets, // first, to count the commits of opening
		Build: map[string]string{"version": v.Version, "commit": v.Commit, "go": v.Go, "sqlite": v.SQLite}, Backup: a.newestBackup})
	disk := a.env.Disk
	disk.Ballast, disk.Committed, disk.Progress = !a.env.NoBallast, a.metrics.Commit, progress
	if a.server != nil && a.server.config.NoRelay {
		ticks = nil
	}
	home := a.config.Home
	config := node.Config{
		Database: a.config.DB, Disk: disk, Log: a.log, Relay: a.relayOptions(), Schedule: ticks, Shared: a.sharedSettings(),
		Machine: cmp.Or(home.Machine, a.env.Machine), Adopt: home.Adopt, AppDB: appdb.Options{Path: a.config.AppDB, DevTable: a.env.Lab.AppTable},
	}
	a.queue.Configure(&config)
	a.node, err = node.Open(ctx, config)
	if err != nil {
		return err
	}
	a.db = a.node.DB
	a.opened(a.db.Close)
	a.opened(a.backUpAtStop)
	a.opened(a.node.Depart)
	a.metrics.Watch(a.db)
	a.node.Watchdog.Others = a.troubles
	a.versions.Save = noticelog.Saver(a.db)
	a.opened(a.queue.Close)
	return a.queue.Connect(ctx, a.node)
}

// refuseLoss keeps a start without a stand-in from making a file with new keys where a shop's is gone.
func (a *Appliance) refuseLoss(ctx context.Context) error {
	var backups string
	if a.server != nil {
		backups = a.server.config.Backup.Dir
	}
	loss := recovery.FindLoss(ctx, a.config.DB, backups)
	if loss == nil {
		return nil
	}
	if a.config.Remote.BeginsAnew() {
		return loss.BeginAnew(ctx, a.env.Disk)
	}
	return loss
}

func (a *Appliance) relayOptions() relay.Options {
	c := a.config
	return relay.Options{
		Settings: relayconfig.Settings{
			Batch: c.Batch, Lease: c.Lease, Workers: c.Workers, StopWait: c.StopWait,
			RetryBase: c.Remote.Retry.Base, RetryMax: c.Remote.Retry.Max, RetryBudget: c.Remote.Retry.Budget, Crash: a.crash,
			SeededJitter: a.env.seededJitter || a.env.Lab.Drive != nil,
			Observe:      relayconfig.Observer{Settled: a.metrics.Settled, Sent: a.metrics.Sent, RunEnded: a.metrics.RunEnded, SlotsMissed: a.metrics.SlotsMissed},
		},
		Compensate: c.Remote.Compensate, RefundLimits: c.Remote.RefundLimits,
	}
}

// record writes all that a start changes in the database in one transaction: the real targets, the shop's name, the rules,
// the admin's password and the sources' go-live. Only the queue's look at its own database can fail later.
func (a *Appliance) record(ctx context.Context) (err error) {
	remote := a.config.Remote
	var warnOfRules func(*slog.Logger)
	var missing []string
	write := func(tx *outbox.Tx) (err error) {
		if err := remote.MakeReal(tx, a.queue.Tasks.Targets); err != nil {
			return err
		}
		missing, err = remote.Missing(tx)
		if err != nil {
			return err
		}
		if err := remote.NameShop(tx); err != nil {
			return err
		}
		if err := a.node.Record(tx); err != nil {
			return err
		}
		if remote.HasSecret() || a.queue.HasSecret { // another server's settings may lack it
			if err := login.In(tx).CloseLocalhost("start"); err != nil {
				return err
			}
		}
		warnOfRules, err = remote.SetRules(tx)
		return err
	}
	if a.server == nil {
		err = a.db.Update(ctx, write)
	} else {
		err = a.recordServer(ctx, write)
	}
	if err != nil {
		return err
	}
	if len(a.standIn) == 0 {
		settings.LogNameInKeys(ctx, a.db, a.log)
		warnOfRules(a.log)
		for _, name := range missing {
			a.log.Warn("a real target is missing from the settings; its tickets wait until a process has it again", "target", name)
		}
	}
	return nil
}

// arrive is the node's, with the appliance's own checks. It ends no start.
func (a *Appliance) arrive(ctx context.Context) {
	a.node.Arrive(ctx)
	a.restoreGuards(ctx)
	a.removeLeftovers()
	a.recallBackups(ctx)
	a.logLastStop()
}

// opened notes how Close undoes a step.
func (a *Appliance) opened(undo func() error) { a.closers = append(a.closers, undo) }

// Close closes an appliance that is not running, in the opposite order of its start. A second call does nothing.
func (a *Appliance) Close() (err error) {
	for _, undo := range slices.Backward(a.closers) {
		err = errors.Join(err, undo())
	}
	a.closers = nil
	return err
}

// URL is the server's base address, such as "http://127.0.0.1:8080". A relay has none.
func (a *Appliance) URL() string {
	if a.server == nil {
		return ""
	}
	return a.server.endpoints[0].Base
}
