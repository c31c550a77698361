package outbox

import (
	"math"

	"comanda/store/db"
	"comanda/store/platform"
)

// leftOpen are the outcomes of a send that don't tell whether the effect has happened, or will.
const leftOpen = `(outcome IS NULL OR outcome = 'unknown' OR outcome = 'pending' OR outcome = 'unclear')`

// IsUnknown selects the sends whose outcome is unknown. The index attempts_unknown repeats it.
const IsUnknown = `kind = 'send' AND closed_seq = 0 AND ` + leftOpen

// FromSendsInDoubt reads those of all tickets, by that index.
const FromSendsInDoubt = `attempts /*SQLite*/ INDEXED BY attempts_unknown /*PostgreSQL*/ WHERE ` + IsUnknown

const sqlHasUnknown = `SELECT 1 FROM attempts WHERE ticket_id = $1 AND ` + IsUnknown + ` LIMIT 1`

// HasUnknown reports whether a ticket has a send whose outcome is unknown.
func (tx *Tx) HasUnknown(ticket int64) (bool, error) {
	return tx.sql.Find(sqlHasUnknown, []any{ticket}, new(int64))
}

// The same, including sends that a look-up or a person has cleared up since.
const sqlWasSent = `SELECT 1 FROM attempts WHERE ticket_id = $1 AND kind = 'send' AND ` + leftOpen + ` LIMIT 1`

// WasSent reports whether a ticket has, or once had, a send whose outcome was unknown.
func (tx *Tx) WasSent(ticket int64) (bool, error) {
	return tx.sql.Find(sqlWasSent, []any{ticket}, new(int64))
}

const sqlAcceptedNoMore = `UPDATE outbox SET accepted_at = NULL WHERE id = $1 AND accepted_at IS NOT NULL`

const sqlCloseUnknown = `UPDATE attempts SET closed_seq = $2 WHERE ticket_id = $1 AND ` + IsUnknown

// CloseUnknown notes that a look-up or a person has cleared up a ticket's unknown sends. The next send opens the key's
// window anew.
func (tx *Tx) CloseUnknown(ticket int64) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	if err = tx.sql.Do(sqlCloseUnknown, ticket, seq); err != nil {
		return err
	}
	if err = tx.sql.Do(sqlAcceptedNoMore, ticket); err != nil {
		return err
	}
	return tx.hooks.Changed(ticket)
}

// EffectState is how much the attempts of a ticket that is not done tell of its effect. The advice to a person depends on it.
type EffectState string

// The states of an effect.
const (
	EffectPending EffectState = "accepted" // the target has accepted it, and its end is not known
	EffectInDoubt EffectState = "in_doubt" // a send may have had an effect
	EffectFailed  EffectState = "failed"   // the target has refused it for good, or it has failed there
	EffectUntaken EffectState = "untaken"  // no target has taken it
)

// EffectState reads how much is known of a ticket's effect.
func (tx *Tx) EffectState(t Ticket) (EffectState, error) {
	if t.AcceptedAt != nil {
		return EffectPending, nil
	}
	unknown, err := tx.HasUnknown(t.ID)
	if err != nil {
		return EffectInDoubt, err
	}
	if unknown {
		return EffectInDoubt, nil
	}
	spent, err := tx.Spent(t.ID)
	if err != nil {
		return EffectFailed, err
	}
	if spent {
		return EffectFailed, nil
	}
	return EffectUntaken, nil
}

