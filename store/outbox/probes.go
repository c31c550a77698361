package outbox

import (
	"net/http"
	"slices"
	"time"

	"comanda/store/outbox/blame"
)

// While a target is failing, a claim takes one ticket to probe it: in turns the newest that was never tried, and the one
// that has waited longest. The turn and the time of the next probe are in the file, so all processes share one pace.

// LongestProbeWait bounds the time between two probes. A time further ahead was written under a wrong clock.
const LongestProbeWait = time.Hour

// Pace bounds a wait that grows.
type Pace struct{ Least, Most time.Duration }

// After is the next wait in a state that has lasted for ms: as long again, so that waits double.
func (p Pace) After(ms int64) time.Duration {
	lasted := time.Duration(min(ms, p.Most.Milliseconds())) * time.Millisecond // bounded first, or it could overflow
	return min(p.Most, max(p.Least, lasted))
}

// Probing is what a target's settings say about its probes.
type Probing struct {
	RetryBase, RetryMax time.Duration
	Timeout             time.Duration // of one request
	KeyTTL              time.Duration // how long the target honours a key
	ClearsDoubts        bool          // a send in doubt never needs a person there: it is looked up, or a repeat does no harm
	OwnService          bool          // it is an application's own, which single tickets may crash
	Stretch             time.Duration // raises the longest gap between two probes, as Options.Idle does for polls
}

// Probing gives the claims of a real target its settings.
func (s Scope) Probing(p Probing) Scope {
	s.probing = p
	return s
}

func (p Probing) plan(t Target, now int64) blame.Plan {
	rule := blame.Probing{RetryBase: p.RetryBase, RetryMax: p.RetryMax, Slowest: max(blame.SlowestGap, p.Stretch)}
	rule.Repeatable = p.KeyTTL / 2 // as the relay trusts it
	if p.ClearsDoubts {
		rule.Repeatable = blame.Forever
	}
	const longest = 365 * 24 * time.Hour // a wrong clock must not make it overflow
	since := t.failingSince(now)
	lasted := time.Duration(min(max(now-since, since-now), longest.Milliseconds())) * time.Millisecond
	return rule.Plan(blame.Outage{Lasted: lasted, Swallows: t.OfflineSince != nil && !t.unsent, Misses: t.missed, Risked: t.risked})
}

// failingSince is when the target's outage, pause by an answer or hold began, whichever was first; now if it has none.
func (t Target) failingSince(now int64) int64 {
	var times []int64
	if t.OfflineSince != nil {
		times = append(times, *t.OfflineSince)
	}
	if t.pausedByAnswer() {
		times = append(times, *t.PausedAt)
	}
	if t.busy && t.heldSince != 0 {
		times = append(times, t.heldSince)
	}
	if len(times) == 0 {
		return now
	}
	return slices.Min(times)
}

// probeDue says whether one ticket may try a target that is failing. An operator's pause is never tried.
func (t Target) probeDue(now int64) bool {
	pausedByPerson := t.Paused != nil && !t.pausedByAnswer()
	if pausedByPerson || !t.standing().Failing() {
		return false
	}
	byWrongClock := t.ProbeAt > now+LongestProbeWait.Milliseconds()
	return now >= t.ProbeAt || byWrongClock
}

// probeTurn is the column targets.probe_turn.
type probeTurn int64

const (
	turnOfNewest probeTurn = iota
	turnOfOldest
	turnAskedFor // the newest, whatever that risks
)

// probeSlot is what a probe's claim has written for its target.
type probeSlot struct {
	turn, nextTurn probeTurn
	nextAt         int64
	isUnused       bool // no ticket probes in it
}

