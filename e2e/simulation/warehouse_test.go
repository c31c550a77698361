//go:build integration

package simulation

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"
)

// warehouse counts the goods that are out, and has none of the article GONE. Its post room sends the shop's messages.
// It speaks the program's own format.
type warehouse struct {
	*service
	world   *world
	closed  bool
	keysFor time.Duration    // it knows a repeat for so long; a look-up finds a key for ever
	deaf    bool             // it takes the next repeat for a new request, although the settings say that it honours keys
	moves   map[string]*move // by key
	done    map[string]bool  // by the keys of their tickets
	moved   func(orderID, ticket string, out grams)
	doubled func(orderID string)
}

type move struct {
	ID string `json:"id"`
	at time.Time
}

func (h *warehouse) open(w *world) {
	h.world, h.moves, h.done = w, map[string]*move{}, map[string]bool{}
	h.service = w.add(&service{name: "warehouse", inHouse: true, mishaps: allMishaps, answer: h.respond})
}

func (h *warehouse) respond(r *http.Request, body []byte, m mishap) reply {
	if h.closed {
		m = errs
	}
	if r.Method == http.MethodGet {
		a := nowhere
		if move := h.moves[r.URL.Query().Get("key")]; move != nil {
			a = ok(move)
		}
		a.mishap = m
		return a
	}
	var line struct {
		OrderID  string `json:"order_id"`
		Ticket   string `json:"effect_key"`
		SKU      string
		Quantity grams
	}
	if err := json.Unmarshal(body, &line); err != nil {
		return reply{status: http.StatusBadRequest, body: object{"code": err.Error()}}
	}
	h.world.stirred = true
	if m != "" && (h.closed || slices.Contains(refusals, m) || h.dice.IntN(2) == 0) {
		return reply{mishap: m, body: object{"id": "cut short"}}
	}
	if line.SKU == "GONE" {
		return reply{status: http.StatusUnprocessableEntity, body: object{"code": "out_of_stock"}, mishap: m}
	}
	if r.URL.Path == "/release" {
		line.Quantity = -line.Quantity
	}
	h.done[line.Ticket] = true
	a := ok(h.carryOut(r.Header.Get("Idempotency-Key"), line.OrderID, line.Ticket, line.Quantity))
	a.mishap = m
	return a
}

func (h *warehouse) carryOut(key, orderID, ticket string, out grams) *move {
	switch first := h.moves[key]; {
	case first == nil:
		h.moves[key] = &move{ID: fmt.Sprint("mv_", len(h.moves)), at: time.Now()}
		h.moved(orderID, ticket, out)
	case time.Since(first.at) >= h.keysFor:
		h.doubled(orderID)
	case h.deaf:
		h.deaf = false
		h.world.counts.add(string(ignoredKey))
	default:
		h.world.counts.add("a key is replayed")
	}
	return h.moves[key]
}
