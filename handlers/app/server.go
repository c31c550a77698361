package app

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"comanda/effects"
	"comanda/handlers/access/keys"
	"comanda/handlers/acts/graph"
	"comanda/handlers/console"
	"comanda/handlers/ops/build"
	"comanda/handlers/ops/offsite"
	"comanda/handlers/ops/whole"
	"comanda/handlers/server"
	"comanda/handlers/server/api"
	"comanda/handlers/server/endpoint"
	"comanda/handlers/settings"
	"comanda/handlers/settings/library"
	"comanda/handlers/shop/classify"
	"comanda/handlers/shop/creditlist"
	"comanda/handlers/shop/inbox"
	"comanda/handlers/shop/paidrefund"
	"comanda/handlers/shop/triage"
	"comanda/handlers/shop/uses"
	"comanda/relay"
	"comanda/relay/upkeep"
	"comanda/schema/health"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// testServer is the deciding half of an appliance.
type testServer struct {
	config    settings.ServeConfig
	host      *host // nil in an appliance that is not restarted
	board     *endpoint.Board
	pages     *console.Console
	graph     graph.Graph
	keys      keys.Set
	endpoints []endpoint.Endpoint
	model     *classify.Model // nil without one
	backups   *upkeep.Backups
	keeper    *whole.Keeper     // nil on PostgreSQL
	uploader  *offsite.Uploader // likewise
	handlers  *server.Server
	running   context.Context // of Run

	firstUserLink string // "" unless this start has printed one

	keysBefore *keys.Set // those with which the same settings ran until now, or nil
}

// openDoors reads the secrets and takes the ports. A client that connects now waits until Run.
func (a *Appliance) openDoors(ctx context.Context) (err error) {
	s := a.server
	if err := s.config.CheckListeners(ctx); err != nil && len(a.standIn) == 0 { // a stand-in takes no order, and has the box's users or its code
		return err
	}
	if err := s.config.CheckServices(effects.CheckAddress); err != nil {
		return err
	}
	if s.host != nil {
		s.board = s.host.board
	} else {
		s.board = endpoint.NewBoard(a.env.Listen)
		a.opened(func() error { s.board.Close(0); return nil })
	}
	if s.endpoints, err = s.board.Open(s.config.Addresses(), s.config.TLS.Cert != ""); err != nil {
		return err
	}
	if c := s.config.Classify; c.URL != "" { // a trial: the real one needs the database, which a wrong token must not upgrade
		if _, err := classify.Open(classify.Options{Config: c}); err != nil {
			return settings.Usage(err)
		}
	}
	s.keys, err = keys.OpenAt(s.config, func(n int) http.RoundTripper { return a.network.PooledTransport(n) }, a.env.Now)
	if err != nil && s.keysBefore != nil { // a running server outlasts a spoiled file too
		s.keys, err = *s.keysBefore, nil
	}
	return err
}

func (a *Appliance) buildServer(ctx context.Context) (err error) {
	s, c := a.server, a.server.config
	if c.Classify.URL != "" {
		s.model, err = classify.Open(classify.Options{DB: a.db, Config: c.Classify, Transport: a.network.PooledTransport(1), Log: a.log, Now: a.env.Now})
		if err != nil {
			return settings.Usage(err)
		}
	}
	outline := c.Remote
	_ = a.db.View(ctx, func(tx *outbox.Tx) (err error) { // a damaged file must be served too
		outline, err = library.Outline(tx, outline)
		return err
	})
	s.graph = a.env.graph(outline)
	s.backups = upkeep.NewBackups(a.db, c.Backup.Dir, c.Backup.Every, c.Backup.Keep, a.log)
	a.buildBackups()
	s.pages = console.New(a.consoleOptions())
	a.opened(s.pages.Close)
	s.handlers = server.New(a.handlerOptions(s.pages))
	a.opened(s.handlers.Close)
	if a.env.Lab.Break != nil && a.node.Loop != nil {
		a.node.Watchdog.Loop = besideGame{a.node.Loop}
	}
	for _, shop := range s.keys.Sources {
		if shop.API != nil {
			shop.Heard = a.versions.Add(shop.Version())
		}
	}
	return nil
}

// buildBackups makes the keeper and the uploader of whole backups.
func (a *Appliance) buildBackups() {
	s := a.server
	c := s.config
	if a.db.Folder() != "" {
		s.keeper = whole.NewKeeper(a.db, c.Line(), c.Backup.Keep, a.env.Disk)
		s.uploader = a.newUploader()
	}
	if a.loss.OfDisk() {
		s.keeper.InPlaceOf(a.loss.File)
	}
}

// servers are those of the configured addresses, in their order.
func (s *testServer) servers() []*http.Server {
	return []*http.Server{s.handlers.HTTPServer(), s.handlers.WebhookServer()}
}

// besideGame is the demo's loop. It lacks the gateway's address on purpose, since the game's own relay sends the refunds.
type besideGame struct{ *relay.Loop }

func (besideGame) Unaddressed() []string { return nil }

// recordServer commits a server's part of the record together with first.
func (a *Appliance) recordServer(ctx context.Context, first func(*outbox.Tx) error) error {
	lapseConfirmations := func(tx *outbox.Tx) error {
		return shop.In(tx).LapseRefunds(paidrefund.Keys(a.server.config.PaidRefunds()))
	}
	writes := []func(*outbox.Tx) error{first, (*outbox.Tx).Sync, lapseConfirmations, a.server.config.NoteSenders}
	if admin := a.server.keys.Admin; admin != nil {
		setPassword, err := admin.Prepare(ctx, a.db)
		if err != nil {
			return fmt.Errorf("set the password of --admin-password-file: %w", err)
		}
		writes = append(writes, setPassword)
	}
	err := a.server.handlers.Inbox().StartAfter(ctx, func(tx *outbox.Tx) error {
		for _, write := range writes {
			if err := write(tx); err != nil {
				return err
			}
		}
		return nil
	})
	if errors.Is(err, inbox.ErrSettings) {
		return settings.Usage(err)
	}
	return err
}

