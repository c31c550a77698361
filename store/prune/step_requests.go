package prune

import "comanda/store/outbox"

// A step loses its stored request at the same age as any other ticket, once its run and that run's root have ended. Nothing
// sends it again then. It keeps its payload, key, attempts and result, which a rerun, a late undo and a restore read.

const (
	hasRetiredBody = `(SELECT count(*) FROM retired_keys WHERE ticket_id = outbox.id AND wire_body IS NOT NULL) > 0`

	// A run that waits for an operator has not ended for good.
	runHasEnded = `(SELECT count(*) FROM runs AS r WHERE r.id IN (own.id, own.root_id) AND (r.ended_at IS NULL OR r.due <> 0 OR r.waits_for <> '')) = 0`
	// The request of a send in doubt is the evidence of what may have happened. With at-least-once, no one asks that.
	hasNoDoubt = `(status = 'done' OR NOT ` + outbox.StepIsInDoubt + ` OR ` + outbox.IsAtLeastOnce + `)`

	// hasSpentRequest selects the steps and undos that still have a request which nothing needs.
	hasSpentRequest = `CASE WHEN status IN ('done', 'discarded') AND (` + hasLetter + ` OR ` + hasRetiredBody + `)
	THEN coalesce((SELECT ` + runHasEnded + ` FROM runs AS own WHERE own.id = (SELECT run_id FROM run_steps WHERE ticket_id = outbox.id)), FALSE)
		AND ` + hasNoDoubt + ` ELSE FALSE END`
)

var sqlDropStepRequests = []string{
	// outbox_wire_is_frozen keeps a request while a send of it is open. The earlier sends of a done step are settled by its success.
	`UPDATE attempts SET closed_seq = (SELECT ended_seq + 1 FROM outbox WHERE outbox.id = ticket_id)
		WHERE ticket_id` + inSet + ` AND ` + outbox.IsUnknown + ` AND (SELECT status FROM outbox WHERE outbox.id = ticket_id) = 'done'`,
	`UPDATE retired_keys SET wire_body = NULL WHERE ticket_id` + inSet,
	sqlDropLetters,
}

// losesStepRequest reports whether a ticket is a step whose request is old enough. An effect's keep does not reach its steps.
func (p Job) losesStepRequest(t ownTicket) bool {
	return t.hasSpentRequest && !p.onlyByKeep && p.Bodies.old(t.endedSeq, t.endedAt)
}
