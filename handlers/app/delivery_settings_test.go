package app_test

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/relay/queue"
	"comanda/store/lab/testrun"
)

// The mode reaches the client, the relay and the database, from a table and from a function.
func TestDeliveryIsInForce(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.write("hook.secret", whsec("a"))
		r.write("shop.toml", hookTable+"delivery = 'at-least-once'\nsecret-file = 'hook.secret'\n"+
			"[effect.pay]\nurl = 'https://pay.example/'\ndelivery = 'exactly-once'\nkey-ttl = '0s'\n")
		r.receiver(func(*http.Request) int { return http.StatusBadRequest })
		r.inGo(goEffect("call", succeed, queue.EffectOptions{AtLeastOnce: true}))
		r.start("serve")
		r.insertHook()
		time.Sleep(3 * time.Second)
		r.wantRows(pausedHooks, "1")
		wantWords(t, r.command("targets", "list"), "address why delivery", "a Go function - at-least-once", "pay.example/ - at-most-once")
		wantWords(t, r.command("config", "check"), "delivery at-least-once", "delivery at-most-once")
		wantWords(t, r.ask("GET", here+"/relay", ""), "Sending mode: <code>at-least-once</code>")
		wantWords(t, r.ask("GET", here+"/api/targets", ""), `"delivery":"exactly-once"`)
	})
}

// wantWords looks for phrases in a text, whatever the white space between its words.
func wantWords(t *testing.T, text string, phrases ...string) {
	t.Helper()
	line := strings.Join(strings.Fields(text), " ")
	for _, phrase := range phrases {
		if !strings.Contains(line, phrase) {
			t.Errorf("%q is not in\n%s", phrase, text)
		}
	}
}

func TestWrongDeliveryIsRefused(t *testing.T) {
	const atLeastOnce = hookTable + "delivery = 'at-least-once'\n"
	const beside = `line 3: hook: delivery = "at-least-once" can't stand beside `
	for table, want := range map[string]string{
		atLeastOnce + `key-ttl = "0s"`:            beside + "key-ttl in line 4, since a send in doubt is repeated however old",
		atLeastOnce + `lookup-url = "/{key}"`:     beside + "lookup-url in line 4",
		atLeastOnce + `lookup-grace = "1s"`:       beside + "lookup-grace in line 4",
		atLeastOnce + `lookup = "{}"`:             beside + "lookup in line 4",
		atLeastOnce + `follow-url = "/x"`:         beside + "follow-url in line 4",
		atLeastOnce + `found = '"done"'`:          beside + "found in line 4",
		atLeastOnce + `answer = '"done"'`:         beside + "answer in line 4, since a 2xx",
		atLeastOnce + `accept = "json"`:           beside + `accept = "json" in line 4`,
		atLeastOnce + `on-202 = "pending"`:        beside + `on-202 = "pending" in line 4`,
		atLeastOnce + `pending-for = "1h"`:        beside + "pending-for in line 4",
		atLeastOnce + `preset = "n8n"`:            beside + "key-ttl, which the preset n8n sets",
		hookTable + `delivery = "at_least_once"`:  `line 3: hook: there is no delivery "at_least_once": did you mean "at-least-once"?`,
		hookTable + `delivery = "At-Least-Once"`:  `did you mean "at-least-once"?`,
		hookTable + `delivery = "exactly once"`:   `did you mean "exactly-once"?`,
		hookTable + `delivery = "at-most-once"`:   `line 3: hook: for at-most-once, leave delivery out and set key-ttl = "0s"`,
		hookTable + `delivery = "twice"`:          `line 3: hook: delivery must be "at-least-once" or "exactly-once", not "twice"`,
		hookTable + `delivery = ""`:               `line 3: hook: delivery must be`,
		hookTable + `delivery = true`:             `line 3: delivery must be a text`,
		"[refund]\ndelivery = 'at-least-once'":    "line 2: refund: only an [effect.NAME] has a delivery mode",
		"[inventory]\ndelivery = 'at-least-once'": "line 2: inventory: only an [effect.NAME] has a delivery mode",
		"[release]\ndelivery = 'exactly-once'":    "line 2: release: only an [effect.NAME] has a delivery mode",
	} {
		r := newRig(t)
		r.write("shop.toml", table)
		wantRefusal(r, want)
	}
}
