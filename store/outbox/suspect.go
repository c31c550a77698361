package outbox

import (
	"comanda/store/db"
	"comanda/store/outbox/blame"
)

// A service may fail for one customer and work for all others. That customer's tickets open the circuit breaker, but any other
// aggregate's ticket then probes at once, and its success closes the breaker. The suspect is stored as one of its tickets,
// since an aggregate's id may be personal data.

const (
	// A success at a healthy target writes nothing, so a suspicion lapses when its ticket is done.
	sqlSameAggregate = `SELECT 1 FROM outbox WHERE id = $1 AND aggregate_id || '' = (SELECT aggregate_id FROM outbox WHERE id = $2 AND ` + IsUnfinished + `)`
	sqlSetSuspect    = `UPDATE targets SET suspect_ticket = $2, suspicion = $3 WHERE name = $1`
)

// noteSuspicion records what a request shows about a target's suspect.
func (tx *Tx) noteSuspicion(t Target, ticket blame.Ticket, try Try) (_ blame.Suspicion, err error) {
	link := blame.Link{FailedLast: try.Ticket == t.suspect}
	if t.suspicion != blame.NoSuspect {
		link.SameAggregate, err = tx.sql.Find(sqlSameAggregate, []any{try.Ticket, t.suspect}, new(int64))
		if err != nil {
			return blame.NoSuspect, err
		}
	}
	suspicion := t.suspicion.After(t.standing(), ticket, try.request(), link)
	closesForOthers := suspicion == blame.Confirmed && try.wasAnswered() && t.standing().Failing()
	if closesForOthers {
		if err := tx.postponeSuspect(t); err != nil {
			return blame.NoSuspect, err
		}
	}
	suspect := t.suspect
	switch {
	case suspicion == blame.NoSuspect:
		suspect = 0
	case !try.wasAnswered():
		suspect = try.Ticket
	}
	if suspect == t.suspect && suspicion == t.suspicion {
		return suspicion, nil
	}
	return suspicion, tx.sql.Do(sqlSetSuspect, t.Name, suspect, int64(suspicion))
}

// By outbox_pending. If the suspect has more tickets than this reads, their failures open the breaker again. A ticket that is
// scheduled for later keeps its time, or it would count as a backoff, which a step of the clock can shorten.
const sqlPostponeSuspect = `UPDATE outbox SET due_at = $2 WHERE id /*SQLite*/ IN /*PostgreSQL = ANY (ARRAY*/ (SELECT id FROM ` + fromOpenTickets + `
	AND due_at < $2 AND (due_at <= $4 OR due_at <> not_before)
	ORDER BY due_at, id LIMIT 1000) AS due WHERE aggregate_id = (SELECT aggregate_id FROM outbox WHERE id = $3)) /*SQLite*/ /*PostgreSQL )*/`

// postponeSuspect keeps the suspect's tickets waiting until the next probe would have gone, which honours its Retry-After.
func (tx *Tx) postponeSuspect(t Target) error {
	if t.Paused != nil || t.probeDue(tx.now) {
		return nil
	}
	return tx.sql.Do(sqlPostponeSuspect, t.Name, t.ProbeAt, t.suspect, tx.now)
}

// The oldest due tickets of other aggregates than that of ticket $3, by outbox_pending. Every poll of a failing target runs
// it, so it searches only both ends of a long queue.
const (
	fromOpenTickets = `(SELECT id, aggregate_id, fails_alone FROM outbox WHERE status = 'pending' AND effect_type = $1` + andAdmitted
	sqlOfOthers     = `SELECT id FROM (
		SELECT * FROM ` + fromOpenTickets + ` AND due_at = 0 ORDER BY id LIMIT 500) AS oldest
		UNION ALL SELECT * FROM ` + fromOpenTickets + ` AND due_at = 0 ORDER BY id DESC LIMIT 500) AS newest
		UNION ALL SELECT * FROM ` + fromOpenTickets + ` AND due_at > 0 AND due_at <= $2 ORDER BY due_at DESC, id DESC LIMIT 500) AS delayed
	) AS due WHERE fails_alone = 0 AND aggregate_id <> (SELECT aggregate_id FROM outbox WHERE id = $3) ORDER BY id LIMIT 8`
)

// probeByOtherAggregate lets a claim probe a failing target at once, if a ticket is due that is not the suspect's. It follows
// typesInScope.
func (tx *Tx) probeByOtherAggregate(c *Claim, t Target) error {
	breakerIsOpen := c.Probe || c.Halted == HaltOffline || c.Halted == HaltHeld
	stopsAllTickets := t.Paused != nil || t.held(tx.now)
	if !breakerIsOpen || stopsAllTickets || !t.suspicion.LetsOthersProbe() {
		return nil
	}
	var others []int64
	err := tx.sql.Glance(func() (err error) {
		others, err = db.Collect(tx.sql, sqlOfOthers, []any{t.Name, tx.now, t.suspect}, db.ScanID) // an own effect has its type's name
		return err
	})
	if err != nil {
		return err
	}
	others = tx.unskipped(others)
	if len(others) == 0 {
		return nil
	}
	c.Halted = NotHalted
	c.Probe = true
	c.ofOtherAggregate = others[0]
	return nil
}
