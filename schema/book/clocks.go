package book

import "slices"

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
	DateOfEarlier  DateKind = "earlier"  // if that read has failed: the shop's last Date header, and the time since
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

// at is what the header's clock showed at another moment of the same boot.
func (d VendorDate) at(moment Uptime) interval {
	elapsed, sameBoot := moment.since(d.Known)
	if !sameBoot {
		return interval{}
	}
	drift := max(elapsed, -elapsed) / driftRatio
	return interval{earliest: d.Date + elapsed - drift, latest: d.Date + wholeSeconds + d.Latency + elapsed + drift}
}

// byHeader places a moment on a vendor's clock. A proxy or a cache may write the header, and a slow one would hide a double
// payment. So none of a vendor's headers counts once its own dates show one to be slow.
func (w *work) byHeader(clock Teller, moment Uptime) interval {
	if w.checkHeaders(clock).slow {
		return interval{}
	}
	return w.nearestHeader(clock, moment).at(moment)
}

// nearestHeader is a vendor's header that came nearest in time to a moment, or the zero value.
func (w *work) nearestHeader(clock Teller, moment Uptime) (nearest VendorDate) {
	var least int64
	for _, header := range w.Dates {
		elapsed, sameBoot := moment.since(header.Known)
		if !sameBoot || !header.isHeaderOf(clock) {
			continue
		}
		distance := max(elapsed, -elapsed)
		if nearest.Date == 0 || distance < least {
			nearest = header
			least = distance
		}
	}
	return nearest
}

func (d VendorDate) isHeaderOf(clock Teller) bool { return d.Clock == clock && d.Kind != DateOfRefund }

// headerCheck is what a vendor's own dates say of its headers.
type headerCheck struct{ slow, confirmed bool }

func (w *work) checkHeaders(clock Teller) headerCheck {
	check, done := w.headerChecks[clock]
	if done {
		return check
	}
	for _, header := range w.Dates {
		if header.isHeaderOf(clock) {
			check.slow = check.slow || w.isBehind(header)
			check.confirmed = check.confirmed || w.isConfirmed(header)
		}
	}
	if w.headerChecks == nil {
		w.headerChecks = map[Teller]headerCheck{}
	}
	w.headerChecks[clock] = check
	return check
}

// isConfirmed reports whether, by a header, one of its vendor's dates arrived within a minute, or follows it as
// closely as a copy of our refund does. The header is then by the vendor's own clock.
// Reports that all come late can't tell that clock from a proxy's.
func (w *work) isConfirmed(header VendorDate) bool {
	return w.anyArrival(header, func(date int64, arrival interval) bool {
		arrivedAtOnce := arrival.earliest != 0 && !clearlyBefore(date, arrival.earliest)
		followsHeader := !before(date, header.Date) && !clearlyBefore(header.Date, date)
		return arrivedAtOnce || followsHeader
	})
}

// isBehind reports whether, by a header, one of its vendor's dates arrived before it was written.
func (w *work) isBehind(header VendorDate) bool {
	return w.anyArrival(header, func(date int64, arrival interval) bool { return before(arrival.latest, date) })
}

// anyArrival tries each date that a vendor has given a refund, with the time of its arrival by one of that vendor's headers.
func (w *work) anyArrival(header VendorDate, fits func(date int64, arrival interval) bool) bool {
	for i := range w.Movements {
		m := &w.Movements[i]
		if m.Teller == header.Clock && m.At != 0 && fits(m.At, header.at(m.Known)) {
			return true
		}
	}
	return slices.ContainsFunc(w.Dates, func(d VendorDate) bool {
		return d.Kind == DateOfRefund && d.Clock == header.Clock && fits(d.Date, header.at(d.Known))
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
