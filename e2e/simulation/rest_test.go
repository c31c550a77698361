//go:build integration

package simulation

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"
)

// patience is how long work may wait while nothing stands in its way. A wait that began under a wrong clock may end a day late.
const patience = 30 * time.Hour

// rest waits until the program has nothing to do by itself. It reports false if the box is off for long, or its disk is full.
func (w *walk) rest() bool {
	began := time.Now()
	for pause := 1500 * time.Millisecond; ; pause = min(2*pause, time.Hour) {
		w.pass(pause)
		if w.box.impaired() {
			return false
		}
		starts := w.box.starts
		busy := w.glance()
		if busy == "" && starts == w.box.starts && w.box.up() && time.Since(w.box.startedAt) > startTakes && !w.learnListed() {
			break
		}
		if time.Since(began) > patience {
			w.giveUpRun(neverEnds, "%s", busy)
		}
	}
	if w.rough || w.down || w.box.skew != 0 || time.Now().Before(w.shop.leftAloneTill) {
		w.troubledAt = time.Now()
	}
	w.rough = false
	w.judgeList()
	return true
}

// learnListed notes what the lists have brought a program that is at rest, and reports whether that is news.
func (w *walk) learnListed() bool {
	news := those(w.post, func(l *letter) bool { return l.listed && !l.known })
	for _, l := range news {
		w.tell(l.payment.order, "  a list has brought: %s", l.about)
		w.counts.add("found in a list")
		w.learn(l)
	}
	return len(news) > 0
}

// glance reads the tickets that may have changed, and judges the sends so far. It names work that is left, or is "".
func (w *walk) glance() (busy string) {
	w.stirred = false
	busy = w.readInbox()
	reread := false
	open := map[string][]ticket{}
	onRail := append(items[ticket](w.box, "/api/tickets?status=pending&"), items[ticket](w.box, "/api/tickets?status=processing&")...)
	for _, t := range onRail {
		w.counts.add("ticket " + t.Status)
		open[t.OrderID] = append(open[t.OrderID], t)
	}
	for _, o := range w.orders {
		was := those(slices.Concat(o.tickets, o.handovers), ticket.onRail)
		for _, t := range open[o.id] { // a ticket may learn of the restore at a later try, and keep its status
			w.noteCompared(o, t)
		}
		slices.SortFunc(was, byID)
		slices.SortFunc(open[o.id], byID)
		o.shaken = o.shaken || ((w.rough || w.down) && (o.changed || len(was) > 0))
		same := slices.EqualFunc(was, open[o.id], func(a, b ticket) bool { return a.ID == b.ID && a.Status == b.Status && a.AcceptedAt == b.AcceptedAt })
		if o.changed || !same {
			w.readTickets(o)
			reread = true
		}
	}
	if reread || w.rough { // the mugs of an order move only with its tickets
		w.readMugs()
	}
	w.judgeSends()
	if i := slices.IndexFunc(onRail, w.moves); i >= 0 {
		busy = fmt.Sprintf("the ticket %+v is open", onRail[i])
		if w.byID[onRail[i].OrderID] != nil {
			busy += "\n" + strings.Join(w.byID[onRail[i].OrderID].story, "\n")
		}
	}
	return busy
}

// readInbox names a delivery that keeps the program busy, or is "". It does not ask while none can have come.
func (w *walk) readInbox() (busy string) {
	mayHaveCome := w.broughtAt.Add(time.Second).After(w.inboxReadAt)
	if !mayHaveCome && !w.unread && !w.rough {
		return ""
	}
	w.unread, w.inboxReadAt = false, time.Now()
	for _, d := range items[delivery](w.box, "/api/deliveries?state=waiting&") {
		w.unread = true
		if d.Tries == 0 || !w.down {
			busy = fmt.Sprintf("the delivery %+v waits", d)
		}
	}
	if w.readAside() {
		busy = "deliveries are read again"
	}
	return busy
}

func byID(a, b ticket) int { return a.ID - b.ID }

