package views

import (
	"slices"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
)

// OpenTicket is an unfinished ticket with the facts that a shop asks for. Its long texts are shortened.
type OpenTicket struct {
	ID         int64
	Status     string
	EffectType string
	OrderID    string
	Customer   string // "" for a ticket without an order
	Payload    string // "" for an own effect's of more than 4 KiB
	Detail     string
	CreatedAt  int64
	InDoubt    bool // a send may have had its effect; only read for dead tickets and those in review
	Happened   bool // its effect is in the ledger; likewise
	TakenBack  bool // it is a line of an order that is taken back
	Partial    bool // its type and state have more tickets than were read
	Retrying   bool // it waits, and has been tried in vain more than once

	// These are only read for dead tickets and those in review.
	Asked   bool // its order has an open question
	Outside bool // others than comanda have told of a refund of its order

	cause    outbox.Cause
	stopped  bool
	decided  bool  // its aggregate is a decided order
	dueSince int64 // when it was added or its time came; 0 unless it waits for its turn
}

// Waited is how long a pending ticket has waited, in milliseconds. As for Tx.OldestPending, it is 0 for one that a target has
// accepted, and for one that waits for another.
func (t OpenTicket) Waited(now int64) int64 {
	if t.dueSince == 0 {
		return 0
	}
	return max(0, now-t.dueSince)
}

// OfOrder reports whether the ticket belongs to an order, and not to another aggregate of an application.
func (t OpenTicket) OfOrder() bool { return t.decided || !outbox.IsOwnEffect(t.EffectType) }

// Stopped reports whether the order's book keeps the ticket from leaving, so that its effect may not be owed.
func (t OpenTicket) Stopped() bool { return t.stopped }

// Reason is the detail of a ticket that is dead or in review, with its cause.
func (t OpenTicket) Reason() outbox.Reason { return outbox.Reason{Detail: t.Detail, Cause: t.cause} }

// MostOpen is how many tickets of one type and state are read, so that a page's cost does not grow with a backlog.
const MostOpen = 1000

// isRetrying counts claims and not failures, since a try is not charged while the fault may be the target's. A claim that
// is still held has not failed yet.
const isRetrying = `(status IN ('pending', 'processing') AND accepted_at IS NULL AND (outbox.failures > 0 OR outbox.failed_seq > 0)
	AND outbox.attempts > CASE WHEN status = 'processing' THEN 2 ELSE 1 END)`

const (
	dueSince    = `CASE WHEN status = 'pending' AND accepted_at IS NULL AND ` + outbox.NotHeldBack + ` AND ` + outbox.NotKept + ` THEN max(created_at, not_before) ELSE 0 END`
	openColumns = `id, status, effect_type, aggregate_id, coalesce(o.customer_id, ''), ` + outbox.LightPayload + `, created_at, ` + dueSince + `, ` + isRetrying + `, coalesce(o.compensating, 0), o.order_id IS NOT NULL, ` + outbox.FrozenFor + `, `
	withOrder   = `LEFT JOIN orders AS o ON o.order_id = aggregate_id WHERE `
	openRows    = ` FROM outbox ` + withOrder
	isAsked     = `EXISTS (SELECT 1 FROM questions WHERE order_id = aggregate_id)`

	sqlStuckKinds = `SELECT status, effect_type FROM ticket_counts WHERE status IN ('dead', 'review') AND n > 0 ORDER BY status, effect_type`
	// By outbox_aside.
	sqlStuckTickets = `SELECT ` + openColumns + `detail, outbox.cause, cause_args, EXISTS (SELECT 1 FROM attempts WHERE ticket_id = outbox.id AND ` + outbox.IsUnknown + `),
	EXISTS (SELECT 1 FROM ledger WHERE effect_key = idempotency_key), ` + isAsked + `,
	EXISTS (SELECT 1 FROM movements WHERE order_id = aggregate_id AND kind <> 'payment' AND teller <> 'comanda')` + openRows + `status = $2 AND effect_type = $3` + outbox.AndAside + `
	AND NOT (status || '' = 'dead' AND ` + runs.IsHandledRejection + `) ORDER BY id DESC LIMIT $1`

	waitingColumns = openColumns + `'', '', '', FALSE, FALSE, FALSE, FALSE`
	// By outbox_pending, in which the scheduled tickets lie between these two ranges and are not read.
	sqlQueuedTickets   = `SELECT ` + waitingColumns + openRows + `status = 'pending' AND effect_type = $2 AND due_at <= $3 LIMIT $1`
	sqlHeldBackTickets = `SELECT ` + waitingColumns + openRows + `status = 'pending' AND effect_type = $2 AND ` + outbox.HeldBack + ` LIMIT $1`
	sqlBackoffTickets  = `SELECT ` + waitingColumns + ` FROM outbox /*SQLite*/ INDEXED BY outbox_backoff /*PostgreSQL*/ ` + withOrder + `effect_type = $2 AND ` + outbox.InBackoffAfter + ` LIMIT $1`
	// By outbox_processing.
	sqlCarriedTickets = `SELECT ` + waitingColumns + openRows + `status = 'processing' LIMIT $1`
)

// StuckTickets lists the tickets that are dead or in review: of each type and state the newest MostOpen, newest first.
func (tx *Tx) StuckTickets() (all []OpenTicket, err error) {
	kinds, err := db.Collect(tx.sql, sqlStuckKinds, nil, func(scan func(...any) error, k *[2]string) error { return scan(&k[0], &k[1]) })
	if err != nil {
		return nil, err
	}
	each, err := db.Map(tx.sql, kinds, func(k [2]string) ([]OpenTicket, error) { return tx.readOpen(sqlStuckTickets, k[0], k[1]) })
	all = slices.Concat(each...)
	if err != nil {
		return nil, err
	}
	return all, tx.markStopped(all)
}

