package book

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"comanda/schema/money"
)

// The gate can't know of money that is reported only after the send. These rules tell a person then.

// askPaidTwice holds the rule for a double payment that is certain. We have sent 300 for a return of 300, and a name or a
// person says that another 300 paid it too.
func (w *work) askPaidTwice(p *Promised) []Question {
	paid := p.Paid
	for _, rest := range w.returns {
		if rest.Completes == p.Key {
			paid = paid.Add(money.Min(rest.Paid, rest.Money()))
		}
	}
	twice := paid.Less(p.Money())
	if twice.IsZero() {
		return nil
	}
	return []Question{{ID: fmt.Sprintf("%s:%d:%s", AskTwice, p.Seq, twice.Short()), Topic: AskTwice, Return: p.Key, TicketID: p.TicketID,
		Amount: twice, Answers: []Action{ActSeen},
		Text: fmt.Sprintf("the customer was paid twice: %s went back by comanda and in another way too", w.say(twice))}}
}

// askMaybeTwice holds the rule that a person is told of all money that may have paid a return before our own send of it
// was answered. The owner refunds 300 in the dashboard in the very second in which we send 300. Nothing says that both
// were for one return, and nothing says that they were not.
//
// Each report is told once: beside the return of its amount, or else beside the newest one that it may have paid. One that
// a question about an article shows is told already.
func (w *work) askMaybeTwice(ofArticles []Question) (all []Question) {
	if !slices.ContainsFunc(w.certain, func(e *entry) bool { return !e.Free.IsZero() }) {
		return nil
	}
	doubled := map[*entry]*Promised{} // by the report in the likely reading
	for _, s := range w.sends() {
		for _, e := range w.untiedSince(s.of) {
			known := doubled[e.likely]
			hasBetter := known != nil && known.Money().Equal(e.Free)
			if !hasBetter && (s.mayBeDoubledBy(e) || w.mayHideFailure(s, e)) {
				doubled[e.likely] = s.of
			}
		}
	}
	told := where(w.certain, func(e *entry) bool { return doubled[e.likely] != nil })
	// A copy is shown in the notice of its original, and not left out, since it may be money of its own.
	isShownWithOriginal := func(e *entry) bool {
		original := e.likely.original()
		return doubled[original] != nil && !isShownIn(ofArticles, original) && !w.wasSeenBefore(original, e)
	}
	for _, e := range told {
		if isShownWithOriginal(e) || isShownIn(ofArticles, e) {
			continue
		}
		q := w.maybeTwice(doubled[e.likely], e)
		for _, report := range told {
			if report.likely.original() == e.likely && isShownWithOriginal(report) {
				q.News = append(q.News, w.news(report))
			}
		}
		all = append(all, q)
	}
	return all
}

func isShownIn(questions []Question, e *entry) bool {
	return slices.ContainsFunc(questions, func(q Question) bool {
		return slices.ContainsFunc(q.News, func(n News) bool { return n.Refund == e.ID })
	})
}

// wasSeenBefore holds the rule that a notice which a person has closed covers no later report. They have looked into the
// dashboard's 150, and then a record of 150 from before our send arrives. It may be a copy, or 150 more in cash.
func (w *work) wasSeenBefore(original, report *entry) bool {
	id := maybeTwiceID(original)
	return slices.ContainsFunc(w.Remarks, func(r Remark) bool { return r.Says == Seen && r.Word == id && r.Seq < report.ID })
}

// maybeTwicePrefix begins the id of a question AskTwice with Maybe. Remarks keep such ids, so it never changes.
const maybeTwicePrefix = string(AskTwice) + ":maybe:"

func maybeTwiceID(e *entry) string { return fmt.Sprint(maybeTwicePrefix, e.ID) }

// SeenQuestion returns the Topic and the Maybe of the question that a remark Seen has closed. The topic is "" for any other remark.
func (r Remark) SeenQuestion() (topic Topic, maybe bool) {
	if r.Says != Seen {
		return "", false
	}
	first, _, _ := strings.Cut(r.Word, ":")
	return Topic(first), strings.HasPrefix(r.Word, maybeTwicePrefix)
}

func (w *work) maybeTwice(p *Promised, e *entry) Question {
	q := Question{ID: maybeTwiceID(e), Topic: AskTwice, Maybe: true, Return: p.Key, TicketID: p.TicketID,
		Refund: e.ID, News: []News{w.news(e)}, Amount: money.Min(e.Free, p.Money()), Answers: []Action{ActSeen},
		Text: fmt.Sprintf("the customer may have been paid twice: %s went back for a return, and a refund of %s was reported outside comanda%s",
			w.say(p.Money()), w.say(e.Free), e.called())}
	var others []string
	for _, other := range w.lookalikes(e) {
		q.News = append(q.News, w.news(other))
		others = append(others, other.Reference)
	}
	if len(others) > 0 {
		q.Text += "; if that one is comanda's, look at " + strings.Join(others[:min(len(others), mostNamed)], ", ")
	}
	return q
}

// lookalikes holds the rule that a notice shows each refund that it may be about. We had the shop refund 300 twice, and the
// gateway tells of three refunds of 300 without our key. One of them is not ours, and which one is left over is a guess.
func (w *work) lookalikes(e *entry) []*entry {
	if !isGatewaysWord(e) {
		return nil
	}
	return where(w.certain, func(other *entry) bool {
		ours := other.likely.original()
		isTakenForOurs := ours != nil && ours.Origin == Ours
		looksAlike := isGatewaysWord(other) && other.stands() && other.Amount.Equal(e.Amount)
		return other != e && isTakenForOurs && looksAlike
	})
}

