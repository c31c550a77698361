//go:build integration

package simulation

import (
	"encoding/json"
	"fmt"
	"net/http"
	"time"
)

// A rerun has the input of the first run, by which the other services know a run. So it has a workflow and a judge of its own.
const topUpWorkflow = "topup"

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

// rerunTopUp submits a rerun twice, perhaps through a kill. The account must get one credit more than the preview calls standing.
// If the rerun keeps what is done, it must get one credit and one gift.
func (w *walk) rerunTopUp() bool {
	s := w.flows.wallet
	s.balance = 0
	s.gifts = 0
	keepsDone := w.chance(50)
	s.isBroken = w.chance(60)
	account := w.newID("account-")
	w.addTopUpTicket(topUpWorkflow, account, account, object{"gift": true})
	state := w.awaitTopUps(account, 1)[0].State
	s.isBroken = false

	var preview struct {
		Previewed string
		Repeats   []struct{ Standing int }
	}
	a := w.box.post("/api/runs/rerun", object{"state": state, "aggregate_id": account, "keep_done": keepsDone, "preview": true})
	w.must(a)
	check(json.Unmarshal(a.body, &preview))
	if w.chance(50) {
		w.box.kill(true, true, 1+w.dice.IntN(20))
	}
	for range 2 {
		request := object{"state": state, "aggregate_id": account, "keep_done": keepsDone, "previewed": preview.Previewed}
		w.must(w.box.post("/api/runs/rerun", request))
		w.pass(w.upTo(10 * time.Second))
	}
	runs := w.awaitTopUps(account, 2)
	if len(runs) != 2 || s.balance != preview.Repeats[0].Standing+1 {
		w.breaks(doubled, "%s has %d runs and %d credits after the preview %s", account, len(runs), s.balance, a.body)
	}
	if keepsDone && (s.gifts != 1 || s.balance != 1) {
		w.breaks(doubled, "%s has %d gifts and %d credits, although its rerun has kept what was done: %s", account, s.gifts, s.balance, a.body)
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
