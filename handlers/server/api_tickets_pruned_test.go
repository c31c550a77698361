package server

import (
	"strings"
	"testing"

	"comanda/handlers/shop/receipt"
	"comanda/store/outbox"
	"comanda/store/retain"
	"comanda/store/views"
)

func TestPostPrunedTicket(t *testing.T) {
	r := newHandsRig(t)
	r.srv.opt.LedgerTypes["receipt"] = "receipt"
	db := r.srv.opt.DB
	unwanted := strings.Replace(receiptTicket, "receipt:O", "receipt:unwanted", 1)
	r.act("/api/tickets", receiptTicket).wants(201)
	r.act("/api/tickets", unwanted).wants(201)
	r.act("/api/tickets/2/discard", `{"reason":"not wanted"}`).wants(200)
	err := db.Update(t.Context(), func(tx *outbox.Tx) error { _, err := tx.Remember(1, "receipt", "remote"); return err })
	if err != nil {
		t.Fatal(err)
	}
	if _, err := db.Retention.Prune(t.Context(), retain.Pruning{Seal: receipt.Seal}); err != nil {
		t.Fatal(err)
	}
	r.act("/api/tickets", receiptTicket).wants(200, `"pruned":true`, `"id":1`, `"status":"done"`)
	r.act("/api/tickets", unwanted).wants(200, `"pruned":true`, `"id":2`, `"status":"discarded"`)
	r.get("/api/tickets?idempotency_key=receipt:unwanted").wants(200, `"pruned":{"idempotency_key":"receipt:unwanted","status":"discarded"}`)
	r.act("/api/tickets", strings.Replace(receiptTicket, `"O"`, `"P"`, 1)).wants(409, "other content")
	if n := r.count(`SELECT count(*) FROM outbox`); n != 0 {
		t.Errorf("%d tickets", n)
	}
	err = db.View(t.Context(), func(tx *outbox.Tx) error {
		story, err := views.In(tx).Story("O")
		if _, open := receipt.Seal(story); open != "" {
			t.Errorf("the audit trail says: %s", open)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
