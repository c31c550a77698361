package app

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/robfig/cron/v3"

	"comanda/effects"
	"comanda/handlers/internal/ops/build"
	"comanda/handlers/internal/ops/recovery"
	"comanda/handlers/internal/shop/apiversion"
	"comanda/handlers/internal/shop/apiversion/noticelog"
	"comanda/handlers/internal/shop/uses"
	"comanda/handlers/metrics"
	"comanda/handlers/settings"
	"comanda/relay"
	"comanda/relay/upkeep"
	"comanda/schema/trouble"
	"comanda/store"
)

// Appliance is a server or a relay on one open database. Call Run once, or else Close.
type Appliance struct {
	env     Env
	config  settings.RelayConfig
	log     *slog.Logger
	network *effects.Network
	effects relay.Effects
	targets []string // their names, in the order in which they are shown
	crash   func(string)
	metrics *metrics.Metrics

	credentials []*credential // of the targets whose secrets are read again

	standIn    trouble.List   // why config.DB is a held file in the database's place; empty if it is not
	loss       *recovery.Loss // for which it stands in, or nil
	lostUses   *uses.Set      // of the file that was lost, or nil
	leavesFile atomic.Bool    // it stops because its file can't be used, so closing that may fail

	db         *store.DB
	host       store.Host
	holder     *store.Holder
	runner     *relay.Runner
	loop       *relay.Loop // nil with --no-relay
	watchdog   *upkeep.Watchdog
	versions   *apiversion.Watch
	boot       *upkeep.BootReport // nil until the start is recorded
	deployment *store.Deployment
	server     *server // nil in a relay

	closers []func() error // each undoes a step of the start, oldest first
	stop    *orderlyStop   // nil while it runs, and before a restart
	overdue bool           // the relay did not stop in time
}

// New starts a server with its relay. It returns with the listeners open and the start recorded in the database. Nothing
// is answered or sent before Run. After an error no setting is recorded and nothing is open, but the database may have
// been made or upgraded. A wrong setting is a *settings.UsageError. ctx bounds the start alone.
func New(ctx context.Context, c settings.ServeConfig, env Env) (*Appliance, error) {
	return newServer(c, env, nil).start(ctx)
}

// newServer is an appliance that is yet to start. Without a host it has listeners of its own, and is never restarted.
func newServer(c settings.ServeConfig, env Env, h *host) *Appliance {
	return &Appliance{env: env.withDefaults(), server: &server{config: c, host: h}, config: settings.RelayConfig{
		DB: c.DB, Schedule: c.Schedule, Batch: c.Batch, Lease: c.Lease, Workers: c.Workers, StopWait: c.StopWait,
		Remote: c.Remote, Home: c.Home, Log: c.Log,
	}}
}

// NewRelay is New for a relay without a server.
func NewRelay(ctx context.Context, c settings.RelayConfig, env Env) (*Appliance, error) {
	a := &Appliance{env: env.withDefaults(), config: c}
	return a.start(ctx)
}

func (a *Appliance) start(ctx context.Context) (*Appliance, error) {
	a.log, a.network = a.env.logger(a.config.Log), a.env.network()
	a.versions = &apiversion.Watch{Log: a.log, Now: a.env.Now}
	a.opened(func() error { a.network.Close(); return nil })
	progress, started := a.env.service().Starting(a.log)
	defer started()
	err := a.open(ctx, progress)
	if err == nil {
		err = a.record(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, a.Close())
	}
	a.arrive(ctx, progress)
	if drive := a.env.Lab.Drive; drive != nil {
		drive(a.db, a.runner)
	}
	return a, nil
}

// open does all that can fail, apart from record. The database comes as late as it can, since opening may make or
// upgrade it.
func (a *Appliance) open(ctx context.Context, progress func(string)) error {
	schedule, remotes, err := a.readSettings()
	if err != nil {
		return err
	}
	if a.server != nil {
		if err := a.openDoors(ctx); err != nil {
			return err
		}
	}
	if err := a.openDatabase(ctx, progress); err != nil {
		return err
	}
	if err := a.buildRelay(ctx, schedule, remotes); err != nil || a.server == nil {
		return err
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
			a.log.Warn("the shop had an owner, and its file has none: set a password with `comanda passwd admin`, and check the file with `comanda repair`")
		}
	}
	if err := a.db.View(ctx, a.server.config.Webhooks.CloseIfSetUp); err != nil {
		return err
	}
	return a.buildServer()
}

func (a *Appliance) readSettings() (schedule cron.Schedule, remotes []relay.Remote, err error) {
	remote := a.config.Remote
	if err := checkNames(a.env.Effects); err != nil {
		return nil, nil, settings.Usage(err)
	}
	all, err := a.env.withFuncs(a.config)
	if err != nil {
		return nil, nil, settings.Usage(err)
	}
	a.config.Remote.Targets = all
	a.effects, a.targets = effectsOf(a.env.Effects, all), settings.TargetNames(a.env.Effects.Targets(), all)
	if err := a.addWorkflows(remote); err != nil {
		return nil, nil, settings.Usage(err)
	}
	if err := remote.CheckAddresses(effects.CheckAddress); err != nil {
		return nil, nil, err
	}
	if remotes, err = a.remotesOf(all); err != nil {
		return nil, nil, settings.Usage(err)
	}
	if schedule, err = relay.ParseSchedule(a.config.Schedule); err != nil {
		return nil, nil, settings.Usage(err)
	}
	if points := a.env.Lab.CrashPoints; points != nil {
		a.crash, err = points(a.env, func(fn func()) { a.db.BetweenWrites(fn) })
	}
	return schedule, remotes, settings.Usage(err)
}

