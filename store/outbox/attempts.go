package outbox

import (
	"maps"
	"slices"

	"comanda/store/db"
)

// Begin describes the send or look-up that a worker is about to make for a claimed ticket.
type Begin struct {
	Ticket  int64
	Token   string // of the claim
	Kind    string // "send" or "lookup"
	Target  string
	Address string  // as Address makes it
	URL     string  // the address in full, which is never stored
	Letter  Request // frozen now unless an earlier attempt froze another
	KeyTTL  int64   // how long the target is said to honour a key, in milliseconds
	Timeout int64   // how long after its row bytes of it can leave at the most, in milliseconds
	Probe   bool    // as Claim.Probe
}

// Begun is an attempt whose row is on disk when the transaction has committed.
type Begun struct {
	ID     int64
	Letter Request // as it was frozen: this goes over the wire and nothing else
	Lost   bool    // the claim is no longer ours: nothing may be sent
	Halted bool    // the target was paused, held or lost meanwhile, is real no more, or has another address: nothing may be sent

	Rekeyed bool // the ticket's key was retired, since its body has changed: nothing may be sent before the letter is made again
}

// halted reports whether the state of its target forbids the attempt.
func (b Begin) halted(targets map[string]Target, now int64) bool {
	if b.Probe { // its own claim has set the time of the next one
		targets = maps.Clone(targets)
		t := targets[b.Target]
		t.ProbeAt = 0
		targets[b.Target] = t
	}
	halt, onlyProbe := RealTarget(b.Target, b.Address).halt(targets, now)
	return halt != NotHalted || (onlyProbe && !b.Probe)
}

// BeginAttempt is BeginAttempts for one.
func (tx *Tx) BeginAttempt(b Begin) (Begun, error) {
	all, err := tx.BeginAttempts([]Begin{b})
	if err != nil {
		return Begun{}, err
	}
	return all[0], nil
}

// BeginAttempts writes the rows without which no byte leaves, for different tickets, and returns them in the same order. The
// caller has made sure that its leases outlast the timeouts.
func (tx *Tx) BeginAttempts(all []Begin) ([]Begun, error) {
	if len(all) == 0 {
		return nil, nil
	}
	tickets := make([]int64, len(all))
	names := make([]string, len(all))
	for i, b := range all {
		tickets[i] = b.Ticket
		names[i] = b.Target
	}
	targets, err := tx.targetsNamed(names...)
	if err != nil {
		return nil, err
	}
	rows, err := tx.readFrozen(tickets)
	if err != nil {
		return nil, err
	}
	drawn, err := tx.drawAttempts(all[0].Token, tickets)
	if err != nil {
		return nil, err
	}

	begun := make([]Begun, len(all))
	var letters []freezing
	var allowed []Begin
	for i, b := range all {
		holdsTicket := b.Token != "" && rows[b.Ticket].token == b.Token
		switch {
		case b.halted(targets, tx.now), FailedOver(tx.db):
			begun[i].Halted = true
			continue
		case !holdsTicket && !tx.claiming.has(b.Token, b.Ticket):
			begun[i].Lost = true
			continue
		}
		letter, err := tx.letterOf(b, rows[b.Ticket], targets[b.Target].Delivery)
		if err != nil {
			return nil, err
		}
		if letter.needsNewKey {
			if err := RetireKey(tx, b.Ticket); err != nil {
				return nil, err
			}
			begun[i].Rekeyed = true
			continue
		}
		begun[i].Letter = letter.letter
		letters = append(letters, letter)
		allowed = append(allowed, b)
	}
	if len(allowed) == 0 {
		return begun, nil
	}

	if err := tx.freeze(letters); err != nil {
		return nil, err
	}
	if err := tx.markClaiming(); err != nil { // an attempt takes its number from its ticket's claims
		return nil, err
	}
	ids := make([]int64, len(allowed))
	for i, b := range allowed {
		ids[i] = drawn[b.Ticket]
	}
	if err := tx.insertAttempts(allowed, ids); err != nil {
		return nil, err
	}
	for i, b := range allowed {
		begun[slices.Index(tickets, b.Ticket)].ID = ids[i]
	}
	return begun, nil
}

// drawAttempts returns the ids for insertAttempts, by ticket.
func (tx *Tx) drawAttempts(token string, tickets []int64) (map[int64]int64, error) {
	ids, err := tx.sql.DrawIDs("attempts", len(tickets), token+decimal(tickets[0]))
	drawn := make(map[int64]int64, len(ids))
	for i, id := range ids {
		drawn[tickets[i]] = id
	}
	return drawn, err
}

