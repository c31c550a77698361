package shoptest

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

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
)

// Patient is a shop whose file is mistreated. It begins stopped, with the orders 1 to 3 refunded.
type Patient struct {
	*prove.Proof
	T *testing.T
}

// NewPatient marks the test as parallel, and returns a stopped shop with three finished orders.
func NewPatient(t *testing.T) Patient {
	t.Parallel()
	p := Patient{OnFile(t, e2etest.BuiltProgram(t)), t}
	s := p.Up()
	p.OK(p.Client.Credit(t.Context(), s.URL, "CUS-7", "0")) // so that a real refund waits for nobody
	p.Client.Close()
	for n := 1; n <= 3; n++ {
		p.Answers(s, n, "accepted")
	}
	p.OK(p.Until(t.Context(), prove.SQLNotDone, "0"))
	p.OK(p.CloseFile())
	p.OK(s.EndGently(t.Context()))
	return p
}

// OK fails the test on an error.
func (p Patient) OK(err error) {
	p.T.Helper()
	if err != nil {
		p.T.Fatal(err)
	}
}

// Up starts a server.
func (p Patient) Up() *harness.Child { p.T.Helper(); return must(p.Serve(""))(p.T) }

// BodyOf returns the body of a response, and fails the test on an error.
func (p Patient) BodyOf(r *http.Response, err error) string {
	p.OK(err)
	defer r.Body.Close()
	return string(must(io.ReadAll(r.Body))(p.T))
}

// Answers sends order number n, whose response must contain want.
func (p Patient) Answers(s *harness.Child, n int, want string) {
	p.T.Helper()
	body := harness.OrderBody(fmt.Sprint("EVT-", n), fmt.Sprint("ORD-", n), "CUS-7", "12.00", harness.Line{SKU: "A", Quantity: 1})
	if got := p.BodyOf(http.Post(s.URL+"/webhooks/orders", "application/json", strings.NewReader(body))); !strings.Contains(got, want) {
		p.T.Fatalf("order %d: %s, want %q", n, got, want)
	}
}

// Doctor runs `comanda doctor`. Its error includes the output.
func (p Patient) Doctor(args ...string) error {
	cmd := exec.Command(p.Exe, append([]string{"doctor", "--db", p.File}, args...)...)
	cmd.Env = harness.Scrubbed()
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

// ByHand runs SQL on the file as another client.
func (p Patient) ByHand(text string) {
	p.T.Helper()
	db := must(sql.Open("sqlite", p.File))(p.T)
	defer db.Close()
	must(db.Exec(text))(p.T)
}

// Spoil changes the root page of a table or an index.
func (p Patient) Spoil(name string, change func(page []byte)) {
	db, root := must(sql.Open("sqlite", p.File))(p.T), 0
	p.OK(db.QueryRow(`SELECT rootpage FROM sqlite_schema WHERE name = $1`, name).Scan(&root))
	p.OK(db.Close())
	body := must(os.ReadFile(p.File))(p.T)
	change(body[(root-1)*4096 : root*4096])
	p.OK(os.WriteFile(p.File, body, 0o600))
}

// Rebuild pipes the file through the sqlite3 shell, as the manual does.
func (p Patient) Rebuild(command string) {
	shell := "sqlite3"
	if installed, err := exec.LookPath(os.ExpandEnv("$HOME/.cache/comanda-sqlite/bin/sqlite3")); err == nil && command == ".recover" {
		shell = installed // by .ci/tools
	}
	text, err := exec.Command(shell, p.File, command).Output()
	if err != nil {
		p.T.Skipf("no sqlite3 shell with %s: %v", command, err)
	}
	p.OK(os.Remove(p.File))
	load := exec.Command("sqlite3", "-cmd", ".dbconfig defensive off", "-cmd", "PRAGMA ignore_check_constraints=ON", p.File)
	load.Stdin = bytes.NewReader(bytes.Replace(text, []byte("\nROLLBACK;"), []byte("\nCOMMIT;"), 1))
	must(load.Output())(p.T)
}
