package relay

import (
	"cmp"
	"fmt"
	"net/http"

	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
)

const (
	// leastLookupBudget is how many lookups may fail, while the target is reachable, before the ticket goes to review. A larger
	// retry budget counts instead. A small one limits sends, and is no reason to give up on a read.
	leastLookupBudget = 5
	// keyBudget is how many keys of a ticket the relay retires by itself.
	keyBudget = 5
	// restartBudget is how often a ticket is sent anew because its target does not know it.
	restartBudget = 12
)

// recordLookup records the result of a lookup and acts on it. It returns nil if the ticket is to be sent anew.
func (l *lane) recordLookup(j *job, past outbox.Past, attempt int64, asked lookupResult) *end {
	a := asked
	reply := asReply(asked.Finding).Saying(asked.Why())
	var blame outbox.Blame
	var sendAnew bool
	var e end
	err := l.writeEvidence(j, func(tx *outbox.Tx) (err error) {
		sendAnew = false // the transaction may run more than once
		blame, err = l.noteTry(tx, j, l.readOf(j, reply), asked.interrupted)
		if err != nil {
			return err
		}
		a.Finding, err = ownFinding(tx, j, past, asked.Finding)
		if err != nil {
			return err
		}
		if err := l.noteDates(tx, j, a.Dates, a.Receipt, a.arrived); err != nil {
			return err
		}
		row := outbox.Ended{ID: attempt, Outcome: string(a.Lookup), Status: a.Status, Receipt: a.Receipt, Detail: a.Detail, Cause: a.Why().Cause,
			Final: a.Lookup == outbox.FoundFailed}
		if err := tx.EndAttempt(row); err != nil {
			return err
		}
		if l.remote.Transactional {
			e, err = l.applyFencedLookup(tx, j, past, a, blame)
			return err
		}
		if a.Lookup == outbox.Absent && l.remote.sendsIfAbsent(past) { // its presumed send stays in doubt
			sendAnew = true
			return nil
		}
		if l.maySendAnew(j, past, a) {
			sendAnew, err = tx.ResetUnknownSends(j.claim.Token, j.ticket.ID) // false if the claim is lost
			e = end{outcome: orLost(sendAnew, outcomeRetried), detail: a.Detail}
			return err
		}
		e, err = l.applyLookup(tx, j, past, a, blame)
		if err != nil {
			return err
		}
		if past.Presumed {
			if err := tx.WarnOfGap(j.ticket.ID); err != nil {
				return err
			}
		}
		return applyNews(tx, j)
	})
	if err != nil {
		return e.with(err)
	}
	l.logTarget(blame, reply)
	if !sendAnew {
		return &e
	}
	j.ticket.Failures = 0
	j.ticket.Lookups = 0
	return nil
}

// ownFinding returns a finding, or an unclear one in its place if what it names is not this send's effect. A lookup that
// does not go by the wire key can find such a one.
func ownFinding(tx *outbox.Tx, j *job, past outbox.Past, f outbox.Finding) (outbox.Finding, error) {
	isFound := f.Lookup == outbox.Found || f.Lookup == outbox.FoundPending
	if isFound && past.Presumed {
		spent, err := shop.In(tx).WhyKeyIsSpent(j.ticket)
		if err != nil {
			return f, err
		}
		if spent.Cause.Code != "" {
			return outbox.Finding{Lookup: outbox.Unclear, Status: f.Status}.Saying(spent), nil
		}
	}
	ofEarlierKey, err := tx.OfRetiredKey(j.ticket.ID, f.Receipt)
	if err != nil {
		return f, err
	}
	if ofEarlierKey {
		why := outbox.NewReason("the lookup finds "+f.Receipt+", which is of an earlier key", outbox.CauseLookup, "kind", "earlier_key", "receipt", f.Receipt)
		f = outbox.Finding{Lookup: outbox.Unclear, Status: f.Status}.Saying(why)
	}
	ofAnotherRefund, err := shop.In(tx).OfAnotherRefund(j.ticket, f.Receipt)
	if err != nil {
		return f, err
	}
	if ofAnotherRefund {
		why := outbox.NewReason("the lookup finds "+f.Receipt+", which is another refund of this order", outbox.CauseLookup, "kind", "other_refund", "receipt", f.Receipt)
		f = outbox.Finding{Lookup: outbox.Unclear, Status: f.Status}.Saying(why)
	}
	return f, nil
}

// maySendAnew reports whether a lookup ends the doubt about a ticket's sends, so that it goes out as if for the first time.
func (l *lane) maySendAnew(j *job, past outbox.Past, a lookupResult) bool {
	if past.Accepted || past.MadeBefore || a.graceLeft > 0 {
		return false
	}
	if !past.Confirmed {
		// Sending anew begins the count of failures anew, so a ticket that fails alone would spend its budget many times.
		spentAlone := j.claim.FailsAlone(j.ticket.ID) && j.ticket.Failures >= int64(l.remote.RetryBudget)
		withinBudget := j.outgoing.Retired < keyBudget && past.Restarts < restartBudget && !spentAlone
		return a.Lookup == outbox.Absent && withinBudget
	}
	// The budgets bound only what the relay does by itself. An answer that names no refund is no news for the person who
	// has confirmed, if the payment's list is read before the send: the gate asks about each refund in it.
	listWillTell := l.remote.canList() && j.reads.hasOrder && a.Receipt == ""
	return a.Lookup == outbox.Absent || (a.Lookup == outbox.Unclear && listWillTell)
}

