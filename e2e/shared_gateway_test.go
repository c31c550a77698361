package e2e

import (
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

// Two shops on one gateway account each refund their order 1001. A third file under the first one's name gets the first
// one's answer, and does not take it for its own.
func TestFilesThatShareAGateway(t *testing.T) {
	testrun.Slow(t, "starts several servers")
	t.Parallel()
	ctx := t.Context()
	for _, form := range testrun.Size([]string{"plain"}, []string{"plain", "uuid"}) {
		w := must(shoptest.OnFile(t, e2etest.BuiltProgram(t)).World("24h"))(t)
		refund := func(want string, effects int, flags ...string) (shop string) {
			t.Helper()
			p := shoptest.OnFile(t, e2etest.BuiltProgram(t))
			flags = append(flags, "--refund-lookup-url", "--refund-key-form", form)
			must(p.Relay("relay", "", p.ToWorld(w, flags)...))(t)
			if err := p.InsertRefund(ctx, "refund:1001", "1001"); err != nil {
				t.Fatal(err)
			}
			if err := p.UntilDrained(ctx); err != nil {
				t.Fatal(err)
			}
			got := must(p.Query(ctx, `SELECT status, (SELECT count(*) FROM ledger WHERE effect_key = 'refund:1001') FROM outbox`))(t)
			if did := worldEffects(t, w)["refund:1001"]; got != want || did != effects {
				t.Errorf("%v: state and ledger rows %q after %d refunds, want %q after %d", flags, got, did, want, effects)
			}
			return must(p.Query(ctx, `SELECT name FROM shop`))(t)
		}
		first := refund("done | 1", 1)
		refund("done | 1", 2)
		refund("review | 0", 2, "--shop", first)
	}
}

// A relay is stopped for longer than its time-out, with more sends under way than make a target offline.
func TestPausedRelayIsNoOutage(t *testing.T) {
	testrun.Long(t, "a pause longer than a time-out")
	t.Parallel()
	const refunds, timeout = 8, 3 * time.Second
	var sends atomic.Int64
	underWay := make(chan struct{})
	gateway := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		n := sends.Add(1)
		if n == refunds {
			close(underWay)
		}
		if n <= refunds { // an answer would race with the time-out when the relay goes on
			<-r.Context().Done()
			return
		}
		_, _ = io.WriteString(w, `{"id":"re_1"}`)
	}))
	t.Cleanup(gateway.Close)
	ctx, p := t.Context(), shoptest.OnFile(t, e2etest.BuiltProgram(t))
	r := must(p.Relay("relay", "", append(prove.TimeoutFlags(timeout), "--refund-url", gateway.URL, "--refund-key-ttl", "24h", "--refund-rate", "0", "--refund-concurrency", "8", "--retry-base", "10ms")...))(t)
	offline := r.Watch("target is offline")
	if err := p.ExecOutside(ctx, e2etest.ManyRefunds(refunds), refunds); err != nil {
		t.Fatal(err)
	}
	select {
	case <-underWay:
	case <-time.After(harness.Patience):
		t.Fatalf("only %d sends arrived", sends.Load())
	}
	r.Halt()
	time.Sleep(timeout + time.Second)
	r.Resume()
	if err := p.UntilDrained(ctx); err != nil {
		t.Fatal(err)
	}
	got := must(p.Query(ctx, `SELECT DISTINCT status, failures, (SELECT missed + reached_seq FROM targets WHERE name = 'refund') FROM outbox`))(t)
	if got != "done | 0 | 0" || len(offline) > 0 {
		t.Errorf("state, failures and traces of a miss: %s; logged as offline: %t", got, len(offline) > 0)
	}
}
