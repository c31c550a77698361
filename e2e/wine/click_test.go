//go:build integration && linux

package wine

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"sync/atomic"
	"testing"

	"comanda/e2e/internal/e2etest"
)

func TestTwoDoubleClicksAtOnceOpenOneShop(t *testing.T) {
	d := newDesktop(t)
	first := d.doubleClick()
	second := d.doubleClick()
	d.awaitBrowser(first.process)
	d.awaitBrowser(second.process)
	if first.url != second.url {
		t.Fatalf("there are two servers: %s and %s", first.url, second.url)
	}
	e2etest.Patiently(second.output).Await(t, "one window to close", func() bool { return first.hasEnded() || second.hasEnded() })
	first.order("ORD-1", "accepted")
	first.call(http.MethodGet, "/manual/windows", "")
	d.closeWindow()
	first.succeeds()
	second.succeeds()
	mustContain(t, e2etest.ReadText(t, filepath.Join(d.appShop, "comanda.db.log")), "msg=stopped")
	mustNotExist(t, filepath.Join(d.dir, "comanda.db"))
}

func TestStartFromAShellIsNoDoubleClick(t *testing.T) {
	d := newDesktop(t)
	shell := d.openWindow(nil, "cmd", "/c", clickedName)
	shell.awaitLine("comanda is up")
	d.closeWindow()
	shell.succeeds()
	mustNotExist(t, d.appShop)
}

// takenAddress is one at which another program listens until the end of the test.
func takenAddress(t *testing.T) string {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))(t)
	t.Cleanup(func() { listener.Close() })
	return listener.Addr().String()
}

func TestDoubleClickShowsItsError(t *testing.T) {
	d := newDesktop(t)
	d.writeSettings("")
	d.doubleClick("COMANDA_ADDR="+takenAddress(t)).showsError("choose another port", windowsPath(d.dir)+`\comanda.toml`)
	d.writeSettings("batch = 0")
	d.doubleClick().showsError("--batch must be")
	mustNotExist(t, d.appShop)
}

func TestWindowClosedDuringASend(t *testing.T) {
	keys := make(chan string, 10)
	var requests atomic.Int32
	slowGateway := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		keys <- r.Header.Get("Idempotency-Key")
		if requests.Add(1) == 1 {
			<-r.Context().Done()
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `{"id":"re_1"}`)
	}))
	t.Cleanup(slowGateway.Close)
	// With these limits only the closed window can end the send.
	env := []string{"COMANDA_REFUND_URL=" + slowGateway.URL + "/refunds", "COMANDA_REFUND_KEY_TTL=24h", "COMANDA_REFUND_TIMEOUT=5m", "COMANDA_LEASE=1h", "COMANDA_STOP_WAIT=1h",
		"COMANDA_REQUIRE_LOGIN=false"}
	d := newDesktop(t)
	w := d.doubleClick(env...)
	d.awaitBrowser(w.process)
	w.giveNoCredit()
	w.order("ORD-1", "accepted")
	e2etest.Patiently(w.output).Await(t, "the send", func() bool { return len(keys) > 0 })
	d.closeWindow()
	w.succeeds()
	mustNotExist(t, filepath.Join(d.appShop, "comanda.db-wal"))

	w = d.doubleClick(env...)
	d.awaitBrowser(w.process)
	w.awaitTickets("done", 1)
	if len(keys) != 2 {
		t.Fatalf("the gateway got %d requests, want 2", len(keys))
	}
	first := <-keys
	if second := <-keys; second != first {
		t.Errorf("the keys differ: %q and %q", first, second)
	}
}
