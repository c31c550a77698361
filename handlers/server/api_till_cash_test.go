package server

import (
	"strings"
	"testing"

	"comanda/schema/till"
)

func TestReleasedClosingKeepsItsDigest(t *testing.T) {
	t.Parallel()
	closing := till.CashAction{Request: till.Request{ID: "z"}, Kind: till.Closing, Amount: "570.00"}
	reads(t, closing.Digest(), "c10c5eb362afc25ad2b0f155f80c6146")
}

// Before her float is booked, nothing that a cashier may ask tells her what another person has left.
func TestFloatIsCountedBlind(t *testing.T) {
	t.Parallel()
	c := newPrintingCounter(t)
	c.act("till/drawer", `"kind":"float","amount":"1000"`).wants(201)
	closing := c.act("till/drawer", `"kind":"closing","amount":"1000","stays":"862.50"`).entry().Number.String()
	correction := c.act("till/corrections", `"entry":"`+closing+`","was":"1000","amount":"1000","stays_was":"862.50","stays":"862.25","note":"862"`).entry()
	c.sell("card", "B 1")
	c.get("/api/till").wants(200, `"carried":"862.25"`)
	c.hire()
	asCashier := func(method, path, body string) reply {
		return c.do(method, path, body, append(bearer(cashierToken), "Content-Type", "application/json")...)
	}
	const float = `{"id":"f","kind":"float","amount":"700"}`
	for _, answer := range []reply{
		asCashier("GET", "/api/till", "").wants(200),
		asCashier("GET", "/api/till/journal?kind=closing", "").wants(200, closing),
		asCashier("GET", "/api/till/journal?kind=correction", "").wants(200),
		asCashier("GET", "/api/till/journal/"+closing, "").wants(200),
		asCashier("GET", "/api/till/journal/"+correction.Number.String(), "").wants(404),
		asCashier("GET", "/till/paper/"+closing, "").wants(200),
		asCashier("GET", "/till/paper/"+correction.Number.String(), "").wants(404),
		asCashier("POST", "/api/till/drawer?preview=1", float).wants(200),
		asCashier("POST", "/api/till/drawer?preview=1", `{"id":"z2","kind":"closing","amount":"1"}`).wants(200),
	} {
		for _, secret := range []string{"862.", `"862"`, "137.", "162."} {
			if strings.Contains(answer.body, secret) {
				t.Errorf("the cashier reads %s in %s", secret, answer.body)
			}
		}
	}
	asCashier("POST", "/api/till/print-jobs", `{"number":"`+closing+`"}`).wants(201)
	c.printed(0, 1, "her copy of the closing")
	if strings.Contains(c.printer.Received(), "862.") {
		t.Error("the printer tells her what stays")
	}
	asCashier("POST", "/api/till/drawer", float).wants(201, `"left":"862.25"`, `"difference":"-162.25"`)
}

// The till asks for a count only while a float would be compared with the cash left at the last closing.
func TestTillSaysWhenAFloatIsAdded(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	c.act("till/drawer", `"kind":"float","amount":"100"`).wants(201)
	c.act("till/drawer", `"kind":"closing","amount":"100","stays":"100"`).wants(201)
	c.sell("card", "B 1")
	if body := c.get("/api/till").wants(200).body; strings.Contains(body, "adds_float") {
		t.Errorf("no cash has moved, but the till reads %s", body)
	}
	c.sell("cash", "B 1")
	c.get("/api/till").wants(200, `"adds_float":true`)
}

func TestVoidCannotStandWithAnInventedName(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	c.hire()
	const notice = `{"id":"v","cause":"emptied","cashier":"ghost","line_items":[{"sku":"B"}]}`
	void := c.do("POST", "/api/till/voids", notice, append(bearer(cashierToken), "Content-Type", "application/json")...).wants(201).entry()
	if len(void.StandsWith) > 0 {
		t.Errorf("it stands with %v, want its sender", void.StandsWith)
	}
}
