package inbox

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"comanda/handlers/shop/triage"
	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// The reasons for which an order of a shop's own system waits for a person, as the file and the API name them.
const (
	CauseTrial           = "trial"            // first seen while its source was tried out
	CauseBeforeLive      = "before go-live"   // paid before comanda decided anything of its source
	CauseAfterStop       = "after a stop"     // paid while comanda was away for long: the shop has worked by hand
	CauseNoTime          = "no time"          // found in the shop's list, which does not say when it was paid
	CauseSkipped         = "skipped before"   // it is still to be collected, and older than the mapping that takes such orders
	CauseUnknownCustomer = "unknown customer" // the credit book does not know the customer
	CauseNameInDoubt     = "name in doubt"    // several customers of the book have its customer's name
	CauseOverLimit       = "over limit"       // it is not paid, and has no credit
	CauseSamePayment     = "same payment"     // another order names the same payment
	CauseOtherPayment    = "other payment"    // its id was used before, with another payment
	CauseGivenBack       = "given back"       // the shop has given back a part
	CauseCameBack        = "came back"        // the shop had cancelled it

	causeClockInDoubt = "clock in doubt" // it seems older than a go-live that a fast clock may have dated
)

// The settings of Source.Unknown.
const (
	UnknownRefund = "refund"
	UnknownReview = "review"
	UnknownAccept = "accept"
)

// cause is why a person has to decide this order, or "".
func (s *sale) cause(tx *outbox.Tx) (string, error) {
	if s.source.Trial {
		return CauseTrial, nil
	}
	cause, err := s.timeCause(tx)
	if err != nil {
		return "", err
	}
	if cause != "" {
		return cause, nil
	}
	renumbered := s.Order.OrderID != s.result.Sale.Order.OrderID // by findByPayment
	if renumbered {
		return CauseOtherPayment, nil
	}
	return s.paymentCause(tx)
}

// paymentCause finds out whether another order has this one's payment, or whether money of it has gone back already.
func (s *sale) paymentCause(tx *outbox.Tx) (string, error) {
	vendorOrder := cmp.Or(s.Refs["order"], strings.TrimPrefix(s.Order.OrderID, triage.IDPrefix(s.source.Name)))
	other, err := shop.In(tx).OrderThatNames(vendorOrder)
	if err != nil {
		return "", err
	}
	if other != "" {
		return CauseSamePayment, nil
	}
	refunded := s.saysGivenBack()
	payments := append([]string{s.Refs["payment"]}, s.result.Report.Payments...)
	for _, payment := range slices.Compact(payments) {
		others, err := shop.In(tx).OrdersPaidBy(payment)
		if err != nil {
			return "", err
		}
		if len(others) > 0 {
			return CauseSamePayment, nil
		}
		booked, err := shop.In(tx).HasRefunds(s.Order.OrderID, payment)
		if err != nil {
			return "", err
		}
		refunded = refunded || booked
	}
	if refunded {
		return CauseGivenBack, nil
	}
	return "", nil
}

// saysGivenBack reports whether this message itself says that money has gone back, or may have.
func (s *sale) saysGivenBack() bool {
	report := s.result.Report
	if !s.GivenBack.IsZero() || report.AllBack || s.disputed() {
		return true
	}
	// GivenBack can't include a refund without an amount, or one in another currency.
	return slices.ContainsFunc(report.Movements, func(m book.Movement) bool { return m.Amount == "" || m.Currency != s.Order.Currency })
}

