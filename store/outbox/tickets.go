package outbox

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"comanda/store/db"
)

// Ticket is one row of the outbox. The pointers are nil where the column is NULL.
type Ticket struct {
	ID          int64   `json:"id"`
	AggregateID string  `json:"aggregate_id"`
	EffectType  string  `json:"effect_type"`
	Payload     string  `json:"payload"` // JSON text, as stored
	Key         string  `json:"idempotency_key"`
	Status      string  `json:"status"`
	Attempts    int64   `json:"attempts"`
	CreatedAt   int64   `json:"created_at"`
	ProcessedAt *int64  `json:"processed_at"`
	DueAt       int64   `json:"due_at"`
	ClaimToken  *string `json:"claim_token"`
	LeaseHolder *string `json:"lease_holder"`
	LeaseMS     *int64  `json:"lease_ms"`
	ClaimedAt   *int64  `json:"claimed_at"`
	Failures    int64   `json:"failures"`
	Crashes     int64   `json:"crashes"`
	Detail      string  `json:"detail"`
	WireKey     *string `json:"wire_key"`    // as it goes over the wire; nil before the first send
	Lookups     int64   `json:"lookups"`     // that could not be asked while the target was up
	AcceptedAt  *int64  `json:"accepted_at"` // since when the effect is pending at the target: accepted there, and not finished
	Seq         int64   `json:"seq"`
	ClaimedSeq  int64   `json:"claimed_seq"`
	EndedSeq    int64   `json:"ended_seq"`
	NotBefore   int64   `json:"not_before"` // the time that it was told to wait for; 0 without one
	Cause       Cause   `json:"-"`          // of Detail

	// PayloadOmitted is the size in bytes of a payload that was left out; Payload is then "".
	PayloadOmitted int64 `json:"payload_omitted,omitempty"`
	// Shortened says that a list has shortened one of the other texts, such as the aggregate or the key.
	Shortened bool `json:"shortened,omitempty"`

	RawTraceparent *string `json:"-"` // only a claim reads it
}

// TicketColumns are those that ScanTicket reads.
const TicketColumns = `id, aggregate_id, effect_type, coalesce(payload, ''), ` + AfterPayload

// AfterPayload are the TicketColumns that follow the payload.
const AfterPayload = `idempotency_key, status, attempts, created_at, processed_at,
	due_at, claim_token, lease_holder, lease_ms, claimed_at, failures, crashes, detail, wire_key, lookups, accepted_at, seq, claimed_seq, ended_seq, not_before,
	cause, cause_args, ` + FrozenFor

// ScanTicket reads a row of TicketColumns.
func ScanTicket(scan func(...any) error, t *Ticket) error {
	var address string
	err := scan(&t.ID, &t.AggregateID, &t.EffectType, &t.Payload, &t.Key, &t.Status, &t.Attempts, &t.CreatedAt, &t.ProcessedAt,
		&t.DueAt, &t.ClaimToken, &t.LeaseHolder, &t.LeaseMS, &t.ClaimedAt, &t.Failures, &t.Crashes, &t.Detail,
		&t.WireKey, &t.Lookups, &t.AcceptedAt, &t.Seq, &t.ClaimedSeq, &t.EndedSeq, &t.NotBefore,
		(*string)(&t.Cause.Code), (*string)(&t.Cause.Args), &address)
	t.DueAt = t.ownDue()
	t.Detail = Redact(t.EffectType, address, t.Detail)
	t.Cause.Args = RedactArgs(t.EffectType, address, t.Cause.Args)
	t.Cause = Reason{t.Detail, t.Cause}.orOther().Cause // another program may have written the detail
	return err
}

// TicketFilter chooses tickets; an empty field chooses all.
type TicketFilter struct {
	Status      string
	EffectType  string
	AggregateID string
	Before      int64 // only ids below this one; 0 means from the newest on
	Limit       int
	// Unscheduled leaves the tickets that are scheduled for later out of a list of pending ones.
	Unscheduled bool
	// Scheduled keeps only those in a list of pending ones, and HeldBack only the ones that wait for another ticket.
	Scheduled, HeldBack bool
	Key                 string // the idempotency key
	// Brief leaves out payloads of more than 64 KiB, which are then not even read, and shortens other texts of more than 4 KiB.
	Brief bool
}

