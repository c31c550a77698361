//go:build integration

package released

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"
)

// stepService carries out the steps of workflows. It honours no idempotency key, so that every repeat shows.
type stepService struct {
	Done []string // the keys that a lookup finds

	mu       sync.Mutex
	requests []string       // "AGGREGATE ACTION KEY BODY", oldest first
	failures map[string]int // the status for "AGGREGATE ACTION", which is given once
}

func (v *stepService) post(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	var payload struct {
		Aggregate string `json:"order_id"`
	}
	if err := json.Unmarshal(body, &payload); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	step := payload.Aggregate + " " + path.Base(r.URL.Path)
	key := r.Header.Get("Idempotency-Key")

	v.mu.Lock()
	defer v.mu.Unlock()
	v.requests = append(v.requests, step+" "+key+" "+string(body))
	w.Header().Set("Content-Type", "application/json")
	status, fails := v.failures[step]
	if fails {
		delete(v.failures, step)
		w.WriteHeader(status)
		fmt.Fprint(w, `{"error":"failed"}`)
		return
	}
	v.Done = append(v.Done, key)
	fmt.Fprintf(w, `{"id":%q}`, "id-"+key)
}

func (v *stepService) find(w http.ResponseWriter, r *http.Request) {
	v.mu.Lock()
	defer v.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	key := r.FormValue("key")
	if !slices.Contains(v.Done, key) {
		w.WriteHeader(http.StatusNotFound)
		fmt.Fprint(w, `{"code":"not_found"}`)
		return
	}
	fmt.Fprintf(w, `{"id":%q}`, "id-"+key)
}

func (v *stepService) failOnce(failures map[string]int) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.failures = failures
}

// takeRequests returns the requests since its last call, by aggregate. Those of one aggregate keep their order.
func (v *stepService) takeRequests() []string {
	v.mu.Lock()
	defer v.mu.Unlock()
	requests := v.requests
	v.requests = nil
	slices.SortStableFunc(requests, func(a, b string) int {
		return strings.Compare(strings.Fields(a)[0], strings.Fields(b)[0])
	})
	return requests
}