// Past sums up a ticket's earlier sends and the state of its target. Durations are milliseconds.
type Past struct {
	InLedger bool // the effect is known to have happened: by the ledger, or by a send that says so
	Proven   bool // today's address has answered 2xx

	Delivery DeliveryMode // of its target

	// Of the sends whose outcome is unknown.
	Unknown      int    // their number
	Presumed     bool   // one of them is a presumed send
	Promoted     bool   // its gap began with a failover
	AddedInGap   bool   // an application has added the ticket since the divergence, so FirstMS, Age and KeyTTL cover the presumed send
	LookedUp     bool   // of such a ticket: a lookup has found none of its keys
	Confirmed    bool   // that is the only one, and a person has said to send in spite of it: the target is just asked once before
	KeyTTL       int64  // the shortest time for which the target was said to honour a key when one went out
	LastStatus   int    // the HTTP status that the newest was answered with; 0 when it was not
	LastAnswer   string // that answer, or why there was none
	LastCause    Cause  // of LastAnswer
	LastReplayed bool   // a repeat would get that answer again: it was a stored one, or a 5xx that the target calls final
	MadeBefore   bool   // that answer said that the effect was made before
	NeedsPerson  bool   // one of them has had an unclear answer, or the shop was renamed since
	Renamed      bool   // the latter
	Doubtful     string // that answer, or RenamedSince; for people
	DoubtCause   Cause  // of Doubtful, if that is an answer
	Elsewhere    string // the address of one that is not today's; ""
	FirstMS      int64  // age of the oldest
	Age          Proof  // how sure that age is
	LastMS       int64  // how long ago the last byte of one can have left, at the least

	Unclear UnclearResponse // of a step with NeedsPerson

	RejectedStatus int // the HTTP status with which a repeat of them was last rejected, or 0

	Accepted   bool  // the target has accepted the effect and has not finished
	AcceptedMS int64 // how long ago, by the wall clock

	Restarts     int  // how often a look-up has had it sent anew since a person last saw it
	Unended      int  // how many of its sends have had no end since a person last saw it, as after a crash
	SlowSends    int  // how many of them have timed out; a long run of those is thinned to 20
	MayBeStored  bool // the target may have stored an answer to an earlier send of this key
	RefusedAlone bool // its last request was refused, and the target has taken another ticket since
	Unreached    bool // it was tried before, and the target is not known to have taken a ticket since
}

// Whether a ticket's effect has happened, and whether it has had a request, by the ledger's key and attempts_ticket_id. A
// success that has failed later is closed. For an EXISTS, PostgreSQL might hash the whole table.
const happenedColumns = `coalesce((SELECT 1 FROM ledger WHERE effect_key = idempotency_key),
		(SELECT 1 FROM attempts WHERE ticket_id = outbox.id AND kind = 'send' AND +outcome = 'done' AND closed_seq = 0 LIMIT 1), 0) = 1,
	(SELECT 1 FROM attempts WHERE ticket_id = outbox.id AND kind <> 'claim' LIMIT 1) IS NOT NULL`

const sqlHappened = `SELECT id, ` + happenedColumns + ` FROM outbox WHERE ` + isAmong + ` ORDER BY id`

// The newest request of a ticket, by attempts_ticket_id.
const sqlLastRequest = `SELECT max(seq, ended_seq), coalesce(outcome, '') IN ('denied', 'no place'), (SELECT accepted_at FROM outbox WHERE id = $1),
	EXISTS (SELECT 1 FROM attempts WHERE ` + UnderKey + ` AND kind = 'send' AND replayed = 0 AND ` + leftOpen + `),
	(SELECT count(DISTINCT closed_seq) FROM attempts WHERE ticket_id = $1 AND closed_seq > 0 AND seq > (SELECT ended_seq FROM outbox WHERE id = $1)),
	(SELECT count(*) FROM attempts WHERE ticket_id = $1 AND ` + IsUnknown + ` AND ended_at IS NULL AND seq > (SELECT ended_seq FROM outbox WHERE id = $1)),
	(SELECT count(*) FROM attempts WHERE ticket_id = $1 AND kind = 'send' AND ` + wasTooSlow + ` AND seq > (SELECT ended_seq FROM outbox WHERE id = $1))
	FROM attempts WHERE ticket_id = $1 AND kind <> 'claim' ORDER BY ` + db.Sorted + `id DESC LIMIT 1`

// Past is Pasts for one ticket. Of one that has no row, the ledger may still know the key.
func (tx *Tx) Past(t Ticket, target, address string) (Past, error) {
	all, err := tx.Pasts([]int64{t.ID}, target, address)
	if err != nil {
		return Past{}, err
	}
	p, hasRow := all[t.ID]
	if hasRow {
		return p, nil
	}
	known, err := tx.Target(target)
	if err != nil {
		return Past{}, err
	}
	p.Proven = known.isProvenAt(address)
	p.InLedger, err = tx.sql.Find(SQLInLedger, []any{t.Key}, new(bool))
	return p, err
}

func (t Target) isProvenAt(address string) bool { return t.provenURL != "" && t.provenURL == address }

