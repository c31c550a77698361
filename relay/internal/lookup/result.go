package lookup

import (
	"cmp"
	"fmt"
	"net/http"

	"comanda/relay/internal/claims"
	"comanda/relay/internal/job"
	"comanda/relay/internal/rules"
	"comanda/store/outbox"
	"comanda/store/runs"
)

const (
	// leastLookupBudget is how many lookups may fail, while the target is reachable, before the ticket goes to review. A larger
	// retry budget counts instead. A small one limits sends, and is no reason to give up on a read.
	leastLookupBudget = 5
	// restartBudget is how often a ticket is sent anew because its target does not know it.
	restartBudget = 12
)

// recordLookup records the result of a lookup and acts on it. It returns nil if the ticket is to be sent anew.
func (f *Finder) recordLookup(j *job.Job, past outbox.Past, attempt int64, asked job.LookupResult) *job.End {
	a := asked
	reply := job.AsReply(asked.Finding).Saying(asked.Reason())
	var blame outbox.Blame
	var sendAnew bool
	var e job.End
	err := f.Target.WriteEvidence(j, func(tx *outbox.Tx) (err error) {
		sendAnew = false // the transaction may run more than once
		blame, err = f.Target.NoteTry(tx, j, f.Target.ReadOf(j, reply), asked.Interrupted)
		if err != nil {
			return err
		}
		a.Finding, err = f.ownFinding(tx, j, past, asked.Finding)
		if err != nil {
			return err
		}
		if err := f.Target.Shop.NoteDates(tx, job.Dated{Job: j, Dates: a.Dates, Receipt: a.Receipt, Arrived: a.Arrived}); err != nil {
			return err
		}
		row := outbox.Ended{ID: attempt, Outcome: string(a.Lookup), Status: a.Status, Receipt: a.Receipt, Detail: a.Detail, Cause: a.Reason().Cause,
			Final: a.Lookup == outbox.FoundFailed}
		if err := tx.EndAttempt(row); err != nil {
			return err
		}
		if f.Target.Remote.Transactional {
			e, err = f.applyFencedLookup(tx, j, past, a, blame)
			return err
		}
		if a.Lookup == outbox.Absent && f.Target.Rules.SendsIfAbsent(past) { // its presumed send stays in doubt
			sendAnew = true
			return nil
		}
		if f.maySendAnew(j, past, a) {
			sendAnew, err = tx.ResetUnknownSends(j.Claim.Token, j.Ticket.ID) // false if the claim is lost
			e = job.End{Outcome: claims.OrLost(sendAnew, claims.OutcomeRetried), Detail: a.Detail}
			return err
		}
		e, err = f.applyLookup(tx, j, past, a, blame)
		if err != nil {
			return err
		}
		if past.Presumed {
			if err := tx.WarnOfGap(j.Ticket.ID); err != nil {
				return err
			}
		}
		return f.Target.Shop.Recorded(tx, j)
	})
	if err != nil {
		return e.With(err)
	}
	f.Target.LogTarget(blame, reply)
	if !sendAnew {
		return &e
	}
	j.Ticket.Failures = 0
	j.Ticket.Lookups = 0
	return nil
}

