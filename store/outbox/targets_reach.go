package outbox

import "time"

// Whether a target can be reached is kept in the file, so that all processes and a restarted one agree. tries.go decides
// that, and claim_probe.go chooses the tickets that try it meanwhile.

// LongestProbeWait bounds the time between two probes. A time further ahead was written under a wrong clock.
const LongestProbeWait = time.Hour

// Pace bounds a wait that grows.
type Pace struct{ Least, Most time.Duration }

// After is the next wait in a state that has lasted for ms: as long again, so that waits double.
func (p Pace) After(ms int64) time.Duration {
	lasted := time.Duration(min(ms, p.Most.Milliseconds())) * time.Millisecond // bounded first, or it could overflow
	return min(p.Most, max(p.Least, lasted))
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
