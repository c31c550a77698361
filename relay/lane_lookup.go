package relay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"comanda/store"
)

const (
	// lookupBudget is how many lookups may fail, while the target is reachable, before the ticket goes to review.
	lookupBudget = 5
	// keyBudget is how many keys of a ticket the relay retires by itself.
	keyBudget = 5
	// restartBudget is how often a ticket is sent anew because its target does not know it.
	restartBudget = 12
)

// lookupResult is a lookup that has ended.
type lookupResult struct {
	store.Finding
	interrupted bool          // the process was stopped or paused during it
	tooEarly    time.Duration // the remainder of the lookup grace
}

// findOut looks up whether the effect happened. never means that the target says so and can be believed: the
// ticket may be sent as if for the first time, or is to be looked up under a later key.
func (l *lane) findOut(ctx context.Context, j *job, past store.Past) (e end, never bool, err error) {
	planned := time.Now()
	begun, err := l.beginLookup(j)
	if errors.Is(err, errNothingSent) {
		e, err = l.release(j)
		return e, false, err
	}
	if err != nil {
		return end{}, false, err
	}
	j.outgoing.Key = begun.Letter.Key
	tooEarly := l.remote.LookupGrace - time.Duration(past.LastMS)*time.Millisecond - time.Since(planned)
	a := l.lookup(ctx, j.outgoing)
	if past.Presumed && l.remote.CanLookup && ((a.Knowledge == store.Absent && tooEarly <= 0) || a.Knowledge == store.FoundFailed) {
		var keys []string
		if a, keys = l.laterKeys(ctx, j, a); keys != nil {
			return l.skipKeys(j, begun.ID, a, keys)
		}
	}
	// A person's confirmation needs no proof from the lookup, which only gets the chance to contradict it.
	needsProof := !past.Accepted && !past.MadeBefore && !past.Confirmed
	if a.Knowledge == store.Absent && tooEarly <= 0 && needsProof {
		a = l.control(ctx, j, a)
	}
	a.tooEarly = tooEarly
	return l.settleLookup(j, past, begun.ID, a)
}

// control tests a "not found" by asking for a key that is known to be done: a mistyped lookup address finds no key at
// all.
func (l *lane) control(ctx context.Context, j *job, a lookupResult) lookupResult {
	instead := func(k store.Knowledge, detail string) lookupResult {
		return lookupResult{Finding: store.Finding{Knowledge: k, Status: a.Status, Detail: detail}, interrupted: ctx.Err() != nil}
	}
	done, err := l.controlTicket(j)
	switch {
	case errors.Is(err, store.ErrNotFound):
		return instead(store.Unclear, "the lookup says that it never happened, and there is no finished one to test the lookup with")
	case err != nil:
		return instead(store.CouldNotAsk, "no key to test the lookup with could be read from the file")
	case ctx.Err() != nil || j.claim.Left() < l.remote.Timeout:
		return instead(store.CouldNotAsk, "no time was left to test the lookup")
	}
	done.Receipt = "" // it must be found in the same way, by its key
	switch c := l.lookup(ctx, done); c.Knowledge {
	case store.Found, store.FoundPending:
		return a
	case store.CouldNotAsk:
		return c
	}
	return instead(store.Unclear, "the lookup says that it never happened, but it does not find "+done.Key+" either, which is done")
}

func (l *lane) controlTicket(j *job) (done store.Outgoing, err error) {
	err = l.r.opt.DB.View(context.Background(), func(tx *store.Tx) error {
		id, err := tx.ControlTicket(j.ticket, l.remote.Name, l.remote.Address, l.remote.LookupGrace.Milliseconds())
		if err == nil {
			done, err = tx.Outgoing(id, j.outgoing.LedgerType)
		}
		return err
	})
	return done, err
}

func (l *lane) lookup(ctx context.Context, o store.Outgoing) lookupResult {
	began, interrupted := time.Now(), l.timeRequest(ctx)
	ctx, cancel := context.WithTimeout(ctx, l.remote.Timeout)
	defer cancel()
	f := l.remote.Client.Lookup(ctx, o)
	f.Detail = o.Hide(f.Detail)
	l.r.opt.Observe.Sent(l.remote.Name, "lookup", string(f.Knowledge), time.Since(began))
	return lookupResult{Finding: f, interrupted: f.Knowledge == store.CouldNotAsk && interrupted()}
}

