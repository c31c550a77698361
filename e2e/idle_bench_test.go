package e2e

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"comanda/store/wake"
)

// What an idle server costs beside the program that COMANDA_BEFORE names. A wake-up is a sleep of one of its threads, as
// Linux counts them. Reads and syncs are counted by strace in a twin, since tracing wakes threads too.
func BenchmarkIdleBeside(b *testing.B) {
	programs := bothPrograms(b)
	if _, err := exec.LookPath("strace"); err != nil {
		b.Skip("strace is not installed")
	}
	idle := 10 * time.Minute // two safety looks, and one note of the relay's pass
	if testing.Short() {
		idle = time.Minute
	}
	target := httptest.NewServer(http.NotFoundHandler())
	defer target.Close()
	secret := filepath.Join(b.TempDir(), "secret")
	must(0, os.WriteFile(secret, []byte("whsec_"+strings.Repeat("abcd", 11)), 0o600))(b)
	setups := [][]string{nil, {"--refund-url", target.URL, "--inventory-url", target.URL, "--alert-url", target.URL, "--webhook-secret-file", secret}}
	var meters []*idleMeter
	for _, args := range setups {
		meters = append(meters, newIdleMeter(b, programs[0], args), newIdleMeter(b, programs[1], args))
	}
	_ = wake.Sleep(b.Context(), 75*time.Second) // the start, and the jobs that its commits wake
	var before [][4]float64
	for _, m := range meters {
		before = append(before, m.read())
	}
	_ = wake.Sleep(b.Context(), idle)
	for i, name := range []string{"no settings", "two targets, alerts, a secret"} {
		was, is := meters[2*i].read(), meters[2*i+1].read()
		for n, what := range []string{"wake-ups", "reads", "syncs", "processor ms"} {
			was, is := (was[n]-before[2*i][n])/idle.Hours(), (is[n]-before[2*i+1][n])/idle.Hours()
			fmt.Printf("%s: %s an hour: %.0f before, %.0f now, %.3f\n", name, what, was, is, is/was)
		}
	}
	b.ReportMetric(0, "ns/op")
}

func bothPrograms(b *testing.B) [2]string {
	if os.Getenv("COMANDA_BEFORE") == "" {
		b.Skip("COMANDA_BEFORE names no earlier program")
	}
	return [2]string{os.Getenv("COMANDA_BEFORE"), builtProgram(b)}
}

// idleMeter is a server with the standard schedule, and its traced twin.
type idleMeter struct {
	b     *testing.B
	pid   int
	trace string
}

func newIdleMeter(b *testing.B, exe string, args []string) *idleMeter {
	dir := b.TempDir()
	m, traced := &idleMeter{b: b, trace: filepath.Join(dir, "trace")}, filepath.Join(dir, "traced")
	script := fmt.Sprintf("#!/bin/sh\nexec strace -D -f -e trace=fcntl,fsync,fdatasync -o %q %q \"$@\"\n", m.trace, exe)
	must(0, os.WriteFile(traced, []byte(script), 0o700))(b)
	for i, exe := range []string{traced, exe} {
		file := filepath.Join(dir, fmt.Sprint(i, ".db"))
		c := command{exe: exe, dir: dir, name: "serve", args: append([]string{"serve", "--addr", "127.0.0.1:0", "--db", file, "--log-format", "json"}, args...)}
		server := must(c.start())(b)
		b.Cleanup(func() { must(0, server.endGently(context.Background()))(b) })
		m.pid = server.pid
	}
	return m
}

// Every transaction takes one of the -wal's five read locks (https://sqlite.org/walformat.html#wal_locks).
var (
	tracedRead = regexp.MustCompile(`F_RDLCK, l_whence=SEEK_SET, l_start=12[3-7],`)
	tracedSync = regexp.MustCompile(`sync\(`)
	threadWoke = regexp.MustCompile(`\nvoluntary_ctxt_switches:\s+(\d+)`)
)

// read returns the wake-ups, reads, syncs and milliseconds of processor time so far.
func (m *idleMeter) read() (sums [4]float64) {
	for _, thread := range must(filepath.Glob(fmt.Sprintf("/proc/%d/task/*", m.pid)))(m.b) {
		status, times := must(os.ReadFile(thread+"/status"))(m.b), must(os.ReadFile(thread+"/schedstat"))(m.b)
		sums[0] += must(strconv.ParseFloat(string(threadWoke.FindSubmatch(status)[1]), 64))(m.b)
		sums[3] += must(strconv.ParseFloat(strings.Fields(string(times))[0], 64))(m.b) / 1e6
	}
	trace := must(os.ReadFile(m.trace))(m.b)
	sums[1], sums[2] = float64(len(tracedRead.FindAll(trace, -1))), float64(len(tracedSync.FindAll(trace, -1)))
	return sums
}

// From an order, and from another program's INSERT, to the effect on disk, in both programs by turns.
func BenchmarkLatencyBeside(b *testing.B) {
	var proofs [2]*proof
	var urls [2]string
	var clients [2]*outside
	for i, exe := range bothPrograms(b) {
		proofs[i] = onFile(b, exe)
		urls[i] = must(proofs[i].serve(""))(b).url
		clients[i] = must(openOutside(proofs[i].file))(b)
		defer clients[i].close()
	}
	var orders, inserts [2][]float64
	for n := range 2 * latencyOrders {
		i := (n + n/2) % 2
		began := time.Now()
		oneEffect(b, proofs[i], urls[i], clients[i], n)
		orders[i] = append(orders[i], ms(time.Since(began)-latencyPause))
		time.Sleep(latencyPause)
		id := fmt.Sprint("SQL-", n)
		must(clients[i].exec(b.Context(), `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key)
		SELECT $1, effect_type, payload, 'refund:' || $1 FROM outbox WHERE id = 1`, id))(b)
		inserts[i] = append(inserts[i], ms(awaitEffect(b, clients[i], id)))
	}
	for name, took := range map[string][2][]float64{"an order": orders, "an INSERT": inserts} {
		slices.Sort(took[0])
		slices.Sort(took[1])
		const p90 = latencyOrders * 9 / 10
		fmt.Printf("%s to its effect, ms: median %.1f before, %.1f now; p90 %.1f before, %.1f now\n", name, median(took[0]), median(took[1]), took[0][p90], took[1][p90])
	}
	b.ReportMetric(0, "ns/op")
}
