package book

import "slices"

// These rules say which report may tell of which refund in the likely reading, if their amounts are equal.

// isGatewaysWord reports whether only a gateway tells of a refund, and without a key of ours.
func isGatewaysWord(e *entry) bool {
	neverStood := e.Movements[0].State == Failed
	return e.Kind == Refunded && e.onlyBy(Gateway) && e.key == "" && !neverStood
}

// mayBeOursThroughShop holds the rule for a refund that we had a shop make. WooCommerce answers our 500 with its own number
// 51, and Stripe then tells of 500 as re_1, without our key. They are one refund, if re_1 became known after our send.
func (w *work) mayBeOursThroughShop(report, ours *entry) bool {
	if !ours.isKnownByNumber() || len(report.Pays) > 0 {
		return false
	}
	return !twoIDs(ours.gatewayID, report.gatewayID) && w.maySendHaveCaused(report, ours)
}

// isKnownByNumber reports whether a refund of ours was answered with a bare number, as WooCommerce's are, and neither the
// gateway nor the shop has given it another id.
func (e *entry) isKnownByNumber() bool {
	heardFromGateway := e.toldBy(Gateway) || e.paidOut
	if !e.toldBy(Comanda) || heardFromGateway || e.State == Failed {
		return false
	}
	namedByShop := slices.ContainsFunc(e.Movements, func(m Movement) bool { return m.Teller == Shop && m.GatewayID != "" })
	return isNumber(e.gatewayID) && !namedByShop
}

// isNote reports whether only a person tells of a refund or a chargeback that a gateway may report too. Cash of 300 and a
// gateway's refund of 300 are 600.
func isNote(e *entry) bool { return e.onlyBy(Person) && !e.Way.ByHand() && e.State != Failed }

// mayBeNoteOf holds the rule that a note without an id is an outside refund of its amount, whichever came first. The owner
// refunds 600 in the dashboard and notes it, and the gateway reports 600: 600 have gone back.
func (w *work) mayBeNoteOf(note, e *entry) bool {
	// A person takes from a statement only a dispute that comanda does not show yet. A later note of its end is no second one.
	if note.Kind == Chargeback {
		return e.known > note.known && !e.onlyBy(Person) && len(e.Joined) == 0
	}
	if e.noted {
		return false
	}
	if note.gatewayID != "" && e.gatewayID != "" { // it was taken for the shop's record of re_1, so it is not re_2 too
		return false
	}
	areLegacy := note.Movements[0].isLegacy() && e.Movements[0].isLegacy()
	if note.recorded && e.recorded && !areLegacy { // two records of the shop are two refunds
		return false
	}
	ofOtherOrder := w.shared && e.OrderID != note.OrderID
	eachPaysAReturn := len(e.Pays) > 0 && len(note.Pays) > 0
	if e.Origin != Elsewhere || ofOtherOrder || eachPaysAReturn {
		return false
	}
	// The person does not mean a refund that had failed by then. That goes by the note, and not by an older record that is taken for it.
	failure, failed := e.firstIn(Failed)
	meantAt := note.ID
	if !areLegacy {
		meantAt = max(meantAt, w.lastWord(note, Pays).Seq)
	}
	failedBefore := failed && failure.Seq < meantAt
	return !note.namesAnother(e) && !failedBefore
}

// namesAnother reports whether a person's note has the id of a refund that is not the other one.
func (e *entry) namesAnother(other *entry) bool {
	said := e.Movements[0]
	return said.GatewayID != said.Payment && twoIDs(said.GatewayID, other.gatewayID)
}

// isShopsPayout reports whether only a shop tells of a refund, and says that it had the gateway pay it.
func isShopsPayout(e *entry) bool { return e.isOnlyAtShop() && e.State != Reported }

// isRecord reports whether a shop's mere record is to be set against a refund of its amount. The rise of a sum is set
// against all refunds together instead, unless a person or an upgrade has given it an amount: see coverBySums. A closing record is
// tried here first, since it may just be the copy of the last refund.
func (w *work) isRecord(e *entry) bool {
	if !e.isOnlyAtShop() || e.State != Reported {
		return false
	}
	return e.sum == nil || e.sum.whole || len(e.Pays) > 0 || !w.lastWord(e, Kept).Amount.IsZero()
}