func (a *Appliance) openDatabase(ctx context.Context, progress func(string)) (err error) {
	if err := a.refuseLoss(ctx); err != nil {
		return err
	}
	v := build.Read(store.EngineVersion)
	a.metrics = metrics.New(metrics.Options{Targets: a.effects.TargetOf(), Names: a.targets, // first, to count the commits of opening
		Build: map[string]string{"version": v.Version, "commit": v.Commit, "go": v.Go, "sqlite": v.SQLite}})
	disk := a.env.Disk
	disk.Ballast, disk.Committed, disk.Progress, disk.Log = !a.env.NoBallast, a.metrics.Commit, progress, a.log
	if a.db, err = store.Open(ctx, a.config.DB, disk); err != nil {
		return err
	}
	a.opened(a.db.Close)
	a.opened(a.backUpAtStop)
	a.metrics.Watch(a.db)
	if err := upkeep.WarnOfClock(ctx, a.db, a.log); err != nil {
		return err
	}
	if a.host, err = store.HostOf(ctx, a.db); err != nil {
		return err
	}
	return a.db.View(ctx, a.addFormerEffects)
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

// addFormerEffects adds the effects of earlier settings, which an operator has made local: their tickets are simulated.
func (a *Appliance) addFormerEffects(tx *store.Tx) error {
	names, err := tx.MadeLocal()
	for _, name := range names {
		if a.effects[name] == nil && !slices.Contains(a.targets, name) {
			a.effects[name] = effects.Configured{Name: name, Verbatim: true} // it may have been
		}
	}
	return err
}

func (a *Appliance) buildRelay(ctx context.Context, schedule cron.Schedule, remotes []relay.Remote) (err error) {
	c := a.config
	if a.holder, err = a.db.NewHolder(ctx, c.Workers); err != nil {
		return err
	}
	a.runner = relay.NewRunner(relay.Options{
		DB: a.db, Holder: a.holder, Effects: a.effects, Batch: c.Batch, Lease: c.Lease, Workers: c.Workers, StopWait: a.stopWait(),
		Remotes: remotes, Periodic: a.periodicNames(), RetryBase: c.Remote.Retry.Base, RetryMax: c.Remote.Retry.Max, RetryBudget: c.Remote.Retry.Budget,
		Compensate: c.Remote.Compensate, RefundLimits: c.Remote.RefundLimits, Crash: a.crash, Log: a.log,
		Observe: relay.Observer{Settled: a.metrics.Settled, Sent: a.metrics.Sent}, Listen: relay.ListenEvery,
	})
	a.opened(a.depart)
	a.watchdog = &upkeep.Watchdog{DB: a.db, Rail: upkeep.NewRail(a.db, a.log), Log: a.log, Others: a.troubles}
	a.versions.Save = noticelog.Saver(a.db)
	if a.server == nil || !a.server.config.NoRelay {
		a.loop = relay.NewLoop(a.runner, schedule)
		a.watchdog.Loop = a.loop
	}
	return nil
}

// record writes all that a start changes in the database in one transaction: the real targets, the shop's name, the rules,
// the admin's password and the sources' go-live. It is the last step that can fail.
func (a *Appliance) record(ctx context.Context) (err error) {
	remote := a.config.Remote
	var warnOfRules func(*slog.Logger)
	write := func(tx *store.Tx) (err error) {
		if err := remote.MakeReal(tx); err != nil {
			return err
		}
		if err := remote.NameShop(tx); err != nil {
			return err
		}
		if err := a.recordWorkflows(tx); err != nil {
			return err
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
		settings.LogShop(ctx, a.db, a.log)
		warnOfRules(a.log)
	}
	return nil
}

// arrive registers the process, and examines the database after an unclean stop. What it finds is a warning, or keeps the
// relay off; it ends no start.
func (a *Appliance) arrive(ctx context.Context, progress func(string)) {
	home := a.config.Home
	a.boot = upkeep.Arrive(ctx, a.db, a.holder, cmp.Or(home.Machine, a.env.Machine), home.Adopt, a.log)
	a.boot.Before(ctx, progress)
	a.restoreGuards(ctx)
	a.removeLeftovers()
	a.recallBackups(ctx)
	a.logLastStop()
}

// depart releases the holder's lock once no effect is running, since that frees its tickets. It does not wait for an
// effect that is overdue.
func (a *Appliance) depart() error {
	if a.boot == nil {
		return a.holder.Close()
	}
	a.log.Info("stopped", "commits", a.db.Commits())
	if !a.runner.Stop(time.Second) {
		go func() {
			<-a.runner.Stopped()
			// The database is usually closed by now. The failed departure then leaves the lock file, without which the next
			// start would take a file that is marked as in use for a copy.
			_ = a.db.Depart(context.Background(), a.holder)
			_ = a.holder.Close()
		}()
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	upkeep.MarkShop(ctx, a.db)
	if err := a.db.Depart(ctx, a.holder); err != nil {
		a.log.Warn("the clean stop could not be recorded; the next start verifies the file", "error", err)
	}
	return a.holder.Close()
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
