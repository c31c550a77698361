package outbox

import (
	"cmp"
	"net/http"
)

// A step whose response was not understood stays in doubt. An operator who has fixed the settings may have its request repeated,
// with the same bytes and key, so that the service replays its response. A service that ignores keys would do all that work twice.
// So one repeat goes first, as a canary, and the others follow only if it gets the receipt of its first response.

// UnclearResponse describes the first response that has left a step in doubt since it was not understood.
type UnclearResponse struct {
	Status  int
	Receipt string // or ""
	// MayRepeat says that the step was in review since its last such response, so only an operator's retry can have made it pending.
	MayRepeat bool
}

// Contradicts reports whether a reply to the repeat names another effect than the first response did.
func (u UnclearResponse) Contradicts(reply Reply) bool {
	isError := reply.Status >= http.StatusBadRequest // its id may be that of the request
	return u.Receipt != "" && reply.Receipt != "" && reply.Receipt != u.Receipt && !isError
}

const (
	unclearSends = ` FROM attempts WHERE ticket_id = outbox.id AND kind = 'send' AND +outcome = 'unclear'`
	// hasTwoReceipts selects the rows of outbox whose repeat has had a second effect.
	hasTwoReceipts = `(SELECT count(DISTINCT receipt) > 1` + unclearSends + ` AND +receipt <> '')`

	sqlUnclear = `SELECT http_status, receipt, (SELECT ended_seq > attempts.ended_seq FROM outbox WHERE outbox.id = $1)
	FROM attempts WHERE ticket_id = $1 AND ` + IsUnknown + ` AND +outcome = 'unclear' AND (SELECT ` + isStep + ` FROM outbox WHERE outbox.id = $1)
	ORDER BY id`
)

// addUnclear sets p.Unclear, and must follow the rest of p.
func (tx *Tx) addUnclear(p *Past, ticket int64) error {
	if !p.NeedsPerson {
		return nil
	}
	// Without a send that the service can have stored, the response was that of another client's request with this key.
	isOurs := p.MayBeStored && !p.Presumed
	return tx.sql.Each(sqlUnclear, []any{ticket}, func(scan func(...any) error) error {
		var status int
		var receipt string
		var wasInReview bool
		err := scan(&status, &receipt, &wasInReview)
		p.Unclear.Status = cmp.Or(p.Unclear.Status, status)
		p.Unclear.Receipt = cmp.Or(p.Unclear.Receipt, receipt)
		p.Unclear.MayRepeat = isOurs && wasInReview
		return err
	})
}

// Canary is the state of an effect's first repeat, as another repeat sees it.
type Canary struct {
	Ticket    int64
	HasFailed bool  // this or any other repeat has got a second receipt, so the service ignores keys
	IsStuck   bool  // it is back in review without a response that could be compared
	WaitMS    int64 // not 0 while it is under way

	hasPassed bool
}

const (
	responses = ` FROM attempts WHERE ticket_id = outbox.id AND kind = 'send' AND +outcome IN ('done', 'pending', 'unclear')`

	// A response that is still not understood passes too, if its receipt is the same.
	sqlCanary = `SELECT id, status, due_at, ended_seq,
	(SELECT CASE WHEN count(*) > 1 THEN coalesce(max(ended_seq), 0) ELSE 0 END` + responses + `),
	(SELECT count(*) > 1 AND count(DISTINCT receipt) = 1` + responses + ` AND +receipt <> '')
	FROM outbox WHERE id = (SELECT canary_ticket FROM targets WHERE name = $1)`

	// The service may have ignored the key of any ticket that was in doubt by then, even if it has been fixed since. While the
	// doubled ticket is in review, newer ones are not repeated either. $2 is the ticket that asks.
	sqlDoubledTicket = `SELECT id FROM outbox WHERE id = (SELECT doubled_ticket FROM targets WHERE name = $1)
	AND (status || '' = 'review' OR (SELECT max(ended_seq)` + unclearSends + `) >
		(SELECT min(ended_seq) FROM attempts WHERE ticket_id = $2 AND ` + IsUnknown + ` AND +outcome = 'unclear'))`
)

// The bounds of the wait for a canary, in milliseconds.
const (
	leastCanaryWait = 1000
	mostCanaryWait  = 60_000
)

