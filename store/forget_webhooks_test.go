package store

import (
	"crypto/sha256"
	"testing"

	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/retain"
	"comanda/store/shop"
)

// paidFlows has two completed runs, of CUS-7 and of CUS-8, which took the signals p7 and p8.
func paidFlows(t *testing.T) flow {
	f := newFlow(t, workflow.Definition{Name: "flow", Steps: []workflow.Step{{Name: "paid", Signal: "payment"}}})
	for _, n := range []string{"7", "8"} {
		f.add("flow", "flow:"+n, `{"customer_id":"CUS-`+n+`","email":"buyer`+n+`@shop.example"}`)
		f.start()
		f.add("comanda.signal", "p"+n, `{"run":"flow:`+n+`","signal":"payment"}`)
	}
	f.dispatchBatch()
	f.planAll()
	wantNumber(t, f.db, 2, `SELECT count(*) FROM runs WHERE state = 'completed'`)
	return f
}

func (f flow) keepWebhook(body string, d shop.Delivery) int64 {
	digest := sha256.Sum256([]byte(body))
	d.Source, d.CameBy, d.Headers, d.Body, d.Digest = "stripe", shop.ByWebhook, shop.JSON(`{}`), shop.Text(body), digest[:]
	update(f, f.db, func(tx *outbox.Tx) error {
		_, err := shop.In(tx).KeepSettledDelivery(d)
		return err
	})
	return view(f.T, f.db, func(tx *outbox.Tx) (int64, error) { return shop.In(tx).DeliveryID(d.Source, d.Digest) })
}

func (f flow) forget(customer string) retain.ForgetReport {
	f.Helper()
	report, err := f.db.Retention.Forget(f.Context(), customer, "ana", sealFinished)
	if err != nil {
		f.Fatal(err)
	}
	return report
}

func TestForgetFollowsARunToItsWebhooks(t *testing.T) {
	f := paidFlows(t)
	batch := f.keepWebhook(`["a batch"]`, shop.Delivery{State: shop.DeliverySplit})
	f.keepWebhook(`"its part"`, shop.Delivery{State: shop.DeliveryDecided, Batch: batch, TicketKeys: []string{"p8", "p7"}})
	f.keepWebhook(`"a second event"`, shop.Delivery{State: shop.DeliveryKnown, TicketKeys: []string{"p7"}})
	f.keepWebhook(`"from before the upgrade"`, shop.Delivery{State: shop.DeliveryDecided, Reason: "other, flow:7"})
	f.keepWebhook(`"another buyer's"`, shop.Delivery{State: shop.DeliveryDecided, TicketKeys: []string{"p8"}})
	report := f.forget("CUS-7")
	if report.Deliveries != 4 {
		t.Errorf("the report counts %d deliveries, want 4", report.Deliveries)
	}
	wantNumber(t, f.db, 1, `SELECT count(*) FROM delivery_bodies`)
	wantNumber(t, f.db, 1, `SELECT count(*) FROM outbox WHERE payload LIKE '%buyer8@%'`)
}

func TestForgetFollowsAWebhookBackToOneRun(t *testing.T) {
	for _, c := range []struct {
		state      string
		keys       []string
		wantInputs int64
	}{
		{shop.DeliveryDecided, []string{"flow:7", "p7"}, 1},
		{shop.DeliveryDecided, []string{"p7", "p8"}, 2},
		{shop.DeliveryDecided, []string{"p7", "pruned"}, 2},
		{shop.DeliveryClosed, []string{"p7"}, 2}, // its key was another ticket's
	} {
		f := paidFlows(t)
		f.keepWebhook(`{"customer":"cus_1"}`, shop.Delivery{State: c.state, TicketKeys: c.keys})
		f.keepWebhook(`"a second event"`, shop.Delivery{State: shop.DeliveryKnown, TicketKeys: []string{"p7"}})
		f.forget("stripe/cus_1") // the runs name other ids
		wantNumber(t, f.db, 2, `SELECT count(*) FROM outbox WHERE payload LIKE '%@shop.example%'`)
		f.keepWebhook(`{"customer": "cus_1"}`, shop.Delivery{State: c.state, TicketKeys: c.keys})
		_, err := f.db.Retention.Erase(t.Context(), "stripe/cus_1", "ana", sealFinished, "CUS-7", "CUS-8")
		noError(t, err)
		wantNumber(t, f.db, c.wantInputs, `SELECT count(*) FROM outbox WHERE payload LIKE '%@shop.example%'`)
		wantNumber(t, f.db, c.wantInputs-1, `SELECT count(*) FROM delivery_bodies`)
	}
}
