package console

import (
	"testing"

	"comanda/store/lab/storetest"
	"comanda/store/outbox"
)

// parkInDoubt sets an effect up, and leaves a ticket of it in review after a send that may have happened.
func (s *testShop) parkInDoubt(effect outbox.TargetAddress, why outbox.Reason) {
	s.Helper()
	id := s.addOwn("user-7")
	s.claim(id, func(tx *outbox.Tx, token string) (bool, error) { return tx.ParkFor(token, id, why) })
	effect.Name = "user.created"
	s.update(func(tx *outbox.Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{effect}, "test")
		return err
	})
	storetest.Exec(s.T, s.db.Path(), `INSERT INTO attempts (ticket_id, claim_token, kind, begun_at, ended_at, outcome) VALUES (1, 't', 'send', 1, 2, 'unknown')`)
}

func TestSpentBudgetOffersRetryAndDiscard(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.parkInDoubt(outbox.TargetAddress{URL: "https://mail.example", EffectPolicy: outbox.EffectPolicy{Delivery: outbox.AtLeastOnce}}, outbox.NewReason("spent", outbox.CauseRetriesSpent, "times", "12"))
	for _, path := range []string{"/attention", "/tickets/1", "/rail"} {
		s.get(path).wants(200, `value="retry"`, `value="discard"`).lacks(`value="resolve"`, `value="settle"`, "happened", "at-least-once")
	}
	s.get("/orders/user-7").wants(200).lacks("do=resolve", "do=settle")
	s.get("/rail/confirm?do=retry&id=1").wants(200, "same idempotency key").lacks(`name="confirm"`, "twice", "new idempotency key", "stored answer")
}

func TestCautionNamesAtLeastOnceWhereItHelps(t *testing.T) {
	t.Parallel()
	const url = "https://mail.example"
	forgotten := outbox.NewReason("forgotten", outbox.CauseUnknown, "kind", "key_forgotten")
	for name, c := range map[string]struct {
		effect outbox.TargetAddress
		why    outbox.Reason
		want   string
	}{
		"a forgotten key":           {outbox.TargetAddress{URL: url}, forgotten, "in the settings"},
		"a function, after restore": {outbox.TargetAddress{URL: outbox.InCode}, outbox.NewReason("restored", outbox.CausePerhapsSent), "EffectOptions.AtLeastOnce"},
		"it would be refused":       {outbox.TargetAddress{URL: url, EffectPolicy: outbox.EffectPolicy{NeedsExactlyOnce: true}}, forgotten, ""},
		"its budget is spent":       {outbox.TargetAddress{URL: url}, outbox.NewReason("gave up", outbox.CauseUnknown, "kind", "answers", "times", "12"), ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := newShop(t)
			s.parkInDoubt(c.effect, c.why)
			for _, path := range []string{"/attention", "/tickets/1"} {
				if c.want == "" {
					s.get(path).wants(200).lacks("at-least-once")
				} else {
					s.get(path).wants(200, "at-least-once", c.want)
				}
			}
		})
	}
}

func TestRefusedOwnTicketOffersDiscard(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.bury(s.addOwn("user-7"), "422 no such user")
	s.get("/attention").wants(200, `value="retry"`, `value="discard"`, `value="settle"`)
}

func TestStoppedAtLeastOnceTicketCanBeRetried(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.decide("A")
	s.update(func(tx *outbox.Tx) error {
		_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "A", EffectType: "courier", Payload: "{}", Key: "courier:order.accepted:A"})
		return err
	})
	s.bury(2, "stopped")
	s.update(func(tx *outbox.Tx) error {
		courier := outbox.TargetAddress{Name: "courier", URL: "https://courier.example", EffectPolicy: outbox.EffectPolicy{Delivery: outbox.AtLeastOnce}}
		_, err := tx.MakeReal([]outbox.TargetAddress{courier}, "test")
		return err
	})
	const confirm = "/rail/confirm?do=retry&id=2"
	s.get(confirm).wants(200).lacks(`name="confirm"`)

	// The gate stops the ticket of an order whose address is no longer kept.
	storetest.Exec(s.T, s.db.Path(), `INSERT INTO handovers (order_id, accepted, buyer_digest) VALUES ('A', 1, 'gone')`)
	s.get(confirm).wants(200, `name="confirm"`).press("/rail/act", "confirm", "send again", "reason", "phoned")
	s.update(func(tx *outbox.Tx) error {
		ticket, err := tx.Ticket(2)
		if ticket.Status != outbox.StatusPending {
			t.Errorf("the ticket is %s", ticket.Status)
		}
		return err
	})
}
