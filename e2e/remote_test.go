package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/store/doctor"
	"comanda/store/lab/testrun"
)

// worldEffects is what the world says that it did: effect key → how often.
func worldEffects(t *testing.T, w *harness.Child) map[string]int {
	t.Helper()
	res := must(http.Get(w.URL + "/effects"))(t)
	defer res.Body.Close()
	var rows []struct {
		Key string `json:"effect_key"`
	}
	if err := json.NewDecoder(res.Body).Decode(&rows); err != nil {
		t.Fatal(err)
	}
	did := map[string]int{}
	for _, r := range rows {
		did[r.Key]++
	}
	return did
}

// toWarehouse are a relay's flags for a world that is gateway and warehouse.
func toWarehouse(p *prove.Proof, w *harness.Child) []string {
	args := p.ToWorld(w, nil)
	for _, name := range []string{"inventory", "release"} {
		path := map[string]string{"inventory": "/inventory-movements", "release": "/releases"}[name]
		args = append(args, "--"+name+"-url", w.URL+path, "--"+name+"-timeout", prove.LongTimeout.String(), "--"+name+"-rate", "0", "--"+name+"-concurrency", "1",
			"--"+name+"-key-ttl", "24h")
	}
	return append(args, "--on-line-failure", "compensate", "--retry-budget", "2",
		"--inventory-lookup-url", w.URL+"/inventory-movements?key={key}", "--inventory-lookup-grace", "0s")
}

// A rejected line takes its order back, wherever the relay is killed on the way: what went out is released once,
// the deposit is refunded once, and nothing else happens.
func TestCompensationSurvivesKills(t *testing.T) {
	testrun.Long(t, "a soak")
	t.Parallel()
	p := shoptest.OnFile(t, e2etest.BuiltProgram(t))
	s := must(p.Serve("", "--no-relay"))(t)
	if err := p.Client.Credit(t.Context(), s.URL, "CUS-8", "50000.00"); err != nil {
		t.Fatal(err)
	}
	w := must(p.World("24h"))(t)
	kills := 0
	for _, point := range []string{"relay.claimed", "effect.before_send", "effect.after_send"} {
		for n := 1; n <= 7; n++ {
			order := fmt.Sprintf("ORD-%s-%d", strings.ReplaceAll(point, ".", "-"), n)
			body := harness.OrderBody("EVT-"+order, order, "CUS-8", "1180.50", harness.Line{SKU: "A", Quantity: 1}, harness.Line{SKU: "B", Quantity: 2}, harness.Line{SKU: "OUT-1", Quantity: 1}, harness.Line{SKU: "C", Quantity: 3})
			if a := must(p.Client.Order(t.Context(), s.URL, body))(t); a.Body.Decision != "inventory" {
				t.Fatalf("%s", a)
			}
			r := must(p.Relay("relay", fmt.Sprintf("%s:%d", point, n), toWarehouse(p, w)...))(t)
			r.ExpectEnd()
			select {
			case <-r.Gone:
				kills++
			case <-waitDrained(t, p, r): // it never came to its n-th
				r.Kill()
				<-r.Gone
			}
			r = must(p.Relay("relay", "", toWarehouse(p, w)...))(t)
			if err := p.UntilDrained(t.Context()); err != nil {
				t.Fatal(err)
			}
			r.ExpectEnd()
			r.Kill()
			<-r.Gone
			did := worldEffects(t, w)
			if did["refund:"+order] != 1 || did["inventory:"+order+":OUT-1"] != 0 {
				t.Errorf("%s: %d refunds; %v", order, did["refund:"+order], did)
			}
			released := 0
			for _, sku := range []string{"A", "B", "C"} {
				line := order + ":" + sku
				released += did["release:"+line]
				if did["inventory:"+line] > 1 || did["release:"+line] != did["inventory:"+line] {
					t.Errorf("%s went out %d times and was released %d times", line, did["inventory:"+line], did["release:"+line])
				}
			}
			if r := receiptOf(t, p, order); r.Verdict.Code != "taken_back" || r.Verdict.N != released {
				t.Errorf("%d lines were released, and the receipt says\n%s", released, strings.Join(r.Lines, "\n"))
			}
		}
	}
	if kills < 15 {
		t.Errorf("only %d kills", kills)
	}
	for _, query := range doctor.Invariants() {
		if got := must(p.Query(t.Context(), query))(t); got != harness.NoRow {
			t.Errorf("%s\n%s", query, got)
		}
	}
}

