// Package driver runs the real engine on a temporary SQLite file, with a fake clock and with services in memory. It makes the
// relay's passes itself, so nothing happens between its calls. Package comandatest and `comanda try` share it. live.go has the
// driver of `comanda dev`.
package driver

import (
	"context"
	"database/sql"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"time"

	"comanda/handlers/app"
	"comanda/relay"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/enqueue"
)

// Driver is one database with its clock. Its caller starts a program on it with [Driver.Env], and then sets DB and Runner.
type Driver struct {
	Path   string
	Client *sql.DB // a pool of its own, as an application has

	// These are nil while no program runs.
	DB     *store.DB
	Runner *relay.Runner

	// Recover is called after each pass, and may be nil. It reports whether it has restarted a program that had crashed.
	Recover func() bool
	// Pass is Runner.RunOnce for a live driver, and nil for any other.
	Pass func(context.Context) (relay.Tally, error)
	// NextOutside returns when a service next acts by itself, or the zero time. It may be nil.
	NextOutside func() time.Time

	clock      *clock
	services   *services
	atRest     activity             // of a live driver, at the end of its last drain
	lastDated  int64                // see DateNewTickets
	statements map[string]*sql.Stmt // see prepared
}

// Open makes a database in dir. Its clock begins at now, or for the zero time at the present.
func Open(dir string, now time.Time) (*Driver, error) {
	if err := copyTemplate(filepath.Join(dir, fileName)); err != nil {
		return nil, fmt.Errorf("make the database: %w", err)
	}
	return open(dir, newClock(now))
}

const fileName = "comanda.db"

func open(dir string, c *clock) (*Driver, error) {
	d := &Driver{Path: filepath.Join(dir, fileName), clock: c, statements: map[string]*sql.Stmt{}}
	dsn := strings.Replace(enqueue.SQLiteDSN(d.Path), "_synchronous=FULL", "_synchronous=OFF", 1)
	client, err := sql.Open("sqlite", dsn)
	if err != nil {
		return nil, fmt.Errorf("open the database: %w", err)
	}
	d.Client = client
	return d, nil
}

// Serve gives every HTTP request to a handler, whatever its address. With nil, every connection is refused. Call it before Env.
func (d *Driver) Serve(handler http.Handler) { d.services = serve(handler) }

// StopServing waits for the handler's calls.
func (d *Driver) StopServing() { d.services.close() }

// Env is the outside of an appliance or of a command. It has no variable but that of the database.
func (d *Driver) Env(log io.Writer) app.Env {
	noWatch := func(context.Context, string) <-chan struct{} { return nil } // inotify would block a synctest bubble
	return app.Env{
		Stdin:   strings.NewReader(""),
		Stdout:  log,
		Stderr:  log,
		Environ: []string{"COMANDA_DB=" + d.Path},

		Disk:      db.Options{Synchronous: "OFF", Readers: 1, WatchWAL: noWatch},
		NoBallast: true,
		Dial:      d.services.dial,
		Listen:    func(string) (net.Listener, error) { return noPort{serve(nil)}, nil },

		Now:          d.clock.now,
		Boot:         d.clock.boot,
		Synchronised: func() (bool, error) { return true, nil },
		Machine:      "comandatest",
	}
}

// Lab makes an appliance leave its passes to the driver, and call atPoint at each crash point.
func (d *Driver) Lab(atPoint func(point string)) app.Lab {
	return app.Lab{
		Drive:       func(db *store.DB, runner *relay.Runner) { d.DB, d.Runner = db, runner },
		CrashPoints: func(app.Env, func(func())) (func(string), error) { return atPoint, nil },
	}
}

// Now reads the fake clock.
func (d *Driver) Now() time.Time { return d.clock.now() }
