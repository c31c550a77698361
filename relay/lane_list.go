package relay

import (
	"context"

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
	return can && (next.do == stepSend || lost && (next.do == stepLookup || next.do == stepPark))
}

// readList reads the refunds of a ticket's payment and books them. over means that the job has ended with e.
func (l *lane) readList(ctx context.Context, j *job) (e end, over bool, err error) {
	if ctx.Err() != nil || j.claim.Left() < l.remote.Timeout {
		e, err = l.release(j)
		return e, true, err
	}
	interrupted := l.timeRequest(ctx)
	reading, cancel := context.WithTimeout(ctx, l.remote.Timeout)
	defer cancel()
	list := l.remote.Client.(Lister).List(reading, j.outgoing)
	if list.Outage != nil {
		reply := *list.Outage
		reply.Detail = "waits for the list of the payment's refunds: " + reply.Detail
		e, err = l.settleUnprepared(j, reply, interrupted(), j.ticket.Attempts > 1)
		return e, true, err
	}
	j.listed = true
	if list.Unusable != "" {
		l.warnOfList(j, list)
	}
	if len(list.Rows) == 0 {
		return end{}, false, nil
	}
	var after store.Ticket
	err = l.write(j, func(tx *store.Tx) (err error) {
		if err = shopOf(tx).BookListing(j.outgoing, l.remote.Name, list.Rows); err == nil {
			after, err = tx.Ticket(j.ticket.ID)
		}
		return err
	})
	switch {
	case err != nil:
		return end{}, true, err
	case after.Status == string(store.Done), after.Status == review: // by its own key in the list, or by another's refund
		l.noteListed(j)
		return end{after.Status, after.Detail}, true, nil
	}
	return end{}, false, l.load(j) // the list may have brought its receipt
}

// warnOfList warns once for each HTTP status.
func (l *lane) warnOfList(j *job, list store.Listing) {
	if _, warned := l.listWarnings.LoadOrStore(list.Status, true); !warned {
		l.log.Warn("the list of a payment's refunds can't be used; refunds go on without it, so one that was made by hand may be paid again",
			"order_id", j.ticket.AggregateID, "why", l.veil(list.Unusable))
	}
}

// noteListed ends an outage for a probe that has read the list and makes no further request. Before a send the list
// shows nothing: a target that lists refunds and takes none must still go offline.
func (l *lane) noteListed(j *job) {
	if !j.listed || !j.claim.Probe {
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