// ownFinding returns a finding, or an unclear one in its place if what it names is not this send's effect. A lookup that
// does not go by the wire key can find such a one.
func (f *Finder) ownFinding(tx *outbox.Tx, j *job.Job, past outbox.Past, found outbox.Finding) (outbox.Finding, error) {
	isFound := found.Lookup == outbox.Found || found.Lookup == outbox.FoundPending
	if isFound && past.Presumed {
		spent, err := f.Target.Shop.SpentKey(tx, j)
		if err != nil {
			return found, err
		}
		if spent.Cause.Code != "" {
			return outbox.Finding{Lookup: outbox.Unclear, Status: found.Status}.Saying(spent), nil
		}
	}
	ofEarlierKey, err := tx.OfRetiredKey(j.Ticket.ID, found.Receipt)
	if err != nil {
		return found, err
	}
	if ofEarlierKey {
		reason := outbox.NewReason("the lookup finds "+found.Receipt+", which is of an earlier key", outbox.CauseLookup, "kind", "earlier_key", "receipt", found.Receipt)
		found = outbox.Finding{Lookup: outbox.Unclear, Status: found.Status}.Saying(reason)
	}
	ofAnotherRefund, err := f.Target.Shop.IsOfAnotherRefund(tx, j, found.Receipt)
	if err != nil {
		return found, err
	}
	if ofAnotherRefund {
		reason := outbox.NewReason("the lookup finds "+found.Receipt+", which is another refund of this order", outbox.CauseLookup, "kind", "other_refund", "receipt", found.Receipt)
		found = outbox.Finding{Lookup: outbox.Unclear, Status: found.Status}.Saying(reason)
	}
	return found, nil
}

// maySendAnew reports whether a lookup ends the doubt about a ticket's sends, so that it goes out as if for the first time.
func (f *Finder) maySendAnew(j *job.Job, past outbox.Past, a job.LookupResult) bool {
	if past.Accepted || past.MadeBefore || a.GraceLeft > 0 {
		return false
	}
	if !past.Confirmed {
		// Sending anew begins the count of failures anew, so a ticket that fails alone would spend its budget many times.
		spentAlone := j.Claim.FailsAlone(j.Ticket.ID) && j.Ticket.Failures >= int64(f.Target.Remote.RetryBudget)
		withinBudget := j.Outgoing.Retired < rules.KeyBudget && past.Restarts < restartBudget && !spentAlone
		return a.Lookup == outbox.Absent && withinBudget
	}
	// The budgets bound only what the relay does by itself. An answer that names no refund is no news for the person who
	// has confirmed, if the payment's list is read before the send: the gate asks about each refund in it.
	listWillTell := j.ListWillTell && a.Receipt == ""
	return a.Lookup == outbox.Absent || (a.Lookup == outbox.Unclear && listWillTell)
}

// applyLookup settles a ticket that is not to be sent now.
func (f *Finder) applyLookup(tx *outbox.Tx, j *job.Job, past outbox.Past, a job.LookupResult, blame outbox.Blame) (job.End, error) {
	switch a.Lookup {
	case outbox.Found:
		err := f.Steps.ExpectTxRows(tx, j)
		if err != nil {
			return job.End{}, err
		}
		return applyFound(tx, j, a.Result)
	case outbox.FoundFailed:
		// A lost database may have got this rejection too, and then succeeded under a new key.
		if a.IsRejection && outbox.IsStepKey(j.Ticket.Key) && !past.Presumed {
			return f.Target.MarkDeadIn(tx, j, rules.Verdict{Detail: a.Detail, Cause: a.Reason().Cause, EndsDoubt: true})
		}
		return job.ParkFailedIn(tx, j, rules.HasFailed(a.Reason()))
	case outbox.Unclear:
		return f.applyUnclear(tx, j, past, a)
	}
	if a.Interrupted || blame.WaitsForProbe() {
		return job.RequeueIn(tx, j, claims.OutcomeOffline, outbox.Requeue{}.For(a.Reason()))
	}
	// An accepted effect stays pending until the target says otherwise. But a lookup that is denied would never learn that.
	denied := a.Status == http.StatusUnauthorized || a.Status == http.StatusForbidden
	stillAccepted := past.Accepted && !denied
	if a.IsBlocked {
		return f.Target.AwaitOperatorIn(tx, j, past, a.Reason())
	}
	if a.Lookup == outbox.FoundPending || stillAccepted {
		return f.Target.AwaitIn(tx, j, past, a.Reason())
	}
	if a.Lookup == outbox.Absent {
		return applyAbsent(tx, j, past, a)
	}
	return f.applyFailedLookup(tx, j, a, blame)
}

