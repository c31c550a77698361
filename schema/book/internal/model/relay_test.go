package model

import (
	"slices"
	"strconv"

	"comanda/schema/book"
)

// outcome is what becomes of a send.
type outcome int

const (
	answeredAtOnce outcome = iota
	answerIsLate           // or lost; the gateway has made the refund
	neverArrived           // comanda can't tell this from a lost answer
)

var outcomes = [...]outcome{answeredAtOnce, answerIsLate, answeredAtOnce, neverArrived, answeredAtOnce, answerIsLate}

// honoursKeys reports whether a send in doubt may be repeated.
func (w *world) honoursKeys() bool { return !w.keyless && !w.throughShop }

// maySend reports whether the relay would take a ticket up. A rejected or failed one stands for a person's retry.
func (w *world) maySend(r *promise) bool {
	t := w.ticket(r)
	if !t.Open() || r.accepted {
		return false
	}
	if w.honoursKeys() {
		return true
	}
	// Without a key, one refund of a payment is without its id at a time.
	return !slices.ContainsFunc(w.promises, func(other *promise) bool { return w.ticket(other).Unknown && !other.accepted })
}

// send reads first, asks the gate, and sends.
func (w *world) send(s step) bool {
	r := pick(w.promises, s.which, w.maySend)
	if r == nil {
		return false
	}
	w.readFirst(r, s.how >= 18)
	if !w.maySend(r) { // the list has settled it
		return true
	}
	objection := w.statement().Gate(r.key)
	if objection != nil {
		w.tell("The gate holds %v: %s.", r, objection.Text)
		w.judgeHolding(r, objection)
		return true
	}
	w.tell("The gate lets %v go.", r)
	w.judgeSend(r)
	if w.broken == nil {
		w.carry(r, outcomes[s.how%len(outcomes)], s)
	}
	return true
}

func (w *world) readFirst(r *promise, shopIsAway bool) {
	if w.readable && !shopIsAway {
		w.noteHeader(r, book.DateOfRecords, book.Shop)
		w.hear(w.shopRecords("the shop's list", true))
	}
	if w.lists {
		list := w.gatewayList()
		if len(list.rows) > 0 {
			w.noteHeader(r, book.DateOfResponse, book.Gateway)
		}
		w.hear(list)
	}
}

func (w *world) carry(r *promise, fate outcome, s step) {
	w.endRun()
	began := w.moment()
	t := &w.facts.Tickets[r.index]
	if r.wireKey == "" || (r.made != nil && r.made.booked == book.Failed) {
		r.keys++
		r.wireKey, r.made, t.SentSeq = "key-"+r.key+strconv.Itoa(r.keys), nil, 0
	}
	if t.SentSeq == 0 {
		r.firstTried = began
	}
	if !t.Unknown { // the store forgets the earlier sends, which are known to have made nothing
		t.SentSeq, t.SentAt, r.began = began.seq, began.at, began
	}
	w.setTicket(r, "pending", true)
	w.now += 100
	switch {
	case fate == neverArrived:
		w.tell("The send never reaches the gateway.")
		return
	case r.made != nil:
		w.tell("The gateway knows the key, and makes no second refund.")
	case r.amount > w.heldAtGateway():
		w.tell("The gateway rejects it, since too little of the payment is left.")
		w.setTicket(r, "dead", false)
		return
	default:
		w.makeOurs(r, s)
	}
	w.now += 100
	if fate == answeredAtOnce {
		w.bookAnswer(r.made)
	} else {
		w.tell("No answer comes.")
	}
}

func (w *world) makeOurs(r *promise, s step) {
	p := w.payOut(byComanda, r.amount, r.first)
	p.ticket, p.wireKey, r.made = r, r.wireKey, p
	p.firstTried, p.began = r.firstTried, r.began
	w.tell("The gateway makes %v.", p)
	w.postGatewayNews(p)
	w.recordAtOnce(p, s)
}

// settle ends the doubt about a send, by its late answer or by a look-up. Where no key can be looked up, a lost answer
// leaves the ticket to a person.
func (w *world) settle(s step) bool {
	r := pick(w.promises, s.which, func(r *promise) bool { return w.ticket(r).Unknown })
	if r == nil {
		return false
	}
	leftToPerson := w.ticket(r).Status == "review"
	answerIsLost := w.keyless && !w.throughShop && !r.accepted && s.how%2 == 1
	switch {
	case answerIsLost && !leftToPerson:
		w.tell("The answer for %v is lost for good, and its ticket is left to a person.", r)
		w.ordinary = false
		w.setTicket(r, "review", true)
		w.readFirst(r, true)
	case r.made == nil:
		w.tell("It turns out that the send of %v has made no refund.", r)
		w.setTicket(r, "pending", false)
		w.endRun()
	case leftToPerson || r.made.booked == r.made.state:
		return false
	default:
		w.bookAnswer(r.made)
	}
	return true
}

func (w *world) bookAnswer(p *payout) {
	w.tell("comanda learns that %v is %s.", p, p.state)
	w.noteResponse(p)
	receipt, state := p.gatewayID, p.state
	if w.throughShop { // the shop never learns of a failure
		receipt, state = p.record.id, book.Done
	}
	w.bookOurs(p, state, receipt)
	if p.heardState == book.Failed && w.tiesToTicket(w.gatewayRow(p)) { // news that had come before the answer
		w.bookOurs(p, book.Failed, receipt)
	}
}

// settleByNews applies a vendor's row to the ticket that has its key or its id.
func (w *world) settleByNews(r row) {
	p := r.of
	if p == nil || !p.isOurs() || r.state == book.Reported || p.ticket.made != p {
		return
	}
	hasReceipt := r.teller == book.Gateway && r.gatewayID == p.receipt
	if r.wireKey == "" && !hasReceipt {
		return
	}
	receipt := p.receipt
	if r.teller == book.Gateway && receipt == "" {
		receipt = r.gatewayID
	}
	w.bookOurs(p, r.state, receipt)
}

// bookOurs writes our own row of a refund, and moves its ticket.
func (w *world) bookOurs(p *payout, state book.Progress, receipt string) {
	if !further(state, p.booked) {
		return
	}
	w.endRun()
	r, at := p.ticket, w.moment()
	t := w.ticket(r)
	m := book.Movement{Kind: book.Refunded, Teller: book.Comanda, Way: book.ByGateway, State: state, Amount: strconv.Itoa(p.amount),
		Key: p.wireKey, GatewayID: receipt, Pays: r.key, SentSeq: t.SentSeq, SentAt: t.SentAt, Sent: r.began.uptime}
	r.accepted = state == book.Pending
	switch state {
	case book.Pending:
		w.setTicket(r, "pending", true)
	case book.Done:
		m.At = at.at
		w.setTicket(r, "done", false)
	default:
		w.setTicket(r, "review", false)
	}
	w.addMovement(m, at)
	p.booked, p.receipt = state, receipt
	if p.answered.seq == 0 {
		p.answered = at
	}
	if p.heard == 0 {
		p.heard = at.seq
	}
	w.learnByName(p, state, at.seq)
}
