package effects

import (
	"context"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"pgregory.net/rapid"

	"comanda/store"
	"comanda/store/outbox"
)

func quiet() *log.Logger { return log.New(io.Discard, "", 0) }

func TestWireKey(t *testing.T) {
	long := strings.Repeat("k", 256)
	for key, want := range map[string]string{
		"refund:ORD-2041":               "refund:ORD-2041",
		"refund:ORD ":                   "refund:ORD%20",
		" refund":                       "%20refund",
		"refund:Ñandú":                  "refund:%C3%91and%C3%BA",
		"a\"b\\c\td\x7f":                "a%22b%5Cc%09d%7F",
		outbox.Key("refund", "50%:off"): "refund:50%25%3Aoff",
		long[:255]:                      long[:255],
	} {
		if got := WireKey(key); got != want {
			t.Errorf("%q on the wire is %q, want %q", key, got, want)
		}
	}
	if got := WireKey(long); len(got) != len("comanda-")+64 || !strings.HasPrefix(got, "comanda-") || got == WireKey(long+"k") {
		t.Errorf("a long key on the wire: %q", got)
	}
}

// Keys of the director never share a wire form, and each survives a header.
func TestWireKeyIsInjective(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		part := rapid.StringN(1, 100, -1)
		a := outbox.Key("inventory", part.Draw(t, "order"), part.Draw(t, "sku"))
		b := outbox.Key("inventory", part.Draw(t, "other order"), part.Draw(t, "other sku"))
		if (a == b) != (WireKey(a) == WireKey(b)) {
			t.Fatalf("%q and %q on the wire: %q, %q", a, b, WireKey(a), WireKey(b))
		}
		w := WireKey(a)
		if len(w) > 255 || strings.TrimSpace(w) != w || strings.ContainsFunc(w, func(r rune) bool { return r < 0x21 || r > 0x7E }) {
			t.Fatalf("%q does not survive a header", w)
		}
	})
}

func TestBody(t *testing.T) {
	for payload, want := range map[string]string{
		`{"amount":2154.00,"currency":"MXN"}`:                  `{"order_id":"O<1>","effect_type":"refund","effect_key":"refund:O<1>","amount":2154.00,"currency":"MXN"}`,
		` { "sku" : "A&B" , "quantity" : 12e0 } `:              `{"order_id":"O<1>","effect_type":"refund","effect_key":"refund:O<1>","sku":"A&B","quantity":12e0}`,
		`{"order_id":"other","effect_key":1,"n":{"b":[1, 2]}}`: `{"order_id":"O<1>","effect_type":"refund","effect_key":"refund:O<1>","n":{"b":[1,2]}}`,
		`{}`:                           `{"order_id":"O<1>","effect_type":"refund","effect_key":"refund:O<1>"}`,
		`{"amount":90071992547409.93}`: `{"order_id":"O<1>","effect_type":"refund","effect_key":"refund:O<1>","amount":90071992547409.93}`,
		`{"amount":1e400}`:             `{"order_id":"O<1>","effect_type":"refund","effect_key":"refund:O<1>","amount":1e400}`,
	} {
		got, err := Body(payload, "O<1>", "refund", "refund:O<1>")
		if err != nil || string(got) != want {
			t.Errorf("%s\ngot  %s (%v)\nwant %s", payload, got, err, want)
		}
	}
	for _, payload := range []string{``, `[]`, `null`, `"x"`, `{"a":1,"a":2}`, `{"order_id":1,"order_id":2}`, `{"a":[{"b":1,"B":2}]}`, `{"a":{"\u212a":1,"k":2}}`, `{"a":1} {}`, `{"a":1`, `{"a":}`, `{"a":01}`, "{\"a\":\"\xff\"}"} {
		if got, err := Body(payload, "O", "refund", "k"); !errors.Is(err, store.ErrUndecodable) {
			t.Errorf("%s: %s, %v", payload, got, err)
		}
	}
}

func TestInventoryRelease(t *testing.T) {
	e := InventoryRelease{}
	if err := e.Check(`{"sku":"A","quantity":2}`); err != nil {
		t.Error(err)
	}
	if err := e.Check(`{"sku":"A"}`); !errors.Is(err, store.ErrUndecodable) {
		t.Errorf("%v", err)
	}
	if k := e.Kind(); k.TicketType != outbox.TicketInventoryRelease || k.LedgerType != outbox.LedgerRelease {
		t.Errorf("%+v", k)
	}
}

// No byte leaves of a request whose time is over, though no timer has said so yet.
func TestLateRequestStays(t *testing.T) {
	var got atomic.Int64
	srv := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { got.Add(1) }))
	defer srv.Close()
	target := NewTarget(TargetConfig{Name: "refund", URL: srv.URL, Timeout: time.Minute, Keep: 1}, nil)
	for i, ctx := range []context.Context{t.Context(), late{t.Context(), time.Now()}} { // the second has a connection already
		req, err := http.NewRequest(http.MethodPost, srv.URL, strings.NewReader("{}"))
		if err != nil {
			t.Fatal(err)
		}
		if x := target.roundTrip(ctx, target.sends, req); (x.err == nil) != (i == 0) || (x.kept != (i > 0) && x.err == nil) {
			t.Errorf("request %d: %+v", i, x)
		}
	}
	srv.Close() // waits for what has arrived
	if n := got.Load(); n != 1 {
		t.Errorf("%d requests arrived", n)
	}
}

// late is a context whose deadline has passed and whose timer has not fired.
type late struct {
	context.Context
	end time.Time
}

func (c late) Deadline() (time.Time, bool) { return c.end, true }
