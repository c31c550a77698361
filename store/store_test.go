package store

import (
	"bufio"
	"database/sql"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/schema"
	"comanda/store/internal/filetest"
	"comanda/store/pgtest"
)

// Tests that need another process start this test binary again: childEnv has the part that it plays and its arguments,
// one a line. An argument may hold a password.
const childEnv = "COMANDA_STORE_TEST_CHILD"

// children are the parts. They read what the test says from in.
var children = map[string]func(args []string, in *bufio.Scanner, out io.Writer) error{
	"open": childOpen, "hold": childHold, "drain": childDrain, "arrive": childArrive, "modes": childModes, "put": childPut, "count": childCount, "fuse": childFUSE,
}

func TestMain(m *testing.M) {
	lines := strings.Split(os.Getenv(childEnv), "\n")
	if lines[0] == "" {
		os.Exit(m.Run())
	}
	if err := children[lines[0]](lines[1:], bufio.NewScanner(os.Stdin), os.Stdout); err != nil {
		fmt.Printf("error %v\n", err)
		os.Exit(1)
	}
	os.Exit(0)
}

// child is another process that plays a part.
type child struct {
	t   *testing.T
	cmd *exec.Cmd
	in  io.WriteCloser
	out *bufio.Scanner
}

func spawn(t *testing.T, part string, args ...string) *child {
	t.Helper()
	c := &child{t: t, cmd: exec.Command(os.Args[0])}
	c.cmd.Env = append(os.Environ(), childEnv+"="+strings.Join(append([]string{part}, args...), "\n"))
	c.cmd.Stderr = os.Stderr
	var err error
	if c.in, err = c.cmd.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	out, err := c.cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	c.out = bufio.NewScanner(out)
	if err := c.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = c.cmd.Process.Kill() // takes a stopped process too
		_ = c.cmd.Wait()
	})
	return c
}

func (c *child) say(line string) {
	c.t.Helper()
	if _, err := io.WriteString(c.in, line+"\n"); err != nil {
		c.t.Fatalf("talk to the child: %v", err)
	}
}

// hear returns the words of the next line; a child that says "error …" or nothing fails the test.
func (c *child) hear() []string {
	c.t.Helper()
	if !c.out.Scan() {
		c.t.Fatalf("the child said nothing more: %v", c.out.Err())
	}
	words := strings.Fields(c.out.Text())
	if len(words) == 0 || words[0] == "error" {
		c.t.Fatalf("the child said %q", c.out.Text())
	}
	return words
}

func (c *child) signal(s os.Signal) {
	c.t.Helper()
	if err := c.cmd.Process.Signal(s); err != nil {
		c.t.Fatal(err)
	}
}

// kill sends SIGKILL and returns when the process is gone, and its locks with it.
func (c *child) kill() {
	_ = c.cmd.Process.Kill()
	_ = c.cmd.Wait()
}

// open opens a file for the length of the test, with few readers so that it is quick.
func open(t testing.TB, path string, opt Options) *DB {
	t.Helper()
	if opt.Readers == 0 {
		opt.Readers = 2
	}
	if pgtest.On() {
		if path = pgtest.Address(t, path); !IsURL(path) {
			t.Fatal("this test opens a file: use migratedPath, or begin it with pgtest.FileOnly")
		}
		if time.Now().Year() == 2000 { // a synctest bubble, where an hour's sleep would cost thousands of beats
			opt.Heartbeat = 1000 * time.Hour
		}
	}
	db, err := Open(t.Context(), path, opt)
	if err != nil {
		t.Fatalf("Open(%s): %v", path, err)
	}
	t.Cleanup(func() { _ = db.Close() })
	return db
}

func openNew(t testing.TB) *DB {
	t.Helper()
	return open(t, migratedPath(t), Options{})
}

// update runs fn in a write transaction that must succeed.
func update(t testing.TB, db *DB, fn func(*Tx) error) {
	t.Helper()
	if err := db.Update(t.Context(), fn); err != nil {
		t.Fatalf("Update: %v", err)
	}
}

