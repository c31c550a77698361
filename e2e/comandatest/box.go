package comandatest

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"testing"
	"time"

	"comanda/e2e/internal/driver"
	"comanda/handlers/app"
	"comanda/relay/node"
	"comanda/relay/queue"
	"comanda/store/enqueue"
)

// Options describe the application under test. The zero value is usable.
type Options struct {
	// Queue has the program's effects, workflows and schedules in Go. The box replaces its Database and Machine, and [Box.Queue]
	// returns the open queue.
	Queue queue.Config

	// Settings is the text of comanda.toml.
	Settings string
	// Files are written beside it, by name, such as the file of a token-file.
	Files map[string]string
	// Environ has the variables that comanda sees, as KEY=value. Those of the process are hidden.
	Environ []string

	// Console has the box serve the console and the API too, through [Box.Handler]. That makes each start slower.
	Console bool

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
	t       testing.TB
	dir     string
	opt     Options
	driver  *driver.Driver
	crashes *crashes
	log     *logTail
	signals int // that Signal has added

	harness node.Harness
	program *app.Appliance // nil while the box is stopped
	handler http.Handler   // of the program; nil without Options.Console
}

// Open starts comanda on a new file, and stops it at the end of the test. A test that has failed prints the end of its log.
func Open(t testing.TB, opt Options) *Box {
	t.Helper()
	b := &Box{t: t, dir: t.TempDir(), crashes: &crashes{}, log: &logTail{}}
	var err error
	b.driver, err = driver.Open(b.dir, opt.Now)
	b.check("Open", err)
	b.driver.Recover = b.recoverFromCrash
	b.harness = node.Harness{SQLite: b.driver.Client, Drain: b.Drain}

	t.Cleanup(b.close)
	b.Start(opt)
	return b
}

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
	b.driver.Client.SetMaxIdleConns(2)
	b.driver.Serve(failOnPanic(b.t, opt.Services))
	b.startProgram()
	b.check("Start", b.driver.DateNewTickets()) // a restore may have set the ids back
}

// failOnPanic keeps a bug in a test's handler from looking like a lost response.
func failOnPanic(t testing.TB, handler http.Handler) http.Handler {
	if handler == nil {
		return nil
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer func() {
			p := recover()
			if p == nil {
				return
			}
			if p != http.ErrAbortHandler {
				t.Errorf("comandatest: the handler of %s%s panicked: %v\n%s", r.Host, r.URL.Path, p, debug.Stack())
			}
			panic(http.ErrAbortHandler)
		}()
		handler.ServeHTTP(w, r)
	})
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
	env := b.env()
	env.Lab = b.driver.Lab(b.passPoint)
	env.Lab.Harness = &b.harness
	env.Lab.Serve = func(handler http.Handler) { b.handler = handler }
	command := "relay"
	if b.opt.Console {
		command = "serve"
	}

	// With batches of one, every play of a test makes the same claims and plans, however slow the machine is.
	appliance, err := app.Open(context.Background(), env, command, "--batch", "1")
	b.check("start comanda", err)
	b.program = appliance
}

// env is the outside of the appliance and of a command.
func (b *Box) env() app.Env {
	env := b.driver.Env(b.log)
	env.Queue = b.opt.Queue
	env.Queue.Database = ""
	env.Queue.Machine = ""
	env.Environ = slices.Concat(b.opt.Environ, env.Environ)
	return env
}

// Stop stops comanda cleanly. Until [Box.Start], Advance only moves the clock, and the command restore can replace the file.
func (b *Box) Stop() {
	b.t.Helper()
	b.mustRun("Stop")
	b.check("stop comanda", b.stop())
}

func (b *Box) stop() error {
	b.driver.Client.SetMaxIdleConns(0) // a restore refuses a file that is open
	err := b.closeProgram()
	b.driver.StopServing()
	return err
}

func (b *Box) closeProgram() error {
	program := b.program
	b.program = nil
	b.handler = nil
	b.driver.DB = nil
	b.driver.Runner = nil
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
	if err := errors.Join(b.driver.Client.Close(), b.stop()); err != nil {
		b.t.Errorf("comandatest: stop comanda: %v", err)
	}
}

// DB is the application's own connection pool to the file, for its tables and its tickets. It outlasts a crash and a
// restart, and the box closes it.
func (b *Box) DB() *sql.DB { return b.driver.Client }

// Add adds a ticket in a transaction of its own, as another program would, and reports whether it is new. A ticket whose
// type or payload fits no effect goes to review.
func (b *Box) Add(t enqueue.Ticket) (added bool) {
	b.t.Helper()
	b.mustRun("Add")
	tx, err := b.driver.Client.Begin()
	b.check("add the ticket "+t.Key, err)
	defer func() { _ = tx.Rollback() }() // it does nothing after the commit
	added, err = enqueue.Outbox{}.Add(context.Background(), tx, t)
	b.check("add the ticket "+t.Key, err)
	b.check("add the ticket "+t.Key, tx.Commit())
	return added
}

// Signal adds a signal for the run with a key, and returns the new key of its ticket. data is JSON, or "" for null. To choose
// the key, as for a repeat, give an [enqueue.Signal] to [Box.Add].
func (b *Box) Signal(run, name, data string) (key string) {
	b.t.Helper()
	b.signals++
	key = fmt.Sprintf("signal:%s:%d", name, b.signals)
	b.Add(enqueue.Signal{Run: run, Name: name, Key: key, AggregateID: "signals", Data: []byte(data)}.Ticket())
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