// readCanary ignores a result from before t went to review, so each incident has its own canary. Only equal receipts let it pass,
// unless t has no receipt itself, and an operator has accepted that.
func (tx *Tx) readCanary(t Ticket, hasReceipt bool) (c Canary, err error) {
	c.HasFailed, err = tx.sql.Find(sqlDoubledTicket, []any{t.EffectType, t.ID}, &c.Ticket)
	if err != nil {
		return c, err
	}
	if c.HasFailed {
		return c, nil
	}
	var status string
	var dueAt, endedSeq, repeatSeq int64
	var hasSameReceipt bool
	_, err = tx.sql.Find(sqlCanary, []any{t.EffectType}, &c.Ticket, &status, &dueAt, &endedSeq, &repeatSeq, &hasSameReceipt)
	wasRepeatedSince := repeatSeq > t.EndedSeq
	switch {
	case wasRepeatedSince && (hasSameReceipt || !hasReceipt):
		c.hasPassed = true
	case c.Ticket == t.ID:
	case status == StatusPending, status == StatusProcessing:
		c.WaitMS = min(max(dueAt-tx.now, leastCanaryWait), mostCanaryWait)
	case status == StatusReview:
		c.IsStuck = endedSeq > t.EndedSeq
	}
	return c, err
}

const (
	sqlSetCanary   = `UPDATE targets SET canary_ticket = $2 WHERE name = $1`
	sqlNoteDoubled = `UPDATE targets SET doubled_ticket = $2 WHERE name = $1`
)

// AskCanary is the last check before the repeat of a claimed step. If there is no canary, that step becomes it.
func (tx *Tx) AskCanary(t Ticket, first UnclearResponse) (Canary, error) {
	if err := tx.sql.NeedLock(); err != nil { // the next ticket of this transaction must see the choice
		return Canary{}, err
	}
	c, err := tx.readCanary(t, first.Receipt != "")
	if err != nil {
		return c, err
	}
	if c.HasFailed || c.IsStuck || c.hasPassed || c.WaitMS > 0 {
		return c, nil
	}
	return Canary{Ticket: t.ID}, tx.sql.Do(sqlSetCanary, t.EffectType, t.ID)
}

// NoteDoubled stops the other repeats of an effect, since that of this step has got a second receipt.
func (tx *Tx) NoteDoubled(t Ticket) error { return tx.sql.Do(sqlNoteDoubled, t.EffectType, t.ID) }

const (
	sqlIsUnclear      = `SELECT 1 FROM attempts WHERE ticket_id = $1 AND ` + IsUnknown + ` AND +outcome = 'unclear' LIMIT 1`
	sqlHasTwoReceipts = `SELECT 1 FROM outbox WHERE id = $1 AND ` + hasTwoReceipts
)

// isUnclearStep reports whether a retry of the ticket would be such a repeat.
func (tx *Tx) isUnclearStep(t Ticket) (bool, error) {
	if !IsStepKey(t.Key) || t.Status != StatusReview || t.AcceptedAt != nil {
		return false, nil
	}
	return tx.sql.Find(sqlIsUnclear, []any{t.ID}, new(int64))
}

// refusalOfRepeat tells an operator at once what the relay would find before the send.
func (tx *Tx) refusalOfRepeat(t Ticket) (Refusal, error) {
	var target Target
	var lifetime keyLifetime
	var hasTwoReceipts, isAnyDoubled, isInGap bool
	err := tx.Together(
		func() (err error) { target, err = tx.Target(t.EffectType); return err },
		func() (err error) { lifetime, err = tx.keyLifetime(t.EffectType); return err },
		func() (err error) {
			isAnyDoubled, err = tx.sql.Find(sqlDoubledTicket, []any{t.EffectType, t.ID}, new(int64))
			return err
		},
		func() (err error) { isInGap, err = DuePresumed(tx, t.ID); return err },
		func() (err error) {
			hasTwoReceipts, err = tx.sql.Find(sqlHasTwoReceipts, []any{t.ID}, new(int64))
			return err
		})
	if err != nil {
		return "", err
	}
	p, err := tx.Past(t, target.Name, target.url)
	ageIsKnown := p.Age == AgeProven || p.Age == AgeLikely
	switch {
	case p.Presumed, isInGap:
		return repeatAfterRestore, err
	case p.Elsewhere != "":
		return repeatElsewhere, err
	case hasTwoReceipts, isAnyDoubled:
		return keysIgnored, err
	case !p.Unclear.MayRepeat:
		return resolveFirst, err
	case !ageIsKnown, p.FirstMS >= min(p.KeyTTL, lifetime.ms)/2:
		return repeatTooLate, err
	case p.Unclear.Receipt == "":
		return noReceipt, err
	}
	return "", err
}
