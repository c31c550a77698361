package store

import (
	"regexp"
	"strings"
)

// Nearly every statement serves both databases as it stands. secondTexts has the exceptions: a statement, or a part of
// several, and then PostgreSQL's text of it. TestEveryStatementPrepares holds both.
var secondTexts = []string{
	`CAST(body AS TEXT)`, `as_text(body)`, // the cast would give hex digits
	`CAST(answer AS TEXT)`, `as_text(answer)`,
	`body = X''`, `body = ''`,
	`UPDATE OR IGNORE outbox`, `UPDATE outbox`, // no client can switch the checks off there
	`effect_type <> '' AND effect_type = $2`, `length(effect_type) > 0 AND effect_type = $2`, // the condition of outbox_effect_type
	formerID, `coalesce(` + formerID + `, nextval('outbox_id_seq'))`,

	sqlKnowsAccounts, `SELECT to_regclass('accounts') IS NOT NULL AND to_regclass('schema_steps') IS NOT NULL`,
	sqlSize, `SELECT coalesce(sum(pg_total_relation_size(oid)), 0) FROM pg_class
	WHERE relkind = 'r' AND relnamespace = (SELECT relnamespace FROM pg_class WHERE oid = 'outbox'::regclass)`,
	// Tickets are counted, since each repeated key uses an id up. The other two skip ids only at a rollback or a crash.
	sqlEver, `SELECT tickets_gone + (SELECT coalesce(sum(n), 0) FROM ticket_counts) + (SELECT sum(count) FROM (` + sqlCountsOpen + `) AS open),
	coalesce(pg_sequence_last_value('external_effects_log_id_seq'), 0), coalesce(pg_sequence_last_value('attempts_id_seq'), 0) FROM server_state`,
}

var (
	toSecondTexts = strings.NewReplacer(secondTexts...)
	indexHint     = regexp.MustCompile(` (INDEXED BY \w+|NOT INDEXED)`)
)

// forPostgres returns PostgreSQL's text of a statement.
func forPostgres(text string) string {
	return indexHint.ReplaceAllString(toSecondTexts.Replace(text), "")
}
