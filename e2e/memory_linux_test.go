package e2e

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"sync"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

// byteCount is a writer that keeps nothing.
type byteCount int

func (n *byteCount) Write(p []byte) (int, error) { *n += byteCount(len(p)); return len(p), nil }

// ownMemory runs a command and samples its memory without the program's file, in MiB. It needs no cgroup, and unlike
// rusage does not inherit the test's own peak.
func ownMemory(t *testing.T, exe string, args ...string) (most int, printed byteCount) {
	t.Helper()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), exe, args...)
	cmd.Stdout, cmd.Stderr = &printed, &stderr
	// The usual setting triples what is allocated during a collection, so the peak would depend on the machine's load.
	cmd.Env = append(os.Environ(), "GOGC=50")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	done := make(chan error, 1)
	go func() { done <- cmd.Wait() }()
	for anon := regexp.MustCompile(`RssAnon:\s+(\d+)`); len(done) == 0; time.Sleep(5 * time.Millisecond) {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", cmd.Process.Pid)) // it may just have ended
		if m := anon.FindSubmatch(status); m != nil {
			most = max(most, must(strconv.Atoi(string(m[1])))(t)>>10)
		}
	}
	if err := <-done; err != nil {
		t.Errorf("%q: %v: %s", args, err, &stderr)
	}
	return most, printed
}

// Commands that list, sort or examine 48 MiB of tickets stay under a cap of 38.
func TestCommandsUnderACap(t *testing.T) {
	testrun.Long(t, "reads a large file five times")
	t.Parallel()
	const capMiB, listed = 38, 48 << 20
	p := shoptest.OnFile(t, e2etest.BuiltProgram(t))
	if err := p.MakeFile(t.Context()); err != nil {
		t.Fatal(err)
	}
	o := must(harness.OpenOutside(p.File))(t)
	must(o.Exec(t.Context(), `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, status, processed_at, detail)
		WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 32768)
		SELECT i, 'issue_refund', '{}', i, 'discarded', 1, hex(zeroblob(768)) FROM n`))(t)
	if err := o.Close(); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{
		{"tickets", "list", "--limit", "300000"}, {"tickets", "list", "--limit", "300000", "--json"},
		{"sql", "--json", "SELECT id, detail FROM outbox"}, {"sql", "SELECT id, detail FROM outbox ORDER BY -id"}, {"doctor"},
	} {
		most, printed := ownMemory(t, p.Exe, append(args, "--db", p.File)...)
		t.Logf("%q: %d MiB", args, most)
		if most > capMiB || (printed < listed && args[0] != "doctor") {
			t.Errorf("%q held %d MiB and printed %d bytes", args, most, printed)
		}
	}
}

// 256 senders of orders with 1,000 lines fit a box of 128 MB. Seven in eight send a copy, which costs the memory and
// spares the time.
func TestLargeOrdersUnderACap(t *testing.T) {
	testrun.Long(t, "decides 32,000 lines")
	t.Parallel()
	p := shoptest.OnFile(t, e2etest.BuiltProgram(t))
	if _, stderr, code := e2etest.Run(t, nil, p.Exe, "credit", "set", "CUS-7", "5000.00", "MXN", "--db", p.File); code != 0 {
		t.Fatal(stderr)
	}
	p.Env = []string{"GOMEMLIMIT=44MiB"} // as comanda derives it on such a box
	server := must(p.Serve("", "--no-relay"))(t)
	lines := make([]harness.Line, 1000)
	for i := range lines {
		lines[i] = harness.Line{SKU: fmt.Sprintf("SKU-%040d", i), Quantity: 1}
	}
	client := harness.NewClient()
	client.HTTP.Timeout = 0 // the last order waits for all others, however slow the machine is
	var all sync.WaitGroup
	for i := range 256 {
		id := strconv.Itoa(i % 32)
		body := harness.OrderBody("EVT-"+id, "ORD-"+id, "CUS-7", "1.00", lines...)
		all.Go(func() {
			if got, err := client.Order(t.Context(), server.URL, body); err != nil || got.Code != 200 {
				t.Errorf("order %s: %d, %v", id, got.Code, err)
			}
		})
	}
	all.Wait()
	most := memory(t, server.PID, "VmHWM") >> 10
	t.Logf("%d MiB", most)
	if most > 120 {
		t.Errorf("the server held %d MiB", most)
	}
}
