//go:build integration

package bench

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/pgtest"
)

const (
	limitedSteps = `max-runs = 5
max-runs-by = '.input.account'
step = [{ name = "a", effect = "mail" }]`
	plainSteps = `step = [
  { name = "a", effect = "mail" },
  { name = "b", effect = "mail", after = ["a"] },
  { name = "c", effect = "mail", after = ["b"] },
]`
)

// notifier is a server with one workflow, and the service of its steps. That answers the account "burst" only with a permit, so
// the queue has a known length.
type notifier struct {
	b      *testing.B
	p      *prove.Proof
	server *harness.Child
	sql    *harness.Outside
	added  int

	permits, answered chan struct{}
	burstSteps        atomic.Int64
	otherStep         chan int64 // burstSteps, when another account's step arrives
}

func onBothDatabases(b *testing.B, measure func(b *testing.B, onPostgres bool)) {
	b.Run("SQLite", func(b *testing.B) { measure(b, false) })
	b.Run("PostgreSQL", func(b *testing.B) { measure(b, true) })
}

func newNotifier(b *testing.B, exe string, onPostgres bool, workflow string) *notifier {
	n := &notifier{b: b, p: shoptest.OnFile(b, exe),
		permits: make(chan struct{}, 1<<16), answered: make(chan struct{}, 1<<16), otherStep: make(chan int64, 1)}
	if onPostgres {
		n.p.File = pgtest.Server(b).URL() // its own, so that all its backends work for this server
	}
	service := httptest.NewServer(n)
	b.Cleanup(service.Close)
	settings := filepath.Join(b.TempDir(), "comanda.toml")
	const text = "[effect.mail]\nurl = %q\nverbatim = true\nkey-ttl = '24h'\nconcurrency = 16\ntimeout = '5m'\n[workflow.notify]\n%s\n"
	must(0, os.WriteFile(settings, fmt.Appendf(nil, text, service.URL, workflow), 0o600))(b)
	n.server = must(n.p.Serve("", "--config", settings, "--shop", "none", "--workers", "16", "--lease", "10m"))(b)
	n.sql = must(harness.OpenOutside(n.p.File))(b)
	b.Cleanup(func() {
		close(n.permits)
		must(0, n.sql.Close())(b)
		must(0, n.p.EndAll(context.Background(), n.server))(b)
	})
	return n
}

func (n *notifier) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body) // a broken request leaves a wait without its end
	if !strings.Contains(string(body), "burst") {
		n.otherStep <- n.burstSteps.Load()
		return
	}
	n.burstSteps.Add(1)
	<-n.permits
	n.answered <- struct{}{}
}

func (n *notifier) addBurst(runs int) {
	const insert = `WITH RECURSIVE n(i) AS (SELECT %d + 1 UNION ALL SELECT i + 1 FROM n WHERE i < %d)
		INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key)
		SELECT 'user-' || i, 'notify', '{"account":"burst"}', 'burst-' || i FROM n`
	must(n.sql.Exec(n.b.Context(), fmt.Sprintf(insert, n.added, n.added+runs)))(n.b)
	n.added += runs
}

// queueBurst returns once all runs have started and are planned.
func (n *notifier) queueBurst(runs int) {
	n.addBurst(runs)
	awaitRow(n.b, n.sql, 100*time.Millisecond, `SELECT 1 WHERE NOT EXISTS (SELECT 1 FROM runs WHERE due = 1)
		AND NOT EXISTS (SELECT 1 FROM outbox WHERE status IN ('pending', 'processing') AND effect_type = 'notify')`)
}

func (n *notifier) permit(steps int) {
	for range steps {
		n.permits <- struct{}{}
	}
}

func (n *notifier) awaitSteps(steps int) {
	for range steps {
		receive(n.b, n.answered)
	}
}

func receive[T any](b *testing.B, from <-chan T) (value T) {
	select {
	case value = <-from:
	case <-time.After(harness.Patience):
		b.Fatal("a step was not sent")
	}
	return value
}

// backendsMs is the CPU time of each backend of PostgreSQL that serves the server, by its process id.
func (n *notifier) backendsMs(onPostgres bool) map[int]float64 {
	if !onPostgres {
		return nil
	}
	const query = `SELECT pid FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()`
	all := map[int]float64{}
	for _, text := range strings.Fields(must(n.sql.Answer(n.b.Context(), query))(n.b)) {
		pid := must(strconv.Atoi(text))(n.b)
		all[pid] = processorMs(n.b, pid)
	}
	return all
}

// costOfARun adds runs to the queue, and measures while as many leave it.
func (n *notifier) costOfARun(onPostgres bool, runs int) (serverMs, databaseMs float64) {
	n.queueBurst(runs)
	backendsBefore := n.backendsMs(onPostgres)
	serverBefore := processorMs(n.b, n.server.PID)
	n.permit(runs)
	n.awaitSteps(runs)
	serverMs = processorMs(n.b, n.server.PID) - serverBefore
	for pid, ms := range n.backendsMs(onPostgres) {
		databaseMs += ms - backendsBefore[pid]
	}
	return serverMs / float64(runs), databaseMs / float64(runs)
}

