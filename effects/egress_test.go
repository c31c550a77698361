package effects

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"comanda/store/outbox"
)

// Every client dials through the guard, and a connection that it refuses counts as not sent. Without the guard 0.0.0.0 would
// lead to this test's own server.
func TestRefusedConnectionIsNotSent(t *testing.T) {
	own := httptest.NewServer(http.NotFoundHandler())
	defer own.Close()
	at := strings.Replace(own.URL, "127.0.0.1", "0.0.0.0", 1)
	const reason = ": refused to connect to 0.0.0.0, which is no address of a machine"
	target := NewTarget(TargetConfig{URL: at + "/refunds?key=s3cret", LookupURL: at + "/{key}", Timeout: neverReached, Token: "t0k3n"}, nil)
	r := target.Send(t.Context(), outbox.Request{Key: "k", Body: []byte("{}")})
	if want := "not sent to " + at + reason; r.Evidence != outbox.NotSent || !r.Unreachable || r.Detail != want {
		t.Errorf("%+v", r)
	}
	f := target.Lookup(t.Context(), outbox.Outgoing{Key: "k"})
	if want := "asked " + at + reason; f.Lookup != outbox.CouldNotAsk || !f.Unreachable || f.Detail != want {
		t.Errorf("%+v", f)
	}
	if err := NewNotifier(at+"/hook", false, nil).Notify(t.Context(), "review", "onset", "text", time.Now()); err == nil || !strings.Contains(err.Error(), reason[2:]) {
		t.Errorf("an alert: %v", err)
	}
	if _, err := new(Network).PooledTransport(1).RoundTrip(httptest.NewRequest(http.MethodGet, at+"/credit", nil)); err == nil || !strings.Contains(err.Error(), reason[2:]) {
		t.Errorf("a question for credit: %v", err)
	}
}

// A token goes to the host that it was given for, whatever that answers and wherever else is asked.
func TestTokenGoesToOneHost(t *testing.T) {
	var strayed, arrived atomic.Int64
	other := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		arrived.Add(1)
		for _, values := range r.Header {
			if strings.Contains(strings.Join(values, " "), "t0k3n") {
				strayed.Add(1)
			}
		}
	}))
	defer other.Close()
	elsewhere := strings.Replace(other.URL, "127.0.0.1", "localhost", 1)
	for _, status := range []int{301, 302, 303, 307, 308} {
		for _, to := range []string{elsewhere, other.URL, "//" + other.Listener.Addr().String() + "/", "http://t0k3n@127.0.0.1:1/"} {
			e := rawGateway(t, answers(status, "{}", "Location: "+to, "Refresh: 0; url="+to))
			target := NewTarget(TargetConfig{URL: e.url, LookupURL: e.url + "?key={key}", Timeout: neverReached, Token: "t0k3n"}, nil)
			if r := target.Send(t.Context(), outbox.Request{Key: "k", Body: []byte("{}")}); r.Evidence != outbox.Unknown || r.Status != status || strings.Contains(r.Detail, "t0k3n") {
				t.Errorf("%d to %s: %+v", status, to, r)
			}
			if f := target.Lookup(t.Context(), outbox.Outgoing{Key: "k"}); f.Lookup != outbox.CouldNotAsk || f.Status != status {
				t.Errorf("%d to %s: %+v", status, to, f)
			}
			if e.requests.Load() != 2 {
				t.Errorf("%d requests", e.requests.Load())
			}
		}
	}
	if arrived.Load() != 0 {
		t.Errorf("%d redirects were followed", arrived.Load())
	}
	e := rawGateway(t, answers(200, `{"id":"1"}`))
	NewTarget(TargetConfig{URL: e.url, LookupURL: elsewhere + "/{key}", Timeout: neverReached, Token: "t0k3n"}, nil).Lookup(t.Context(), outbox.Outgoing{Key: "k"})
	if arrived.Load() != 1 || strayed.Load() != 0 {
		t.Errorf("another host was asked %d times, and saw the token %d times", arrived.Load(), strayed.Load())
	}
}