// Pasts reads the facts that decide whether tickets of one target may be sent, by id. It runs before every send, so its cost
// does not depend on other tickets. Only a ticket that was tried before costs statements of its own.
func (tx *Tx) Pasts(tickets []int64, target, address string) (map[int64]Past, error) {
	known, err := tx.Target(target)
	if err != nil {
		return nil, err
	}
	rows, err := tx.readHappened(tickets)
	if err != nil {
		return nil, err
	}
	all := make(map[int64]Past, len(rows))
	for _, ticket := range tickets {
		row, found := rows[ticket]
		if !found {
			continue
		}
		p := Past{InLedger: row.happened, Proven: known.isProvenAt(address), Delivery: known.Delivery}
		if row.tried {
			if err := tx.addAttempts(&p, ticket, known, address); err != nil {
				return nil, err
			}
		}
		all[ticket] = p
	}
	return all, nil
}

type happenedRow struct{ happened, tried bool }

func (h *happenedRow) fields() []any { return []any{&h.happened, &h.tried} }

func (tx *Tx) readHappened(tickets []int64) (map[int64]happenedRow, error) {
	if tx.claiming.hasRead(tickets) {
		return only(tickets, tx.claiming.happened), nil
	}
	return readByID(tx, sqlHappened, tickets, (*happenedRow).fields)
}

// addAttempts adds a ticket's earlier requests to p.
func (tx *Tx) addAttempts(p *Past, ticket int64, known Target, address string) error {
	var seq int64
	var refused bool
	var accepted *int64
	if _, err := tx.sql.Find(sqlLastRequest, []any{ticket}, &seq, &refused, &accepted, &p.MayBeStored, &p.Restarts, &p.Unended, &p.SlowSends); err != nil {
		return err
	}
	tookAnotherSince := known.admittedSeq > seq
	p.RefusedAlone = refused && tookAnotherSince
	p.Unreached = known.admittedSeq < seq
	if accepted != nil { // a clock that was set back must not keep a person waiting for ever
		p.Accepted = true
		p.AcceptedMS = Since(tx, *accepted)
	}
	if err := tx.sumUnknown(p, ticket, known.Name, address); err != nil {
		return err
	}
	if err := tx.addPresumed(p, ticket, known.Name, address); err != nil {
		return err
	}
	return tx.addUnclear(p, ticket)
}

// isLastingAnswer is Past.LastReplayed for a row of attempts.
const isLastingAnswer = `final <> 0 AND (replayed <> 0 OR http_status >= 500)`

// By attempts_unknown.
const sqlUnknown = `SELECT address, boot, boot_ms, begun_at, clock_synchronised, ended_at IS NOT NULL, ended_boot_ms, key_ttl_ms, timeout_ms,
	http_status, ` + isLastingAnswer + `, made_before, coalesce(detail, ''), cause, cause_args,
	outcome IS NOT DISTINCT FROM 'unclear', outcome IS NOT DISTINCT FROM 'pending'
	FROM attempts WHERE ticket_id = $1 AND ` + IsUnknown + ` AND NOT ` + IsPresumed + ` ORDER BY id`

type unknownSend struct {
	stamp
	address                  string
	ended, doubtful, pending bool
	endMS, keyTTL, timeout   int64
}

// sumUnknown adds the unknown sends to p. The oldest began the key's life, so its age alone counts.
func (tx *Tx) sumUnknown(p *Past, ticket int64, target, address string) error {
	return tx.sql.Each(sqlUnknown, []any{ticket}, func(scan func(...any) error) error {
		var u unknownSend
		err := scan(&u.address, &u.boot, &u.bootMS, &u.wall, &u.synchronised, &u.ended, &u.endMS, &u.keyTTL, &u.timeout,
			&p.LastStatus, &p.LastReplayed, &p.MadeBefore, &p.LastAnswer, (*string)(&p.LastCause.Code), (*string)(&p.LastCause.Args),
			&u.doubtful, &u.pending)
		if err != nil {
			return err
		}
		p.Accepted = p.Accepted || u.pending // also if the ticket's own row has refused the note
		last := tx.sinceLastByte(u)
		p.Unknown++
		if p.Unknown == 1 {
			p.FirstMS, p.Age = tx.ageOf(u.stamp)
			p.KeyTTL = u.keyTTL
			p.LastMS = last
		}
		p.KeyTTL = min(p.KeyTTL, u.keyTTL)
		p.LastMS = min(p.LastMS, last)
		if u.address != address {
			p.Elsewhere = Redact(target, u.address, u.address)
		}
		if p.LastCause.Args.Get("kind") == "refused_repeat" {
			p.RejectedStatus = p.LastStatus
		}
		if u.doubtful {
			p.NeedsPerson = true
		}
		if u.doubtful && p.LastAnswer != "" {
			p.Doubtful = p.LastAnswer
			p.DoubtCause = p.LastCause
		}
		return nil
	})
}

