package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"runtime/debug"
	"strings"
	"time"

	"github.com/mattn/go-isatty"

	"comanda/effects"
	"comanda/handlers/acts"
	"comanda/handlers/cli"
	"comanda/handlers/ops/build"
	"comanda/handlers/ops/power"
	"comanda/handlers/ops/systemd"
	"comanda/handlers/ops/winapp"
	"comanda/handlers/settings"
	"comanda/handlers/shop/uses"
	"comanda/handlers/text/terminal"
	"comanda/relay"
	"comanda/relay/node"
	"comanda/schema/breakit"
	"comanda/store"
	"comanda/store/appdb"
	"comanda/store/db"
	"comanda/store/journal"
	"comanda/store/login"
	"comanda/store/outbox"
)

// Lab holds the commands and hooks that need package e2e; e2e/commands has them. Each may be nil.
type Lab struct {
	Dev   func(context.Context, cli.DevConfig, Env) error
	Demo  func(context.Context, cli.DemoConfig, Env) error
	Prove func(context.Context, cli.ProveConfig, Env) error
	Drill func(context.Context, cli.DrillConfig, Env) error
	World func(context.Context, cli.WorldConfig, Env) error
	Try   func(context.Context, cli.TryConfig, Env) error

	// CrashPoints returns the function that an appliance calls at each crash point, or nil. still runs its argument while
	// the appliance is in no write transaction.
	CrashPoints func(env Env, still func(func())) (func(point string), error)
	// Sample sends an order to the server at base and returns its id. With it the console has a button for that.
	Sample func(ctx context.Context, base string) (string, error)
	// Break is the demo's game. With it the console has the page /break.
	Break breakit.Game

	// Drive is for comandatest, `comanda try` and `comanda dev`, which make passes of the relay. It is called at the end of a
	// start. Such an appliance has no rate limits, which wait on real timers, and speaks no TLS over a pipe of Env.Dial. The jitter
	// of its backoff is seeded.
	Drive func(*store.DB, *relay.Runner)
	// Serve is called after Drive with a server's handler, which then answers without Run.
	Serve func(http.Handler)
	// SignsAt is the clock of the signatures of requests; nil means Env.Now.
	SignsAt func() time.Time
	// AppTable is read in place of an application's file. It may be nil.
	AppTable appdb.DevTable
	// Harness lets the queue's waits make those passes.
	Harness *node.Harness
}

// gcPercent lets the heap grow to three times what is in use before it is collected: a tenth more orders a second for
// some 8 MB more under full load.
const gcPercent = 200

// Process is Main on the arguments and the standard streams of this process. It also does what belongs to a whole
// process: it handles signals, tunes the collector, and speaks to the service manager. On Windows a double click opens a shop.
func Process(env Env) int {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
	ctx, stop := untilSignal(cli.Endings())
	defer stop()
	stopAtEOF(stop)
	stderr := cli.NewSink(os.Stderr)
	defer stderr.Close(time.Second)
	env.machine = power.System
	code, handled := winapp.Main(ctx, stderr, env.serveUnattended)
	if handled {
		return code
	}
	env.Stdin, env.Stdout, env.Stderr = os.Stdin, os.Stdout, stderr
	env.process = &process{service: systemd.NewService(), stdoutShown: isatty.IsTerminal(os.Stdout.Fd()), logsShown: isatty.IsTerminal(os.Stderr.Fd())}
	return Main(ctx, os.Args[1:], env)
}

// serveUnattended is a winapp.Server: `comanda serve` for a double click or for the Windows service.
func (e Env) serveUnattended(ctx context.Context, run winapp.Run) (code int, err error) {
	log := cli.NewSink(run.Log)
	defer log.Close(time.Second)
	e.Stdout = log
	e.Stderr = log
	e.process = &process{service: run.Manager, ready: run.Ready}
	e = e.withDefaults()
	program := e.program()
	program.Serve = func(ctx context.Context, c settings.ServeConfig) error {
		err = e.serve(ctx, c)
		return err
	}
	code = cli.Run(ctx, []string{"serve", "--db", run.DB}, program)
	return code, err
}

