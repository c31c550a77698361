//go:build integration

package simulation

import (
	"bytes"
	"net/http"
	"net/url"
	"slices"
	"time"
)

// The steps in which the owner looks after the box.

func (w *walk) secondRelay() bool {
	if w.box.hasRelay() || w.chance(50) {
		w.box.setRelay(!w.box.hasRelay())
		return true
	}
	return false
}

// reconfigure draws the settings that may change anew. The first try sometimes has a mistake, and must end by itself.
func (w *walk) reconfigure() bool {
	w.box.stop()
	if w.chance(30) {
		w.box.save("comanda.toml", w.settings.text(w)+"\n[classify]\nurl = \"http://127.0.0.1:1/v1\"\nmodel = \"m\"\nlabels = [\"a\", \"b\"]\ntoken-file = \"missing\"\n")
		if said, started := w.box.run("serve"); started || !bytes.Contains([]byte(said), []byte("token-file")) {
			w.giveUpRun(refusesWork, "a start without its token file says %q", said)
		}
		w.counts.add("a start fails")
	}
	w.settings.tune(w)
	w.restart()
	return true
}

// applySettings has the server start anew inside its process, as a saved form of the console does.
func (w *walk) applySettings() bool {
	if w.box.impaired() {
		return false
	}
	if !w.box.hasRelay() && w.chance(50) {
		w.settings.tune(w)
		w.box.save("comanda.toml", w.settings.text(w))
	}
	w.tellRecent("the settings are applied")
	w.rough, w.shop.leftAloneTill = true, time.Time{}
	a := w.confirm("/settings/apply", url.Values{})
	w.must(a)
	if bytes.Contains(a.body, []byte("did not start")) {
		w.giveUpRun(refusesWork, "the settings do not start: %s", tags.ReplaceAll(a.body, []byte(" ")))
	}
	w.box.started()
	return true
}

// restart has the settings take effect.
func (w *walk) restart() {
	w.box.stop()
	w.box.save("comanda.toml", w.settings.text(w))
	w.rough = true
	w.box.start()
}

func (w *walk) connect() bool {
	if !w.settings.noGateway || (!w.calm && w.n < 20) {
		return false
	}
	w.box.stop()
	w.settings.noGateway = false
	for _, o := range w.orders {
		w.tell(o, "the gateway is connected")
	}
	w.restart()
	return true
}

// prune waits until the staff have passed on what only a gateway's dashboard shows: they do that at the refund's ticket.
func (w *walk) prune() bool {
	if slices.ContainsFunc(w.post, func(l *letter) bool { return l.source == byMouth && !l.known }) {
		return false
	}
	w.box.mustRun("prune", "--bodies-days", "0", "--tickets-days", "0", "--hurry")
	for _, o := range slices.Concat(w.orders, w.past) {
		o.changed, o.pruned = true, true
	}
	return true
}

// forget must refuse while money or a ticket is open, and must not otherwise.
func (w *walk) forget() bool {
	o := w.order(func(o *order) bool { return o.customer != "" && !o.forgotten && w.told(o) })
	if o == nil {
		return false
	}
	said, done := w.box.run("forget", o.customer, "--yes")
	w.tell(o, "the staff forget its customer: %.200q", said)
	open := slices.ContainsFunc(slices.Concat(o.tickets, o.handovers), func(t ticket) bool { return t.onRail() || (t.stopped() && !(o.takenBack && t.target() == "inventory")) })
	doubted := o.compared && slices.ContainsFunc(o.tickets, ticket.stopped) // a restore puts a dead line in doubt
	switch {
	case done && open:
		w.fault(o, neverPaid, "its customer is forgotten while a ticket is open")
	case !done && !open && !doubted && !o.asks() && o.inState(pending) == 0 && !w.rough:
		w.fault(o, refusesWork, "its customer can't be forgotten")
	}
	o.forgotten, o.pruned = done || w.rough, o.pruned || done || w.rough
	if story := w.box.request(http.MethodGet, o.path(""), nil, nil); done && bytes.Contains(story.body, []byte(o.customer)) {
		w.fault(o, viewDiffers, "its story still names the customer: %v", story)
	}
	return true
}

// readConsole opens pages as the staff do. Each must come, whatever state its order is in.
func (w *walk) readConsole() bool {
	o := w.order(func(o *order) bool { return o.arrived })
	if o == nil {
		return false
	}
	for _, page := range []string{"/orders/" + url.PathEscape(o.id), oneOf(w, "/", "/attention", "/rail", "/orders", "/day", "/waiting", "/sources", "/customers", "/relay")} {
		if a := w.box.request(http.MethodGet, page, nil, map[string]string{"Accept-Language": oneOf(w, "en", "es")}); !a.taken() {
			w.fault(o, viewDiffers, "the page %s gets %.300v", page, a)
		}
	}
	return true
}
