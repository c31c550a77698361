package relay

import (
	"context"
	"time"

	"comanda/store"
)

// Lister is a Client whose target may be able to list a payment's refunds.
type Lister interface {
	// Lists reports whether it is, and whether the rows never have our key.
	Lists() (can, keyless bool)
	// List reads every page for a ticket. It changes nothing at the target.
	List(ctx context.Context, o store.Outgoing) store.Listing
}

func (r Remote) lists() (can, keyless bool) {
	if lister, ok := r.Client.(Lister); ok {
		return lister.Lists()
	}
	return false, false
}

// readsFirst reports whether a refund's next step needs the payment's list: every send does, and so does the end of a
// send whose answer was lost, since the list may show it or a refund made in its place. A presumed send has no key yet
// by which its row could be known.
func (r Remote) readsFirst(next step, p store.Past) bool {
	can, _ := r.lists()
	lost := p.Unknown > 0 && !p.Accepted && !p.Presumed && p.Elsewhere == ""
	return can && (next.do == stepSend || (lost && (next.do == stepLookup || next.do == stepPark)))
}

// readList reads the refunds of a ticket's payment, if its step needs them, and books them. over means that the job has
// ended with e.
func (l *lane) readList(ctx context.Context, j *job) (e end, over bool, err error) {
	if !j.reads.list {
		err = l.endOldTrouble(j)
		return end{}, err != nil, err
	}
	if ctx.Err() != nil || j.claim.Left() < l.remote.Timeout {
		e, err = l.release(j)
		return e, true, err
	}
	began, interrupted := time.Now(), l.timeRequest(ctx)
	reading, cancel := context.WithTimeout(ctx, l.remote.Timeout)
	defer cancel()
	list := l.remote.Client.(Lister).List(reading, j.outgoing)
	if list.Outage != nil && j.reads.garbled.Waived {
		return end{}, false, nil
	}
	if list.Outage != nil {
		reply := *list.Outage
		reply.Detail = waitsForList + reply.Detail
		e, err = l.settleUnprepared(j, reply, interrupted(), j.ticket.Attempts > 1)
		return e, true, err
	}
	list.Unusable = j.outgoing.Hide(list.Unusable)
	j.reads.listed, j.reads.whole = true, list.Unusable == ""
	if e, over, err = l.bookList(j, list); over {
		return e, true, err
	}
	switch {
	case !isGarbled(list), j.reads.garbled.Waived:
		return end{}, false, nil
	case j.reads.garbled.Overdue():
		j.reads.unusable = list.Unusable
		return end{}, false, nil
	}
	e, err = l.tryListAgain(j, list.Unusable, time.Since(began))
	return e, true, err
}

const waitsForList = "waits for the list of the payment's refunds: "

// isGarbled reports whether the gateway's answer is neither a list nor a clear refusal of one.
func isGarbled(list store.Listing) bool { return list.Unusable != "" && list.Refused == "" }

// bookList writes what a read has shown. The usual one, which finds no refund and ends no trouble, writes nothing.
func (l *lane) bookList(j *job, list store.Listing) (e end, over bool, err error) {
	garbledChanges := isGarbled(list) != j.reads.garbled.Known
	worksAgain := j.reads.trouble != "" && j.reads.whole && list.Status != 0
	troubleChanges := list.Refused != "" || worksAgain
	if len(list.Rows) == 0 && !garbledChanges && !troubleChanges {
		return end{}, false, nil
	}
	var after store.Ticket
	err = l.write(j, func(tx *store.Tx) (err error) {
		if garbledChanges {
			if err := noteGarbled(tx, j, list); err != nil {
				return err
			}
		}
		if troubleChanges {
			if err := shopOf(tx).SetListTrouble(l.remote.Name, list.Refused, l.veil(list.Unusable)); err != nil {
				return err
			}
		}
		if err := shopOf(tx).BookListing(j.outgoing, l.remote.Name, list.Rows); err != nil {
			return err
		}
		after, err = tx.Ticket(j.ticket.ID)
		return err
	})
	if err != nil {
		return end{}, true, err
	}
	if after.Status == string(store.Done) || after.Status == review { // by its own key in the list, or by another's refund
		l.noteListed(j)
		return end{after.Status, after.Detail}, true, nil
	}
	err = l.load(j) // the list may have brought its receipt
	return end{}, err != nil, err
}

