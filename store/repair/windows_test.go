package repair_test

import "testing"

// Nothing would ever release an element whose window is lost.
func TestElementOfALostWindowGoesToReview(t *testing.T) {
	s := newShop(t)
	s.exec(`INSERT INTO outbox (id, aggregate_id, effect_type, payload, idempotency_key) VALUES (900, 'cart', 'mail', '{}', 'element');
		UPDATE outbox SET due_at = 4611686018427387904 WHERE id = 900;
		INSERT INTO step_windows (ticket_id, window_id, size, parallel) VALUES (900, 899, 8, 1)`)
	s.blank(s.pages("step_windows", "leaf")...)
	s.repair()
	s.want(`SELECT status, due_at FROM outbox WHERE id = 900`, "review 0")
}