func (w *walk) readTickets(o *order) {
	before := slices.Concat(o.tickets, o.handovers)
	all := items[ticket](w.box, "/api/tickets?order_id="+url.QueryEscape(o.id)+"&")
	o.tickets, o.handovers = those(all, func(t ticket) bool { return !t.handsOn() }), those(all, ticket.handsOn)
	for _, t := range all {
		if !slices.ContainsFunc(before, func(old ticket) bool { return old.ID == t.ID && old.Status == t.Status }) {
			o.changed = true
			w.counts.add("ticket " + t.Status)
			w.noteCompared(o, t)
			if t.stopped() && t.refund() {
				o.mustAsk = ""
			}
			if t.stopped() {
				w.tell(o, "  %s is %s: %s", t.Key, t.Status, t.Detail)
			}
		}
		if (o.soldOut && o.whole == nil && t.Key == "refund:"+o.id && o.standing == accepted) || o.takenBackBy(t, w.settings) {
			w.tell(o, "a line is sold out, so the order is taken back")
			o.takenBack = true
			o.oweAll()
		}
	}
}

// noteCompared marks an order that the program takes for one of a restore's gap, because a slow clock has dated it so.
func (w *walk) noteCompared(o *order, t ticket) {
	if o.misdated && !w.caughtUpAt.IsZero() && strings.Contains(t.Detail, "restored") {
		o.compared = true
	}
}

// takenBackBy reports whether a ticket is the rejected line for which the program must take its order back.
func (o *order) takenBackBy(t ticket, s settings) bool {
	return s.compensate && o.whole == nil && strings.HasSuffix(t.Key, ":GONE") && (t.Status == "dead" || t.Status == "discarded") && strings.Contains(t.Detail, "out_of_stock")
}

// readAside has the staff retry the deliveries that an outage of days has set aside, and reports whether there were any.
func (w *walk) readAside() bool {
	aside := items[delivery](w.box, "/api/deliveries?state=aside&")
	w.unread = w.unread || len(aside) > 0
	for _, d := range aside {
		if strings.Contains(d.Reason, stagingSite) {
			w.must(w.box.post("/api/deliveries/close", object{"ids": []int{d.ID}}))
			w.countQuestion("a message comes from a copy of the shop", true)
			return true
		}
		tried := time.UnixMilli(d.SettledAt).Sub(time.UnixMilli(d.ReceivedAt))
		if time.Since(w.misdatedTill) < 4*day { // its times tell nothing, and the later tries are an hour apart
			tried = time.Duration(d.Tries) * time.Hour
		}
		if tried < 3*day-2*time.Hour {
			w.giveUpRun(needlessQuestion, "the delivery %+v is set aside", d)
		}
		if !w.down {
			w.countQuestion("a vendor could not be asked about a message for three days", true)
			w.box.post(fmt.Sprintf("/api/deliveries/%d/retry", d.ID), object{})
		}
	}
	return len(aside) > 0 && !w.down
}

// moves reports whether a ticket will get on by itself.
func (w *walk) moves(t ticket) bool {
	switch target := t.target(); {
	case !t.onRail() || t.AcceptedAt != 0 || target == "centre":
		return false
	case t.Status == "processing":
		return true
	case t.handsOn():
		return !w.down && !slices.ContainsFunc(w.byID[t.OrderID].handovers, func(earlier ticket) bool { return earlier.ID < t.ID && earlier.stopped() })
	case strings.Contains(t.Detail, "can't be told apart") && w.byID[t.OrderID] != nil && slices.ContainsFunc(w.byID[t.OrderID].tickets, ticket.inReview):
		return false
	case w.paused[target] || (target == "release" && w.paused["inventory"]): // a release follows its line
		return false
	case w.settings.ownStock && (target == "inventory" || target == "release") && soldAtTill(t.OrderID):
		return true
	case w.restored || (w.byID[t.OrderID] != nil && w.byID[t.OrderID].compared): // it may wait for a look-up at the other target
		return !w.restored && !w.down && !w.warehouse.closed && len(w.paused) == 0
	case t.refund():
		return !w.down || w.settings.noGateway
	}
	return !w.warehouse.closed || (w.settings.ownStock && t.Effect != "message")
}

