package book

import (
	"cmp"
	"slices"
)

// Dates are compared within one clock. The box, the shop and the gateway each have their own, and any of them may be wrong.
// This file places a moment of ours on a vendor's clock, by the Date header of a response and the monotonic time since then.

// Uptime is a reading of the box's monotonic clock. The zero value is no reading.
type Uptime struct {
	Boot string // only readings of one boot can be compared
	MS   int64
}

// since returns the milliseconds from another reading to this one.
func (u Uptime) since(other Uptime) (elapsed int64, known bool) {
	return u.MS - other.MS, u.Boot != "" && u.Boot == other.Boot
}

// DateKind says which date of a response a VendorDate is.
type DateKind string

// The kinds of vendors' dates.
const (
	DateOfRefund   DateKind = "refund"   // in the body: when our refund was made
	DateOfResponse DateKind = "response" // the Date header of a send, a lookup or a list
	DateOfRecords  DateKind = "records"  // the Date header of a complete read of the shop's records before a send
)

// VendorDate is a date in a vendor's response to a request that was made for a return.
type VendorDate struct {
	Return  string // its key
	Kind    DateKind
	Clock   Teller // Gateway or Shop
	Date    int64
	Latency int64  // of a header: it was written at most so many milliseconds before Known
	Receipt string // of DateOfRefund: the vendor's id of that refund
	Known   Uptime
}

// interval holds what a vendor's clock showed at one moment: earliest or more, and less than latest. The zero value is unknown.
type interval struct{ earliest, latest int64 }

// driftRatio allows for two clocks that run apart by 100 ppm, twice the tolerance of a cheap crystal.
const driftRatio = 10_000

// at carries a header over to another moment of its boot.
func (d VendorDate) at(moment Uptime) interval {
	elapsed, sameBoot := moment.since(d.Known)
	if !sameBoot {
		return interval{}
	}
	drift := max(elapsed, -elapsed) / driftRatio
	return interval{earliest: d.Date + elapsed - drift, latest: d.Date + wholeSeconds + d.Latency + elapsed + drift}
}

// byHeader places a moment on a vendor's clock, by the header that was nearest in time. A proxy or a cache may write that
// header, so none of a vendor's headers counts once its own dates contradict one.
func (w *work) byHeader(clock Teller, moment Uptime) interval {
	var nearest VendorDate
	var least int64
	for _, header := range w.Dates {
		if header.Clock != clock || header.Kind == DateOfRefund {
			continue
		}
		if w.isContradicted(header) {
			return interval{}
		}
		elapsed, sameBoot := moment.since(header.Known)
		distance := max(elapsed, -elapsed)
		isNearer := nearest.Date == 0 || distance < least
		if sameBoot && isNearer {
			nearest = header
			least = distance
		}
	}
	return nearest.at(moment)
}

func (w *work) isContradicted(header VendorDate) bool {
	contradicted, checked := w.contradicted[header]
	if checked {
		return contradicted
	}
	if w.contradicted == nil {
		w.contradicted = map[VendorDate]bool{}
	}
	w.contradicted[header] = w.isBehind(header) || w.isAhead(header)
	return w.contradicted[header]
}

// isBehind reports whether, by a header, one of its vendor's reports arrived before it was made.
func (w *work) isBehind(header VendorDate) bool {
	arrivedTooSoon := func(date int64, arrival Uptime) bool { return before(header.at(arrival).latest, date) }
	for _, m := range w.Movements {
		if m.Teller == header.Clock && arrivedTooSoon(m.At, w.arrivalIn(header.Known.Boot, m)) {
			return true
		}
	}
	return slices.ContainsFunc(w.Dates, func(d VendorDate) bool {
		return d.Kind == DateOfRefund && d.Clock == header.Clock && arrivedTooSoon(d.Date, d.Known)
	})
}

// grossError is how far off a header must be, in milliseconds, for weak evidence to discredit it.
const grossError = 12 * 60 * 60 * 1000

// arrivalIn is the latest moment at which a report can have arrived, by the monotonic clock of a boot. Only the wall clock
// links two boots. It is good enough to doubt a header, and never to end a doubt.
func (w *work) arrivalIn(boot string, m Movement) Uptime {
	if m.Known.Boot == boot {
		return m.Known
	}
	for _, link := range w.Movements {
		if link.Known.Boot == boot {
			return Uptime{Boot: boot, MS: link.Known.MS + max(0, m.KnownAt-link.KnownAt) + grossError}
		}
	}
	return Uptime{}
}

// isAhead reports whether, by a header, our refund was made before it was sent, or a record long before a read that lacked it.
func (w *work) isAhead(header VendorDate) bool {
	for _, ours := range w.Movements {
		if ours.Teller != Comanda || ours.Way == Simulated {
			continue
		}
		made := w.payoutDate(w.byMovement[ours.Seq], header.Clock)
		if before(made, header.at(ours.Sent).earliest) {
			return true
		}
		if header.Clock == Shop && w.hasOldLateRecord(header, ours) {
			return true
		}
	}
	return false
}

// hasOldLateRecord reports whether a header makes a record old that was unknown at our first send. A read just before that
// send would have shown it. Without such a read it may really be old, so only a gross difference counts.
func (w *work) hasOldLateRecord(header VendorDate, ours Movement) bool {
	sinceRead, sameBoot := ours.Sent.since(header.Known)
	oldest := header.Date - header.Latency
	wasReadBefore := header.Kind == DateOfRecords && header.Return == ours.Pays && sameBoot && sinceRead >= 0
	if !wasReadBefore {
		sinceSend := max(0, ours.KnownAt-ours.SentAt)
		sent := cmp.Or(header.at(ours.Sent).earliest, header.at(ours.Known).earliest-sinceSend)
		oldest = max(0, sent-grossError)
	}
	return slices.ContainsFunc(w.certain, func(e *entry) bool {
		first := slices.IndexFunc(e.Movements, func(m Movement) bool { return m.Teller == Shop && m.Kind == Refunded })
		wasUnknown := first >= 0 && e.Movements[first].Seq > ours.SentSeq
		return wasUnknown && clearlyBefore(e.dateBy(Shop), oldest)
	})
}

// payoutDate is the date that a vendor itself gives a refund, or 0. A shop dates only what it has paid out, since its copy
// may be late. A report that is merely taken for that refund dates nothing, since it may be of an earlier one.
func (w *work) payoutDate(e *entry, clock Teller) (date int64) {
	for _, m := range e.Movements {
		isPayout := m.Teller == Gateway || m.State != Reported
		report := w.byMovement[m.Seq]
		isOnlyTakenForIt := report.guessed && report.ID != e.ID
		if m.Teller == clock && isPayout && !isOnlyTakenForIt {
			date = earlier(date, m.At)
		}
	}
	for _, d := range w.Dates {
		isOfIt := d.Receipt == e.gatewayID && slices.Contains(e.Pays, d.Return)
		if d.Kind == DateOfRefund && d.Clock == clock && isOfIt {
			date = earlier(date, d.Date)
		}
	}
	return date
}
