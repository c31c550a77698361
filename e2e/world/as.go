package world

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"comanda/e2e/world/standin"
)

// As has the world stand in for a real gateway. The zero value leaves it its own format.
type As struct {
	Name          string
	OwnKeyTTL     bool          // the gateway's time counts, not Options.KeyTTL
	TokenTTL      time.Duration // of granted tokens; 0 is the gateway's
	SettleAfter   time.Duration // a refund takes its next state after this time; 0 is never
	WebhookURL    string        // at a loopback address; "" sends none
	WebhookSecret string
	Currency      string // as in standin.Call
	PaidBy        string
}

// chooseGateway checks Options.As and fills in the gateway's own times.
func (w *World) chooseGateway() error {
	as := &w.opt.As
	if as.Name == "" {
		return nil
	}
	var names []string
	for _, g := range standin.All() {
		rules := g.Rules()
		names = append(names, rules.Name)
		if rules.Name != as.Name {
			continue
		}
		w.gateway, w.plan.standsIn, as.TokenTTL = g, true, cmp.Or(as.TokenTTL, rules.TokenTTL)
		if as.OwnKeyTTL {
			w.opt.KeyTTL = rules.KeyTTL
		}
		return w.checkWebhook()
	}
	return fmt.Errorf("--as %q is no gateway that the world knows: take one of %s", as.Name, strings.Join(names, ", "))
}

// routeGateway adds the gateway's routes, and lists them.
func (w *World) routeGateway(mux *http.ServeMux) (patterns []string) {
	for pattern, route := range w.gateway.Routes() {
		mux.HandleFunc(pattern, func(out http.ResponseWriter, r *http.Request) { w.serveAs(out, r, route) })
		patterns = append(patterns, pattern)
	}
	mux.HandleFunc("POST /settle", w.settleNow)
	mux.HandleFunc("POST /by-hand", w.refundByHand)
	slices.Sort(patterns)
	return append(patterns, "POST /settle", "POST /by-hand")
}

func (w *World) serveAs(out http.ResponseWriter, r *http.Request, route standin.Route) {
	body, err := io.ReadAll(http.MaxBytesReader(out, r.Body, maxBody))
	b := &books{w: w, now: w.opt.Now(), request: request{body: body, hash: fmt.Sprintf("%x", sha256.Sum256(append([]byte(r.URL.Path), body...)))}}
	var a standin.Answer
	switch {
	case err != nil:
		a = w.gateway.Refusal(http.StatusBadRequest)
	case r.Pattern != w.gateway.Rules().TokenRoute && !w.admits(w.gateway.Credential(r)):
		a = w.gateway.Refusal(standin.Unauthorized)
	default:
		a = b.answer(r, route)
	}
	if closedShop[b.fault] != 0 { // not a refusal of the effect
		a = w.gateway.Refusal(faultStatus(b.fault))
	}
	w.note(r, b.request, b.fault, b.performed)
	if faultStatus(b.fault) == 0 && !inBooks(b.fault) {
		w.misbehave(out, r, b.fault)
		return
	}
	if a.Status == http.StatusTooManyRequests || a.Status == http.StatusTooEarly {
		out.Header().Set("Retry-After", "1")
	}
	for name, value := range a.Header {
		out.Header().Set(name, value)
	}
	reply(out, a.Status, a.Body)
}

// faultStatus is the status that a fault answers with in place of the real answer, or 0.
func faultStatus(fault string) standin.Cause {
	status, _ := strconv.Atoi(strings.TrimPrefix(fault, "perform-then-"))
	return standin.Cause(cmp.Or(status, closedShop[fault]))
}

// inBooks reports whether a fault decides what becomes of an effect, and leaves the answer to the gateway.
func inBooks(fault string) bool { return behindKey(fault) || fault == "says-failed" }

// granted begins a token of the world's. The time of its end follows, so it outlives a restart.
const granted = "lab-until-"

func (w *World) admits(token string) bool {
	if end, found := strings.CutPrefix(token, granted); found {
		ms, _ := strconv.ParseInt(end, 10, 64)
		return w.opt.Now().UnixMilli() < ms
	}
	return !w.gateway.Rules().GrantedOnly && standin.Accepted(token)
}

func (b *books) Grant() (token string, seconds int) {
	ttl := b.w.opt.As.TokenTTL
	return fmt.Sprint(granted, b.now.Add(ttl).UnixMilli()), int(ttl.Seconds())
}
