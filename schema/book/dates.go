package book

import (
	"cmp"
	"slices"
)

// A date never joins two reports, and never lets a refund go. It can only keep two reports apart, or say whether a notice
// is needed. A date of 0 says nothing.

const (
	// wholeSeconds is how much a vendor rounds its times down, in milliseconds.
	wholeSeconds = 1000
	// clocksDiffer is how far two clocks that are both kept right may be apart, in milliseconds.
	clocksDiffer = 60 * 1000
	// clocksStray is how far a server's clock may be off without anybody noticing, in milliseconds.
	clocksStray = 15 * 60 * 1000
	// halfADay is more than a wall clock is likely to jump at a reboot, in milliseconds.
	halfADay = 12 * 60 * 60 * 1000
)

// before reports whether a vendor's date is earlier than a time. A record of 10:31:05 may have been made after 10:31:05.2.
func before(date, at int64) bool { return date != 0 && at != 0 && date+wholeSeconds <= at }

// clearlyBefore is before by more than clocks differ.
func clearlyBefore(date, at int64) bool { return before(date, at) && date+clocksDiffer < at }

// earlier is the earlier of two dates.
func earlier(a, b int64) int64 {
	if a == 0 || b == 0 {
		return max(a, b)
	}
	return min(a, b)
}

// copyDate is the time by which a record was made. A sum from before an upgrade has no date, but is no younger than its
// arrival.
func (e *entry) copyDate() int64 {
	first := e.Movements[0]
	if first.Kind == Sum && first.Carried {
		return earlier(e.date, first.KnownAt)
	}
	return e.date
}

// dateBy is the earliest date that one vendor gives a refund, or 0.
func (e *entry) dateBy(vendor Teller) (date int64) {
	for _, m := range e.Movements {
		if m.Teller == vendor {
			date = earlier(date, m.At)
		}
	}
	return date
}

// legacySentAt is when a refund of ours was sent, if its row is a legacy one under a synchronised clock; otherwise 0.
func (e *entry) legacySentAt() int64 {
	for _, m := range e.Movements {
		if m.SentAt != 0 && m.isLegacy() && !m.ClockDoubted {
			return m.SentAt
		}
	}
	return 0
}

// isTooOldToCopy reports whether a record is dated long before an outside refund. No warning would tell of a wrong guess
// here, so the sums go by the two dates although they are of two clocks. The margin is wide unless their headers relate them.
func (w *work) isTooOldToCopy(record, outside *entry) bool {
	if record.Movements[0].isLegacy() {
		return clearlyBefore(record.copyDate(), outside.date)
	}
	mayBeOurs := slices.ContainsFunc(w.returns, func(p *Promised) bool {
		return p.ticket.Unknown && p.Money().Equal(outside.Amount) && outside.known > p.ticket.SentSeq
	})
	if mayBeOurs || !before(record.date, outside.date) {
		return false
	}
	age := outside.date - record.date
	lag, known := w.shopsLag(outside.Movements[0])
	unexplained := age - lag
	if known && max(lag, -lag) <= clocksStray {
		return min(age, unexplained) > clocksDiffer
	}
	// A proxy may write a header, so a larger lag counts only if it explains the very age of this record.
	return age > clocksStray && max(unexplained, -unexplained) > clocksStray
}

// shopsLag is how far the shop's Date header was behind the gateway's when a report arrived. Two headers that are both a day
// off the box are more likely a proxy's.
func (w *work) shopsLag(report Movement) (lag int64, known bool) {
	atShop := w.nearestHeader(Shop, report.Known).at(report.Known).earliest
	atGateway := w.nearestHeader(Gateway, report.Known).at(report.Known).earliest
	offTheBox := max(atGateway-report.KnownAt, report.KnownAt-atGateway)
	if atShop == 0 || atGateway == 0 || offTheBox > halfADay {
		return 0, false
	}
	return atGateway - atShop, true
}

// failedAfter is the date until which a refund was not known to have failed, or 0. It is compared with the dates of the
// shop's records, and only shapes a sum beside a failure, of which a person is told in any case.
//
// Too late a date would make cash that was paid after the failure look like a copy, and the customer would seem unpaid. So
// the earlier of the shop's header and the other clock counts. Without a usable header the other clock gets a margin. That
// is at most half the time for which the refund stood, so that a prompt copy still counts as one.
func (w *work) failedAfter(e *entry, failure Movement) int64 {
	if failure.isLegacy() && failure.ClockDoubted {
		return 0
	}
	if failure.isLegacy() {
		return failure.KnownAt
	}
	first := e.Movements[0]
	stood, sameBoot := failure.Known.since(first.Known)
	if !sameBoot {
		stood = max(0, failure.KnownAt-first.KnownAt)
	}
	byOtherClock := cmp.Or(w.payoutDate(e, Gateway), first.KnownAt) + stood
	if e.Kind != Refunded { // nobody pays cash for a dispute that the shop has won
		return byOtherClock
	}
	atShop := w.byHeader(Shop, failure.Known).earliest
	isLikelyAProxys := atShop > byOtherClock+clocksStray || atShop < byOtherClock-halfADay
	if atShop == 0 || isLikelyAProxys {
		return byOtherClock - min(clocksStray, stood/2)
	}
	return min(atShop, byOtherClock)
}
