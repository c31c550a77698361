package views

import "comanda/store/internal/engine"

// SecondTexts are PostgreSQL's texts where this package's do not serve it.
var SecondTexts = engine.SecondTexts{
	unlessPending, ``, // beyond work_mem, NOT IN would scan its list for each row
	SQLSize, `SELECT coalesce(sum(pg_total_relation_size(oid)), 0) FROM pg_class
	WHERE relkind = 'r' AND relnamespace = (SELECT relnamespace FROM pg_class WHERE oid = 'outbox'::regclass)`,
	// Tickets are counted, since each repeated key uses an id up. The other two skip ids only at a rollback or a crash.
	sqlEver, `SELECT tickets_gone + (SELECT coalesce(sum(n), 0) FROM ticket_counts) + (SELECT sum(count) FROM (` + sqlCountsOpen + `) AS open),
	coalesce(pg_sequence_last_value('external_effects_log_id_seq'), 0), coalesce(pg_sequence_last_value('attempts_id_seq'), 0) FROM server_state`,
}
