package prune

import (
	"comanda/store/db"
	"comanda/store/outbox"
)

// ownCut lists what a set of an application's tickets loses.
type ownCut struct {
	PruneReport
	thinned, deleted []int64 // ids of the tickets that lose only their requests, and of those that go
	done             int64   // how many of the latter are done
	steps            []int64 // ids of the steps that lose their requests, and keep their attempts
}

// planOwnCut reads the tickets again under the write lock, since an undo may have brought one back.
func (tx *Tx) planOwnCut(p Job, e ownEffect, ids []int64) (c ownCut, err error) {
	tickets, err := db.Collect(tx.sql, sqlOwnTickets, []any{db.IDList(ids)}, scanOwnTicket)
	if err != nil {
		return c, err
	}
	for _, t := range tickets {
		requests, row := e.loses(p, t)
		switch {
		case requests && t.isOfRun:
			c.steps = append(c.steps, t.id)
			c.Bodies++
		case requests:
			c.count(t, row)
		}
	}
	return c, nil
}

// count adds a ticket that loses its requests, and perhaps its row.
func (c *ownCut) count(t ownTicket, losesRow bool) {
	c.Attempts += t.attempts
	if t.hasLetter {
		c.Bodies++
	}
	if !losesRow {
		c.thinned = append(c.thinned, t.id)
		return
	}
	c.deleted = append(c.deleted, t.id)
	c.Tickets++
	if t.done {
		c.done++
	}
}

const (
	// NoLetter is the SET that removes a ticket's stored request. Setting the rowid has SQLite merge pages that become empty.
	NoLetter = `id = id, wire_body = NULL, wire_head = ` + outbox.ErasedHead
	// BlotOut is the SET that removes the free words of a line of the operator log.
	BlotOut = `detail = '` + outbox.Forgotten + `' || CASE confirmed WHEN 1 THEN ' (send again)' ELSE '' END, was_detail = '', was_cause_args = ''`
)

// The statements for the tickets whose ids are the JSON array $1. Each finds its rows by a key or an index.
const (
	inSet        = ` IN (SELECT value FROM json_each($1))`
	subjectInSet = `subject IN (SELECT 'ticket ' || value FROM json_each($1))`

	sqlKeepKeys = `INSERT INTO pruned_keys (effect_key, ticket_id, withdrawn, discarded_type)
	SELECT idempotency_key, id, CASE WHEN ` + outbox.IsWithdrawn + ` THEN 1 ELSE 0 END, CASE status WHEN 'discarded' THEN effect_type ELSE '' END
	FROM outbox WHERE id` + inSet + ` ON CONFLICT DO NOTHING`
	sqlDropAttempts       = `DELETE FROM attempts WHERE ticket_id` + inSet
	sqlDropRetiredKeys    = `DELETE FROM retired_keys WHERE ticket_id` + inSet
	sqlDropPrivateLetters = `DELETE FROM private_letters WHERE ticket_id` + inSet
	sqlDropLetters        = `UPDATE outbox SET ` + NoLetter + ` WHERE id` + inSet + ` AND wire_key IS NOT NULL`
)

var (
	sqlThinOwn = []string{sqlKeepKeys, sqlDropAttempts, sqlDropRetiredKeys, sqlDropLetters}
	// A person's acts stay in the log, without their free words: forget could no longer find them by the ticket.
	sqlDeleteOwn = []string{
		sqlKeepKeys, sqlDropAttempts, sqlDropRetiredKeys,
		`DELETE FROM outbox WHERE id` + inSet,
		`DELETE FROM operator_log WHERE ` + subjectInSet + ` AND ` + outbox.IsAddition,
		`UPDATE operator_log SET ` + BlotOut + ` WHERE ` + subjectInSet + ` AND ` + outbox.IsOnTicket,
	}
)

func (tx *Tx) applyOwnCut(c ownCut) error {
	if err := tx.cutSet(sqlThinOwn, c.thinned); err != nil {
		return err
	}
	if err := tx.cutSet(sqlDropStepRequests, c.steps); err != nil {
		return err
	}
	return tx.cutSet(sqlDeleteOwn, c.deleted)
}

func (tx *Tx) cutSet(statements []string, ids []int64) error {
	if len(ids) == 0 {
		return nil
	}
	if _, err := tx.sql.Seq(); err != nil { // the sequence links a -wal to its file
		return err
	}
	set := db.IDList(ids)
	err := outbox.Overwriting(tx.outboxTx, func() error { return tx.sql.Do(sqlDropPrivateLetters, set) })
	if err != nil {
		return err
	}
	return tx.sql.ExecAll(statements, set)
}
