//go:build integration

package bench

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/shoptest"
	"comanda/store/wake"
)

// What an idle server costs, in one minute or in as long as COMANDA_TEST_IDLE says. Ten minutes also hold its rarest jobs.
// All programs are watched at once. It needs strace.
func BenchmarkIdle(b *testing.B) {
	watched := must(time.ParseDuration(cmp.Or(os.Getenv("COMANDA_TEST_IDLE"), fmt.Sprint(scaled(60), "s"))))(b)
	target := httptest.NewServer(http.NotFoundHandler())
	defer target.Close()
	secret := filepath.Join(b.TempDir(), "secret")
	must(0, os.WriteFile(secret, []byte("whsec_"+strings.Repeat("abcd", 11)), 0o600))(b)
	var meters []*idleMeter
	for _, exe := range benched(b) {
		meters = append(meters, newIdleMeter(b, exe, "--refund-url", target.URL, "--inventory-url", target.URL, "--alert-url", target.URL, "--webhook-secret-file", secret))
	}
	_ = wake.Sleep(b.Context(), time.Duration(scaled(75))*time.Second) // the start, and the jobs that its commits wake
	var before [][]figure
	for _, m := range meters {
		before = append(before, m.counts())
	}
	_ = wake.Sleep(b.Context(), watched)
	var got [][][]figure
	for i, m := range meters {
		figures := m.counts()
		for n := range figures {
			figures[n].value = (figures[n].value - before[i][n].value) / watched.Minutes()
		}
		got = append(got, [][]figure{append(figures, figure{"memory of an idle server, MiB", residentMiB(b, m.pid)},
			figure{"its own memory, without the mapped binary, MiB", procSum(b, m.pid, "status", "RssAnon:") / 1024},
			figure{"memory of an idle server after 5,000 orders, MiB", residentMiB(b, m.rested)})})
	}
	printFigures(b, got...)
}

// idleMeter is three servers: one with the standard schedule, its twin under strace, since tracing wakes threads too, and one
// that has had a rush.
type idleMeter struct {
	b           *testing.B
	pid, rested int
	trace       string
}

func newIdleMeter(b *testing.B, exe string, args ...string) *idleMeter {
	dir := b.TempDir()
	m, traced := &idleMeter{b: b, trace: filepath.Join(dir, "trace")}, filepath.Join(dir, "traced")
	script := fmt.Sprintf("#!/bin/sh\nexec strace -D -f -e trace=fcntl,fsync,fdatasync -o %q %q \"$@\"\n", m.trace, exe)
	must(0, os.WriteFile(traced, []byte(script), 0o700))(b)
	for i, exe := range []string{traced, exe} {
		file := filepath.Join(dir, fmt.Sprint(i, ".db"))
		c := harness.Command{Exe: exe, Dir: dir, Name: "serve", Args: append([]string{"serve", "--addr", "127.0.0.1:0", "--db", file, "--log-format", "json"}, args...)}
		server := must(c.Start())(b)
		b.Cleanup(func() { must(0, server.EndGently(context.Background()))(b) })
		m.pid = server.PID
	}
	s := newBenchServer(b, shoptest.OnFile(b, exe))
	s.send(64, scaled(5000))
	m.rested = s.server.PID
	return m
}

// Every transaction takes one of the -wal's five read locks (https://sqlite.org/walformat.html#wal_locks).
var (
	tracedRead = regexp.MustCompile(`F_RDLCK, l_whence=SEEK_SET, l_start=12[3-7],`)
	tracedSync = regexp.MustCompile(`sync\(`)
)

// counts returns the sums so far. A wake-up is a sleep of one of the server's threads.
func (m *idleMeter) counts() []figure {
	trace := must(os.ReadFile(m.trace))(m.b)
	return []figure{
		{"wake-ups per minute", procSum(m.b, m.pid, "task/*/status", "voluntary_ctxt_switches:")},
		{"transactions per minute", float64(len(tracedRead.FindAll(trace, -1)))},
		{"fsyncs per minute", float64(len(tracedSync.FindAll(trace, -1)))},
		{"CPU time per minute, ms", processorMs(m.b, m.pid)},
	}
}
