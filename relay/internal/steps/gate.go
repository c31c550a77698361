package steps

import (
	"cmp"
	"strconv"
	"time"

	"comanda/relay/internal/claims"
	"comanda/relay/internal/job"
	"comanda/relay/internal/rules"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// AtTheRunsGate returns the action in place of a send that a ticket's run does not allow.
func (r *Rules) AtTheRunsGate(tx *outbox.Tx, j *job.Job, past outbox.Past) (instead rules.Action, isRefused bool, err error) {
	gate, err := r.askStepGate(tx, j)
	if err != nil {
		return rules.Action{}, false, err
	}
	// A rollback repeats its own send in doubt, to learn its outcome. After a presumed send the step must not happen now,
	// since a lost database may have compensated the steps before it.
	// The repeat of a read causes nothing, and ends the doubt that a crash or a restore has left.
	mayRepeat := (!past.Presumed && !gate.NoRepeat) || r.Target.Remote.ReadOnly
	// The repeat of an irreversible step may cause the very effect that was cancelled. Without a lookup the alternative is an
	// operator, who is not called for a mere deadline or failure.
	isDefaultHTTP := r.Target.Rules.Policy(past) == rules.RepeatWhileRemembered
	mustNotCause := gate.Irreversible && isDefaultHTTP && (r.Target.Remote.CanLookup || gate.CalledOff)
	runStops := gate.Stopped || gate.PastDeadline || gate.CancelAwaitsPivot
	allowsNoNewSend := runStops || gate.PayloadIsStale || gate.LacksPlace
	// A cancellation awaits the outcome of a send that this database has made. The repeat of a presumed one may be the first request.
	mayBeFirstSend := past.Presumed && past.Unknown == 1
	isUnwanted := gate.Stopped || (runStops && mayBeFirstSend)
	switch {
	case gate.Held, gate.CancelIsDue, allowsNoNewSend && past.Unknown == 0, gate.PastDeadline && mustNotCause:
		return rules.Action{Do: rules.Hold}, true, nil
	case gate.AwaitsBeside && (past.Unknown == 0 || mayBeFirstSend):
		return rules.Action{Do: rules.Hold}, true, nil
	case !isUnwanted, mayRepeat && !mustNotCause:
		return rules.Action{}, false, nil
	case r.Target.Remote.CanLookup:
		return rules.Action{Do: rules.Lookup}, true, nil
	}
	return rules.ParkFor(outbox.NewReason(rules.NotSentAgain+"its run no longer wants it", outbox.CauseRunInDoubt, "kind", "stopped")), true, nil
}

// askStepGate also finds out whether a transactional step has earlier rows to look for. That saves one without any a transaction.
func (r *Rules) askStepGate(tx *outbox.Tx, j *job.Job) (gate runs.StepGate, err error) {
	if !r.Target.Remote.Transactional || !outbox.IsStepKey(j.Ticket.Key) {
		return runs.In(tx).AskStepGate(j.Ticket)
	}
	err = tx.Together(
		func() (err error) { gate, err = runs.In(tx).AskStepGate(j.Ticket); return err },
		func() error {
			hasNone, err := runs.In(tx).HasNoTxStepsBefore(j.Ticket.Key)
			j.Step.Before = nil
			if hasNone {
				j.Step.Before = &runs.StepsBefore{}
			}
			return err
		})
	return gate, err
}

// StepMayGo chooses the action for a step that both gates have let through. It may still have to wait for news.
func (r *Rules) StepMayGo(tx *outbox.Tx, j *job.Job, past outbox.Past) (rules.Action, error) {
	needsRead, err := r.needsAppDBRead(tx, j)
	if err != nil {
		return rules.Action{}, err
	}
	if needsRead {
		return rules.Action{Do: rules.ReadAppDB}, nil
	}
	wait, waits, err := r.Target.Shop.StepWait(tx, j)
	if err != nil {
		return rules.Action{}, err
	}
	if waits {
		return wait, nil
	}
	if past.Unclear.MayRepeat {
		return afterCanary(tx, j, past)
	}
	return rules.Action{Do: rules.Send}, nil
}

// afterCanary is the action for the repeat of a request whose response was not understood.
func afterCanary(tx *outbox.Tx, j *job.Job, past outbox.Past) (rules.Action, error) {
	canary, err := tx.AskCanary(j.Ticket, past.Unclear)
	if err != nil {
		return rules.Action{}, err
	}
	id := strconv.FormatInt(canary.Ticket, 10)
	switch {
	case canary.HasFailed:
		detail := "it is not repeated, since the repeat of ticket " + id + " has shown that its service ignores keys: ask the service, and resolve it"
		return rules.ParkFor(outbox.NewReason(detail, outbox.CauseUnknown, "kind", "keys_ignored", "ticket", id)), nil
	case canary.IsStuck:
		detail := "it is not repeated, since the repeat of ticket " + id + " went first and is back in review: see to that one, and retry this one again"
		return rules.ParkFor(outbox.NewReason(detail, outbox.CauseUnknown, "kind", "canary_stuck", "ticket", id)), nil
	case canary.WaitMS > 0:
		detail := "waits until the repeat of ticket " + id + " has shown that its service honours keys"
		next := rules.ActionFor(rules.AwaitCanary, outbox.NewReason(detail, outbox.CauseWaits, "kind", "canary", "ticket", id))
		next.WaitMS = canary.WaitMS
		return next, nil
	}
	return rules.Action{Do: rules.Send}, nil
}

const pastDeadlineWait = 3 * time.Second

// Hold leaves a step pending until its run withdraws it or goes on. The run may have gone on since it was asked.
func (r *Rules) Hold(j *job.Job) *job.End {
	return r.Target.Finish(j, func(tx *outbox.Tx) (job.End, error) {
		gate, err := runs.In(tx).AskStepGate(j.Ticket)
		if err != nil {
			return job.End{}, err
		}
		err = runs.In(tx).ReplanForGate(gate)
		if err != nil {
			return job.End{}, err
		}
		isInDoubt := j.Next.Past.Unknown > 0
		allowsOnlyRepeats := gate.Stopped || gate.PayloadIsStale || gate.LacksPlace
		holdsEverySend := gate.Held || gate.CancelIsDue || gate.AwaitsBeside
		stillHolds := holdsEverySend || (allowsOnlyRepeats && !isInDoubt)
		mayBeLifted := gate.PastDeadline || gate.CancelAwaitsPivot // by a signal or a pivot, and neither releases held steps
		if !stillHolds && mayBeLifted {
			return job.RequeueIn(tx, j, claims.OutcomeReleased, outbox.Requeue{WaitMS: pastDeadlineWait.Milliseconds()})
		}
		if !stillHolds {
			return job.RequeueIn(tx, j, claims.OutcomeReleased, outbox.Requeue{})
		}
		ours, err := runs.In(tx).HoldStep(j.Claim.Token, j.Ticket.ID, gate)
		return job.End{Outcome: claims.OrLost(ours, claims.OutcomeReleased), Detail: "its run holds it back"}, err
	})
}

// ExpectTxRows marks the steps whose success has come from comanda_tx_results. Only those can lose a row there.
func (r *Rules) ExpectTxRows(tx *outbox.Tx, jobs ...*job.Job) error {
	var steps []int64
	for _, j := range jobs {
		if r.Target.Remote.Transactional && outbox.IsStepKey(j.Ticket.Key) {
			steps = append(steps, j.Ticket.ID)
		}
	}
	return runs.In(tx).ExpectTxRows(steps)
}

// KeepResults stores the results of the steps among jobs that have succeeded.
func KeepResults(tx *outbox.Tx, jobs []*job.Job) error {
	var results []runs.StepResult
	for _, j := range jobs {
		if !outbox.IsStepKey(j.Ticket.Key) {
			continue
		}
		result, err := resultOf(tx, j)
		if err != nil {
			return err
		}
		if result == "" {
			continue
		}
		wasLate := j.Result.End.Outcome != string(outbox.Done)
		results = append(results, runs.StepResult{Ticket: j.Ticket.ID, JSON: result, WasLate: wasLate})
	}
	return runs.In(tx).KeepStepResults(results...)
}

// resultOf is "" if the result is missing. A response without JSON means null, unless it may be a service's bare "I have done
// that before".
func resultOf(tx *outbox.Tx, j *job.Job) (string, error) {
	reply := j.Result.Reply
	if reply.Result != "" || reply.ResultIsLost {
		return reply.Result, nil
	}
	if j.Next.Past.Unknown > 0 {
		return "", nil
	}
	if j.Ticket.Attempts > 1 { // a person may have confirmed a repeat, which has closed the doubt
		wasInDoubt, err := tx.WasSent(j.Ticket.ID)
		if err != nil {
			return "", err
		}
		if wasInDoubt {
			return "", nil
		}
	}
	return cmp.Or(j.Step.ResultOfNull, "null"), nil
}
