package relay

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"time"

	"comanda/store"
)

// job is one ticket of a real target, with the claim under which a worker sends it.
type job struct {
	claim    store.Claim
	ticket   store.Ticket
	effect   Effect
	outgoing store.Outgoing
	letter   store.Letter // empty if an earlier try has frozen one
	wait     wait
	stopping <-chan struct{} // closed when the process is told to stop
	reads    reads
	shops    bool // it is a line that the target has taken by itself
	restored bool // the file has had an epoch
}

// end is the committed outcome of a job.
type end struct {
	outcome string // done, already_done, too_late, pending, waiting, retried, offline, dead, review, released, lost
	detail  string
}

// carry runs a job, records its outcome and reports it. A panic parks the ticket.
func (l *lane) carry(ctx context.Context, j job) (sum Tally) {
	began := time.Now()
	defer func() {
		if p := recover(); p != nil {
			l.log.Error("sending panicked", "id", j.ticket.ID, "panic", p, "stack", string(debug.Stack()))
			sum = l.report(j, l.parkAs(j, "panicked", fmt.Sprintf("sending it panicked: %v", p)), nil, began)
		}
	}()
	e, err := l.advance(ctx, &j)
	e, err = l.orSetBack(j, e, err)
	return l.report(j, e, err, began)
}

// advance runs the steps of a job. A second step follows only after a lookup has shown that the effect never happened.
func (l *lane) advance(ctx context.Context, j *job) (end, error) {
	j.effect = l.r.opt.Effects[j.ticket.EffectType]
	for {
		if err := l.load(j); err != nil {
			return end{}, err
		}
		if j.shops && !j.outgoing.WentOut { // it has waited since other settings
			return l.leaveToShop(j)
		}
		if e, over, err := l.compareFirst(ctx, j); err != nil || over {
			return e, err
		}
		if e, over, err := l.getReady(ctx, j); err != nil || over {
			return e, err
		}
		e, more, err := l.step(ctx, j)
		if err != nil || !more {
			return e, err
		}
	}
}

// getReady does what precedes a step. over means that the job has ended with e.
func (l *lane) getReady(ctx context.Context, j *job) (e end, over bool, err error) {
	if store.IsRefund(j.ticket.EffectType) {
		return l.readFirst(ctx, j)
	}
	return l.makeLetter(ctx, j)
}

// makeLetter is prepare, and ends a job whose letter can't be made.
func (l *lane) makeLetter(ctx context.Context, j *job) (e end, over bool, err error) {
	var unprepared *store.Unprepared
	interrupted := l.timeRequest(ctx)
	switch err := l.prepare(ctx, j); {
	case errors.As(err, &unprepared):
		unprepared.Detail = j.outgoing.Hide(unprepared.Detail)
		e, err = l.settleUnprepared(j, unprepared.Reply, interrupted(), true)
		return e, true, err
	case err != nil:
		return l.parkAs(*j, "undecodable", j.outgoing.Hide(err.Error())), true, nil
	}
	return end{}, false, nil
}

// load reads the ticket for its next step. In a restored file it may first get a presumed send. At a repeatable
// target its unknown sends are closed instead, so no age, budget or new address brings it to a person.
func (l *lane) load(j *job) error {
	var epoch store.Epoch
	read := func(tx *store.Tx) (err error) {
		if epoch, err = tx.Epoch(); err == nil {
			j.outgoing, err = tx.Outgoing(j.ticket.ID, j.effect.Kind().LedgerType)
		}
		if err == nil {
			j.outgoing.Goods, err = shopOf(tx).Goods(j.ticket)
		}
		if err == nil {
			j.shops, err = shopOf(tx).LeftToShop(j.ticket)
		}
		return err
	}
	if err := l.r.opt.DB.ViewDraft(context.Background(), read); err != nil {
		return err
	}
	j.restored = epoch.Number > 0
	needed, first := j.restored, func(tx *store.Tx) error { return tx.MindGap(j.ticket.ID, l.remote.CanLookup) }
	if l.remote.repeatable() {
		needed, first = j.outgoing.WentOut, func(tx *store.Tx) error { return tx.CloseUnknown(j.ticket.ID) }
	}
	if !needed {
		return nil
	}
	return l.write(j, func(tx *store.Tx) error {
		if err := first(tx); err != nil {
			return err
		}
		return read(tx)
	})
}

// step plans and makes one step. The timeout of a send starts before its row is written, so the row bounds the time in
// which bytes can leave.
func (l *lane) step(ctx context.Context, j *job) (e end, more bool, err error) {
	interrupted := l.timeRequest(ctx)
	sending, cancel := timeoutAcrossSleep(ctx, l.remote.Timeout, l.r.opt.DB.Boot)
	defer cancel()
	next, past, begun, err := l.planAndBegin(ctx, j)
	switch {
	case errors.Is(err, errNothingSent):
		e, err = l.release(j)
		return e, false, err
	case err != nil:
		return end{}, false, err
	}
	switch next.do {
	case stepRemember:
		e, err = l.remember(j, next.why)
		return e, false, err
	case stepPark:
		l.noteListed(j)
		return l.park(*j, next.why), false, nil
	case stepStop:
		l.noteListed(j)
		e, err = l.stop(j, next.why)
		return e, false, err
	case stepAskOfList:
		l.noteListed(j)
		return l.askOfList(*j, next.why), false, nil
	case stepWait:
		e, err = l.keepWaiting(j, next.why)
		return e, false, err
	case stepAwait, stepClock:
		e, err = l.postpone(j, next, past)
		return e, false, err
	case stepRelease:
		e, err = l.release(j)
		return e, false, err
	case stepSend:
		reply := l.send(sending, begun.Letter)
		reply.Detail = j.outgoing.Hide(reply.Detail)
		e, err = l.settle(j, past, begun.ID, reply, interrupted())
		return e, false, err
	}
	return l.findOut(ctx, j, past)
}