// chooseProbe picks the ticket that probes a target, or 0 if none is due, and notes the next probe in c.slot.
func (tx *Tx) chooseProbe(c *Claim, s Scope, t Target, kinds []string) (int64, error) {
	if c.ofOtherAggregate != 0 { // it takes no turn from the regular probes
		c.slot = probeSlot{turn: t.turn, nextTurn: t.turn, nextAt: t.ProbeAt}
		return c.ofOtherAggregate, nil
	}
	plan := s.probing.plan(t, tx.now)
	gap := plan.Gap
	if plan.Costly { // its end sets the time. This covers a read and a send, should its process die
		gap = max(gap, 2*s.probing.Timeout)
	}
	c.slot = probeSlot{turn: t.turn, nextTurn: turnOfOldest, nextAt: tx.now + min(gap, LongestProbeWait).Milliseconds()}

	if t.turn != turnOfOldest {
		newest, err := tx.newestUntried(s, kinds)
		if err != nil {
			return 0, err
		}
		isArrival := newest.cameAt >= t.failingSince(tx.now)
		mayGo := t.turn == turnAskedFor || plan.Newest || (plan.Arrival && isArrival)
		if newest.id != 0 && mayGo {
			return newest.id, nil
		}
	}
	c.slot.nextTurn = turnOfNewest
	id, err := tx.longestWaiting(s, kinds, plan.Oldest)
	if err != nil || id != 0 {
		return id, err
	}
	if plan.Cautious { // a ticket that was too slow leaves its turn unused, or all the others would end in doubt too
		c.slot.isUnused, err = tx.hasSlowWaits(t.Name)
		if err != nil || c.slot.isUnused {
			c.slot.nextAt = tx.now + min(plan.Gap, LongestProbeWait).Milliseconds()
			return 0, err
		}
	}
	// This also finds a ticket that is due because a wrong clock has written its time.
	due, err := tx.dueIn(s, kinds, 1)
	if err != nil || len(due) == 0 {
		return 0, err
	}
	return due[0], nil
}

const (
	inLineColumns = `SELECT id, max(seq, failed_seq), max(created_at, due_at), ` + queuePosition + ` FROM outbox `
	// By outbox_pending. Each reads past the tickets that were tried.
	fromUntried        = inLineColumns + `WHERE status = 'pending' AND effect_type = $1 AND failed_seq = 0` + andAdmitted
	sqlNewestUntried   = fromUntried + ` AND due_at = 0 AND $2 <> 0 ORDER BY id DESC LIMIT $3`
	sqlNewestOfDelayed = fromUntried + ` AND due_at > 0 AND due_at <= $2 ORDER BY due_at DESC, id DESC LIMIT $3`
	sqlOldestUntried   = fromUntried + ` AND due_at <= $2 ORDER BY due_at, id LIMIT $3`
	// By outbox_failed.
	sqlLongestTried = inLineColumns + `/*SQLite*/ INDEXED BY outbox_failed /*PostgreSQL*/ WHERE failed_seq > 0 AND status || '' = 'pending'
	AND effect_type = $1 AND due_at <= $2 ORDER BY failed_seq LIMIT $3`
)

// newestUntried finds the ticket that has come last and has never failed. One that has waited for its time comes then.
func (tx *Tx) newestUntried(s Scope, kinds []string) (newest inLine, err error) {
	found, err := tx.firstOfEach(s, kinds, 1, sqlNewestUntried, sqlNewestOfDelayed)
	for _, one := range found {
		cameLater := one.cameAt > newest.cameAt || (one.cameAt == newest.cameAt && one.id > newest.id)
		if newest.id == 0 || cameLater {
			newest = one
		}
	}
	return newest, err
}

// longestWaiting finds the ticket that has waited longest since it was added or has failed. Unless untriedToo, it
// finds only one that has failed.
func (tx *Tx) longestWaiting(s Scope, kinds []string, untriedToo bool) (int64, error) {
	queries := []string{sqlLongestTried}
	if untriedToo {
		queries = append(queries, sqlOldestUntried)
	}
	found, err := tx.firstOfEach(s, kinds, 1, queries...)
	if err != nil {
		return 0, err
	}
	if len(found) == 0 {
		return 0, nil
	}
	return slices.MinFunc(found, byPlace).id, nil
}

const (
	sqlTakeSlot   = `UPDATE targets SET probe_at = $2, probe_turn = $3 WHERE name = $1`
	sqlReturnSlot = `UPDATE targets SET probe_at = 0, probe_turn = $3 WHERE name = $1 AND probe_at = $2`
)

func (tx *Tx) takeSlot(target string, slot probeSlot) error {
	return tx.sql.Do(sqlTakeSlot, target, slot.nextAt, int64(slot.nextTurn))
}

// ReturnProbe lets the next ticket probe a target at once, in place of a claim's probe that has made no request.
func (tx *Tx) ReturnProbe(target string, c Claim) error {
	if c.ofOtherAggregate != 0 {
		return nil
	}
	return tx.sql.Do(sqlReturnSlot, target, c.slot.nextAt, int64(c.slot.turn))
}

