package outbox

import (
	"bytes"
	"crypto/sha256"
)

// A target's troubles were met with one credential and at one address. They say nothing about another.

func fingerprint(credential string) []byte {
	sum := sha256.Sum256([]byte("comanda credential\x00" + credential))
	return sum[:]
}

// pausedForOther reports whether the target is paused because it refused another credential than this one.
func (t Target) pausedForOther(credential string) bool {
	return t.pausedByAnswer() && !bytes.Equal(t.credential, fingerprint(credential))
}

// ResumeWithCredential ends the pause of a target that has refused another credential than this one. A process whose
// address is no longer the target's ends none.
func (tx *Tx) ResumeWithCredential(name, address, credential string) error {
	t, err := tx.Target(name)
	if err != nil {
		return err
	}
	if !t.IsAt(address) || !t.pausedForOther(credential) {
		return nil
	}
	return tx.resume(name, "relay", "its credential has changed", Says("credential_changed"))
}

const sqlLeaveAddress = `UPDATE targets SET offline_since = NULL, missed = 0, risked = 0, unsent = 0, probe_at = 0, hold_until = 0, held_since = 0,
	busy = 0, cautious = 0 WHERE name = $1`

// leaveAddress ends the pause, the outage and the hold that a target's old address has caused. An operator's pause stands.
func (tx *Tx) leaveAddress(old Target, who string) error {
	if _, err := tx.sql.Exec(sqlLeaveAddress, old.Name); err != nil {
		return err
	}
	if err := tx.endSlowWaits(old.Name); err != nil {
		return err
	}
	tx.wake = true
	if !old.pausedByAnswer() {
		return nil
	}
	return tx.resume(old.Name, who, "started with another address", Says("other_address"))
}
