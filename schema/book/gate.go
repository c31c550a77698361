package book

import (
	"fmt"
	"slices"

	"comanda/schema/money"
)

// Gate says why the ticket of a return must not be sent now, or returns nil. It asks whether the return is still owed, and
// whether the payment covers it. The question has no Topic if there is nothing to decide.
func (s Statement) Gate(key string) *Question {
	w, p := s.work, s.work.byKey[key]
	if p == nil || p.Promise != Stands {
		return &Question{Return: key, Text: "its return was given up or undone, so it is not owed"}
	}
	lacks := p.Lacks.Add(w.ownMovement(p))
	if lacks.IsZero() {
		return &Question{Return: key, Text: "its return is paid already"}
	}
	q := w.objection(p)
	room := w.room(p)
	switch {
	case w.uncollected && !room.IsZero():
		q = &Question{Topic: AskUncollected, Amount: p.Money(), Answers: []Act{ActGiveUp},
			Text: "the money of this order is still to be collected: its refund goes out once the shop reports it as paid"}
	case q != nil:
	// The payment covers it unless another send in doubt was made. To offer giving it up would be a guess.
	case p.Money().Above(room) && !p.Money().Above(money.Min(lacks, w.held.Less(w.gone.Less(w.ownMovement(p))))):
		return &Question{Return: key, Waits: true, Text: "it waits until it is known whether another refund of this order was made: the payment does not cover both"}
	case p.Money().Above(money.Min(room, lacks)):
		q = &Question{Topic: AskUncovered, Amount: money.Min(room, lacks), Answers: []Act{ActRest, ActGiveUp}}
		if q.Text = fmt.Sprintf("only %s of this refund of %s can still be given back", w.say(q.Amount), w.say(p.Money())); q.Amount.IsZero() {
			q.Answers = []Act{ActGiveUp}
		}
	case p.Money().Above(room.Less(s.InDoubt)) && slices.ContainsFunc(w.doubts, func(d doubt) bool { return d.seq > w.confirmed(key, AskDoubt) }):
		q = &Question{Topic: AskDoubt, Amount: s.InDoubt, Answers: []Act{ActPaid, ActNo},
			Text: fmt.Sprintf("the shop has cancelled or refunded this order, so %s may have gone back outside comanda: check the payment's refunds at the gateway", w.say(s.InDoubt))}
	default:
		return nil
	}
	q.Return, q.TicketID, q.Amount = key, p.TicketID, q.Amount.Like(s.Amount)
	q.ID = fmt.Sprintf("%s:%d:%d", q.Topic, p.Seq, q.Refund)
	return q
}

// Covers reports whether a person's confirmation could let a return's ticket go: it is owed, and the payment covers it.
func (s Statement) Covers(key string) bool {
	w, p := s.work, s.work.byKey[key]
	return p != nil && p.Promise == Stands && !w.uncollected && !p.Money().Above(money.Min(w.room(p), p.Lacks.Add(w.ownMovement(p))))
}

// Room is the most that could be sent for a return now. The key "" stands for a new return.
func (s Statement) Room(key string) money.Amount {
	return s.work.room(s.work.byKey[key]).Like(s.Amount)
}

// ownMovement is the refund that a ticket's own send in doubt has made, or that is pending. No send is weighed against it.
func (w *work) ownMovement(p *Promised) money.Amount {
	if !p.ticket.Unknown {
		return money.Amount{}
	}
	return p.pending
}

// room is how much of the payment has neither gone back nor may have by another return's send. p may be nil.
func (w *work) room(p *Promised) money.Amount {
	gone := w.gone
	for _, other := range w.returns {
		if other != p && other.ticket.Unknown && other.ticket.Open() && p != nil {
			gone = gone.Add(other.Money().Less(other.Paid))
		}
	}
	for _, e := range w.counted {
		gone = gone.Less(e.echoed) // it is counted as its send
	}
	if p != nil {
		gone = gone.Less(w.ownMovement(p))
	}
	return w.held.Less(gone)
}

