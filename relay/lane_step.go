package relay

import (
	"cmp"
	"strconv"
	"time"

	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
)

// A step of a workflow's run is sent like any ticket, with two additions: its run is asked before each send, and its result
// is stored with its success.

// atTheRunsGate returns the step in place of a send that a ticket's run does not allow.
func (l *lane) atTheRunsGate(tx *outbox.Tx, j *job, past outbox.Past) (instead step, isRefused bool, err error) {
	gate, err := l.askStepGate(tx, j)
	if err != nil {
		return step{}, false, err
	}
	// A rollback repeats its own send in doubt, to learn its outcome. After a presumed send the step must not happen now,
	// since a lost database may have compensated the steps before it.
	// The repeat of a read causes nothing, and ends the doubt that a crash or a restore has left.
	mayRepeat := (!past.Presumed && !gate.NoRepeat) || l.remote.ReadOnly
	// The repeat of an irreversible step may cause the very effect that was cancelled. Without a lookup the alternative is an
	// operator, who is not called for a mere deadline or failure.
	isDefaultHTTP := l.remote.policy(past) == repeatWhileRemembered
	mustNotCause := gate.Irreversible && isDefaultHTTP && (l.remote.CanLookup || gate.CalledOff)
	runStops := gate.Stopped || gate.PastDeadline || gate.CancelAwaitsPivot
	allowsNoNewSend := runStops || gate.PayloadIsStale || gate.LacksPlace
	// A cancellation awaits the outcome of a send that this database has made. The repeat of a presumed one may be the first request.
	mayBeFirstSend := past.Presumed && past.Unknown == 1
	isUnwanted := gate.Stopped || (runStops && mayBeFirstSend)
	switch {
	case gate.Held, gate.CancelIsDue, allowsNoNewSend && past.Unknown == 0, gate.PastDeadline && mustNotCause:
		return step{do: stepHold}, true, nil
	case gate.AwaitsBeside && (past.Unknown == 0 || mayBeFirstSend):
		return step{do: stepHold}, true, nil
	case !isUnwanted, mayRepeat && !mustNotCause:
		return step{}, false, nil
	case l.remote.CanLookup:
		return step{do: stepLookup}, true, nil
	}
	return parks(outbox.NewReason(notSentAgain+"its run no longer wants it", outbox.CauseRunInDoubt, "kind", "stopped")), true, nil
}

// askStepGate also finds out whether a transactional step has earlier rows to look for. That saves one without any a transaction.
func (l *lane) askStepGate(tx *outbox.Tx, j *job) (gate runs.StepGate, err error) {
	if !l.remote.Transactional || !outbox.IsStepKey(j.ticket.Key) {
		return runs.In(tx).AskStepGate(j.ticket)
	}
	err = tx.Together(
		func() (err error) { gate, err = runs.In(tx).AskStepGate(j.ticket); return err },
		func() (err error) {
			j.step.hasNoTxStepsBefore, err = runs.In(tx).HasNoTxStepsBefore(j.ticket.Key)
			return err
		})
	return gate, err
}

// stepMayGo follows the gates. A step of an order's run still waits for the order's unprocessed news.
func (l *lane) stepMayGo(tx *outbox.Tx, j *job, past outbox.Past) (step, error) {
	needsRead, err := l.needsAppDBRead(tx, j)
	if err != nil {
		return step{}, err
	}
	if needsRead {
		return step{do: stepReadAppDB}, nil
	}
	w, err := shop.In(tx).StepWait(l.waiter(j, past))
	if err != nil {
		return step{}, err
	}
	if w.Waits() {
		return step{do: stepWait, why: w.Why, cause: w.Cause, through: w.Through}, nil
	}
	if past.Unclear.MayRepeat {
		return afterCanary(tx, j, past)
	}
	return step{do: stepSend}, nil
}

