//go:build integration

package released

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
)

// openSession is Stripe's hosted checkout. A session's id names its cart.
func (v *stepService) openSession(r *http.Request) (int, any) {
	cart := cmp.Or(r.FormValue("payment_intent_data[metadata][cart]"), r.FormValue("client_reference_id"))
	v.carryOut(cart, "open", r)
	return http.StatusOK, session(cart, "open")
}

func (v *stepService) expireSession(r *http.Request) (int, any) {
	cart := strings.TrimPrefix(r.PathValue("id"), "cs_")
	if v.hasDone("pay:" + cart) {
		return http.StatusBadRequest, fields{"error": fields{"type": "invalid_request_error", "message": "the session is complete"}}
	}
	v.carryOut(cart, "expire", r)
	return http.StatusOK, session(cart, "expired")
}

func (v *stepService) findSession(r *http.Request) (int, any) {
	cart := strings.TrimPrefix(r.PathValue("id"), "cs_")
	switch {
	case v.hasDone("expire:" + cart):
		return http.StatusOK, session(cart, "expired")
	case v.hasDone("pay:" + cart):
		paid := session(cart, "complete")
		charge := fields{"amount_captured": 8000, "amount_refunded": 0}
		paid["payment_intent"] = fields{"id": paymentOf(cart), "status": "succeeded", "latest_charge": charge}
		return http.StatusOK, paid
	}
	return http.StatusOK, session(cart, "open")
}

// paySession is the buyer's payment on Stripe's page.
func (v *stepService) paySession(cart string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.Done = append(v.Done, "pay:"+cart)
}

func (v *stepService) hasDone(key string) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return slices.Contains(v.Done, key)
}

func (v *stepService) carryOut(cart, action string, r *http.Request) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.requests = append(v.requests, cart+" "+action+" "+r.Header.Get("Idempotency-Key")+" "+r.PostForm.Encode())
	v.Done = append(v.Done, action+":"+cart)
}

func session(cart, status string) fields {
	return fields{"object": "checkout.session", "id": "cs_" + cart, "status": status, "url": "https://checkout.example/" + cart}
}
