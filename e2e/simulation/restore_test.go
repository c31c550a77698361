//go:build integration

package simulation

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// gap is what has happened since a backup, which the restored file will not know.
type gap struct {
	firstStep int
	beganAt   time.Time
	letters   []*letter
	requests  []request
	undone    map[string]promise // the parts that were undone, by their ids, as they were before

	replacedRead  bool // the restore has compared the backup with the whole file that it replaced
	entersPercent int  // the chance that the staff press "Enter it again" for an order's lost money
}

// restore makes a backup, lets the shop go on for a while, and goes back to the backup. The file that it replaces may be
// lost with its disk. Senders and staff then repeat what they did, as the manual says.
func (w *walk) restore() bool {
	if !w.mayRestore() {
		return false
	}
	backup := w.box.backUp()
	before := w.beginGap()
	for round := range w.dice.IntN(8) {
		end := w.turn("round ", round)
		w.pass(w.upTo(time.Hour))
		w.live(inGap)
		end()
	}
	fileLost, twice := w.chance(40), w.chance(40)
	if !fileLost && !twice {
		w.actBeforeRestore()
	}
	w.comeToRest()
	if twice {
		w.restoreInVain(backup, before.till)
		fileLost = true
		w.box.restore(backup, fileLost) // which starts that copy once more
		w.offline, w.warehouse.closed = false, false
	} else {
		w.box.restore(backup, fileLost)
	}
	w.box.remove(backup + "*")
	w.gap.replacedRead = !fileLost
	w.goBack(before, fileLost)
	return true
}

// atBackup is the shop as a backup has it.
type atBackup struct {
	till   counter
	paused []string // targets
	known  []*order
	busy   []*order // they have work on the rail
}

func (w *walk) mayRestore() bool {
	return !w.settings.noGateway && w.box.skew == 0 && !w.box.impaired() && !time.Now().Before(w.noMendTill)
}

// beginGap follows a backup.
func (w *walk) beginGap() atBackup {
	before := atBackup{till: w.till, paused: slices.Sorted(maps.Keys(w.paused))}
	before.known = those(w.orders, func(o *order) bool { return o.arrived })
	before.busy = those(w.orders, func(o *order) bool { return slices.ContainsFunc(o.tickets, ticket.onRail) })
	w.tellRecent("a backup is made")
	w.n++
	w.gap = &gap{firstStep: w.n, beganAt: time.Now(), undone: map[string]promise{}, entersPercent: 60}
	return before
}

// comeToRest ends the outages, and lets the program finish its work.
func (w *walk) comeToRest() {
	for w.mend(); !w.rest(); {
		w.pass(time.Hour)
	}
	w.settle()
}

// goBack starts the restored file, and has senders and staff catch up.
func (w *walk) goBack(before atBackup, fileLost bool) {
	w.loseDeeds(before.till)
	g := w.gap
	w.gap, w.restored, w.rough, w.requests = nil, true, true, nil
	decided := those(w.orders, func(o *order) bool { return o.judged() && o.arrived && o.standing != held && o.wanted == "" })
	for _, o := range w.orders {
		inGap := o.touched >= g.firstStep || slices.Contains(before.busy, o)
		o.eventful, o.compared, o.arrived = o.eventful || inGap, true, slices.Contains(before.known, o)
		o.acknowledged = o.arrived
		o.onlyLooksOld, o.replacedRead = false, g.replacedRead
		o.loseEvidence(g.beganAt)
		w.tell(o, "the backup is restored; the replaced file is lost: %v", fileLost)
	}
	for _, o := range w.past {
		o.compared = true
	}
	if !fileLost {
		w.noteDifferences()
	}
	if g.replacedRead {
		w.judgeLostNotes(g)
		w.judgeLostDecisions(g, decided)
	}
	w.changeAddress() // while the box is off
	w.box.start()
	for _, target := range before.paused {
		w.must(w.box.post("/api/targets/"+target+"/resume", object{}))
	}
	if !fileLost {
		w.dismissLostReturns()
	}
	w.catchUp(g)
	w.restored = false
	w.box.mustRun("restore", "--caught-up", "--yes")
	w.caughtUpAt = time.Now()
}

// releaseList lets the refunds go that have joined the list of a restore after the catch-up.
func (w *walk) releaseList() {
	for _, o := range w.orders {
		if slices.ContainsFunc(o.tickets, ticket.awaitsCatchUp) {
			w.tell(o, "the staff release the list of the restore again")
		}
	}
	w.box.mustRun("restore", "--caught-up", "--yes")
	w.counts.add("the list of a restore is released again")
}

// restoreInVain sells on a copy of the backup that is lost too. That copy reaches nothing outside, but it prints numbers.
func (w *walk) restoreInVain(backup string, till counter) {
	w.box.restore(backup, true)
	w.loseDeeds(till)
	w.offline, w.warehouse.closed = true, true
	w.box.start()
	for range 3 {
		w.ringUp()
	}
	w.box.heal()
	w.box.stop()
	w.counts.add("one backup is restored twice")
}

