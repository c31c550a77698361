//go:build integration

package simulation

import (
	"encoding/json"
	"os"
	"strings"
	"time"
)

// recoverFromBadDeploy has top-ups get stuck and roll back, while their customers try again or cancel. The operator then follows the
// manual. Every account that was not cancelled must end with exactly one credit.
func (w *walk) recoverFromBadDeploy() bool {
	s := w.flows.wallet
	s.balance = 0
	good, err := os.ReadFile(w.box.path("comanda.toml"))
	check(err)
	isMisread := w.chance(50)
	bad := strings.Replace(string(good), "{add: -1}", "{add: -100}", 1)
	if isMisread {
		bad = strings.Replace(string(good), `success-words = ["credited"]`, "", 1)
	}
	w.deploy(bad)
	s.isBroken = true
	accounts := []string{w.newID("account-"), w.newID("account-"), w.newID("account-")}
	for _, account := range accounts {
		w.addTopUpTicket(topUpWorkflow, account, account, object{"needs_approval": true})
		w.awaitTopUpsUntil(account, func(runs []listedRun) bool { return len(runs) == 1 && runs[0].waits() })
	}

	w.deploy(string(good))
	wanted := len(accounts)
	for _, account := range accounts {
		w.confirmPreview("/api/runs/refresh", object{"workflow": topUpWorkflow, "aggregate_id": account})
	}
	if w.chance(50) {
		w.box.kill(true, true, 1+w.dice.IntN(40))
	}
	w.confirmPreview("/api/tickets/retry", object{"match": object{"effect_type": "wallet"}})
	for _, account := range accounts {
		w.awaitTopUps(account, 1)
	}

	s.isBroken = false
	for _, account := range accounts {
		switch oneOf(w, "waits", "tries again", "cancels") {
		case "tries again":
			w.addTopUpTicket(topUpWorkflow, account, account+"-again", object{})
		case "cancels":
			w.addTopUpTicket("comanda.cancel", account, account+"-cancel", object{"run": account})
			wanted--
		}
		w.confirmPreview("/api/runs/rerun", object{"state": "rolled_back", "aggregate_id": account})
		if w.hasRerun(account) {
			w.addTopUpTicket("comanda.signal", account, account+"-approval", object{"run": account, "signal": "approval"})
		}
	}
	w.pass(time.Minute)
	for _, account := range accounts {
		w.awaitTopUps(account, 1)
	}
	if s.balance != wanted {
		w.breaks(doubled, "%v have %d credits after a bad deploy, want %d", accounts, s.balance, wanted)
	}
	return true
}

func (w *walk) deploy(settings string) {
	hadRelay := w.box.hasRelay()
	w.box.stop()
	w.box.save("comanda.toml", settings)
	w.box.start()
	w.box.setRelay(hadRelay)
}

func (w *walk) addTopUpTicket(effectType, account, key string, payload object) {
	w.must(w.box.post("/api/tickets", object{"aggregate_id": account, "effect_type": effectType, "idempotency_key": key, "payload": payload}))
}

// confirmPreview previews an act by filter, and carries it out.
func (w *walk) confirmPreview(path string, filter object) {
	var preview struct{ Previewed string }
	a := w.box.post(path+"?preview=1", filter)
	w.must(a)
	check(json.Unmarshal(a.body, &preview))
	filter["previewed"] = preview.Previewed
	w.must(w.box.post(path, filter))
}

func (w *walk) hasRerun(key string) bool {
	var page struct {
		Items []struct {
			RerunKey string `json:"rerun_key"`
		}
	}
	w.box.get("/api/runs?key="+key, &page)
	return page.Items[0].RerunKey != ""
}