// waitDrained is closed when no ticket waits any more. Its polling ends with the relay, and it then stays open.
func waitDrained(t *testing.T, p *prove.Proof, relay *harness.Child) <-chan struct{} {
	ctx, cancel := context.WithCancel(t.Context())
	go func() { <-relay.Gone; cancel() }()
	drained := make(chan struct{})
	go func() {
		err := p.UntilDrained(ctx)
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			t.Error(err)
		}
		close(drained)
	}()
	return drained
}

// The lab never reaches a shop's own targets.
func TestLabReachesNoTarget(t *testing.T) {
	testrun.Slow(t, "starts several servers")
	t.Parallel()
	shop := must(net.Listen("tcp", "127.0.0.1:0"))(t)
	defer shop.Close()
	var connections atomic.Int64
	go func() {
		for {
			c, err := shop.Accept()
			if err != nil {
				return
			}
			connections.Add(1)
			_ = c.Close()
		}
	}()
	address := "http://" + shop.Addr().String() + "/"
	var env []string
	for _, name := range []string{"REFUND", "INVENTORY", "RELEASE", "CREDIT", "ALERT"} {
		env = append(env, "COMANDA_"+name+"_URL="+address)
	}
	if _, stderr, code := e2etest.Run(t, env, e2etest.BuiltProgram(t), "prove", "A", "D"); code != 0 {
		t.Errorf("prove exits %d: %s", code, stderr)
	}
	for _, args := range [][]string{{"demo"}, {"world", "--addr", "127.0.0.1:0"}} {
		cmd := exec.CommandContext(t.Context(), e2etest.BuiltProgram(t), args...)
		var said bytes.Buffer
		cmd.Dir, cmd.Env = t.TempDir(), append(cmd.Environ(), env...)
		pipe := cmd.StderrPipe
		if args[0] == "demo" { // it says on the other stream that its orders are in
			pipe, cmd.Stderr = cmd.StdoutPipe, &said
		}
		out := must(pipe())(t)
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		if _, err := out.Read(make([]byte, 1)); err != nil { // it is at work
			t.Error(err)
		}
		time.Sleep(500 * time.Millisecond) // in which a relay would send what it should not
		_ = cmd.Process.Signal(syscall.SIGTERM)
		if err := cmd.Wait(); err != nil {
			t.Errorf("%v ended with %v: %s", args, err, &said)
		}
	}
	if n := connections.Load(); n != 0 {
		t.Errorf("%d connections to the shop's targets", n)
	}
}