// By the primary keys: those of the tickets whose order has anything in its book that could stop them.
const sqlPerhapsStopped = `SELECT ` + outbox.LightColumns + ` FROM outbox WHERE id IN (SELECT value FROM json_each($1))
	AND (EXISTS (SELECT 1 FROM remarks WHERE order_id = aggregate_id) OR EXISTS (SELECT 1 FROM returns WHERE order_id = aggregate_id AND cause <> 'refused')
	OR EXISTS (SELECT 1 FROM movements WHERE order_id = aggregate_id AND kind <> 'payment' AND teller <> 'comanda'))`

// markStopped finds the tickets that their order's book stops. It passes over orders with a question, which says so itself.
func (tx *Tx) markStopped(all []OpenTicket) error {
	var ids []int64
	for _, t := range all {
		if !t.Asked && !t.InDoubt && !t.Happened {
			ids = append(ids, t.ID)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	tickets, err := db.Collect(tx.sql, sqlPerhapsStopped, []any{db.IDList(ids)}, outbox.ScanBrief)
	if err != nil || len(tickets) == 0 {
		return err
	}
	orders := make([]string, len(tickets))
	for i, t := range tickets {
		orders[i] = t.AggregateID
	}
	slices.Sort(orders)
	statements, err := tx.shop.Statements(slices.Compact(orders))
	if err != nil && !shop.NoBook(err) { // an unreadable order must not hide the list
		return err
	}
	stopped := map[int64]bool{}
	for _, t := range tickets {
		s, has := statements[t.AggregateID]
		stopped[t.ID] = has && shop.StoppedBy(t, s)
	}
	for i := range all {
		all[i].stopped = stopped[all[i].ID]
	}
	return nil
}

// WaitingTickets lists pending and claimed tickets, MostOpen of each type, without their details. It leaves out
// those scheduled for later, and the report to a centre, for which no customer waits.
func (tx *Tx) WaitingTickets() (all []OpenTicket, err error) {
	var types []string
	err = tx.Together(db.CollectInto(&types, tx.sql, outbox.SQLPendingTypes, nil, db.ScanText),
		func() (err error) { all, err = tx.readOpen(sqlCarriedTickets); return err })
	if err != nil {
		return nil, err
	}
	each, err := db.Map(tx.sql, types, tx.pendingOf)
	all = slices.Concat(append(each, all)...)
	return slices.DeleteFunc(all, func(t OpenTicket) bool { return t.EffectType == outbox.Centre }), err
}

// pendingOf lists up to MostOpen pending tickets of a type, without those that are scheduled for later.
func (tx *Tx) pendingOf(kind string) ([]OpenTicket, error) {
	var due, inBackoff, heldBack []OpenTicket
	err := tx.Together(
		func() (err error) { due, err = tx.readOpen(sqlQueuedTickets, kind, tx.Now()); return err },
		func() (err error) { inBackoff, err = tx.readOpen(sqlBackoffTickets, kind, tx.Now()); return err },
		func() (err error) { heldBack, err = tx.readOpen(sqlHeldBackTickets, kind); return err })
	all := slices.Concat(inBackoff, due, heldBack) // a backlog must not push out the tickets that are failing
	if len(all) <= MostOpen {
		return all, err
	}
	for i := range all {
		all[i].Partial = true
	}
	return all[:MostOpen], err
}

func (tx *Tx) readOpen(text string, args ...any) ([]OpenTicket, error) {
	some, err := db.Collect(tx.sql, text, append([]any{MostOpen + 1}, args...), func(scan func(...any) error, t *OpenTicket) error {
		var compensating int64
		var address string
		err := scan(&t.ID, &t.Status, &t.EffectType, &t.OrderID, &t.Customer, &t.Payload, &t.CreatedAt, &t.dueSince, &t.Retrying, &compensating, &t.decided, &address, &t.Detail, (*string)(&t.cause.Code), (*string)(&t.cause.Args), &t.InDoubt, &t.Happened, &t.Asked, &t.Outside)
		t.Detail = outbox.Shortened(outbox.Redact(t.EffectType, address, t.Detail))
		t.cause.Args = outbox.ShortenedArgs(outbox.RedactArgs(t.EffectType, address, t.cause.Args))
		t.EffectType = outbox.Shortened(t.EffectType)
		t.OrderID = outbox.Shortened(t.OrderID)
		if t.cause.Code == "" && t.Detail != "" { // another program has written the detail
			t.cause.Code = outbox.CauseOther
		}
		t.TakenBack = compensating == 1 && t.EffectType == outbox.TicketInventorySync
		return err
	})
	for i := range some {
		some[i].Partial = len(some) > MostOpen
	}
	return some[:min(len(some), MostOpen)], err
}

// By outbox_dead and outbox_review.
const sqlCountStuck = `SELECT count(CASE WHEN NOT ` + isAsked + ` THEN 1 END), count(*)
	FROM (SELECT aggregate_id FROM outbox WHERE status = 'dead' AND NOT ` + runs.IsHandledRejection + `
		UNION ALL SELECT aggregate_id FROM outbox WHERE status = 'review' LIMIT $1) AS stuck`

// CountStuck counts the tickets that are dead or in review, unless their order has an open question. partial means that there may be more.
func (tx *Tx) CountStuck() (n int64, partial bool, err error) {
	var read int64
	_, err = tx.sql.Find(sqlCountStuck, []any{MostOpen + 1}, &n, &read)
	return n, read > MostOpen, err
}

// PendingTickets is WaitingTickets for one type, without the claimed ones.
func (tx *Tx) PendingTickets(effectType string) ([]OpenTicket, error) {
	return tx.pendingOf(effectType)
}