// stepsAhead counts the burst's steps that arrive between the acknowledgement of another account's start and that account's step.
func (n *notifier) stepsAhead() float64 {
	const flowing, runs = 20, 200
	n.queueBurst(runs)
	n.permit(runs)
	n.awaitSteps(flowing)
	start := fmt.Sprintf(`{"effect_type":"notify","aggregate_id":"ana","idempotency_key":"ana-%d","payload":{"account":"ana"}}`, n.added)
	must(0, n.p.Client.Call(n.b.Context(), http.MethodPost, n.server.URL+"/api/tickets", start, nil))(n.b)
	before := n.burstSteps.Load()
	after := receive(n.b, n.otherStep)
	n.awaitSteps(runs - flowing)
	return float64(max(0, after-before))
}

// What one account's queue under max-runs = 5 costs its own runs, and another account's.
func BenchmarkMaxRuns(b *testing.B) {
	onBothDatabases(b, func(b *testing.B, onPostgres bool) {
		short := newNotifier(b, e2etest.BuiltProgram(b), onPostgres, limitedSteps)
		long := newNotifier(b, e2etest.BuiltProgram(b), onPostgres, limitedSteps)
		short.queueBurst(scaled(1000))
		long.queueBurst(scaled(10_000))
		var turns [][]figure
		for range scaled(9) {
			shortServer, shortDatabase := short.costOfARun(onPostgres, scaled(300))
			longServer, longDatabase := long.costOfARun(onPostgres, scaled(300))
			figures := []figure{
				{"steps of an account with 10,000 queued runs between another's start and its step", long.stepsAhead()},
				{"the server's CPU time for a run with 1,000 queued, ms", shortServer},
				{"the same with 10,000 queued, as a ratio", longServer / shortServer},
			}
			if onPostgres {
				figures = append(figures, figure{"the backends' CPU time for a run with 1,000 queued, ms", shortDatabase},
					figure{"the same with 10,000 queued, as a ratio", longDatabase / shortDatabase})
			}
			turns = append(turns, figures)
		}
		printFigures(b, turns)
	})
}

// How fast a backlog of runs is worked off, from its INSERT to its last step. Their workflow has three steps and no limit.
func BenchmarkWorkflow(b *testing.B) {
	runs := scaled(1000)
	onBothDatabases(b, func(b *testing.B, onPostgres bool) {
		inTurns(b, 9, func(exe string) turn {
			n := newNotifier(b, exe, onPostgres, plainSteps)
			return func() []figure {
				n.permit(3 * runs)
				began := time.Now()
				n.addBurst(runs)
				n.awaitSteps(3 * runs)
				return []figure{{"runs of three steps per second", float64(runs) / time.Since(began).Seconds()}}
			}
		})
	})
}

// How long `comanda diff` takes beside 100,000 runs that wait for a signal, and how long a writer takes meanwhile.
func BenchmarkDiff(b *testing.B) {
	const steps = `step = [
  { name = "first", effect = "mail", when = "false" },
  { name = "approval", signal = "approval", after = ["first"], timeout = %q },
  { name = "last", effect = "mail", after = ["approval"], payload = %q },
]`
	onBothDatabases(b, func(b *testing.B, onPostgres bool) {
		exe, runs := e2etest.BuiltProgram(b), scaled(100_000)
		n := newNotifier(b, exe, onPostgres, fmt.Sprintf(steps, "2d", "{zip: .input.account}"))
		for range runs / 1000 {
			n.queueBurst(1000)
		}
		next := filepath.Join(b.TempDir(), "next.toml")
		settings := "[effect.mail]\nurl = 'http://127.0.0.1:1'\n[workflow.notify]\n" + fmt.Sprintf(steps, "3d", "{postal_code: .input.account}")
		must(0, os.WriteFile(next, []byte(settings), 0o600))(b)
		var turns [][]figure
		for range scaled(5) {
			var output strings.Builder
			diff := exec.Command(exe, "diff", "--config", next, "--db", n.p.File)
			diff.Stdout, diff.Stderr = &output, &output
			began, ended := time.Now(), make(chan error, 1)
			go func() { ended <- diff.Run() }()
			var slowest time.Duration
			for len(ended) == 0 {
				before := time.Now()
				n.addBurst(1)
				slowest = max(slowest, time.Since(before))
				time.Sleep(50 * time.Millisecond)
			}
			if err := <-ended; err != nil || !strings.Contains(output.String(), ".postal_code differs") {
				b.Fatalf("%v: %s", err, &output)
			}
			turns = append(turns, []figure{{"diff beside 100,000 unfinished runs, s", time.Since(began).Seconds()},
				{"the slowest INSERT meanwhile, ms", slowest.Seconds() * 1000}})
		}
		printFigures(b, turns)
	})
}
