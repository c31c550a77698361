package relay

import (
	"context"

	"comanda/store/outbox"
	"comanda/store/shop"
)

// reads is what a refund's present step needs to have read, and how far that has got.
type reads struct {
	// Set by lookAhead.
	past      outbox.Past
	wait      shop.Wait      // whatever its next step is
	hasOrder  bool           // without one, no list is read
	needsList bool           // the payment's refunds at the gateway
	shop      string         // the source at which the order's own records are to be read, or ""
	garbled   shop.Garbled   // of earlier tries
	trouble   shop.ReadCause // of the target, as it stood

	// Set by readList.
	listed         bool // the gateway has answered the request for its list, and has not refused the key
	understood     bool // and that list could be used
	garbledTooLong bool // it could not, for so long that a person is asked
	whyGarbled     outbox.Reason

	sawShop bool // the wait for the shop's records has ended, however it has
}

// readFirst gathers what must be known before a ticket is planned, and makes its letter.
func (l *lane) readFirst(ctx context.Context, j *job) *end {
	if j.restored && !j.outgoing.WentOut {
		if ended := l.askForOtherDecision(ctx, j); ended != nil {
			return ended
		}
	}
	j.wait = l.waits.take(j.ticket.ID)
	if outbox.IsRefund(j.ticket.EffectType) {
		return l.readForRefund(ctx, j)
	}
	return l.makeLetter(ctx, j)
}

// readForRefund gathers the news that may change the gate's answer for a refund: unread messages, the order's records at
// its shop, and the payment's refunds at its gateway. The list comes last, to be as fresh as can be.
func (l *lane) readForRefund(ctx context.Context, j *job) *end {
	j.reads = reads{}
	linger := lingerFor
	switch {
	case !j.wait.since.IsZero(): // it was put back before, so its news are not of the quick kind
		linger = 0
	case j.claim.Probe:
		linger = probeLingersFor
	}
	if ended := l.awaitNews(ctx, j, linger); ended != nil {
		return ended
	}
	if !l.remote.listsRecordsOf(j.reads.shop) {
		if ended := l.readRecords(ctx, j); ended != nil {
			return ended
		}
	}
	if ended := l.makeLetter(ctx, j); ended != nil {
		return ended
	}
	if ended := l.readList(ctx, j); ended != nil {
		return ended
	}
	if l.remote.listsRecordsOf(j.reads.shop) && j.reads.understood {
		j.reads.sawShop = true
	}
	// If the list was to show the records and did not, the source's key may read what the target's may not.
	return l.readRecords(ctx, j)
}
