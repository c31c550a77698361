//go:build integration

package simulation

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"
)

// How the web shop's news reach the program: by a list alone, by a webhook that goes off, and from a copy of the shop.

const (
	listEvery   = 3 * time.Minute // for a shop without a webhook
	listedIn    = 20 * time.Minute
	retryAfter  = 10 * time.Minute
	stagingSite = "https://staging.example"
)

// silent reports whether the web shop sends no webhooks.
func (w *walk) silent() bool { return w.settings.byList || w.shop.failures >= 7 }

// switchWebhook has WooCommerce give its webhook up, as it does at the seventh failure, or the owner activate it again.
func (w *walk) switchWebhook() bool {
	w.shop.failures = 0
	if w.chance(50) {
		w.shop.failures = 7
	}
	return !w.settings.byList
}

// throttle answers a request for the list, of which there must be none for a while. A new start knows nothing of that.
func (s *shop) throttle() reply {
	s.leftAloneTill, s.world.rough = time.Now().Add(retryAfter), true
	s.world.counts.add("a list is to wait")
	return reply{status: http.StatusTooManyRequests, header: map[string]string{"Retry-After": fmt.Sprint(retryAfter.Seconds())}, body: object{"code": "slow_down"}}
}

func (w *walk) judgeHaste() {
	w.breaks(refusesWork, "the shop's list is asked for %v before the end of its Retry-After", time.Until(w.shop.leftAloneTill))
}

// judgeList holds that a list which is relied on brings all news soon, once nothing is wrong.
func (w *walk) judgeList() {
	for _, l := range w.post {
		if w.settings.byList && l.source == "woo" && !l.known && !l.perhaps && time.Since(later(l.at, w.troubledAt)) > listedIn {
			w.fault(l.payment.order, neverEnds, "the list has not brought: %s", l.about)
		}
	}
}

// stagingCopy cancels an order at a copy of the shop, which has kept the webhook and its secret. Nothing may follow.
func (w *walk) stagingCopy() bool {
	o := w.order(func(o *order) bool { return o.door == "woo" && o.arrived })
	if o == nil || w.offline {
		return false
	}
	copied := o.payment.sale.object()
	copied["status"], copied["refunds"], copied["date_modified_gmt"] = "cancelled", []object{}, w.shop.clock.format(time.Now().Add(time.Minute))
	body, _ := json.Marshal(copied)
	a := w.box.hookFrom(stagingSite, "woo", body)
	w.tell(o, "a staging copy cancels it: %d", a.status)
	if w.settings.byList && a.taken() {
		w.fault(o, viewDiffers, "a source without a secret takes a webhook")
	}
	return true
}

// awaitList lets a list that is relied on bring an order's news, and reports whether there were any.
func (w *walk) awaitList(o *order) bool {
	if w.refusesStripe() && slices.ContainsFunc(w.unknown(o), func(l *letter) bool { return l.source == "stripe" }) {
		w.readLists()
		return true
	}
	news := w.settings.byList && slices.ContainsFunc(w.unknown(o), func(l *letter) bool { return l.source == "woo" })
	if news {
		w.pass(listEvery)
	}
	return news
}