// put puts n tickets of one effect type on the rail and returns their ids.
func put(t testing.TB, db *DB, effect string, n int) []int64 {
	t.Helper()
	first := number(t, db, `SELECT coalesce(max(id), 0) FROM outbox`)
	update(t, db, func(tx *Tx) error {
		for i := range n {
			order := fmt.Sprintf("ORD-%s-%d", effect, first+int64(i)+1)
			if _, err := tx.InsertTickets(NewTicket{OrderID: order, EffectType: effect, Payload: `{}`, Key: Key(effect, order)}); err != nil {
				return err
			}
		}
		return nil
	})
	ids := make([]int64, n)
	for i := range ids {
		ids[i] = first + int64(i) + 1
	}
	return ids
}

// claim claims for a holder that has no lock file; r's zero fields are filled in.
func claim(t testing.TB, db *DB, r ClaimRequest) Claim {
	t.Helper()
	if r.Limit == 0 {
		r.Limit = 100
	}
	if r.Lease == 0 {
		r.Lease = time.Minute
	}
	if r.Holder == "" {
		r.Holder = "tester"
	}
	c, err := db.Claim(t.Context(), r)
	if err != nil {
		t.Fatalf("Claim: %v", err)
	}
	return c
}

// settle carries out a local effect and settles its ticket.
func settle(tx *Tx, token string, t Ticket) (Settled, error) {
	settled, err := tx.SettleLocal(token, []Ticket{t}, LedgerRefund)
	return settled[t.ID], err
}

func idsOf(tickets []Ticket) []int64 {
	ids := []int64{}
	for _, t := range tickets {
		ids = append(ids, t.ID)
	}
	return ids
}

func wantIDs(t testing.TB, what string, got []Ticket, want ...int64) {
	t.Helper()
	if ids := idsOf(got); !slices.Equal(ids, want) {
		t.Errorf("%s: got tickets %v, want %v", what, ids, want)
	}
}

func ticket(t testing.TB, db *DB, id int64) (one Ticket) {
	t.Helper()
	err := db.View(t.Context(), func(tx *Tx) (err error) {
		one, err = tx.Ticket(id)
		return err
	})
	if err != nil {
		t.Fatalf("ticket %d: %v", id, err)
	}
	return one
}

// number reads one integer.
func number(t testing.TB, db *DB, text string, args ...any) int64 {
	t.Helper()
	a, err := db.Query(t.Context(), text, args...)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	n, ok := a.Rows[0][0].(int64)
	if !ok {
		t.Fatalf("%s: got %v", text, a.Rows)
	}
	return n
}

func wantNumber(t testing.TB, db *DB, want int64, text string, args ...any) {
	t.Helper()
	if got := number(t, db, text, args...); got != want {
		t.Errorf("%s: got %d, want %d", text, got, want)
	}
}

// dump is every row of the tables that say what happened, as text: equal dumps, nothing changed.
func dump(t testing.TB, db *DB) string {
	t.Helper()
	var b strings.Builder
	for _, table := range []string{"outbox", "ledger", "external_effects_log", "events", "orders", "attempts", "credit_limits", "operator_log"} {
		a, err := db.Query(t.Context(), "SELECT * FROM "+table+" ORDER BY 1, 2")
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintln(&b, table, a.Rows)
	}
	return b.String()
}

var (
	waitFor  = filetest.WaitFor
	mustExec = filetest.Exec
)

// newPath names a new database. On a server it has its tables already, which take long to make there.
func newPath(t testing.TB) string {
	t.Helper()
	return pgtest.Either(emptyPath, migratedPath)(t)
}

// blob is the literal of some bytes.
func blob(bytes string) string {
	return fmt.Sprintf(pgtest.Either(`X'%x'`, `decode('%x', 'hex')`), bytes)
}

// steps are those of the engine under test.
func steps(t testing.TB) []schema.Step {
	t.Helper()
	all, err := pgtest.Either(schema.Steps, schema.PostgresSteps)()
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// emptyPath names a database without tables.
func emptyPath(t testing.TB) string {
	t.Helper()
	return pgtest.Either(filetest.NewPath, pgtest.URL)(t)
}

// raw opens the database as another program would.
func raw(t testing.TB, path string) *sql.DB {
	t.Helper()
	return filetest.EitherClient(t, path, Client)
}

// mustMigrate opens and closes a file as a program with these schema steps would.
func mustMigrate(t *testing.T, path string, some []schema.Step) {
	t.Helper()
	if err := open(t, path, Options{Steps: func() ([]schema.Step, error) { return some, nil }}).Close(); err != nil {
		t.Fatal(err)
	}
}
