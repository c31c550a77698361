//go:build integration

package released

import (
	"net/http"
	"slices"
	"strings"
)

// openSession is Stripe's hosted checkout. A session's id names its cart.
func (v *stepService) openSession(r *http.Request) (int, any) {
	cart := r.FormValue("payment_intent_data[metadata][cart]")
	v.carryOut(cart, "open", r)
	return http.StatusOK, session(cart, "open")
}

func (v *stepService) expireSession(r *http.Request) (int, any) {
	cart := strings.TrimPrefix(r.PathValue("id"), "cs_")
	v.carryOut(cart, "expire", r)
	return http.StatusOK, session(cart, "expired")
}

func (v *stepService) findSession(r *http.Request) (int, any) {
	v.mu.Lock()
	defer v.mu.Unlock()
	cart := strings.TrimPrefix(r.PathValue("id"), "cs_")
	if slices.Contains(v.Done, "expire:"+cart) {
		return http.StatusOK, session(cart, "expired")
	}
	return http.StatusOK, session(cart, "open")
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
