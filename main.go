// Command comanda takes orders by webhook, decides what follows from them, and carries that out
// exactly once. This file is the only one that knows all the packages: it builds each piece in the
// order in which they depend on each other, and nothing is built anywhere else.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"slices"
	"sync"
	"time"
	_ "time/tzdata" // the shop's zone, on a box without the database

	"github.com/mattn/go-isatty"

	"comanda/e2e"
	"comanda/e2e/world"
	"comanda/effects"
	"comanda/handlers"
	"comanda/handlers/classify"
	"comanda/handlers/cli"
	"comanda/handlers/console"
	"comanda/handlers/graph"
	"comanda/handlers/inbox"
	"comanda/handlers/keys"
	"comanda/handlers/metrics"
	"comanda/handlers/triage"
	"comanda/relay"
	"comanda/relay/upkeep"
	"comanda/store"
)

// effectsByTicket is the wiring of the execution half: which effect carries out which tickets.
func effectsByTicket() relay.Effects {
	return map[string]relay.Effect{
		store.TicketIssueRefund:      effects.IssueRefund{},
		store.TicketPartRefund:       effects.PartRefund{},
		store.TicketInventorySync:    effects.InventorySync{},
		store.TicketInventoryRelease: effects.InventoryRelease{},
	}
}

// effectsOf are the effects in code, and those of the settings.
func effectsOf(targets []cli.TargetConfig) relay.Effects {
	all := effectsByTicket()
	for _, t := range targets {
		if t.Effect {
			all[t.Name] = effects.Configured{Name: t.Name, About: t.Dialect.Config.About, Host: t.Host()}
		}
	}
	return all
}

func main() { os.Exit(run()) }

// gcPercent lets the heap grow to three times what is in use before it is collected: a tenth more orders a second for
// some 8 MB more under full load.
const gcPercent = 200

func run() int {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
	ctx, stop := signal.NotifyContext(context.Background(), cli.Endings()...)
	defer stop()
	context.AfterFunc(ctx, stop) // from then on a second signal leaves at once
	stderr := cli.NewSink(os.Stderr)
	defer stderr.Close(time.Second)
	app := program{stdout: os.Stdout, stderr: stderr, terminal: isatty.IsTerminal(os.Stderr.Fd()), disk: store.Options{Synchronised: store.ClockSynchronised, Ballast: true}, service: cli.NewService()}
	return cli.Run(ctx, os.Args[1:], cli.Program{
		Stdin: os.Stdin, Stdout: os.Stdout, Stderr: stderr, Environ: os.Environ(), Terminal: isatty.IsTerminal(os.Stdout.Fd()),
		Version: cli.ReadVersion(), Graph: dependencyGraph, TargetNames: effectsByTicket().Targets(), LedgerTypes: effectsByTicket().LedgerTypes(),
		Preview: preview, Try: try,
		Serve: app.serve, Relay: app.relay, Demo: app.demo, Prove: app.prove, Drill: app.drill, World: app.world,
	})
}

// preview is the request by which a ticket would go to a target. It is not sent.
func preview(ctx context.Context, t cli.TargetConfig, o store.Outgoing) ([]byte, error) {
	client, err := clientOf(t)
	if err != nil {
		return nil, err
	}
	return effects.Preview(ctx, client, o)
}

// try sends a target one read-only request.
func try(ctx context.Context, t cli.TargetConfig) (string, error) {
	client, err := clientOf(t)
	if err = errors.Join(err, cli.RemoteConfig{Targets: []cli.TargetConfig{t}}.CheckAddresses(effects.CheckAddress)); err != nil {
		return "", err
	}
	return effects.NewTarget(client, nil).Try(ctx)
}

// tryAlert sends one alert that is only a test.
func tryAlert(ctx context.Context, c cli.RemoteConfig, text string) error {
	return effects.NewNotifier(c.AlertURL, c.AlertPlain, nil).Notify(ctx, "test", "test", text, time.Now())
}

