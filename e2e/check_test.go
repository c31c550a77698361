package e2e

import (
	"slices"
	"testing"

	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/testrun"
)

// The checker of the soak finds each kind of fault that it looks for: a checker that could not fail
// would prove nothing.
func TestAuditFindsFaults(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	t.Parallel()
	for _, c := range []struct {
		name   string
		damage []string
		find   func(prove.AuditReport) bool
	}{
		{"nothing", nil, prove.AuditReport.OK},
		{"an effect that is missing", []string{`DELETE FROM external_effects_log`}, func(a prove.AuditReport) bool { return slices.Equal(a.Lost, []string{"ORD-1"}) }},
		{"a decision that is missing", []string{`DELETE FROM orders`}, func(a prove.AuditReport) bool { return slices.Equal(a.Lost, []string{"ORD-1"}) && len(a.Broken) > 0 }},
		{"a ticket that is missing", []string{`DELETE FROM outbox`}, func(a prove.AuditReport) bool { return slices.Equal(a.Lost, []string{"ORD-1"}) && len(a.Strange) == 1 }},
		{"an effect too many", []string{`INSERT INTO external_effects_log (effect_key, effect_type, order_id) SELECT effect_key, effect_type, order_id FROM external_effects_log`},
			func(a prove.AuditReport) bool { return slices.Equal(a.Doubled, []string{"refund:ORD-1"}) }},
		{"an effect that nobody asked for", []string{`INSERT INTO external_effects_log (effect_key, effect_type, order_id) VALUES ('refund:ORD-9', 'refund', 'ORD-9')`},
			func(a prove.AuditReport) bool { return slices.Equal(a.Strange, []string{"refund:ORD-9"}) }},
		{"an event without its order", []string{`INSERT INTO events (event_id, order_id, body, received_at) VALUES ('EVT-9', 'ORD-9', x'7b7d', 1)`},
			func(a prove.AuditReport) bool { return len(a.Broken) > 0 }},
		{"a ticket that waits", []string{`UPDATE outbox SET status = 'pending', processed_at = NULL`}, func(a prove.AuditReport) bool { return a.Waiting == 1 }},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			p := shoptest.OnMigrated(t)
			s := must(p.Serve(""))(t)
			a := must(p.Client.Order(t.Context(), s.URL, harness.OrderBody("EVT-1", "ORD-1", "CUS-7", "1", harness.Line{SKU: "SKU", Quantity: 1})))(t)
			if err := p.UntilDrained(t.Context()); err != nil {
				t.Fatal(err)
			}
			if err := p.EndAll(t.Context(), s); err != nil { // what is damaged stays so
				t.Fatal(err)
			}
			o := must(harness.OpenOutside(p.File))(t)
			for _, text := range c.damage {
				must(o.Exec(t.Context(), text))(t)
			}
			if err := o.Close(); err != nil {
				t.Fatal(err)
			}
			db := must(store.Open(t.Context(), p.File, db.Options{MustExist: true}))(t)
			defer db.Close()
			found := must(prove.Audit(t.Context(), db, "", map[string][]string{"ORD-1": a.Body.Tickets}))(t)
			if !c.find(found) || (len(c.damage) > 0) == found.OK() {
				t.Errorf("the audit says: %s", found)
			}
		})
	}
}
