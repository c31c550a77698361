package comandatest

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/handlers/app"
	"comanda/handlers/ticket"
	"comanda/relay"
	"comanda/relay/node"
	"comanda/relay/queue"
	"comanda/store"
)

// Options describe the application under test. The zero value is usable.
type Options struct {
	// Queue is the Config of a program on package queue. The box replaces its Database and Machine, and [Box.Queue] returns the
	// open queue. It excludes Settings, Funcs, Workflows and Periodic, which describe a program on package app.
	Queue queue.Config

	// Settings is the text of comanda.toml.
	Settings string
	// Files are written beside it, by name, such as the file of a token-file.
	Files map[string]string
	// Environ has the variables that comanda sees, as KEY=value. Those of the process are hidden.
	Environ []string

	// These are as in [app.Env].
	Funcs     []app.Func
	Workflows []app.Workflow
	Periodic  []app.Periodic

	// Services gets every HTTP request, whatever its address. An [http.ServeMux] tells services apart by patterns such as
	// "POST mail.example/send". To lose a response, a handler panics with [http.ErrAbortHandler]. With nil, every
	// connection is refused.
	Services http.Handler

	// Now is the time at which the box's clock begins; the zero time means the present. [Box.Start] ignores it.
	Now time.Time
}

// Box is one comanda with its file and its clock. Its methods end the test when they fail, so call them from the test's
// goroutine. Now and Command may also be called by a function or a handler.
type Box struct {
	t        testing.TB
	dir      string
	opt      Options
	clock    *clock
	services *services
	crashes  *crashes
	log      *logTail
	client   *sql.DB

	lastDated  int64                // see dateNewTickets
	signals    int                  // that Signal has added
	statements map[string]*sql.Stmt // see prepared

	harness node.Harness

	// These are nil while the box is stopped.
	program io.Closer // an *app.Appliance or a *queue.Queue
	db      *store.DB
	runner  *relay.Runner
}

// Open starts comanda on a new file, and stops it at the end of the test. A test that has failed prints the end of its log.
func Open(t testing.TB, opt Options) *Box {
	t.Helper()
	b := &Box{t: t, dir: t.TempDir(), clock: newClock(opt.Now), crashes: &crashes{}, log: &logTail{}}
	b.check("make the database", copyTemplate(b.path()))

	dsn := strings.Replace(ticket.SQLiteDSN(b.path()), "_synchronous=FULL", "_synchronous=OFF", 1)
	client, err := sql.Open("sqlite", dsn)
	b.check("open the database", err)
	b.client = client
	b.statements = map[string]*sql.Stmt{}

	t.Cleanup(b.close)
	b.Start(opt)
	return b
}

func (b *Box) path() string { return filepath.Join(b.dir, "comanda.db") }

// Start starts a box again after [Box.Stop], on the same file and with these options, as a deploy does.
func (b *Box) Start(opt Options) {
	b.t.Helper()
	if b.program != nil {
		b.t.Fatal("comandatest: the box runs already: call Stop before Start")
	}
	b.opt = opt
	b.writeFile("comanda.toml", opt.Settings)
	for name, text := range opt.Files {
		b.writeFile(name, text)
	}
	b.client.SetMaxIdleConns(2)
	b.services = serve(b.t, opt.Services)
	b.startProgram()
	b.dateNewTickets() // a restore may have set the ids back
}

func (b *Box) writeFile(name, text string) {
	b.t.Helper()
	if !filepath.IsLocal(name) {
		b.t.Fatalf("comandatest: the name %q in Options.Files must be a relative path without ..", name)
	}
	path := filepath.Join(b.dir, name)
	b.check("write "+name, os.MkdirAll(filepath.Dir(path), 0o700))
	b.check("write "+name, os.WriteFile(path, []byte(text), 0o600))
}

func (b *Box) startProgram() {
	b.t.Helper()
	if len(b.opt.Queue.Tasks)+len(b.opt.Queue.Periodic) > 0 {
		b.openQueue()
		return
	}
	env := b.env()
	env.Lab.Drive = func(db *store.DB, runner *relay.Runner) {
		b.db = db
		b.runner = runner
	}
	env.Lab.CrashPoints = func(app.Env, func(func())) (func(string), error) { return b.passPoint, nil }

	// With batches of one, every play of a test makes the same claims and plans, however slow the machine is.
	appliance, err := app.Open(context.Background(), env, "relay", "--batch", "1")
	b.check("start comanda", err)
	b.program = appliance
}

