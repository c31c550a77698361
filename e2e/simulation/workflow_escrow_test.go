//go:build integration

package simulation

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"
)

// An escrow has no undo. It pays its seller after a signal, or refunds its buyer after a timeout. No restore may let it do both.

const escrowWorkflow = "escrow"

// escrow is the service that holds the money of the deals.
type escrow struct {
	*service
	done map[string][]string // the steps, by deal
}

func (w *walk) openEscrow() *escrow {
	s := &escrow{done: map[string][]string{}}
	s.service = w.add(&service{name: "escrow", inHouse: true, mishaps: plainMishaps, answer: s.respond})
	return s
}

func (s *escrow) settings() string {
	return fmt.Sprintf(`[effect.payout]
url = "%s/"
verbatim = true
delivery = "at-least-once"
[[workflow.escrow.step]]
name = "delivered"
signal = "delivered"
timeout = "45s"
optional = true
[[workflow.escrow.step]]
name = "pay"
after = ["delivered"]
when = '.errors.delivered == null'
effect = "payout"
payload = '{deal: .input.deal, step: "pay"}'
[[workflow.escrow.step]]
name = "refund"
after = ["delivered"]
when = '.errors.delivered'
effect = "payout"
payload = '{deal: .input.deal, step: "refund"}'
`, s.url())
}

func (s *escrow) respond(_ *http.Request, body []byte, _ mishap) reply {
	var asked struct{ Deal, Step string }
	check(json.Unmarshal(body, &asked))
	if !slices.Contains(s.done[asked.Deal], asked.Step) {
		s.done[asked.Deal] = append(s.done[asked.Deal], asked.Step)
	}
	return ok(object{"id": asked.Deal})
}

func (w *walk) addEscrow(deal string) {
	w.must(w.box.post("/api/tickets", object{"aggregate_id": deal, "effect_type": escrowWorkflow, "idempotency_key": deal, "payload": object{"deal": deal}}))
}

func (w *walk) reportDelivery(deal string) {
	w.addForRun("comanda.signal", deal+"-delivered", object{"run": deal, "signal": "delivered"})
}

// settleEscrow has the operator see a restored escrow to its end, and judges it.
func (w *walk) settleEscrow(deal string) {
	s := w.flows.escrow
	for began := time.Now(); ; w.pass(time.Second) {
		runs := items[listedRun](w.box, "/api/runs?key="+deal+"&")
		switch {
		case len(s.done[deal]) > 1:
			w.giveUpRun(outOfTurn, "the escrow %s has taken both branches: %v", deal, s.done[deal])
		case time.Since(began) > alertWithin:
			w.giveUpRun(neverEnds, "the escrow %s does not end: %+v", deal, runs)
		case len(runs) == 0:
		case !runs[0].isUnfinished():
			w.counts.add("a restored escrow ends as " + runs[0].State)
			if runs[0].waits() {
				w.must(w.box.post(fmt.Sprint("/api/runs/", runs[0].ID, "/dismiss"), object{}))
			}
			return
		case runs[0].waits():
			w.seeToEscrow(runs[0])
		}
	}
}

// seeToEscrow ignores the responses, since settleEscrow looks at the run again.
func (w *walk) seeToEscrow(l listedRun) {
	done := w.flows.escrow.done[l.Key]
	if l.WaitsFor == "restored" {
		act := "continue"
		if slices.Contains(done, "refund") {
			act = "cancel"
		}
		w.box.post(fmt.Sprint("/api/runs/", l.ID, "/", act), object{})
		return
	}
	for _, t := range those(items[ticket](w.box, "/api/tickets?aggregate_id="+l.Key+"&"), ticket.stopped) {
		var asked struct{ Step string }
		check(json.Unmarshal([]byte(t.Payload), &asked))
		path := fmt.Sprint("/api/tickets/", t.ID)
		if l.WaitsFor == "in_doubt" {
			w.box.post(path+"/resolve", object{"happened": slices.Contains(done, asked.Step), "reason": "asked"})
		} else {
			w.box.post(path+"/retry", object{})
		}
	}
}