func (a *Appliance) handlerOptions(pages *console.Console) server.Options {
	c, k := a.server.config, a.server.keys
	opt := server.Options{
		DB: a.db, Graph: a.server.graph, Rules: classify.New(c.Classify), Crash: a.crash, Log: a.log, TargetNames: a.targets, LedgerTypes: a.effects.LedgerTypes(),
		Metrics: a.metrics.Handler(), Observe: func(s server.Seen) { a.metrics.Request(s.Route, s.Method, s.Status, s.Accept, s.Took) },
		Troubles: a.node.Watchdog.Problems, RunRelay: a.runOnce, Hosts: c.Hosts, LocalLogin: c.LocalLogin(), Setup: c.Setup(), Console: pages,
		Senders: k.Senders, Sources: k.Sources, Marks: a.node.Holder, SignatureWindow: c.Webhooks.Window, SenderRate: c.Webhooks.Rate, SenderConcurrency: c.Webhooks.Concurrency, AllowOrigins: c.Webhooks.AllowOrigins,
		RefundsBy: c.Remote.RefundsBy(), Insecure: c.Insecure, NoUnsigned: c.Webhooks.Closed, BacksUpHeld: a.loss.OfDisk(),
		Zone: c.Zone, CheckPayload: a.effects.Check, Verbatim: a.isVerbatim, ClockDoubt: shop.NewClockDoubt(a.db.Shop, build.Time()).Reason,
		Now: a.env.Now, Space: a.env.Disk.Space, Printing: pages.Printing(), NoOrders: c.Webhooks.NoOrders,
	}
	if len(a.standIn) > 0 {
		opt.StandIn = a.standIn[0].Code
	}
	if k.Pair != nil {
		opt.Certified = k.Pair.Certifies
	}
	if c.Credit.URL != "" {
		opt.Credit = triage.NewRemoteCredit(triage.RemoteCreditConfig{
			URL: c.Credit.URL, Timeout: c.Credit.Timeout, Token: c.Credit.Token, FallbackToBook: c.Credit.FallbackToBook,
		}, a.network.PooledTransport(triage.DefaultCreditAtOnce))
	}
	return opt
}

// runOnce is the API's request for one pass of the relay. The pass also ends when the server does.
func (a *Appliance) runOnce(ctx context.Context) (api.RelayRun, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(a.server.running, cancel)()
	tally, err := a.node.Runner.RunOnce(ctx)
	if errors.Is(err, relay.ErrPaused) {
		err = api.ErrPaused
	}
	return api.RelayRun(tally), err
}

func (a *Appliance) consoleOptions() console.Options {
	c := a.server.config
	opt := console.Options{DB: a.db, Graph: a.server.graph, TargetNames: a.targets, LedgerTypes: a.effects.LedgerTypes(), Zone: c.Zone,
		Version: build.Read(db.EngineVersion).Line(), Rules: classify.New(c.Classify), Log: a.log, Backups: a.server.backups, Keeper: a.server.keeper, Break: a.env.Lab.Break,
		Presets: creditlist.Presets(c.Sources), Missing: a.config.Remote.Missing,
		Listens: a.server.endpoints[0].Addr().String()}
	if c.Start != nil && len(a.standIn) == 0 { // settings that were made in code are not read from comanda.toml, so editing it would change nothing
		opt.Setup = c.Editor(a.db, effects.CheckAddress, a.env.tryAlert)
	}
	if h := a.server.host; h != nil && restarts(c) {
		opt.Restart, opt.Memory = h.restart, &h.memory
		if restores(c) {
			opt.Recovery = h.desk
		}
	}
	opt.Troubles = func() health.List { return a.server.handlers.Problems() } // the handlers are built after the console
	opt.ListFailure = func(source string) error { return a.server.handlers.Inbox().ListFailure(source) }
	for _, s := range c.Sources {
		opt.ShopSources = append(opt.ShopSources, s.Name)
	}
	for _, s := range c.TicketSources {
		opt.TicketSources = append(opt.TicketSources, s.Name)
	}
	opt.Uses = a.lostUses
	opt.Offsite = a.server.uploader
	opt.PrinterNetwork = printerNetwork(a.network)
	opt.NoUnsigned = !c.Webhooks.Unsigned()
	opt.NoOrders = c.Webhooks.NoOrders
	opt.PaidRefunds = c.PaidRefunds()
	if sample := a.env.Lab.Sample; sample != nil && !opt.NoUnsigned {
		opt.Sample = func(ctx context.Context) (string, error) { return sample(ctx, a.URL()) }
	}
	for _, s := range c.Settings {
		opt.Settings = append(opt.Settings, console.Setting(s))
	}
	return opt
}

// inUse reports whether a shop's systems are connected, or the database holds a shop's data. One that can't be read may.
func (a *Appliance) inUse(ctx context.Context) (used bool) {
	if c := a.server.config; len(c.Sources) > 0 || c.Credit.URL != "" || c.Webhooks.Closed {
		return true
	}
	err := a.db.View(ctx, func(tx *outbox.Tx) error {
		offered, err := uses.OffersSetUp(tx)
		used = !offered
		return err
	})
	return used || err != nil
}
