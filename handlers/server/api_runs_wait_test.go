package server

import (
	"fmt"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"comanda/schema/workflow"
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
