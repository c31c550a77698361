package app_test

import (
	"strings"
	"testing"
	"time"
)

func TestTicketsOfAMissingEffectWait(t *testing.T) {
	old := ownTable("mail", "204")
	inApplication(t, old, func(a *application) {
		newer := a.write("newer.toml", old+ownTable("sms", "204"))
		a.start("relay", "--config", newer)()
		a.start("relay", "--config", a.write("old.toml", old))()
		a.has(a.log.String(), "missing from the settings", "target=sms")

		a.ask("POST", runDeskURL+"/api/tickets", `{"aggregate_id":"user-7","effect_type":"sms","idempotency_key":"sms:1","payload":{}}`)
		time.Sleep(time.Minute)
		a.wantRows(`SELECT status, attempts FROM outbox`, "pending 0")
		a.has(a.page("/", "en"), "wait for the effect sms")

		a.start("relay", "--config", newer) // beside the server, which still lacks the effect
		time.Sleep(time.Minute)
		a.wantRows(`SELECT effect_type, how FROM ledger`, "sms remote")
		if strings.Contains(a.page("/", "en"), "wait for the effect sms") {
			t.Error("the warning stays")
		}
	})
}

func TestForgottenConfigRemovesNoRule(t *testing.T) {
	const uses = `
		[[rule]]
		on = "refund.done"
		ticket = "sms"
		[[periodic]]
		name = "daily"
		cron = "@every 24h"
		ticket = "sms"`
	const kept = `SELECT (SELECT count(*) FROM rules), (SELECT count(*) FROM periodic)`
	inApplication(t, "", func(a *application) {
		stop := a.start("relay", "--config", a.write("newer.toml", ownTable("mail", "204")+ownTable("sms", "204")+uses))
		time.Sleep(time.Minute)
		stop()
		time.Sleep(time.Minute) // the server applies its own settings, which are empty
		a.wantRows(kept, "1 1")
		a.start("relay")()
		a.wantRows(kept, "1 1")
		a.start("relay", "--config", a.write("old.toml", ownTable("mail", "204")))
		a.wantRows(kept, "0 0")
	})
}
