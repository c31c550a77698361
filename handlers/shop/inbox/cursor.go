package inbox

import "time"

// A list is asked for what has changed since a time, which the shop reads by its own clock. A time that is too late loses
// orders, and one that is too early only repeats some.

const (
	// clocksAgree is the difference up to which a shop's clock and ours count as the same, in milliseconds.
	clocksAgree = 60_000
	// clocksRoughlyAgree also allows for a wrong daylight saving time.
	clocksRoughlyAgree = 2 * 60 * 60 * 1000
	// mostGoLiveCorrection keeps a go-live when a box boots years in the past, and the shop or its proxy shares that clock.
	mostGoLiveCorrection = 32 * 24 * 60 * 60 * 1000
	// mostClockError is the most by which an unchecked clock is assumed to be ahead, in milliseconds. It covers a wrong
	// day or time zone. A header that is further ahead is believed, since a box that starts in 1970 must not read the shop's
	// whole history at every turn.
	mostClockError = 26 * 60 * 60 * 1000
)

// datedAPI knows the shop's time, once a response has had a Date header.
type datedAPI interface {
	Now() (time.Time, bool)
}

// beganAt is the turn's beginning by the shop's clock, if that is known.
func (t turn) beganAt(s *Source) (began int64, byShop bool) {
	clock, has := s.API.(datedAPI)
	if !has {
		return t.began, false
	}
	shopNow, known := clock.Now()
	if !known {
		return t.began, false
	}
	atShop := shopNow.Add(-time.Since(t.start)).UnixMilli()
	apart := max(atShop-t.began, t.began-atShop)
	if apart > clocksAgree {
		return atShop, true
	}
	return t.began, true
}

// asksFrom is the time from which the list is asked. If the shop's Date header is ahead of our clock, then ours is slow or a
// proxy has written the header, and nothing tells which. The earlier time misses no order in either case.
//
// A header that is missing or hours ahead does not show whether our own clock is fast, so a thorough read allows for that too.
func (t turn) asksFrom(s *Source, thorough bool) int64 {
	began, byShop := t.beganAt(s)
	ahead := began - t.began
	if ahead > mostClockError {
		return t.from
	}
	if t.row.LiveAt == nil {
		return t.from - max(0, ahead)
	}
	goLive := *t.row.LiveAt
	if byShop {
		goLive = t.earliestGoLive(began)
	}
	if t.first && t.row.LiveInDoubt { // a corrected go-live may be later than the first new orders
		return min(goLive, *t.row.LiveAt-mostClockError)
	}
	if t.first {
		return goLive
	}
	from := t.from - max(0, ahead)

	_, readsHeaders := s.API.(datedAPI)
	lacksHeader := readsHeaders && s.reader.responded && !byShop
	oursIsUnchecked := thorough && (lacksHeader || ahead > clocksRoughlyAgree)
	isInTheFuture := byShop && t.from > began+clocksAgree // a fast clock has dated the last read, and is right now
	if oursIsUnchecked || isInTheFuture {
		from -= mostClockError
	}
	from = max(from, goLive) // earlier orders are not wanted
	return min(from, t.from)
}

// earliestGoLive is how early the go-live may have been by the shop's clock, given the turn's beginning by that clock.
//
// The stored go-live stays, so the orders between the two wait for a person. A slow proxy looks just like a fast clock of
// ours, and behind one they are old orders that the shop has handled already.
func (t turn) earliestGoLive(beganAtShop int64) int64 {
	stored := *t.row.LiveAt
	oursAhead := max(0, t.began-beganAtShop)
	switch {
	case stored <= beganAtShop+clocksAgree: // our clock may have been right then
		return stored - min(oursAhead, mostClockError)
	case stored <= t.began+clocksAgree:
		return stored - oursAhead
	}
	// It is in the future of both clocks, so ours was set back by an unknown amount.
	return min(stored-mostClockError, beganAtShop)
}

// correctGoLive moves a go-live that lies in the future of both clocks, or every order would be held until then. This server's
// last whole read is surely after the true go-live, and has brought the earlier orders. The clocks must roughly agree, since two
// wrong ones would have old orders decided.
func (t *turn) correctGoLive(s *Source) {
	if t.row.LiveAt == nil || s.reader.lastWhole.IsZero() {
		return
	}
	atShop, byShop := t.beganAt(s)
	apart := max(atShop-t.began, t.began-atShop)
	if !byShop || apart > clocksRoughlyAgree {
		return
	}
	present := max(t.began, atShop)
	ahead := *t.row.LiveAt - present
	if ahead > clocksAgree && ahead <= mostGoLiveCorrection {
		t.row.LiveAt = new(present - t.start.Sub(s.reader.lastWhole).Milliseconds())
	}
}
