//go:build integration

package postgres

import (
	"io"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/store/db"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
)

// operated is a shop on a PostgreSQL of its own, with one refunded order. Every text that it shows is searched for the password.
type operated struct {
	t        *testing.T
	p        *prove.Proof
	database *pglab.Server
	server   *harness.Child
	dir      string // of the commands
}

func newOperated(t *testing.T) operated {
	pgtest.Long(t)
	t.Parallel()
	o := operated{t: t, database: pgtest.Server(t), dir: t.TempDir()}
	o.p = shoptest.OnURL(t, e2etest.BuiltProgram(t), o.database.URL())
	o.server = must(o.p.Serve(""))(t)
	o.order("1", "accepted")
	o.awaitPage("/metrics", `comanda_outbox_tickets{state="done",target="refund"} 1`)
	return o
}

func (o operated) check(what, text string, parts ...string) {
	o.t.Helper()
	if password, _ := must(url.Parse(o.database.URL()))(o.t).User.Password(); strings.Contains(text, password) {
		o.t.Errorf("%s shows the password", what)
	}
	for _, part := range parts {
		if !strings.Contains(text, part) {
			o.t.Errorf("%s lacks %q: %.3000s", what, part, text)
		}
	}
}

func (o operated) order(n string, says ...string) {
	o.t.Helper()
	body := harness.OrderBody("EVT-"+n, "ORD-"+n, "CUS-7", "21.00", harness.Line{SKU: "CF-ARA-500", Quantity: 1})
	o.check("order "+n, must(o.p.Client.Order(o.t.Context(), o.server.URL, body))(o.t).Text, says...)
}

func (o operated) awaitPage(path, says string) (text string) {
	o.t.Helper()
	e2etest.Patiently(func() string { return text }).Await(o.t, says+" at "+path, func() bool {
		answer := must(o.p.Client.HTTP.Get(o.server.URL + path))(o.t)
		defer answer.Body.Close()
		text = string(must(io.ReadAll(answer.Body))(o.t))
		return strings.Contains(text, says)
	})
	o.check(path, text, says)
	return text
}

func (o operated) run(code int, says string, args ...string) {
	o.t.Helper()
	cmd := exec.Command(o.p.Exe, args...)
	cmd.Dir, cmd.Env, cmd.Stdin = o.dir, append(harness.Scrubbed(), "COMANDA_DB="+o.database.URL()), strings.NewReader("a long enough password\n")
	out, _ := cmd.CombinedOutput()
	o.check(strings.Join(args, " "), string(out), says)
	if cmd.ProcessState.ExitCode() != code {
		o.t.Errorf("%q: %s, want %d: %s", args, cmd.ProcessState, code, out)
	}
}

