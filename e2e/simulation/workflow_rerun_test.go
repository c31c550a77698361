//go:build integration

package simulation

import (
	"encoding/json"
	"fmt"
	"net/http"
	"time"
)

// A rerun has the input of the first run, by which the other services know a run. So it has a workflow and a judge of its own.
const (
	topUpWorkflow  = "topup"
	bundleWorkflow = "bundle" // it has a top-up as its child
)

// wallet credits an account, and takes the credit back if it can't be confirmed. It honours idempotency keys.
type wallet struct {
	*service
	isBroken bool // it rejects every confirmation
	balance  int
	gifts    int // that it has sent, which nothing takes back
	byKey    map[string]reply
}

func (w *walk) openWallet() *wallet {
	s := &wallet{byKey: map[string]reply{}}
	s.service = w.add(&service{name: "wallet", inHouse: true, mishaps: plainMishaps, answer: s.respond})
	return s
}

func (s *wallet) settings() string {
	return fmt.Sprintf(`[effect.wallet]
url = "%s/"
verbatim = true
remembers-refusals = true
success-words = ["credited"]
[[workflow.topup.step]]
name = "welcome"
when = '.input.gift?'
effect = "wallet"
payload = '{gift: true}'
[[workflow.topup.step]]
name = "credit"
after = ["welcome"]
effect = "wallet"
payload = '{add: 1}'
undo = "wallet"
undo-payload = '{add: -1}'
[[workflow.topup.step]]
name = "confirm"
after = ["credit"]
effect = "wallet"
payload = '{add: 0}'
[[workflow.topup.step]]
name = "approval"
after = ["confirm"]
signal = "approval"
when = '.input.needs_approval?'
[[workflow.bundle.step]]
name = "topup"
workflow = "topup"
undo = "wallet"
undo-payload = '{add: -1}'
`, s.url())
}

func (s *wallet) respond(request *http.Request, body []byte, _ mishap) reply {
	var asked struct {
		Add  int
		Gift bool
	}
	check(json.Unmarshal(body, &asked))
	key := request.Header.Get("Idempotency-Key")
	_, isRepeat := s.byKey[key]
	switch {
	case isRepeat:
	case asked.Gift:
		s.gifts++
		s.byKey[key] = ok(object{"id": key, "status": "credited"})
	case asked.Add == 0 && s.isBroken:
		s.byKey[key] = reply{status: http.StatusUnprocessableEntity, body: object{"message": "declined"}}
	case asked.Add < -1:
		s.byKey[key] = reply{status: http.StatusUnprocessableEntity, body: object{"message": "invalid amount"}}
	default:
		s.balance += asked.Add
		s.byKey[key] = ok(object{"id": key, "status": "credited"})
	}
	return s.byKey[key]
}

// rerunTopUp submits a rerun twice, perhaps through a kill. By default the account must end with one credit and one gift, and a
// completed run is not rerun. A rerun that repeats what is done must give one more of each than its preview calls standing.
func (w *walk) rerunTopUp() bool {
	s := w.flows.wallet
	s.balance = 0
	s.gifts = 0
	repeatsDone := w.chance(30)
	s.isBroken = w.chance(60)
	account := w.newID("account-")
	name := oneOf(w, topUpWorkflow, bundleWorkflow)
	w.addTopUpTicket(name, account, account, object{"gift": true})
	first := w.awaitTopUps(account, 1)
	state := first[0].State
	s.isBroken = false

	request := object{"workflow": name, "state": state, "aggregate_id": account, "preview": true}
	if repeatsDone {
		request["keep_done"] = false
	}
	var preview struct {
		Previewed string
		Repeats   []struct {
			Step     string
			Standing int
		}
	}
	a := w.box.post("/api/runs/rerun", request)
	w.must(a)
	check(json.Unmarshal(a.body, &preview))
	if w.chance(50) {
		w.box.kill(true, true, 1+w.dice.IntN(20))
	}
	delete(request, "preview")
	request["previewed"] = preview.Previewed
	for range 2 {
		w.must(w.box.post("/api/runs/rerun", request))
		w.pass(w.upTo(10 * time.Second))
	}

	wantRuns := 2 * len(first)
	if state == "completed" && !repeatsDone {
		wantRuns = len(first)
	}
	again := map[string]int{}
	for _, step := range preview.Repeats {
		if repeatsDone {
			again[step.Step] = step.Standing
		}
	}
	runs := w.awaitTopUps(account, wantRuns)
	if len(runs) != wantRuns || s.balance != 1+again["credit"] || s.gifts != 1+again["welcome"] {
		w.breaks(doubled, "%s has %d runs, %d credits and %d gifts after the preview %s", account, len(runs), s.balance, s.gifts, a.body)
	}
	return true
}

func (w *walk) awaitTopUps(account string, atLeast int) []listedRun {
	return w.awaitTopUpsUntil(account, func(runs []listedRun) bool {
		return len(runs) >= atLeast && len(those(runs, listedRun.isUnfinished)) == 0
	})
}

func (w *walk) awaitTopUpsUntil(account string, isReached func([]listedRun) bool) []listedRun {
	for began := time.Now(); ; {
		w.pass(5 * time.Second)
		runs := items[listedRun](w.box, "/api/runs?aggregate_id="+account+"&")
		if isReached(runs) {
			return runs
		}
		if time.Since(began) > alertWithin {
			w.giveUpRun(neverEnds, "the runs of %s do not get on: %+v", account, runs)
		}
	}
}
