package main

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"comanda/store/db"
	"comanda/store/wake"
)

// root is comanda's own directory, seen from this module's.
const root = "../.."

// build builds comanda as it lies there.
func build(ctx context.Context, exe string) error {
	mod, err := os.ReadFile(filepath.Join(root, "go.mod"))
	if err != nil || !bytes.HasPrefix(mod, []byte("module comanda\n")) {
		return fmt.Errorf("run this in e2e/peers of comanda's source: %s is not its directory", root)
	}
	cmd := exec.CommandContext(ctx, "go", "build", "-o", exe, ".")
	cmd.Dir = root
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build %s: %w\n%s", exe, err, out)
	}
	return nil
}

func comandaKind(exe string, tickets int) kind {
	return kind{
		name: "comanda", job: overHTTP, work: tickets,
		how:  "the built program with its standard settings (batch 100) over HTTP on loopback, keep-alive; its log, a line a request and a ticket, goes to a file",
		less: "event, order, tickets, credit check, history; claim, lease, ledger and effect row of every ticket",
		open: func(ctx context.Context, path string) (peer, error) {
			return (&comanda{exe: exe, site: site{dir: filepath.Dir(path), path: path, direct: path}}).open(ctx, 1)
		},
	}
}

// comanda is the servers of the built program on one database.
type comanda struct {
	exe     string
	site    site
	relays  bool // run in the servers
	flags   []string
	servers []*server
}

// site is a fresh database.
type site struct {
	dir    string // for logs and settings
	path   string // by which the measured reach it; may be a URL
	direct string // by which it is checked
	schema string // on PostgreSQL
}

// open starts so many servers, and gives the orders' customer credit.
func (c *comanda) open(ctx context.Context, servers int) (*comanda, error) {
	var err error
	for err == nil && len(c.servers) < servers {
		err = c.serve(ctx)
	}
	if err == nil {
		err = c.ask(ctx, http.MethodPut, "/api/customers/CUS-7/credit", `{"limit":"1000000.00","currency":"MXN"}`)
	}
	if err != nil {
		return nil, errors.Join(err, c.stop())
	}
	return c, nil
}

// serve starts one more server.
func (c *comanda) serve(ctx context.Context) error {
	args := append([]string{"serve", "--addr", "127.0.0.1:0", "--require-login=false"}, c.flags...)
	if !c.relays {
		args = append(args, "--no-relay")
	}
	log := filepath.Join(c.site.dir, fmt.Sprint(len(c.servers), ".log"))
	s, err := start(ctx, []string{"COMANDA_DB=" + c.site.path}, log, regexp.MustCompile(`msg=listening url=http://(\S+)`), c.exe, args...)
	if err == nil {
		c.servers = append(c.servers, s)
	}
	return err
}

func (c *comanda) stop() (err error) {
	for _, s := range c.servers {
		err = errors.Join(err, s.stop())
	}
	c.servers = nil
	return err
}

func (c *comanda) ask(ctx context.Context, method, path, body string, headers ...string) error {
	_, err := c.servers[0].client.do(ctx, method, path, []byte(body), headers...)
	return err
}

// put keeps each caller at one server.
func (c *comanda) put(ctx context.Context, o order) error {
	return c.servers[o.caller%len(c.servers)].client.order(ctx, o)
}

func (c *comanda) working() bool { return c.relays }

// worked waits until the relays have done n tickets, and wants each of them done once and no other.
func (c *comanda) worked(ctx context.Context, n int) error {
	err := withDB(c.site.direct, func(db *sql.DB) error { return until(ctx, db, `SELECT count(*) FROM ledger`, n) })
	return errors.Join(err, check(ctx, c, rows{put: n, keys: n, done: n, most: 1}))
}

// work has a server with a relay begin with all tickets waiting: it is paused before it starts, so that
// its start is not measured, and it is asked from outside when it is done.
func (c *comanda) work(ctx context.Context, n int) error {
	if err := c.ask(ctx, http.MethodPost, "/api/relay/resume", ""); err != nil {
		return err
	}
	return withDB(c.site.direct, untilWorked(ctx))
}