func TestOperatorsCommandsOnPostgres(t *testing.T) {
	o := newOperated(t)
	name := db.Redact(o.database.URL())
	for path, says := range map[string]string{"/relay": "pg_dump", "/settings": "comanda.toml", "/orders/ORD-1/receipt": "$COMANDA_DB"} {
		o.awaitPage(path, says)
	}
	o.check("the button", must(o.p.Client.Do(t.Context(), "POST", o.server.URL+"/backup", ""))(t).String(), "409", "pg_dump")
	if text := o.awaitPage("/metrics", "comanda_postgres_processes 1"); strings.Contains(text, "comanda_disk_") || strings.Contains(text, "comanda_wal_") {
		t.Error("the metrics have gauges of a disk")
	}
	o.awaitPage("/readyz", `{"ready":true}`)
	o.server.Mu.Lock()
	o.check("the log", strings.Join(o.server.Tail, "\n"), name)
	o.server.Mu.Unlock()

	for _, typed := range []string{"order show x", "receipt x", "events show x", "tickets show 99", "replay x", "forget x"} {
		o.run(1, " in "+name, strings.Fields(typed)...)
	}
	sheets := t.TempDir()
	e2etest.WriteText(t, filepath.Join(sheets, "limits.csv"), "customer,limit,currency\nCUS-8,10.00,MXN\n")
	for _, step := range [][2]string{
		{"doctor", " 0 wrong"}, {"doctor --accept-loss", "takes work again"}, {"config check", name}, {"upgrade", "up to date"}, {"upgrade --check", name},
		{"order show ORD-1", "refund"}, {"order held"}, {"receipt ORD-1", "exactly once"}, {"events show EVT-1", "ORD-1"}, {"report day"},
		{"credit set CUS-7 50.00 MXN"}, {"credit get CUS-7", "50.00"}, {"credit import " + sheets + "/limits.csv --yes"}, {"credit list", "CUS-8"},
		{"credit name CUS-7 Lupe"}, {"credit customers", "Lupe"}, {"credit mode"}, {"credit history CUS-7"},
		{"replay EVT-1", "would be reserved"}, {"replay --all", "1 of 1"}, {"tickets list", "ORD-1"}, {"tickets show 1", "done"},
		{"targets pause refund"}, {"targets list", "paused"}, {"targets resume refund"}, {"source list"}, {"graph"},
		{"token add till --role view", "in " + name}, {"token list", "till"}, {"token revoke till"}, {"passwd", "in " + name},
		{"prune --yes", "pruned"}, {"forget CUS-7 --yes", "WAL"}, {"restore --caught-up", "nothing to"}, {"restore --adopt", "an epoch begins"},
		{"doctor", `restore --caught-up --db "$COMANDA_DB"`},
	} {
		o.run(0, step[1], strings.Fields(step[0])...)
	}

	for _, text := range []string{`DELETE FROM outbox`, `WITH gone AS (DELETE FROM outbox RETURNING id) SELECT * FROM gone`, `SELECT next_seq()`,
		`SELECT setval('outbox_id_seq', 1)`, `SELECT * INTO other FROM outbox`, `SET TRANSACTION READ WRITE`, `ANALYZE outbox`} {
		o.run(1, "only queries that read", "sql", text)
	}
	o.run(1, "more than one statement", "sql", `COMMIT; DELETE FROM outbox`)
	o.run(1, "only queries that read", "sql", `DO $$ BEGIN RAISE 'it ran'; END $$`)
	o.run(0, "refund:ORD-1", "sql", `SELECT * FROM outbox_v`)
	if left := must(os.ReadDir(o.dir))(t); len(left) > 0 {
		t.Errorf("files were made: %v", left)
	}
}

func TestOperatorIsToldOfAnAbsentPostgres(t *testing.T) {
	o := newOperated(t)
	noticed := o.server.Watch(`"cause":"database away"`)
	o.database.Stop()
	o.order("2", `"reason":"database"`)
	o.awaitPage("/orders", "The database is out of reach")
	o.awaitPage("/metrics", "comanda_file_readable 0")
	must(o.server.Await(t.Context(), noticed, "the watchdog's line"))(t)
	if text := o.awaitPage("/readyz", "out of reach"); strings.Contains(text, o.database.Addr()) || strings.Contains(text, "file") {
		t.Errorf("/readyz names the host or a file: %s", text)
	}
	if err := o.database.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	o.awaitPage("/readyz", `"ready":true`)
	o.order("2", "accepted")
}

func TestOperatorIsToldOfAHeldOrFullPostgres(t *testing.T) {
	o := newOperated(t)
	client := must(db.Client(o.database.URL()))(t)
	defer client.Close()
	holder := must(client.Begin())(t)
	must(holder.Exec(`SELECT next_seq()`))(t)
	o.order("2", `"reason":"busy"`, "another client holds the database")
	o.awaitPage("/readyz", "`comanda doctor` names")
	must(holder.Exec(`CREATE FUNCTION no_room() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE disk_full; END $$;
		CREATE TRIGGER no_room BEFORE INSERT ON commits EXECUTE FUNCTION no_room()`))(t)
	if err := holder.Commit(); err != nil {
		t.Fatal(err)
	}
	o.order("2", `"reason":"disk-full"`, "database server")
	o.awaitPage("/readyz", "the disk of the database server is full")
	must(client.Exec(`DROP TRIGGER no_room ON commits`))(t)
	o.awaitPage("/readyz", `"ready":true`)
}