// confirmed is the sequence number up to which a person wants a ticket to go out in spite of a topic. A No to one
// question answers no other.
func (w *work) confirmed(key string, t Topic) (seq int64) {
	for _, r := range w.Remarks {
		if r.Says == NotInstead && r.Return == key && (r.Word == "" || Topic(r.Word) == t) {
			seq = r.Seq
		}
	}
	return seq
}

// No is the remark by which a person answers a ticket's question with No.
func (q Question) No() Remark {
	return Remark{Says: NotInstead, Return: q.Return, Word: string(q.Topic), Refund: q.Refund}
}

// saidNo reports whether a person wants a ticket to go out in spite of a refund. The answer about one refund says nothing
// of another, which the person was not shown.
func (w *work) saidNo(key string, e *entry) bool {
	for _, m := range e.Movements {
		if slices.ContainsFunc(w.about[m.Seq], func(r Remark) bool { return r.Says == NotInstead && r.Return == key }) {
			return true
		}
	}
	return slices.ContainsFunc(w.Remarks, func(r Remark) bool {
		return r.Says == NotInstead && r.Return == key && r.Word == "" && r.Seq > e.known
	})
}

// answered reports whether a person has said that a refund was not made in place of a return, or of one that it completes.
func (w *work) answered(p *Promised, e *entry) bool {
	for ; p != nil; p = w.byKey[p.Completes] {
		if said := w.lastWord(e, NotPays); said.Seq != 0 && said.Return == p.Key || w.saidNo(p.Key, e) {
			return true
		}
	}
	return false
}

// first is the return that a rest or a real payment completes in the end, or else the return itself.
func (w *work) first(p *Promised) *Promised {
	for w.byKey[p.Completes] != nil {
		p = w.byKey[p.Completes]
	}
	return p
}

// paysFor reports whether a refund already pays a part of the same promise as a return. A Yes would count it again.
func (w *work) paysFor(e *entry, p *Promised) bool {
	return slices.ContainsFunc(e.Pays, func(key string) bool { return w.byKey[key] != nil && w.first(w.byKey[key]) == w.first(p) })
}

// cameAfter reports whether a refund is news since a return was promised. A rest and a real payment were promised with the
// return that they complete. An older record that was joined by amount does not make a refund older than its own time.
func (w *work) cameAfter(e *entry, p *Promised) bool {
	p = w.first(p)
	mayBeYounger := e.toldBy(Gateway) && !e.Carried && (!e.timed || e.madeAt > p.At-wholeSeconds)
	return e.known > p.Seq || e.ID > p.Seq && (e.timed && e.madeAt > p.At || mayBeYounger || e.onlyBy(Person))
}

// objection returns the first matter that a person has to judge before a return is sent.
func (w *work) objection(p *Promised) *Question {
	if h := w.hold(p.Key, p); h.Seq != 0 {
		return &Question{Topic: AskHeld, Hold: Hold(h.Word), Amount: p.Money(), Answers: []Act{ActNo, ActGiveUp}, Text: holdText(h)}
	}
	if slices.ContainsFunc(w.Remarks, func(r Remark) bool {
		return r.Says == Ask && Topic(r.Word) == AskCorrected && r.Seq > w.confirmed(p.Key, AskCorrected)
	}) {
		return &Question{Topic: AskCorrected, Amount: p.Money(), Answers: []Act{ActNo, ActGiveUp}, Text: askTexts[AskCorrected]}
	}
	var wait *Question
	for _, e := range w.entries {
		if e.host != nil || e.Origin == Ours && e.OrderID == w.Order.ID || w.answered(p, e) {
			continue
		}
		ofSharer := e.OrderID != w.Order.ID && e.Origin != Ours && !e.Struck && e.State != Failed && len(e.Pays) == 0
		switch later := w.cameAfter(e, p); {
		case e.Kind == Chargeback && e.Counts && (later || e.State == Pending):
			return &Question{Topic: AskDispute, Refund: e.ID, Amount: e.Amount, Answers: []Act{ActNo, ActGiveUp},
				Text: fmt.Sprintf("the customer has disputed %s of this payment at the bank", w.say(e.Amount))}
		case later && e.perhapsOurs && !p.ticket.Unknown: // it may as well have been made in place of this one
			wait = &Question{Refund: e.ID, Waits: true, Text: fmt.Sprintf("it waits until it is known whether a refund of %s%s is another of ours, or was made outside comanda", w.say(e.Amount), e.called())}
		case e.Kind == Refunded && later && (!e.free.IsZero() || e.Counts && e.guessed && !w.paysFor(e, p) || !e.Counts && ofSharer):
			return &Question{Topic: AskInstead, Refund: e.ID, Amount: e.Amount, Answers: []Act{ActYes, ActNo},
				Text: fmt.Sprintf("a refund of %s was made outside comanda%s: was it made in place of this one of %s?", w.say(e.Amount), e.called(), w.say(p.Money()))}
		}
	}
	return wait
}