func (e *entry) isOnlyAtShop() bool {
	return e.Kind == Refunded && e.onlyBy(Shop) && e.Origin != Ours && e.State != Failed
}

// mayBeRecordOf holds the rule that a shop's record may be the copy of a refund that has no record yet. We send 300, and a
// plug-in writes 300 into the shop: 300 have gone back. A second record of 300 is other money.
func (w *work) mayBeRecordOf(record, e *entry) bool {
	byGateway := record.State != Reported
	switch {
	case e.recorded, w.namesOtherArticles(record, e):
		return false
	case e.offDebt != nil:
		return len(record.Pays) == 0 && record.debtCopy == nil && w.mayCopy(record, e)
	case record.gatewayID != "" && e.gatewayID != "": // two ids of one gateway are two refunds
		return false
	case record.gatewayID != "" && e.Way.ByHand(): // cash of 300 has no id at a gateway, so the record of re_1 is 300 more
		return false
	case record.gatewayID != "" && e.onlyBy(Person) && e.namesAnother(record): // the record of re_1 is not the note of re_2
		return false
	case byGateway && (e.Origin == Ours || e.Way.ByHand()): // ours would have our key, and cash passes no gateway
		return false
	case !byGateway && record.Movements[0].Original && !w.wasAskedFor(record, e):
		return false
	case len(record.Pays) > 0 && !w.mayPayTheSame(record, e):
		return false
	}
	return w.mayCopy(record, e)
}

// mayPayTheSame reports whether a refund may be the one that a record, by a person's word, paid a return with. It is not if
// it pays a return itself, or was known before that return was made. Nor is it if it had failed before that word: a person
// who says that 300 were paid does not mean the 300 that the page shows as failed.
func (w *work) mayPayTheSame(record, e *entry) bool {
	if e.Origin == Ours || len(e.Pays) > 0 {
		return false
	}
	failure, failed := e.firstIn(Failed)
	if failed && failure.Seq < w.lastWord(record, Pays).Seq {
		return false
	}
	p := w.byKey[record.Pays[0]]
	return p == nil || e.known > w.first(p).Seq
}

// mayCopy holds the rule that a shop copies only what has happened. A record or a sum of 300 is no copy of a refund of 300
// that was simulated, rejected or had failed, nor of one that was made only later. A refund that is unsent, or whose send
// is in doubt, has no entry at all.
func (w *work) mayCopy(record, e *entry) bool {
	switch {
	case e.offDebt != nil:
		return w.mayCopyDebtReturn(record, e)
	case e.Kind != Refunded, e.Struck, e.Way == Simulated, !w.stoodAt(e, record):
		return false
	case e.Origin != Ours:
		return !w.isTooOldToCopy(record, e)
	case e.Movements[0].State == Failed:
		return false
	}
	return w.maySendHaveCaused(record, e)
}

// maySendHaveCaused reports whether a report may have come of a send of ours. It has not if we knew it before the send, if
// it is dated long before it, or if a person had the refund sent in spite of it.
func (w *work) maySendHaveCaused(report, ours *entry) bool {
	if report.known < ours.sentSeq || clearlyBefore(report.copyDate(), ours.legacySentAt()) {
		return false
	}
	if report.onlyBy(Shop) && before(report.date, w.oldestCopy(ours)) {
		return false
	}
	if len(ours.Pays) == 0 {
		return true
	}
	no := w.saidNo(ours.Pays[0], report)
	return no == 0 || no > ours.ID
}

// stoodAt reports whether a refund had not failed yet when a record was made. If our 300 fail after the shop has copied
// them, the copy does not count in their place. A record of 300 that is made after the failure is likely the cash that the
// customer got instead.
func (w *work) stoodAt(e, record *entry) bool {
	failure, failed := e.firstIn(Failed)
	if !failed || record.known < failure.Seq {
		return true
	}
	knownWhileStanding := e.known < failure.Seq
	datedBeforeFailure := before(record.date, w.failedAfter(e, failure))
	return knownWhileStanding && datedBeforeFailure
}
