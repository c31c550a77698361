package book

import (
	"cmp"
	"slices"
)

// These rules set a report's date against a send of ours. Only that vendor's own clock can end a doubt. Another clock, the
// gateway's or the box's, can only raise one.

// endedBefore reports whether the answer surely came before a date that a vendor gives a report.
//
// The vendor's own date of ours is the first choice. If that is 10:31:05 and the send took 2 seconds, it was answered by
// 10:31:08. After an hour of repeats that bound is up to an hour late, so a header may narrow it.
func (s sending) endedBefore(report *entry, clock Teller, date int64) bool {
	if date == 0 || report.known < s.answer.Seq || s.isDatedTooEarly(report, clock) {
		return false
	}
	placed := s.on(clock)
	took, timed := s.duration()
	if placed.made != 0 && timed {
		isLater := date >= placed.made+wholeSeconds+took
		if isLater || took <= clocksDiffer {
			return isLater
		}
	}
	if placed.answered.latest != 0 {
		return date >= placed.answered.latest && !s.headerMayBeSlow(report, clock, date)
	}
	// A legacy send has no other evidence, and each later refund of its order would raise a warning.
	wasSynchronised := s.answer.isLegacy() && !s.answer.ClockDoubted && !s.ours.ClockDoubted
	isPlausible := date <= report.Movements[0].KnownAt+clocksDiffer
	return wasSynchronised && isPlausible && date > s.answer.KnownAt
}

// isDatedTooEarly reports whether the vendor's date of our refund is too early to be true: a report's date follows it by
// more time than has passed since the send.
func (s sending) isDatedTooEarly(report *entry, clock Teller) bool {
	made := s.on(clock).made
	return made != 0 && slices.ContainsFunc(report.Movements, func(m Movement) bool {
		elapsed, sameBoot := m.Known.since(s.ours.Sent)
		return m.Teller == clock && sameBoot && clearlyBefore(made+elapsed+elapsed/driftRatio, m.At)
	})
}

// byOtherClock is when our refund was made by the best clock but a vendor's own.
func (s sending) byOtherClock(clock Teller) int64 {
	datesItsEnd := before(s.gateway.answered.latest, s.gateway.made) // Adyen dates a refund by its completion
	if clock == Gateway || datesItsEnd {
		return s.sentAt()
	}
	return cmp.Or(s.gateway.made, s.sentAt())
}

// headerMayBeSlow reports whether none of the vendor's dates confirms its header, and by another clock the report may have
// been made before the response.
func (s sending) headerMayBeSlow(report *entry, clock Teller, date int64) bool {
	placed := s.on(clock)
	byHeader := cmp.Or(placed.answered.latest, placed.sent.latest)
	if s.checkHeaders(clock).confirmed || !clearlyBefore(byHeader, date) {
		return false
	}
	other := s.byOtherClock(clock)
	took := s.roughDuration()
	sinceRead, readLackedIt := s.readWithout(report)
	// After a reboot, only the wall clock shows that a report has arrived before its date.
	arrivedAfter := max(0, report.Movements[0].KnownAt-s.answer.KnownAt)
	arrivedTooEarly := date > byHeader+took+arrivedAfter+halfADay
	if clock != Shop || !readLackedIt || arrivedTooEarly {
		return date <= other+took+clocksStray
	}
	// It can only have been paid between that read and the answer. Against a plausible header, the other clock must put
	// it within a minute of that.
	margin := int64(clocksStray)
	if byHeader+clocksStray >= other {
		margin = clocksDiffer
	}
	return date >= other-sinceRead-margin && date <= other+took+margin
}

// readWithout finds the return's last complete read of the shop's records, if that lacked a report. It returns the time
// from that read to the answer.
func (s sending) readWithout(report *entry) (sinceRead int64, found bool) {
	cameAfterRead := s.wasReadBefore || report.known > s.answer.Seq
	for _, d := range s.Dates {
		elapsed, sameBoot := s.answer.Known.since(d.Known)
		isOwnRead := d.Kind == DateOfRecords && d.Return == s.of.Key
		if isOwnRead && sameBoot && elapsed >= 0 {
			return elapsed, cameAfterRead
		}
	}
	return s.roughDuration() + clocksDiffer, s.wasReadBefore
}

