package relay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"comanda/store/outbox"
	"comanda/store/shop"
)

// sendResult is the reply to a job's send, and what the transaction that records it has made of it.
type sendResult struct {
	reply    outbox.Reply
	arrived  arrival
	cutShort bool // the process was stopped or paused, and the reply tells nothing

	blame   outbox.Blame
	verdict verdict
	row     outbox.Ended
	end     end

	hasTransition bool // which has recorded it, and planned its run
}

// takeReply sets a job's result. interrupted means that the process was stopped or paused during the send.
func (l *lane) takeReply(j *job, reply outbox.Reply, interrupted bool) {
	toldNothing := reply.Evidence == outbox.Unknown || reply.Evidence == outbox.NotSent
	j.result = sendResult{reply: l.remote.read(j.next.past, reply), arrived: l.arrivedNow(j.next.at), cutShort: interrupted && toldNothing}
}

// judgeAndRecord judges the reply to a send and records it. This is one transaction, since the verdict depends on whether
// the trouble is the target's. The attempt, the target and a success are always written; any other change
// of the ticket needs the claim to be still ours.
func (l *lane) judgeAndRecord(j *job) *end {
	if err := l.record(j); err != nil {
		return j.result.end.with(l.saveReply(j, err))
	}
	l.logTarget(j.result.blame, j.result.reply)
	return &j.result.end
}

func (j *job) isPlainSuccess() bool {
	return j.result.reply.Evidence == outbox.Happened && j.next.past.Unknown == 0 && !j.claim.Probe
}

// record writes a job's result. Only plain successes share a set: a failure changes how the next reply is judged, and no
// ticket may be claimed before the target's row tells of it.
func (l *lane) record(j *job) error {
	if j.isPlainSuccess() && (l.recordWithTransition(j) || l.recordInSet(j) == nil) {
		return nil
	}
	alone := func(tx *outbox.Tx) error { return l.recordIn(tx, []*job{j}) }
	return l.writeWhile(evidenceFor, j, alone, func(err error) bool {
		// A held row is not awaited, since that would keep the worker for as long as another client likes.
		return fileUnavailable(err) && !j.canSaveReplyAlone(err)
	})
}

// recordInSet records a plain success together with others.
func (l *lane) recordInSet(j *job) error {
	if l.prefetch.passWorkerOn(j) {
		return l.settles.join(j, 0, unforeseen, l.recordSet)
	}
	return l.results.join(j, resultBytes(j), l.otherResultsIn(j), l.recordAndClaim)
}

func (l *lane) recordSet(succeeded []*job) error {
	return l.r.opt.DB.UpdateOptimistic(context.Background(), aggregatesOf(succeeded), l.recorder(succeeded))
}

// canSaveReplyAlone reports whether the job's reply is judged, and what has failed may be another row than its attempt's.
func (j *job) canSaveReplyAlone(err error) bool {
	mayBeAnotherRow := outbox.IsRowFault(err) || outbox.IsRowHeld(err)
	return mayBeAnotherRow && j.result.row.ID != 0
}

// otherResultsIn is how soon the other workers are likely to have results. In a backlog whose tickets begin with their
// claims, each of them is in a request like the job's own.
func (l *lane) otherResultsIn(j *job) time.Duration {
	if !l.beginsWithClaim() || l.standingBacklog() == nil {
		return unforeseen
	}
	return j.answeredIn
}

// resultBytes is about what a job's result adds to a draft. That of a refund includes its order's book.
func resultBytes(j *job) int {
	if outbox.IsRefund(j.ticket.EffectType) {
		return 3 << 10
	}
	return 0
}

// recorder is recordIn for a set. After a failover it only fails, and leaves the rest to each job's own update.
func (l *lane) recorder(jobs []*job) func(*outbox.Tx) error {
	return func(tx *outbox.Tx) error {
		if anyOutlived(tx, jobs) {
			return errOutlived
		}
		return l.recordIn(tx, jobs)
	}
}

// recordIn records one result of any kind, or several plain successes.
func (l *lane) recordIn(tx *outbox.Tx, jobs []*job) error {
	// A success counts for its target from its claim on, so the one that was claimed last speaks for all.
	last := slices.MaxFunc(jobs, func(a, b *job) int { return cmp.Compare(a.place, b.place) })
	blame, err := l.noteTry(tx, last, l.tryOf(last, last.next.past, last.result.reply), last.result.cutShort)
	if err != nil {
		return err
	}
	last.result.blame = blame

	if err := l.noteResultDates(tx, jobs); err != nil {
		return err
	}
	var rows []outbox.Ended
	var firstProof bool
	for _, j := range jobs {
		l.weigh(j, blame)
		rows = append(rows, j.result.row)
		firstProof = firstProof || (j.result.verdict.proves && !j.next.past.Proven)
	}
	if err := tx.EndAttempts(rows); err != nil {
		return err
	}
	if last.next.attempt.Letter.Method == http.MethodGet && last.result.verdict.do != doMarkDone {
		if err := tx.CloseUnknown(last.ticket.ID); err != nil { // a read has changed nothing, whatever its outcome
			return err
		}
	}
	if firstProof {
		if err := tx.ProveAddress(l.remote.Name, l.remote.Address); err != nil {
			return err
		}
	}

	if last.result.verdict.do == doMarkDone {
		err = l.succeededIn(tx, jobs)
	} else {
		last.result.end, err = l.apply(tx, last, last.result.verdict, last.next.past, blame)
	}
	if err != nil {
		return err
	}
	return applyNews(tx, jobs...)
}

