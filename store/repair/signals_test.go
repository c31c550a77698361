package repair_test

import "testing"

func TestLostTimersAndSignalsComeBack(t *testing.T) {
	s := newShop(t)
	s.exec(`INSERT INTO outbox (id, aggregate_id, effect_type, payload, idempotency_key) VALUES (900, 'cart', 'flow', '{}', 'run'), (901, 'cart', 'comanda.signal', '{}', 'pay');
		UPDATE outbox SET due_at = 99, cause = 'signal_kept' WHERE id = 901;
		INSERT INTO workflow_definitions VALUES ('d', '{}', 0, 50, '', 'd');
		INSERT INTO runs (id, workflow, digest, due, started_at) VALUES (900, 'flow', 'd', 0, 1);
		INSERT INTO run_steps (run_id, step, undo, item, passed) VALUES (900, 'paid', 0, 0, 'waiting');
		INSERT INTO run_timers VALUES (900, '', 51, 50), (900, 'paid', 11, 10);
		INSERT INTO run_signals VALUES (901, 'run', 'payment', 1)`)
	s.blank(append(s.pages("run_timers", "leaf"), s.pages("run_signals", "leaf")...)...)
	s.repair()
	s.want(`SELECT due_at FROM outbox WHERE id = 901`, "0")
	s.want(`SELECT due, (SELECT count(*) FROM run_steps), (SELECT sum(due_at) FROM run_timers) FROM runs`, "1 0 51")
}

func TestTimeInAQueueDoesNotCountTowardsALostDeadline(t *testing.T) {
	s := newShop(t)
	s.exec(`INSERT INTO outbox (id, aggregate_id, effect_type, payload, idempotency_key) VALUES (900, 'cart', 'flow', '{}', 'run');
		INSERT INTO workflow_definitions VALUES ('d', '{}', 0, 50, '', 'd');
		INSERT INTO runs (id, workflow, digest, started_at, is_limited, exclusive_to) VALUES (900, 'flow', 'd', 1, 1, 'ana');
		INSERT INTO run_timers VALUES (900, '', 1050, 50)`)
	s.blank(s.pages("run_timers", "leaf")...)
	s.repair()
	s.want(`SELECT due_at >= 1050 FROM run_timers`, "1")
}