func noteGarbled(tx *store.Tx, j *job, list store.Listing) error {
	if isGarbled(list) {
		return shopOf(tx).NoteGarbled(j.ticket.ID)
	}
	return shopOf(tx).EndGarbled(j.ticket.ID)
}

// endOldTrouble ends the trouble of a target whose settings no longer have a list, since no read will.
func (l *lane) endOldTrouble(j *job) error {
	if can, _ := l.remote.lists(); can || j.reads.trouble == "" {
		return nil
	}
	return l.write(j, func(tx *store.Tx) error { return shopOf(tx).SetListTrouble(l.remote.Name, "", "") })
}

// tryListAgain puts a refund back whose list could not be understood. The gateway has answered, so this is no outage, and
// the ticket is charged nothing. Its pauses grow with the time for which that has lasted. Its next try goes before
// new tickets, so a slow read is followed by a long pause, which leaves the workers to those.
func (l *lane) tryListAgain(j *job, why string, took time.Duration) (e end, err error) {
	l.noteListed(j)
	pace := store.Pace{Least: max(soonestLook, l.r.opt.RetryBase), Most: max(soonestLook, min(latestList, l.r.opt.RetryMax))}
	pause := max(pace.After(j.reads.garbled.For.Milliseconds()/4), min(pauseForSlowRead*took, latestList))
	again := store.Requeue{WaitMS: pause.Milliseconds(), Detail: waitsForList + "it can't be understood: " + why}
	err = l.write(j, func(tx *store.Tx) (err error) {
		e, err = requeueIn(tx, j, waiting, again)
		return err
	})
	return e, err
}

const (
	// latestList is the longest pause between two reads of a list that can't be understood.
	latestList = 5 * time.Minute
	// pauseForSlowRead is how many times as long as such a read the pause after it is at least.
	pauseForSlowRead = 30
)

// withoutList is the step, in place of a send, for a refund whose list has been garbled for too long. A person is asked
// whether to send only once the gateway has said, if it can, that no earlier send has made the refund.
func (l *lane) withoutList(j *job, past store.Past) step {
	why := "the gateway's list of this payment's refunds has not been understood for an hour. See there whether the money has gone back already. " +
		"To send it without looking, retry it with --confirm 'send again', or in the console; last: " + j.reads.unusable
	switch {
	case past.Unknown == 0:
		return step{stepAskOfList, "nothing was sent: " + why}
	case l.remote.CanLookup:
		return step{stepLookup, ""}
	}
	return step{stepAskOfList, "it may have gone out, so ask the target whether it happened. It is not sent again, since " + why}
}

// askOfList parks a refund so that a person's confirmation sends it without its list.
func (l *lane) askOfList(j job, why string) end {
	return l.toReview(j, why, func(tx *store.Tx) (bool, error) { return shopOf(tx).AskOfList(j.claim.Token, j.ticket.ID, why) })
}

// noteListed ends an outage for a probe that has read the list and makes no further request. Before a send the list
// shows nothing: a target that lists refunds and takes none must still go offline.
func (l *lane) noteListed(j *job) {
	if !j.reads.listed || !j.claim.Probe {
		return
	}
	var reach store.Reach
	if l.write(j, func(tx *store.Tx) (err error) {
		reach, err = l.noteContact(tx, store.Contact{}, false)
		return err
	}) == nil { // otherwise the next probe does it
		l.logReach(reach, "")
	}
}
