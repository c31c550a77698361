package dev_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"comanda/e2e/internal/e2etest"
	"comanda/handlers/app"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

const pgPassword = "hunter2"

// pgApplication owns its database, and is no superuser. Its callback gets {"n":N,"sql":…}, and runs that SQL.
type pgApplication struct {
	t     *testing.T
	url   string
	start start

	mu    sync.Mutex
	calls string
}

func newPGApplication(t *testing.T) *pgApplication {
	pgtest.Long(t)
	t.Parallel()
	server := pgtest.Server(t)
	for _, statement := range []string{`CREATE ROLE app LOGIN PASSWORD '` + pgPassword + `'`, `CREATE DATABASE store OWNER app`} {
		e2etest.Must(pglab.Ask(t.Context(), server.URL(), statement))(t)
	}
	a := &pgApplication{t: t, url: "postgresql://app:" + pgPassword + "@" + server.Addr() + "/store"}
	callback := serve(t, a.callback)
	a.start = start{flags: []string{"--app-db", a.url}, settings: fmt.Sprintf(`app-db = "ignored.db"
[effect.call]
url = %q
verbatim = true
[workflow.two]
step = [{ name = 'a', effect = 'call', payload = '.input.a' }, { name = 'b', after = ['a'], effect = 'call', payload = '.input.b' }]`, callback)}
	return a
}

func (a *pgApplication) callback(_ http.ResponseWriter, r *http.Request) {
	var call struct {
		N   int
		SQL string
	}
	err := json.NewDecoder(r.Body).Decode(&call)
	if err == nil && call.SQL != "" {
		_, err = pglab.Ask(r.Context(), a.url, call.SQL)
	}
	if err != nil {
		a.t.Error(err)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.calls += fmt.Sprint(call.N)
}

func insertOf(effect, key, payload string) string {
	return fmt.Sprintf(`INSERT INTO comanda.outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('%[2]s', '%[1]s', '%[3]s', '%[2]s')
	ON CONFLICT (idempotency_key) DO NOTHING RETURNING id`, effect, key, strings.ReplaceAll(payload, "'", "''"))
}

func callOf(n int, sql string) string { return fmt.Sprintf(`{"n":%d,"sql":%q}`, n, sql) }

func insertCall(n int, sql string) string {
	return insertOf("call", fmt.Sprint("call", n), callOf(n, sql))
}

func (a *pgApplication) ask(sql string) string {
	a.t.Helper()
	return e2etest.Must(pglab.Ask(context.Background(), a.url, sql))(a.t)
}

// begin leaves a transaction open after its statement.
func (a *pgApplication) begin(sql string) (commit func()) {
	ctx := context.Background()
	session := e2etest.Must(pgconn.Connect(ctx, a.url))(a.t)
	a.t.Cleanup(func() { check(a.t, session.Close(ctx)) })
	check(a.t, session.Exec(ctx, `BEGIN; `+sql).Close())
	return func() { check(a.t, session.Exec(ctx, `COMMIT`).Close()) }
}

func (a *pgApplication) called() string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.calls
}

func (a *pgApplication) wasCalled(want string) {
	a.t.Helper()
	if got := a.called(); got != want {
		a.t.Errorf("the application was called for %q, want %q", got, want)
	}
}

// command runs one that ends by itself.
func (a *pgApplication) command(args ...string) (code int, says string) {
	var log testrun.Log
	code = app.Main(a.t.Context(), args, app.Env{Stdout: io.Discard, Stderr: &log, Environ: []string{}})
	return code, log.String()
}

// end stops a dev before its test ends, and returns its exit code.
func (d *running) end() int {
	d.stop()
	code := <-d.code
	d.code <- 0 // for the cleanup
	if strings.Contains(d.log.String(), pgPassword) {
		d.t.Errorf("the log has the password: %s", d.log.String())
	}
	return code
}

const sqlSchemas = `SELECT count(*) FROM pg_namespace WHERE nspname = 'comanda'`