// afterCanary is the step for the repeat of a request whose response was not understood.
func afterCanary(tx *outbox.Tx, j *job, past outbox.Past) (step, error) {
	canary, err := tx.AskCanary(j.ticket, past.Unclear)
	if err != nil {
		return step{}, err
	}
	id := strconv.FormatInt(canary.Ticket, 10)
	switch {
	case canary.HasFailed:
		why := "it is not repeated, since the repeat of ticket " + id + " has shown that its service ignores keys: ask the service, and resolve it"
		return parks(outbox.NewReason(why, outbox.CauseUnknown, "kind", "keys_ignored", "ticket", id)), nil
	case canary.IsStuck:
		why := "it is not repeated, since the repeat of ticket " + id + " went first and is back in review: see to that one, and retry this one again"
		return parks(outbox.NewReason(why, outbox.CauseUnknown, "kind", "canary_stuck", "ticket", id)), nil
	case canary.WaitMS > 0:
		why := "waits until the repeat of ticket " + id + " has shown that its service honours keys"
		next := stepFor(stepCanary, outbox.NewReason(why, outbox.CauseWaits, "kind", "canary", "ticket", id))
		next.waitMS = canary.WaitMS
		return next, nil
	}
	return step{do: stepSend}, nil
}

const pastDeadlineWait = 3 * time.Second

// hold leaves a step pending until its run withdraws it or goes on. The run may have gone on since it was asked.
func (l *lane) hold(j *job) *end {
	return l.finish(j, func(tx *outbox.Tx) (end, error) {
		gate, err := runs.In(tx).AskStepGate(j.ticket)
		if err != nil {
			return end{}, err
		}
		err = runs.In(tx).ReplanForGate(gate)
		if err != nil {
			return end{}, err
		}
		isInDoubt := j.next.past.Unknown > 0
		allowsOnlyRepeats := gate.Stopped || gate.PayloadIsStale || gate.LacksPlace
		holdsEverySend := gate.Held || gate.CancelIsDue || gate.AwaitsBeside
		stillHolds := holdsEverySend || (allowsOnlyRepeats && !isInDoubt)
		mayBeLifted := gate.PastDeadline || gate.CancelAwaitsPivot // by a signal or a pivot, and neither releases held steps
		if !stillHolds && mayBeLifted {
			return requeueIn(tx, j, outcomeReleased, outbox.Requeue{WaitMS: pastDeadlineWait.Milliseconds()})
		}
		if !stillHolds {
			return requeueIn(tx, j, outcomeReleased, outbox.Requeue{})
		}
		ours, err := runs.In(tx).HoldStep(j.claim.Token, j.ticket.ID, gate)
		return end{outcome: orLost(ours, outcomeReleased), detail: "its run holds it back"}, err
	})
}

// giveUpIn follows the end e of an at-least-once ticket, and replaces it if the ticket's step has give-up.
func giveUpIn(tx *outbox.Tx, j *job, why outbox.Reason, e end) (end, error) {
	isGivenUp, err := runs.In(tx).GiveUpStep(j.ticket, why)
	if isGivenUp {
		e = end{outcome: outcomeDead, detail: "its step gives up: " + why.Detail}
	}
	return e, err
}

// expectTxRows marks the steps whose success has come from comanda_tx_results. Only those can lose a row there.
func (l *lane) expectTxRows(tx *outbox.Tx, jobs ...*job) error {
	var steps []int64
	for _, j := range jobs {
		if l.remote.Transactional && outbox.IsStepKey(j.ticket.Key) {
			steps = append(steps, j.ticket.ID)
		}
	}
	return runs.In(tx).ExpectTxRows(steps)
}

// keepResults stores the results of the steps among jobs that have succeeded.
func keepResults(tx *outbox.Tx, jobs []*job) error {
	var results []runs.StepResult
	for _, j := range jobs {
		if !outbox.IsStepKey(j.ticket.Key) {
			continue
		}
		result, err := resultOf(tx, j)
		if err != nil {
			return err
		}
		if result == "" {
			continue
		}
		wasLate := j.result.end.outcome != string(outbox.Done)
		results = append(results, runs.StepResult{Ticket: j.ticket.ID, JSON: result, WasLate: wasLate})
	}
	return runs.In(tx).KeepStepResults(results...)
}

// resultOf is "" if the result is missing. A response without JSON means null, unless it may be a service's bare "I have done
// that before".
func resultOf(tx *outbox.Tx, j *job) (string, error) {
	reply := j.result.reply
	if reply.Result != "" || reply.ResultIsLost {
		return reply.Result, nil
	}
	if j.next.past.Unknown > 0 {
		return "", nil
	}
	if j.ticket.Attempts > 1 { // a person may have confirmed a repeat, which has closed the doubt
		wasInDoubt, err := tx.WasSent(j.ticket.ID)
		if err != nil {
			return "", err
		}
		if wasInDoubt {
			return "", nil
		}
	}
	return cmp.Or(j.step.resultOfNull, "null"), nil
}
