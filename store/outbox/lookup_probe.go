package outbox

import "net/http"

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
