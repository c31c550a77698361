package app

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sync/errgroup"

	"comanda/effects"
	"comanda/handlers/ops/recovery"
	"comanda/handlers/ops/systemd"
	"comanda/handlers/settings"
	"comanda/handlers/shop/receipt"
	"comanda/relay/upkeep"
	"comanda/store/wake"
)

// service works until its context ends, or until it has no more to do. An error stops the appliance.
type service func(context.Context) error

// Run runs the appliance until ctx ends or a service fails, and closes it. Being stopped is not failing.
func (a *Appliance) Run(ctx context.Context) error {
	if a.closers == nil {
		return errors.New("this appliance is closed: make another with New")
	}
	err := a.run(ctx)
	return errors.Join(err, a.Close())
}

// run runs the appliance's services and the caller's, and returns when all have ended.
func (a *Appliance) run(process context.Context, more ...service) error {
	g, ctx := errgroup.WithContext(wake.With(process, a.db.Jobs()))
	a.queue.NoteStart()
	stopBegan := make(chan time.Time, 1)
	context.AfterFunc(ctx, func() { stopBegan <- time.Now() })
	if s := a.server; s != nil {
		s.running = ctx
	}
	a.logStart(ctx)
	for _, run := range append(a.services(), more...) {
		g.Go(func() error { return run(ctx) })
	}
	err := g.Wait()
	isRestart := errors.Is(err, errRestart) && process.Err() == nil
	if !isRestart {
		a.stop = &orderlyStop{began: <-stopBegan, cause: context.Cause(process)}
	}
	return err
}

// services is everything that an appliance does between its start and its stop.
func (a *Appliance) services() (all []service) {
	add := func(run func(context.Context)) {
		all = append(all, func(ctx context.Context) error { run(ctx); return nil })
	}
	manager := a.env.service()
	if feed := manager.Feed(); feed != nil {
		a.node.Watchdog.Feed, a.node.Watchdog.Every = feed, manager.Every()
	}
	if s := a.server; s != nil {
		all = append(all, a.serveHTTP)
		add(func(ctx context.Context) { s.keys.Watch(ctx, a.log)() })
	}
	for _, c := range a.credentials {
		add(func(ctx context.Context) { c.watch(ctx, a.log) })
	}
	if a.node.Loop != nil {
		add(a.runRelay)
	} else {
		add(a.node.Listen)
	}
	for _, run := range a.node.Services(a.nightlyTasks()...) {
		add(run)
	}
	for _, run := range a.powerServices() {
		add(run)
	}
	add(a.report)
	if a.isHostedFile() {
		add(a.watchFile)
		add(func(ctx context.Context) { recovery.KeepGuards(ctx, a.db, a.server.config, a.log) })
	}
	if a.loss.OfDisk() {
		add(a.awaitDisk)
	}
	maySend := !a.db.Held() || a.loss != nil
	if a.config.Remote.AlertURL != "" && maySend {
		add(a.alerts().Run)
	}
	if a.db.Held() { // its loop claims nothing; the services below reach other machines, or remove rows and backups
		return all
	}
	if s := a.server; s != nil {
		add(s.handlers.Inbox().Run)
		add(s.backups.Run)
		if s.keeper != nil {
			add(s.keeper.Run)
		}
		if s.uploader.IsSetUp() {
			add(s.uploader.Run)
		}
		if s.model != nil {
			add(s.model.Run)
		}
	}
	add(func(ctx context.Context) { upkeep.Forward(ctx, a.db, a.log) })
	return all
}

func (a *Appliance) alerts() *upkeep.Alerts {
	c := a.config.Remote
	notifier := effects.NewNotifier(c.AlertURL, c.AlertPlain, a.network.Transport(0))
	return &upkeep.Alerts{DB: a.db, Log: a.log, Watch: a.node.Watchdog.Conditions, Tell: func(ctx context.Context, n upkeep.Notice) error {
		return notifier.Notify(ctx, n.Cause, n.State, n.Text(), n.Since)
	}}
}

func (a *Appliance) nightlyTasks() (tasks []upkeep.Task) {
	if a.server != nil {
		tasks = append(tasks, upkeep.Task{Name: "old deliveries", Do: a.server.handlers.Inbox().Forget})
	}
	return append(tasks, upkeep.Task{Name: "prune", Do: func(ctx context.Context) (string, error) { return a.db.Retention.PruneNightly(ctx, receipt.Seal) }})
}

// report tells the service manager, if there is one, that the appliance is ready, how it fares, and that it stops.
func (a *Appliance) report(ctx context.Context) {
	manager := a.env.service()
	manager.Tell(systemd.ServiceReady)
	a.announce()
	manager.Report(ctx, func(ctx context.Context) string {
		return systemd.ServiceLine(ctx, a.db, a.node.Watchdog.Problems())
	})
	<-ctx.Done()
	if !errors.Is(context.Cause(ctx), errRestart) {
		manager.Stopping(a.longStopWait())
	}
}

// modes tells of each target whether it is real.
func (a *Appliance) modes() map[string]string {
	modes := settings.Modes(a.env.Effects.Targets(), a.config.Remote.Targets)
	for _, name := range a.config.Remote.InGo {
		modes[name] = "real"
	}
	return modes
}
