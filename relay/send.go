package relay

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"sync/atomic"
	"time"

	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
	"comanda/store/shop"
)

// job is one ticket of a real target, with the claim under which a worker sends it.
type job struct {
	claim  outbox.Claim
	ticket outbox.Ticket
	place  int64 // of its claim among the lane's

	// The jobs of one claim wait for each other: see awaitClaims.
	ofClaim    []*job
	lastJoined atomic.Pointer[gathering]
	hasEnded   atomic.Bool

	scope      *scope
	credential string // with which its requests go, see lane.credential

	// Set by load.
	effect      Effect
	outgoing    outbox.Outgoing
	takenByShop bool // it is a line that the target has taken off its stock by itself
	restored    bool // it may fall into the gap of an epoch
	mayDiffer   bool // a restore has recorded differences
	addedInGap  bool // as in outbox.Past

	step stepFacts

	// Set by readFirst.
	letter outbox.Request // empty if an earlier try has frozen one
	wait   wait
	reads  reads

	// Set by planAndBegin.
	stopped bool // the time for which a stop waits was over
	next    planned

	answeredIn time.Duration // set by request
	result     sendResult    // set by request, and by its transaction

	hasReadAppDB bool // or has tried to, since its claim
	tried        bool // a request of it has shown how its target is

	holds  holding
	queued *queued // nil unless it was prefetched, and may still be in the queue
}

// stepFacts are those of a job whose ticket is a step.
type stepFacts struct {
	result       workflow.ResultExpression // see lane_trim.go
	runKey       string                    // its $run; it may be "" unless it names that
	resultOfNull string                    // what it keeps of a response without JSON

	hasNoTxStepsBefore bool // see HasNoTxStepsBefore
}

// send takes a claimed ticket to its real target, and returns how the job has ended. The process may die between any two
// steps. From step 4 on the file says that the effect may have happened, and the next relay's plan goes by that.
//
// It returns nil if the job is to be run again: it has got its attempt, a lookup has cleared up the ticket's earlier sends, its key
// was retired, or the application's table was read.
func (l *lane) send(ctx context.Context, j *job) *end {
	j.credential = l.credential()

	// A ticket that has nothing to read in step 2 has taken the first four steps with its claim or its transition.
	if !j.hasAttempt() {
		return l.prepare(ctx, j)
	}
	if !l.awaitWorker(j) {
		return l.giveBack(j)
	}
	if ended := l.checkFrozenPayload(j); ended != nil {
		return ended
	}

	// 5. Send the letter once, with no transaction open.
	l.request(ctx, j)

	// 6. Judge the reply, and 7. record it. A success writes the ledger row and marks the ticket done.
	return l.judgeAndRecord(j)
}

func (j *job) hasAttempt() bool { return j.next.do == stepSend && j.next.attempt.ID != 0 }

// prepare is steps 1 to 4 of send.
func (l *lane) prepare(ctx context.Context, j *job) *end {
	// 1. Load the ticket.
	if err := l.load(j); err != nil {
		return endByError(err)
	}
	if j.takenByShop && !j.outgoing.WentOut { // the ticket was written under other settings
		return l.doneUnsent(j, shop.ByShop, "left to the shop")
	}

	// 2. Read first whatever may speak against the send, and make the letter: the request that every try repeats.
	if ended := l.readFirst(ctx, j); ended != nil {
		return ended
	}
	if l.prefetch.isTooLargeToWait(j) {
		return l.release(j)
	}

	// 3. Plan by the earlier sends and ask the gate, which is the shop's own check that the ticket may still go, and
	// 4. write the attempt. This is one transaction, so that no news can come between the gate's answer and the attempt.
	err := l.planAndBegin(ctx, j)
	switch {
	case errors.Is(err, errNothingSent):
		return l.release(j)
	case err != nil:
		return endByError(err)
	case j.next.do == stepSend:
		return nil
	case j.next.do == stepLookup:
		return l.findOut(ctx, j, j.next.past)
	case j.next.do == stepReadAppDB:
		return l.readAppDB(ctx, j)
	}
	return l.endWithoutRequest(j, j.next.step, j.next.past)
}

// request sends a job's letter, and takes the reply. The timeout counts from before the attempt was written, so the attempt's row
// bounds the time in which bytes can leave.
func (l *lane) request(ctx context.Context, j *job) {
	ctx, release := l.outlastStop(ctx, j)
	defer release()
	timeLeft := l.remote.Timeout - (l.uptime() - j.next.at)
	sending, cancel := timeoutAcrossSleep(ctx, timeLeft, l.r.opt.DB.Boot)
	defer cancel()
	deadline, _ := sending.Deadline()
	l.r.opt.Crash("effect.before_send")
	began := time.Now()
	letter := j.next.attempt.Letter
	letter.AggregateID = j.ticket.AggregateID
	letter.WantsResult = outbox.IsStepKey(j.ticket.Key)
	letter.TrimsResult = j.outgoing.TrimsResult
	letter.IsUndo = form.IsUndoKey(j.ticket.Key)
	letter.Traceparent = j.ticket.Traceparent()
	letter.Attempt = int(l.remote.failedTries(j.ticket, j.next.past)) + 1
	reply := l.call(sending, j, letter)
	j.answeredIn = time.Since(began)
	l.prefetch.observe(j, l.remote.policy(j.next.past))
	reply = l.doubtReply(j, reply)
	l.r.opt.Observe.Sent(l.remote.Name, "send", string(reply.Evidence), j.answeredIn)
	l.r.opt.Crash("effect.after_send")
	if reply.Evidence == outbox.Unknown && context.Cause(ctx) == errStopped {
		l.r.opt.Observe.Interrupted()
	}
	interrupted := l.interruptedSince(ctx, j.next.at)
	if !interrupted && l.remote.isTooSlow(reply, !began.Add(j.answeredIn).Before(deadline)) {
		reply = reply.AsTooSlow()
	}
	reply = l.trimReply(j, reply).Hiding(j.outgoing.Hide)
	l.takeReply(j, reply, interrupted)
}

// carry is a worker's whole task: it sends a ticket and reports how that has ended. A panic parks the ticket.
func (l *lane) carry(ctx context.Context, j *job) (sum Tally) {
	began := time.Now()
	defer j.hasEnded.Store(true)
	defer l.resumeIfOutdated(j, l.credential())
	defer func() {
		if p := recover(); p != nil {
			l.log.Error("sending panicked", "id", j.ticket.ID, "panic", p, "stack", string(debug.Stack()))
			why := outbox.NewReason(fmt.Sprintf("sending it panicked: %v", p), outbox.CauseEffectFailed, "kind", "send_panicked", "error", fmt.Sprint(p))
			parked := l.parkAs(j, "panicked", why)
			sum = l.report(j, parked, began)
		}
	}()
	var ended *end
	for ended == nil {
		ended = l.send(ctx, j)
	}
	ended = l.orSetBack(j, ended)
	l.returnUnusedProbe(j)
	return l.report(j, ended, began)
}
