//go:build linux

package kits

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync"
	"sync/atomic"
	"testing"
)

// network gives both processes an address that outlasts a restart, and lets a case step in.
type network struct {
	appFront, comandaFront, pointsURL string
	appURL, comandaURL                atomic.Pointer[url.URL]

	interceptor atomic.Pointer[interceptor]
	pointHook   atomic.Pointer[func(visit)]
	apiRequests atomic.Int64
}

// interceptor sees each request of comanda, and returns true if it has responded in place of the application.
type interceptor func(w http.ResponseWriter, sent request) bool

// visit says that a function has reached a point. The function goes on when the hook returns.
type visit struct{ point, note, key string }

// callPoints are those of a transactional function, in their order.
var callPoints = []string{"before the function", "after the write", "before the commit", "after the commit"}

func (n *network) intercept(hook interceptor) { n.interceptor.Store(&hook) }
func (n *network) atPoints(hook func(visit))  { n.pointHook.Store(&hook) }

func (n *network) listen(t *testing.T) {
	n.intercept(nil)
	n.atPoints(nil)
	start := func(handler http.HandlerFunc) string {
		server := httptest.NewServer(handler)
		t.Cleanup(server.Close)
		return server.URL
	}
	n.pointsURL = start(func(_ http.ResponseWriter, req *http.Request) {
		if hook := *n.pointHook.Load(); hook != nil {
			hook(visit{req.FormValue("point"), req.FormValue("note"), req.FormValue("key")})
		}
	})
	n.comandaFront = start(func(w http.ResponseWriter, req *http.Request) {
		n.apiRequests.Add(1)
		forward(w, req, n.comandaURL.Load())
	})
	n.appFront = start(func(w http.ResponseWriter, req *http.Request) {
		sent := request{header: req.Header.Clone()}
		sent.body, _ = io.ReadAll(req.Body)
		_ = json.Unmarshal(sent.body, &sent)
		if hook := *n.interceptor.Load(); hook == nil || !hook(w, sent) {
			req.Body = io.NopCloser(bytes.NewReader(sent.body))
			forward(w, req, n.appURL.Load())
		}
	})
}

var transport = &http.Transport{DisableKeepAlives: true}

// forward cuts the connection if the process is gone.
func forward(w http.ResponseWriter, req *http.Request, to *url.URL) {
	proxy := httputil.ReverseProxy{
		Transport:    transport,
		Rewrite:      func(r *httputil.ProxyRequest) { r.SetURL(to) },
		ErrorHandler: func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) },
	}
	proxy.ServeHTTP(w, req)
}

// hold stops the first function that reaches a point with a note. reached gets that visit.
func (n *network) hold(t *testing.T, point, note string) (reached <-chan visit, release func()) {
	visits, released := make(chan visit, 1), make(chan struct{})
	var isTaken atomic.Bool
	n.atPoints(func(v visit) {
		if v.point == point && v.note == note && !isTaken.Swap(true) {
			visits <- v
			<-released
		}
	})
	release = sync.OnceFunc(func() { close(released) })
	t.Cleanup(release)
	return visits, release
}
