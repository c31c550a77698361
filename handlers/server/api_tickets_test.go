package server

import (
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

const (
	receiptPayload = `{"to": "ana", "amount": 5.10}`
	receiptTicket  = `{"aggregate_id":"O","effect_type":"receipt","idempotency_key":"receipt:O","payload":` + receiptPayload + `}`
)

func TestPostTicket(t *testing.T) {
	r := newHandsRig(t)
	r.srv.opt.LedgerTypes["receipt"] = "receipt"
	var copies sync.WaitGroup
	var created atomic.Int64
	for range 8 {
		copies.Go(func() { created.Add(int64(r.act("/api/tickets", receiptTicket).status - 200)) })
	}
	copies.Wait()
	if created.Load() != 1 {
		t.Error("of 8 copies not one got 201 and the others 200")
	}
	for _, c := range []struct {
		old, new string
		status   int
		says     string
	}{
		{receiptPayload, `{"amount":5.10,"to":"ana"}`, 200, `{\"to\":\"ana\",\"amount\":5.10}`},
		{receiptPayload, `"{\"to\":\"ana\",\"amount\":5.10}"`, 200, `"id":1`},
		{"5.10", "5.1000000000000000001", 409, "other content"},
		{`"O"`, `"P"`, 409, "other content"},
		{`"receipt"`, `"inventory_sync"`, 409, "other content"},
		{`"receipt"`, `"reciept"`, 400, "take one of receipt, or"},
		{`"receipt"`, `"issue_refund"`, 400, "refunded once"},
		{"receipt:O", "refund:O", 400, "another effect's"},
		{"receipt:O", `\ud800`, 400, "valid Unicode"},
		{"receipt:O", strings.Repeat("k", 1001), 400, "at most"},
		{`"O"`, `7`, 400, "must be a string"},
		{`"O"`, `"O","status":"done"`, 400, "exactly these fields"},
		{receiptPayload, `null`, 400, "one JSON object"},
		{receiptPayload, `{"a":1,"a":2}`, 400, "one JSON object"},
	} {
		r.act("/api/tickets", strings.Replace(receiptTicket, c.old, c.new, 1)).wants(c.status, c.says)
	}
	r.act("/api/tickets?preview=1", strings.Replace(receiptTicket, ":O", ":P", 1)).wants(400)
	r.holds(0, 0, 1)
	if n := r.count(`SELECT count(*) FROM operator_log WHERE action = 'ticket added'`); n != 1 {
		t.Errorf("%d lines in the operator log, want 1", n)
	}
}

func TestPostedTicketContradictsNoDecision(t *testing.T) {
	r := newHandsRig(t)
	r.post(body("E-9", "O-9", "5.00", oneLine)).wants(200, `"refund"`)
	r.act("/api/tickets", `{"aggregate_id":"O-9","effect_type":"inventory_sync","idempotency_key":"inventory:O-9:A","payload":{"sku":"A","quantity":1}}`).wants(409, "never both")
}

func TestPostTicketForLater(t *testing.T) {
	r := newHandsRig(t)
	r.srv.opt.LedgerTypes["receipt"] = "receipt"
	at := func(when string) string { return strings.Replace(receiptTicket, `"O"`, `"O","not_before":`+when, 1) }
	for _, bad := range []string{`"2100-01-01"`, `"2100-01-01T09:00:00"`, `4102444800000`, `""`} {
		r.act("/api/tickets", at(bad)).wants(400, "with its zone")
	}
	r.act("/api/tickets", at(`"1970-01-01T00:00:00Z"`)).wants(400, "between the years")
	r.act("/api/tickets", at(`"2100-01-01T00:00:00Z"`)).wants(201, `"due_at":4102444800000`, `"not_before":4102444800000`)
	r.act("/api/tickets", at(`"2099-12-31T18:00:00-06:00"`)).wants(200)
	r.act("/api/tickets", at(`"2100-01-02T00:00:00Z"`)).wants(409)
	r.act("/api/tickets", at(`null`)).wants(409)
	r.get("/api/stats").wants(200, `"oldest_pending_ms":0`, `"scheduled":1`)
	r.act("/api/tickets/1/retry", `{}`).wants(200)
	r.act("/api/tickets", at(`"2100-01-01T00:00:00Z"`)).wants(200, `"due_at":0`)
}

func TestRepeatedTicketIsNotCheckedAgain(t *testing.T) {
	r := newHandsRig(t)
	r.srv.opt.LedgerTypes["receipt"] = "receipt"
	r.act("/api/tickets", receiptTicket).wants(201)
	delete(r.srv.opt.LedgerTypes, "receipt")
	r.act("/api/tickets", receiptTicket).wants(200, `"id":1`)
	r.act("/api/tickets", strings.Replace(receiptTicket, "ana", "eva", 1)).wants(400, "no effect_type")

	const line = `{"aggregate_id":"O-9","effect_type":"inventory_sync","idempotency_key":"inventory:O-9:A","payload":{"sku":"A","quantity":1}}`
	r.act("/api/tickets", line).wants(201)
	r.post(body("E-9", "O-9", "5.00", oneLine)).wants(200, `"refund"`)
	r.act("/api/tickets", line).wants(200, `"id":2`)
}
