package outbox

import (
	"context"
	"slices"
	"strconv"
	"time"

	"comanda/store/db"
)

// Some tickets are in review only because of the settings that a relay had then. New settings release them:
//   - An application is often deployed before the comanda that knows its effect, so its first tickets are of an unknown type.
//   - A send in doubt needs no person once its effect is at-least-once.
//   - During a rolling deploy, the old process can't decode the payloads of the new one.
//
// A released ticket keeps its time, its place in line and its doubts, so a relay plans it like any other.

const (
	// releaseWithin is the age from which a ticket of an unknown type stays with a person: a welcome mail is unwanted a week later.
	releaseWithin = 24 * time.Hour
	// clockSkew is how far the clock may be behind the newest attempt and still tell an age.
	clockSkew = time.Minute
	// releasePage is how many tickets in review one transaction reads or releases.
	releasePage = 200
)

// inReview is what decides whether a ticket in review is released.
type inReview struct {
	id, createdAt, notBefore int64
	cause                    Cause
}

const inReviewColumns = `id, created_at, not_before, cause, cause_args`

func scanInReview(scan func(...any) error, t *inReview) error {
	return scan(&t.id, &t.createdAt, &t.notBefore, (*string)(&t.cause.Code), (*string)(&t.cause.Args))
}

// releaseRule chooses among the tickets of one effect.
type releaseRule struct {
	now           int64
	clockIsBehind bool // so old tickets would look young
	atLeastOnce   bool // says both the database and the relay

	decodable []int64 // the tickets whose payloads the relay can decode
}

const sqlNewestAttemptAt = `SELECT begun_at FROM attempts ORDER BY id DESC LIMIT 1`

func (tx *Tx) releaseRuleOf(effectType string, mode DeliveryMode) (releaseRule, error) {
	var newestAt int64
	if _, err := tx.sql.Find(sqlNewestAttemptAt, nil, &newestAt); err != nil {
		return releaseRule{}, err
	}
	target, err := tx.Target(effectType)
	return releaseRule{
		now:           tx.now,
		clockIsBehind: tx.now+clockSkew.Milliseconds() < newestAt,
		atLeastOnce:   mode == AtLeastOnce && target.Delivery == AtLeastOnce,
	}, err
}

// noteFor returns the line for the story of a ticket that is released, or false for one that stays.
func (r releaseRule) noteFor(t inReview) (Reason, bool) {
	wasUnknownType := t.cause.Code == CauseEffectFailed && t.cause.Args.Get("kind") == "unknown_type"
	switch {
	case wasUnknownType && r.isYoung(t):
		return NewReason("its effect has been set up, and the ticket is less than a day old, so it goes out", CauseNoted, "kind", "set_up"), true
	case r.mayDecode(t) && slices.Contains(r.decodable, t.id):
		return NewReason("a running process can decode its payload, so it goes out", CauseNoted, "kind", "decodable"), true
	case r.atLeastOnce && t.cause.asksWhatHappened():
		return NewReason("its effect is at-least-once now, so a send in doubt needs no person", CauseNoted, "kind", "at_least_once"), true
	}
	return Reason{}, false
}

// mayDecode reports whether a ticket is released if the relay can decode its payload.
func (r releaseRule) mayDecode(t inReview) bool {
	wasUndecodable := t.cause.Code == CauseEffectFailed && t.cause.Args.Get("kind") == "undecodable"
	return wasUndecodable && r.isYoung(t)
}

// isYoung counts a scheduled ticket's age from its time. One that was added more than a day ahead of the clock has no known age.
func (r releaseRule) isYoung(t inReview) bool {
	day := releaseWithin.Milliseconds()
	hasKnownAge := !r.clockIsBehind && t.createdAt < r.now+day
	return hasKnownAge && max(t.createdAt, t.notBefore) > r.now-day
}

const sqlTypesInReview = `SELECT effect_type FROM ticket_counts WHERE status = 'review' AND n > 0 ORDER BY effect_type`

// Decoder reports whether this process can decode a ticket's payload. It may run a user's code, so it gets a read-only transaction.
type Decoder func(tx *Tx, ticket int64) (bool, error)

// ReleaseParkedWith makes the tickets in review pending that a relay with these effects no longer leaves to a person, or whose
// payloads their type's decoder takes, and returns their number. effects has the delivery mode of each ticket type that the
// relay carries out.
func ReleaseParkedWith(ctx context.Context, database *DB, effects map[string]DeliveryMode,
	decoders map[string]Decoder) (released int, err error) {
	var types []string
	err = database.View(ctx, func(tx *Tx) (err error) {
		types, err = db.Collect(tx.sql, sqlTypesInReview, nil, db.ScanText)
		return err
	})
	if err != nil {
		return 0, err
	}
	for _, effectType := range types {
		mode, isKnown := effects[effectType]
		if !isKnown || !IsOwnEffect(effectType) {
			continue
		}
		n, err := database.releaseType(ctx, effectType, mode, decoders[effectType])
		released += n
		if err != nil {
			return released, err
		}
	}
	return released, nil
}

