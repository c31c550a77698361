//go:build integration

package simulation

import (
	"fmt"
	"slices"
	"time"
)

// The staff do nothing about an order's sums unless the program asks them something. They then look at the shop, the gateway
// and the drawer, and never lie.

// behind is the money that one report in a statement tells of. It is nil for a record or a note without money.
func (o *order) behind(m movement) *payout {
	if rec := o.recordBehind(m); rec != nil {
		return rec.money
	}
	for _, r := range o.payment.payouts { // a key that has expired may have made two
		if m.GatewayID != "" && m.GatewayID == r.id {
			return r
		}
	}
	for _, r := range o.payment.payouts {
		if (m.WireKey != "" && m.WireKey == r.key) || (r.act != "" && (m.OwnID == r.act || (m.ToldBy == "person" && m.Pays == r.act))) {
			return r
		}
	}
	return nil
}

// recordBehind is the shop's record that a report tells of, or nil. For a sum it is the cash that has raised it, or else the
// last record in it.
func (o *order) recordBehind(m movement) *record {
	if m.ToldBy != "shop" {
		return nil
	}
	for _, rec := range o.records() {
		if m.OwnID == fmt.Sprint(rec.id) {
			return rec
		}
	}
	if !o.payment.summed() {
		return nil
	}
	var found *record
	for _, l := range o.payment.sale.letters {
		if l.known && len(l.records) > 0 && m.Amount == decimal(l.sum) {
			found = l.records[len(l.records)-1]
			for _, rec := range l.records {
				if rec.money.id == "" && rec.heardIn == l {
					return rec
				}
			}
			if o.isToldAgain(m) { // the cash is behind the later report
				break
			}
		}
	}
	return found
}

// isToldAgain reports whether the statement has a later report of the same sum.
func (o *order) isToldAgain(sum movement) bool {
	isLater := func(m movement) bool { return m.ToldBy == "shop" && m.Amount == sum.Amount && m.Seq > sum.Seq }
	return slices.ContainsFunc(o.statement.Refunds, func(r statedRefund) bool { return slices.ContainsFunc(r.Movements, isLater) })
}

// report finds a report of the statement by its number.
func (o *order) report(seq int) movement { return o.statement.report(seq) }

func (s statement) report(seq int) movement {
	for _, r := range s.Refunds {
		for _, m := range r.Movements {
			if m.Seq == seq {
				return m
			}
		}
	}
	return movement{}
}

// money is the payout that a refund in the statement stands for: that of its most trusted report.
func (o *order) money(r statedRefund) *payout {
	for _, m := range r.Movements {
		if m.ToldBy != "shop" {
			return o.behind(m)
		}
	}
	return o.behind(r.Movements[0])
}

func (o *order) moneyOf(seq int) *payout { return o.behind(o.report(seq)) }

// correct sets one of the shop's records right on the page of an order that has a question about its sums, and reports
// whether it has. It leaves alone what the program must get right by itself.
func (w *walk) correct(o *order) bool {
	low, high := w.leeway(o)
	if (low == 0 && high == 0) || !slices.ContainsFunc(o.statement.Questions, question.aboutSums) {
		return false
	}
	if o.payment.summed() && !o.payment.sale.fellAt.IsZero() { // a rise after a fall is no single record that could be parted
		return false
	}
	for _, r := range those(o.statement.Refunds, func(r statedRefund) bool { return !r.Struck }) {
		money := o.money(r)
		for _, seq := range r.Joined {
			rec := o.recordBehind(o.report(seq))
			isOtherMoney := rec != nil && o.isOwnRefund(rec) && rec.money != money
			if isOtherMoney && !o.isInAnotherSum(rec.money) {
				rec.explained = rec.money != nil
				return w.mustAct(o, "part", object{"refund": seq}) != ""
			}
		}
		shopsWord := !slices.ContainsFunc(r.Movements, func(m movement) bool { return m.ToldBy != "shop" })
		if !r.Counts || !shopsWord {
			continue
		}
		if money == nil || !money.stands() {
			return w.mustAct(o, "strike", object{"refund": r.ID}) != ""
		}
		for _, other := range o.statement.Refunds {
			if other.ID != r.ID && o.money(other) == money {
				return w.mustAct(o, "join", object{"refund": r.ID, "with": other.ID}) != ""
			}
		}
	}
	return false
}