// program holds the streams and settings that all commands share.
type program struct {
	stdout, stderr io.Writer
	terminal       bool
	disk           store.Options // how files are opened; proofs pass a simulated disk
	words          cli.Words     // the terminal's messages, in the user's language
	service        *cli.Service  // nil unless a service manager wants notifications
}

func dependencyGraph(c cli.RemoteConfig) graph.Graph {
	var kinds []graph.Effect
	for _, e := range effectsOf(c.Targets) {
		k := e.Kind()
		kinds = append(kinds, graph.Effect{
			Name: k.Name, TicketType: k.TicketType, LedgerType: k.LedgerType, KeyPrefix: k.KeyPrefix,
			Mark: k.Mark, Does: k.Does, Resource: k.Resource, SharedWith: k.SharedWith,
		})
	}
	g := graph.New(kinds)
	for _, t := range c.Targets {
		if store.Family(t.Name) != t.Name {
			g = g.WithGateway(t.Name, t.Host())
		}
	}
	for _, r := range c.Rules {
		g = g.WithRule(r.On, r.Ticket)
	}
	return g
}

// appliance is one open file with a runner that may work on it.
type appliance struct {
	db       *store.DB
	effects  relay.Effects
	targets  []string // their names, in the order in which they are shown
	holder   *store.Holder
	runner   *relay.Runner
	loop     *relay.Loop // nil with --no-relay
	boot     *upkeep.BootReport
	watchdog *upkeep.Watchdog
	backups  *upkeep.Backups // of a server
	metrics  *metrics.Metrics
	tasks    []upkeep.Task // nightly tasks besides upkeep.FileTasks
	crash    func(string)
	log      *slog.Logger
}

// open builds an appliance from the file up. Its close undoes that in the opposite order.
func (p program) open(ctx context.Context, c cli.RelayConfig, crashPlan string) (a *appliance, err error) {
	if err := c.Remote.CheckAddresses(effects.CheckAddress); err != nil {
		return nil, err
	}
	lanes, err := remotes(c.Remote.Targets)
	if err != nil {
		return nil, err
	}
	a = &appliance{log: c.Log.Logger(p.stderr), effects: effectsOf(c.Remote.Targets), targets: cli.TargetNames(effectsByTicket().Targets(), c.Remote.Targets)}
	schedule, err := relay.ParseSchedule(c.Schedule)
	if err != nil {
		return nil, cli.Usage(err)
	}
	if a.crash, err = e2e.CrashPoints(crashPlan, p.stderr, func(fn func()) { a.db.BetweenWrites(fn) }); err != nil {
		return nil, cli.Usage(err)
	}
	a.metrics = a.newMetrics()
	disk := p.disk
	progress, started := p.service.Starting(a.log)
	defer started()
	disk.Committed, disk.Progress, disk.Log = a.metrics.Commit, progress, a.log
	if a.db, err = store.Open(ctx, c.DB, disk); err != nil {
		return nil, err
	}
	a.metrics.Watch(a.db)
	if err := upkeep.WarnOfClock(ctx, a.db, a.log); err != nil {
		return nil, errors.Join(err, a.db.Close())
	}
	if err := cli.MakeReal(ctx, a.db, c.Remote.Targets); err != nil {
		return nil, errors.Join(err, a.db.Close())
	}
	if err := cli.NameShop(ctx, a.db, c.Remote.Shop); err != nil {
		return nil, errors.Join(err, a.db.Close())
	}
	cli.LogShop(ctx, a.db, a.log)
	if err := errors.Join(cli.SetRules(ctx, a.db, c.Remote.Rules, a.log), a.db.View(ctx, a.addFormerEffects)); err != nil {
		return nil, errors.Join(err, a.db.Close())
	}
	if a.holder, err = a.db.NewHolder(ctx, c.Workers); err != nil {
		return nil, errors.Join(err, a.db.Close())
	}
	a.runner = relay.NewRunner(relay.Options{
		DB: a.db, Holder: a.holder, Effects: a.effects, Batch: c.Batch, Lease: c.Lease, Workers: c.Workers,
		Remotes: lanes, RetryBase: c.Remote.Retry.Base, RetryMax: c.Remote.Retry.Max, RetryBudget: c.Remote.Retry.Budget,
		Compensate: c.Remote.Compensate, RefundLimits: c.Remote.RefundLimits, Crash: a.crash, Log: a.log,
		Observe: relay.Observer{Settled: a.metrics.Settled, Sent: a.metrics.Sent}, Listen: relay.ListenEvery,
	})
	a.loop = relay.NewLoop(a.runner, schedule)
	a.boot = upkeep.Arrive(ctx, a.db, a.holder, c.Home.Machine, c.Home.Adopt, a.log)
	a.watchdog = &upkeep.Watchdog{DB: a.db, Loop: a.loop, Rail: upkeep.NewRail(a.db, a.log), Log: a.log, Also: a.boot.Troubles}
	a.boot.Before(ctx, progress)
	return a, nil
}

