package outbox

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"

	"comanda/store/db"
)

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

const sqlDoneOf = `SELECT coalesce(sum(n), 0) FROM ` + TicketCounts + ` WHERE status = 'done' AND ($1 = '' OR effect_type = $1)`

// doneOf is how many tickets of a type are done, or of all.
func (tx *Tx) doneOf(effectType string) (n int64, err error) {
	_, err = tx.sql.Find(sqlDoneOf, []any{effectType}, &n)
	return n, err
}

// readTickets runs a statement that selects TicketColumns.
func (tx *Tx) readTickets(text string, args []any, brief bool) ([]Ticket, error) {
	if !brief {
		return db.Collect(tx.sql, text, args, ScanTicket)
	}
	return db.Collect(tx.sql, strings.Replace(text, TicketColumns, briefColumns, 1), args, ScanListed)
}

// ticketsAtOnce is how many tickets EachTicket holds.
const ticketsAtOnce = 500

// EachTicket calls do for the tickets that Tickets lists. It reads them in pages, each a snapshot of its own, and do runs
// outside any transaction, so the list may be long and do slow.
func (d *DB) EachTicket(ctx context.Context, f TicketFilter, do func(Ticket) error) error {
	next := pagesByID(f)
	byState := f.AggregateID == "" && f.Key == "" && !f.Unscheduled
	if f.Status == StatusPending && byState && f.Limit > ticketsAtOnce {
		next = pendingPages(f)
	}
	for more := true; more; {
		var page []Ticket
		if err := d.View(ctx, func(tx *Tx) (err error) { page, more, err = next(tx); return err }); err != nil {
			return err
		}
		for _, t := range page {
			if err := do(t); err != nil {
				return err
			}
		}
	}
	return nil
}

// ticketPages reads the next page at each call.
type ticketPages func(*Tx) (page []Ticket, more bool, err error)

func pagesByID(f TicketFilter) ticketPages {
	left := f.Limit
	return func(tx *Tx) ([]Ticket, bool, error) {
		f.Limit = min(left, ticketsAtOnce)
		page, err := tx.Tickets(f)
		if len(page) < ticketsAtOnce {
			return page, false, err
		}
		f.Before, left = page[len(page)-1].ID, left-len(page)
		return page, left > 0, err
	}
}

const (
	sqlPendingIDs   = `SELECT id FROM outbox WHERE status = 'pending' AND ($1 = 0 OR id < $1) AND ($2 = '' OR effect_type = $2)`
	sqlStillPending = `SELECT ` + TicketColumns + ` FROM outbox WHERE id IN (SELECT value FROM json_each($1)) AND +status = 'pending' ORDER BY id DESC`
)

// pendingPages reads all ids first, 8 bytes each. outbox_pending is not ordered by id, so pagesByID would read the whole
// index for every page.
func pendingPages(f TicketFilter) ticketPages {
	var ids []int64
	return func(tx *Tx) (page []Ticket, more bool, err error) {
		if ids == nil {
			ids, err = db.Collect(tx.sql, sqlPendingIDs, []any{f.Before, f.EffectType}, db.ScanID)
			slices.Sort(ids)
			ids = ids[max(0, len(ids)-f.Limit):]
			return nil, len(ids) > 0, err
		}
		rest := max(0, len(ids)-ticketsAtOnce)
		page, err = tx.readTickets(sqlStillPending, []any{db.IDList(ids[rest:])}, f.Brief)
		ids = ids[:rest]
		return page, rest > 0, err
	}
}

// TicketTrace tells when a ticket was last touched, in the sequence over all tables. It is small whatever the ticket holds.
type TicketTrace struct {
	ID        int64
	Status    string
	Scheduled bool  // as Ticket.Scheduled
	Claimed   int64 // by a relay
	Changed   int64 // it was added, ended or parked, or a person acted on it
}

// By operator_log_subject.
const traceColumns = `id, status, created_at, due_at, not_before, claimed_seq, seq, ended_seq,
	(SELECT coalesce(max(l.seq), 0) FROM operator_log AS l WHERE l.subject = 'ticket ' || CAST(outbox.id AS TEXT))`

// TicketTraces lists the traces of the tickets that Tickets would list.
func (tx *Tx) TicketTraces(f TicketFilter) ([]TicketTrace, error) {
	if f.Status != "" && !IsStatus(f.Status) {
		return nil, nil
	}
	text, args := f.query(tx.now)
	return db.Collect(tx.sql, strings.Replace(text, TicketColumns, traceColumns, 1), args, scanTrace)
}

func scanTrace(scan func(...any) error, trace *TicketTrace) error {
	var t Ticket
	var acted int64
	err := scan(&t.ID, &t.Status, &t.CreatedAt, &t.DueAt, &t.NotBefore, &t.ClaimedSeq, &t.Seq, &t.EndedSeq, &acted)
	t.DueAt = t.ownDue()
	*trace = TicketTrace{ID: t.ID, Status: t.Status, Scheduled: t.Scheduled(), Claimed: t.ClaimedSeq, Changed: max(t.Seq, t.EndedSeq, acted)}
	return err
}

// A plain INSERT may give a ticket an aggregate, a key or a type of any length, so lists shorten such texts.

const (
	// longestListed is in bytes. It holds every id that the API and Add take, also as a key on the wire.
	longestListed = 4096
	// shortenedTo is in characters.
	shortenedTo = 64
)

// Shortened returns a text as a list shows it. One of more than 4 KiB becomes its beginning, its size and a digest. The
// digest keeps two texts apart that begin alike.
func Shortened(text string) string {
	if len(text) <= longestListed {
		return text
	}
	digest := sha256.Sum256([]byte(text))
	return fmt.Sprintf("%.*s… (shortened from %d bytes, %x)", shortenedTo, text, len(text), digest[:8])
}

var shortenedEnd = regexp.MustCompile(`… \(shortened from \d+ bytes, [0-9a-f]{16}\)$`)

// IsShortened reports whether a text is one that Shortened has cut. It names nothing, so no act or link may use it.
func IsShortened(text string) bool { return shortenedEnd.MatchString(text) }

// ShortenedArgs is Shortened for each argument of a cause.
func ShortenedArgs(a Args) Args {
	if len(a) <= longestListed {
		return a
	}
	return a.Hiding(Shortened)
}

// ScanListed is ScanBrief for a ticket that is only shown, since it also shortens the long texts. That happens after the scan,
// which can redact a secret address only while it is whole.
func ScanListed(scan func(...any) error, t *Ticket) error {
	err := ScanBrief(scan, t)
	for _, text := range []*string{&t.AggregateID, &t.EffectType, &t.Key, &t.Detail, t.WireKey, t.ClaimToken, t.LeaseHolder} {
		if text != nil && len(*text) > longestListed {
			*text = Shortened(*text)
			t.Shortened = true
		}
	}
	t.Cause.Args = ShortenedArgs(t.Cause.Args)
	return err
}