// settleLookup records the result of a lookup and acts on it.
func (l *lane) settleLookup(j *job, past store.Past, attempt int64, a lookupResult) (e end, never bool, err error) {
	var reach store.Reach
	finding := a.Finding
	err = l.writeEvidence(j, func(tx *store.Tx) (err error) {
		a.Finding, never = finding, false
		if reach, err = l.noteContact(tx, store.Contact{Missed: a.Unreachable}, a.interrupted); err != nil {
			return err
		}
		if old, err := tx.OfRetiredKey(j.ticket.ID, a.Receipt); err != nil {
			return err
		} else if old { // a lookup that does not go by the wire key
			a.Finding = store.Finding{Knowledge: store.Unclear, Status: a.Status, Detail: "the lookup finds " + a.Receipt + ", which is of an earlier key"}
		}
		if other, err := shopOf(tx).OfAnotherRefund(j.ticket, a.Receipt); err != nil {
			return err
		} else if other {
			a.Finding = store.Finding{Knowledge: store.Unclear, Status: a.Status, Detail: "the lookup finds " + a.Receipt + ", which is another refund of this order"}
		}
		ended := store.Ended{ID: attempt, Outcome: string(a.Knowledge), Status: a.Status, Receipt: a.Receipt, Detail: a.Detail, Final: a.Knowledge == store.FoundFailed}
		if err = tx.EndAttempt(ended); err != nil {
			return err
		}
		if l.maySendAnew(j, past, a) {
			never, err = tx.ResetUnknownSends(j.claim.Token, j.ticket.ID)
			e = end{orLost(never, retried), a.Detail}
			return err
		}
		if e, err = l.applyLookup(tx, j, past, a, reach); err != nil {
			return err
		}
		if past.Presumed {
			if err := tx.WarnOfGap(j.ticket.ID); err != nil {
				return err
			}
		}
		return applyNews(tx, j)
	})
	if err == nil {
		l.logReach(reach, a.Detail)
	}
	if never {
		j.ticket.Failures, j.ticket.Lookups = 0, 0
	}
	return e, never, err
}

// maySendAnew reports whether a lookup ends the doubt about a ticket's sends, so that it goes out as if for the first time.
func (l *lane) maySendAnew(j *job, past store.Past, a lookupResult) bool {
	if past.Accepted || past.MadeBefore || a.tooEarly > 0 {
		return false
	}
	if !past.Confirmed {
		withinBudget := j.outgoing.Retired < keyBudget && past.Restarts < restartBudget
		return a.Knowledge == store.Absent && withinBudget
	}
	// The budgets bound only what the relay does by itself. An answer that names no refund is no news for the person who
	// has confirmed, if the payment's list is read before the send: the gate asks about each refund in it.
	canList, _ := l.remote.lists()
	listWillTell := canList && j.reads.hasOrder && a.Receipt == ""
	return a.Knowledge == store.Absent || (a.Knowledge == store.Unclear && listWillTell)
}

// applyLookup settles a ticket that is not to be sent now.
func (l *lane) applyLookup(tx *store.Tx, j *job, past store.Past, a lookupResult, reach store.Reach) (end, error) {
	switch {
	case a.Knowledge == store.Found:
		return l.closeAndRemember(tx, j)
	case a.Knowledge == store.FoundFailed:
		return failIn(tx, j, hasFailed(a.Detail))
	case a.Knowledge == store.Unclear && a.tooEarly > 0 && l.remote.mayBeAtWork(past):
		pace := store.Pace{Least: l.r.opt.RetryBase, Most: a.tooEarly}
		return requeueIn(tx, j, retried, store.Requeue{WaitMS: pace.After(past.FirstMS).Milliseconds() + 1, Detail: "the target may still be working on it, and is asked again; " + a.Detail})
	case a.Knowledge == store.Unclear && past.LastStatus != 0 && !past.Accepted:
		return parkIn(tx, j, "the target was asked whether it happened and did not say: "+a.Detail+". It had answered "+past.LastAnswer)
	case a.Knowledge == store.Unclear:
		return parkIn(tx, j, "the target was asked whether it happened and did not say: "+a.Detail)
	case a.interrupted || reach.Offline:
		return requeueIn(tx, j, offlineOutcome, store.Requeue{Detail: a.Detail})
	case a.Knowledge == store.FoundPending || (past.Accepted && a.Status != http.StatusUnauthorized && a.Status != http.StatusForbidden):
		return l.await(tx, j, past, a.Detail)
	case a.Knowledge == store.Absent && a.tooEarly > 0:
		return requeueIn(tx, j, retried, store.Requeue{WaitMS: a.tooEarly.Milliseconds() + 1, Detail: "the target does not know it yet; asked again after the grace"})
	case a.Knowledge == store.Absent && past.MadeBefore:
		return parkIn(tx, j, madeBefore+a.Detail)
	case a.Knowledge == store.Absent:
		return parkIn(tx, j, "it was sent again and again, and the target does not know it: ask there why")
	}
	wait := cmp.Or(a.RetryAfter, l.r.opt.Backoff(max(j.ticket.Lookups, reach.Missed-1)))
	again := store.Requeue{WaitMS: max(1, wait.Milliseconds()), Detail: a.Detail}
	if charged(past, reach) {
		again.Lookups = 1
	}
	if j.ticket.Lookups+again.Lookups >= lookupBudget {
		return parkIn(tx, j, fmt.Sprintf("could not ask the target %d times whether it happened, last: %s", lookupBudget, a.Detail))
	}
	return requeueIn(tx, j, retried, again)
}

// mayBeAtWork reports whether the target may not have finished a recent send: it gave no answer, or only its proxy did.
func (r Remote) mayBeAtWork(p store.Past) bool {
	unanswered := p.LastStatus == 0 || p.LastStatus == http.StatusBadGateway || p.LastStatus >= http.StatusGatewayTimeout
	return unanswered && !p.Presumed && !p.Accepted && p.FirstMS < (r.LookupGrace+r.Timeout).Milliseconds()
}