// applyFound marks a ticket done. A step's result is stored with that, so that its run never sees one without the other.
func applyFound(tx *outbox.Tx, j *job.Job, result string) (job.End, error) {
	e, err := job.CloseAndMarkDoneIn(tx, j)
	if err != nil {
		return e, err
	}
	if result == "" {
		return e, nil
	}
	wasLate := e.Outcome != string(outbox.Done)
	return e, runs.In(tx).KeepStepResults(runs.StepResult{Ticket: j.Ticket.ID, JSON: result, WasLate: wasLate})
}

// applyUnclear settles a ticket whose target has answered the lookup, and did not say.
func (f *Finder) applyUnclear(tx *outbox.Tx, j *job.Job, past outbox.Past, a job.LookupResult) (job.End, error) {
	if a.GraceLeft > 0 && f.Target.Rules.MayBeAtWork(past) {
		pace := outbox.Pace{Least: f.Target.Remote.RetryBase, Most: a.GraceLeft}
		reason := rules.FollowedBy(outbox.NewReason("the service may still be working on it, and is asked again; ", outbox.CauseWaits, "kind", "at_work"), a.Reason())
		return job.RequeueIn(tx, j, claims.OutcomeRetried, outbox.Requeue{WaitMS: pace.After(past.FirstMS).Milliseconds() + 1}.For(reason))
	}
	reason := rules.FollowedBy(outbox.NewReason("the service was asked whether it happened and did not say: ", outbox.CauseUnknown, "kind", "not_said"), a.Reason())
	sendWasAnswered := past.LastStatus != 0
	if sendWasAnswered && !past.Accepted {
		reason.Detail += ". It had answered " + past.LastAnswer
		reason.Cause.Args = reason.Cause.Args.With("answer", quotedAnswer(past))
	}
	return job.ParkIn(tx, j, reason)
}

// quotedAnswer is the last answer to a send without comanda's remarks on it, since a cause can quote only one other.
func quotedAnswer(past outbox.Past) string {
	answers := past.LastCause.Answers()
	if len(answers) == 0 {
		return past.LastAnswer
	}
	return answers[len(answers)-1]
}

// applyAbsent settles a ticket that the target does not know, and that may not be sent anew all the same.
func applyAbsent(tx *outbox.Tx, j *job.Job, past outbox.Past, a job.LookupResult) (job.End, error) {
	if a.GraceLeft > 0 {
		reason := outbox.NewReason("the service does not know it yet; asked again after the grace", outbox.CauseWaits, "kind", "grace")
		again := outbox.Requeue{WaitMS: a.GraceLeft.Milliseconds() + 1}.For(reason)
		return job.RequeueIn(tx, j, claims.OutcomeRetried, again)
	}
	if past.MadeBefore {
		return job.ParkIn(tx, j, rules.MadeBefore(a.Reason()))
	}
	return job.ParkIn(tx, j, outbox.NewReason("it was sent again and again, and the service does not know it: ask there why", outbox.CauseNeverArrives))
}

// applyFailedLookup settles a ticket whose target could not be asked, though the fault is not known to be the target's.
func (f *Finder) applyFailedLookup(tx *outbox.Tx, j *job.Job, a job.LookupResult, blame outbox.Blame) (job.End, error) {
	wait := cmp.Or(a.RetryAfter, f.Target.BackoffAfter(j.Ticket.ID, j.Ticket.Lookups, blame))
	again := outbox.Requeue{WaitMS: max(1, wait.Milliseconds())}.For(a.Reason())
	if blame.Charge {
		again.Lookups = 1
	}
	budget := int64(max(leastLookupBudget, f.Target.Remote.RetryBudget))
	if j.Ticket.Lookups+again.Lookups >= budget {
		detail := fmt.Sprintf("could not ask the service %d times whether it happened: a retry asks it again; last: %s", budget, a.Detail)
		return job.ParkIn(tx, j, outbox.NewReason(detail, outbox.CauseUnknown, "kind", "not_asked", "times", fmt.Sprint(budget)).Quoting(a.Reason()))
	}
	return job.RequeueIn(tx, j, claims.OutcomeRetried, again)
}
