package e2e

import (
	"database/sql"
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
	commands      time.Duration
}

// newAcceptTimes starts a server and has it carry out 40,000 orders.
func newAcceptTimes(b *testing.B) *acceptTimes {
	a := &acceptTimes{proof: onFile(b, builtProgram(b)), b: b}
	a.server = must(a.serve(""))(b)
	var filling sync.WaitGroup
	for range 32 {
		filling.Go(func() {
			for a.sent.Load() < 40_000 {
				a.send()
			}
		})
	}
	filling.Wait()
	must(0, a.until(b.Context(), sqlNotDone, "0"))(b)
	return a
}

func (a *acceptTimes) send() time.Duration {
	n, began := a.sent.Add(1), time.Now()
	body := orderBody(fmt.Sprint("EVT-", n), fmt.Sprint("ORD-", n), "CUS-7", "12.00", line{"A", 1})
	if got, err := a.client.order(a.b.Context(), a.server.url, body); err != nil || got.code != http.StatusOK {
		a.b.Error(got, err)
	}
	return time.Since(began)
}

// turn sends orders while a command runs, and then as many alone. The command must succeed and print a match of want.
func (a *acceptTimes) turn(want string, args ...string) {
	var out strings.Builder
	cmd, ended := exec.Command(a.exe, append(args, "--db", a.file)...), make(chan error, 1)
	cmd.Env, cmd.Stdout, cmd.Stderr = scrubbed(), &out, &out
	pace, began := time.Tick(2*time.Millisecond), time.Now()
	go func() { ended <- cmd.Run() }()
	for ; len(ended) == 0; <-pace {
		a.beside = append(a.beside, a.send())
	}
	a.commands += time.Since(began)
	if err := <-ended; err != nil || !regexp.MustCompile(want).MatchString(out.String()) {
		a.b.Fatalf("%v: %s (%v), want %q", args, &out, err, want)
	}
	for ; len(a.alone) < len(a.beside); <-pace {
		a.alone = append(a.alone, a.send())
	}
}

func (a *acceptTimes) report() {
	for name, took := range map[string][]time.Duration{"alone": a.alone, "beside": a.beside} {
		slices.Sort(took)
		a.b.ReportMetric(ms(took[len(took)*99/100]), "p99-ms-"+name)
		a.b.ReportMetric(ms(took[len(took)-1]), "max-ms-"+name)
	}
	a.b.ReportMetric(a.commands.Seconds()/float64(a.b.N), "s/command")
	a.b.ReportMetric(float64(len(a.beside))/a.commands.Seconds(), "orders/s-beside")
}

// Every backup must pass its checks.
func BenchmarkAcceptBesideBackup(b *testing.B) {
	a := newAcceptTimes(b)
	for to := filepath.Join(b.TempDir(), "b.db"); b.Loop(); _ = os.Remove(to) {
		a.turn("verified", "backup", to)
	}
	a.report()
}

// A number of orders, from an offset on, become older by some milliseconds.
const sqlAgeOrders = `BEGIN IMMEDIATE;
	CREATE TEMP TABLE aged AS SELECT order_id, event_id FROM orders ORDER BY rowid LIMIT %[1]d OFFSET %[2]d;
	CREATE TEMP TABLE keys AS SELECT idempotency_key FROM outbox WHERE aggregate_id IN (SELECT order_id FROM aged);
	UPDATE events SET received_at = received_at - %[3]d WHERE event_id IN (SELECT event_id FROM aged);
	UPDATE orders SET decided_at = decided_at - %[3]d WHERE order_id IN (SELECT order_id FROM aged);
	UPDATE outbox SET created_at = created_at - %[3]d, claimed_at = claimed_at - %[3]d, processed_at = processed_at - %[3]d
		WHERE idempotency_key IN keys;
	UPDATE ledger SET created_at = created_at - %[3]d WHERE effect_key IN keys;
	UPDATE external_effects_log SET occurred_at = occurred_at - %[3]d WHERE effect_key IN keys;
	COMMIT`

// Each turn prunes the bodies and tickets of about 1,000 orders, and shrinks the file.
func BenchmarkAcceptBesidePrune(b *testing.B) {
	const orders = 1000
	a := newAcceptTimes(b)
	for pruned := 0; b.Loop(); pruned += orders {
		db := must(sql.Open("sqlite", a.file+"?_busy_timeout=5000"))(b)
		must(db.Exec(fmt.Sprintf(sqlAgeOrders, orders, pruned, 48*time.Hour.Milliseconds())))(b)
		must(0, db.Close())(b)
		a.turn(`pruned: orders (9|10)\d\d `, "prune", "--yes", "--bodies-days=1", "--tickets-days=1")
	}
	a.report()
}