// timeCause compares the time of payment with the source's go-live and with the end of the last long stop.
func (s *sale) timeCause(tx *outbox.Tx) (string, error) {
	known, found, err := shop.In(tx).Source(s.source.Name)
	if err != nil {
		return "", err
	}
	if !found {
		return "", errors.New("the source has no go-live: it is stored at the start") // a defect
	}
	if known.LiveAt == nil { // another server on the file has begun a trial
		return CauseTrial, nil
	}
	paid := s.paidAt()
	if isPaid(s.Sale.Sale) && paid.UnixMilli() < decidesFrom(known) {
		paidSince, err := seenUnpaid(tx, s.Order.OrderID, decidesFrom(known))
		if err != nil {
			return "", err
		}
		if paidSince {
			return "", nil
		}
	}
	datedByOurClock := s.PaidAt.IsZero() && s.CreatedAt.IsZero()
	ourClockIsBehind := tx.Now() < max(*known.LiveAt, known.BackAt)
	switch {
	case paid.IsZero():
		return CauseNoTime, nil
	case datedByOurClock && ourClockIsBehind: // a webhook that has just come only seems old
		return "", nil
	case paid.UnixMilli() < *known.LiveAt && s.mayOnlySeemOld(known, tx.Now()):
		return causeClockInDoubt, nil
	case paid.UnixMilli() < *known.LiveAt, s.isOldByShopsClock(*known.LiveAt):
		return CauseBeforeLive, nil
	case paid.UnixMilli() < known.BackAt:
		return CauseAfterStop, nil
	case s.Collect && paid.UnixMilli() < known.MappedAt:
		return CauseSkipped, nil
	}
	return "", nil
}

// mayOnlySeemOld reports whether an order may be newer than the true go-live. CauseBeforeLive raises no alert and advises doing
// nothing, which would lose such an order.
func (s *sale) mayOnlySeemOld(known shop.Source, now int64) bool {
	t := turn{row: known, began: now, start: time.Now()}
	atShop, _ := t.beganAt(s.source)
	isInTheFuture := *known.LiveAt > max(now, atShop)+clocksAgree
	if isInTheFuture || known.LiveInDoubt { // the true go-live is unknown, and after an outage a new order may be of any age
		return true
	}
	return s.paidAt().UnixMilli() >= t.earliestGoLive(atShop)
}

// firstReads is the time after a go-live in which the list brings the orders from before it, in milliseconds.
const firstReads = 10 * 60 * 1000

// isOldByShopsClock reports whether a listed order only seems new because a slow clock has dated the go-live. The Date header
// says how slow. A proxy may have written it, so it counts only for an order that is itself dated in our future, and only
// during the first reads: a wrong one must not hold a day of new orders.
func (s *sale) isOldByShopsClock(liveAt int64) bool {
	received := s.delivery.ReceivedAt
	paid := s.paidAt().UnixMilli()
	inFirstReads := s.delivery.CameBy != shop.ByWebhook && received >= liveAt && received < liveAt+firstReads
	clock, hasClock := s.source.API.(datedAPI)
	if !inFirstReads || !hasClock || paid <= received+clocksAgree {
		return false
	}
	shopNow, known := clock.Now()
	return known && shopNow.UnixMilli()-paid > received-liveAt+clocksAgree
}

// paidAt is when the order was paid, as far as the shop says; else when it was made, else when its webhook came.
func (s *sale) paidAt() time.Time {
	switch {
	case !s.PaidAt.IsZero():
		return s.PaidAt
	case !s.CreatedAt.IsZero():
		return s.CreatedAt
	case s.delivery.CameBy == shop.ByWebhook:
		return time.UnixMilli(s.delivery.ReceivedAt)
	}
	return time.Time{}
}

// credit is whether the order has credit, or the cause for which a person says so.
func (s *sale) credit(tx *outbox.Tx) (c triage.Credit, cause string, err error) {
	switch {
	case s.noCredit():
		return triage.Credit{OK: true, Source: triage.SourceNobody}, "", nil
	case s.Guest:
		c.Unknown = true
	case s.verdict == nil: // no credit was asked for, since a sale was known under its id
		return c, "", triage.ErrDecisionGone
	default:
		c, err = s.verdict(tx)
		if err != nil {
			return c, "", err
		}
	}
	c.OK, cause = Weigh(c, s.source.Unknown, s.Order.Unpaid)
	return c, cause, nil
}

// Weigh applies a source's setting for unknown customers to a credit answer. An unpaid order without credit is held:
// declining it sends nothing, so the shop would deliver it unwarned.
func Weigh(c triage.Credit, unknown string, unpaid bool) (ok bool, cause string) {
	switch {
	case c.Terms.Doubt:
		return false, CauseNameInDoubt
	case c.Unknown && unknown == UnknownAccept:
		return true, ""
	case c.Unknown && (unknown == UnknownReview || unpaid):
		return false, CauseUnknownCustomer
	case !c.OK && unpaid:
		return false, CauseOverLimit
	}
	return c.OK && !c.Unknown, ""
}
