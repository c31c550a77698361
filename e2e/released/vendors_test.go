//go:build integration

package released

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"comanda/e2e/internal/harness"
)

// fields are the members of a JSON object.
type fields = map[string]any

// oldVendors is the outside world of the released shop: a gateway in Stripe's words, and a warehouse that has no GONE.
// Its exported fields are kept beside the shop's file, so that the world goes on where it stood.
type oldVendors struct {
	Refunds []fields          // at the gateway, oldest first
	Orders  map[string]fields // as the web shops last told them, by comanda's id
	Mails   []fields          // the requests that an application's service has carried out
	Steps   stepService
	App     oldApp

	RecordedURL string // where the released program reached them

	url  string
	mu   sync.Mutex
	next map[string]string // by payment: the status of its next refund, or "rejected"
	keys map[string]fields

	hang    atomic.Bool  // a POST is carried out, but gets no response
	hanging atomic.Int64 // how many have got none
}

func (v *oldVendors) open(t testing.TB) {
	v.next, v.keys = map[string]string{}, map[string]fields{}
	routes := http.NewServeMux()
	for pattern, answer := range map[string]func(*http.Request) (int, any){
		"POST /v1/refunds": v.postRefund, "GET /v1/refunds": v.listRefunds, "GET /v1/refunds/{id}": v.getRefund, "POST /stock/": moveStock,
		"POST /mails": v.postMail, "GET /mails": v.findMail,
		"GET /v1/events": func(*http.Request) (int, any) { return http.StatusOK, fields{"has_more": false, "data": []fields{}} },
		"GET /v1/checkout/sessions/": func(*http.Request) (int, any) {
			return http.StatusOK, fields{"has_more": false, "data": []fields{{"quantity": 5, "price": fields{"id": "MUG", "product": "prod_1"}}}}
		},
		"POST /v1/checkout/sessions":             v.Steps.openSession,
		"POST /v1/checkout/sessions/{id}/expire": v.Steps.expireSession,
		"GET /v1/checkout/sessions/{id}":         v.Steps.findSession,
	} {
		routes.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			v.mu.Lock()
			defer v.mu.Unlock()
			status, body := answer(r)
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(status)
			_ = json.NewEncoder(w).Encode(body) // the client may be gone
		})
	}
	routes.HandleFunc("POST /steps/", v.Steps.post)
	routes.HandleFunc("GET /steps", v.Steps.find)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost && v.hang.Load() {
			routes.ServeHTTP(httptest.NewRecorder(), r)
			v.hanging.Add(1)
			<-r.Context().Done()
			return
		}
		routes.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	v.url = server.URL
}

func moveStock(r *http.Request) (int, any) {
	var l harness.Line
	if err := json.NewDecoder(r.Body).Decode(&l); err != nil || l.SKU == "GONE" {
		return http.StatusUnprocessableEntity, fields{"code": "out_of_stock"}
	}
	return http.StatusOK, fields{"id": "mv_" + r.Header.Get("Idempotency-Key")}
}

// postMail honours no idempotency key, so that every repeat shows.
func (v *oldVendors) postMail(r *http.Request) (int, any) {
	var mail fields
	if err := json.NewDecoder(r.Body).Decode(&mail); err != nil {
		return http.StatusBadRequest, fields{"code": "no_json"}
	}
	mail["id"] = r.Header.Get("Idempotency-Key")
	v.Mails = append(v.Mails, mail)
	return http.StatusOK, fields{"id": mail["id"]}
}

func (v *oldVendors) findMail(r *http.Request) (int, any) {
	for _, mail := range v.Mails {
		if mail["id"] == r.FormValue("key") {
			return http.StatusOK, fields{"id": mail["id"]}
		}
	}
	return http.StatusNotFound, fields{"code": "not_found"}
}

// loseMail makes it as if the request for a user had never arrived.
func (v *oldVendors) loseMail(user string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.Mails = slices.DeleteFunc(v.Mails, func(mail fields) bool { return mail["user"] == user })
}

// effects lists every mail and every refund, sorted.
func (v *oldVendors) effects() (all []string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, mail := range v.Mails {
		all = append(all, fmt.Sprint("mail ", mail["user"]))
	}
	for _, refund := range v.Refunds {
		all = append(all, fmt.Sprint(refund["payment_intent"], " ", refund["amount"]))
	}
	slices.Sort(all)
	return all
}

// intentOf is the payment that a request names by its intent or its charge.
func intentOf(r *http.Request) string {
	return strings.Replace(r.FormValue("payment_intent")+r.FormValue("charge"), "ch_", "pi_", 1)
}

func (v *oldVendors) postRefund(r *http.Request) (int, any) {
	key, payment := r.Header.Get("Idempotency-Key"), intentOf(r)
	if v.keys[key] == nil {
		status := v.next[payment]
		delete(v.next, payment)
		if status == "rejected" {
			return http.StatusBadRequest, fields{"error": fields{"type": "invalid_request_error", "message": "the account lacks funds"}}
		}
		cents, _ := strconv.Atoi(r.FormValue("amount")) // 0 shows in every sum
		metadata := fields{"comanda": r.FormValue("metadata[comanda]"), "comanda_key": r.FormValue("metadata[comanda_key]")}
		v.keys[key] = v.add(payment, cents, status, metadata)
	}
	return http.StatusOK, v.keys[key]
}

func (v *oldVendors) add(payment string, cents int, status string, metadata fields) fields {
	if status == "" {
		status = "succeeded"
	}
	refund := fields{"id": fmt.Sprint("re_", len(v.Refunds)+1), "object": "refund", "amount": float64(cents), "currency": "mxn", "status": status, "metadata": metadata,
		"payment_intent": payment, "charge": strings.Replace(payment, "pi_", "ch_", 1), "created": time.Now().Unix()}
	v.Refunds = append(v.Refunds, refund)
	return refund
}

func (v *oldVendors) listRefunds(r *http.Request) (int, any) {
	all := v.of(intentOf(r))
	slices.Reverse(all)
	return http.StatusOK, fields{"object": "list", "has_more": false, "data": all}
}

func (v *oldVendors) getRefund(r *http.Request) (int, any) {
	if i := slices.IndexFunc(v.Refunds, func(refund fields) bool { return refund["id"] == r.PathValue("id") }); i >= 0 {
		return http.StatusOK, v.Refunds[i]
	}
	return http.StatusNotFound, fields{"error": fields{"type": "invalid_request_error", "code": "resource_missing"}}
}

func (v *oldVendors) of(payment string) []fields {
	return slices.DeleteFunc(append([]fields{}, v.Refunds...), func(refund fields) bool { return refund["payment_intent"] != payment })
}

// refundsOf lists copies of a payment's refunds, oldest first.
func (v *oldVendors) refundsOf(payment string) []fields {
	v.mu.Lock()
	defer v.mu.Unlock()
	all := v.of(payment)
	for i := range all {
		all[i] = maps.Clone(all[i])
	}
	return all
}

// plan says how the next refund of a payment fares: "rejected" or "pending".
func (v *oldVendors) plan(payment, status string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.next[payment] = status
}

// refundByHand is a refund that a person makes at the gateway's dashboard.
func (v *oldVendors) refundByHand(payment string, pesos int) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.add(payment, pesos*100, "", fields{})
}

// failLast has the newest refund of a payment fail.
func (v *oldVendors) failLast(payment string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	all := v.of(payment)
	all[len(all)-1]["status"] = "failed"
}

// since lists the refunds after the first so many.
func (v *oldVendors) since(n int) []fields {
	v.mu.Lock()
	defer v.mu.Unlock()
	return slices.Clone(v.Refunds[n:])
}
