package prove

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"

	"comanda/e2e/internal/harness"
)

// checkoutWorkflow passes a result to each later step, and to each undo.
const checkoutWorkflow = `
[[workflow.checkout.step]]
name         = "reserve"
effect       = "stock.reserve"
undo         = "stock.free"
undo-payload = '{ cart: .input.cart, reserve: .result.id }'

[[workflow.checkout.step]]
name         = "charge"
after        = ["reserve"]
effect       = "card.charge"
payload      = '{ cart: .input.cart, reserve: .steps.reserve.id }'
undo         = "card.void"
undo-payload = '{ cart: .input.cart, charge: .result.id }'

[[workflow.checkout.step]]
name    = "ship"
after   = ["charge"]
effect  = "parcel.ship"
payload = '{ cart: .input.cart, reserve: .steps.reserve.id, charge: .steps.charge.id }'
`

// prepaidWorkflow gets its charge as a signal. It takes a name and a timeout.
const prepaidWorkflow = `
[[workflow.%[1]s.step]]
name         = "reserve"
effect       = "stock.reserve"
undo         = "stock.free"
undo-payload = '{ cart: .input.cart, reserve: .result.id }'

[[workflow.%[1]s.step]]
name         = "charge"
after        = ["reserve"]
signal       = "payment"
timeout      = %[2]q
undo         = "card.void"
undo-payload = '{ cart: .input.cart, charge: .result.id }'

[[workflow.%[1]s.step]]
name    = "ship"
after   = ["charge"]
effect  = "parcel.ship"
payload = '{ cart: .input.cart, reserve: .steps.reserve.id, charge: .steps.charge.id }'
`

// checkoutEffect has a short backoff and a small retry budget, so that a send which stays in doubt soon goes to review.
const checkoutEffect = `
[effect.%s.%s]
url          = "%s/%[2]s"
verbatim     = true
key-ttl      = "24h"
retry-budget = 2
retry-base   = "10ms"
retry-max    = "50ms"
`

// checkoutCall is an endpoint of a service. needs names the calls whose ids its request must have.
type checkoutCall struct {
	service string
	name    string
	needs   []string
}

var checkoutCalls = []checkoutCall{
	{"stock", "reserve", nil},
	{"stock", "free", []string{"reserve"}},
	{"card", "charge", []string{"reserve"}},
	{"card", "void", []string{"charge"}},
	{"parcel", "ship", []string{"reserve", "charge"}},
}

// checkoutServices plays the stock, the card's gateway and the courier on 127.0.0.1. They run in the proof's own process,
// so their records outlive every kill.
type checkoutServices struct {
	server *http.Server

	mu     sync.Mutex
	carts  map[string]*cart
	lastID int
}

// cart is one checkout, as the services have seen it.
type cart struct {
	name        string
	refused     string // the call that is refused for it, or ""
	ignoresKeys bool   // the services carry out a repeat again

	ids     map[string]string // by call: what it has returned
	idByKey map[string]string
	lastKey string
	trail   []string // the requests in their order, without those that only repeat the one before
	repeats int      // of requests that were carried out
}

// openCheckoutServices writes the settings beside the proof's file, and responds at the address that they name.
func openCheckoutServices(p *Proof) (*checkoutServices, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("listen as the checkout's services: %w", err)
	}
	s := &checkoutServices{carts: map[string]*cart{}}
	mux := http.NewServeMux()
	settings := checkoutWorkflow + fmt.Sprintf(prepaidWorkflow, "prepaid", "1h") + fmt.Sprintf(prepaidWorkflow, "expiring", "50ms")
	for _, call := range checkoutCalls {
		mux.HandleFunc("POST /"+call.name, func(w http.ResponseWriter, r *http.Request) { s.respond(w, r, call) })
		settings += fmt.Sprintf(checkoutEffect, call.service, call.name, "http://"+listener.Addr().String())
	}
	if err := os.WriteFile(p.Beside(".toml"), []byte(settings), 0o600); err != nil {
		_ = listener.Close()
		return nil, err
	}
	s.server = &http.Server{Handler: mux, ReadHeaderTimeout: harness.Patience}
	go func() { _ = s.server.Serve(listener) }()
	return s, nil
}

func (s *checkoutServices) close() { _ = s.server.Close() }

// newCart returns the name of a cart that the services expect from now on.
func (s *checkoutServices) newCart(refused string, ignoresKeys bool) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	name := fmt.Sprint("cart-", len(s.carts)+1)
	s.carts[name] = &cart{name: name, refused: refused, ignoresKeys: ignoresKeys, ids: map[string]string{}, idByKey: map[string]string{}}
	return name
}

// pay is a charge that the buyer makes, and returns its id.
func (s *checkoutServices) pay(name string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	id := "payment-of-" + name
	s.carts[name].ids["charge"] = id
	return id
}

func (s *checkoutServices) respond(w http.ResponseWriter, r *http.Request, call checkoutCall) {
	var body map[string]string
	if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.carts[body["cart"]]
	if c == nil {
		http.Error(w, "no such cart", http.StatusBadRequest)
		return
	}

	key := r.Header.Get("Idempotency-Key")
	id, isKnown := c.idByKey[key]
	isRefused := call.name == c.refused
	carriesOut := !isRefused && (!isKnown || c.ignoresKeys)
	if carriesOut || key != c.lastKey {
		c.trail = append(c.trail, c.describe(call, body))
	}
	c.lastKey = key
	if isKnown {
		c.repeats++
	}

	if isRefused {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusUnprocessableEntity)
		fmt.Fprint(w, `{"message":"declined"}`)
		return
	}
	if carriesOut {
		s.lastID++
		id = fmt.Sprint(call.name, "-", s.lastID)
		c.idByKey[key] = id
		c.ids[call.name] = id
	}
	answerJSON(w, map[string]string{"id": id})
}

// describe is a request's entry in the trail. A refused one is in brackets, and each wrong id follows its name.
func (c *cart) describe(call checkoutCall, body map[string]string) string {
	entry := call.name
	if call.name == c.refused {
		entry = "(" + entry + ")"
	}
	for _, earlier := range call.needs {
		if c.ids[earlier] == "" || body[earlier] != c.ids[earlier] {
			entry += fmt.Sprintf("[%s=%q]", earlier, body[earlier])
		}
	}
	return entry
}

// cartRecord is what the services have on record about a cart.
type cartRecord struct {
	trail   string
	repeats int
	results string // as sqlResults must give them
}

func (s *checkoutServices) recordOf(name string) cartRecord {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.carts[name]
	var results []string
	for _, call := range []string{"reserve", "charge", "ship", "void", "free"} {
		if c.ids[call] != "" {
			results = append(results, fmt.Sprintf(`{"id":%q}`, c.ids[call]))
		}
	}
	return cartRecord{trail: strings.Join(c.trail, " "), repeats: c.repeats, results: strings.Join(results, "\n")}
}

// hasCarriedOut is the services' response to an operator who asks about an effect, such as "card.charge".
func (s *checkoutServices) hasCarriedOut(name, effect string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(checkoutCalls, func(call checkoutCall) bool {
		return call.service+"."+call.name == effect && s.carts[name].ids[call.name] != ""
	})
}
