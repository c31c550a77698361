//go:build integration

package postgres

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
)

const tradeSettings = `[[source]]
name        = "till"
signature   = "hmac"
header      = "X-Till-Signature"
hash        = "sha256"
encoding    = "hex"
secret-file = "webhook-secret"
unknown     = "refund"
map         = '''if .gone then gone({ order_id: .id, is: .gone, why: "at the till", payment: "P\(.id)" })
else { order_id: .id, customer_id: .customer, amount: .total, currency: "MXN", unpaid: (.unpaid == true), refs: { payment: "P\(.id)" }, line_items: .lines } end'''
`

// trade sends orders (even numbers) and a mapped source's deliveries (odd ones), each twice, and remembers every 200.
type trade struct {
	*prove.Proof
	t    *testing.T
	next atomic.Int64

	mu       sync.Mutex
	taken    []int
	refusals []string
}

// serverToBreak begins a parallel test with a PostgreSQL of its own.
func serverToBreak(t *testing.T, settings ...string) *pglab.Server {
	pgtest.Long(t)
	t.Parallel()
	return pgtest.Server(t, settings...)
}

func newTrade(t *testing.T, url string) *trade {
	tr := &trade{Proof: shoptest.OnURL(t, e2etest.BuiltProgram(t), url), t: t}
	tr.do(tr.MakeLab(t.Context()))
	tr.do(os.WriteFile(tr.Beside(".toml"), []byte(tradeSettings), 0o600))
	tr.do(os.WriteFile(filepath.Join(tr.Dir, "webhook-secret"), []byte(prove.HookSecret), 0o600))
	return tr
}

func (tr *trade) do(err error) {
	tr.t.Helper()
	if err != nil {
		tr.t.Fatal(err)
	}
}

func (tr *trade) await(what string, ok func() bool) {
	tr.t.Helper()
	e2etest.Patiently(func() string { return fmt.Sprint(tr.Children[0].Complain("did not come to it")) }).Await(tr.t, what, ok)
}

// sell sends one number once and reports whether it was answered 200. Any answer but that and 503 fails the test.
func (tr *trade) sell(to *harness.Child, n int) bool {
	r, _ := prove.TillOrder(n).Request(tr.t.Context(), to.URL)
	if id := fmt.Sprint(n); n%2 == 0 {
		r, _ = http.NewRequestWithContext(tr.t.Context(), http.MethodPost, to.URL+"/webhooks/orders", strings.NewReader(harness.OrderBody(id, id, "CUS-7", "10.00", harness.Line{SKU: "SKU", Quantity: 1})))
		r.Header.Set("Content-Type", "application/json")
	}
	res, err := tr.Client.HTTP.Do(r)
	if err != nil {
		tr.t.Error(err)
		return false
	}
	defer res.Body.Close()
	text, _ := io.ReadAll(res.Body)
	tr.mu.Lock()
	defer tr.mu.Unlock()
	switch {
	case res.StatusCode == http.StatusServiceUnavailable && res.Header.Get("Retry-After") != "":
		tr.refusals = append(tr.refusals, string(text))
	case res.StatusCode != http.StatusOK:
		tr.t.Errorf("number %d: %s %s", n, res.Status, text)
	case !slices.Contains(tr.taken, n):
		tr.taken = append(tr.taken, n)
	}
	return res.StatusCode == http.StatusOK
}

const tradeSenders = 6

// load sells until stop.
func (tr *trade) load(servers ...*harness.Child) (stop func()) {
	var senders sync.WaitGroup
	var stopped atomic.Bool
	for i := range tradeSenders {
		senders.Go(func() {
			for !stopped.Load() && !tr.t.Failed() {
				n := int(tr.next.Add(1))
				tr.sell(servers[i%len(servers)], n)
				if !tr.sell(servers[(i+1)%len(servers)], n) {
					time.Sleep(prove.RetryPause)
				}
			}
		})
	}
	stop = func() { stopped.Store(true); senders.Wait() }
	tr.t.Cleanup(stop)
	return stop
}

// takes waits until n more numbers are acknowledged.
func (tr *trade) takes(n int) {
	tr.t.Helper()
	count := func() int { tr.mu.Lock(); defer tr.mu.Unlock(); return len(tr.taken) }
	n += count()
	tr.await("more orders", func() bool { return count() >= n })
}

// refuses waits for a 503 with these words.
func (tr *trade) refuses(words string) {
	tr.t.Helper()
	tr.await("a 503 with "+words, func() bool {
		tr.mu.Lock()
		defer tr.mu.Unlock()
		return strings.Contains(strings.Join(tr.refusals, ""), words)
	})
}

// missing counts the acknowledged numbers that a database lacks. The load must have stopped.
func (tr *trade) missing(url string) (orders, deliveries int) {
	kept := strings.Fields(must(pglab.Ask(tr.t.Context(), url, `SELECT string_agg(n, ' ') FROM (SELECT order_id AS n FROM orders
		UNION ALL SELECT as_text(body)::json ->> 'id' FROM delivery_bodies) AS numbers`))(tr.t))
	for _, n := range tr.taken {
		if !slices.Contains(kept, fmt.Sprint(n)) {
			orders, deliveries = orders+1-n%2, deliveries+n%2
		}
	}
	tr.t.Logf("%d acknowledged, %d refusals; missing: %d orders, %d deliveries", len(tr.taken), len(tr.refusals), orders, deliveries)
	return orders, deliveries
}

// endsWell wants every acknowledged number kept, decided and carried out once, and the server ready.
func (tr *trade) endsWell(url string, s *harness.Child) {
	tr.t.Helper()
	if orders, deliveries := tr.missing(url); orders+deliveries > 0 {
		tr.t.Fatal("acknowledged orders are lost")
	}
	ask := func(text string) string { return must(pglab.Ask(tr.t.Context(), url, text))(tr.t) }
	tr.await("the last ticket", func() bool {
		return ask(`SELECT 1 FROM deliveries WHERE state = 'waiting' UNION SELECT 1 FROM outbox WHERE status IN ('pending', 'processing')`) == ""
	})
	if odd := ask(`SELECT state || reason FROM deliveries WHERE state <> 'decided' UNION SELECT status || detail FROM outbox WHERE status <> 'done'
		UNION SELECT 'effects and orders differ in number' FROM external_effects_log HAVING count(*) <> (SELECT count(*) FROM orders)`); odd != "" {
		tr.t.Error(odd)
	}
	tr.readyz(s, `"ready":true`)
}

func (tr *trade) readyz(s *harness.Child, words string) {
	tr.t.Helper()
	tr.await("a /readyz with "+words, func() bool {
		return strings.Contains(must(tr.Client.Do(tr.t.Context(), http.MethodGet, s.URL+"/readyz", ""))(tr.t).Text, words)
	})
}

// logs returns a function that waits for a line that is logged from now on.
func (tr *trade) logs(s *harness.Child, words string) func() string {
	line := s.Watch(words)
	return func() string { tr.t.Helper(); return must(s.Await(tr.t.Context(), line, words))(tr.t) }
}

func (tr *trade) command(args ...string) string {
	tr.t.Helper()
	cmd := exec.CommandContext(tr.t.Context(), tr.Exe, args...)
	cmd.Dir, cmd.Env = tr.Dir, append(harness.Scrubbed(), "COMANDA_DB="+tr.File)
	out, err := cmd.CombinedOutput()
	if err != nil {
		tr.t.Fatalf("%v: %v: %s", args, err, out)
	}
	return string(out)
}
