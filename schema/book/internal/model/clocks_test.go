package model

import (
	"slices"
	"strconv"

	"comanda/schema/book"
)

// dates is how the shop dates its records.
type dates int

const (
	rightDates dates = iota
	noDates
	futureDates // a year ahead
	earlyDates  // six hours behind, as with a wrong time zone
	slowDates   // two minutes behind
	fastDates   // two minutes ahead
)

// header is who writes the Date header of a vendor's responses.
type header int

const (
	ownHeader header = iota // the vendor, by the clock that dates its refunds
	noHeader
	headerAhead  // a proxy, by a day
	headerBehind // likewise
)

// shopOff is the shop's clock, less the true time.
func (s setup) shopOff() int64 {
	return [...]int64{futureDates: year, earlyDates: -6 * hour, slowDates: -2 * minute, fastDates: 2 * minute}[s.dates]
}

func (w *world) shopDate() int64 {
	if w.dates == noDates {
		return 0
	}
	return wholeSeconds(w.now + w.shopOff())
}

func (w *world) gatewayDate(p *payout) int64 {
	if w.undated {
		return 0
	}
	return wholeSeconds(p.madeAt + w.gatewayOff)
}

func (w *world) uptime() book.Uptime {
	return book.Uptime{Boot: strconv.Itoa(w.boots), MS: w.now - w.bootedAt}
}

// noteHeader keeps the Date header of a response that arrives now.
func (w *world) noteHeader(r *promise, kind book.DateKind, vendor book.Teller) {
	writer := w.gatewayHeader
	date := w.now + w.gatewayOff
	if vendor == book.Shop {
		writer = w.shopHeader
		date = w.now + w.shopOff()
	}
	switch writer {
	case noHeader:
		return
	case headerAhead:
		date += 24 * hour
	case headerBehind:
		date -= 24 * hour
	}
	w.noteDate(book.VendorDate{Return: r.key, Kind: kind, Clock: vendor, Date: wholeSeconds(date)})
}

func (w *world) noteDate(d book.VendorDate) {
	d.Known = w.uptime()
	w.facts.Dates = slices.DeleteFunc(w.facts.Dates, func(old book.VendorDate) bool {
		return old.Return == d.Return && old.Kind == d.Kind && old.Known.Boot == d.Known.Boot
	})
	w.facts.Dates = append(w.facts.Dates, d)
	w.fresh = false
}

// noteResponse keeps the dates in the response that tells of a refund of ours.
func (w *world) noteResponse(p *payout) {
	if w.throughShop {
		w.noteHeader(p.ticket, book.DateOfResponse, book.Shop)
		return
	}
	w.noteHeader(p.ticket, book.DateOfResponse, book.Gateway)
	if !w.undated {
		p.datedInResponse = true
		w.noteDate(book.VendorDate{Return: p.ticket.key, Kind: book.DateOfRefund, Clock: book.Gateway, Date: w.gatewayDate(p), Receipt: p.gatewayID})
	}
}

// hasRightHeader reports whether a vendor has shown its own clock in the boot of a moment.
func (w *world) hasRightHeader(vendor book.Teller, at moment) bool {
	writer := w.gatewayHeader
	if vendor == book.Shop {
		writer = w.shopHeader
	}
	return writer == ownHeader && slices.ContainsFunc(w.facts.Dates, func(d book.VendorDate) bool {
		return d.Clock == vendor && d.Kind != book.DateOfRefund && d.Known.Boot == at.uptime.Boot
	})
}

// shopsLead is how far the shop's clock is ahead of the best other one that has dated a refund of ours.
func (w *world) shopsLead(ours *payout) int64 {
	if w.hasRightHeader(book.Shop, ours.began) || w.hasDated(book.Shop, ours) {
		return 0
	}
	return w.leadOverOtherClock(ours)
}

func (w *world) leadOverOtherClock(ours *payout) int64 {
	if w.hasDated(book.Gateway, ours) {
		return w.shopOff() - w.gatewayOff
	}
	return w.shopOff() - (ours.began.at - ours.began.truly)
}

// copyMayLookOlder reports whether the clock that dates an echo of ours is slow by all others that comanda has seen.
func (w *world) copyMayLookOlder(p *payout) bool {
	if !p.knownAsOurs() {
		return false
	}
	if !w.throughShop {
		// A late copy could also be cash from before a repeat, or the shop's header could be a slow proxy's.
		// So could any later record, if the shop was away when ours was sent.
		wasRead := slices.ContainsFunc(w.facts.Dates, func(d book.VendorDate) bool { return d.Kind == book.DateOfRecords && d.Return == p.ticket.key })
		isLateCopy := slices.ContainsFunc(w.records, func(r *record) bool {
			return r.madeAt > p.began.truly+30*second && (!wasRead || r == p.record || r.madeAt < p.answered.truly+3*second)
		})
		fitsNoClock := w.shopHeader == headerAhead && w.leadOverOtherClock(p) > 10*minute
		return w.dates != noDates && (w.shopsLead(p) < 0 || fitsNoClock || (isLateCopy && w.leadOverOtherClock(p) < 0))
	}
	boxAgrees := p.began.at-p.began.truly < w.gatewayOff+minute
	shopWasSeen := w.hasRightHeader(book.Shop, p.began) || w.hasDated(book.Shop, p)
	shopAgrees := shopWasSeen && w.shopOff() < w.gatewayOff+minute
	return !boxAgrees && !shopAgrees
}

// cameAtOnce reports whether a row arrived right after its date, in the boot of a moment.
func (w *world) cameAtOnce(t *told, boot moment) bool {
	madeAt := t.of.madeAt
	if t.record != nil {
		madeAt = t.record.madeAt
	}
	return t.truly-madeAt < 30*second && t.uptime.Boot == boot.uptime.Boot
}

// hasDated reports whether comanda has a vendor's own date of a refund of ours that this vendor has paid out.
func (w *world) hasDated(vendor book.Teller, ours *payout) bool {
	if vendor == book.Gateway && ours.datedInResponse {
		return true
	}
	return slices.ContainsFunc(w.told, func(t told) bool {
		isNamed := w.tiesToTicket(t.row) || w.hasKeyAndID(ours)
		return t.of == ours && t.teller == vendor && t.state != book.Reported && t.date != 0 && isNamed
	})
}

// setClock makes the box's wall clock wrong, or right again.
func (w *world) setClock(s step) bool {
	off := []int64{2 * hour, -2 * hour, 0}[s.how%3]
	if off == w.clockOff {
		return false
	}
	w.clockOff = off
	w.clockWasWrong = true
	w.endRun()
	w.tell("comanda's clock is now off by %d hours.", off/hour)
	return true
}

func (w *world) reboot(step) bool {
	w.boots++
	w.bootedAt = w.now
	w.endRun()
	w.tell("The box starts again, and so does its monotonic clock.")
	return true
}
