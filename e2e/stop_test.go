package e2e

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

// A server dies with a thousand tickets on the rail and a hundred of them claimed: the next one goes on long before
// the lease would have ended, and carries all of them out once.
func TestThousandWaitAfterAKill(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	const lease = time.Hour // the outbox drains only if nobody waits for it
	p := shoptest.OnMigrated(t)
	if err := p.EndAll(t.Context(), must(p.Serve("", "--no-relay"))(t)); err != nil {
		t.Fatal(err)
	}
	if err := p.ExecOutside(t.Context(), `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key)
WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1000)
SELECT 'ORD-' || i, 'issue_refund', '{"amount":2154.00,"currency":"MXN"}', 'refund:ORD-' || i FROM n`, 1000); err != nil {
		t.Fatal(err)
	}
	doomed, err := p.Serve("relay.claimed", "--lease", lease.String())
	if doomed == nil {
		t.Fatal(err)
	}
	if err := doomed.WaitKilled(t.Context()); err != nil { // perhaps before it listened
		t.Fatal(err)
	}
	if got := must(p.Query(t.Context(), `SELECT count(*), sum(status = 'processing') FROM outbox WHERE status <> 'done'`))(t); got != "1000 | 100" {
		t.Fatalf("after the kill: %s", got)
	}
	again := must(p.Serve("", "--lease", lease.String()))(t)
	if err := p.UntilDrained(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := must(p.Query(t.Context(), `SELECT count(*), count(DISTINCT effect_key) FROM external_effects_log`))(t); got != "1000 | 1000" {
		t.Errorf("effects: %s", got)
	}
	if err := p.EndAll(t.Context(), again); err != nil {
		t.Error(err)
	}
}

// slowGateway answers a refund once it is let go; came tells that one has arrived.
func slowGateway(t *testing.T) (url string, came <-chan string, let chan<- struct{}) {
	arrived, mayAnswer := make(chan string, 10), make(chan struct{}, 10)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body) // only then does the server hear of a client that goes away
		arrived <- r.Header.Get("Idempotency-Key")
		select {
		case <-mayAnswer:
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprint(w, `{"id":"rf_1","status":"succeeded"}`)
		case <-r.Context().Done():
		case <-t.Context().Done():
		}
	}))
	t.Cleanup(s.Close)
	return s.URL, arrived, mayAnswer
}

// A server that is asked to end while a refund is on its way waits for the answer; asked twice it ends at once, and
// the ticket stays as it was claimed: the next start sends it again under the same key.
func TestEndWhileSending(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	p := shoptest.OnMigrated(t)
	url, came, let := slowGateway(t)
	gateway := []string{"--refund-url", url, "--refund-key-ttl", "24h", "--refund-timeout", "20s", "--lease", "60s"}
	key := func() string {
		t.Helper()
		select {
		case k := <-came:
			return k
		case <-time.After(harness.Patience):
			t.Fatal("nothing was sent")
			return ""
		}
	}
	order := func(s *harness.Child, id string) {
		t.Helper()
		must(0, p.Client.Credit(t.Context(), s.URL, "CUS-7", "0"))(t)
		if a := must(p.Client.Order(t.Context(), s.URL, harness.OrderBody("EVT-"+id, id, "CUS-7", "5", harness.Line{SKU: "A", Quantity: 1})))(t); a.Code != http.StatusOK {
			t.Fatal(a)
		}
		p.Client.Close()
	}
	row := func(id string) string {
		t.Helper()
		return must(p.Query(t.Context(), `SELECT status, attempts, failures, (SELECT count(*) FROM attempts WHERE ticket_id = outbox.id AND outcome = 'done')
			FROM outbox WHERE aggregate_id = '`+id+`'`))(t)
	}

	s := must(p.Serve("", gateway...))(t)
	order(s, "ORD-1")
	key()
	stopping := s.Watch(`"msg":"stopped"`)
	s.ExpectEnd()
	s.Terminate()
	let <- struct{}{}
	if err := s.WaitGone(t.Context()); err != nil || s.Killed || s.Code != 0 {
		t.Errorf("asked to end, it ended with %d (%v)", s.Code, err)
	}
	must(s.Await(t.Context(), stopping, "its end"))(t)
	if got := row("ORD-1"); got != "done | 1 | 0 | 1" {
		t.Errorf("answered while it was ending: %s", got)
	}

	s = must(p.Serve("", gateway...))(t)
	order(s, "ORD-2")
	sent := key()
	s.ExpectEnd()
	s.Terminate()
	if err := awaitRefused(t.Context(), s.URL); err != nil { // it has heard of the first
		t.Fatal(err)
	}
	if got := row("ORD-2"); got != "processing | 1 | 0 | 0" {
		t.Errorf("while it ends: %s", got)
	}
	s.Terminate()
	if err := s.WaitGone(t.Context()); err != nil {
		t.Fatal(err)
	}
	if s.Code != -1 { // a process that a signal has ended has no exit code
		t.Errorf("asked twice, it finished its shutdown and exited with %d", s.Code)
	}
	if got := row("ORD-2"); got != "processing | 1 | 0 | 0" {
		t.Errorf("left as %s, want it claimed", got)
	}

	s = must(p.Serve("", gateway...))(t)
	if again := key(); again != sent {
		t.Errorf("sent as %q, then as %q", sent, again)
	}
	let <- struct{}{}
	if err := p.UntilDrained(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := row("ORD-2"); got != "done | 2 | 0 | 1" {
		t.Errorf("in the end: %s", got)
	}
	if err := p.EndAll(t.Context(), s); err != nil {
		t.Error(err)
	}
}

// awaitRefused waits until the address refuses connections.
func awaitRefused(ctx context.Context, base string) error {
	ctx, cancel := context.WithTimeout(ctx, harness.Patience)
	defer cancel()
	for {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, base+"/healthz", nil)
		if err != nil {
			return err
		}
		req.Close = true
		res, err := http.DefaultClient.Do(req)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			return nil
		}
		_ = res.Body.Close()
		time.Sleep(10 * time.Millisecond)
	}
}

