package relay

import (
	"slices"

	"comanda/store/outbox"
)

// A ticket that an application adds between a restore and its catch-up may be one that the original has sent. Its presumed
// send is as old as the gap, and is repeated like any unknown send while the service remembers its keys.

// mayRepeatPresumed reports whether a presumed send is left to the rules for unknown sends. Any other needs a lookup or a
// person. A function has no key-ttl, and its own record of keys may have been lost with the database.
func (r Remote) mayRepeatPresumed(p outbox.Past) bool {
	if !p.AddedInGap || r.inCode() {
		return false
	}
	return r.remembers(p) || (p.Age == outbox.AgeAwaitsClock && r.KeyTTL > 0)
}

// needsLookupFirst reports whether a presumed send is looked up before anything else. The original may have gone on under a
// later key, which a repeat would not meet.
func (r Remote) needsLookupFirst(p outbox.Past) bool {
	return p.Presumed && !(p.LookedUp && r.mayRepeatPresumed(p))
}

// sendsIfAbsent reports whether a lookup that finds nothing lets the ticket go at once. It needs neither the grace nor a
// control, since the doubt stays on record and the service recognises the key.
func (r Remote) sendsIfAbsent(p outbox.Past) bool {
	return !p.LookedUp && r.mayRepeatPresumed(p) && r.remembers(p)
}

// mindGap gives a job's ticket its presumed send if it is due one, and loads it again.
func (l *lane) mindGap(tx *outbox.Tx, j *job) error {
	if err := tx.PresumeSent(j.ticket.ID, l.remote.CanLookup); err != nil {
		return err
	}
	if err := l.readTickets(tx, []*job{j}); err != nil {
		return err
	}
	j.addedInGap = false
	if !outbox.IsOwnEffect(l.remote.Name) || !j.outgoing.WentOut {
		return nil
	}
	past, err := tx.Past(j.ticket, l.remote.Name, l.remote.Address)
	if err != nil {
		return err
	}
	j.addedInGap = past.AddedInGap && !past.InLedger
	return nil
}

// noteRestored sets job.restored and job.mayDiffer. The tickets that an application has added since the catch-up go as if nothing had happened.
func (l *lane) noteRestored(tx *outbox.Tx, jobs []*job) error {
	epoch, err := tx.Epoch()
	if err != nil {
		return err
	}
	var pastGap []int64
	if epoch.CaughtUp && outbox.IsOwnEffect(l.remote.Name) {
		pastGap, err = outbox.PastEveryGap(tx, idsOf(jobs))
		if err != nil {
			return err
		}
	}
	hasDifferences, err := outbox.HasDifferences(tx)
	if err != nil {
		return err
	}
	for _, j := range jobs {
		j.mayDiffer = hasDifferences
		j.restored = epoch.Number > 0 && !slices.Contains(pastGap, j.ticket.ID)
	}
	return nil
}
