package outbox

import (
	"fmt"
	"slices"

	"comanda/store/internal/engine"
)

// Begin describes the send or look-up that a worker is about to make for a claimed ticket.
type Begin struct {
	Ticket  int64
	Token   string // of the claim
	Kind    string // "send" or "lookup"
	Target  string
	Address string
	Letter  Letter // frozen now unless an earlier attempt froze another
	KeyTTL  int64  // how long the target is said to honour a key, in milliseconds
	Timeout int64  // how long after its row bytes of it can leave at the most, in milliseconds
	Probe   bool   // as Claim.Probe
	Early   bool   // has no effect
}

// Begun is an attempt whose row is on disk when the transaction has committed.
type Begun struct {
	ID     int64
	Letter Letter // as it was frozen: this goes over the wire and nothing else
	Lost   bool   // the claim is no longer ours: nothing may be sent
	Halted bool   // the target was paused, held or lost meanwhile, is real no more, or has another address: nothing may be sent
}

const sqlBeginAttempt = `INSERT INTO attempts (ticket_id, claim_token, begun_at, seq, kind, target, address, boot, boot_ms, key_ttl_ms, timeout_ms,
	clock_synchronised, id) VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, /*SQLite*/ nullif($13, 0) /*PostgreSQL coalesce(nullif($13, 0), nextval('attempts_id_seq'))*/)
	RETURNING id`

// The argument keeps the drafts of a batch from sharing one answer.
const sqlDrawAttempt = `SELECT /*SQLite*/ 0 /*PostgreSQL nextval('attempts_id_seq')*/ WHERE $1 <> ''`

// drawAttempt gives a draft the id of its attempt, which its caller needs. Elsewhere it returns 0, and the INSERT draws one.
func (tx *Tx) drawAttempt(b Begin) (id int64, err error) {
	if !tx.sql.Drafted() {
		return 0, nil
	}
	err = tx.sql.Glance(func() error {
		_, err := tx.sql.Find(sqlDrawAttempt, []any{fmt.Sprint(b.Token, b.Ticket)}, &id)
		return err
	})
	return id, err
}

// halted reports whether the state of its target forbids the attempt.
func (b Begin) halted(targets map[string]Target, now int64) bool {
	if b.Probe { // its own claim has set the time of the next one
		t := targets[b.Target]
		t.ProbeAt = 0
		targets[b.Target] = t
	}
	halt, onlyProbe := RealTarget(b.Target, b.Address).halt(targets, now)
	return halt != NotHalted || (onlyProbe && !b.Probe)
}

// BeginAttempt writes the row without which no byte leaves. The caller has made sure that its lease
// outlasts the timeout.
func (tx *Tx) BeginAttempt(b Begin) (Begun, error) {
	var begun Begun
	targets, err := tx.targetsByName()
	if err != nil {
		return begun, err
	}
	if b.halted(targets, tx.now) || FailedOver(tx.db) {
		begun.Halted = true
		return begun, nil
	}
	if begun.ID, err = tx.drawAttempt(b); err != nil {
		return begun, err
	}
	letter, ours, err := tx.freeze(b)
	begun.Letter = letter
	begun.Lost = !ours
	if err != nil {
		return begun, err
	}
	if begun.Lost {
		return begun, nil
	}
	tx.sql.Wrote()
	seq, err := tx.sql.Seq()
	if err != nil {
		return begun, err
	}
	boot, ms := tx.boot()
	tx.sql.Expect(1, []any{begun.ID})
	written, err := tx.sql.Find(sqlBeginAttempt, []any{b.Ticket, b.Token, tx.now, seq, b.Kind, b.Target, b.Address, boot, ms, b.KeyTTL, b.Timeout, Synchronised(tx), begun.ID}, &begun.ID)
	if err != nil {
		return begun, err
	}
	if !written {
		return begun, ErrIgnored
	}
	return begun, nil
}

// Ended is the result of an attempt.
type Ended struct {
	ID      int64  // the attempt's
	Outcome string // an Evidence or a Knowledge
	Status  int
	Receipt string
	Detail  string
	Cause   Cause // of Detail

	Replayed, Final, MadeBefore bool // as in Reply
}

// An attempt's result is written even if another claim has the ticket by now: evidence is not fenced.
const sqlEndAttempt = `UPDATE attempts SET outcome = $2, http_status = $3, receipt = $4, detail = $5, ended_at = $6, ended_seq = $7, ended_boot_ms = $8,
	replayed = $9, final = $10, made_before = $11, cause = $12, cause_args = $13 WHERE id = $1 AND ended_at IS NULL`

// EndAttempt writes the result of an attempt, late or not.
func (tx *Tx) EndAttempt(e Ended) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	_, ms := tx.boot()
	_, err = tx.sql.Exec(sqlEndAttempt, e.ID, e.Outcome, e.Status, e.Receipt, e.Detail, tx.now, seq, ms, e.Replayed, e.Final, e.MadeBefore,
		string(e.Cause.Code), string(e.Cause.Args))
	if err != nil {
		return err
	}
	if slices.Contains(fruitless, e.Outcome) {
		return tx.thinAttempts(e.ID)
	}
	return nil
}

// fruitless are the outcomes of the probes of an outage.
var fruitless = []string{string(NotSent), string(NotYet), string(Denied), string(NoPlace), string(CouldNotAsk), string(Unknown)}

// keptAlike is how many of a run of like attempts stay at either end.
const keptAlike = 10

// The newest attempts of attempt $1's ticket, by attempts_ticket_id, and whether each is like $1 and is no evidence. An
// unknown send is evidence, except at a centre, which takes any report again.
const sqlAlike = `SELECT a.id, a.outcome IS NOT DISTINCT FROM e.outcome AND a.kind = e.kind AND a.address = e.address AND a.http_status = e.http_status
	AND a.receipt = '' AND a.final = 0 AND (a.outcome <> 'unknown' OR a.target = '` + Centre + `')
	FROM attempts AS a, attempts AS e WHERE e.id = $1 AND a.ticket_id = (SELECT ticket_id FROM attempts WHERE id = $1) AND a.id <= $1 ORDER BY ` + engine.Sorted + `a.id DESC LIMIT $2`

// thinAttempts deletes the middle of a run of attempts that told nothing. An outage adds one every minute, and every
// send reads the attempts of its ticket under the write lock.
func (tx *Tx) thinAttempts(newest int64) error {
	var run []int64
	err := tx.sql.Each(sqlAlike, []any{newest, 2*keptAlike + 1}, func(scan func(...any) error) error {
		var id int64
		var alike bool
		if err := scan(&id, &alike); err != nil {
			return err
		}
		if !alike {
			return engine.ErrEnough
		}
		run = append(run, id)
		return nil
	})
	if err != nil {
		return err
	}
	if len(run) <= 2*keptAlike {
		return nil
	}
	_, err = tx.sql.Exec(`DELETE FROM attempts WHERE id = $1`, run[keptAlike])
	return err
}

// leftOpen are the outcomes of a send that don't tell whether the effect has happened, or will.
const leftOpen = `(outcome IS NULL OR outcome = 'unknown' OR outcome = 'pending' OR outcome = 'unclear')`

// IsUnknown selects the sends whose outcome is unknown. The index attempts_unknown repeats it.
const IsUnknown = `kind = 'send' AND closed_seq = 0 AND ` + leftOpen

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
