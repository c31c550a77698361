package outbox

import "errors"

// BrokenRule names the constraint of the outbox that a row breaks, or is NULL. Such a row comes from a flipped bit, or
// from a client that has switched the checks off. TestImpossibleTicket holds this list to the schema's.
const BrokenRule = `CASE
	WHEN status = 'done' OR status = 'discarded' THEN NULL
	WHEN status IS NULL OR status <> 'pending' AND status <> 'processing' AND status <> 'review' AND status <> 'dead' THEN 'outbox_status'
	WHEN (status = 'processing') <> (claim_token IS NOT NULL) THEN 'outbox_processing_is_claimed'
	WHEN (status = 'processing') <> (lease_holder IS NOT NULL) THEN 'outbox_processing_has_holder'
	WHEN (status = 'processing') <> (lease_ms IS NOT NULL) THEN 'outbox_processing_has_lease'
	WHEN (status = 'dead') <> (processed_at IS NOT NULL) THEN 'outbox_ended_has_time'
	WHEN claim_token = '' THEN 'outbox_token_not_empty'
	WHEN lease_ms NOT BETWEEN 1 AND 86400000 THEN 'outbox_lease_positive'
	WHEN attempts NOT` + isCount + `THEN 'outbox_attempts'
	WHEN due_at NOT` + isCount + `THEN 'outbox_due'
	WHEN not_before <> 0 AND not_before NOT BETWEEN 100000000000 AND 253402300799999 THEN 'outbox_not_before'
	WHEN failures NOT` + isCount + `THEN 'outbox_failures'
	WHEN crashes NOT` + isCount + `THEN 'outbox_crashes'
	WHEN lookups NOT` + isCount + `THEN 'outbox_lookups'
	WHEN status = 'review' OR status = 'dead' THEN NULL -- parking can't mend the rest
	WHEN aggregate_id = '' THEN 'outbox_aggregate'
	WHEN effect_type = '' THEN 'outbox_effect_type'
	WHEN idempotency_key = '' THEN 'outbox_key'
	END`

// isCount is false for text too, which SQLite sorts after all numbers.
const isCount = ` BETWEEN 0 AND 9223372036854775807 `

// IsImpossible selects the rows that break a rule.
const IsImpossible = `(` + BrokenRule + `) IS NOT NULL`

var errImpossible = errors.New("its row is impossible")

// Makes an impossible row a possible one in review. Its detail keeps the state that it named.
const sqlParkImpossible = `UPDATE outbox SET status = 'review', claim_token = NULL, lease_holder = NULL, lease_ms = NULL, processed_at = NULL, due_at = 0, not_before = 0,
	attempts = max(0, CAST(attempts AS BIGINT)), failures = max(0, CAST(failures AS BIGINT)), crashes = max(0, CAST(crashes AS BIGINT)),
	lookups = max(0, CAST(lookups AS BIGINT)), ended_seq = $2,
	detail = 'impossible row: it said ' || quote(status) || ' and broke the rule ' || (` + BrokenRule + `) || '; find out whether it happened, then resolve or retry it',
	cause = '` + string(CauseImpossible) + `', cause_args = json_set(json_set('{}', '$.rule', ` + BrokenRule + `), '$.status', quote(status))
	WHERE id = $1`

const sqlIsImpossible = `SELECT 1 FROM outbox WHERE id = $1 AND ` + IsImpossible

// parkImpossible sends a ticket to review if its row is impossible: no guess at its true state is safe.
func (tx *Tx) parkImpossible(id int64) (bool, error) {
	impossible, err := tx.sql.Find(sqlIsImpossible, []any{id}, new(int64))
	if err != nil {
		return false, err
	}
	if !impossible {
		return false, nil
	}
	seq, err := tx.sql.Seq()
	if err != nil {
		return false, err
	}
	return true, tx.change(1, sqlParkImpossible, id, seq)
}