// addFormerEffects adds the effects of earlier settings, which an operator has made local: their tickets are simulated.
func (a *appliance) addFormerEffects(tx *store.Tx) error {
	names, err := tx.MadeLocal()
	for _, name := range names {
		if a.effects[name] == nil && !slices.Contains(a.targets, name) {
			a.effects[name] = effects.Configured{Name: name}
		}
	}
	return err
}

// newMetrics builds the metrics. They come first, to count the commits of opening the file.
func (a *appliance) newMetrics() *metrics.Metrics {
	v := cli.ReadVersion()
	return metrics.New(metrics.Options{Targets: a.effects.TargetOf(), Names: a.targets,
		Build: map[string]string{"version": v.Version, "commit": v.Commit, "go": v.Go, "sqlite": v.SQLite}})
}

// remotes are the targets that have an address, each with the client that sends there.
func remotes(targets []cli.TargetConfig) (all []relay.Remote, err error) {
	for _, t := range targets {
		client, err := clientOf(t)
		if err != nil {
			return nil, cli.Usage(err)
		}
		all = append(all, relay.Remote{
			Name: t.Name, Address: store.Address(t.URL), Timeout: t.Timeout, KeyTTL: t.KeyTTL, CanLookup: t.LookupURL != "", LookupGrace: t.LookupGrace,
			Rate: t.Rate, Concurrency: t.Concurrency, Credential: t.Credential, PendingFor: t.PendingFor, Client: effects.NewTarget(client, nil),
			CanFollow: t.Dialect != nil && t.Dialect.At.Follow != "", Serves: t.Serves(),
		})
	}
	return all, nil
}

func clientOf(t cli.TargetConfig) (c effects.TargetConfig, err error) {
	c = effects.TargetConfig{
		Name: t.Name, URL: t.URL, Timeout: t.Timeout, Token: t.Token, LookupURL: t.LookupURL,
		AcceptAny: t.AcceptAny, RejectCodes: t.RejectCodes, QuoteKey: t.QuoteKey, Keep: t.KeptConnections(),
		KeyHeader: t.KeyHeader, UUIDKey: t.UUIDKey, SuccessWords: t.SuccessWords, Done202: t.Done202,
	}
	if t.Dialect != nil {
		c.Dialect, c.Auth = t.Dialect, t.Dialect.Config.Auth
	}
	c.Tokens, err = t.Tokens(effects.NewPooledTransport(1))
	return c, err
}

// close releases the holder's lock only if no effect is still running. Otherwise the kernel releases it when the
// process ends, and only then are its tickets freed.
func (a *appliance) close() error {
	a.log.Info("stopped", "commits", a.db.Commits())
	var err error
	if a.runner.Stop(time.Second) {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		if err := a.db.Depart(ctx, a.holder); err != nil {
			a.log.Warn("the clean stop could not be recorded; the next start verifies the file", "error", err)
		}
		err = a.holder.Close()
	}
	return errors.Join(err, a.db.Close())
}

// serve runs the HTTP server and the relay in one process until ctx ends.
func (p program) serve(ctx context.Context, c cli.ServeConfig) error {
	cli.OutliveReaders()
	upkeep.LimitMemory()
	return p.serveThen(ctx, c, os.Getenv(e2e.CrashVar), throwaway{})
}

