//go:build integration

package simulation

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"net/http"
	"slices"
	"time"
)

// A buyer pays a prepaid order early, in time, late, twice or never. The payment is the record of its step, so the judge expects
// either a delivery or its refund.

const (
	paymentTimeout  = time.Minute
	prepaidDeadline = 10 * time.Minute
)

func (w *walk) prepaid() *flow { return w.flows.flows[5] }

// payment is nil for a run of another workflow.
func (r *flowRun) payment() *stepCall { return r.calls[callRef{Step: "paid"}] }

// noteExpiry lets a run stop if its time has run out. A payment that was acknowledged in time must win.
func (r *flowRun) noteExpiry() {
	if r.payment() == nil {
		return
	}
	hold := r.calls[callRef{Step: "hold"}]
	hasTimedOut := hold.hasHappened() && time.Since(hold.happenedAt) >= paymentTimeout-time.Millisecond && !r.isPaidInTime
	r.mayStop = r.mayStop || hasTimedOut || time.Since(r.startedAt) >= prepaidDeadline-time.Millisecond
}

func (w *walk) startPrepaid() bool {
	r := w.newRun(w.prepaid())
	if w.chance(20) {
		w.pay(r)
		w.pass(w.upTo(time.Minute))
		w.counts.add("a payment comes before its run")
	}
	w.addRun(r)
	if !r.payment().hasHappened() && w.chance(60) {
		w.pass(oneOf(w, w.upTo(time.Second), paymentTimeout-time.Second+w.upTo(2*time.Second)))
		w.pay(r)
	}
	return true
}

func (w *walk) paySomeRun() bool {
	all := those(w.flows.runs, func(r *flowRun) bool { return r.payment() != nil })
	if len(all) == 0 {
		return false
	}
	r := oneOf(w, all[max(0, len(all)-3):]...)
	if r.payment().hasHappened() {
		w.payAgain(r)
	} else {
		w.pay(r)
	}
	return true
}

func (w *walk) pay(r *flowRun) {
	c := r.payment()
	c.id = w.newID("pay-")
	c.happenedAt = time.Now()
	c.told = true
	isByHand := crc32.ChecksumIEEE([]byte(c.id))%3 == 0 && w.signalByHand(r, c.id)
	w.sendPayment(r, c.id)
	r.noteExpiry()
	r.isPaidInTime = !r.mayStop
	r.judged = false
	w.counts.add(fmt.Sprint("a payment is in time: ", r.isPaidInTime))
	if isByHand && w.awaitPayment(r, c.id, "done") {
		w.counts.add("a payment repeats an operator's signal")
	}
}

// signalByHand reports whether the operator's signal is accepted, which it is not before the run's start or after its end.
func (w *walk) signalByHand(r *flowRun, id string) bool {
	for _, l := range items[listedRun](w.box, "/api/runs?key="+r.key+"&") {
		w.tellRun(r, "the operator signals the payment %s", id)
		return w.box.post(fmt.Sprint("/api/runs/", l.ID, "/signal"), object{"signal": "paid", "data": object{"id": id}}).taken()
	}
	return false
}

// awaitPayment reports whether a payment's ticket reaches a status in time.
func (w *walk) awaitPayment(r *flowRun, id, status string) bool {
	for began := time.Now(); w.ticketForRun(id).Status != status; w.pass(time.Second) {
		if time.Since(began) > alertWithin {
			w.faultOfRun(r, lostAcknowledged, "its payment %s is %s, want %s", id, w.ticketForRun(id).Status, status)
			return false
		}
	}
	return true
}

func (w *walk) sendPayment(r *flowRun, id string) {
	w.tellRun(r, "the application sends the payment %s", id)
	w.addForRun("comanda.signal", id, object{"run": r.key, "signal": "paid", "data": object{"id": id}})
}

// eventSource adds the ticket that a webhook's body describes.
const eventSource = `[[source]]
name = "events"
signature = "token"
header = "X-Token"
secret-file = "secret"
tickets = ["comanda.signal", "comanda.cancel"]
map = 'ticket(.)'
`

// addForRun gives the ticket an aggregate of its own, by which ticketForRun finds it. Half of the keys come by a webhook, and the
// judge takes its acknowledgement for a commit.
func (w *walk) addForRun(effectType, key string, payload object) {
	asked := object{"aggregate_id": key, "effect_type": effectType, "idempotency_key": key, "payload": payload}
	if crc32.ChecksumIEEE([]byte(key))%2 == 0 {
		w.must(w.box.post("/api/tickets", asked))
		return
	}
	body, _ := json.Marshal(asked)
	w.must(w.box.request(http.MethodPost, "/webhooks/events", body, map[string]string{"X-Token": secret}))
	w.counts.add("a webhook brings a " + effectType)
}

// ticketForRun is the zero value if a restore has lost it.
func (w *walk) ticketForRun(key string) (found ticket) {
	for _, t := range items[ticket](w.box, "/api/tickets?aggregate_id="+key+"&") {
		found = t
	}
	return found
}

// payAgain expects a dead letter. The services object if a delivery or a refund names this payment.
func (w *walk) payAgain(r *flowRun) {
	id := w.newID("pay-")
	w.sendPayment(r, id)
	if w.awaitPayment(r, id, "dead") {
		w.counts.add("a second payment is a dead letter")
	}
}

// withOpenPayments lists the runs that a payment may still take up again.
func (w *walk) withOpenPayments() []*flowRun {
	return those(w.flows.runs, func(r *flowRun) bool {
		isPaid := r.payment() != nil && r.payment().hasHappened()
		return isPaid && !r.judged && slices.Contains([]string{"", "pending", "processing"}, w.ticketForRun(r.payment().id).Status)
	})
}

// repeatPayments follows a restore.
func (w *walk) repeatPayments() {
	for _, l := range w.listRuns() {
		if !l.isUnfinished() { // so it was in the backup, and a late payment is refunded without an operator
			w.flows.byKey[l.Key].isHeld = false
		}
	}
	for _, r := range w.flows.runs {
		if r.payment() != nil && r.payment().hasHappened() {
			w.sendPayment(r, r.payment().id)
		}
	}
}

func (w *walk) cancelByTicket() bool {
	r := w.startRun()
	w.pass(w.upTo(oneOf(w, time.Second, 10*time.Second)))
	status := w.ticketForRun(w.commitCancel(r)).Status
	if status == "done" && r.cancelledAt.IsZero() { // its pivot has not happened
		r.noteCancelled()
	}
	w.counts.add("a cancellation by a ticket is " + status)
	return true
}