// mayBeDoubledBy reports whether a report that nothing explains may be money that was paid before a send was answered.
func (s sending) mayBeDoubledBy(e *entry) bool {
	switch {
	case e.Carried: // the release before has judged it
		return false
	case e.likely == s.refund && e.isKeyless(): // it is that send; where keys are echoed, one without ours is another
		return false
	case s.isForOtherArticles(e, s.of):
		return false
	case !e.echoed.IsZero(): // the answer to another send may yet name it, but none names a shop's nameless record
		cameNameless := slices.ContainsFunc(e.Movements, func(m Movement) bool { return m.Teller == Shop && m.GatewayID == "" })
		isLaterAtGateway := s.endedBefore(e, Gateway, e.dateBy(Gateway))
		isLaterAtShop := e.wasPaidOutByShop() && s.endedBefore(e, Shop, e.dateBy(Shop))
		return cameNameless && !isLaterAtGateway && !isLaterAtShop && s.rulesOutCopy(e)
	case e.onlyBy(Person), e.noted && e.Way.ByHand(): // our record of it at the shop tells nothing new
		return s.mayBeDoubledByNote(e)
	case e.Origin == ShopsWord:
		return s.mayBeDoubledByRecord(e)
	}
	return s.mayBeDoubledAtGateway(e)
}

// mayBeDoubledAtGateway holds the rule that a payout without our name is told, unless its vendor's clock puts it after our
// answer. The gateway's own report of a refund that a shop made for us is not, unless it is too old to be that.
func (s sending) mayBeDoubledAtGateway(e *entry) bool {
	original := e.likely.original()
	if original != nil && (original.Origin == Ours || original == s.refund) {
		return original == s.refund && s.looksTooOld(e)
	}
	atGateway := e.dateBy(Gateway)
	if atGateway != 0 && s.gateway != (placement{}) {
		return !s.endedBefore(e, Gateway, atGateway)
	}
	// A refund of 10:15 may be copied at 10:30, so a copy's date counts only until the gateway has reported.
	var atShop int64
	if e.wasPaidOutByShop() || !e.toldBy(Gateway) {
		atShop = e.dateBy(Shop)
	}
	return !s.endedBefore(e, Gateway, atGateway) && !s.endedBefore(e, Shop, atShop)
}

// wasPaidOutByShop reports whether the shop has moved the money itself, so that its date is that of the payout.
func (e *entry) wasPaidOutByShop() bool {
	return slices.ContainsFunc(e.Movements, func(m Movement) bool { return m.Teller == Shop && m.State != Reported })
}

// looksTooOld reports whether the gateway's refund that is taken for ours is older than the send by both other clocks. Once a
// second one of that amount is left over, the notice of that one shows both, unless it was closed before this one came.
func (s sending) looksTooOld(e *entry) bool {
	date := e.dateBy(Gateway)
	for _, other := range s.untiedSince(s.of) {
		isLeftOver := isGatewaysWord(other) && other.Amount.Equal(e.Amount) && other.likely.original() == nil
		if isLeftOver {
			return s.wasSeenBefore(other, e)
		}
	}
	atShop := cmp.Or(s.shop.made, s.shop.sent.earliest, s.sentAt())
	return clearlyBefore(date, s.sentAt()) && clearlyBefore(date, atShop)
}

// mayHideFailure holds the rule that a failure puts the guess in doubt which refunds a shop has made for us. It has made two
// of 300, and the gateway tells of two that stand and one that has failed. The sums take the failed one for an outside
// refund. But it may be our first, and then our second and an outside refund stand for one return.
func (w *work) mayHideFailure(s sending, e *entry) bool {
	ours := e.likely.original()
	if !isGatewaysWord(e) || ours == nil || ours.Origin != Ours || ours == s.refund {
		return false
	}
	return slices.ContainsFunc(w.live(), func(other *entry) bool {
		isFailedTwin := other.State == Failed && other.Amount.Equal(e.Amount)
		isKeyless := other.onlyBy(Gateway) && other.key == ""
		return isFailedTwin && isKeyless && other.ID > ours.sentSeq
	})
}

// mayBeDoubledByRecord holds the rule that a nameless record is told if its date is before our send: a copy can't be older
// than its original. One of a source that copies nothing is told whatever its date, since cash of 10:10 may be recorded at
// 10:20. Any other that is no copy of anything is told like a gateway's refund.
//
// What remains is cash whose record looks just like the copy of our refund, with a later date or none. To tell of that
// would be to tell of every refund.
func (s sending) mayBeDoubledByRecord(e *entry) bool {
	if s.rulesOutCopy(e) {
		return true
	}
	sum := e.likely.sum
	switch {
	case e.likely.guessed, e.likely.Amount.IsZero():
		return false
	case sum == nil:
		return !s.endedBefore(e, Shop, e.date)
	case sum.whole: // it is the rest beside our refund
		return false
	}
	return !s.endedBefore(e, Shop, sum.after)
}

// rulesOutCopy reports whether a record can't be the copy of a send's refund.
func (s sending) rulesOutCopy(record *entry) bool {
	return s.mayBeOlder(record) || record.Movements[0].Original
}

// mayBeDoubledByNote holds the rule for a person's note, which has no date. Its writer sees our refund on the order's page,
// so it is told only if it came while the send was in doubt, or is of the same amount.
func (s sending) mayBeDoubledByNote(e *entry) bool {
	return e.known < s.answer.Seq || e.Free.Equal(s.of.Money())
}
