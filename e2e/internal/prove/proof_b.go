package prove

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"comanda/e2e/internal/harness"
)

const claimB message = "b.claim"

// The lesson's measures of a duplicate webhook.
const (
	sqlTickets2041 = "SELECT count(*) FROM outbox WHERE idempotency_key='refund:ORD-2041';"
	sqlEffects2041 = "SELECT count(*) FROM external_effects_log\nWHERE order_id='ORD-2041' AND effect_type='refund';"
)

// SQLTicketAgain is the lesson's own INSERT of a ticket that is on the rail already.
const SQLTicketAgain = `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, status)
VALUES ('ORD-2041', 'issue_refund', '{"amount":2154.00,"currency":"MXN"}', 'refund:ORD-2041', 'pending')
ON CONFLICT (idempotency_key) DO NOTHING;`

func proveB(ctx context.Context, p *Proof) error {
	s, err := p.Serve("")
	if err != nil {
		return err
	}
	p.say("b.twice")
	body := harness.OrderBody("EVT-2041", "ORD-2041", "CUS-7", "2154.00", harness.Line{SKU: "CF-ARA-500", Quantity: 12})
	if _, err := p.Post(ctx, s, body, "200 accepted, refund, [refund:ORD-2041]"); err != nil {
		return err
	}
	if _, err := p.Post(ctx, s, body, "200 duplicate, refund, [refund:ORD-2041]"); err != nil {
		return err
	}
	if err := p.UntilDrained(ctx); err != nil {
		return err
	}
	p.measure(ctx, "measure.refund-tickets", sqlTickets2041, "1")
	p.measure(ctx, "measure.refunds", sqlEffects2041, "1")
	if err := proveStorm(ctx, p, s); err != nil {
		return err
	}
	if err := proveStandingDecision(ctx, p, s); err != nil {
		return err
	}
	p.say("b.second-line")
	if err := p.ExecOutside(ctx, SQLTicketAgain, 0); err != nil {
		return err
	}
	p.measure(ctx, "measure.refund-tickets", sqlTickets2041, "1")
	if err := p.UntilDrained(ctx); err != nil {
		return err
	}
	p.measure(ctx, "measure.open", SQLNotDone, "0")
	p.Invariants(ctx)
	if err := p.EndAll(ctx, s); err != nil {
		return err
	}
	if p.mutant == "" {
		p.say("b.other-build")
		return nil
	}
	return p.apart(ctx, "no-dedupe", proveWithoutDedupe)
}

// proveStorm sends 200 copies of one event at once.
func proveStorm(ctx context.Context, p *Proof, s *harness.Child) error {
	const copies = 200
	p.say("b.storm", "Copies", copies)
	body := harness.OrderBody("EVT-2043", "ORD-2043", "CUS-7", "99.90", harness.Line{SKU: "TE-CHM-100", Quantity: 1})
	answers := make([]string, copies)
	errs := make([]error, copies)
	var all sync.WaitGroup
	for i := range copies {
		all.Go(func() {
			var a harness.Answer
			a, errs[i] = p.Client.Order(ctx, s.URL, body)
			answers[i] = a.Brief()
		})
	}
	all.Wait()
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	p.expect(p.text("b.times", "Copies", copies)+"\n"+breakJSON(body), tally(answers),
		"1 × 200 accepted, refund, [refund:ORD-2043]\n199 × 200 duplicate, refund, [refund:ORD-2043]")
	if err := p.UntilDrained(ctx); err != nil {
		return err
	}
	p.measure(ctx, "measure.refund-tickets", "SELECT count(*) FROM outbox WHERE idempotency_key='refund:ORD-2043';", "1")
	p.measure(ctx, "measure.refunds", "SELECT count(*) FROM external_effects_log\nWHERE order_id='ORD-2043' AND effect_type='refund';", "1")
	return nil
}

// tally counts equal lines: "199 × …", in the order of the lines.
func tally(lines []string) string {
	counts := map[string]int{}
	for _, l := range lines {
		counts[l]++
	}
	var out []string
	for l := range counts {
		out = append(out, l)
	}
	slices.Sort(out)
	for i, l := range out {
		out[i] = fmt.Sprintf("%d × %s", counts[l], l)
	}
	return strings.Join(out, "\n")
}

// proveStandingDecision raises the customer's credit and sends another event for the same order.
func proveStandingDecision(ctx context.Context, p *Proof, s *harness.Child) error {
	p.say("b.credit")
	if err := p.Client.Credit(ctx, s.URL, "CUS-7", "90000.00"); err != nil {
		return err
	}
	body := harness.OrderBody("EVT-2044", "ORD-2041", "CUS-7", "2154.00", harness.Line{SKU: "CF-ARA-500", Quantity: 12})
	if _, err := p.Post(ctx, s, body, "200 already_decided, refund, [refund:ORD-2041]"); err != nil {
		return err
	}
	if err := p.UntilDrained(ctx); err != nil {
		return err
	}
	p.say("b.once")
	p.measure(ctx, "measure.each-effect", "SELECT effect_key, count(*) FROM external_effects_log WHERE order_id='ORD-2041' GROUP BY effect_key;", "refund:ORD-2041 | 1")
	return nil
}

// proveWithoutDedupe runs the lesson's "even if it skipped deduplication" in a build that can. It is
// a negative control.
func proveWithoutDedupe(ctx context.Context, p *Proof) error {
	p.say("b.no-dedupe")
	p.Exe, p.Without = p.mutant, "dedupe"
	s, err := p.Serve("")
	if err != nil {
		return err
	}
	body := harness.OrderBody("EVT-2041", "ORD-2041", "CUS-7", "2154.00", harness.Line{SKU: "CF-ARA-500", Quantity: 12})
	for range 2 {
		if _, err := p.Post(ctx, s, body, "200 accepted, refund, [refund:ORD-2041]"); err != nil {
			return err
		}
	}
	if err := p.UntilDrained(ctx); err != nil {
		return err
	}
	p.measure(ctx, "measure.refund-tickets", sqlTickets2041, "1")
	p.measure(ctx, "measure.refunds", sqlEffects2041, "1")
	return nil
}
