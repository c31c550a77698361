package outbox

// The calls by which a relay once recorded its target's troubles one by one. Tx.NoteTry does all of that now.

// Contact is the part of a request's outcome that concerns its target.
//
// Deprecated: use Try.
type Contact struct {
	Missed bool // it did not reach the target
	Unsent bool // none of it has left
	Again  bool // its ticket has failed before, so it is no further sign of an outage
	Risked bool // it has put a ticket in doubt that was not before
	NotYet bool // the target asked for a wait
	Pace   Pace // of the probes, if the target is offline
}

// Reach is the state of a target after a request.
//
// Deprecated: use Blame.
type Reach struct {
	Missed  int64 // requests in a row
	Offline bool
	Changed bool // it has just gone offline, or come back
}

// NoteContact records whether a request has reached its target.
//
// Deprecated: use NoteTry.
func (tx *Tx) NoteContact(name string, c Contact) (Reach, error) {
	t, err := tx.Target(name)
	if err != nil {
		return Reach{}, err
	}
	wasOffline := t.OfflineSince != nil
	if c.Again && !wasOffline {
		return Reach{}, nil
	}
	reply := Reply{Evidence: Unknown, Unreachable: c.Missed}
	b, err := tx.NoteTry(Try{Scope: RealTarget(name, t.url), Reply: reply, Read: c.Unsent})
	if err != nil {
		return Reach{}, err
	}
	reach := Reach{Missed: b.Misses, Offline: b.Offline, Changed: b.Offline != wasOffline}
	if !b.Offline {
		return reach, nil
	}
	var lasted int64
	if wasOffline {
		lasted = Since(tx, *t.OfflineSince)
	}
	return reach, tx.ProbeIn(name, c.Pace.After(lasted))
}

// PauseByAnswer is PauseByAnswerFor with CauseOther.
func (tx *Tx) PauseByAnswer(name, why, credential string, pace Pace) error {
	return tx.PauseByAnswerFor(name, Plainly(why), credential, pace)
}

// PauseByAnswerFor pauses a target as a refusal does. The next probe waits as long as the pause has lasted, within the bounds
// of pace.
func (tx *Tx) PauseByAnswerFor(name string, why Reason, credential string, pace Pace) error {
	if err := tx.pauseByAnswer(name, why, credential); err != nil {
		return err
	}
	t, err := tx.Target(name)
	if err != nil {
		return err
	}
	if !t.pausedByAnswer() {
		return nil
	}
	return tx.ProbeIn(name, pace.After(Since(tx, *t.PausedAt)))
}

// Answered ends a pause as a probe does that is let in. took means that the target also took the probe's effect.
func (tx *Tx) Answered(name string, took bool) error {
	t, err := tx.Target(name)
	if err != nil {
		return err
	}
	if !t.pausedByAnswer() {
		return nil
	}
	if err := tx.resume(name, "relay", "it answered", Says("answered")); err != nil {
		return err
	}
	if !took {
		return nil
	}
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	return tx.sql.Do(sqlTaken, name, seq)
}