// look reads the program's side of an order.
func (w *walk) look(o *order) {
	o.changed, o.statement, o.listed = false, statement{}, listedSale{}
	o.stated = w.box.get(o.path("/statement"), &o.statement)
	if !o.arrived {
		w.readTickets(o)
		w.meet(o)
	}
	if len(o.statement.Questions) > 0 || o.standing == held || (!o.eventful && len(o.story)%10 == 0) {
		for _, s := range items[listedSale](w.box, "/api/sales?") {
			if s.OrderID == o.id {
				o.listed = s
			}
		}
	}
	for _, l := range w.unknown(o) {
		if l.source == byMouth && (l.state != l.payout.state || o.shows(l.payout)) {
			l.fate = arrived
			w.learn(l)
			w.readTickets(o) // a check that finds a failure opens a ticket that was done
		}
	}
	w.countQuestions(o)
	o.changed = false
}

// shows reports whether the statement has a refund as it stands at the gateway. A failed one that it never had needs no row.
func (o *order) shows(r *payout) bool {
	if !r.stands() {
		open := slices.ContainsFunc(o.tickets, func(t ticket) bool { return t.Key == r.ticket && t.onRail() && t.WireKey == r.key })
		return !o.counts(r) && !open
	}
	return r.act != "" || slices.ContainsFunc(o.statement.Refunds, func(said statedRefund) bool { return said.State == string(r.state) && o.tellsOf(said, r) })
}

// counts reports whether a refund is in the statement's sums.
func (o *order) counts(r *payout) bool {
	return slices.ContainsFunc(o.statement.Refunds, func(said statedRefund) bool { return said.Counts && o.tellsOf(said, r) })
}

func (o *order) tellsOf(said statedRefund, r *payout) bool {
	return slices.ContainsFunc(said.Movements, func(m movement) bool { return o.behind(m) == r })
}

// meet looks for an order that the program has not shown yet, and judges its decision.
func (w *walk) meet(o *order) {
	var story struct {
		Decision string
		Sale     listedSale
	}
	if o.arrived = w.box.get(o.path(""), &story) && (story.Decision != "" || story.Sale.State != ""); !o.arrived {
		if (o.acknowledged && !w.unread && len(o.payment.payouts) == 0) || (o.acknowledged && !w.unread && o.standing != held) {
			w.fault(o, lostAcknowledged, "the program has acknowledged the order, and does not know it")
		}
		return
	}
	decision := map[string]standing{"inventory": accepted, "refund": refused, "": held}[story.Decision]
	// A box that nothing synchronises takes a step of its clock for a correction, and moves its first start with it.
	seemsOld := story.Sale.Cause == "before go-live" || story.Sale.Cause == "clock in doubt"
	goLiveHasMoved := seemsOld && w.box.timekeeping != keptRight && w.misdatedTill.After(o.soldAt)
	switch {
	case decision == held && o.standing == held && story.Sale.State == "held" && o.firstSight("held"):
		w.countQuestion("an order is held: "+story.Sale.Cause, true)
	case o.twin || decision == o.standing:
	case decision != held:
		w.fault(o, viewDiffers, "it is %s, and should be %s", decision, o.standing)
	case story.Sale.State == "gone" && o.compared:
		w.loseDecision(o)
	case story.Sale.Cause == "after a stop" && w.afterLongStop(o), story.Sale.Cause == "given back" && len(o.payment.payouts) > 0, goLiveHasMoved:
		w.tell(o, "it is held: %s", story.Sale.Cause)
		w.countQuestion("an order is held: "+story.Sale.Cause, !goLiveHasMoved)
		o.wanted = o.standing
		if !o.compared || o.onlyLooksOld { // no lost file has decided an order that only looks older than the restore
			o.standing, o.whole = held, nil
		}
	default:
		w.fault(o, needlessQuestion, "it is %s for the cause %q, and should be %s", story.Sale.State, story.Sale.Cause, o.standing)
	}
}
