package server

import (
	"context"
	"strings"
	"testing"

	"comanda/handlers/shop/order"
	"comanda/handlers/shop/replay"
	"comanda/handlers/shop/triage"
	"comanda/store/outbox"
	"comanda/store/shop"
)

func TestTheCreditCheckWeighsWhatADepositLeaves(t *testing.T) {
	r := newAccount(t)
	with := func(id, deposit string) string {
		return strings.Replace(orderWith(id, `"deposit":`+deposit), "1000", "9000", 1)
	}
	for _, status := range []string{"accepted", "duplicate"} {
		r.post(with("over", "3999.99")).wants(200, `"status":"`+status+`"`, `"credit_ok":false`, `"tickets":["refund:over"]`)
	}
	r.get("/api/tickets?order_id=over").wants(200, "3999.99")
	r.owes("0.00")
	if got, err := new(replay.Today).Event(t.Context(), r.db, "Eover"); err != nil || got.Then.Decision != triage.Refund || len(got.Differences) > 0 {
		t.Errorf("replayed: %+v, %v", got, err)
	}
	r.post(with("fits", "4000")).wants(200, `"credit_ok":true`)
	r.owes("5000.00")
	r.get("/api/orders/fits").wants(200, `"deposit":"4000.00"`, `"unpaid":true`)
	r.post(with("fits", "4500")).problem(422, "event-id-reused")
	r.post(strings.Replace(with("fits", "4500"), "Efits", "more", 1)).wants(200, `"differs":["deposit"]`)
	r.post(strings.Replace(with("fits", "4000"), "Efits", "same", 1)).wants(200, `"differs":[]`)
	r.post(with("above", "9001")).wants(422, "/deposit", "must not be more than the amount")
	r.post(strings.Replace(with("fits", "9000"), "Efits", "paid", 1)).wants(200, `"differs":[]`)
	r.owes("0.00")
}

// Older releases ignored a deposit, and left it out of the digest.
func TestAnOlderEventWithADepositIsStillADuplicate(t *testing.T) {
	r := newRig(t)
	sent := orderWith("1", `"deposit":200`)
	o, err := order.Decode([]byte(orderWith("1", `"ignored":200`)))
	if err != nil {
		t.Fatal(err)
	}
	digest := o.Digest()
	r.update(func(tx *outbox.Tx) error {
		d := triage.Decide(o, false)
		_, err := shop.In(tx).Record(shop.Decision{Event: shop.Event{EventID: o.EventID, OrderID: o.OrderID, Body: shop.Text(sent), Digest: digest[:], Outcome: "decided"},
			Order: triage.Row(o, d, "", nil), Tickets: d.Tickets})
		return err
	})
	r.post(sent).wants(200, `"duplicate"`)
	r.post(orderWith("1", `"deposit":300`)).problem(422, "event-id-reused")
}

func TestACreditSourceIsAskedForTheRest(t *testing.T) {
	var asked triage.CreditQuestion
	r := newRig(t, func(o *Options) {
		o.Credit = sourceFunc(func(_ context.Context, q triage.CreditQuestion) (triage.Verdict, error) {
			asked = q
			return triage.Known(triage.Credit{OK: true, Source: triage.SourceRemote}), nil
		})
	})
	r.post(orderWith("1", `"deposit":200`)).wants(200, `"credit_ok":true`)
	if asked.Amount.String() != "800.00" || !asked.Unpaid {
		t.Errorf("it was asked %+v", asked)
	}
	r.owes("800.00")
	r.took("200.00")
}
