package prove

import (
	"context"
	"net/http"

	"comanda/e2e/internal/harness"
)

const claimA message = "a.claim"

func proveA(ctx context.Context, p *Proof) error {
	s, err := p.Serve("", "--no-relay")
	if err != nil {
		return err
	}
	for customer, limit := range map[string]string{"CUS-7": "1000.00", "CUS-8": "50000.00"} {
		if err := p.Client.Credit(ctx, s.URL, customer, limit); err != nil {
			return err
		}
	}
	if err := proveRefund(ctx, p, s); err != nil {
		return err
	}
	if err := proveInventory(ctx, p, s); err != nil {
		return err
	}
	p.measure(ctx, "measure.open", SQLNotDone, "0")
	p.Invariants(ctx)
	return p.EndAll(ctx, s)
}

// proveRefund walks an order without credit through the three states of its ticket.
func proveRefund(ctx context.Context, p *Proof, s *harness.Child) error {
	p.say("a.refund")
	body := harness.OrderBody("EVT-2041", "ORD-2041", "CUS-7", "2154.00", harness.Line{SKU: "CF-ARA-500", Quantity: 12})
	if _, err := p.Post(ctx, s, body, "200 accepted, refund, [refund:ORD-2041]"); err != nil {
		return err
	}
	p.measure(ctx, "measure.ticket", "SELECT status, attempts FROM outbox WHERE idempotency_key='refund:ORD-2041';", "pending | 0")

	p.say("a.relay")
	r, err := p.Relay("relay", "relay.claimed:stop")
	if err != nil {
		return err
	}
	if err := r.WaitStopped(ctx); err != nil {
		return err
	}
	p.measure(ctx, "measure.ticket", "SELECT status, attempts FROM outbox WHERE idempotency_key='refund:ORD-2041';", "processing | 1")
	p.measure(ctx, "measure.refunds", "SELECT count(*) FROM external_effects_log WHERE order_id='ORD-2041';", "0")

	p.say("a.continued")
	r.Resume()
	if err := p.UntilDrained(ctx); err != nil {
		return err
	}
	p.measure(ctx, "measure.ticket", "SELECT status, attempts FROM outbox WHERE idempotency_key='refund:ORD-2041';", "done | 1")
	p.measure(ctx, "measure.entry", "SELECT effect_type, status FROM ledger WHERE effect_key='refund:ORD-2041';", "refund | done")
	p.say("proof.truth")
	p.measure(ctx, "measure.refunds", "SELECT count(*) FROM external_effects_log\nWHERE order_id='ORD-2041' AND effect_type='refund';", "1")
	return p.EndAll(ctx, r)
}

// proveInventory walks an order with credit: one ticket and one effect a line.
func proveInventory(ctx context.Context, p *Proof, s *harness.Child) error {
	p.say("a.inventory")
	body := harness.OrderBody("EVT-2042", "ORD-2042", "CUS-8", "1180.50", harness.Line{SKU: "CF-ARA-500", Quantity: 12}, harness.Line{SKU: "TE-CHM-100", Quantity: 10}, harness.Line{SKU: "CF-DEC-250", Quantity: 2})
	keys := "[inventory:ORD-2042:CF-ARA-500 inventory:ORD-2042:TE-CHM-100 inventory:ORD-2042:CF-DEC-250]"
	if _, err := p.Post(ctx, s, body, "200 accepted, inventory, "+keys); err != nil {
		return err
	}
	a, err := p.Client.Do(ctx, http.MethodPost, s.URL+"/api/relay/run", "")
	if err != nil {
		return err
	}
	p.expect(p.text("a.pass"), a.String(),
		`200 {"claimed":3,"done":3,"retried":0,"dead":0,"review":0,"offline":0}`)
	p.measure(ctx, "measure.tickets", "SELECT idempotency_key, payload, status FROM outbox\nWHERE aggregate_id='ORD-2042' ORDER BY id;",
		`inventory:ORD-2042:CF-ARA-500 | {"sku":"CF-ARA-500","quantity":12} | done`+"\n"+
			`inventory:ORD-2042:TE-CHM-100 | {"sku":"TE-CHM-100","quantity":10} | done`+"\n"+
			`inventory:ORD-2042:CF-DEC-250 | {"sku":"CF-DEC-250","quantity":2} | done`)
	p.say("a.lines")
	p.measure(ctx, "measure.each-effect", "SELECT effect_type, effect_key, count(*) FROM external_effects_log\nWHERE order_id='ORD-2042' GROUP BY effect_type, effect_key ORDER BY min(id);",
		"inventory | inventory:ORD-2042:CF-ARA-500 | 1\n"+
			"inventory | inventory:ORD-2042:TE-CHM-100 | 1\n"+
			"inventory | inventory:ORD-2042:CF-DEC-250 | 1")
	return nil
}