// Where effects go is a property of the file: without the address no process starts, and a running one claims nothing for
// the target from the moment that another process has sent for real.
func TestRealFileIsNotSimulated(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	p := shoptest.OnMigrated(t)
	lab := must(p.Serve("", "--schedule", "@every 1s"))(t) // runs, without an address
	w := must(p.World("24h"))(t)
	real := must(p.Relay("relay", "", p.ToWorld(w, nil)...))(t)
	if err := p.EndAll(t.Context(), real); err != nil {
		t.Fatal(err)
	}
	must(0, p.Client.Credit(t.Context(), lab.URL, "CUS-7", "0"))(t)
	if a := must(p.Client.Order(t.Context(), lab.URL, harness.OrderBody("EVT-1", "ORD-1", "CUS-7", "5", harness.Line{SKU: "A", Quantity: 1})))(t); a.Code != 200 {
		t.Fatal(a)
	}
	for range 3 {
		a := must(p.Client.Do(t.Context(), http.MethodPost, lab.URL+"/api/relay/run", ""))(t)
		if a.Body.Claimed != 0 {
			t.Errorf("the process without the address claimed: %s", a)
		}
	}
	if got := must(p.Query(t.Context(), `SELECT status || (SELECT count(*) FROM external_effects_log) FROM outbox`))(t); got != "pending0" {
		t.Errorf("%s", got)
	}
	if err := p.EndAll(t.Context(), lab); err != nil {
		t.Fatal(err)
	}
	for _, command := range []string{"serve", "relay"} {
		_, stderr, code := e2etest.Run(t, nil, e2etest.BuiltProgram(t), command, "--db", p.File)
		if code != 2 || !strings.Contains(stderr, "--refund-url") {
			t.Errorf("%s exits %d: %s", command, code, stderr)
		}
	}
	_, stderr, code := e2etest.Run(t, nil, e2etest.BuiltProgram(t), "tickets", "list", "--db", p.File) // carries nothing out and does not ask
	if code != 0 {
		t.Errorf("tickets list exits %d: %s", code, stderr)
	}
	if _, stderr, code = e2etest.Run(t, nil, e2etest.BuiltProgram(t), "targets", "local", "refund", "--i-know", "--db", p.File); code != 0 {
		t.Errorf("targets local exits %d: %s", code, stderr)
	}
	must(p.Serve("", "--schedule", "@every 1s"))(t)
	if err := p.UntilDrained(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := must(p.Query(t.Context(), `SELECT status || (SELECT count(*) FROM external_effects_log) FROM outbox`))(t); got != "done1" {
		t.Errorf("%s", got)
	}
}

// Whatever is done to a ticket, its body stays the same, byte for byte. Its key changes only with the retry of a refusal.
func TestSameLetterWhateverHappens(t *testing.T) {
	testrun.Slow(t, "starts several servers")
	t.Parallel()
	p := shoptest.OnFile(t, e2etest.BuiltProgram(t))
	s := must(p.Serve("", "--no-relay"))(t)
	w := must(p.World("24h"))(t)
	must(0, p.Client.Credit(t.Context(), s.URL, "CUS-7", "0"))(t)
	order := "ORD \"1\" ñ"
	if a := must(p.Client.Order(t.Context(), s.URL, harness.OrderBody("EVT-1", order, "CUS-7", "2154.10", harness.Line{SKU: "A", Quantity: 1})))(t); a.Code != 200 {
		t.Fatal(a)
	}
	faults := func(list string) {
		t.Helper()
		if a := must(p.Client.Do(t.Context(), http.MethodPut, w.URL+"/faults", `{"faults":[`+list+`]}`))(t); a.Code != 200 {
			t.Fatal(a)
		}
	}
	relayUntil := func(state, crash string) {
		t.Helper()
		r := must(p.Relay("relay", crash, p.ToWorld(w, []string{"--shop", "none"})...))(t)
		if crash != "" {
			if err := r.WaitKilled(t.Context()); err != nil {
				t.Fatal(err)
			}
			return
		}
		if err := p.Until(t.Context(), `SELECT status FROM outbox`, state); err != nil {
			t.Fatal(err)
		}
		r.ExpectEnd()
		r.Kill()
		<-r.Gone
	}
	act := func(path, body string) {
		t.Helper()
		if a := must(p.Client.Do(t.Context(), http.MethodPost, s.URL+"/api/tickets/1/"+path, body))(t); a.Code != 200 {
			t.Fatal(a)
		}
	}
	faults(`"refund:422:1"`) // rejected at first: dead, and retried by hand
	relayUntil("dead", "")
	act("retry", "")
	faults(`"refund:perform-then-reset:1","refund:422:*"`) // then it happens without an answer, and is refused from then on
	relayUntil("", "effect.after_send")
	relayUntil("review", "")
	faults(``)
	act("retry", `{"confirm":"send again"}`)
	relayUntil("done", "")
	res := must(http.Get(w.URL + "/requests"))(t)
	defer res.Body.Close()
	var requests []struct {
		Method, Path, Key string
		Hash              string `json:"body_hash"`
	}
	if err := json.NewDecoder(res.Body).Decode(&requests); err != nil {
		t.Fatal(err)
	}
	seen := map[string]int{}
	for _, r := range requests[1:] {
		seen[r.Key+" "+r.Hash]++
	}
	if len(seen) != 1 || len(requests) < 5 || requests[0].Key != "refund:ORD%20%221%22%20%C3%B1" ||
		requests[1].Key == requests[0].Key || requests[1].Hash != requests[0].Hash {
		t.Errorf("%d requests, letters %v", len(requests), seen)
	}
	if did := worldEffects(t, w); did["refund:"+order] != 1 {
		t.Errorf("%v", did)
	}
}

// Killed again and again after the gateway's answer and before it is written down: requests repeat with the same
// key, effects do not, and the queue empties.
func TestKilledAfterEveryAnswer(t *testing.T) {
	testrun.Long(t, "a soak")
	t.Parallel()
	const tickets = 40
	p := shoptest.OnFile(t, e2etest.BuiltProgram(t))
	if err := p.EndAll(t.Context(), must(p.Serve("", "--no-relay"))(t)); err != nil {
		t.Fatal(err)
	}
	w := must(p.World("24h"))(t)
	for i := range tickets {
		if err := p.InsertRefund(t.Context(), fmt.Sprintf("refund:O-%d", i), fmt.Sprintf("O-%d", i)); err != nil {
			t.Fatal(err)
		}
	}
	kills := 0
	// Each relay lives one answer longer. With a fixed life, progress would depend on a commit that outruns the kill.
	for i := 0; ; i++ {
		r := must(p.Relay("relay", fmt.Sprintf("effect.after_send:%d", 1+i), append(p.ToWorld(w, nil), "--refund-concurrency", "4")...))(t)
		r.ExpectEnd()
		select {
		case <-r.Gone:
			kills++
			continue
		case <-waitDrained(t, p, r):
		}
		r.Kill()
		<-r.Gone
		break
	}
	did := worldEffects(t, w)
	for i := range tickets {
		if n := did[fmt.Sprintf("refund:O-%d", i)]; n != 1 {
			t.Errorf("refund:O-%d happened %d times", i, n)
		}
	}
	if got := must(p.Query(t.Context(), `SELECT count(*) FROM outbox WHERE status = 'done'`))(t); got != fmt.Sprint(tickets) || kills < 5 {
		t.Errorf("%s done after %d kills", got, kills)
	}
}

// The program refuses unsafe settings, in one sentence that names both settings.
func TestLeaseUnderTwiceTheTimeout(t *testing.T) {
	t.Parallel()
	_, stderr, code := e2etest.Run(t, nil, e2etest.BuiltProgram(t), "relay", "--db", filepath.Join(t.TempDir(), "x.db"), "--lease", "20s", "--refund-url", "http://127.0.0.1:1/", "--refund-timeout", "30s")
	if code != 2 || !strings.Contains(stderr, "--lease 20s") || !strings.Contains(stderr, "--refund-timeout 30s") || strings.Count(stderr, "\n") != 1 {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}

// Rows of the file are for a person too: the story of a refund that went out for real.
func TestStoryOfARemoteRefund(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	p := shoptest.OnMigrated(t)
	s := must(p.Serve("", "--no-relay"))(t)
	w := must(p.World("24h"))(t)
	must(0, p.Client.Credit(t.Context(), s.URL, "CUS-7", "0"))(t)
	if a := must(p.Client.Order(t.Context(), s.URL, harness.OrderBody("EVT-1", "ORD-1", "CUS-7", "5", harness.Line{SKU: "A", Quantity: 1})))(t); a.Code != 200 {
		t.Fatal(a)
	}
	if a := must(p.Client.Do(t.Context(), http.MethodPut, w.URL+"/faults", `{"faults":["refund:perform-then-500:1"]}`))(t); a.Code != 200 {
		t.Fatal(a)
	}
	must(p.Relay("relay", "", p.ToWorld(w, nil)...))(t)
	if err := p.UntilDrained(t.Context()); err != nil {
		t.Fatal(err)
	}
	stdout, stderr, code := e2etest.Run(t, nil, e2etest.BuiltProgram(t), "order", "show", "ORD-1", "--db", p.File)
	for _, want := range []string{"ticket 1: sent to " + w.URL + "/refunds", "unknown: 500", "reference refund_000001", "noted as done (remote)", "refund: 1 effect"} {
		if !strings.Contains(stdout, want) {
			t.Errorf("%q does not stand in the story (exit %d, %s):\n%s", want, code, stderr, stdout)
		}
	}
}

// breaking is a gateway that honours keys and lets connections stand; the first letter of a key meets what brk makes
// of its number.
type breaking struct {
	*httptest.Server
	connections atomic.Int64
	mu          sync.Mutex
	asked       map[string]int // letters by key
	did         map[string]bool
}

func newBreaking(t *testing.T, brk func(n int, connection net.Conn, perform func())) *breaking {
	t.Helper()
	g := &breaking{asked: map[string]int{}, did: map[string]bool{}}
	g.Server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		key := r.Header.Get("Idempotency-Key")
		g.mu.Lock()
		g.asked[key]++
		first, n := g.asked[key] == 1, len(g.asked)
		g.mu.Unlock()
		perform := func() {
			g.mu.Lock()
			defer g.mu.Unlock()
			g.did[key] = true
		}
		if first && brk != nil && n%10 == 0 {
			c, _, err := w.(http.Hijacker).Hijack()
			if err != nil {
				t.Error(err)
				return
			}
			defer c.Close()
			brk(n/10, c, perform)
			return
		}
		perform()
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `{"id":"rf_`+key+`"}`)
	}))
	g.Config.ConnState = func(_ net.Conn, s http.ConnState) {
		if s == http.StateNew {
			g.connections.Add(1)
		}
	}
	g.Start()
	t.Cleanup(g.Close)
	return g
}

