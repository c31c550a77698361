package relay

import (
	"context"
	"slices"

	"comanda/store"
)

// reads is what a refund's present step needs to have read, and how far that has got.
type reads struct {
	// By lookAhead.
	hasOrder bool            // without one, no list is read
	list     bool            // the payment's refunds at the gateway
	shop     string          // the source at which the order's own records are to be read, or ""
	garbled  store.Garbled   // of earlier tries
	trouble  store.ReadCause // of the target, as it stood

	listed   bool   // the gateway has answered the request for its list
	whole    bool   // and the list was understood
	unusable string // why it was not, once that has gone on for too long
	sawShop  bool   // the wait for the shop's records has ended, however it has
}

// readFirst gathers the news that may change the gate's answer for a refund: unread messages, the order's records at its
// shop, and the payment's refunds at its gateway. The list comes last, to be as fresh as can be. over means that the job
// has ended with e.
func (l *lane) readFirst(ctx context.Context, j *job) (e end, over bool, err error) {
	j.wait, j.reads = l.waits.take(j.ticket.ID), reads{}
	linger := lingerFor
	if !j.wait.since.IsZero() {
		linger = 0
	}
	if e, over, err = l.awaitNews(ctx, j, linger); over {
		return e, true, err
	}
	if !l.listsRecords(j.reads.shop) {
		if e, over, err = l.readRecords(ctx, j); over {
			return e, true, err
		}
	}
	if e, over, err = l.makeLetter(ctx, j); over {
		return e, true, err
	}
	if e, over, err = l.readList(ctx, j); over {
		return e, true, err
	}
	if l.listsRecords(j.reads.shop) && j.reads.whole {
		j.reads.sawShop = true
	}
	return l.readRecords(ctx, j) // the source's key may read what the target's may not
}

// listsRecords reports whether the target's list of refunds is the list of a source's records.
func (l *lane) listsRecords(source string) bool {
	can, _ := l.remote.lists()
	return can && slices.Contains(l.remote.Shops, source)
}

// lacksRead reports whether a send would go without a read that it needs, since another step was planned a moment ago.
func (l *lane) lacksRead(j *job, w store.Wait) bool {
	can, _ := l.remote.lists()
	lacksList := w.HasOrder && can && !j.reads.list
	lacksRecords := w.Shop != "" && !j.reads.sawShop
	return lacksList || lacksRecords
}
