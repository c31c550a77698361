package outbox

import (
	"math"
	"time"

	"comanda/store/internal/engine"
)

// Whether a target can be reached is kept in the file, so that all processes and a restarted one agree. While it is
// offline, or paused by an answer, one ticket at a time probes it.

// offlineAfter is how many requests in a row must miss a target before it is offline.
const offlineAfter = 5

// LongestProbeWait bounds the time between two probes. A time further ahead was written under a wrong clock.
const LongestProbeWait = time.Hour

// Pace bounds a wait that grows.
type Pace struct{ Least, Most time.Duration }

// After is the next wait in a state that has lasted for ms: as long again, so that waits double.
func (p Pace) After(ms int64) time.Duration {
	lasted := time.Duration(min(ms, p.Most.Milliseconds())) * time.Millisecond // bounded first, or it could overflow
	return min(p.Most, max(p.Least, lasted))
}

// Contact is the part of a request's outcome that concerns its target.
type Contact struct {
	Missed bool // it did not reach the target
	Unsent bool // none of it has left
	Again  bool // its ticket has failed before, so it is no further sign of an outage
	Risked bool // it has put a ticket in doubt that was not before
	NotYet bool // the target asked for a wait
	Pace   Pace // of the probes, if the target is offline
}

// Reach is the state of a target after a request.
type Reach struct {
	Missed  int64 // requests in a row
	Offline bool
	Changed bool // it has just gone offline, or come back
}

const (
	sqlMissed  = `UPDATE targets SET missed = missed + 1, risked = risked + $2, unsent = $3 WHERE name = $1`
	sqlReached = `UPDATE targets SET missed = 0, risked = 0, reached_seq = $2,
	probe_at = CASE WHEN paused IS NULL THEN 0 ELSE probe_at END WHERE name = $1`
	sqlHoldOver = `UPDATE targets SET held_since = 0 WHERE name = $1`
)

// NoteContact records whether a request has reached its target. A target that works costs no write.
func (tx *Tx) NoteContact(name string, c Contact) (Reach, error) {
	t, err := tx.Target(name)
	if err != nil {
		return Reach{}, err
	}
	if !t.Real() {
		return Reach{}, nil
	}
	wasOffline := t.OfflineSince != nil
	if c.Again && !wasOffline { // one bad ticket must not take its target offline
		return Reach{}, nil
	}
	if c.Missed {
		return tx.noteMiss(t, c)
	}
	holdIsOver := t.heldSince != 0 && !c.NotYet && !t.held(tx.now)
	if holdIsOver {
		if _, err := tx.sql.Exec(sqlHoldOver, name); err != nil {
			return Reach{}, err
		}
	}
	if t.missed == 0 && !wasOffline {
		return Reach{}, nil
	}
	return Reach{Changed: wasOffline}, tx.noteReached(name)
}

// noteReached ends a target's run of misses, and its outage.
func (tx *Tx) noteReached(name string) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	if _, err := tx.sql.Exec(sqlReached, name, seq); err != nil {
		return err
	}
	return tx.Offline(name, false)
}

func (tx *Tx) noteMiss(t Target, c Contact) (Reach, error) {
	wasOffline := t.OfflineSince != nil
	r := Reach{Missed: t.missed + 1}
	r.Offline = wasOffline || r.Missed >= offlineAfter
	r.Changed = r.Offline && !wasOffline
	if _, err := tx.sql.Exec(sqlMissed, t.Name, c.Risked, c.Unsent); err != nil {
		return r, err
	}
	if !r.Offline {
		return r, nil
	}
	if err := tx.Offline(t.Name, true); err != nil {
		return r, err
	}
	var lasted int64
	if wasOffline {
		lasted = Since(tx, *t.OfflineSince)
	}
	return r, tx.ProbeIn(t.Name, c.Pace.After(lasted))
}

const (
	sqlOffline = `INSERT INTO targets (name, offline_since) VALUES ($1, $2)
	ON CONFLICT (name) DO UPDATE SET offline_since = excluded.offline_since WHERE targets.offline_since IS NULL`
	sqlOnline = `UPDATE targets SET offline_since = NULL WHERE name = $1 AND offline_since IS NOT NULL`
)