// isInAnotherSum reports whether the staff have already named one of a shop's sums as some cash. Cash can be behind two sums,
// such as a late 600 and the 300 that remain after a failure. Staff who named both would tell of it twice.
func (o *order) isInAnotherSum(cash *payout) bool {
	if cash == nil || cash.pays == nil || !o.payment.summed() {
		return false
	}
	ofItsPromise := func(key string) bool { return o.promiseOf(key) == cash.pays }
	byOthers := func(m movement) bool { return m.ToldBy != "shop" }
	return slices.ContainsFunc(o.statement.Refunds, func(r statedRefund) bool {
		isOnlyAtShop := !slices.ContainsFunc(r.Movements, byOthers)
		return r.Counts && isOnlyAtShop && int(r.Amount) >= cash.amount && slices.ContainsFunc(r.Pays, ofItsPromise)
	})
}

// isOwnRefund reports whether a record is the copy of no refund at the gateway.
func (o *order) isOwnRefund(rec *record) bool { return rec.money == nil || rec.money.id == "" }

func (w *walk) answerOne() bool {
	o := w.order(func(o *order) bool { return len(o.statement.Questions) > 0 })
	return o != nil && w.answer(o)
}

// answer answers one of an order's questions. A refund in place of the program's is mentioned first.
func (w *walk) answer(o *order) bool {
	if !slices.ContainsFunc(o.statement.Questions, o.isYes) && w.correct(o) {
		return true
	}
	questions := slices.Clone(o.statement.Questions)
	w.dice.Shuffle(len(questions), func(i, j int) { questions[i], questions[j] = questions[j], questions[i] })
	for _, q := range append(those(questions, o.isYes), questions...) {
		do := w.choose(o, q)
		if do == "" {
			continue
		}
		p := o.promiseOf(q.Return)
		if q.Return == "" {
			p = o.whole
		}
		details := object{"question": q.ID}
		if seq := o.inItsPlace(q); seq != 0 {
			details["refund"] = seq
		}
		id := w.act(o, do, details)
		switch {
		case id == "":
			w.look(o)
			if slices.ContainsFunc(o.statement.Questions, func(still question) bool { return still.ID == q.ID }) {
				w.fault(o, viewDiffers, "the answer %s is offered, and refused", do)
				return false
			}
		case do == "give_up" && w.asksForPaidMoney(o, q): // the customer loses nothing
		case do == "give_up":
			o.giveUp(q.Return)
		default:
			o.byID[id] = p
		}
		return true
	}
	return false
}

// inItsPlace is the report among a question's whose money was paid in place of the program's refund, or 0.
func (o *order) inItsPlace(q question) int {
	for _, seq := range q.reports() {
		r := o.moneyOf(seq)
		byHand := r != nil && r.stands() && r.key == ""
		if q.Topic == "instead" && byHand && r.pays != nil && r.pays == o.promiseOf(q.Return) && !o.placedAlready(r, seq) {
			return seq
		}
	}
	return 0
}

// placedAlready reports whether money pays its promise already, as by another report. The half of a return that was paid by
// hand, and noted, was not paid in place of the other half too.
func (o *order) placedAlready(r *payout, seq int) bool {
	ofItsPromise := func(key string) bool { return o.promiseOf(key) == r.pays }
	tellsOfIt := func(m movement) bool { return m.Seq != seq && o.behind(m) == r }
	return slices.ContainsFunc(o.statement.Refunds, func(said statedRefund) bool {
		paysItsPromise := said.Counts && said.Free == 0 && slices.ContainsFunc(said.Pays, ofItsPromise)
		holdsAllOfIt := said.ID == seq && int(said.Amount) >= r.amount // the question is about the other share of a sum's rise
		return paysItsPromise && (holdsAllOfIt || slices.ContainsFunc(said.Movements, tellsOfIt))
	})
}

func (o *order) isYes(q question) bool { return o.inItsPlace(q) != 0 }