// refundsTo lets a relay bring n refunds to a gateway, and returns the proof whose file it was.
func refundsTo(t *testing.T, g *breaking, n int, flags ...string) *prove.Proof {
	t.Helper()
	p := shoptest.OnFile(t, e2etest.BuiltProgram(t))
	if err := p.EndAll(t.Context(), must(p.Serve("", "--no-relay"))(t)); err != nil {
		t.Fatal(err)
	}
	if err := p.ExecOutside(t.Context(), e2etest.ManyRefunds(n), int64(n)); err != nil {
		t.Fatal(err)
	}
	r := must(p.Relay("relay", "", append([]string{"--refund-url", g.URL + "/refunds", "--refund-key-ttl", "24h", "--refund-rate", "0"}, flags...)...))(t)
	if err := p.UntilDrained(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := p.EndAll(t.Context(), r); err != nil {
		t.Fatal(err)
	}
	return p
}

// A target that honours no keys gets each letter on a connection that carried nothing before.
func TestConnectionsOfATargetWithoutKeys(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	const letters = 20
	for ttl, shared := range map[string]bool{"24h": true, "0s": false} {
		g := newBreaking(t, nil)
		refundsTo(t, g, letters, "--refund-key-ttl", ttl, "--refund-concurrency", "1")
		if n := g.connections.Load(); shared != (n < letters) || n > letters {
			t.Errorf("--refund-key-ttl %s: %d connections for %d letters", ttl, n, letters)
		}
	}
}

// A gateway whose connections break as they are used again, with and without the refund: all go out, each once, and no
// person is asked.
func TestConnectionsThatBreak(t *testing.T) {
	testrun.Slow(t, "starts several servers")
	t.Parallel()
	const refunds = 500
	g := newBreaking(t, func(n int, c net.Conn, perform func()) {
		switch n % 5 {
		case 0: // not done, and closed
		case 1: // not done, and reset
			_ = c.(*net.TCPConn).SetLinger(0)
		case 2: // done, and closed
			perform()
		case 3: // done, and half an answer
			perform()
			_, _ = io.WriteString(c, "HTTP/1.1 200 OK\r\nContent-Length: 20\r\n\r\n{\"id\":")
		case 4: // done and answered, and closed without a word
			perform()
			_, _ = io.WriteString(c, "HTTP/1.1 200 OK\r\nContent-Length: 8\r\n\r\n{\"id\":1}")
		}
	})
	p := refundsTo(t, g, refunds, "--refund-concurrency", "16", "--retry-base", "10ms", "--retry-max", "50ms")
	p.Ask(t.Context(), `SELECT count(*) FROM outbox WHERE status = 'done';`, fmt.Sprint(refunds))
	p.Invariants(t.Context())
	if !p.OK() {
		t.Errorf("not every refund is done")
	}
	again := 0
	for key, n := range g.asked {
		if !g.did[key] || n > 2 {
			t.Errorf("%s: %d letters, done: %t", key, n, g.did[key])
		}
		again += n - 1
	}
	if want := refunds / 10 * 4 / 5; len(g.asked) != refunds || again != want {
		t.Errorf("%d refunds, %d sent again, want the %d that had no answer", len(g.asked), again, want)
	}
	if n := g.connections.Load(); n >= refunds {
		t.Errorf("%d connections: none was used again", n)
	}
}