// Offline notes that a target is, or is no longer, out of reach.
func (tx *Tx) Offline(name string, offline bool) error {
	if offline {
		if err := FollowClock(tx); err != nil { // as in pause
			return err
		}
		_, err := tx.sql.Exec(sqlOffline, name, tx.now)
		return err
	}
	n, err := tx.sql.Exec(sqlOnline, name)
	tx.wake = tx.wake || n > 0
	return err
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

// probeDue says whether one ticket may try a target that is offline or paused. An operator's pause is never tried.
func (t Target) probeDue(now int64) bool {
	onlyOffline := t.Paused == nil && t.OfflineSince != nil
	if !onlyOffline && !t.pausedByAnswer() {
		return false
	}
	byWrongClock := t.ProbeAt > now+LongestProbeWait.Milliseconds()
	return now >= t.ProbeAt || byWrongClock
}

// mayRisk reports whether the next probe should be a ticket that was never sent. The others may get a stored failure, or
// be the cause themselves. But a probe that is swallowed is in doubt from then on, so each new ticket waits a quarter
// longer than the one before: the first dozen probes are all new ones, and three days risk some forty.
// spare allows so many more.
func (t Target) mayRisk(spare int64) bool {
	return float64(t.missed+1) >= math.Pow(1.25, float64(t.risked-spare))
}

// probesAmong is how many of the oldest due tickets a probe is chosen from.
const probesAmong = 128

// Tickets in doubt come last or first ($2). Those take turns, as do those without a letter, and all at a paused target
// ($3); else the oldest goes.
const sqlProbe = `SELECT id FROM (SELECT id, claimed_seq, wire_key, EXISTS (SELECT 1 FROM attempts WHERE ticket_id = outbox.id AND ` + IsUnknown + `) AS doubt
	FROM outbox WHERE id IN (SELECT value FROM json_each($1))) AS due
	ORDER BY NOT $3 AND doubt = $2, CASE WHEN doubt OR $3 OR wire_key IS NULL THEN claimed_seq ELSE 0 END, id LIMIT 1`

// chooseProbe picks the ticket that tries a target from the due ones.
func (tx *Tx) chooseProbe(name string, due []int64) (id int64, err error) {
	t, err := tx.Target(name)
	if err != nil {
		return 0, err
	}
	inDoubtLast := t.mayRisk(0)
	onlyPaused := t.OfflineSince == nil
	_, err = tx.sql.Find(sqlProbe, []any{engine.IDList(due), inDoubtLast, onlyPaused}, &id)
	return id, err
}

// The newest due tickets of a type, by outbox_pending: whether each was tried, and whether its aggregate has a send in doubt,
// by attempts_unknown.
const sqlNewest = `SELECT id, attempts > 0, aggregate_id IN (SELECT (SELECT aggregate_id FROM outbox WHERE id = ticket_id) FROM attempts WHERE ` + IsUnknown + ` AND +target = $3)
	FROM outbox WHERE status = 'pending' AND effect_type = $1 AND due_at <= $2` + andAdmitted + ` ORDER BY due_at DESC, id DESC LIMIT 512`

// spareRisks are kept for tickets that arrive during an outage, so that a heap of bad ones can't use up all.
const spareRisks = 5

// earlyProbe finds a ticket that need not wait for the next probe, or returns 0. A target that gets requests and fails
// them may only be crashing on some aggregates, so the newest untried ticket of another one goes, as far as mayRisk allows.
func (tx *Tx) earlyProbe(t Target, kinds []string) (int64, error) {
	if t.unsent { // the request never arrived, so no ticket is the cause
		return 0, nil
	}
	if !t.mayRisk(spareRisks) {
		return 0, nil
	}
	for _, kind := range kinds {
		id, err := tx.newestUntried(t, kind)
		if err != nil {
			return 0, err
		}
		if id != 0 {
			return id, nil
		}
	}
	return 0, nil
}

// newestUntried is earlyProbe for one ticket type.
func (tx *Tx) newestUntried(t Target, kind string) (found int64, err error) {
	err = tx.sql.Each(sqlNewest, []any{kind, tx.now, t.Name}, func(scan func(...any) error) error {
		var id int64
		var tried, aggregateInDoubt bool
		if err := scan(&id, &tried, &aggregateInDoubt); err != nil {
			return err
		}
		if tried && !t.mayRisk(0) { // only spare risks are left, and those are for tickets newer than every tried one
			return engine.ErrEnough
		}
		if tried || aggregateInDoubt || tx.skips(id) {
			return nil
		}
		found = id
		return engine.ErrEnough
	})
	return found, err
}

const sqlProven = `UPDATE targets SET proven_url = $2 WHERE name = $1 AND proven_url <> $2`

// ProveAddress notes that an address has answered 2xx.
func (tx *Tx) ProveAddress(name, address string) error {
	t, err := tx.Target(name)
	if err != nil {
		return err
	}
	if t.provenURL == address {
		return nil
	}
	_, err = tx.sql.Exec(sqlProven, name, address)
	return err
}
