package store

import (
	"errors"
	"testing"

	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/retain"
	"comanda/store/runs"
)

func TestForgetFindsResultsAndSignals(t *testing.T) {
	const street = `"street":"Secret Street"`
	for name, c := range map[string]struct{ typed, result, signal string }{
		"an address in a result":  {"ana@shop.example", `{"email":"Ana@Shop.Example",` + street + `}`, `{}`},
		"an address as a name":    {"ana@shop.example", `{"ana@shop.example":{` + street + `}}`, `{}`},
		"an address as the id":    {"ANA@shop.example", `{"customer_id":"ana@SHOP.example",` + street + `}`, `{}`},
		"an address in a signal":  {"ANA@SHOP.EXAMPLE", `{` + street + `}`, `{"payer":{"email":"ana@shop.example"}}`},
		"a customer in a signal":  {"CUS-7", `{` + street + `}`, `{"customer_id":"CUS-7"}`},
		"an address with accents": {"ñoño@shop.example", `{"email":"ÑOÑO@shop.example",` + street + `}`, `{}`},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFlow(t, workflow.Definition{Name: "flow", Steps: []workflow.Step{
				{Name: "pack", Effect: "pack"}, {Name: "paid", Signal: "payment", After: []string{"pack"}}}})
			f.complete("own", c.result, c.signal)
			f.complete("other", `{"email":"susana@shop.example"}`, `{"payee":"ana@shop.example"}`)
			f.forget(c.typed)
			wantNumber(t, f.db, 0, `SELECT count(*) FROM run_steps WHERE result LIKE '%Secret%' OR result LIKE '%payer%' OR result LIKE '%CUS-7%'`)
			wantNumber(t, f.db, 0, `SELECT count(*) FROM outbox WHERE payload LIKE '%payer%' OR payload LIKE '%CUS-7%'`)
			wantNumber(t, f.db, 1, `SELECT count(*) FROM run_steps WHERE result LIKE '%susana@%'`)
			fileHoldsNo(t, f.db, "Secret Street")
		})
	}
}

// complete plays a run whose step pack has a result, and which then takes a signal.
func (f *flow) complete(key, result, signal string) {
	f.add("flow", key, `{}`)
	f.start()
	f.planAll()
	pack := f.claim("pack", gate, 1).Tickets[0]
	update(f, f.db, func(tx *outbox.Tx) error {
		if _, err := tx.Remember(pack.ID, pack.EffectType, "remote"); err != nil {
			return err
		}
		return runs.In(tx).KeepStepResults(runs.StepResult{Ticket: pack.ID, JSON: result})
	})
	f.add("comanda.signal", key+":paid", `{"run":"`+key+`","signal":"payment","data":`+signal+`}`)
	f.dispatchBatch()
	f.planAll()
	wantNumber(f.T, f.db, 0, `SELECT count(*) FROM runs WHERE state <> 'completed'`)
}

func TestForgetTakesAnAddressInAnyLetterCase(t *testing.T) {
	s := newTill(t)
	s.sell(pesos("1", "Ana@X.example", "5.00"))
	c := claim(t, s.db, outbox.ClaimRequest{Limit: 5})
	settleAll(t, s.db, c, c.Tickets...)
	mailed(t, s.db, "ANA@x.example", `{"text":"Secret Street"}`)
	mailed(t, s.db, "S-1", `{"customer_id":"ana@X.EXAMPLE","text":"Secret Street"}`)
	mailed(t, s.db, "susana@x.example", `{"text":"stays"}`)
	finishAll(t, s.db)
	exec := func(text string) {
		update(t, s.db, func(tx *outbox.Tx) error { _, err := execIn(tx, text); return err })
	}
	exec(`INSERT INTO credit_limits (customer_id, currency, limit_amount, updated_at) VALUES ('aNa@x.example', 'USD', '1', 1), ('susana@x.example', 'USD', '1', 1)`)
	exec(`INSERT INTO credit_balances (customer_id, currency, balance) VALUES ('aNa@x.example', 'USD', '1')`)
	if _, err := s.db.Retention.Erase(t.Context(), "ana@x.example", "ana", sealUnlessPending); !errors.Is(err, retain.ErrStillOpen) {
		t.Fatalf("beside a debt: %v", err)
	}
	exec(`DELETE FROM credit_balances WHERE customer_id = 'aNa@x.example'`)

	e, err := s.db.Retention.Erase(t.Context(), "ana@x.example", "ana", sealUnlessPending)
	if err != nil || e.Orders != 1 || e.Tickets != 2 || len(e.Kept) > 0 {
		t.Errorf("erased: %+v (%v)", e, err)
	}
	wantNumber(t, s.db, 0, `SELECT count(*) FROM orders WHERE lower(customer_id) = 'ana@x.example'`)
	wantNumber(t, s.db, 0, `SELECT count(*) FROM credit_limits WHERE lower(customer_id) = 'ana@x.example'`)
	wantNumber(t, s.db, 1, `SELECT count(*) FROM credit_limits WHERE customer_id = 'susana@x.example'`)
	wantNumber(t, s.db, 1, `SELECT count(*) FROM outbox WHERE payload LIKE '%stays%'`)
	fileHoldsNo(t, s.db, "Secret Street")
}
