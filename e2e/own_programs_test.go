package e2e

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/store/lab/testrun"
)

func needTool(t *testing.T, check string) {
	t.Helper()
	if err := exec.Command("sh", "-c", check).Run(); err != nil {
		t.Skipf("%s fails (%v): .ci/tools installs it", check, err)
	}
}

// signUpProgram keeps its table in comanda's file, and follows the manual's rules for that.
const signUpProgram = `import json, sqlite3

db = sqlite3.connect("file:comanda.db?mode=rw", uri=True, timeout=5, isolation_level=None)
db.execute("PRAGMA wal_autocheckpoint=0")
db.execute("PRAGMA synchronous=FULL")
db.execute("CREATE TABLE IF NOT EXISTS my_users (id TEXT PRIMARY KEY)")

def sign_up(user):
    with db:
        db.execute("BEGIN IMMEDIATE")
        db.execute("INSERT INTO my_users VALUES (?) ON CONFLICT DO NOTHING", (user,))
        db.execute("""INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key)
            VALUES (?, 'user.created', ?, ?) ON CONFLICT (idempotency_key) DO NOTHING""",
            (user, json.dumps({"user": user}), "welcome:" + user))

sign_up("user-1")
`

// welcomeEffect is the effect of signUpProgram.
const welcomeEffect = "[effect.user.created]\nurl = 'https://mail.example/send'\nverbatim = true\nkey-ttl = '24h'\n"

const plainGateway = "[refund]\nurl = 'GATEWAY/refund'\nrate = '0'\n"

// python runs signUpProgram and keeps its connection open. tell gives it a line of code, and hear waits for that
// line's value.
func (s *mailShop) python() (tell func(code string), hear func() string, kill func()) {
	needTool(s.t, "python3 -c 'import sqlite3'")
	cmd := exec.Command("python3", "-u", "-c", signUpProgram+"import sys\nfor code in sys.stdin: print(eval(code))")
	cmd.Dir, cmd.Stderr = s.term.dir, os.Stderr
	in, out := must(cmd.StdinPipe())(s.t), bufio.NewScanner(must(cmd.StdoutPipe())(s.t))
	if err := cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	kill = func() { _, _ = cmd.Process.Kill(), cmd.Wait() }
	s.t.Cleanup(kill)
	return func(code string) { must(io.WriteString(in, code+"\n"))(s.t) }, func() string {
		if !out.Scan() {
			s.t.Fatal("python has ended")
		}
		return out.Text()
	}, kill
}

// The system's SQLite keeps one connection and writes while the server takes orders and its -wal is emptied.
func TestOldClientBesideAServer(t *testing.T) {
	testrun.Long(t, "two writers under load")
	t.Parallel()
	const rounds, each = 30, 10
	s := newMailShop(t, "rate = '0'\n"+welcomeEffect+plainGateway)
	tell, hear, _ := s.python()
	tell(`sqlite3.sqlite_version, sqlite3.sqlite_version_info < (3, 51, 3)`)
	t.Log("the client's version, and whether it has the fault:", hear())
	tell(`db.execute("PRAGMA wal_autocheckpoint").fetchone()[0]`)
	if hear() != "0" {
		t.Error("the example makes checkpoints of its own")
	}
	ours := must(harness.OpenOutside(s.File))(t)
	defer ours.Close()
	for round := range rounds {
		tell(fmt.Sprintf(`[sign_up(f"OLD-%d-{i}") for i in range(%d)]`, round, each))
		for i := range each {
			if a := s.order(fmt.Sprintf("NEW-%d-%d", round, i)); a.Code != http.StatusOK {
				t.Fatal(a)
			}
			if i == 0 {
				must(ours.Query(t.Context(), `PRAGMA wal_checkpoint(RESTART)`))(t)
			}
		}
		hear()
	}
	mails := slices.Sorted(slices.Values(s.mailed()))
	if all, different, want := len(mails), len(slices.Compact(mails)), 2*rounds*each+1; all != want || different != want {
		t.Errorf("%d mails, %d different ones, want %d", all, different, want)
	}
	e2etest.Await(t, s.File, `PRAGMA integrity_check`, "ok")
	s.types("comanda doctor")
}

// Orders get 503 while another program keeps its transaction open. When it dies there, its ticket never goes out.
func TestLongTransactionOfAnotherProgram(t *testing.T) {
	testrun.Long(t, "the whole busy timeout")
	t.Parallel()
	s := newMailShop(t, welcomeEffect+plainGateway)
	tell, hear, kill := s.python()
	tell("1")
	hear()
	s.mailed()
	tell(`db.executescript("BEGIN IMMEDIATE; INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('X', 'receipt', '{}', 'receipt:X')")`)
	hear()
	if a := s.order("ORD-2"); a.Code != http.StatusServiceUnavailable {
		t.Errorf("an order beside an open transaction: %s", a)
	}
	kill()
	s.order("ORD-2")
	want := []string{`{"user": "user-1"}`, `{"customer":"CUS-7","text":"We have refunded 2154.00 MXN of order ORD-2."}`}
	if got := s.mailed(); !slices.Equal(got, want) {
		t.Errorf("the mails are %q, want %q", got, want)
	}
}
