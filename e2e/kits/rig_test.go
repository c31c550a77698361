//go:build linux

package kits

import (
	"bufio"
	"fmt"
	"net/url"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/store/lab/pglab"
	"comanda/store/lab/testrun"
)

const secret = "c2VjcmV0IG9mIHRoZSBraXRzJyBjb25mb3JtYW5jZSE="

// rig is one application and one comanda, with their databases and the network between them.
type rig struct {
	variant
	network
	owner  *testing.T // its end stops the processes
	dir    string
	server *pglab.Server
	name   string // of the database and the application's role

	appDB, comandaDB   string
	appEnv, comandaEnv []string
	appRows, ownRows   *harness.Outside
	appLog             testrun.Log

	app     *application
	comanda *harness.Child
}

var rigs atomic.Int64

func newRig(t *testing.T, v variant, server *pglab.Server, packages string) *rig {
	r := &rig{variant: v, owner: t, dir: t.TempDir(), server: server, name: fmt.Sprint("app", rigs.Add(1))}
	r.listen(t)
	r.appDB, r.comandaDB = filepath.Join(r.dir, "app.db"), filepath.Join(r.dir, "comanda.db")
	if !v.isSQLite {
		r.createDatabase(t)
	}
	r.comandaEnv = []string{
		"COMANDA_DB=" + r.comandaDB, "COMANDA_CONFIG=" + e2etest.Must(filepath.Abs("testdata/comanda.toml"))(t),
		"COMANDA_APP_SECRET=" + secret, "APP_URL=" + r.appFront + "/comanda", e2etest.AnyPort,
	}
	r.command(t, "migrate")
	token := r.command(t, "token", "add", "app", "--tickets", "plain,paid")
	r.appEnv = []string{
		"DATABASE_URL=" + r.appDB, "COMANDA_APP_SECRET=" + secret, "COMANDA_URL=" + r.comandaFront, "COMANDA_TOKEN=" + strings.TrimSpace(token),
		"POINTS_URL=" + r.pointsURL, "FUNCTIONS=write undo brief", "HUNG_MS=60000", "NODE_PATH=" + packages, "PYTHONPATH=../../handlers/kits/python",
	}

	r.ownRows = open(t, r.comandaDB)
	if v.isSQLite {
		r.appRows = open(t, r.appDB)
	} else {
		r.appRows = open(t, r.appDB+"?search_path=public")
		r.grant(t)
	}
	r.exec(t, "CREATE TABLE writes (id text PRIMARY KEY, key text NOT NULL, note text NOT NULL)")
	r.exec(t, "CREATE TABLE accounts (name text PRIMARY KEY, balance integer NOT NULL)")
	r.deploy(t, "MIGRATE=1")
	r.serve(t)
	return r
}

// createDatabase makes a database that the application owns, in which comanda has an ordinary role too.
func (r *rig) createDatabase(t *testing.T) {
	for _, sql := range []string{
		"CREATE ROLE @ LOGIN PASSWORD 'test'", "CREATE ROLE @_comanda LOGIN PASSWORD 'test'", "CREATE DATABASE @ OWNER @",
		"GRANT CREATE ON DATABASE @ TO @_comanda",
	} {
		e2etest.Must(pglab.Ask(t.Context(), r.server.URL(), strings.ReplaceAll(sql, "@", r.name)))(t)
	}
	address := func(role string) string {
		return fmt.Sprintf("postgres://%s:test@%s/%s", role, r.server.Addr(), r.name)
	}
	r.appDB, r.comandaDB = address(r.name), address(r.name+"_comanda")
}

// grant gives the application the privileges that the manual names.
func (r *rig) grant(t *testing.T) {
	e2etest.Must(r.ownRows.Exec(t.Context(), "GRANT USAGE ON SCHEMA comanda TO "+r.name))(t)
	e2etest.Must(r.ownRows.Exec(t.Context(), "GRANT INSERT, SELECT ON comanda.outbox TO "+r.name))(t)
}

func open(t *testing.T, address string) *harness.Outside {
	client := e2etest.Must(harness.OpenOutside(address))(t)
	t.Cleanup(func() { client.Close() })
	return client
}

// begin removes a case's hooks at its end, and shows the logs if it has failed.
func (r *rig) begin(t *testing.T) *rig {
	logged := len(r.appLog.String())
	t.Cleanup(func() {
		r.intercept(nil)
		r.atPoints(nil)
		if t.Failed() {
			log := r.appLog.String()[logged:]
			t.Logf("the application's log ends with:\n%s\n%v", log[max(0, len(log)-2000):], r.comanda.Complain("has served"))
		}
	})
	return r
}

// command runs comanda, which must succeed, and returns its output.
func (r *rig) command(t *testing.T, args ...string) string {
	t.Helper()
	stdout, stderr, code := e2etest.Run(t, r.comandaEnv, e2etest.BuiltProgram(t), args...)
	if code != 0 {
		t.Fatalf("comanda %v has exited with %d: %s%s", args, code, stdout, stderr)
	}
	return stdout
}

