//go:build integration && linux

package wine

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
)

// gateway honours idempotency keys, and keeps its own books.
type gateway struct {
	url string

	mu       sync.Mutex
	ids      map[string]int // of the refunds, by key
	refunds  map[string]int // how many each order has
	requests int
	token    string // of the last request
}

func newGateway(t *testing.T) *gateway {
	g := &gateway{ids: map[string]int{}, refunds: map[string]int{}}
	server := httptest.NewServer(g)
	t.Cleanup(server.Close)
	g.url = server.URL + "/refunds"
	return g
}

func (g *gateway) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var refund struct {
		OrderID string `json:"order_id"`
	}
	if err := json.NewDecoder(r.Body).Decode(&refund); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.requests++
	g.token = strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
	key := r.Header.Get("Idempotency-Key")
	if g.ids[key] == 0 {
		g.ids[key] = g.requests
		g.refunds[refund.OrderID]++
	}
	w.Header().Set("Content-Type", "application/json")
	fmt.Fprintf(w, `{"id":"re_%d"}`, g.ids[key])
}

// flags are those of a server or a relay that sends its refunds here.
func (g *gateway) flags() []string {
	return []string{"--refund-url", g.url, "--refund-key-ttl", "24h", "--refund-rate", "0"}
}

// mustHaveRefunded wants one refund for each of the orders, and no other.
func (g *gateway) mustHaveRefunded(t *testing.T, orders ...string) {
	t.Helper()
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, id := range orders {
		if g.refunds[id] != 1 {
			t.Errorf("%s was refunded %d times", id, g.refunds[id])
		}
	}
	if len(g.ids) != len(orders) {
		t.Errorf("the gateway has made %d refunds for %d orders", len(g.ids), len(orders))
	}
}

func (g *gateway) requestCount() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.requests
}

func (g *gateway) lastToken() string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.token
}
