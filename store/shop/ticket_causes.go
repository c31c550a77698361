package shop

import (
	"comanda/schema/book"
	"comanda/store/outbox"
)

// The sentences that the shop writes into tickets, each with its cause. Audit trails hash them, so their words stay.

const (
	nothingSent   = "nothing was sent: "
	stoppedAdvice = "; nothing was sent: discard it, or send it after all"
	lookFirst     = ": look at the shop's stock, then settle this ticket as done, or retry it"
)

// AwaitsCatchUp is the detail of a refund that waits in review until a person releases it after a restore.
const AwaitsCatchUp = nothingSent + "this file was restored, and the gateway does not know this refund. If it was paid another way or given up since, settle it; " +
	"otherwise it goes out with `comanda restore --caught-up`"

var (
	whyReplaced     = outbox.NewReason("it was not sent: its return is paid in another way, or under another key", outbox.CauseReplaced)
	whyCancelled    = outbox.NewReason("cancelled before it went out", outbox.CauseCancelled)
	whyUndone       = outbox.NewReason("undone before anything was sent", outbox.CauseUndone)
	whyPerhapsTwice = outbox.NewReason("the gateway has made this refund under an earlier key after all: look there whether it went out twice", outbox.CausePerhapsTwice)
	whyPaidBothWays = outbox.NewReason("this refund was paid by hand, and the gateway has made it after all: look there whether it went out twice", outbox.CausePaidBothWays)

	whyAwaitsCatchUp = outbox.NewReason(AwaitsCatchUp, outbox.CauseAwaitsCatchUp)
	whyClosedBefore  = outbox.NewReason("it was not sent: it had been closed in the file that a restore has replaced", outbox.CauseClosedBefore)
	whyPartAfterGap  = outbox.NewReason(nothingSent+"this file was restored or copied, and may have forgotten other parts of this order: "+
		"check the payment's refunds at the gateway, then send it again", outbox.CausePartAfterGap)

	whyNoRecordNeeded = outbox.NewReason("the shop needs no record of this money: it has one, or the money does not count", outbox.CauseNoRecord)

	whyRestockedByCancel = outbox.NewReason("the shop has cancelled this order, and may have put its stock back"+lookFirst, outbox.CauseShopRestocked, "by", "cancellation")
	whyRestockedByRefund = outbox.NewReason("a refund at the shop may have put these articles back"+lookFirst, outbox.CauseShopRestocked, "by", "refund")
	whyNoRelease         = outbox.NewReason("no refund has put these articles back, and the settings have no [release]: put them back by hand, then settle this ticket as done", outbox.CauseNoRelease)
)

// whyAsked is the gate's objection to the refund of a return.
func (b *OrderBook) whyAsked(r book.Promised, q book.Question) outbox.Reason {
	switch {
	case q.Topic != "":
		return outbox.NewReason(q.Text, outbox.CauseQuestion, "topic", string(q.Topic), "hold", string(q.Hold), "outcome", q.Outcome,
			"amount", q.Amount.String(), "of", r.Money().Like(b.Amount).String(), "currency", b.Currency)
	case q.Waits && q.Refund != 0:
		return outbox.NewReason(q.Text, outbox.CauseAwaitsOther, "report", Digits(q.Refund))
	case q.Waits:
		return outbox.NewReason(q.Text, outbox.CauseAwaitsOther)
	case r.Promise != book.Stands:
		return outbox.NewReason(q.Text, outbox.CauseNotOwed)
	}
	return outbox.NewReason(q.Text, outbox.CausePaidAlready)
}

// whyStopped is the gate's objection to goods, or the zero value.
func whyStopped(s book.Stop) outbox.Reason {
	if s.Ground == "" {
		return outbox.Reason{}
	}
	return outbox.NewReason(s.Text, outbox.CauseGoodsStopped, "ground", string(s.Ground), "hold", string(s.Hold), "outcome", s.Outcome, "order", s.Order, "quantity", s.Quantity)
}

// asParked words an objection for a ticket that goes to review unsent.
func asParked(why outbox.Reason) outbox.Reason {
	why.Detail = nothingSent + why.Detail
	why.Cause.Args = why.Cause.Args.With("unsent", "parked")
	return why
}

// asStopped words an objection for a ticket that becomes dead unsent.
func asStopped(why outbox.Reason) outbox.Reason {
	why.Detail += stoppedAdvice
	why.Cause.Args = why.Cause.Args.With("unsent", "stopped")
	return why
}
