package app

import (
	"context"
	"io"
	"log/slog"
	"net"
	"os"
	"time"

	"comanda/effects"
	"comanda/handlers/ops/power"
	"comanda/handlers/ops/systemd"
	"comanda/handlers/settings"
	"comanda/handlers/text/terminal"
	"comanda/relay/config"
	"comanda/relay/queue"
	"comanda/schema/translate"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/platform"
)

// Env is everything outside an appliance or a command. The zero value of each field is the real thing.
type Env struct {
	// Effects says which effect carries out which tickets; nil means StandardEffects.
	Effects config.Effects

	// Queue has the program's effects, workflows and schedules, as for [queue.Open]. They run beside those of comanda.toml, whose
	// workflows and schedules may name them. [Appliance.Queue] returns their queue.
	//
	// Its Database, Lease, StopWait and Machine may be left to the command line. If set, they count as COMANDA_DB, COMANDA_LEASE,
	// COMANDA_STOP_WAIT and COMANDA_MACHINE, and a start refuses a flag, a variable or a setting with another value. AppDB excludes
	// --app-db. A Logger gets the appliance's whole log, in its own format and from its own level. Adopt and Moved are refused,
	// since the command line has them. All other fields, such as Zone and Retention, apply only to the tasks in Go.
	Queue queue.Config

	Stdin          io.Reader
	Stdout, Stderr io.Writer // a running appliance writes to Stderr from several goroutines
	Environ        []string  // KEY=value; nil means the process's own, and an empty slice none

	// Disk is how databases are opened. Its clocks are replaced by those below, and its Ballast by NoBallast.
	Disk db.Options
	// NoBallast keeps an appliance from reserving disk space. A command never reserves any.
	NoBallast bool

	// Dial makes every HTTP connection. The guard of package egress judges an IP address before it is dialled, and the
	// connection's RemoteAddr afterwards. PostgreSQL is reached by its own driver.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Listen opens a TCP listener on HOST:PORT.
	Listen func(address string) (net.Listener, error)

	Now          func() time.Time     // the wall clock; waits and timeouts use Go's timers
	Boot         db.BootClock         // the boot's name, and the time since
	Synchronised func() (bool, error) // whether something keeps the wall clock right
	Machine      string               // this machine's name where --machine gives none

	// Lab is what proofs, the demo and the test kit add. A shop needs none of it.
	Lab Lab

	process *process                       // nil unless Process has made this Env
	machine func() (*power.Machine, error) // nil outside Process
	isReady bool                           // the service manager was told so before the first start: see awaitSettings

	seededJitter bool // for this package's tests, which run an appliance without Lab.Drive
}

// process is the part of the outside that exists once for a whole process.
type process struct {
	service                *systemd.Service
	stdoutShown, logsShown bool // the stream is a terminal

	ready func(url string) // see winapp.Run; may be nil
}

// StandardEffects are the four effects that come with comanda, for programs other than comanda itself. main.go lists them
// too, since that is where an effect is added; TestMainHasTheStandardEffects keeps the two lists equal.
func StandardEffects() config.Effects {
	return config.Effects{
		outbox.TicketIssueRefund:      effects.IssueRefund{},
		outbox.TicketPartRefund:       effects.PartRefund{},
		outbox.TicketInventorySync:    effects.InventorySync{},
		outbox.TicketInventoryRelease: effects.InventoryRelease{},
	}
}

func (e Env) withDefaults() Env {
	if e.Effects == nil {
		e.Effects = StandardEffects()
	}
	if e.Stdin == nil {
		e.Stdin = os.Stdin
	}
	if e.Stdout == nil {
		e.Stdout = os.Stdout
	}
	if e.Stderr == nil {
		e.Stderr = os.Stderr
	}
	e.Stdout, e.Stderr = terminal.Guard(e.Stdout), terminal.Guard(e.Stderr)
	if e.Environ == nil {
		e.Environ = os.Environ()
	}
	if e.Now == nil {
		e.Now = time.Now
	}
	if e.Synchronised == nil {
		e.Synchronised = platform.ClockSynchronised
	}
	e.Disk.Now, e.Disk.Boot, e.Disk.Synchronised, e.Disk.Ballast = e.Now, e.Boot, e.Synchronised, false
	return e
}

func (e Env) network() *effects.Network {
	return &effects.Network{Dial: e.Dial, Now: e.Now, InMemory: e.Lab.Drive != nil}
}

// service is nil, and does nothing, unless a service manager has started this process.
func (e Env) service() *systemd.Service {
	if e.process == nil {
		return nil
	}
	return e.process.service
}

func (e Env) logger(c settings.LogConfig) *slog.Logger {
	if e.Queue.Logger != nil {
		return translate.Logger(e.Queue.Logger.Handler())
	}
	return slog.New(dated{c.Logger(e.Stderr).Handler(), e.Now})
}

// dated dates the lines of a log by the Env's clock.
type dated struct {
	slog.Handler
	now func() time.Time
}

func (d dated) Handle(ctx context.Context, r slog.Record) error {
	r.Time = d.now()
	return d.Handler.Handle(ctx, r)
}

func (d dated) WithAttrs(attrs []slog.Attr) slog.Handler {
	return dated{d.Handler.WithAttrs(attrs), d.now}
}
func (d dated) WithGroup(name string) slog.Handler { return dated{d.Handler.WithGroup(name), d.now} }