// throwaway holds the hooks of a demo or a proof. A shop has none.
type throwaway struct {
	opened func(base string) error                                // to do once the listener is open
	sample func(ctx context.Context, base string) (string, error) // sends an order in and returns its id
}

// serveThen is serve with a crash plan and hooks.
func (p program) serveThen(ctx context.Context, c cli.ServeConfig, crashPlan string, more throwaway) (err error) {
	if err := c.CheckAddresses(effects.CheckAddress); err != nil {
		return err
	}
	k, err := keys.Open(c, func(n int) http.RoundTripper { return effects.NewPooledTransport(n) })
	if err != nil {
		return err
	}
	a, err := p.open(ctx, cli.RelayConfig{DB: c.DB, Schedule: c.Schedule, Batch: c.Batch, Lease: c.Lease, Workers: c.Workers, Remote: c.Remote, Home: c.Home, Log: c.Log}, crashPlan)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, a.close()) }()
	if err := a.prepare(ctx, c, k); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var base string
	shown := console.New(a.consoleOptions(c, more.sampleAt(&base)))
	defer func() { err = errors.Join(err, shown.Close()) }()
	h := handlers.New(a.options(ctx, c, k, shown))
	defer func() { err = errors.Join(err, h.Close()) }()
	if err := h.Inbox().Start(ctx); err != nil {
		if errors.Is(err, inbox.ErrSettings) {
			err = cli.Usage(err)
		}
		return err
	}
	a.watchdog.WarnOf(h.Inbox().Troubles)
	defer a.startAlerts(ctx, c.Remote)()
	ended := a.startRelay(ctx)
	defer func() { cancel(); ended() }()
	defer k.Watch(ctx, a.log)()
	a.tasks = []upkeep.Task{{Name: "old deliveries", Do: h.Inbox().Forget}}
	defer start(ctx, h.Inbox().Run)()
	model, err := a.model(c.Classify)
	if err != nil {
		return err
	}
	defer start(ctx, model)()
	endpoints, err := cli.OpenEndpoints(c.Addresses(), []*http.Server{h.HTTPServer(), h.WebhookServer()}, k.TLS()) // last, so that the first request finds everything ready
	if err != nil {
		return err
	}
	base = endpoints[0].Base
	defer a.startUpkeep(ctx, p.service)() // after listening, since it reports readiness
	c.LogListening(a.log, endpoints, a.db.Path(), cli.Modes(effectsByTicket().Targets(), c.Remote.Targets))
	if p.terminal {
		cli.Banner(p.stderr, p.banner(c, k, endpoints, a.db.Path(), more))
	}
	endpoints[0].Server.RegisterOnShutdown(shown.EndStreams)
	err = p.serveHTTP(ctx, endpoints, more.opened)
	cancel()
	p.farewell(a, ended)
	return err
}

// model returns the worker that classifies orders with a language model, if one is configured.
func (a *appliance) model(c classify.Config) (func(context.Context), error) {
	if c.URL == "" {
		return func(context.Context) {}, nil
	}
	m, err := classify.Open(classify.Options{DB: a.db, Config: c, Transport: effects.NewPooledTransport(1), Log: a.log})
	if err != nil {
		return nil, cli.Usage(err)
	}
	return m.Run, nil
}

// prepare makes the file ready to be served.
func (a *appliance) prepare(ctx context.Context, c cli.ServeConfig, k keys.Set) error {
	if c.NoRelay {
		a.loop, a.watchdog.Loop = nil, nil
	}
	a.watchdog.WarnOf(k.Troubles)
	a.backups = upkeep.NewBackups(a.db, c.Backup.Dir, c.Backup.Every, c.Backup.Keep, a.log)
	a.watchdog.WarnOf(a.backups.Troubles)
	if err := a.db.Update(ctx, (*store.Tx).Touch); err != nil {
		return fmt.Errorf("sync the commits of an earlier process: %w", err)
	}
	if k.Admin == nil {
		return nil
	}
	return k.Admin.Use(ctx, a.db)
}

