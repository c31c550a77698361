package outbox

import "time"

// rateMarkLasts is how long a mark counts unless its relay renews it, since that relay may have died.
const rateMarkLasts = 2 * time.Minute

const sqlNoteHeldByRate = `UPDATE targets SET rate_setting = $2, rate_noted_at = $3 WHERE name = $1`

// NoteHeldByRate records that a target's rate holds its tickets back just now. setting names the rate with its value, as
// a person writes it; "" says that it holds none back any more. Only pages read the mark, and no rule does.
func (tx *Tx) NoteHeldByRate(name, setting string) error {
	return tx.sql.Do(sqlNoteHeldByRate, name, setting, tx.now)
}

// HeldByRate returns the setting of the rate that holds the target's tickets back, or "" if none does.
func (t Target) HeldByRate(now int64) string {
	age := time.Duration(now-t.rateNotedAt) * time.Millisecond
	isRecent := age.Abs() < rateMarkLasts // a mark from the future was dated by a clock that has been set since
	if !isRecent || !t.Real() || t.State(now) != TargetUp {
		return ""
	}
	return t.rateSetting
}
