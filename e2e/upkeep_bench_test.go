package e2e

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// acceptTimes holds the times to accept an order, at up to 500 a second, alone and beside a command. The two
// alternate, so that both meet the same noise.
type acceptTimes struct {
	*proof
	b             *testing.B
	server        *child
	sent          atomic.Int64
	alone, beside []time.Duration
	ratios        []float64 // of the p99, by turn
}

const sqlAnyBacklog = `SELECT EXISTS (SELECT 1 FROM outbox WHERE status = 'pending') OR (SELECT count(*) FROM index_open) > 10000
	OR (SELECT max(rowid) FROM orders) > 1000 + (SELECT coalesce(max(last_order), 0) FROM index_cursor)`

// newAcceptTimes starts a server and has it carry out so many orders of so many products.
func newAcceptTimes(b *testing.B, orders, products int) *acceptTimes {
	a := &acceptTimes{proof: onFile(b, builtProgram(b)), b: b}
	a.server = must(a.serve(""))(b)
	must(0, a.client.credit(b.Context(), a.server.url, "CUS-8", "99"))(b)
	var lines []line
	for i := range products {
		lines = append(lines, line{fmt.Sprint("SKU-", i), 1})
	}
	var filling sync.WaitGroup
	for range 32 {
		filling.Go(func() {
			for a.sent.Load() < int64(orders) {
				a.timed(a.sent.Add(1), "CUS-8", lines...)
			}
		})
	}
	filling.Wait()
	for must(a.query(b.Context(), sqlAnyBacklog))(b) != "0" {
		time.Sleep(time.Second)
	}
	return a
}

func (a *acceptTimes) send() time.Duration { return a.timed(a.sent.Add(1), "CUS-7", line{"A", 1}) }

func (a *acceptTimes) timed(n int64, customer string, lines ...line) time.Duration {
	began := time.Now()
	body := orderBody(fmt.Sprint("EVT-", n), fmt.Sprint("ORD-", n), customer, "12.00", lines...)
	if got, err := a.client.order(a.b.Context(), a.server.url, body); err != nil || got.code != http.StatusOK {
		a.b.Error(got, err)
	}
	return time.Since(began)
}

// during times an order at each tick while a command runs. The command must print a match of want. The end of ctx interrupts it.
func (a *acceptTimes) during(ctx context.Context, tick <-chan time.Time, send func() time.Duration, want string, args ...string) (took []time.Duration, said string) {
	var out strings.Builder
	cmd, ended := exec.CommandContext(ctx, a.exe, append(args, "--db", a.file)...), make(chan error, 1)
	cmd.Env, cmd.Stdout, cmd.Stderr = scrubbed(), &out, &out
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	go func() { ended <- cmd.Run() }()
	for ; len(ended) == 0; <-tick {
		took = append(took, send())
	}
	if err := <-ended; err != nil && ctx.Err() == nil || !regexp.MustCompile(want).MatchString(out.String()) {
		a.b.Fatalf("%v: %s (%v), want %q", args, &out, err, want)
	}
	return took, out.String()
}

// turn sends new orders during a command, and then as many alone.
func (a *acceptTimes) turn(ctx context.Context, want string, args ...string) {
	tick := time.Tick(2 * time.Millisecond)
	took, _ := a.during(ctx, tick, a.send, want, args...)
	for a.beside = append(a.beside, took...); len(a.alone) < len(a.beside); <-tick {
		a.alone = append(a.alone, a.send())
	}
	a.ratios = append(a.ratios, p99ms(took)/p99ms(a.alone[len(a.alone)-len(took):]))
}

func p99ms(took []time.Duration) float64 {
	return ms(slices.Sorted(slices.Values(took))[len(took)*99/100])
}

func (a *acceptTimes) report() {
	fmt.Printf("%d orders each: p99 %.1f ms beside, %.1f alone; longest %.0f, %.0f; p99 by turn %.2f (%.2f–%.2f)\n", len(a.beside), p99ms(a.beside), p99ms(a.alone),
		ms(slices.Max(a.beside)), ms(slices.Max(a.alone)), median(a.ratios), slices.Min(a.ratios), slices.Max(a.ratios))
}

// Every backup must pass its checks.
func BenchmarkAcceptBesideBackup(b *testing.B) {
	a := newAcceptTimes(b, 40_000, 1)
	for to := filepath.Join(b.TempDir(), "b.db"); b.Loop(); _ = os.Remove(to) {
		a.turn(b.Context(), "verified", "backup", to)
	}
	a.report()
}

// Pruning 2,000,000 bodies and tickets is interrupted after 8 s in each turn. The rest is then pruned at the pace of a
// quiet shop, beside a repeated event: that is no new order, and waits for the write lock like one.
func BenchmarkAcceptBesidePrune(b *testing.B) {
	orders := 200_000
	if testing.Short() {
		orders = 10_000
	}
	a, prune := newAcceptTimes(b, orders, 9), []string{"prune", "--yes", "--bodies-days=0", "--tickets-days=0"}
	for b.Loop() {
		ctx, cancel := context.WithTimeout(b.Context(), 8*time.Second)
		a.turn(ctx, "run it again", prune...)
		cancel()
	}
	a.report()
	fmt.Println("orders pruned meanwhile:", must(a.query(b.Context(), `SELECT count(*) FROM pruned_orders`))(b))
	repeat, began := func() time.Duration { return a.timed(a.sent.Load(), "CUS-7", line{"A", 1}) }, time.Now()
	took, said := a.during(b.Context(), time.Tick(20*time.Millisecond), repeat, "left open 0", prune...)
	fmt.Printf("%sin %.0f s, beside %d repeats: p99 %.1f ms, longest %.0f\n", said, time.Since(began).Seconds(), len(took), p99ms(took), ms(slices.Max(took)))
}