// The lists of tickets run newest first. $1 is the id below which they begin, $2 the effect type, $3 the limit.
// Each chooses its ids in an index and then reads those rows alone, so that it does not matter where among two million
// they lie. A partial index serves only a query that repeats its predicate as a literal.
const (
	ticketsWhere = TicketColumns + ` FROM outbox WHERE id IN (SELECT id FROM outbox WHERE `
	newest       = ` ORDER BY id DESC LIMIT $3) ORDER BY id DESC`
	// The indexes of pending and claimed tickets are not ordered by id, so all are read and the newest kept. The plus keeps
	// SQLite from walking the primary key past all finished tickets.
	newestOpen = ` AND +id < $1 ORDER BY +id DESC LIMIT $3) ORDER BY id DESC`
	// The index outbox_effect_type has the first condition in SQLite, and the second in PostgreSQL.
	ofType = `effect_type <> '' AND length(effect_type) > 0 AND effect_type = $2`
	// AndAside adds the condition for tickets that are dead, discarded or in review, by outbox_aside.
	AndAside = ` AND status <> 'pending' AND status <> 'processing' AND status <> 'done'`
)

// TicketLists are the choices of ids by state, without an effect type and with one. Most tickets are done, so the newest
// done ones are found by walking back past the others.
var TicketLists = map[string]struct{ All, OfType string }{
	"": {
		`SELECT ` + ticketsWhere + `id < $1 AND $2 = ''` + newest,
		`SELECT ` + ticketsWhere + ofType + ` AND id < $1` + newest,
	},
	StatusDone: {
		`SELECT ` + ticketsWhere + `status = 'done' AND id < $1 AND $2 = ''` + newest,
		`SELECT ` + ticketsWhere + `status = 'done' AND ` + ofType + ` AND id < $1` + newest,
	},
	StatusPending: {
		`SELECT ` + ticketsWhere + `status = 'pending' AND $2 = ''` + newestOpen,
		`SELECT ` + ticketsWhere + `status = 'pending' AND effect_type = $2` + newestOpen,
	},
	StatusProcessing: {
		`SELECT ` + ticketsWhere + `status = 'processing' AND $2 = ''` + newestOpen,
		`SELECT ` + ticketsWhere + `status = 'processing' AND +effect_type = $2` + newestOpen,
	},
	StatusDead: {
		`SELECT ` + ticketsWhere + `status = 'dead' AND id < $1 AND $2 = ''` + newest,
		`SELECT ` + ticketsWhere + `status = 'dead' AND effect_type = $2 AND id < $1` + AndAside + newest,
	},
	StatusReview: {
		`SELECT ` + ticketsWhere + `status = 'review' AND id < $1 AND $2 = ''` + newest,
		`SELECT ` + ticketsWhere + `status = 'review' AND effect_type = $2 AND id < $1` + AndAside + newest,
	},
	StatusDiscarded: {
		`SELECT ` + ticketsWhere + `status = 'discarded' AND id < $1 AND $2 = ''` + newest,
		`SELECT ` + ticketsWhere + `status = 'discarded' AND effect_type = $2 AND id < $1` + AndAside + newest,
	},
}

// An order has few tickets, by outbox_order_id: the rest is chosen among them.
const sqlTicketsOrder = `SELECT ` + TicketColumns + ` FROM outbox WHERE aggregate_id = $4 AND id < $1 AND ($2 = '' OR effect_type = $2)
	AND ($5 = '' OR status = $5) ORDER BY id DESC LIMIT $3`

const sqlUnscheduled = `SELECT ` + ticketsWhere + `status = 'pending' AND ($2 = '' OR effect_type = $2) AND ($4 = '' OR aggregate_id = $4)
	AND NOT (` + ScheduledAfter + `$5)` + newestOpen

const (
	pendingOfFilter  = ticketsWhere + `status = 'pending' AND ($2 = '' OR effect_type = $2) AND ($4 = '' OR aggregate_id = $4) AND `
	sqlOnlyScheduled = `SELECT ` + pendingOfFilter + ScheduledAfter + `$5` + newestOpen
	sqlOnlyHeldBack  = `SELECT ` + pendingOfFilter + HeldBack + newestOpen
)

// IsStatus reports whether s is one of the six states of a ticket.
func IsStatus(s string) bool { return slices.Contains(anyState, s) }

// By the unique index of the keys.
const sqlTicketsKey = `SELECT ` + TicketColumns + ` FROM outbox WHERE idempotency_key = $1 AND +id < $2
	AND ($3 = '' OR effect_type = $3) AND ($4 = '' OR aggregate_id = $4) AND ($5 = '' OR status = $5)`

// Tickets lists tickets newest first; of a state that does not exist there are none.
func (tx *Tx) Tickets(f TicketFilter) ([]Ticket, error) {
	if f.Status != "" && !IsStatus(f.Status) {
		return []Ticket{}, nil
	}
	walksBack := f.Status == StatusDone && f.AggregateID == "" && f.Key == ""
	if walksBack { // not past two million for nothing
		n, err := tx.doneOf(f.EffectType)
		if err != nil {
			return []Ticket{}, err
		}
		if n == 0 {
			return []Ticket{}, nil
		}
	}
	text, args := f.query(tx.now)
	return tx.readTickets(text, args, f.Brief)
}

