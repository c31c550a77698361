package e2e

import (
	"bytes"
	"database/sql"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"comanda/store/testrun"
)

// patient is a shop whose file is mistreated. It begins stopped, with the orders 1 to 3 refunded.
type patient struct {
	*proof
	t *testing.T
}

func newPatient(t *testing.T) patient {
	t.Parallel()
	p := patient{onFile(t, builtProgram(t)), t}
	s := p.up()
	for n := 1; n <= 3; n++ {
		p.answers(s, n, "accepted")
	}
	p.ok(p.until(t.Context(), sqlNotDone, "0"))
	p.ok(p.closeFile())
	p.ok(s.endGently(t.Context()))
	return p
}

func (p patient) ok(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

func (p patient) up() *child { p.t.Helper(); return must(p.serve(""))(p.t) }

func (p patient) bodyOf(r *http.Response, err error) string {
	p.ok(err)
	defer r.Body.Close()
	return string(must(io.ReadAll(r.Body))(p.t))
}

func (p patient) answers(s *child, n int, want string) {
	p.t.Helper()
	body := orderBody(fmt.Sprint("EVT-", n), fmt.Sprint("ORD-", n), "CUS-7", "12.00", line{"A", 1})
	if got := p.bodyOf(http.Post(s.url+"/webhooks/orders", "application/json", strings.NewReader(body))); !strings.Contains(got, want) {
		p.t.Fatalf("order %d: %s, want %q", n, got, want)
	}
}

func (p patient) doctor(args ...string) error {
	cmd := exec.Command(p.exe, append([]string{"doctor", "--db", p.file}, args...)...)
	cmd.Env = scrubbed()
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

func (p patient) byHand(text string) {
	p.t.Helper()
	db := must(sql.Open("sqlite", p.file))(p.t)
	defer db.Close()
	must(db.Exec(text))(p.t)
}

// spoil changes the root page of a table or an index.
func (p patient) spoil(name string, change func(page []byte)) {
	db, root := must(sql.Open("sqlite", p.file))(p.t), 0
	p.ok(db.QueryRow(`SELECT rootpage FROM sqlite_schema WHERE name = $1`, name).Scan(&root))
	p.ok(db.Close())
	body := must(os.ReadFile(p.file))(p.t)
	change(body[(root-1)*4096 : root*4096])
	p.ok(os.WriteFile(p.file, body, 0o600))
}

func wipePage(page []byte)  { clear(page) }
func dropEntry(page []byte) { page[4]-- }

const (
	sqlAsIfKilled    = `INSERT INTO processes (holder, pid, started_at) VALUES ('gone', 1, 1)`
	sqlImpossibleRow = `PRAGMA ignore_check_constraints = ON; UPDATE outbox SET processed_at = NULL WHERE id = 1`
)

// After a kill, broken pages and missing rows refuse the very first order. A wrong index and an impossible row refuse none.
func TestDamageIsToldFromLesserFaults(t *testing.T) {
	testrun.Long(t, "servers on many files")
	for name, c := range map[string]struct {
		harm func(patient)
		want string
	}{
		"a broken page":       {func(p patient) { p.spoil("ledger", wipePage) }, "is damaged"},
		"a page lost a row":   {func(p patient) { p.spoil("ledger", dropEntry) }, "is damaged"},
		"a ticket is missing": {func(p patient) { p.byHand(`DELETE FROM outbox WHERE id = 2`) }, "is damaged"},
		"a wrong index":       {func(p patient) { p.spoil("outbox_order_id", dropEntry) }, `"decision"`},
		"an impossible row":   {func(p patient) { p.byHand(sqlImpossibleRow) }, `"decision"`},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPatient(t)
			p.byHand(sqlAsIfKilled)
			c.harm(p)
			s := p.up()
			p.answers(s, 4, c.want)
			p.answers(s, 1, c.want)
		})
	}
}

// Damage that a read or the doctor meets stops the orders of every process, until the file is whole again.
func TestDamageMetWhileServing(t *testing.T) {
	testrun.Long(t, "servers on many files")
	for name, meet := range map[string]func(patient, *child){
		"by a read":     func(p patient, s *child) { p.bodyOf(http.Get(s.url + "/api/orders/ORD-1")) },
		"by the doctor": func(p patient, _ *child) { _ = p.doctor() },
	} {
		t.Run(name, func(t *testing.T) {
			p := newPatient(t)
			whole := must(os.ReadFile(p.file))(t)
			p.spoil("ledger", wipePage)
			first, second := p.up(), p.up()
			meet(p, first)
			for end := time.Now().Add(time.Minute); !strings.Contains(p.bodyOf(http.Get(second.url+"/readyz")), ".recover") && time.Now().Before(end); {
				time.Sleep(10 * time.Millisecond)
			}
			p.answers(second, 4, "is damaged")
			if p.doctor("--accept-loss") == nil {
				t.Error("a broken page was accepted")
			}
			p.ok(first.endGently(t.Context()))
			p.ok(second.endGently(t.Context()))
			p.ok(os.WriteFile(p.file, whole, 0o600))
			p.answers(p.up(), 4, "accepted")
		})
	}
}

