package relay

import (
	"context"
	"errors"
	"time"

	"comanda/store/outbox"
)

// findOut looks up whether the effect of an unknown send happened. It returns nil if the target says that it did not, and
// can be believed: the ticket may then be sent as if for the first time, or is to be looked up under a later key.
func (l *lane) findOut(ctx context.Context, j *job, past outbox.Past) *end {
	plannedAt := time.Now()
	begun, err := l.beginLookup(j)
	if errors.Is(err, errNothingSent) {
		return l.release(j)
	}
	if err != nil {
		return endByError(err)
	}
	j.outgoing.Key = begun.Letter.Key
	// Within the grace a lookup may miss a send that the target is still working on.
	graceLeft := l.remote.LookupGrace - time.Duration(past.LastMS)*time.Millisecond - time.Since(plannedAt)
	graceOver := graceLeft <= 0
	a := l.lookup(ctx, j.outgoing)

	sendsIfAbsent := l.remote.sendsIfAbsent(past)
	// This lookup may be the only one before a repeat, also if that must first wait for the clock.
	mayPrecedeRepeat := l.remote.mayRepeatPresumed(past) && !past.LookedUp
	keyHadNoEffect := (a.Lookup == outbox.Absent && (graceOver || mayPrecedeRepeat)) || a.Lookup == outbox.FoundFailed
	if past.Presumed && l.remote.CanLookup && keyHadNoEffect {
		var keys []string
		a, keys = l.laterKeys(ctx, j, a)
		if keys != nil {
			return l.skipKeys(j, begun.ID, a, keys)
		}
	}
	// A person's confirmation needs no proof from the lookup, which only gets the chance to contradict it.
	needsNoProof := past.Accepted || past.MadeBefore || past.Confirmed || sendsIfAbsent
	provesItself := l.remote.Transactional || a.IsUnchanged // by its fence, or by showing the object
	if a.Lookup == outbox.Absent && graceOver && !needsNoProof && !provesItself {
		a = l.control(ctx, j, a)
	}
	a.graceLeft = graceLeft
	a.Finding = l.trimFinding(j, l.doubtFinding(j, a.Finding))
	return l.recordLookup(j, past, begun.ID, a)
}

// control tests a "not found" by asking for a key that is known to be done: a mistyped lookup address finds no key at
// all, and another account finds none from before the change.
func (l *lane) control(ctx context.Context, j *job, a lookupResult) lookupResult {
	instead := func(k outbox.LookupResult, why outbox.Reason) lookupResult {
		return lookupResult{Finding: outbox.Finding{Lookup: k, Status: a.Status}.Saying(why), interrupted: ctx.Err() != nil}
	}
	done, err := l.controlTicket(j)
	if errors.Is(err, outbox.ErrNotFound) {
		const why = "the lookup says that it never happened, and there is no finished one to test the lookup with"
		untested := instead(outbox.Unclear, outbox.NewReason(why, outbox.CauseLookup, "kind", "no_control"))
		untested.hasNoControl = true
		return untested
	}
	if err != nil {
		return instead(outbox.CouldNotAsk, outbox.NewReason("no key to test the lookup with could be read from the file", outbox.CauseLookup, "kind", "control_unread"))
	}
	if l.noTimeLeft(ctx, j.claim) {
		return instead(outbox.CouldNotAsk, outbox.NewReason("no time was left to test the lookup", outbox.CauseLookup, "kind", "no_time_to_test"))
	}
	receipt := done.Receipt
	done.Receipt = "" // it must be found in the same way, by its key
	test := l.lookup(ctx, done)
	// A payment that was refunded since is no longer done, and the lookup has found it all the same.
	hasChangedSince := test.Lookup != outbox.Absent && receipt != "" && test.Receipt == receipt
	switch {
	case test.Lookup == outbox.CouldNotAsk:
		return test
	case test.Lookup == outbox.Found, test.Lookup == outbox.FoundPending, hasChangedSince:
		return a
	}
	why := "the lookup says that it never happened, but it does not find " + done.Key + " either, which is done"
	return instead(outbox.Unclear, outbox.NewReason(why, outbox.CauseLookup, "kind", "control_missing", "key", done.Key))
}

func (l *lane) controlTicket(j *job) (done outbox.Outgoing, err error) {
	err = l.r.opt.DB.View(context.Background(), func(tx *outbox.Tx) error {
		id, err := tx.ControlTicket(j.ticket, l.remote.Name, l.remote.Address, l.remote.LookupGrace.Milliseconds())
		if err != nil {
			return err
		}
		done, err = tx.Outgoing(id, j.outgoing.LedgerType)
		return err
	})
	return done, err
}