// sinceLastByte is the least time since bytes of a send can have left. A send of an earlier boot is older than this boot;
// one of an unknown boot may have left just now.
func (tx *Tx) sinceLastByte(u unknownSend) int64 {
	boot, now := tx.boot()
	mayBeThisBoot := !platform.BootIDIsCertain && u.bootMS <= now
	switch {
	case boot == "", u.boot == "":
		return 0
	case u.boot != boot && tx.db.AgeSlack() > 0: // a server's clock is renamed under running sends
		return max(0, now-u.timeout-tx.db.AgeSlack())
	case u.boot != boot && !mayBeThisBoot:
		return now
	case u.ended:
		return max(0, now-u.endMS)
	}
	return max(0, now-u.bootMS-u.timeout)
}

const (
	// For a lookup that says never, by attempts_done. They pass over sends within the grace.
	selectControls = `SELECT o.id FROM attempts AS a JOIN outbox AS o ON o.id = a.ticket_id
	WHERE a.target = $1 AND (a.outcome = 'done' OR a.outcome = 'found') AND a.closed_seq = 0 AND a.address = $2 AND a.ticket_id <> $3
	AND o.wire_key IS NOT NULL AND NOT ` + hasLostHeaders + `
	AND (a.outcome = 'found' OR a.boot NOT IN ($4, '') OR a.ended_boot_ms <= $5)`
	sqlControl      = selectControls + ` AND a.id < $6 AND a.seq < $7 ORDER BY a.id DESC LIMIT 1`
	sqlLaterControl = selectControls + ` ORDER BY a.id LIMIT 1`

	// The first send in doubt of ticket $1 at target $2, whether one is presumed, and the beginning of the ticket's gap.
	sqlDoubtBegan = `SELECT min(id), coalesce(sum(CASE WHEN ` + IsPresumed + ` THEN 1 ELSE 0 END), 0) > 0,
	(SELECT min(e.seq) FROM outbox, epochs AS e WHERE outbox.id = $1 AND ` + ticketInGap + `)
	FROM attempts WHERE ticket_id = $1 AND ` + IsUnknown + ` AND (target || '' = $2 OR ` + IsPresumed + `)`
)

// ControlTicket is another ticket that a lookup at this address must find to be believed, or 0 if there is none. It is the
// last success before the ticket's first send in doubt, since a later one may belong to another account. If there is no
// earlier one, it is the first after. It is older than graceMS, the time for which a target may not yet list its own work.
func (tx *Tx) ControlTicket(t Ticket, target, address string, graceMS int64) (id int64, err error) {
	beforeID, beforeSeq, err := tx.doubtBegan(t.ID, target)
	if err != nil {
		return 0, err
	}
	boot, now := tx.boot()
	args := []any{target, address, t.ID, boot, now - graceMS}
	found, err := tx.sql.Find(sqlControl, append(args, beforeID, beforeSeq), &id)
	if err != nil || found {
		return id, err
	}
	_, err = tx.sql.Find(sqlLaterControl, args, &id)
	return id, err
}

// doubtBegan bounds the attempts that came before a ticket's doubt, by id and by sequence number. What a lost database may have
// sent came before the restore, however late its presumed send was written. The keys of an order's other decision have no
// attempt at all.
func (tx *Tx) doubtBegan(ticket int64, target string) (id, seq int64, err error) {
	var firstSend, gapBegan *int64
	var isPresumed bool
	_, err = tx.sql.Find(tx.db.orders.Fill(sqlDoubtBegan), []any{ticket, target}, &firstSend, &isPresumed, &gapBegan)
	id, seq = math.MaxInt64, math.MaxInt64
	if firstSend != nil {
		id = *firstSend
	}
	concernsGap := isPresumed || firstSend == nil
	if concernsGap && gapBegan != nil {
		seq = *gapBegan
	}
	return id, seq, err
}