// query returns the statement that reads the TicketColumns of the filter's tickets.
func (f TicketFilter) query(now int64) (text string, args []any) {
	before := cmp.Or(f.Before, math.MaxInt64)
	switch {
	case f.Key != "":
		return sqlTicketsKey, []any{f.Key, before, f.EffectType, f.AggregateID, f.Status}
	case f.Unscheduled && f.Status == StatusPending:
		return sqlUnscheduled, []any{before, f.EffectType, f.Limit, f.AggregateID, now}
	case f.Scheduled && f.Status == StatusPending:
		return sqlOnlyScheduled, []any{before, f.EffectType, f.Limit, f.AggregateID, now}
	case f.HeldBack && f.Status == StatusPending:
		return sqlOnlyHeldBack, []any{before, f.EffectType, f.Limit, f.AggregateID}
	case f.AggregateID != "":
		return sqlTicketsOrder, []any{before, f.EffectType, f.Limit, f.AggregateID, f.Status}
	case f.EffectType != "":
		return TicketLists[f.Status].OfType, []any{before, f.EffectType, f.Limit}
	}
	return TicketLists[f.Status].All, []any{before, f.EffectType, f.Limit}
}

const sqlDoneOf = `SELECT coalesce(sum(n), 0) FROM ticket_counts WHERE status = 'done' AND ($1 = '' OR effect_type = $1)`

// doneOf is how many tickets of a type are done, or of all.
func (tx *Tx) doneOf(effectType string) (n int64, err error) {
	_, err = tx.sql.Find(sqlDoneOf, []any{effectType}, &n)
	return n, err
}

const sqlTicket = `SELECT ` + TicketColumns + ` FROM outbox WHERE id = $1`

// Ticket returns one ticket.
func (tx *Tx) Ticket(id int64) (Ticket, error) {
	t, found, err := db.First(tx.sql, sqlTicket, []any{id}, ScanTicket)
	if err != nil {
		return t, err
	}
	if !found {
		return t, ErrNotFound
	}
	return t, nil
}

// Attempt is one send, one lookup, or one claim that came to something without either.
type Attempt struct {
	ID         int64   `json:"id"`
	TicketID   int64   `json:"ticket_id"`
	Number     int64   `json:"number"` // which claim of its ticket made it, from 1: the log's "attempt"
	Kind       string  `json:"kind"`   // "claim", "send" or "lookup"
	ClaimToken string  `json:"claim_token"`
	Target     string  `json:"target"`
	Address    string  `json:"address"`
	BegunAt    int64   `json:"begun_at"`
	EndedAt    *int64  `json:"ended_at"`
	Outcome    *string `json:"outcome"` // nil until the attempt ends
	HTTPStatus int64   `json:"http_status"`
	Receipt    string  `json:"receipt"` // the target's own id of the effect
	Detail     string  `json:"detail"`
	Seq        int64   `json:"seq"`
	EndedSeq   int64   `json:"ended_seq"`
	ClosedSeq  int64   `json:"closed_seq"` // not 0: its outcome was cleared up

	cause Cause // of Detail; none in a row from before schema step 54
}

// Why is the attempt's detail with its cause. Some outcomes are their own cause.
func (a Attempt) Why() Reason {
	switch {
	case a.cause.Code != "" || a.Outcome == nil:
		return Reason{a.Detail, a.cause}
	case a.Presumed():
		return NewReason(a.Detail, CausePerhapsSent)
	case *a.Outcome == "crashed":
		return NewReason(a.Detail, CauseNoted, "kind", "crashed")
	case *a.Outcome == "interrupted":
		return NewReason(a.Detail, CauseNoted, "kind", "interrupted")
	}
	return Reason{Detail: a.Detail}
}

const (
	// AttemptColumns are those that ScanAttempt reads.
	AttemptColumns = attemptFacts + `, cause, cause_args`
	// OldAttemptColumns stand in for them in a database from before schema step 54.
	OldAttemptColumns = attemptFacts + `, '', ''`

	attemptFacts = `id, ticket_id, number, kind, claim_token, target, address, begun_at, ended_at, outcome, http_status, receipt, detail,
	seq, ended_seq, closed_seq`
)

// ScanAttempt reads a row of AttemptColumns.
func ScanAttempt(scan func(...any) error, a *Attempt) error {
	err := scan(&a.ID, &a.TicketID, &a.Number, &a.Kind, &a.ClaimToken, &a.Target, &a.Address, &a.BegunAt, &a.EndedAt, &a.Outcome,
		&a.HTTPStatus, &a.Receipt, &a.Detail, &a.Seq, &a.EndedSeq, &a.ClosedSeq, (*string)(&a.cause.Code), (*string)(&a.cause.Args))
	target := cmp.Or(a.Target, LedgerRefund) // a claim names no target
	a.Detail = Redact(target, a.Address, a.Detail)
	a.cause.Args = RedactArgs(target, a.Address, a.cause.Args)
	a.Address = Redact(a.Target, a.Address, a.Address)
	return err
}