// releaseType goes through a type's tickets in review, oldest first. It takes the write lock only for a page with work.
func (d *DB) releaseType(ctx context.Context, effectType string, mode DeliveryMode, decodes Decoder) (released int, err error) {
	for after := int64(0); ; {
		var page reviewPage
		err := d.View(ctx, func(tx *Tx) (err error) {
			page, err = tx.readReviewPage(effectType, mode, after, decodes)
			return err
		})
		if err != nil {
			return released, err
		}
		if len(page.toRelease) > 0 {
			decodable := page.decodable
			wasDecoded := func(_ *Tx, ticket int64) (bool, error) { return slices.Contains(decodable, ticket), nil }
			err := d.Update(ctx, func(tx *Tx) (err error) {
				page, err = tx.readReviewPage(effectType, mode, after, wasDecoded) // a person or another relay may have been faster
				if err != nil {
					return err
				}
				return tx.releaseAll(page.toRelease)
			})
			if err != nil {
				return released, err
			}
			released += len(page.toRelease)
		}
		if page.next == 0 {
			return released, nil
		}
		after = page.next
	}
}

// reviewPage is some of a type's tickets in review.
type reviewPage struct {
	toRelease []release
	decodable []int64
	next      int64 // the id after which the next page begins; 0 on the last
}

type release struct {
	id   int64
	note Reason
}

// By outbox_aside.
const sqlReviewPage = `SELECT ` + inReviewColumns + ` FROM outbox WHERE status = 'review' AND effect_type = $1 AND id > $2` + AndAside + `
	ORDER BY id LIMIT $3`

func (tx *Tx) readReviewPage(effectType string, mode DeliveryMode, after int64, decodes Decoder) (page reviewPage, err error) {
	rule, err := tx.releaseRuleOf(effectType, mode)
	if err != nil {
		return page, err
	}
	tickets, err := db.Collect(tx.sql, sqlReviewPage, []any{effectType, after, releasePage}, scanInReview)
	if err != nil {
		return page, err
	}
	if len(tickets) == releasePage {
		page.next = tickets[releasePage-1].id
	}
	rule.decodable, err = tx.decodable(tickets, rule, decodes)
	if err != nil {
		return page, err
	}
	page.decodable = rule.decodable
	for _, t := range tickets {
		note, goes := rule.noteFor(t)
		if !goes {
			continue
		}
		last, err := LastOnTicket(tx, t.id)
		if err != nil {
			return page, err
		}
		if last.Code != LogUndone { // an undo sends nothing, also not later
			page.toRelease = append(page.toRelease, release{t.id, note})
		}
	}
	return page, nil
}

func (tx *Tx) decodable(tickets []inReview, rule releaseRule, decodes Decoder) (ids []int64, err error) {
	for _, t := range tickets {
		if decodes == nil || !rule.mayDecode(t) {
			continue
		}
		isDecodable, err := decodes(tx, t.id)
		if err != nil {
			return nil, err
		}
		if isDecodable {
			ids = append(ids, t.id)
		}
	}
	return ids, nil
}

const (
	// The ticket that it waits for, and the token of its last claim. The note of its release shares that token, so that it is
	// not numbered as another attempt.
	sqlBeforeRelease = `SELECT coalesce((SELECT max(after_id) FROM turns WHERE ticket_id = $1), 0),
	coalesce((SELECT claim_token FROM attempts WHERE ticket_id = $1 AND NOT ` + IsPresumed + ` ORDER BY ` + db.Sorted + `id DESC LIMIT 1), 'release')`
	// It takes back the failure that parking has charged.
	sqlReleaseParked = `UPDATE outbox SET status = 'pending', failures = max(failures - 1, 0), ended_seq = $2, detail = $3, cause = $4, cause_args = $5
	WHERE id = $1 AND status = 'review'`
)

func (tx *Tx) releaseAll(all []release) error {
	for _, r := range all {
		var waitsFor int64
		var token string
		if _, err := tx.sql.Find(sqlBeforeRelease, []any{r.id}, &waitsFor, &token); err != nil {
			return err
		}
		if err := tx.noteAttempt(r.id, token, "released", r.note); err != nil {
			return err
		}
		var reason Reason
		if waitsFor != 0 { // as for any pending ticket that is held back
			other := strconv.FormatInt(waitsFor, 10)
			reason = NewReason("it goes out after ticket "+other, CauseAfterTicket, "ticket", other)
		}
		if _, err := tx.changeTicket(sqlReleaseParked, r.id, reason); err != nil {
			return err
		}
		tx.wake = true
	}
	return nil
}

// asksWhatHappened reports whether a ticket in review waits for an operator to resolve a send in doubt. At-least-once
// delivery gives no ticket such a cause.
func (c Cause) asksWhatHappened() bool {
	return slices.Contains([]CauseCode{CauseUnknown, CausePerhapsSent, CauseMadeBefore, CauseStillPending, CauseBlocked}, c.Code)
}

// cautionKinds are the kinds of CauseUnknown in which only doubt keeps a ticket back. In the others its retry budget is
// spent, or the gate refuses it, or its effect has a lookup.
var cautionKinds = []string{"elsewhere", "renamed", "no_keys", "no_key_ttl", "key_forgotten", "unclear", "stored_failure"}

// AtLeastOnceWouldSend reports whether a ticket of this target, in review for this cause, would be sent again if the target's
// settings said at-least-once, and whether they may say so.
func (t Target) AtLeastOnceWouldSend(c Cause) bool {
	mayChange := IsOwnEffect(t.Name) && t.Real() && t.Delivery == ExactlyOnce && !t.needsExactlyOnce
	onlyDoubt := c.Code == CausePerhapsSent || (c.Code == CauseUnknown && slices.Contains(cautionKinds, c.Args.Get("kind")))
	kind := c.Last().Args.Get("kind")
	mayNotBeDone := kind == "nested_failure" || kind == "only_accepted" || kind == "unpaid" // at-least-once would take each for a success
	return mayChange && onlyDoubt && !mayNotBeDone
}