// applyLookup settles a ticket that is not to be sent now.
func (l *lane) applyLookup(tx *outbox.Tx, j *job, past outbox.Past, a lookupResult, blame outbox.Blame) (end, error) {
	switch a.Lookup {
	case outbox.Found:
		err := l.expectTxRows(tx, j)
		if err != nil {
			return end{}, err
		}
		return applyFound(tx, j, a.Result)
	case outbox.FoundFailed:
		// A lost database may have got this rejection too, and then succeeded under a new key.
		if a.IsRejection && outbox.IsStepKey(j.ticket.Key) && !past.Presumed {
			return l.buryIn(tx, j, verdict{detail: a.Detail, cause: a.Why().Cause, endsDoubt: true})
		}
		return parkFailedIn(tx, j, hasFailed(a.Why()))
	case outbox.Unclear:
		return l.applyUnclear(tx, j, past, a)
	}
	if a.interrupted || blame.WaitsForProbe() {
		return requeueIn(tx, j, outcomeOffline, outbox.Requeue{}.For(a.Why()))
	}
	// An accepted effect stays pending until the target says otherwise. But a lookup that is denied would never learn that.
	denied := a.Status == http.StatusUnauthorized || a.Status == http.StatusForbidden
	stillAccepted := past.Accepted && !denied
	if a.Lookup == outbox.FoundPending || stillAccepted {
		return l.awaitIn(tx, j, past, a.Why())
	}
	if a.Lookup == outbox.Absent {
		return applyAbsent(tx, j, past, a)
	}
	return l.applyFailedLookup(tx, j, a, blame)
}

// applyFound marks a ticket done. A step's result is stored with that, so that its run never sees one without the other.
func applyFound(tx *outbox.Tx, j *job, result string) (end, error) {
	e, err := closeAndMarkDoneIn(tx, j)
	if err != nil {
		return e, err
	}
	if result == "" {
		return e, nil
	}
	wasLate := e.outcome != string(outbox.Done)
	return e, runs.In(tx).KeepStepResults(runs.StepResult{Ticket: j.ticket.ID, JSON: result, WasLate: wasLate})
}

// applyUnclear settles a ticket whose target has answered the lookup, and did not say.
func (l *lane) applyUnclear(tx *outbox.Tx, j *job, past outbox.Past, a lookupResult) (end, error) {
	if a.graceLeft > 0 && l.remote.mayBeAtWork(past) {
		pace := outbox.Pace{Least: l.remote.RetryBase, Most: a.graceLeft}
		why := followedBy(outbox.NewReason("the target may still be working on it, and is asked again; ", outbox.CauseWaits, "kind", "at_work"), a.Why())
		return requeueIn(tx, j, outcomeRetried, outbox.Requeue{WaitMS: pace.After(past.FirstMS).Milliseconds() + 1}.For(why))
	}
	why := followedBy(outbox.NewReason("the target was asked whether it happened and did not say: ", outbox.CauseUnknown, "kind", "not_said"), a.Why())
	sendWasAnswered := past.LastStatus != 0
	if sendWasAnswered && !past.Accepted {
		why.Detail += ". It had answered " + past.LastAnswer
		why.Cause.Args = why.Cause.Args.With("answer", ownWords(past))
	}
	return parkIn(tx, j, why)
}

// ownWords is the last answer to a send without comanda's remarks on it, since a cause can quote only one other.
func ownWords(past outbox.Past) string {
	answers := past.LastCause.Answers()
	if len(answers) == 0 {
		return past.LastAnswer
	}
	return answers[len(answers)-1]
}

// mayBeAtWork reports whether the target may not have finished a recent send: it gave no answer, or only its proxy did.
func (r Remote) mayBeAtWork(p outbox.Past) bool {
	unanswered := p.LastStatus == 0 || p.LastStatus == http.StatusBadGateway || p.LastStatus >= http.StatusGatewayTimeout
	recent := p.FirstMS < (r.LookupGrace + r.Timeout).Milliseconds()
	return unanswered && recent && !p.Presumed && !p.Accepted
}

// applyAbsent settles a ticket that the target does not know, and that may not be sent anew all the same.
func applyAbsent(tx *outbox.Tx, j *job, past outbox.Past, a lookupResult) (end, error) {
	if a.graceLeft > 0 {
		why := outbox.NewReason("the target does not know it yet; asked again after the grace", outbox.CauseWaits, "kind", "grace")
		again := outbox.Requeue{WaitMS: a.graceLeft.Milliseconds() + 1}.For(why)
		return requeueIn(tx, j, outcomeRetried, again)
	}
	if past.MadeBefore {
		return parkIn(tx, j, madeBefore(a.Why()))
	}
	return parkIn(tx, j, outbox.NewReason("it was sent again and again, and the target does not know it: ask there why", outbox.CauseNeverArrives))
}

// applyFailedLookup settles a ticket whose target could not be asked, though the trouble is not known to be the target's.
func (l *lane) applyFailedLookup(tx *outbox.Tx, j *job, a lookupResult, blame outbox.Blame) (end, error) {
	wait := cmp.Or(a.RetryAfter, l.backoffAfter(j.ticket.ID, j.ticket.Lookups, blame))
	again := outbox.Requeue{WaitMS: max(1, wait.Milliseconds())}.For(a.Why())
	if blame.Charge {
		again.Lookups = 1
	}
	budget := int64(max(leastLookupBudget, l.remote.RetryBudget))
	if j.ticket.Lookups+again.Lookups >= budget {
		why := fmt.Sprintf("could not ask the target %d times whether it happened: a retry asks it again; last: %s", budget, a.Detail)
		return parkIn(tx, j, outbox.NewReason(why, outbox.CauseUnknown, "kind", "not_asked", "times", fmt.Sprint(budget)).Quoting(a.Why()))
	}
	return requeueIn(tx, j, outcomeRetried, again)
}