const sqlAttempts = `SELECT ` + AttemptColumns + ` FROM attempts WHERE ticket_id = $1 ORDER BY id`

// Attempts lists a ticket's attempts in the order in which they began.
func (tx *Tx) Attempts(ticketID int64) ([]Attempt, error) {
	all, err := db.Collect(tx.sql, sqlAttempts, []any{ticketID}, ScanAttempt)
	claims := map[string]bool{}
	for i, a := range all {
		claims[a.ClaimToken] = true
		if a.Number == 0 { // written before attempts had numbers
			all[i].Number = int64(len(claims))
		}
	}
	return all, err
}

const sqlInsertAttempt = `INSERT INTO attempts (ticket_id, claim_token, begun_at, ended_at, outcome, seq, ended_seq, detail, cause, cause_args)
	VALUES ($1, $2, $3, $3, $4, $5, $5, $6, $7, $8)`

// noteAttempt writes down a try that has ended.
func (tx *Tx) noteAttempt(ticketID int64, token, outcome string, why Reason) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	_, err = tx.sql.Exec(sqlInsertAttempt, why.after(ticketID, token, tx.now, outcome, seq)...)
	return err
}

// LedgerRow is one effect that happened.
type LedgerRow struct {
	EffectKey   string `json:"effect_key"`
	AggregateID string `json:"order_id"`
	EffectType  string `json:"effect_type"`
	Status      string `json:"status"`
	CreatedAt   int64  `json:"created_at"`
	How         string `json:"how"`
	Seq         int64  `json:"seq"`
}

// LedgerColumns are those that ScanLedger reads.
const LedgerColumns = `effect_key, order_id, effect_type, status, created_at, how, seq`

// ScanLedger reads a row of LedgerColumns.
func ScanLedger(scan func(...any) error, l *LedgerRow) error {
	return scan(&l.EffectKey, &l.AggregateID, &l.EffectType, &l.Status, &l.CreatedAt, &l.How, &l.Seq)
}

// By key, since the ledger is clustered by it and a key never changes.
const sqlLedgerPage = `SELECT ` + LedgerColumns + ` FROM ledger WHERE effect_key > $1 ORDER BY effect_key LIMIT $2`

// Ledger lists the ledger by key, beginning after the given one.
func (tx *Tx) Ledger(afterKey string, limit int) ([]LedgerRow, error) {
	return db.Collect(tx.sql, sqlLedgerPage, []any{afterKey, limit}, ScanLedger)
}

const sqlLedgerOfKey = `SELECT ` + LedgerColumns + ` FROM ledger WHERE effect_key = $1`

// LedgerOfKey returns the ledger's row for an idempotency key. It outlasts a ticket that is pruned.
func (tx *Tx) LedgerOfKey(key string) (LedgerRow, bool, error) {
	return db.First(tx.sql, sqlLedgerOfKey, []any{key}, ScanLedger)
}

// EffectRow is one effect that went out into the lab's world.
type EffectRow struct {
	ID          int64  `json:"id"`
	EffectKey   string `json:"effect_key"`
	EffectType  string `json:"effect_type"`
	AggregateID string `json:"order_id"`
	OccurredAt  int64  `json:"occurred_at"`
	Seq         int64  `json:"seq"`
}

// EffectColumns are those that ScanEffect reads.
const EffectColumns = `id, effect_key, effect_type, order_id, occurred_at, seq`

// ScanEffect reads a row of EffectColumns.
func ScanEffect(scan func(...any) error, e *EffectRow) error {
	return scan(&e.ID, &e.EffectKey, &e.EffectType, &e.AggregateID, &e.OccurredAt, &e.Seq)
}

const sqlEffectsPage = `SELECT ` + EffectColumns + ` FROM external_effects_log WHERE $1 = 0 OR id < $1 ORDER BY id DESC LIMIT $2`

// Effects lists the effects of the lab's world newest first, below the given id; 0 means all.
func (tx *Tx) Effects(before int64, limit int) ([]EffectRow, error) {
	return db.Collect(tx.sql, sqlEffectsPage, []any{before, limit}, ScanEffect)
}

// Version changes whenever a relay or a person touches the ticket. An act that names the version that a person saw can't
// hit a later state.
func (t Ticket) Version() string { return fmt.Sprintf("%s.%d.%d", t.Status, t.Attempts, t.EndedSeq) }

// SQLOrderTickets lists the tickets of order $1, oldest first.
const SQLOrderTickets = `SELECT ` + TicketColumns + ` FROM outbox WHERE aggregate_id = $1 ORDER BY id`