// Main runs a command line, without the program's own name, and returns its exit code. A server or a relay runs until ctx
// ends.
func Main(ctx context.Context, args []string, env Env) int {
	env = env.withDefaults()
	env.isReady = env.awaitSettings(ctx, args)
	if env.isReady && ctx.Err() != nil { // being stopped is not failing
		return 0
	}
	return cli.Run(ctx, args, env.program())
}

// Open starts an appliance inside a program that keeps its own flags, signals and servers. args are a command line of
// serve or relay, such as "relay", "--db", "app.db"; COMANDA_… variables and comanda.toml count as for those commands. It
// returns as New does, with the tables made, so that [Appliance.Queue] is ready for use. The console can't restart such an
// appliance, nor restore its database.
func Open(ctx context.Context, env Env, args ...string) (a *Appliance, err error) {
	if len(args) == 0 || (args[0] != "serve" && args[0] != "relay") {
		return nil, settings.Usage(errors.New(`the first argument of Open must be "serve" or "relay"`))
	}
	var said strings.Builder
	p := env.withDefaults().program()
	p.Stdout, p.Stderr = &said, &said
	p.Serve = func(ctx context.Context, c settings.ServeConfig) error { a, err = New(ctx, c, env); return nil }
	p.Relay = func(ctx context.Context, c settings.RelayConfig) error { a, err = NewRelay(ctx, c, env); return nil }
	cli.Run(ctx, args, p)
	if a == nil && err == nil {
		err = cmp.Or(ctx.Err(), settings.Usage(errors.New(strings.TrimSpace(said.String()))))
	}
	return a, err
}

func (env Env) program() cli.Program {
	if env.hasTasks() { // a drill starts this program on a copy, where its functions would be called for real
		env.Lab.Drill = nil
	}
	return cli.Program{
		Stdin: env.Stdin, Stdout: env.Stdout, Stderr: env.Stderr, Environ: env.commandEnviron(), Terminal: env.process != nil && env.process.stdoutShown,
		Disk: env.Disk, Dial: env.Dial, Machine: env.Machine, OwnsProcess: env.process != nil,
		Version: build.Read(db.EngineVersion), Graph: env.graph, CheckWorkflows: env.checkWorkflows, TargetNames: env.Effects.Targets(), LedgerTypes: env.Effects.LedgerTypes(),
		Preview: env.preview, Try: env.try, Connect: env.connect, CheckFunctions: env.CheckFunctions, TrySource: env.trySource, Serve: env.serve, Relay: env.relay,
		Demo: under(env, env.Lab.Demo), Prove: under(env, env.Lab.Prove), Drill: under(env, env.Lab.Drill), World: under(env, env.Lab.World),
		CheckAddress: effects.CheckAddress, Deployed: env.deployed, TryWorkflow: under(env, env.Lab.Try), Dev: under(env, env.Lab.Dev),
	}
}

// under binds a command of the lab to env. nil stays nil.
func under[C any](env Env, command func(context.Context, C, Env) error) func(context.Context, C) error {
	if command == nil {
		return nil
	}
	return func(ctx context.Context, c C) error { return command(ctx, c, env) }
}

func (e Env) serve(ctx context.Context, c settings.ServeConfig) error {
	if e.process != nil {
		cli.OutliveReaders()
		relay.LimitMemory()
	}
	return e.host(ctx, c)
}

func (e Env) relay(ctx context.Context, c settings.RelayConfig) error {
	if e.process != nil {
		cli.OutliveReaders()
	}
	a, err := NewRelay(ctx, c, e)
	if err != nil {
		return err
	}
	return a.runCommand(ctx, true)
}

