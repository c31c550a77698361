package app_test

import "testing"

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
		atLeastOnce + `answer = '"done"'`:         beside + "answer in line 4, since any 2xx",
		atLeastOnce + `accept = "json"`:           beside + `accept = "json" in line 4`,
		atLeastOnce + `on-202 = "pending"`:        beside + `on-202 = "pending" in line 4`,
		atLeastOnce + `pending-for = "1h"`:        beside + "pending-for in line 4",
		atLeastOnce + `preset = "n8n"`:            beside + "key-ttl, which the preset n8n@1 sets",
		hookTable + `delivery = "at_least_once"`:  `line 3: hook: there is no delivery "at_least_once": did you mean "at-least-once"?`,
		hookTable + `delivery = "At-Least-Once"`:  `did you mean "at-least-once"?`,
		hookTable + `delivery = "exactly once"`:   `did you mean "exactly-once"?`,
		hookTable + `delivery = "at-most-once"`:   `line 3: hook: delivery must be "at-least-once" or "exactly-once", not "at-most-once"`,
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