// headerMayBeFast reports whether a record is old by the shop's header alone, and something else speaks against that: the read
// before the send did not have it, or the header is half a day ahead.
func (s sending) headerMayBeFast(record *entry, byHeader int64) bool {
	other := s.byOtherClock(Shop)
	first := record.Movements[0]
	elapsed, sameBoot := first.Known.since(s.ours.Sent)
	if !sameBoot {
		elapsed = max(0, first.KnownAt-s.sentAt()) + halfADay
	}
	fitsOtherClock := !before(record.date, other) && record.date <= other+elapsed+clocksStray
	readLackedIt := s.wasReadBefore && clearlyBefore(record.date, s.shop.sent.earliest) && !s.isUnlisted(first)
	return fitsOtherClock && (readLackedIt || byHeader > other+halfADay)
}

// madeAtShop is the earliest time at which our refund was made by the shop's header, or 0. It is not exact if a first send
// at 10:00 may never have arrived, and nothing tells whether a repeat at 11:00 made the refund.
func (s sending) madeAtShop() (earliest int64, exact bool) {
	took := s.roughDuration()
	ageAtAnswer := s.gateway.answered.latest - s.gateway.made
	isPlaced := s.gateway.made != 0 && s.gateway.answered.latest != 0 && s.shop.answered.earliest != 0
	if isPlaced && ageAtAnswer >= 0 && ageAtAnswer <= took+clocksDiffer {
		return max(s.shop.sent.earliest, s.shop.answered.earliest-ageAtAnswer), true
	}
	return s.shop.sent.earliest, took <= clocksDiffer
}

// mayBeOlder reports whether a shop's record may be older than our refund, and so no copy of it.
func (s sending) mayBeOlder(record *entry) bool {
	if s.shop.made != 0 {
		return before(record.date, s.shop.made)
	}
	byHeader, exact := s.madeAtShop()
	isOlderByOther := before(record.date, s.byOtherClock(Shop))
	switch {
	case byHeader == 0: // after a reboot, a header places only the answer
		followsAnswer := s.shop.answered.latest != 0 && s.endedBefore(record, Shop, record.date)
		return isOlderByOther && !followsAnswer
	case before(record.date, byHeader):
		return !s.headerMayBeFast(record, byHeader)
	case !isOlderByOther, !clearlyBefore(byHeader, record.date): // a copy follows its refund at once
		return false
	}
	mayPrecedeRepeat := !exact && record.date < byHeader+s.roughDuration()
	return mayPrecedeRepeat || s.headerMayBeSlow(record, Shop, record.date)
}

// oldestCopy is the date before which the sums take no record for the copy of a refund of ours, or 0. A wrong guess here
// would refuse a refund that is owed, so every clock must agree, with a wide margin, and the box's alone is not enough.
func (w *work) oldestCopy(ours *entry) int64 {
	oldest, known := w.oldestCopies[ours]
	if known {
		return oldest
	}
	sent := slices.IndexFunc(ours.Movements, func(m Movement) bool { return m.Teller == Comanda && !m.isLegacy() })
	if sent < 0 {
		return 0
	}
	m := ours.Movements[sent]
	oldest = w.payoutDate(ours, Gateway)
	atShop := w.nearestHeader(Shop, m.Sent).at(m.Sent).earliest
	agreesWithBox := max(atShop-m.SentAt, m.SentAt-atShop) <= clocksStray
	if oldest != 0 || agreesWithBox {
		oldest = earlier(oldest, atShop)
	}
	if w.oldestCopies == nil {
		w.oldestCopies = map[*entry]int64{}
	}
	w.oldestCopies[ours] = max(0, oldest-clocksStray)
	return w.oldestCopies[ours]
}