// weigh sets a job's verdict, and the end of its attempt.
func (l *lane) weigh(j *job, blame outbox.Blame) {
	reply := j.result.reply
	v := l.remote.judge(j.ticket, j.next.past, reply, l.backoffAfter(j.ticket.ID, j.ticket.Failures, blame), blame)
	if reply.Cause.IsTooSlow() && !blame.Charge {
		v.requeue.WaitMS = max(v.requeue.WaitMS, l.remote.slowWait(j.next.past).Milliseconds())
	}
	if j.result.cutShort { // being stopped is not failing
		v.requeue = outbox.Requeue{}.For(outbox.NewReason("the process was stopped before an answer came", outbox.CauseUnanswered, "kind", "stopped"))
	}
	j.result.verdict = v
	j.result.row = outbox.Ended{ID: j.next.attempt.ID, Outcome: string(v.outcome), Status: reply.Status, Receipt: reply.Receipt, Detail: v.detail, Cause: v.cause,
		Replayed: reply.Replayed, Final: v.final, MadeBefore: reply.MadeBefore}
	if l.remote.Name != outbox.Centre { // its signs of life are no work
		j.result.row.Sample = outbox.Sample{Target: l.remote.Name, Kind: reply.SampleKind(l.remote.inCode()), Took: j.answeredIn}
	}
}

// succeededIn ends the jobs whose sends have succeeded. That also clears up their earlier unknown sends.
func (l *lane) succeededIn(tx *outbox.Tx, jobs []*job) error {
	for _, j := range jobs {
		if j.next.past.Unknown == 0 {
			continue
		}
		if err := tx.CloseUnknown(j.ticket.ID); err != nil {
			return err
		}
	}
	ends, err := markDoneIn(tx, jobs)
	if err != nil {
		return err
	}
	for _, j := range jobs {
		j.result.end = ends[j.ticket.ID]
	}
	err = l.expectTxRows(tx, jobs...)
	if err != nil {
		return err
	}
	return keepResults(tx, jobs)
}

// saveReply keeps what it can of a reply whose transaction has failed with err, and returns the error for the log.
func (l *lane) saveReply(j *job, err error) error {
	reply, row := j.result.reply, j.result.row
	if errors.Is(err, errOutlived) {
		return fmt.Errorf("its send ended as %q, reference %q: %w", reply.Evidence, reply.Receipt, err)
	}
	if !j.canSaveReplyAlone(err) {
		return err
	}
	// The reply alone spares the next try a send; without it the send counts as unknown.
	_ = l.writeEvidence(j, func(tx *outbox.Tx) error { return tx.EndAttempt(row) })
	return fmt.Errorf("its send ended as %q: %w", row.Outcome, err)
}

// apply records the consequence for the ticket of any verdict but a success.
func (l *lane) apply(tx *outbox.Tx, j *job, v verdict, past outbox.Past, blame outbox.Blame) (end, error) {
	switch v.do {
	case doAwait:
		return l.awaitIn(tx, j, past, v.reason())
	case doPark:
		if past.Unclear.Contradicts(j.result.reply) { // the other repeats stop, also if the canary has passed
			if err := tx.NoteDoubled(j.ticket); err != nil {
				return end{}, err
			}
		}
		return parkIn(tx, j, v.reason())
	case doFail:
		return parkFailedIn(tx, j, v.reason())
	case doBury:
		return l.buryIn(tx, j, v)
	}
	if blame.Offline && !blame.Charge {
		return requeueIn(tx, j, outcomeOffline, v.requeue)
	}
	return requeueIn(tx, j, outcomeRetried, v.requeue)
}

// applyNews applies a gateway's webhooks that came before the answer which named their refund.
func applyNews(tx *outbox.Tx, jobs ...*job) error {
	var refunds []*job
	for _, j := range jobs {
		if outbox.IsRefund(j.ticket.EffectType) {
			refunds = append(refunds, j)
		}
	}
	return preloading(tx, refunds, func(j *job) error { return shop.In(tx).ApplyNews(j.ticket.ID) })
}