// sampleAt returns the console's "send a sample order", or nil. base is read at the call, once the listener is open.
func (t throwaway) sampleAt(base *string) func(context.Context) (string, error) {
	if t.sample == nil {
		return nil
	}
	return func(ctx context.Context) (string, error) { return t.sample(ctx, *base) }
}

func (p program) banner(c cli.ServeConfig, k keys.Set, endpoints []cli.Endpoint, file string, more throwaway) cli.BannerInfo {
	all, webhooks := endpoints[0], endpoints[len(endpoints)-1]
	return cli.BannerInfo{URL: all.Base, Cert: c.TLS.Cert, Name: k.Pair.NameFor(all.Addr()), WebhookURL: webhooks.Base, Webhooks: c.Webhooks, File: file,
		Targets: cli.Modes(effectsByTicket().Targets(), c.Remote.Targets), Words: p.words, Throwaway: more.opened != nil, Insecure: c.Exposed(), RequireLogin: c.RequireLogin}
}

// options wires the HTTP handlers.
func (a *appliance) options(serving context.Context, c cli.ServeConfig, k keys.Set, shown handlers.Pages) handlers.Options {
	opt := handlers.Options{
		DB: a.db, Graph: dependencyGraph(c.Remote), Rules: classify.New(c.Classify), Crash: a.crash, Log: a.log, TargetNames: a.targets, LedgerTypes: a.effects.LedgerTypes(),
		Metrics: a.metrics.Handler(), Observe: func(s handlers.Seen) { a.metrics.Request(s.Route, s.Method, s.Status, s.Accept, s.Took) },
		Watch: c.WarnOfExposure(a.watchdog.Details), RunRelay: a.runOnce(serving), Hosts: c.Hosts, RequireLogin: c.RequireLogin, Console: shown,
		Senders: k.Senders, Sources: k.Sources, SignatureWindow: c.Webhooks.Window, SenderRate: c.Webhooks.Rate, SenderConcurrency: c.Webhooks.Concurrency, AllowOrigins: c.Webhooks.AllowOrigins,
		RefundsBy: c.Remote.RefundsBy(), RefundUnsigned: c.Webhooks.RefundUnsigned,
		Zone: c.Zone, CheckPayload: a.effects.Check, ClockDoubt: store.NewClockDoubt(a.db, cli.Built()).Reason,
	}
	if k.Pair != nil {
		opt.Certified = k.Pair.Certifies
	}
	if c.Credit.URL != "" {
		opt.Credit = triage.NewRemoteCredit(triage.RemoteCreditConfig{
			URL: c.Credit.URL, Timeout: c.Credit.Timeout, Token: c.Credit.Token, FallbackToBook: c.Credit.FallbackToBook,
		}, effects.NewPooledTransport(triage.DefaultCreditAtOnce))
	}
	return opt
}

// runOnce wires the API's request for one pass of the relay. The pass also ends when the server does.
func (a *appliance) runOnce(serving context.Context) func(context.Context) (handlers.RelayRun, error) {
	return func(ctx context.Context) (handlers.RelayRun, error) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(serving, cancel)()
		tally, err := a.runner.RunOnce(ctx)
		if errors.Is(err, relay.ErrPaused) {
			err = handlers.ErrPaused
		}
		return handlers.RelayRun(tally), err
	}
}

// consoleOptions wires the operator's console.
func (a *appliance) consoleOptions(c cli.ServeConfig, sample func(context.Context) (string, error)) console.Options {
	opt := console.Options{DB: a.db, Graph: dependencyGraph(c.Remote), TargetNames: a.targets, LedgerTypes: a.effects.LedgerTypes(), Zone: c.Zone,
		Version: cli.ReadVersion().Line(), Rules: classify.New(c.Classify), Log: a.log, Sample: sample, Backups: a.backups,
		Setup: c.Editor(a.db, effects.CheckAddress, tryAlert)}
	for _, s := range c.Settings {
		opt.Settings = append(opt.Settings, console.Setting(s))
	}
	return opt
}

