package prove

import (
	"context"

	"comanda/e2e/internal/harness"
)

const claimD message = "d.claim"

const (
	sqlFanOutEffects = "SELECT count(*) FROM external_effects_log\nWHERE order_id='ORD-2041' AND effect_type='inventory';"
	sqlFanOutTickets = "SELECT idempotency_key, status FROM outbox\nWHERE aggregate_id='ORD-2041' AND effect_type='inventory_sync' ORDER BY id;"
	sqlFanOutDone    = "SELECT count(*) FROM outbox\nWHERE aggregate_id='ORD-2041' AND effect_type='inventory_sync' AND status='done';"
)

func proveD(ctx context.Context, p *Proof) error {
	s, err := p.Serve("", "--no-relay")
	if err != nil {
		return err
	}
	if err := p.Client.Credit(ctx, s.URL, "CUS-8", "50000.00"); err != nil {
		return err
	}
	p.say("d.order")
	body := harness.OrderBody("EVT-2041", "ORD-2041", "CUS-8", "2154.00", harness.Line{SKU: "CF-ARA-500", Quantity: 12}, harness.Line{SKU: "TE-CHM-100", Quantity: 10}, harness.Line{SKU: "CF-DEC-250", Quantity: 2})
	keys := "[inventory:ORD-2041:CF-ARA-500 inventory:ORD-2041:TE-CHM-100 inventory:ORD-2041:CF-DEC-250]"
	if _, err := p.Post(ctx, s, body, "200 accepted, inventory, "+keys); err != nil {
		return err
	}
	p.say("d.first")
	if err := proveKilledRelay(ctx, p, "effect.after_commit:2"); err != nil {
		return err
	}
	p.measure(ctx, "measure.lines", sqlFanOutEffects, "2")
	p.measure(ctx, "measure.tickets", sqlFanOutTickets, threeTickets("pending"))

	p.say("d.second")
	if err := proveKilledRelay(ctx, p, "effect.before_commit:1"); err != nil {
		return err
	}
	p.measure(ctx, "measure.lines", sqlFanOutEffects, "2")
	p.measure(ctx, "measure.tickets", sqlFanOutTickets, threeTickets("processing"))

	p.say("d.third")
	r, err := p.Relay("relay", "", "--batch", "1")
	if err != nil {
		return err
	}
	if err := p.UntilDrained(ctx); err != nil {
		return err
	}
	p.measure(ctx, "measure.lines", sqlFanOutEffects, "3")
	p.measure(ctx, "measure.done", sqlFanOutDone, "3")
	p.measure(ctx, "measure.tickets", sqlFanOutTickets, threeTickets("done"))
	p.measure(ctx, "measure.open", SQLNotDone, "0")
	p.Invariants(ctx)
	if err := p.noLocksLeft(2); err != nil {
		return err
	}
	return p.EndAll(ctx, r, s)
}

func threeTickets(third string) string {
	return "inventory:ORD-2041:CF-ARA-500 | done\ninventory:ORD-2041:TE-CHM-100 | done\ninventory:ORD-2041:CF-DEC-250 | " + third
}

func proveKilledRelay(ctx context.Context, p *Proof, plan string) error {
	r, err := p.Relay("relay", plan, "--batch", "1")
	if err != nil {
		return err
	}
	if err := r.WaitKilled(ctx); err != nil {
		return err
	}
	p.expect("COMANDA_CRASH_AT="+plan+" comanda relay --batch 1", p.text("proof.killed"), p.text("proof.killed"))
	return nil
}
