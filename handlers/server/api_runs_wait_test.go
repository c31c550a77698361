package server

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/lab/testrun"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// The callers that wait leave room for the request that ends their wait.
func TestCallersWaitForTheirRuns(t *testing.T) {
	r := newRig(t)
	a := answered{r, map[string]bool{}}
	r.srv.api.LedgerTypes = map[string]string{"checkout": "checkout"}
	awaitCallers := func(n int) {
		t.Helper()
		for began := time.Now(); r.srv.api.Waiters.Len() != n; time.Sleep(time.Millisecond) {
			if time.Since(began) > 50*time.Second {
				t.Fatalf("%d callers wait, want %d", r.srv.api.Waiters.Len(), n)
			}
		}
	}
	a.do("GET", "/api/runs?key=k0&wait=1ms", "", 200).wants(200, "no run has this key")
	var callers sync.WaitGroup
	for i := range maxInFlight {
		callers.Go(func() {
			request := httptest.NewRequest("GET", fmt.Sprint("http://127.0.0.1/api/runs?wait=1h&key=k", i), nil)
			request.RemoteAddr = "127.0.0.1:1"
			response := httptest.NewRecorder()
			r.srv.ServeHTTP(response, request)
			if response.Code != 200 && !strings.Contains(response.Body.String(), "comanda is stopping") {
				t.Errorf("a caller gets %d %s", response.Code, response.Body)
			}
		})
	}
	awaitCallers(maxInFlight)
	a.do("GET", "/api/runs?key=k&wait=1h", "", 503)
	r.update(func(tx *outbox.Tx) error {
		return runs.In(tx).SetWorkflows([]workflow.Definition{{Name: "checkout", Steps: []workflow.Step{{Name: "pay", Effect: "pay"}}}}, "test")
	})
	// A start is not refused once its ticket is on disk.
	a.do("POST", "/api/runs?wait=1h", `{"aggregate_id":"A","effect_type":"checkout","idempotency_key":"k0","payload":{}}`, 200).wants(200, "not_started")
	a.do("POST", "/api/tickets/1/discard", `{"reason":"test"}`, 200)
	awaitCallers(maxInFlight - 1)
	r.srv.EndWaits()
	awaitCallers(0)
	callers.Wait()
}

// waiting makes a request in the background, and returns once it waits.
func (r *rig) waiting(method, path, body string, key ...string) <-chan reply {
	before := r.srv.api.Waiters.Len()
	answer := make(chan reply, 1)
	go func() { answer <- r.do(method, path, body, append(key, "Content-Type", "application/json")...) }()
	testrun.Await(r.t, "the caller to wait", func() bool { return r.srv.api.Waiters.Len() > before || len(answer) > 0 })
	return answer
}

func TestWaitingCallersHoldNoBody(t *testing.T) {
	testrun.Slow(t, "sends large bodies")
	r := limitedRig(t)
	const callers, size = 20, 900_000 // more than mostBodies together
	heap := func() int64 {
		runtime.GC()
		runtime.GC() // the first leaves what is in pools
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	document := `{"document":"` + strings.Repeat("x", size) + `"}`
	before := heap()
	var conns []net.Conn // a client of net/http would keep each body in this process
	for i := range callers {
		ticket := ticketJSON("expense", fmt.Sprint("large", i), document)
		conn := r.announce("/api/runs?wait=1m&results=false", len(ticket), "")
		fmt.Fprint(conn, ticket)
		conns = append(conns, conn)
		testrun.Await(t, fmt.Sprint("caller ", i, " to wait"), func() bool { return r.srv.api.Waiters.Len() == i+1 })
	}
	if counted, grown := r.srv.bodyBytes.Load(), heap()-before; counted != 0 || grown > callers*size/2 {
		t.Errorf("%d bytes are counted, and the heap has grown by %d", counted, grown)
	}
	r.srv.EndWaits()
	for _, conn := range conns {
		res, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil {
			t.Fatal(err)
		}
		if res.StatusCode == 200 && res.Close {
			t.Error("the connection is not kept")
		}
	}
	r.http.Close()
	if counted := r.srv.bodyBytes.Load(); counted != 0 {
		t.Errorf("%d bytes are counted at the end", counted)
	}
}

func TestWaitEndsWithItsToken(t *testing.T) {
	testrun.Slow(t, "waits for a check of the token")
	r := limitedRig(t)
	revoke := func(name string) {
		r.update(func(tx *outbox.Tx) error {
			_, err := login.In(tx).RevokeToken(name, "test")
			return err
		})
	}
	limits := login.Limits{Tickets: []string{"expense"}}
	gone, late, kept := r.limitedToken("gone", limits), r.limitedToken("late", limits), r.limitedToken("kept", limits)
	byKey := r.waiting("GET", "/api/runs?key=k1&wait=1m", "", gone...)
	byID := r.waiting("GET", "/api/runs/1?wait=1m", "", gone...)
	start := r.waiting("POST", "/api/runs?wait=1m", ticketJSON("expense", "new", "{}"), gone...)
	revokedLate := r.waiting("GET", "/api/runs/1?wait=1m", "", late...)
	other := r.waiting("GET", "/api/runs/1?wait=1m", "", kept...)
	revoke("gone")
	testrun.Await(t, "the three waits to end", func() bool { return r.srv.api.Waiters.Len() == 2 })
	(<-byKey).wants(401)
	(<-byID).wants(401)
	(<-start).wants(401, "the start was accepted")

	revoke("late") // and its wait ends before the next check
	r.srv.EndWaits()
	(<-revokedLate).wants(401)
	(<-other).wants(200)
}