// It gives each row its number, which a trigger would do at a higher price.
const sqlBeginAttempts = `INSERT INTO attempts (id, seq, ticket_id, claim_token, kind, target, address, key_ttl_ms, timeout_ms,
	begun_at, boot, boot_ms, clock_synchronised, number)
	VALUES {?int, ?int, ?int, ?text, ?text, ?text, ?text, ?int, ?int, $1, $2, $3, $4, coalesce((SELECT attempts FROM outbox WHERE outbox.id = ?int), 0)}`

// insertAttempts takes ids from DrawIDs, and fills them in.
func (tx *Tx) insertAttempts(all []Begin, ids []int64) error {
	firstSeq, err := tx.sql.Seqs(int64(len(all)))
	if err != nil {
		return err
	}
	rows := make([]db.Row, len(all))
	for i, b := range all {
		rows[i] = db.Row{nil, firstSeq + int64(i), b.Ticket, b.Token, b.Kind, b.Target, b.Address, b.KeyTTL, b.Timeout, b.Ticket}
	}
	boot, ms := tx.boot()
	areInserted, err := tx.sql.InsertRows(sqlBeginAttempts, ids, rows, tx.now, boot, ms, Synchronised(tx))
	if err == nil && !areInserted {
		return ErrIgnored
	}
	return err
}

// Ended is the result of an attempt.
type Ended struct {
	ID      int64  // the attempt's
	Outcome string // an Evidence or a LookupResult
	Status  int
	Receipt string
	Detail  string
	Cause   Cause // of Detail

	Replayed, Final, MadeBefore bool // as in Reply

	Sample Sample // of a send that was made; its ID is filled in
}

// An attempt's result is written even if another claim has the ticket by now: evidence is not fenced.
const sqlEndAttempts = `UPDATE attempts SET ended_at = $1, ended_boot_ms = $2,
	(ended_seq, outcome, http_status, receipt, detail, cause, cause_args, replayed, final, made_before) =
	{?int, ?text, ?int, ?text, ?text, ?text, ?text, ?int, ?int, ?int} WHERE id = ?key AND ended_at IS NULL`

// EndAttempt is EndAttempts for one.
func (tx *Tx) EndAttempt(e Ended) error { return tx.EndAttempts([]Ended{e}) }

// EndAttempts writes the results of attempts, late or not.
func (tx *Tx) EndAttempts(all []Ended) error {
	// The hooks of these ends read what they have written. A claim that is marked among those reads costs a further rehearsal.
	if err := tx.markClaiming(); err != nil {
		return err
	}
	firstSeq, err := tx.sql.Seqs(int64(len(all)))
	if err != nil {
		return err
	}
	rows := make([]db.Row, len(all))
	for i, e := range all {
		rows[i] = db.Row{firstSeq + int64(i), e.Outcome, e.Status, e.Receipt, e.Detail, string(e.Cause.Code), string(e.Cause.Args),
			e.Replayed, e.Final, e.MadeBefore, e.ID}
	}
	if err := tx.sampleRequests(firstSeq, all); err != nil {
		return err
	}
	_, ms := tx.boot()
	if err := tx.sql.DoRows(sqlEndAttempts, rows, tx.now, ms); err != nil {
		return err
	}
	for _, e := range all {
		if !slices.Contains(fruitless, e.Outcome) {
			continue
		}
		if err := tx.thinAttempts(e.ID); err != nil {
			return err
		}
	}
	return nil
}

// fruitless are the outcomes of the probes of an outage.
var fruitless = []string{string(NotSent), string(NotYet), string(Denied), string(NoPlace), string(CouldNotAsk), string(Unknown)}

// keptAlike is how many of a run of like attempts stay at either end.
const keptAlike = 10

// The newest attempts of attempt $1's ticket, by attempts_ticket_id, and whether each is like $1 and is no evidence. An
// unknown send is evidence, except where it may be repeated for ever: at a centre, a function or an at-least-once effect.
// The ends of the run keep the doubt on record there.
const sqlAlike = `SELECT a.id, a.outcome IS NOT DISTINCT FROM e.outcome AND a.kind = e.kind AND a.address = e.address AND a.http_status = e.http_status
	AND a.receipt = '' AND a.final = 0 AND (a.outcome <> 'unknown' OR a.target = '` + Centre + `'
		OR a.address = '` + InCode + `' OR a.target IN (` + atLeastOnceEffects + `))
	FROM attempts AS a, attempts AS e WHERE e.id = $1 AND a.ticket_id = (SELECT ticket_id FROM attempts WHERE id = $1) AND a.id <= $1 ORDER BY ` + db.Sorted + `a.id DESC LIMIT $2`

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
			return db.ErrEnough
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