// start calls run in the background. ended waits for it to return, which it does soon after ctx ends.
func start(ctx context.Context, run func(context.Context)) (ended func()) {
	done := make(chan struct{})
	go func() { defer close(done); run(ctx) }()
	return func() { <-done }
}

// stopWithin is how long a stopping process may take to finish its requests and to settle or release its tickets.
const stopWithin = 10 * time.Second

// serveHTTP serves until ctx ends, then lets running requests finish.
func (p program) serveHTTP(ctx context.Context, endpoints []cli.Endpoint, opened func(string) error) error {
	stopping := func() {
		if p.terminal {
			fmt.Fprintln(p.stderr, p.words.Text("stopping"))
		}
	}
	return cli.ServeEndpoints(ctx, endpoints, opened, stopping, stopWithin-time.Second)
}

// startRelay starts the loop, if there is one. See relay.Loop.Start for ended.
func (a *appliance) startRelay(ctx context.Context) (ended func() bool) {
	if a.loop == nil {
		return func() bool { return true }
	}
	return a.loop.Start(ctx, stopWithin)
}

// startAlerts starts the alerts if they have an address. ended is as in start.
func (a *appliance) startAlerts(ctx context.Context, c cli.RemoteConfig) (ended func()) {
	if c.AlertURL == "" {
		return func() {}
	}
	notifier := effects.NewNotifier(c.AlertURL, c.AlertPlain, nil)
	alerts := &upkeep.Alerts{DB: a.db, Log: a.log, Watch: a.watchdog.Conditions, Tell: func(ctx context.Context, n upkeep.Notice) error {
		return notifier.Notify(ctx, n.Cause, n.State, n.Text(), n.Since)
	}}
	return start(ctx, alerts.Run)
}

// startUpkeep reports readiness to the service manager and starts the rest of the upkeep. ended is as in start.
func (a *appliance) startUpkeep(ctx context.Context, service *cli.Service) (ended func()) {
	a.watchdog.Feed, a.watchdog.Every = service.Feed(), service.Every()
	service.Tell(cli.ServiceReady)
	context.AfterFunc(ctx, func() { service.Tell(cli.ServiceStopping) })
	a.tasks = append(a.tasks, upkeep.Task{Name: "prune", Do: cli.PruneNightly(a.db)})
	care := upkeep.Care{DB: a.db, Schedule: relay.Nightly(), Tasks: append(a.tasks, upkeep.FileTasks(a.db)...), Log: a.log, Settle: 10 * time.Second}
	var all sync.WaitGroup
	all.Go(func() { care.Run(ctx) })
	all.Go(func() { a.watchdog.Run(ctx) })
	all.Go(func() { a.watchdog.Rail.Run(ctx) })
	all.Go(func() { a.boot.Run(ctx) })
	all.Go(func() { a.boot.WatchEpoch(ctx) })
	if a.backups != nil {
		all.Go(func() { a.backups.Run(ctx) })
	}
	all.Go(func() { upkeep.WatchDamage(ctx, a.db, a.log) })
	all.Go(func() { service.Report(ctx, a.serviceLine) })
	all.Go(func() { upkeep.KeepIndex(ctx, a.db, a.log) })
	all.Go(func() { upkeep.Forward(ctx, a.db, a.log) })
	all.Go(func() { upkeep.FreeMemory(ctx, a.db) })
	return all.Wait
}

// serviceLine is the status line for the service manager.
func (a *appliance) serviceLine(ctx context.Context) string {
	wrong, _ := a.watchdog.Details()
	return cli.ServiceLine(ctx, a.db, wrong)
}

// farewell waits for the relay and tells the user how many tickets remain for the next start.
func (p program) farewell(a *appliance, ended func() bool) {
	if !ended() {
		fmt.Fprintln(p.stderr, p.words.Text("overdue"))
	}
	cli.SayWhatWaits(p.stderr, p.words, a.db)
}

