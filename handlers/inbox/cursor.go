package inbox

import "time"

// A list is asked for what has changed since a time, which the shop reads by its own clock. A time that is too late loses
// orders, and one that is too early only repeats some.

const (
	// clocksAgree is the difference up to which a shop's clock and ours count as the same, in milliseconds.
	clocksAgree = 60_000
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
	from := t.from - max(0, ahead)

	_, readsHeaders := s.API.(datedAPI)
	lacksHeader := readsHeaders && s.reader.responded && !byShop
	oursIsUnchecked := thorough && (lacksHeader || ahead > 2*time.Hour.Milliseconds())
	isInTheFuture := byShop && t.from > began+clocksAgree // a fast clock has dated the last read, and is right now
	if (oursIsUnchecked || isInTheFuture) && t.row.LiveAt != nil {
		from -= mostClockError
	}
	if t.row.LiveAt != nil { // orders from before the go-live are not wanted
		from = max(from, *t.row.LiveAt)
	}
	return min(from, t.from)
}