// serve starts comanda in place of the earlier one.
func (r *rig) serve(t *testing.T, env ...string) {
	t.Helper()
	if r.comanda != nil {
		r.killComanda(t)
	}
	args := []string{"serve"}
	if r.isSQLite {
		args = append(args, "--app-db", r.appDB)
	}
	child, err := harness.Command{Exe: e2etest.BuiltProgram(t), Dir: r.dir, Env: slices.Concat(r.comandaEnv, env), Name: "serve", Args: args}.Start()
	if child != nil {
		r.owner.Cleanup(func() { child.Kill(); <-child.Gone })
	}
	r.comanda = e2etest.Must(child, err)(t)
	r.comandaURL.Store(e2etest.Must(url.Parse(child.URL))(t))
}

func (r *rig) killComanda(t *testing.T) {
	r.comanda.Kill()
	receive(t, r.comanda.Gone, "comanda's end")
}

// application is one process.
type application struct {
	url  string
	kill func() // returns when the process is gone
}

// startApp starts a process that gets no requests from comanda.
func (r *rig) startApp(t *testing.T, env ...string) *application {
	t.Helper()
	cmd := exec.Command(r.argv[0], r.argv[1:]...)
	cmd.Env, cmd.Stderr, cmd.SysProcAttr = slices.Concat(harness.Scrubbed(), r.appEnv, env), &r.appLog, harness.ProcAttr()
	stdout := e2etest.Must(cmd.StdoutPipe())(t)
	e2etest.Must(0, cmd.Start())(t)
	app := &application{kill: sync.OnceFunc(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })}
	r.owner.Cleanup(app.kill)

	port := receive(t, inBackground(func() string { line, _ := bufio.NewReader(stdout).ReadString('\n'); return line }), "the application's port")
	if port == "" {
		app.kill()
		t.Fatalf("the application has not started; .ci/tools installs what it needs:\n%s", r.appLog.String())
	}
	app.url = "http://127.0.0.1:" + strings.TrimSpace(port)
	return app
}

// deploy starts the application in place of the earlier one.
func (r *rig) deploy(t *testing.T, env ...string) {
	t.Helper()
	if r.app != nil {
		r.app.kill()
	}
	r.app = r.startApp(t, env...)
	r.appURL.Store(e2etest.Must(url.Parse(r.app.url))(t))
}

// exec runs a statement in the application's database.
func (r *rig) exec(t *testing.T, sql string, values ...any) {
	t.Helper()
	e2etest.Must(r.appRows.Exec(t.Context(), sql, values...))(t)
}

func ask(t *testing.T, client *harness.Outside, sql string, values ...any) string {
	t.Helper()
	return harness.RowsText(e2etest.Must(client.Query(t.Context(), sql, values...))(t))
}

func await(t *testing.T, client *harness.Outside, want, sql string, values ...any) {
	t.Helper()
	var got string
	e2etest.Patiently(func() string { return got }).Await(t, fmt.Sprintf("%s from %s %v", want, sql, values), func() bool {
		got = ask(t, client, sql, values...)
		return got == want
	})
}

// wantWrites checks how often a function has written a note.
func (r *rig) wantWrites(t *testing.T, note string, want int) {
	t.Helper()
	if got := ask(t, r.appRows, "SELECT count(*) FROM writes WHERE note = $1", note); got != fmt.Sprint(want) {
		t.Errorf("%s is written %s times, want %d", note, got, want)
	}
}

func (r *rig) awaitTicket(t *testing.T, key, status string) {
	t.Helper()
	await(t, r.ownRows, status, "SELECT status FROM outbox WHERE idempotency_key = $1", key)
}

func (r *rig) awaitRun(t *testing.T, key, state string) {
	t.Helper()
	if got := r.awaitRest(t, key); got != state {
		t.Fatalf("the run %s is %s, want %s", key, got, state)
	}
}

// awaitRest returns a run's state once it has ended or waits for an operator, and then with the reason.
func (r *rig) awaitRest(t *testing.T, key string) string {
	t.Helper()
	const sql = "SELECT count(*) FROM runs_v WHERE idempotency_key = $1 AND (state NOT IN ('running', 'rolling_back') OR waits_for <> '')"
	await(t, r.ownRows, "1", sql, key)
	return ask(t, r.ownRows, "SELECT trim(state || ' ' || waits_for) FROM runs_v WHERE idempotency_key = $1", key)
}

// result is that of a run's step "write".
func (r *rig) result(t *testing.T, run string) string {
	t.Helper()
	return ask(t, r.ownRows, "SELECT result FROM run_steps_v WHERE run_key = $1 AND step = 'write' AND undo = 0", run)
}

// awaitBlocked returns once a request waits for another's transaction. SQLite does not show that, so there it only gives it time.
func (r *rig) awaitBlocked(t *testing.T) {
	t.Helper()
	if r.isSQLite {
		time.Sleep(300 * time.Millisecond)
		return
	}
	await(t, r.appRows, "1", "SELECT least(count(*), 1) FROM pg_stat_activity WHERE usename = current_user AND wait_event_type = 'Lock'")
}

func inBackground[T any](work func() T) <-chan T {
	result := make(chan T, 1)
	go func() { result <- work() }()
	return result
}

func receive[T any](t *testing.T, from <-chan T, what string) (value T) {
	t.Helper()
	select {
	case value = <-from:
	case <-time.After(harness.Patience):
		t.Fatalf("waited in vain for %s", what)
	}
	return value
}