// env is the outside of the appliance and of a command.
func (b *Box) env() app.Env {
	noWatch := func(context.Context, string) <-chan struct{} { return nil } // inotify would block a synctest bubble
	return app.Env{
		Funcs:     b.opt.Funcs,
		Workflows: b.opt.Workflows,
		Periodic:  b.opt.Periodic,

		Stdin:   strings.NewReader(""),
		Stdout:  b.log,
		Stderr:  b.log,
		Environ: append(slices.Clone(b.opt.Environ), "COMANDA_DB="+b.path()),

		Disk:      store.Options{Synchronous: "OFF", Readers: 1, WatchWAL: noWatch},
		NoBallast: true,
		Dial:      b.services.dial,
		Listen:    func(string) (net.Listener, error) { return nil, errors.New("a box of comandatest opens no port") },

		Now:          b.clock.now,
		Boot:         b.clock.boot,
		Synchronised: func() (bool, error) { return true, nil },
		Machine:      "comandatest",
	}
}

// Stop stops comanda cleanly. Until [Box.Start], Advance only moves the clock, and the command restore can replace the file.
func (b *Box) Stop() {
	b.t.Helper()
	b.mustRun("Stop")
	b.check("stop comanda", b.stop())
}

func (b *Box) stop() error {
	b.client.SetMaxIdleConns(0) // a restore refuses a file that is open
	err := b.closeProgram()
	b.services.close()
	return err
}

func (b *Box) closeProgram() error {
	program := b.program
	b.program = nil
	b.db = nil
	b.runner = nil
	if program == nil {
		return nil
	}
	return program.Close()
}

func (b *Box) close() {
	if point := b.crashes.planned(); point != "" {
		b.t.Errorf("comandatest: the crash at %s has not happened, since comanda never came to that point", point)
	}
	if b.t.Failed() && b.log.String() != "" {
		b.t.Logf("the end of comanda's log:\n%s", b.log)
	}
	if err := errors.Join(b.client.Close(), b.stop()); err != nil {
		b.t.Errorf("comandatest: stop comanda: %v", err)
	}
}

// DB is the application's own connection pool to the file, for its tables and its tickets. It outlasts a crash and a
// restart, and the box closes it.
func (b *Box) DB() *sql.DB { return b.client }

// Appliance is for application code that calls [app.Appliance.Add], which goes on working after a crash or a restart. Do not
// call its Run or Close.
func (b *Box) Appliance() *app.Appliance {
	b.t.Helper()
	b.mustRun("Appliance")
	appliance, isAppliance := b.program.(*app.Appliance)
	if !isAppliance {
		b.t.Fatal("comandatest: a box with Options.Queue has no appliance: call Queue")
	}
	return appliance
}

// Add adds a ticket in a transaction of its own, and reports whether it is new.
func (b *Box) Add(t ticket.Ticket) (added bool) {
	b.t.Helper()
	b.mustRun("Add")
	tx, err := b.client.Begin()
	b.check("add the ticket "+t.Key, err)
	defer func() { _ = tx.Rollback() }() // it does nothing after the commit
	add := ticket.Outbox{}.Add           // as another program would, without the types of a queue
	appliance, isAppliance := b.program.(*app.Appliance)
	if isAppliance {
		add = appliance.Add
	}
	added, err = add(context.Background(), tx, t)
	b.check("add the ticket "+t.Key, err)
	b.check("add the ticket "+t.Key, tx.Commit())
	return added
}

// Signal adds a signal for the run with a key, and returns the new key of its ticket. data is JSON, or "" for null. To choose
// the key, as for a repeat, give a [ticket.Signal] to [Box.Add].
func (b *Box) Signal(run, name, data string) (key string) {
	b.t.Helper()
	b.signals++
	key = fmt.Sprintf("signal:%s:%d", name, b.signals)
	b.Add(ticket.Signal{Run: run, Name: name, Key: key, AggregateID: "signals", Data: []byte(data)}.Ticket())
	return key
}

func (b *Box) mustRun(method string) {
	b.t.Helper()
	if b.program == nil {
		b.t.Fatalf("comandatest: the box is stopped: call Start before %s", method)
	}
}

func (b *Box) check(doing string, err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatalf("comandatest: %s: %v", doing, err)
	}
}
