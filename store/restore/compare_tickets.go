package restore

import (
	"slices"

	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

// This file compares the tickets of own effects. Refunds and stock belong to their orders.

// replacedTicket is a ticket of the replaced file.
type replacedTicket struct {
	outbox.KnownTicket
	key           string
	how           string // of its row in the ledger, or ""
	retiredKeys   int64
	wasSent       bool
	isAtLeastOnce bool
}

const (
	countRetiredKeys = `(SELECT count(*) FROM retired_keys WHERE ticket_id = t.id)`

	sqlReplacedTickets = `SELECT t.idempotency_key, t.effect_type, t.aggregate_id, t.status, t.cause, coalesce(t.processed_at, 0),
	coalesce((SELECT how FROM ledger WHERE effect_key = t.idempotency_key), ''), ` + countRetiredKeys + `,
	t.status = 'done' OR EXISTS (SELECT 1 FROM attempts WHERE ticket_id = t.id AND ` + outbox.IsUnknown + `),
	EXISTS (SELECT 1 FROM targets WHERE name = t.effect_type AND delivery = '` + string(outbox.AtLeastOnce) + `')
	FROM outbox AS t WHERE NOT EXISTS (SELECT 1 FROM runs WHERE id = t.id) ORDER BY t.id`

	sqlReplacedPrunedTickets = `SELECT p.effect_key, coalesce(l.effect_type, p.discarded_type), coalesce(l.order_id, ''),
	CASE WHEN l.how IS NULL THEN 'discarded' ELSE 'done' END, '', coalesce(l.created_at, 0), coalesce(l.how, ''), 0, l.how IS NOT NULL,
	EXISTS (SELECT 1 FROM targets WHERE name = l.effect_type AND delivery = '` + string(outbox.AtLeastOnce) + `')
	FROM pruned_keys AS p LEFT JOIN ledger AS l ON l.effect_key = p.effect_key
	WHERE p.withdrawn = 0 AND NOT EXISTS (SELECT 1 FROM outbox WHERE idempotency_key = p.effect_key)`
)

func (c *comparison) tickets() error { return c.ticketsOf(sqlReplacedTickets) }

func (c *comparison) prunedTickets() error { return c.ticketsOf(sqlReplacedPrunedTickets) }

func (c *comparison) ticketsOf(query string) error {
	return c.replaced.each(query, nil, func(scan func(...any) error) error {
		var t replacedTicket
		err := scan(&t.key, &t.EffectType, &t.AggregateID, &t.Status, (*string)(&t.Cause), &t.EndedAt, &t.how, &t.retiredKeys, &t.wasSent, &t.isAtLeastOnce)
		if err != nil {
			return err
		}
		t.ByHand = t.how == "by hand"
		t.Unsent = outbox.IsStepKey(t.key) && t.Cause == outbox.CauseDiscarded && !t.wasSent
		if !outbox.IsOwnEffect(t.EffectType) || t.EffectType == form.TicketSignal || t.EffectType == form.TicketCancel {
			return nil
		}
		if t.isUnfinished() {
			if err := c.addIfLost(t.key, t.KnownTicket); err != nil {
				return err
			}
		}
		if !t.wasStopped() && !t.mayHappenTwice() {
			return nil
		}
		return c.compareTicket(t)
	})
}

// ofOrdersEnd are the causes for which a ticket ends with its order, whose own difference covers it.
var ofOrdersEnd = []outbox.CauseCode{outbox.CauseWithdrawn, outbox.CauseUndone, outbox.CauseGoodsStopped}

// wasStopped reports whether the ticket has ended unsent or rejected. A step counts only if an operator has discarded it, since
// any other end is compared with its run.
func (t replacedTicket) wasStopped() bool {
	if outbox.IsStepKey(t.key) {
		return t.Status == outbox.StatusDiscarded && (t.Cause == outbox.CauseDiscarded || t.Cause == outbox.CauseGivenUp)
	}
	hasStopped := t.Status == outbox.StatusDiscarded || t.Status == outbox.StatusDead
	return hasStopped && !slices.Contains(ofOrdersEnd, t.Cause)
}

func (t replacedTicket) isUnfinished() bool {
	return slices.Contains([]string{outbox.StatusPending, outbox.StatusProcessing, outbox.StatusReview}, t.Status)
}

// mayHappenTwice reports whether a real effect may have happened, and a second one would do harm.
func (t replacedTicket) mayHappenTwice() bool {
	return t.wasSent && t.how != "local" && !t.isAtLeastOnce
}

// restoredTicket is the zero value for a key that the backup does not know.
type restoredTicket struct {
	status      string
	endedAt     int64
	retiredKeys int64
	isScheduled bool // for later, so it gets no presumed send
}

const (
	statusPruned = "pruned"

	sqlRestoredTicket = `SELECT t.status, coalesce(t.processed_at, 0), ` + countRetiredKeys + `, t.status = 'pending' AND t.attempts = 0 AND t.not_before > $2
	FROM outbox AS t WHERE t.idempotency_key = $1
	UNION ALL SELECT '` + statusPruned + `', 0, 0, FALSE FROM pruned_keys WHERE effect_key = $1`
)

func (c *comparison) restoredTicket(key string) (t restoredTicket, err error) {
	_, err = c.tx.sql.Find(sqlRestoredTicket, []any{key, c.tx.sql.Now()}, &t.status, &t.endedAt, &t.retiredKeys, &t.isScheduled)
	return t, err
}

func (c *comparison) compareTicket(t replacedTicket) error {
	restored, err := c.restoredTicket(t.key)
	if err != nil {
		return err
	}
	switch {
	case t.differsFrom(restored):
		c.addKnown(outbox.OfTicket, t.key, "", t.KnownTicket)
	case restored.status == "":
		c.addSent(t)
	}
	return nil
}

func (t replacedTicket) differsFrom(restored restoredTicket) bool {
	hasEnded := restored.status == outbox.StatusDone || restored.status == outbox.StatusDiscarded
	switch {
	case restored.status == statusPruned:
		return false
	case hasEnded: // the replaced file may be the older one
		return t.Status != restored.status && t.EndedAt > restored.endedAt
	case t.wasStopped():
		return t.Status != restored.status
	}
	// A repeat under the backup's key would meet none of these successes.
	return t.ByHand || t.retiredKeys > restored.retiredKeys || restored.isScheduled
}

// addSent records a ticket that only the replaced file has. The tickets that comanda adds by itself are in doubt after the
// catch-up too, and need no record.
func (c *comparison) addSent(t replacedTicket) {
	if !form.IsDerivedKey(t.key) {
		c.addKnown(outbox.OfSent, t.key, string(outbox.OfTicket), t.KnownTicket)
	}
}

// addIfLost lists an unfinished ticket that the backup lacks, unless comanda adds it again by itself.
func (c *comparison) addIfLost(key string, known outbox.KnownTicket) error {
	if form.IsDerivedKey(key) {
		return nil
	}
	restored, err := c.restoredTicket(key)
	if err == nil && restored.status == "" {
		c.addKnown(outbox.OfUnfinished, key, "", known)
	}
	return err
}
