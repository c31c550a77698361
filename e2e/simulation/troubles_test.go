//go:build integration

package simulation

import (
	"maps"
	"slices"
	"time"
)

// The steps in which the world or the box goes wrong, and those in which that ends.

// outage takes away the vendors, the whole internet, or the warehouse. Now and then it lasts for days.
func (w *walk) outage() bool {
	what := oneOf(w, "the vendors are down", "the vendors are down", "the internet is gone", "the warehouse is closed")
	if what == "the warehouse is closed" {
		w.warehouse.closed = true
	} else {
		w.down, w.offline = true, w.offline || what == "the internet is gone"
		w.shop.outage = oneOf(w, errs, errs, frozen, locked)
	}
	if (w.chance(3) || w.overdue("an outage of days")) && w.gap == nil {
		w.noMendTill = time.Now().Add(day + w.upTo(3*day))
		w.counts.add("an outage of days")
	}
	w.counts.add(what)
	w.tellRecent(what)
	return true
}

func (w *walk) pause() bool {
	what := oneOf(w, "refund", "inventory", "release")
	w.must(w.box.post("/api/targets/"+what+"/pause", object{}))
	w.paused[what] = true
	return true
}

// mend leaves it to the program to notice the end of an outage, unless the staff press its button.
func (w *walk) mend() bool {
	if (!w.down && !w.warehouse.closed && len(w.paused) == 0) || time.Now().Before(w.noMendTill) {
		return false
	}
	if w.chance(25) {
		w.paused["refund"] = true
	}
	targets := slices.Sorted(maps.Keys(w.paused))
	w.rough = w.rough || w.down
	w.down, w.offline, w.warehouse.closed, w.paused = false, false, false, map[string]bool{}
	w.tellRecent("outages and pauses end")
	for _, o := range w.orders {
		o.changed = o.changed || o.unjudged
	}
	for _, target := range targets {
		w.must(w.box.post("/api/targets/"+target+"/resume", object{}))
	}
	return true
}

// misbehave spoils the next requests to a service.
func (w *walk) misbehave() bool {
	s := oneOf(w, append(slices.Clone(w.services), w.stripe.service, w.stripe.service, w.warehouse.service, w.warehouse.service, w.shop.service, w.courier.service)...)
	s.flaky, s.dice = oneOf(w, 1, 1, 2, 3, 8), w.stream("mishaps", w.turnName)
	if s == w.warehouse.service && w.chance(10) {
		w.warehouse.deaf = true
	}
	return true
}

func (w *walk) garble() bool {
	w.garbleAt(oneOf(w, w.settings.gateways...))
	return true
}

// garbleAt spoils a gateway's reads for a while, sometimes for so long that the program must ask a person.
func (w *walk) garbleAt(g *gateway) {
	g.garblesFor = oneOf(w, time.Second, time.Minute, 10*time.Minute, 2*time.Hour)
}

// kill is SIGKILL for the server or for the second relay.
func (w *walk) kill() bool {
	w.box.kill(w.chance(70), w.chance(50), oneOf(w, 0, 1+w.dice.IntN(100)))
	return true
}

// cutPower lets the power go now, or in the middle of the next writes.
func (w *walk) cutPower() bool {
	w.box.cutPowerAfter(oneOf(w, 0, 1+w.dice.IntN(30), 1+w.dice.IntN(300)))
	return true
}

func (w *walk) longBlackout() bool {
	w.box.cutPowerAfter(0)
	w.box.darkTill = time.Now().Add(oneOf(w, 5*time.Hour, 20*time.Hour, 30*time.Hour, 4*day))
	return true
}

func (w *walk) fillDisk() bool {
	w.box.fill(oneOf(w, time.Minute, time.Hour, 6*time.Hour))
	w.rough = true
	w.lapses = append(w.lapses, time.Now())
	w.tellRecent("the disk is full")
	return true
}

func (w *walk) stepClock() bool {
	w.box.setSkew(oneOf(w, 2*time.Minute, 3*time.Hour, 30*time.Hour, 20*day) * oneOf[time.Duration](w, -1, 1))
	w.misdatedTill, w.rough = later(w.misdatedTill, time.Now().Add(w.box.skew.Abs())), true
	w.tellRecent("the clock steps")
	return true
}

func (w *walk) setClock() bool {
	if w.box.skew == 0 {
		return false
	}
	w.tellRecent("the clock is set right")
	w.misdatedTill, w.rough = later(w.misdatedTill, time.Now().Add(w.box.skew.Abs())), true
	w.box.setSkew(0)
	return true
}

func later(a, b time.Time) time.Time { return slices.MaxFunc([]time.Time{a, b}, time.Time.Compare) }

// listWasRead notes the end of a long stop, which is a day without a whole list.
func (w *walk) listWasRead(source string) {
	if w.box.impaired() { // it could not be stored
		return
	}
	if last := w.listReadAt[source]; !last.IsZero() && time.Since(last) > day-2*time.Hour {
		w.stoppedTill = time.Now().Add(time.Minute)
	}
	w.listReadAt[source] = time.Now()
}

// afterLongStop reports whether the program may hold an order because it was paid during a long stop.
func (w *walk) afterLongStop(o *order) bool {
	unread := slices.ContainsFunc([]string{"woo", "stripe"}, func(source string) bool { return time.Since(w.listReadAt[source]) > day-2*time.Hour })
	return unread || w.stoppedTill.After(o.soldAt) || w.misdatedTill.After(o.soldAt) || o.compared
}

// strike carries out a gateway's plan against the box.
func (w *walk) strike(p plan) {
	if p == kills {
		w.box.kill(true, true, 0)
	} else {
		w.box.cutPowerAfter(0)
	}
}

// died follows each kill, power cut and full disk. What a list had brought may not have been committed.
func (w *walk) died(how string) {
	w.counts.add(how)
	w.lapses = append(w.lapses, time.Now())
	w.rough = true
	for _, l := range w.post {
		l.listed, l.perhaps = false, l.perhaps || l.listed
	}
	w.tellRecent(how)
}