const sqlNextProbe = `UPDATE targets SET probe_at = $2 WHERE name = $1`

// ProbeIn sets the time of a target's next probe.
func (tx *Tx) ProbeIn(name string, wait time.Duration) error {
	at, err := EndOfWait(tx, min(wait, LongestProbeWait).Milliseconds())
	if err != nil {
		return err
	}
	_, err = tx.sql.Exec(sqlNextProbe, name, at)
	return err
}

// After a restore, a ticket may wait for a lookup at another target. If a response has paused that target, it may have no
// ticket of its own to probe it, so the lookup takes its probe.

// LookupMayProbe reports whether a probe is due at a target that its own response has paused. t must come from TargetInFamily.
func (t Target) LookupMayProbe(now int64) bool {
	return t.pausedByAnswer() && !t.familyPaused && t.probeDue(now) && !t.held(now)
}

// ProbeByLookup gives a target's probe to a lookup, if LookupMayProbe allows it. The claim has no tickets.
// Until EndLookupProbe, the next probe is put off as after a 401, since refused requests could lock the account.
func (tx *Tx) ProbeByLookup(s Scope) (Claim, error) {
	t, err := tx.TargetInFamily(s.target)
	if err != nil {
		return Claim{}, err
	}
	if !t.LookupMayProbe(tx.now) {
		return Claim{}, nil
	}
	slot := probeSlot{turn: t.turn, nextTurn: t.turn, nextAt: tx.now + LongestProbeWait.Milliseconds()}
	return Claim{Probe: true, slot: slot}, tx.takeSlot(s.target, slot)
}

const sqlMoveSlot = `UPDATE targets SET probe_at = $3 WHERE name = $1 AND probe_at = $2`

// EndLookupProbe sets the time of the next probe. failed is the lookup that got no usable response, or nil.
// The pause stays even after a success, since a credential may be allowed to read and not to write.
func (tx *Tx) EndLookupProbe(s Scope, probe Claim, failed *Finding) error {
	if failed == nil {
		return tx.ReturnProbe(s.target, probe)
	}
	if failed.Status == http.StatusUnauthorized {
		return nil
	}
	t, err := tx.Target(s.target)
	if err != nil {
		return err
	}
	wait := min(max(s.probing.plan(t, tx.now).Gap, failed.RetryAfter), LongestProbeWait)
	return tx.sql.Do(sqlMoveSlot, s.target, probe.slot.nextAt, tx.now+wait.Milliseconds())
}

// A service that is too slow may carry out each request that it fails to answer. So a ticket whose sends time out has a wait
// of its own, beside the pace of probes. The attempt and the ticket say that in their causes.

const (
	argTooSlow = "too_slow"
	// wasTooSlow is Cause.IsTooSlow for a row of attempts or of outbox.
	wasTooSlow = `cause_args LIKE '%` + argTooSlow + `":"yes"%'`
)

// AsTooSlow marks the reply to a send that the target has not answered in time.
func (r Reply) AsTooSlow() Reply {
	reason := r.Reason()
	reason.Cause.Args = reason.Cause.Args.With(argTooSlow, "yes")
	return r.Saying(reason)
}

// IsTooSlow reports whether the cause is that of such a reply, or quotes one.
func (c Cause) IsTooSlow() bool {
	return c.Code != "" && (c.Args.Get(argTooSlow) != "" || c.Last().IsTooSlow())
}

const (
	// By outbox_backoff and attempts_ticket_id. A ticket that fails alone has an ordinary backoff.
	waitsAsTooSlow = `due_at > $2 AND ` + isBackoff + ` AND fails_alone = 0 AND ` + wasTooSlow + `
	AND EXISTS (SELECT 1 FROM attempts WHERE ticket_id = outbox.id AND +target = $1)`
	sqlHasSlowWaits = `SELECT 1 FROM ` + byBackoff + waitsAsTooSlow + ` LIMIT 1`
	sqlEndSlowWaits = `UPDATE outbox SET due_at = 0 WHERE ` + waitsAsTooSlow
)

func (tx *Tx) hasSlowWaits(target string) (bool, error) {
	return tx.sql.Find(sqlHasSlowWaits, []any{target, tx.now}, new(int64))
}

// endSlowWaits is for a target that works again, or has another address.
func (tx *Tx) endSlowWaits(target string) error {
	return tx.sql.Do(sqlEndSlowWaits, target, tx.now)
}
