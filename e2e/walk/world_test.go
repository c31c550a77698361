package walk

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
)

// world is everything outside the program. The walk holds its lock, except while it waits for the program.
type world struct {
	sync.Mutex
	url       string
	gateway   gateway
	shop      shop
	warehouse warehouse
	post      []*letter // webhooks, in the order in which they were written
	down      bool      // the gateway and the shop answer 503
	missed    bool      // and have done so to a refund of the program's
}

// reply is an answer of the world.
type reply struct {
	status   int
	body     any
	replayed bool
}

// object is a JSON object.
type object = map[string]any

var (
	busy    = reply{status: 503, body: object{"error": object{"type": "api_error", "message": "try later"}}}
	nowhere = reply{status: 404, body: object{"code": "none"}}
)

func ok(body any) reply { return reply{status: 200, body: body} }

// newWorld starts a world, and returns it locked.
func newWorld(t *testing.T) *world {
	w := &world{}
	w.gateway = gateway{world: w, payments: map[string]*payment{}, answers: map[string]reply{}}
	w.shop = shop{world: w}
	w.warehouse = warehouse{out: map[string]int{}, moves: map[string]object{}, soldOut: map[string]bool{}}
	server := httptest.NewServer(w)
	w.url = server.URL
	w.Lock()
	t.Cleanup(func() { w.Unlock(); server.Close() })
	return w
}

// meanwhile lets the world answer requests while wait runs.
func (w *world) meanwhile(wait func()) {
	w.Unlock()
	defer w.Lock()
	wait()
}

func (w *world) ServeHTTP(out http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // the program was killed
	}
	w.Lock()
	answer := w.answer(r, body)
	text, _ := json.Marshal(answer.body)
	w.Unlock()
	out.Header().Set("Content-Type", "application/json")
	if answer.replayed {
		out.Header().Set("Idempotent-Replayed", "true")
	}
	out.WriteHeader(answer.status)
	_, _ = out.Write(text)
}

func (w *world) answer(r *http.Request, body []byte) reply {
	switch path := r.URL.Path; {
	case path == "/take" || path == "/release":
		return w.warehouse.answer(r, body)
	case strings.HasPrefix(path, "/v1/checkout/"):
		return ok(object{"has_more": false, "data": w.gateway.payments["pi_"+strings.TrimPrefix(strings.Split(path, "/")[4], "cs_")].lines})
	case w.down:
		w.missed = w.missed || path == "/v1/refunds"
		return busy
	case strings.HasPrefix(path, "/v1/"):
		return w.gateway.answer(r, body)
	}
	return w.shop.answer(r)
}

// letter is a webhook: to the program, or from the gateway to the shop's plug-in.
type letter struct {
	payment *payment
	source  string // "" for the plug-in
	about   string
	body    []byte
	records []*record // in a shop's letter
	copies  *payout   // in a letter to the plug-in
	fate    fate
	known   bool // the program has it, or has read it in a list
}

// fate is what has become of a letter.
type fate int

const (
	written fate = iota
	late
	lost // only its sender's list tells of it
	arrived
)

func (w *world) write(p *payment, source, about string, body object) *letter {
	text, _ := json.Marshal(body)
	l := &letter{payment: p, source: source, about: about, body: text}
	w.post = append(w.post, l)
	return l
}

// warehouse counts the mugs that are out. It has none of the article GONE.
type warehouse struct {
	out     map[string]int    // by order
	moves   map[string]object // by key
	soldOut map[string]bool   // orders that have asked for GONE
	moved   func(orderID string, mugs int)
}

func (h *warehouse) answer(r *http.Request, body []byte) reply {
	if r.Method == http.MethodGet {
		if move, known := h.moves[r.URL.Query().Get("key")]; known {
			return ok(move)
		}
		return nowhere
	}
	var line struct {
		OrderID  string `json:"order_id"`
		SKU      string
		Quantity int
	}
	if err := json.Unmarshal(body, &line); err != nil {
		return reply{status: 400, body: object{"code": err.Error()}}
	}
	if line.SKU == "GONE" {
		h.soldOut[line.OrderID] = true
		return reply{status: 422, body: object{"code": "out_of_stock"}}
	}
	key := r.Header.Get("Idempotency-Key")
	if h.moves[key] == nil {
		if r.URL.Path == "/release" {
			line.Quantity = -line.Quantity
		}
		h.moves[key] = object{"id": fmt.Sprint("mv_", len(h.moves))}
		h.out[line.OrderID] += line.Quantity
		h.moved(line.OrderID, line.Quantity)
	}
	return ok(h.moves[key])
}