// relay runs a relay alone until ctx ends.
func (p program) relay(ctx context.Context, c cli.RelayConfig) (err error) {
	cli.OutliveReaders()
	a, err := p.open(ctx, c, os.Getenv(e2e.CrashVar))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, a.close()) }()
	a.log.Info("relaying", "db", a.db.Path(), "holder", a.holder.ID)
	ended := a.startRelay(ctx)
	defer a.startAlerts(ctx, c.Remote)()
	defer a.startUpkeep(ctx, p.service)()
	<-ctx.Done()
	p.farewell(a, ended)
	return nil
}

// demo serves a throw-away file with sample orders on a free port.
func (p program) demo(ctx context.Context, c cli.DemoConfig) (err error) {
	if p.words, err = cli.Speak(c.Lang); err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "comanda-demo-")
	if err != nil {
		return fmt.Errorf("make a directory for the demo: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	serve := labConfig(filepath.Join(dir, "demo.db"))
	if err := e2e.SampleWeek(ctx, serve.DB); err != nil {
		return err
	}
	serve.Log = c.Log
	p.service = nil
	return p.serveThen(ctx, serve, "", throwaway{sample: e2e.SampleOrder, opened: func(base string) error {
		if err := e2e.Sample(ctx, base); err != nil {
			return err
		}
		fmt.Fprintln(p.stdout, p.words.Text("demo", "URL", base))
		return nil
	}})
}

// prove runs the proofs against this very program.
func (p program) prove(ctx context.Context, c cli.ProveConfig) error {
	exe, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find this program's own file: %w", err)
	}
	return e2e.Prove(ctx, e2e.Config{
		DB: c.DB, OwnPostgres: c.OwnPostgres,
		Exe: exe, Names: c.Names, As: c.As, All: c.All, Dir: c.Dir, Keep: c.Keep, JSON: c.JSON, Lang: c.Lang, Stdout: p.stdout, Appliance: laboratory,
	})
}

// drill tries a shop's file out, on a copy, with this very program.
func (p program) drill(ctx context.Context, c cli.DrillConfig) error {
	exe, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find this program's own file: %w", err)
	}
	return e2e.Drill(ctx, e2e.DrillConfig{
		Exe: exe, DB: c.DB, Dir: c.Dir, Time: c.Time, JSON: c.JSON, Stdout: p.stdout, Appliance: laboratory,
	})
}

// laboratory serves inside the calling process, for proofs that need a simulated disk below it.
func laboratory(ctx context.Context, file, vfs, synchronous string, opened func(base string) error) error {
	lab := program{stdout: io.Discard, stderr: io.Discard, disk: store.Options{VFS: vfs, Synchronous: synchronous}}
	return lab.serveThen(ctx, labConfig(file), "", throwaway{opened: opened})
}

// labConfig serves a file on a free port of this machine, with no target but the lab's.
func labConfig(file string) cli.ServeConfig {
	return cli.ServeConfig{
		DB: file, Addr: "127.0.0.1:0", Schedule: "@every 10s", Batch: 100, Lease: 2 * time.Minute, Workers: 4,
		Log: cli.LogConfig{Level: "error", Format: "json"}, Webhooks: cli.WebhookConfig{Concurrency: handlers.DefaultSenderConcurrency},
	}
}

// world runs the lab's outside world until ctx ends.
func (p program) world(ctx context.Context, c cli.WorldConfig) (err error) {
	w, err := world.Open(ctx, world.Options{DB: c.DB, KeyTTL: c.KeyTTL, Faults: c.Faults, As: world.As(c.As), Log: p.stdout})
	if err != nil {
		return cli.Usage(err)
	}
	defer func() { err = errors.Join(err, w.Close()) }()
	listener, base, err := cli.Listen(c.Addr, 1)
	if err == nil && c.TLS == "expired" {
		listener, base, err = world.Expired(listener)
	}
	if err != nil {
		return err
	}
	log := cli.LogConfig{Level: "info", Format: "json"}.Logger(p.stderr)
	log.Info("listening", "url", base, "db", c.DB)
	context.AfterFunc(ctx, w.Release) // ends the requests that hang on purpose
	return p.serveHTTP(ctx, []cli.Endpoint{{Listener: listener, Base: base, Server: w.HTTPServer(log)}}, nil)
}
