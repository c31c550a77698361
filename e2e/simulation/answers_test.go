package simulation

import (
	"fmt"
	"slices"
	"time"
)

// The staff answer from the outside world's books, and never lie.

// behind is the money that one report in a statement tells of. It is nil for a record or a note without money.
func (o *order) behind(m movement) *payout {
	sum := 0
	for _, rec := range o.records() {
		if sum += rec.amount; m.ToldBy == "shop" && (m.OwnID == fmt.Sprint(rec.id) || m.Kind == "sum" && m.Amount == decimal(sum)) {
			return rec.money
		}
	}
	for _, r := range o.payment.payouts { // a key that has expired may have made two
		if m.GatewayID != "" && m.GatewayID == r.id {
			return r
		}
	}
	for _, r := range o.payment.payouts {
		if m.WireKey != "" && m.WireKey == r.key || r.act != "" && (m.OwnID == r.act || m.ToldBy == "person" && m.Pays == r.act) {
			return r
		}
	}
	return nil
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

func (o *order) moneyOf(id int) *payout {
	for _, r := range o.statement.Refunds {
		if slices.ContainsFunc(r.Movements, func(m movement) bool { return m.Seq == id }) {
			return o.money(r)
		}
	}
	return nil
}

// correction finds a shop's record that the statement has misread, and returns the act that sets it right, or nil.
func (w *walk) correction(o *order) func() {
	for _, r := range those(o.statement.Refunds, func(r statedRefund) bool { return !r.Struck }) {
		money := o.money(r)
		for _, m := range r.Movements {
			if m.ToldBy == "shop" && o.behind(m) != money && slices.Contains(r.Joined, m.Seq) {
				return func() { w.mustAct(o, "part", object{"refund": m.Seq}) }
			}
		}
		if !r.Counts || slices.ContainsFunc(r.Movements, func(m movement) bool { return m.ToldBy != "shop" }) {
			continue
		}
		if money == nil || !money.stands() {
			return func() { w.mustAct(o, "strike", object{"refund": r.ID}) }
		}
		for _, other := range o.statement.Refunds {
			if other.ID != r.ID && o.money(other) == money {
				return func() { w.mustAct(o, "join", object{"refund": r.ID, "with": other.ID}) }
			}
		}
	}
	return nil
}

// correct leaves alone each order that the program must get right by itself.
func (w *walk) correct(o *order) bool {
	fix := w.correction(o)
	if fix == nil || !o.misleading() {
		return false
	}
	o.eventful = true
	fix()
	return true
}

func (w *walk) correctOne() bool {
	o := w.order(func(o *order) bool { return o.misleading() && w.correction(o) != nil })
	return o != nil && w.correct(o)
}

func (w *walk) answerOne() bool {
	o := w.order(func(o *order) bool { return len(o.statement.Questions) > 0 })
	return o != nil && (w.correct(o) || w.answer(o))
}

// answer answers one of an order's questions. A refund in place of the program's is mentioned first.
func (w *walk) answer(o *order) bool {
	questions := slices.Clone(o.statement.Questions)
	w.dice.Shuffle(len(questions), func(i, j int) { questions[i], questions[j] = questions[j], questions[i] })
	for _, q := range append(those(questions, o.isYes), questions...) {
		do := w.choose(o, q)
		if do == "" {
			continue
		}
		w.tell(o, "the program asks (%s): %s", q.Topic, q.Text)
		w.counts.add("question: " + q.Topic)
		p := o.promiseOf(q.Return)
		if q.Return == "" {
			p = o.whole
		}
		id := w.act(o, do, object{"question": q.ID})
		switch {
		case id == "":
			if w.look(o); slices.ContainsFunc(o.statement.Questions, func(still question) bool { return still.ID == q.ID }) {
				w.fault(o, viewDiffers, "the answer %s is offered, and refused", do)
				return false
			}
		case do == "give_up":
			o.giveUp(q.Return)
		default:
			o.byID[id] = p
		}
		return true
	}
	return false
}

func (o *order) isYes(q question) bool {
	r := o.moneyOf(q.Refund)
	return q.Topic == "instead" && r != nil && r.stands() && r.key == "" && r.pays != nil && r.pays == o.promiseOf(q.Return)
}

// choose is the true answer among those offered, or "" if the staff must wait for news.
func (w *walk) choose(o *order, q question) string {
	if o.payment.summed() && !w.told(o) {
		return ""
	}
	var wanted []string
	switch q.Topic {
	case "instead":
		if wanted = []string{"no", "rest"}; o.isYes(q) {
			wanted = []string{"yes"}
		} else if r := o.moneyOf(q.Refund); r == nil || !r.stands() {
			return ""
		}
	case "ours":
		r := o.moneyOf(q.Refund)
		if wanted = []string{"seen"}; r != nil && slices.ContainsFunc(o.tickets, func(t ticket) bool { return t.ID == q.TicketID && t.Key == r.ticket }) {
			wanted = []string{"yes"}
		}
	case "missing":
		if wanted = []string{"seen"}; o.moneyOf(q.Refund) == nil || !o.moneyOf(q.Refund).stands() {
			wanted = []string{"strike"}
		}
	case "rest", "uncovered":
		if wanted = []string{"rest", "give_up"}; !w.told(o) {
			return ""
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
	if w.awaitList(o) || w.correct(o) || w.answer(o) || w.seeToHandovers(o) {
		return true
	}
	if w.makeReal(o) {
		w.counts.add(realPayment)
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
		return w.quiet(o) && len(joined(o)) > 0 && !o.misleading() && int(joined(o)[0].Amount) < o.free()
	})
	if o == nil {
		return false
	}
	r := joined(o)[0]
	w.mustAct(o, "part", object{"refund": r.Joined[0]})
	w.mustAct(o, "join", object{"refund": r.Joined[0], "with": r.ID})
	return true
}
