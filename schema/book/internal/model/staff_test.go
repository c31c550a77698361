package model

import (
	"slices"
	"strconv"

	"comanda/schema/book"
)

// The staff never lie, and say no more than they are asked. They know nothing but the truth about the thing that a
// question shows, so a question that shows the wrong thing gets a true and useless answer.

// amounts are mostly equal, since equal refunds are the ones that can be mistaken for each other.
var amounts = [...]int{300, 300, 600, 300, 150, 900}

// promised is the sum of the first returns that hold.
func (w *world) promised() (sum int) {
	for _, r := range w.promises {
		if r.first == r && !r.givenUp {
			sum += r.amount
		}
	}
	return sum
}

// promise enters a part. The store refuses one above what is left.
func (w *world) promise(s step) bool {
	amount := amounts[s.how%len(amounts)]
	if w.refused || w.promised()+amount > w.total {
		return false
	}
	if len(w.told) > 0 && amountOf(amount).Above(w.statement().Left) {
		w.judgeRefusal(amount)
		return false
	}
	w.tell("The staff promise %[2]d as %[1]v.", w.addReturn(amount, book.ForPart, nil), amount)
	return true
}

// payReturnByHand pays a return, or half of it, of which the staff have no word that it has gone out.
func (w *world) payReturnByHand(s step) bool {
	r := pick(w.promises, s.which, func(r *promise) bool { return w.ticket(r).Open() && w.lacksAsStaffKnow(r.first) > 0 })
	if r == nil {
		return false
	}
	amount := w.lacksAsStaffKnow(r.first)
	if s.how >= 20 && amount >= 300 {
		amount /= 2
	}
	return w.payByHand(s, amount, r.first, r.first.goods)
}

// lacksAsStaffKnow is a first return, less what the staff have paid and what comanda says that it has.
func (w *world) lacksAsStaffKnow(r *promise) int {
	return r.amount - w.sum(func(p *payout) bool {
		return p.pays == r && p.stands() && (!p.isOurs() || p.knownAsOurs() || p.credited)
	})
}

// giveGoodwill gives money back that no return promises.
func (w *world) giveGoodwill(s step) bool {
	amount := amounts[s.which%len(amounts)]
	if w.sum((*payout).stands)+amount > w.total {
		return false
	}
	named := w.goodsFor(amount)
	if w.byLine && s.how%4 == 3 {
		named = goods{unknownSKU, 1}
	}
	return w.payByHand(s, amount, nil, named)
}

func (w *world) payByHand(s step, amount int, pays *promise, named goods) bool {
	how := []way{inCash, atDashboard, inCash, atDashboard, inShopAdmin}[s.how%5]
	if how != inCash && amount > w.heldAtGateway() {
		return false
	}
	if how == inShopAdmin && (w.plugIn == copiesNothing || w.recordedSum()+amount > w.total) {
		return false
	}
	p := w.payOut(how, amount, pays)
	p.goods = named
	if pays == nil {
		w.tell("The staff pay %v, for no return.", p)
	} else {
		w.tell("The staff pay %v, for %v.", p, pays)
	}
	if p.atGateway() {
		w.postGatewayNews(p)
	}
	w.recordAtOnce(p, s)
	return true
}

// openTicketOf is the open ticket of a first return or of its rest, or nil.
func (w *world) openTicketOf(first *promise) *promise {
	return pick(w.promises, 0, func(r *promise) bool { return r.first == first && w.ticket(r).Open() })
}

func (w *world) mayNote(p *payout) bool {
	if p.isOurs() || p.way == byDispute || !p.stands() {
		return false
	}
	if p.noted != 0 || p.credited {
		return false
	}
	return p.pays == nil || w.openTicketOf(p.pays) != nil
}

// note tells comanda of money that the staff have paid: as "paid another way" if it is for a return, and else as a note.
// While our own send is in doubt, the store takes only the note.
func (w *world) note(s step) bool {
	p := pick(w.payouts, s.which, w.mayNote)
	if p == nil {
		return false
	}
	w.noteMoney(p, s.how%2 == 0)
	return true
}

func (w *world) noteMoney(p *payout, withID bool) {
	m := book.Movement{Kind: book.Refunded, Teller: book.Person, Way: book.ByCash, State: book.Done, Amount: strconv.Itoa(p.amount), OwnID: "act-" + strconv.Itoa(len(w.told))}
	how := "as cash"
	if p.atGateway() {
		m.Way, how = book.ByGateway, "without its id"
		if withID {
			m.GatewayID, p.notedByID, how = p.gatewayID, true, "with its id"
		}
	}
	r := w.openTicketOf(p.pays)
	if r != nil && !w.ticket(r).Unknown && p.amount <= r.amount {
		m.Pays, p.credited = r.key, true
		w.tell("The staff say that %v was paid another way: by %v, %s.", r, p, how)
	} else {
		w.tell("The staff note %v, %s.", p, how)
	}
	at := w.moment()
	w.addMovement(m, at)
	p.noted = at.seq
	w.learn(told{row: row{teller: book.Person, state: book.Done, amount: p.amount, of: p, gatewayID: m.GatewayID}, moment: at})
	if p.credited {
		w.endTicket(r)
	}
}

// endTicket ends the ticket of a return that others pay: as done if they pay all of it.
func (w *world) endTicket(r *promise) {
	w.setTicket(r, "done", false)
	paid, _ := w.statement().Return(r.key)
	if paid.Paid.IsZero() {
		w.breaks(wordIsKept, "The staff have said how %v was paid, and the book has nothing paid of it.", r)
	}
	if paid.Money().Above(paid.Paid) {
		w.facts.Tickets[r.index].Status = "discarded"
		w.fresh = false
	}
}