// hold returns the remark for which a ticket waits. p is its return, or nil for goods.
func (w *work) hold(key string, p *Promised) Remark {
	for _, r := range w.Remarks {
		if r.Says != Held || r.Return != "" && r.Return != key || r.Seq < w.confirmed(key, AskHeld) || r.Return == "" && r.Seq < w.confirmed("", AskHeld) {
			continue
		}
		switch Hold(r.Word) {
		case SamePayment, OtherDecision:
			return r
		case Unsigned, Token: // a person's own return needs no second person
			if p != nil && w.Order.RealRefunds && (p.Cause == ForRefusal || p.Cause == ForTakingBack || p.Cause == ForReal) {
				return r
			}
		}
	}
	return Remark{}
}

func holdText(h Remark) string {
	switch Hold(h.Word) {
	case SamePayment:
		if len(h.Names) > 0 {
			return "its payment is that of the order " + h.Names[0]
		}
		return "its payment is that of another order"
	case OtherDecision:
		return "before the file was restored this order was decided the other way: check what has gone out for it"
	case Unsigned:
		return "its order came unsigned from outside, so a stranger may have sent it"
	}
	return "its order came with a token whose refunds wait for a person"
}

// Goods is the kind of a ticket that moves no money.
type Goods int

// The kinds of such tickets.
const (
	LineOut     Goods = iota // takes a line out of the stock
	LineBack                 // puts stock back
	OtherTicket              // any other effect in code
)

// GateGoods says why a ticket that moves no money must not leave, or returns "". made is its sequence number.
func (s Statement) GateGoods(kind Goods, key, sku string, made int64) string {
	if s.AtTill {
		return ""
	}
	w, cancellation := s.work, s.work.cancellation()
	since := w.stopSeq
	if kind == LineBack { // only a cancellation restocks at the shop; a refund does not
		since = cancellation.Seq
	} else if h := w.hold(key, nil); h.Seq != 0 && (kind == LineOut || made < h.Seq) {
		return holdText(h)
	}
	i := slices.IndexFunc(s.Articles, func(a Article) bool { return a.SKU == sku && a.Back.Above(a.PutBack) })
	switch {
	case since == 0 && kind == LineOut && i >= 0 && w.confirmed(key, AskStopped) == 0:
		return fmt.Sprintf("%s of this article were given back before it went out", s.Articles[i].Back)
	case since <= w.confirmed(key, AskStopped) || kind != LineOut && since < made:
		return ""
	case cancellation.Seq != 0:
		return "the shop has cancelled this order"
	case s.Cancelled:
		return "this order was cancelled"
	}
	return "all the money of this order has gone back outside comanda"
}

func (w *work) say(a money.Amount) string {
	return a.Like(w.Order.Amount).String() + " " + w.Order.Currency
}

// called is a refund's id in brackets, or "".
func (e *entry) called() string {
	if e.Reference == "" {
		return ""
	}
	return " (" + e.Reference + ")"
}
