package inbox

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"comanda/handlers/triage"
	"comanda/schema/book"
	"comanda/store"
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
)

// The settings of Source.Unknown.
const (
	UnknownRefund = "refund"
	UnknownReview = "review"
	UnknownAccept = "accept"
)

// cause is why a person has to decide this order, or "".
func (s *sale) cause(tx *store.Tx) (string, error) {
	if s.source.Trial {
		return CauseTrial, nil
	}
	if cause, err := s.timeCause(tx); err != nil || cause != "" {
		return cause, err
	}
	if s.Order.OrderID != s.result.Sale.Order.OrderID {
		return CauseOtherPayment, nil
	}
	vendorOrder := cmp.Or(s.Refs["order"], strings.TrimPrefix(s.Order.OrderID, triage.IDPrefix(s.source.Name)))
	if other, err := tx.OrderThatNames(vendorOrder); err != nil || other != "" {
		return CauseSamePayment, err
	}
	refunded := !s.GivenBack.IsZero() || s.result.Report.AllBack || s.disputed() || slices.ContainsFunc(s.result.Report.Movements, func(m book.Movement) bool { return m.Amount == "" || m.Currency != s.Order.Currency })
	for _, payment := range slices.Compact(append([]string{s.Refs["payment"]}, s.result.Report.Payments...)) {
		if others, err := tx.OrdersPaidBy(payment); err != nil || len(others) > 0 {
			return CauseSamePayment, err
		}
		known, err := tx.HasRefunds(s.Order.OrderID, payment)
		refunded = refunded || known
		if err != nil {
			return "", err
		}
	}
	if refunded {
		return CauseGivenBack, nil
	}
	return "", nil
}

// timeCause compares the time of payment with the source's go-live and with the end of the last long stop.
func (s *sale) timeCause(tx *store.Tx) (string, error) {
	known, found, err := tx.Source(s.source.Name)
	switch {
	case err != nil:
		return "", err
	case found && known.LiveAt == nil: // another server on the file has begun a trial
		return CauseTrial, nil
	case !found:
		return "", errors.New("the source has no go-live: it is stored at the start") // a defect
	}
	paid := s.paidAt()
	switch {
	case paid.IsZero():
		return CauseNoTime, nil
	case s.PaidAt.IsZero() && s.CreatedAt.IsZero() && tx.Now() < max(*known.LiveAt, known.BackAt): // our own clock has dated it, and is behind
	case paid.UnixMilli() < *known.LiveAt:
		return CauseBeforeLive, nil
	case paid.UnixMilli() < known.BackAt:
		return CauseAfterStop, nil
	case s.Collect && paid.UnixMilli() < known.MappedAt:
		return CauseSkipped, nil
	}
	return "", nil
}

// paidAt is when the order was paid, as far as the shop says; else when it was made, else when its webhook came.
func (s *sale) paidAt() time.Time {
	switch {
	case !s.PaidAt.IsZero():
		return s.PaidAt
	case !s.CreatedAt.IsZero():
		return s.CreatedAt
	case s.delivery.CameBy == store.ByWebhook:
		return time.UnixMilli(s.delivery.ReceivedAt)
	}
	return time.Time{}
}

// credit is whether the order has credit, or the cause for which a person says so.
func (s *sale) credit(tx *store.Tx) (c triage.Credit, cause string, err error) {
	switch {
	case s.noCredit():
		return triage.Credit{OK: true, Source: triage.SourceNobody}, "", nil
	case s.Guest:
		c.Unknown = true
	case s.verdict == nil:
		return c, "", triage.ErrDecisionGone
	default:
		if c, err = s.verdict(tx); err != nil {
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