func untilWorked(ctx context.Context) func(*sql.DB) error {
	return func(db *sql.DB) error {
		return until(ctx, db, `SELECT EXISTS (SELECT 1 FROM outbox WHERE status = 'pending') OR EXISTS (SELECT 1 FROM outbox WHERE status = 'processing')`, 0)
	}
}

// ready makes everything ready for work.
func (c *comanda) ready(ctx context.Context) error {
	if err := c.ask(ctx, http.MethodPost, "/api/relay/pause", ""); err != nil {
		return err
	}
	if err := c.stop(); err != nil {
		return err
	}
	c.relays = true
	return c.serve(ctx)
}

func (c *comanda) rows(ctx context.Context) (rows, error) { return rowsIn(ctx, c.site.direct) }

func rowsIn(ctx context.Context, path string) (r rows, err error) {
	return r, withDB(path, func(db *sql.DB) error { return count(ctx, db, countOutbox, &r.put, &r.keys, &r.done, &r.most) })
}

// withDB reads another process's file or database.
func withDB(path string, fn func(*sql.DB) error) error {
	db, err := openOthers(path)
	if err != nil {
		return err
	}
	db.SetMaxOpenConns(1)
	return errors.Join(fn(db), db.Close())
}

func openOthers(path string) (*sql.DB, error) {
	if db.IsURL(path) {
		return db.Client(path + "&enable_seqscan=off&enable_bitmapscan=off") // so that polling takes little from the measured
	}
	q := url.Values{"mode": {"ro"}, "_pragma": {"busy_timeout(5000)"}}
	return sql.Open("sqlite", "file:"+(&url.URL{Path: path}).EscapedPath()+"?"+q.Encode())
}

func (c *comanda) close() error {
	if err := c.stop(); err != nil {
		return err
	}
	return c.doctor()
}

// doctor has the program look at its database: pragmas, integrity and what must never be.
func (c *comanda) doctor() error {
	cmd := exec.Command(c.exe, "doctor")
	cmd.Dir = c.site.dir
	cmd.Env = append(scrubbed(), "COMANDA_DB="+c.site.direct)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("comanda doctor: %w\n%s", err, out)
	}
	return nil
}

// server is a program that listens, and its client.
type server struct {
	cmd    *exec.Cmd
	log    string
	client *client
}

// start starts a program that logs into a file, and waits for the line in which it says where it listens.
func start(ctx context.Context, env []string, log string, says *regexp.Regexp, exe string, args ...string) (*server, error) {
	f, err := os.Create(log)
	if err != nil {
		return nil, err
	}
	defer f.Close() // it has its own
	s := &server{cmd: exec.Command(exe, args...), log: log}
	s.cmd.Env, s.cmd.Stdout, s.cmd.Stderr = append(scrubbed(), env...), f, f
	if err := s.cmd.Start(); err != nil {
		return nil, err
	}
	for deadline := time.Now().Add(patience); ; {
		text, err := os.ReadFile(log)
		if m := says.FindSubmatch(text); m != nil {
			s.client = newClient(string(m[1]))
			return s, nil
		}
		if err == nil && time.Now().After(deadline) {
			err = errors.New("it does not listen")
		}
		if err == nil {
			err = wake.Sleep(ctx, 2*time.Millisecond)
		}
		if err != nil {
			return nil, errors.Join(fmt.Errorf("start %s: %w\n%s", exe, err, text), s.cmd.Process.Kill(), s.cmd.Wait())
		}
	}
}

// stop asks it to end, as a service manager would.
func (s *server) stop() error {
	err := errors.Join(s.client.close(), s.cmd.Process.Signal(os.Interrupt), s.cmd.Wait())
	if err != nil {
		text, _ := os.ReadFile(s.log)
		return fmt.Errorf("end %s: %w\n%s", s.cmd.Path, err, text[max(0, len(text)-2000):])
	}
	return nil
}

// scrubbed is an environment in which nothing points at a shop's own file or targets.
func scrubbed() []string {
	var env []string
	for _, v := range os.Environ() {
		if !strings.HasPrefix(v, "COMANDA_") {
			env = append(env, v)
		}
	}
	return env
}
