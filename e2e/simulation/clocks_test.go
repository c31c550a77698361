//go:build integration

package simulation

import (
	"fmt"
	"maps"
	"net/http"
	"time"
)

// The world's books keep the true time. The box and each vendor show it through a clock of their own, which a seed draws.

// timekeeping is what a box says of its clock.
type timekeeping string

const (
	keptRight      timekeeping = "is right, and admits a step"
	wronglyTrusted timekeeping = "is wrong, and claims to be synchronised"
	unreported     timekeeping = "is wrong, on a system that can't tell" // as Windows and macOS
	unsynchronised timekeeping = "is never synchronised"
)

// dateFlaw is what is wrong with a vendor's dates, beside its clock.
type dateFlaw string

const (
	noHeader      dateFlaw = "sends no Date header"
	proxyAhead    dateFlaw = "has a proxy that is a day ahead"
	proxyBehind   dateFlaw = "has a proxy that is a day behind"
	undatedRefund dateFlaw = "leaves a refund's date out" // of the response to a send; a shop that takes no sends, of its list
)

// vendorClock is right in its zero value.
type vendorClock struct {
	ahead time.Duration // in whole seconds
	flaw  dateFlaw
}

func (c vendorClock) at(t time.Time) time.Time { return t.Add(c.ahead).UTC() }
func (c vendorClock) now() time.Time           { return c.at(time.Now()) }

// format writes a true time as the shop does.
func (c vendorClock) format(t time.Time) string { return c.at(t).Format(shopTime) }

// parse returns the true time of a date in a request to the shop.
func (c vendorClock) parse(date string) time.Time {
	t, _ := time.Parse(shopTime, date) // without a date, a list has everything
	return t.Add(-c.ahead)
}

// headerAhead is how far the Date header is ahead of the true time.
func (c vendorClock) headerAhead() time.Duration {
	switch c.flaw {
	case proxyAhead:
		return day
	case proxyBehind:
		return -day
	}
	return c.ahead
}

// showsInHeader reports whether the Date header is by the clock that dates the vendor's refunds.
func (c vendorClock) showsInHeader() bool { return c.flaw != noHeader && c.headerAhead() == c.ahead }

func (c vendorClock) setHeader(h http.Header) {
	if c.flaw == noHeader {
		h["Date"] = nil // or net/http adds its own
		return
	}
	h.Set("Date", time.Now().Add(c.headerAhead()).UTC().Format(http.TimeFormat))
}

// refund returns a refund's document as the vendor sends it.
func (c vendorClock) refund(document object) object {
	if c.flaw != undatedRefund {
		return document
	}
	undated := maps.Clone(document)
	for _, name := range []string{"created", "created_at", "create_time", "date_created", "date_created_gmt"} {
		delete(undated, name)
	}
	inner, isWrapped := undated["refund"].(object) // as Square's is
	if isWrapped {
		undated["refund"] = c.refund(inner)
	}
	return undated
}

// drawClocks leaves all clocks right in a quarter of the seeds.
func (w *walk) drawClocks() {
	defer w.turn("clocks")()
	if w.faultless || w.outbox || w.workflows || w.trees || w.orderRuns || w.chance(25) {
		return
	}
	eitherWay := func(errors ...time.Duration) time.Duration {
		return oneOf(w, errors...) * oneOf[time.Duration](w, -1, 1)
	}
	b := w.box
	b.timekeeping = oneOf(w, keptRight, wronglyTrusted, unreported, unsynchronised)
	if b.timekeeping != keptRight {
		b.bias = eitherWay(20*time.Second, 90*time.Second, 4*time.Minute, time.Hour)
		b.machine.StepClock(b.bias)
	}
	if b.timekeeping == unreported {
		b.machine.HideSynchronised()
	}
	w.counts.add("the box's clock " + string(b.timekeeping))
	w.clocks = fmt.Sprintf("the box's clock %s (%v)", b.timekeeping, b.bias)

	draw := func(s *service, errors ...time.Duration) {
		s.clock.ahead = eitherWay(errors...)
		if w.chance(25) {
			s.clock.flaw = oneOf(w, noHeader, proxyAhead, proxyBehind, undatedRefund)
			w.counts.add("a vendor " + string(s.clock.flaw))
		}
		w.clocks += fmt.Sprintf("; %s (%v) %s", s.name, s.clock.ahead, s.clock.flaw)
	}
	shop := w.shop.service
	gateways := w.settings.gateways
	if w.shelf != nil {
		shop = w.shelf.service
		gateways = nil
	}
	draw(shop, 0, 3*time.Second, 90*time.Second, mostVendorError)
	for _, g := range gateways {
		draw(g.service, 0, 2*time.Second, 40*time.Second)
	}
	fmt.Fprintln(w.history, "clocks", w.clocks)
}

const mostVendorError = 7 * time.Minute

// clocksAreRight reports whether the seed has left every clock alone. The box's may still step.
func (w *walk) clocksAreRight() bool { return w.clocks == "" }

// refusesStripe reports whether the box's clock is always too far off for Stripe's signatures. Only its list brings news then.
func (w *walk) refusesStripe() bool { return w.box.bias.Abs() > 5*time.Minute }

// looksOlderThanRestore reports whether an order's date by its vendor's clock is before the last restore by the box's.
func (w *walk) looksOlderThanRestore(o *order) bool {
	vendor := map[string]*service{"woo": w.shop.service, "stripe": w.stripe.service}[o.door]
	return vendor != nil && vendor.clock.at(o.soldAt).Before(w.caughtUpAt.Add(w.box.bias))
}

// awaitGoLive waits until every vendor's clock has passed the box's time of its first start. An earlier order would look
// older than its source, and wait for a person.
func (w *walk) awaitGoLive() {
	if !w.clocksAreRight() {
		w.pass(max(0, w.box.bias) + mostVendorError)
	}
}