// prepare has the effect check the payload and makes the letter, unless one is frozen. Its errors say that nothing was
// sent, so a ticket that may have gone out is left to plan.
func (l *lane) prepare(ctx context.Context, j *job) (err error) {
	if j.outgoing.FrozenFor == l.remote.Address || j.outgoing.WentOut {
		return nil
	}
	switch effect := j.effect.(type) {
	case Checker:
		err = effect.Check(j.outgoing.Payload)
	case Carrier: // it shares the key prefix of a target, and Carry is its only check
		_, err = effect.Carry(ctx, j.outgoing.Work)
	}
	if err == nil {
		j.letter, err = l.remote.Client.Letter(ctx, j.outgoing)
	}
	return err
}

// clockPoll is how often a ticket that waits for the clock checks it.
const clockPoll = 10 * time.Second

// postpone puts a ticket back without a request.
func (l *lane) postpone(j *job, next step, past store.Past) (e end, err error) {
	err = l.write(j, func(tx *store.Tx) (err error) {
		if next.do == stepAwait {
			e, err = l.await(tx, j, past, "")
		} else {
			e, err = requeueIn(tx, j, released, store.Requeue{WaitMS: min(clockPoll, l.r.opt.RetryMax).Milliseconds(), Detail: next.why})
		}
		return err
	})
	return e, err
}

// send sends the frozen letter once.
func (l *lane) send(ctx context.Context, letter store.Letter) store.Reply {
	l.r.opt.Crash("effect.before_send")
	began := time.Now()
	reply := l.remote.Client.Send(ctx, letter)
	l.r.opt.Observe.Sent(l.remote.Name, "send", string(reply.Evidence), time.Since(began))
	l.r.opt.Crash("effect.after_send")
	return reply
}

// remember settles a ticket whose effect is known to have happened without another send.
func (l *lane) remember(j *job, why string) (e end, err error) {
	err = l.write(j, func(tx *store.Tx) (err error) {
		e, err = l.closeAndRemember(tx, j)
		return err
	})
	e.detail = why
	return e, err
}

// leaveToShop settles a line without a request.
func (l *lane) leaveToShop(j *job) (e end, err error) {
	err = l.write(j, func(tx *store.Tx) error {
		settled, err := tx.Remember(j.ticket.ID, store.LedgerInventory, store.ByShop)
		e = end{string(settled), "left to the shop"}
		return err
	})
	return e, err
}

// park sends the ticket to review when the rows of its attempts already tell the cause.
func (l *lane) park(j job, why string) end {
	return l.toReview(j, why, func(tx *store.Tx) (bool, error) { return tx.Park(j.claim.Token, j.ticket.ID, why) })
}

// parkAs sends the ticket to review and adds an attempt with the given outcome to its story.
func (l *lane) parkAs(j job, outcome, why string) end {
	return l.toReview(j, why, func(tx *store.Tx) (bool, error) { return tx.Review(j.claim.Token, j.ticket.ID, outcome, why) })
}

func (l *lane) toReview(j job, why string, park func(*store.Tx) (bool, error)) (e end) {
	err := l.write(&j, func(tx *store.Tx) error {
		ours, err := park(tx)
		e = end{orLost(ours, review), why}
		return err
	})
	if e, err = l.orSetBack(j, e, err); err != nil {
		return end{detail: err.Error()}
	}
	return e
}

// release gives the ticket back untouched.
func (l *lane) release(j *job) (end, error) {
	err := l.write(j, func(tx *store.Tx) error {
		_, err := tx.Release(j.claim.Token, []int64{j.ticket.ID})
		return err
	})
	return end{outcome: released}, err
}

// report logs one line a ticket and counts it.
func (l *lane) report(j job, e end, err error, began time.Time) (sum Tally) {
	level := slog.LevelInfo
	switch e.outcome {
	case string(store.Done), string(store.AlreadyDone):
		sum.Done = 1
	case retried:
		sum.Retried, level = 1, slog.LevelWarn
	case offlineOutcome:
		sum.Offline = 1
	case dead:
		sum.Dead, level = 1, slog.LevelError
	case review:
		sum.Review, level = 1, slog.LevelError
	case string(store.TooLate), unsettled:
		level = slog.LevelError
	}
	attrs := []slog.Attr{slog.Int64("id", j.ticket.ID), slog.String("order_id", j.ticket.AggregateID), slog.String("effect", j.ticket.EffectType),
		slog.String("key", j.ticket.Key), slog.Int64("attempt", j.ticket.Attempts), slog.String("outcome", e.outcome), slog.Duration("took", time.Since(began))}
	if e.detail != "" {
		attrs = append(attrs, slog.String("detail", l.veil(e.detail)))
	}
	if err != nil {
		level = slog.LevelError
		attrs = append(attrs, slog.String("error", err.Error()))
	}
	l.log.LogAttrs(context.Background(), level, "ticket", attrs...)
	outcome := e.outcome
	if err != nil || outcome == "" {
		outcome = unsettled
	}
	l.r.opt.Observe.Settled(l.remote.Name, outcome, time.Since(began))
	return sum
}