func (w *world) promiseWithKey(key string) *promise { return w.promises[key[0]-'A'] }

// answer has the staff answer one open question.
func (w *world) answer(s step) bool {
	if len(w.told) == 0 && !w.cancelled && !w.held {
		return false
	}
	open := w.statement().Questions
	if len(open) == 0 || w.broken != nil {
		return false
	}
	q := open[s.which%len(open)]
	w.tell("comanda asks: %s", q.Text)
	switch {
	case q.Topic == book.AskInstead:
		w.answerInstead(q)
	case q.Topic == book.AskOurs:
		w.answerOurs(q)
	case q.MayBeSeen():
		w.see(q)
	case slices.Contains(q.Answers, book.ActNo):
		w.answerNo(q)
	default:
		w.answerRest(q)
	}
	return true
}

// shownBy lists the reports that a question shows.
func shownBy(q book.Question) (rows []int64) {
	for _, news := range q.News {
		rows = append(rows, news.Refund)
	}
	if len(rows) == 0 && q.Refund != 0 {
		rows = append(rows, q.Refund)
	}
	return rows
}

// moneyOf is the money that a booked row truly tells of.
func (w *world) moneyOf(seq int64) []*payout {
	t := w.toldAt(seq)
	if t == nil {
		return nil
	}
	return t.tellsOf
}

// paidInPlaceOf reports whether the staff have paid money for a return, and have not said so yet.
func (p *payout) paidInPlaceOf(r *promise) bool {
	return p.pays == r.first && !p.isOurs() && p.stands() && !p.credited
}

func (w *world) answerInstead(q book.Question) {
	r := w.promiseWithKey(q.Return)
	for _, seq := range shownBy(q) {
		paid := slices.DeleteFunc(slices.Clone(w.moneyOf(seq)), func(p *payout) bool { return !p.paidInPlaceOf(r) })
		if len(paid) == 0 {
			continue
		}
		if yesSaysTooMuch(w.toldAt(seq), paid, r) {
			if paid[0].noted == 0 {
				w.noteMoney(paid[0], true)
				return
			}
			seq, paid = paid[0].noted, paid[:1]
		}
		for _, p := range paid {
			p.credited = true
		}
		w.tell("The staff answer: yes, %v was paid in place of %v.", w.toldAt(seq).row, r)
		w.sayPays(r, seq)
		return
	}
	w.answerNo(q)
}

// yesSaysTooMuch reports whether a Yes would be untrue. If only 150 of a rise of 300 were paid for a return of 300, the
// staff enter those 150 as paid another way.
func yesSaysTooMuch(t *told, paid []*payout, r *promise) bool {
	claimed := min(t.amount, r.amount)
	if t.isSum {
		claimed = min(t.rise, r.amount)
	}
	for _, p := range paid {
		claimed -= p.amount
	}
	return claimed > 0
}

func (w *world) sayPays(r *promise, seq int64) {
	w.saidPays = append(w.saidPays, seq)
	w.endRun()
	w.remark(w.statement().Yes(r.key, seq))
	w.endTicket(r)
}

func (w *world) answerNo(q book.Question) {
	r := w.promiseWithKey(q.Return)
	w.tell("The staff answer: no, %v is to go out.", r)
	r.first.saidNo = append(r.first.saidNo, shownBy(q)...)
	w.endRun()
	w.remark(q.No())
	w.answeredNo = append(w.answeredNo, q)
}

func (w *world) answerOurs(q book.Question) {
	r := w.promiseWithKey(q.Return)
	if !slices.Contains(w.moneyOf(q.Refund), r.made) {
		w.see(q)
		return
	}
	w.tell("The staff answer: yes, that is ours.")
	if r.made.heardState == book.Pending {
		w.bookOurs(r.made, book.Pending, r.made.gatewayID)
		return
	}
	r.made.credited = true
	w.sayPays(r, q.Refund)
}

// answerRest sends what a return lacks, as far as the payment covers it. The staff give it up if that would be more than
// they have yet to account for.
func (w *world) answerRest(q book.Question) {
	if q.Return == "" {
		return
	}
	w.seen = append(w.seen, seenQuestion{q, w.moment().seq})
	r := w.promiseWithKey(q.Return)
	stated, _ := w.statement().Return(r.key)
	amount := min(whole(stated.Lacks), whole(w.statement().Room(r.key)))
	accounted := w.sum(func(p *payout) bool { return p.pays == r.first && p.stands() && (p.credited || p.knownAsOurs()) })
	if w.ticket(r).Open() {
		w.setTicket(r, "discarded", false)
	}
	for _, other := range w.promises {
		if other.first == r.first && w.ticket(other).Open() && other.made == nil { // the page shows that it waits
			accounted += other.amount
		}
	}
	if amount > 0 && accounted+amount <= r.first.amount {
		w.tell("The staff send the rest of %v: %[3]d as %[2]v.", r, w.addReturn(amount, book.ForRest, r), amount)
		return
	}
	w.tell("The staff give up what %v lacks.", r)
	r.givenUp, w.fresh = true, false
	w.facts.Returns[r.index].Promise = book.GivenUp
	if w.refused && r.first == r {
		w.facts.Returns[r.index].Promise = book.Waived
	}
}

func (w *world) see(q book.Question) {
	w.tell("The staff see to it.")
	w.endRun()
	w.remark(book.Remark{Says: book.Seen, Word: q.ID})
	w.seen = append(w.seen, seenQuestion{q, w.seq})
}
