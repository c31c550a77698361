package effects

import (
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/outbox"
)

// A gateway that never ends its response costs one timeout, and at most one request.
func TestSendTimesOut(t *testing.T) {
	mute := func(c net.Conn, _ *evil) { _, _ = io.Copy(io.Discard, c) }
	for _, c := range []struct {
		name     string
		scheme   string
		do       func(net.Conn, *evil)
		evidence outbox.Evidence
		status   int
		requests int64
	}{
		{"no response", "http", hang, outbox.Unknown, 0, 1},
		{"a response that drips", "http", drip, outbox.Unknown, 200, 1},
		{"no TLS handshake", "https", mute, outbox.NotSent, 0, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				e := pipedGateway(t, c.do)
				url := strings.Replace(e.url, "http", c.scheme, 1) + "?token=secret"
				target := e.network.Target(TargetConfig{URL: url, Timeout: time.Second, Token: "secret"})
				began := time.Now()
				r := target.Send(t.Context(), requestWithKey("k"))
				if took := time.Since(began); took != time.Second {
					t.Errorf("the send took %s, want its timeout", took)
				}
				if r.Evidence != c.evidence || r.Status != c.status || !r.Unreachable {
					t.Errorf("%+v, want %s", r, c.evidence)
				}
				if !strings.Contains(r.Detail, "no answer in time") || strings.Contains(r.Detail, "secret") {
					t.Errorf("detail %q, want the timeout in it and no secret", r.Detail)
				}
				if n := e.requests.Load(); n != c.requests {
					t.Errorf("%d requests on the wire, want %d", n, c.requests)
				}
			})
		})
	}
}

func TestLookupTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := pipedGateway(t, hang)
		target := e.network.Target(TargetConfig{URL: e.url, LookupURL: e.url + "/{key}", Timeout: time.Second})
		f := target.Lookup(t.Context(), outbox.Outgoing{Key: "k"})
		if f.Lookup != outbox.CouldNotAsk || !f.Unreachable {
			t.Errorf("%+v", f)
		}
		if n := e.requests.Load(); n != 1 {
			t.Errorf("%d requests on the wire, want 1", n)
		}
	})
}
