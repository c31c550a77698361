package outbox

import (
	"cmp"
	"maps"
	"slices"

	"comanda/store/db"
)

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

// Reason is the attempt's detail with its cause. Some outcomes are their own cause.
func (a Attempt) Reason() Reason {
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
func (tx *Tx) noteAttempt(ticketID int64, token, outcome string, reason Reason) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	_, err = tx.sql.Exec(sqlInsertAttempt, reason.after(ticketID, token, tx.now, outcome, seq)...)
	return err
}

// Begin describes the send or look-up that a worker is about to make for a claimed ticket.
type Begin struct {
	Ticket  int64
	Token   string // of the claim
	Kind    string // "send" or "lookup"
	Target  string
	Address string  // as Address makes it
	URL     string  // the address in full, which is never stored
	Request Request // frozen now unless an earlier attempt froze another
	KeyTTL  int64   // how long the target is said to honour a key, in milliseconds
	Timeout int64   // how long after its row bytes of it can leave at the most, in milliseconds
	Probe   bool    // as Claim.Probe
}

// Begun is an attempt whose row is on disk when the transaction has committed.
type Begun struct {
	ID      int64
	Request Request // as it was frozen: this goes over the wire and nothing else
	Lost    bool    // the claim is no longer ours: nothing may be sent
	Halted  bool    // the target was paused, held or lost meanwhile, is real no more, or has another address: nothing may be sent

	Rekeyed bool // the ticket's key was retired, since its body has changed: nothing may be sent before the request is made again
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
	var requests []freezing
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
		request, err := tx.requestOf(b, rows[b.Ticket], targets[b.Target].Delivery)
		if err != nil {
			return nil, err
		}
		if request.needsNewKey {
			if err := RetireKey(tx, b.Ticket); err != nil {
				return nil, err
			}
			begun[i].Rekeyed = true
			continue
		}
		begun[i].Request = request.request
		requests = append(requests, request)
		allowed = append(allowed, b)
	}
	if len(allowed) == 0 {
		return begun, nil
	}

	if err := tx.freeze(requests); err != nil {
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

const sqlUnfreezeUnsent = sqlUnfreeze + ` AND (SELECT 1 FROM attempts
	WHERE ticket_id = $1 AND kind = 'send' AND coalesce(outcome, '') <> '` + string(NotSent) + `' LIMIT 1) IS NULL`

// WithdrawSend ends an attempt whose request has not left. If no other has left either, the ticket's frozen request is dropped
// too, so that a corrected payload gets a new one.
func WithdrawSend(tx *Tx, ticket, attempt int64, reason Reason) error {
	err := tx.EndAttempt(Ended{ID: attempt, Outcome: string(NotSent), Detail: reason.Detail, Cause: reason.Cause})
	if err != nil {
		return err
	}
	return tx.sql.Do(sqlUnfreezeUnsent, ticket)
}