func TestRowsOnPostgresBecomeTickets(t *testing.T) {
	a := newPGApplication(t)
	d := a.start.must(t)

	commit := a.begin(insertCall(4, ""))
	a.ask(insertCall(1, insertCall(2, insertCall(3, ""))))
	d.post("/dev/drain")
	a.wasCalled("123")
	commit() // it has the lowest id
	d.post("/dev/drain")
	a.wasCalled("1234")
	if id := a.ask(insertCall(4, "")); id != "" {
		t.Errorf("a repeated key gets the id %s", id)
	}

	a.ask(`INSERT INTO comanda.outbox (aggregate_id, effect_type, payload, idempotency_key, not_before)
		VALUES ('a', 'call', '{"n":5}', 'later', extract(epoch FROM now() + '1 hour') * 1000)`)
	d.post("/dev/advance?by=30m")
	a.wasCalled("1234")
	d.post("/dev/advance?by=31m")
	a.wasCalled("12345")

	cancel := insertOf("comanda.cancel", "stop", `{"run":"run"}`)
	a.ask(insertOf("two", "run", `{"a":`+callOf(6, cancel)+`,"b":{"n":0}}`))
	d.post("/dev/drain")
	a.wasCalled("123456")
	d.wants(runOf("run"), "items.0.state", "cancelled")

	a.ask(insertOf("call", "bad1", "no JSON"))
	d.post("/dev/drain")
	d.wants(ticketOf("comanda_outbox"), "items.0.detail", `"bad1" was not sent`)

	a.ask(`SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE application_name = 'comanda'; ` + insertCall(7, ""))
	testrun.Await(t, "a call without a drain", func() bool { return a.called() == "1234567" })

	commit = a.begin(insertCall(8, ""))
	d.post("/dev/reset")
	a.ask(insertCall(4, ""))
	d.post("/dev/drain")
	commit()
	d.post("/dev/drain")
	a.wasCalled("123456748")

	if code := d.end(); code != 0 || a.ask(sqlSchemas) != "0" {
		t.Errorf("it exits with %d, or leaves its schema: %s", code, d.log.String())
	}
}

func TestDevOnPostgresOutlastsALockedTable(t *testing.T) {
	a := newPGApplication(t)
	a.ask(`CREATE SCHEMA comanda`)
	d := a.start.must(t)
	a.ask(insertCall(1, ""))
	d.post("/dev/drain")
	commit := a.begin(`SELECT 1 FROM comanda.outbox FOR UPDATE`)
	d.call(http.MethodPost, "/dev/reset", "", http.StatusConflict)
	commit()
	d.wants(ticketOf("call1"), "items.0.status", "done")

	a.ask(`ALTER TABLE comanda.outbox RENAME TO aside`)
	d.call(http.MethodPost, "/dev/drain", "", http.StatusConflict)
	a.ask(`ALTER TABLE comanda.aside RENAME TO outbox`)
	d.post("/dev/drain")

	if code := d.end(); code != 0 || a.ask(sqlSchemas) != "1" || a.ask(`SELECT to_regclass('comanda.outbox')`) != "" {
		t.Errorf("it exits with %d, or has not removed just its table: %s", code, d.log.String())
	}
}

func TestDevOnPostgresKeepsApartFromARealComanda(t *testing.T) {
	a := newPGApplication(t)
	wrong := start{settings: a.start.settings, flags: []string{"--app-db", strings.Replace(a.url, pgPassword, pgPassword+"x", 1)}}.try(t)
	if wrong.end() == 0 {
		t.Error("it starts with a wrong password")
	}
	a.ask(`CREATE SCHEMA comanda; CREATE TABLE comanda.outbox ()`)
	a.start.isRefused(t, "has not made")
	a.ask(`DROP SCHEMA comanda CASCADE`)

	leaveTable := func(d *running) {
		commit := a.begin(insertCall(1, ""))
		if d.end() == 0 || !strings.Contains(d.log.String(), "may be left") {
			t.Fatalf("it does not report its leftover: %s", d.log.String())
		}
		commit()
	}
	first := a.start.must(t)
	a.start.isRefused(t, "another `comanda dev` uses")
	leaveTable(first)
	second := a.start.must(t)
	second.post("/dev/drain")
	a.wasCalled("")
	leaveTable(second)

	const drop = "DROP TABLE comanda.outbox; DROP SCHEMA comanda"
	for _, url := range []string{a.url, a.url + "?search_path=public"} {
		if code, says := a.command("migrate", "--db", url); code == 0 || !strings.Contains(says, "`"+drop+"`") {
			t.Errorf("migrate exits with %d: %s", code, says)
		}
	}
	a.ask(drop)
	if code, says := a.command("migrate", "--db", a.url+"?search_path=public"); code != 0 {
		t.Fatal(says)
	}
	a.start.isRefused(t, "has a real comanda")
}