// choose is the true answer among those offered, or "" if the staff must wait for news.
func (w *walk) choose(o *order, q question) string {
	if o.payment.summed() && !w.told(o) {
		return ""
	}
	var wanted []string
	switch q.Topic {
	case "instead":
		wanted = []string{"no", "rest"}
		if o.isYes(q) {
			wanted = []string{"yes"}
		} else if !w.told(o) && slices.ContainsFunc(o.payment.payouts, func(r *payout) bool { return !r.stands() && !r.buried }) {
			return ""
		}
	case "ours":
		r := o.moneyOf(q.Refund)
		wanted = []string{"seen"}
		if r != nil && slices.ContainsFunc(o.tickets, func(t ticket) bool { return t.ID == q.TicketID && t.Key == r.ticket }) {
			wanted = []string{"yes"}
		}
	case "missing":
		wanted = []string{"seen"}
		if o.moneyOf(q.Refund) == nil || !o.moneyOf(q.Refund).stands() {
			wanted = []string{"strike"}
		}
	case "rest", "uncovered":
		wanted = []string{"rest", "give_up"}
		if !w.told(o) {
			return ""
		}
		if w.asksForPaidMoney(o, q) {
			wanted = []string{"give_up"}
		}
	default:
		wanted = []string{"seen", "no", "rest"}
	}
	for _, do := range wanted {
		if slices.Contains(q.Answers, do) {
			return do
		}
	}
	return ""
}

// seeTo does the next thing that an order needs at closing time, and reports whether there was one.
func (w *walk) seeTo(o *order) bool {
	for _, r := range o.payment.payouts {
		if r.pendingAgain && r.stands() {
			w.failReturned(o, r)
			return true
		}
		if r.state == pending {
			w.end(o, r, succeeded)
			return true
		}
	}
	for _, l := range those(w.unknown(o), func(l *letter) bool { return l.source == byMouth }) {
		if w.passOn(l) {
			return true
		}
	}
	if slices.ContainsFunc(o.tickets, func(t ticket) bool { return t.onRail() && t.AcceptedAt != 0 }) {
		w.pass(20 * time.Minute) // the program looks a pending refund up at least hourly
		return true
	}
	if w.awaitList(o) || w.awaitLook(o) || w.answer(o) || w.seeToHandovers(o) {
		return true
	}
	if w.sendLateOf(o) {
		w.counts.add(lateRefund)
		return true
	}
	if w.seeToLines(o) {
		return true
	}
	if o.standing == held && o.listed.OrderID != "" {
		w.decideOn(o, "refund")
		return o.standing != held
	}
	return slices.ContainsFunc(o.tickets, func(t ticket) bool { return t.refund() && t.stopped() && !o.questioned(t) && w.retryTicket(o, t) })
}

func (w *walk) noteByMistake() bool {
	o := w.order(func(o *order) bool { return w.quiet(o) && o.free() > 70 && o.account == nil })
	if o == nil {
		return false
	}
	id := w.act(o, "note", object{"amount": decimal(70), "way": "cash"})
	o.misnoted = o.misnoted || id != ""
	w.look(o)
	for _, r := range o.statement.Refunds {
		if r.Movements[0].OwnID == id {
			w.mustAct(o, "strike", object{"refund": r.ID})
		}
	}
	return id != ""
}

// partByMistake parts a shop's copy from its refund, and joins the two again.
func (w *walk) partByMistake() bool {
	joined := func(o *order) []statedRefund {
		return those(o.statement.Refunds, func(r statedRefund) bool { return r.Counts && len(r.Joined) > 0 && r.Joined[0] != r.ID })
	}
	o := w.order(func(o *order) bool {
		low, high := w.leeway(o)
		return w.quiet(o) && len(joined(o)) > 0 && low+high == 0 && int(joined(o)[0].Amount) < o.free()
	})
	if o == nil {
		return false
	}
	r := joined(o)[0]
	w.mustAct(o, "part", object{"refund": r.Joined[0]})
	w.mustAct(o, "join", object{"refund": r.Joined[0], "with": r.ID})
	return true
}