// catchUp repeats the gap. The vendors repeat nothing that their lists have.
func (w *walk) catchUp(g *gap) {
	for _, l := range g.letters {
		l.known, l.listed, l.perhaps, l.fate = false, false, false, lost
		if l.source == byMouth {
			l.fate = late
		}
	}
	for _, l := range g.letters {
		for !l.inAList() && l.source != byMouth && !w.deliver(l) {
			w.pass(time.Minute)
		}
	}
	w.readLists()
	for _, o := range w.orders {
		w.look(o)
		if o.wanted != "" && o.standing != held {
			w.must(w.box.post("/api/orders/decide", object{"orders": []string{o.id}, "choice": map[standing]string{accepted: "accept", refused: "refund"}[o.wanted]}))
			o.wanted = ""
		}
	}
	w.enterSomeLostMoney(g)
	for _, r := range g.lasting() {
		w.pass(time.Minute)
		w.enterAgain(g, r)
	}
	w.pass(time.Minute)
	w.glance()
}

// lasting lists the acts of the gap, but for a part that was entered and undone in it.
func (g *gap) lasting() []request {
	slips := map[any]bool{}
	for _, r := range g.requests {
		id, _ := r.body["id"].(string)
		_, undone := g.undone[id]
		if undone && strings.HasSuffix(r.path, "/refunds") {
			slips[id] = true
		}
	}
	return those(g.requests, func(r request) bool { return !slips[r.body["id"]] })
}

// giveUpInstead is for a part from before the backup that was undone in the gap. The restored file can't know that nothing
// of it has left, and refuses to undo it. So its articles stay back, and the staff give its money up.
func (w *walk) giveUpInstead(o *order, was promise) request {
	p := o.byID[was.id]
	*p = was
	p.dropped = p.amount
	o.mugsBack, o.mugsKept = o.mugsBack+p.mugs, o.mugsKept+p.kept
	return request{o, o.path("/acts"), object{"id": w.newID("A"), "do": "give_up", "return": was.id, "reason": "asked"}}
}

// enterAgain repeats an act of the gap under its id. The staff first settle a refund that the program can't look up.
func (w *walk) enterAgain(g *gap, r request) {
	o := r.order
	if o.decisionLost && o.standing == held { // an order without a decision takes no act
		return
	}
	a := w.postAct(o, r.path, r.body)
	w.tell(o, "the staff enter %v again: %.200v", r.body, a)
	if !a.taken() && strings.HasSuffix(r.path, "/undo") {
		r = w.giveUpInstead(o, g.undone[r.body["id"].(string)])
		a = w.box.post(r.path, r.body)
		w.tell(o, "the staff give it up instead: %.200v", a)
	}
	for tries := 0; !a.taken() && tries < 3 && (strings.Contains(string(a.body), "may have been") || strings.Contains(string(a.body), "unknown")); tries++ {
		w.pass(10 * time.Minute)
		w.readTickets(o)
		for _, t := range those(o.tickets, func(t ticket) bool { return t.refund() && t.Status == "review" && o.made(t) == nil }) {
			w.onTicket(o, t, "resolve", object{"happened": false})
		}
		a = w.box.post(r.path, r.body)
		w.tell(o, "the staff try once more: %.200v", a)
	}
	if !a.taken() && !strings.Contains(string(a.body), "lacks nothing") {
		w.fault(o, refusesWork, "an act that the restore has lost can't be entered again: %v", a)
	}
}

// pulledSince reports whether the program has read a source's list after a time. It may date that by its own clock or the vendor's.
func (w *walk) pulledSince(s source, since time.Time) bool {
	clock := w.shop.clock
	if s.Name == "stripe" {
		clock = w.stripe.clock
	}
	isRecent := func(ahead time.Duration) bool {
		at := time.UnixMilli(s.PulledAt).Add(-ahead)
		return !at.Before(since.Add(-time.Second)) && !at.After(time.Now())
	}
	return !w.listReadAt[s.Name].Before(since) && slices.ContainsFunc([]time.Duration{w.box.bias, clock.ahead, clock.headerAhead()}, isRecent)
}

// readLists waits until the program has read each vendor's list anew. It must then know all that they have.
func (w *walk) readLists() {
	due, since := those(w.post, (*letter).inAList), time.Now()
	if w.restored {
		since = w.box.startedAt
	}
	for pause := 2 * time.Second; slices.ContainsFunc(items[source](w.box, "/api/sources?"), func(s source) bool {
		return (s.Name == "woo" || s.Name == "stripe") && !w.pulledSince(s, since)
	}); pause = min(4*pause, time.Hour) {
		w.mend() // a send may have taken the line down
		w.pass(pause)
		if time.Since(since) > patience {
			w.giveUpRun(neverEnds, "the vendors' lists are not read: %+v", items[source](w.box, "/api/sources?"))
		}
	}
	for !w.rest() {
		w.pass(time.Hour)
	}
	for _, l := range due {
		if !l.known {
			w.tell(l.payment.order, "  the program has read the list that has: %s", l.about)
			w.learn(l)
		}
	}
}