// Throwaway serves a file that goes when the program stops, for a demo or a proof. It shows no banner, says its farewell
// in words, and speaks to no service manager. opened is called once the server answers, and its error stops the server.
func Throwaway(ctx context.Context, c settings.ServeConfig, env Env, words cli.Words, opened func(base string) error) error {
	if env.process != nil {
		env.process = &process{logsShown: env.process.logsShown}
	}
	a, err := New(ctx, c, env)
	if err != nil {
		return err
	}
	return a.runAloud(ctx, words, false, opened)
}

// runCommand is runAloud for the commands serve and relay.
func (a *Appliance) runCommand(ctx context.Context, first bool) error {
	return a.runAloud(ctx, cli.Words{}, first, nil)
}

// runAloud is Run with a farewell, and with a banner at a process's first start. opened is nil unless the file is thrown away.
func (a *Appliance) runAloud(ctx context.Context, words cli.Words, first bool, opened func(base string) error) error {
	stderr, shown := a.env.Stderr, a.server != nil && a.env.process != nil && a.env.process.logsShown
	err := a.run(ctx, func(ctx context.Context) error {
		if shown && first && len(a.standIn) == 0 {
			a.showBanner(ctx, stderr)
		}
		if opened != nil {
			if err := opened(a.URL()); err != nil {
				return err
			}
		}
		<-ctx.Done()
		if shown && !errors.Is(context.Cause(ctx), errRestart) {
			fmt.Fprintln(stderr, words.Text("stopping"))
		}
		return nil
	})
	if a.stop == nil { // a signal from now on is the host's to see
		return cmp.Or(a.closeForRestart(), err)
	}
	if errors.Is(err, errRestart) { // a signal has overtaken the restart, of which the service manager was not told
		a.env.service().Stopping(0)
		err = nil
	}
	if opened != nil { // a file that is thrown away has no next start
		return errors.Join(err, a.Close())
	}
	if a.overdue {
		fmt.Fprintln(stderr, words.Text("overdue"))
	}
	cli.SayWhatWaits(stderr, words, a.db)
	return errors.Join(err, a.Close())
}

// showBanner also proposes the demo on a new box, if this program has one.
func (a *Appliance) showBanner(ctx context.Context, w io.Writer) {
	info := a.banner(ctx)
	cli.Banner(w, info)
	if !info.InUse && !info.NoShop && a.env.Lab.Demo != nil {
		fmt.Fprint(w, info.Words.Text("banner-demo", "Command", terminal.OwnCommand()))
	}
}

func (a *Appliance) banner(ctx context.Context) cli.BannerInfo {
	c, endpoints := a.server.config, a.server.endpoints
	all, webhooks := endpoints[0], endpoints[len(endpoints)-1]
	var local login.LocalLogin
	var till bool
	var used uses.Set
	var to acts.Connected
	_ = a.db.View(ctx, func(tx *outbox.Tx) error { // on an error the banner says nothing of the login or the till
		return tx.Together(db.Into(&local, login.In(tx).LocalLogin), db.Into(&till, journal.In(tx).UsesTill),
			func() (err error) { to, err = acts.ReadConnected(tx); return err },
			func() (err error) { used, err = uses.Read(tx, a.effects.LedgerTypes()); return err })
	})
	noShop := used.NoShop() && len(c.Sources) == 0 // a new source may not have left a trace yet
	return cli.BannerInfo{URL: all.Base, Cert: c.TLS.Cert, Name: a.server.keys.Pair.NameFor(all.Addr()), WebhookURL: webhooks.Base, Webhooks: c.Webhooks, File: a.db.Path(),
		Targets: a.modes(), InUse: local.HasCashier || a.inUse(ctx), Insecure: c.Exposed(), Till: till, NoShop: noShop,
		NeedsLogin: a.server.handlers.Gate().LoginRequired(), FirstUserLink: a.server.firstUserLink, HoldsRefunds: to.HoldsRefunds}
}