// Another process holds the file for longer than anybody waits for it: the server promises nothing, says so, stays,
// and goes on by itself when the file is free.
func TestFileHeldByAnother(t *testing.T) {
	testrun.Slow(t, "waits in real time")
	t.Parallel()
	p := shoptest.OnFile(t, e2etest.BuiltProgram(t))
	s := must(p.Serve(""))(t)
	o := must(harness.OpenOutside(p.File))(t)
	defer o.Close()
	must(o.Exec(t.Context(), `BEGIN EXCLUSIVE`))(t)
	a := must(p.Client.Order(t.Context(), s.URL, harness.OrderBody("EVT-1", "ORD-1", "CUS-7", "5", harness.Line{SKU: "A", Quantity: 1})))(t)
	if a.Code != http.StatusServiceUnavailable || a.RetryAfter == "" || !strings.Contains(a.Text, "busy") {
		t.Errorf("an order while the file is held: %s, Retry-After %q", a, a.RetryAfter)
	}
	if a := must(p.Client.Do(t.Context(), http.MethodGet, s.URL+"/readyz", ""))(t); a.Code != http.StatusServiceUnavailable || !strings.Contains(a.Text, `"reason":"`) {
		t.Errorf("/readyz: %s", a)
	}
	if a := must(p.Client.Do(t.Context(), http.MethodGet, s.URL+"/healthz", ""))(t); a.Code != http.StatusOK {
		t.Errorf("/healthz: %s", a)
	}
	must(o.Exec(t.Context(), `ROLLBACK`))(t)
	// The writer polls for the lock, so the very next request may still be told that it waits.
	e2etest.Patiently(nil).Await(t, "/readyz when the file is free", func() bool {
		return must(p.Client.Do(t.Context(), http.MethodGet, s.URL+"/readyz", ""))(t).Code == http.StatusOK
	})
	if a := must(p.Client.Order(t.Context(), s.URL, harness.OrderBody("EVT-1", "ORD-1", "CUS-7", "5", harness.Line{SKU: "A", Quantity: 1})))(t); a.Code != http.StatusOK || a.Body.Status != "accepted" {
		t.Errorf("the same order again: %s", a)
	}
	if err := p.UntilDrained(t.Context()); err != nil {
		t.Error(err)
	}
	if err := p.EndAll(t.Context(), s); err != nil {
		t.Error(err)
	}
}

// A clock that stands before the file's last row is said once at the start, and holds nothing up.
func TestClockBehindTheFileIsSaid(t *testing.T) {
	testrun.Slow(t, "waits in real time")
	t.Parallel()
	p := shoptest.OnFile(t, e2etest.BuiltProgram(t))
	if err := p.EndAll(t.Context(), must(p.Serve("", "--no-relay"))(t)); err != nil {
		t.Fatal(err)
	}
	if err := p.ExecOutside(t.Context(), fmt.Sprintf(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, created_at)
VALUES ('ORD-1', 'issue_refund', '{"amount":2154.00,"currency":"MXN"}', 'refund:ORD-1', %d)`, time.Now().Add(56*365*24*time.Hour).UnixMilli()), 1); err != nil {
		t.Fatal(err)
	}
	s := must(p.Serve(""))(t)
	if a := must(p.Client.Order(t.Context(), s.URL, harness.OrderBody("EVT-2", "ORD-2", "CUS-7", "5", harness.Line{SKU: "A", Quantity: 1})))(t); a.Code != http.StatusOK {
		t.Errorf("%s", a)
	}
	if err := p.UntilDrained(t.Context()); err != nil {
		t.Error(err)
	}
	s.Mu.Lock()
	log := strings.Join(s.Tail, "\n")
	s.Mu.Unlock()
	if strings.Count(log, "the clock stands before the last row of the file") != 1 || !strings.Contains(log, `"behind":"490`) {
		t.Errorf("%s", log)
	}
	if doctor, _, code := e2etest.Run(t, nil, e2etest.BuiltProgram(t), "doctor", "--db", p.File); code != 0 || !strings.Contains(doctor, "the clock stands 490") {
		t.Errorf("doctor exits %d: %s", code, doctor)
	}
}

// Pages that listen do not hold up a stop: their streams end with the server.
func TestStreamsEndWithTheServer(t *testing.T) {
	t.Parallel()
	p := shoptest.OnMigrated(t)
	s := must(p.Serve(""))(t)
	var streams []io.Reader
	for range 5 {
		res := must(http.Get(s.URL + "/events"))(t)
		t.Cleanup(func() { _ = res.Body.Close() })
		if res.StatusCode != 200 || res.Header.Get("Content-Type") != "text/event-stream" {
			t.Fatalf("%s %v", res.Status, res.Header)
		}
		streams = append(streams, res.Body)
	}
	if err := s.EndGently(t.Context()); err != nil {
		t.Fatal(err)
	}
	// A stream that holds up the stop is cut off after the grace period, and then lacks its last chunk.
	for _, stream := range streams {
		if _, err := io.Copy(io.Discard, stream); err != nil {
			t.Errorf("a stream was cut off: %v", err)
		}
	}
}