// An old copy that was moved under a server is whole in itself. It takes no order until the loss is accepted.
func TestOldCopyWaitsForTheOperator(t *testing.T) {
	testrun.Slow(t, "starts several servers")
	p := newPatient(t)
	p.ok(os.WriteFile(p.file+".old", must(os.ReadFile(p.file))(t), 0o600))
	s := p.up()
	p.answers(s, 4, "accepted")
	p.ok(os.Rename(p.file+".old", p.file))
	_ = s.endGently(t.Context()) // exit code 1
	p.ok(os.Remove(p.file + "-wal"))
	p.ok(p.up().endGently(t.Context())) // a restart forgets nothing
	s = p.up()
	p.answers(s, 4, "is damaged")
	p.ok(p.doctor("--accept-loss"))
	p.answers(s, 5, "accepted")
	p.ok(s.endGently(t.Context()))
	p.byHand(sqlAsIfKilled)
	p.answers(p.up(), 6, "accepted")
}

// rebuild pipes the file through the sqlite3 shell, as the manual does.
func (p patient) rebuild(command string) {
	shell := "sqlite3"
	if installed, err := exec.LookPath(os.ExpandEnv("$HOME/.cache/comanda-sqlite/bin/sqlite3")); err == nil && command == ".recover" {
		shell = installed // by .ci/tools
	}
	text, err := exec.Command(shell, p.file, command).Output()
	if err != nil {
		p.t.Skipf("no sqlite3 shell with %s: %v", command, err)
	}
	p.ok(os.Remove(p.file))
	load := exec.Command("sqlite3", "-cmd", ".dbconfig defensive off", "-cmd", "PRAGMA ignore_check_constraints=ON", p.file)
	load.Stdin = bytes.NewReader(bytes.Replace(text, []byte("\nROLLBACK;"), []byte("\nCOMMIT;"), 1))
	must(load.Output())(p.t)
}

func TestDumpIsTakenBack(t *testing.T) {
	testrun.Long(t, "servers on many files")
	const asIfDumped = `; PRAGMA application_id = 0; PRAGMA user_version = 0; PRAGMA journal_mode = DELETE; PRAGMA auto_vacuum = NONE; VACUUM`
	for name, c := range map[string]struct {
		save        func(patient)
		sound, loss bool
	}{
		".dump":                    {save: func(p patient) { p.rebuild(".dump") }, sound: true},
		".dump past a broken page": {save: func(p patient) { p.spoil("ticket_counts", wipePage); p.rebuild(".dump") }, sound: true},
		".recover":                 {save: func(p patient) { p.spoil("ticket_counts", wipePage); p.rebuild(".recover") }, sound: true},
		"an impossible row":        {save: func(p patient) { p.byHand(sqlImpossibleRow); p.rebuild(".dump") }},
		"parts are missing": {save: func(p patient) {
			p.byHand(`DROP INDEX outbox_pending; DROP TRIGGER outbox_new; DELETE FROM sequence; DELETE FROM relay_state` + asIfDumped)
		}, sound: true},
		"a ticket is missing": {save: func(p patient) { p.byHand(`DELETE FROM outbox WHERE id = 2; PRAGMA journal_mode = DELETE`) }, loss: true},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPatient(t)
			p.byHand(`UPDATE shop SET name = 'centro'`)
			c.save(p)
			s := p.up()
			p.ok(p.until(t.Context(), `SELECT name FROM shop`, "centro"))
			if c.loss {
				p.answers(s, 4, "is damaged")
				p.ok(p.doctor("--accept-loss"))
			}
			if err := p.doctor(); c.sound {
				p.ok(err)
			}
			p.ok(p.until(t.Context(), `SELECT name FROM shop`, "centro"))
			p.answers(s, 1, "duplicate")
			p.answers(s, 4, "accepted")
			p.ok(p.until(t.Context(), `SELECT count(*) FROM external_effects_log`, "4"))
		})
	}
}
