package book

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// askInstead holds the rule that money which became known after a return was made parks its ticket, unless a name or a
// person ties it to another return.
//
// We have sent 300, and a second refund of 300 waits. The shop now reports a nameless 300. That may be a copy of the first
// refund, or cash that was paid in place of the second. No fact tells which, so a person is asked, however much it looks
// like a copy. A needless question costs a minute, and a wrong guess costs 300.
func (w *work) askInstead(p *Promised) *Question {
	var news, awaited []*entry
	for _, e := range w.untiedSince(p) {
		switch {
		case e.isCopyOfOwnSend(p):
		case w.awaitsAnswer(e, p):
			awaited = append(awaited, e)
		default:
			news = append(news, e)
		}
	}
	if len(news) > 0 {
		return w.askAbout(news, p)
	}
	if len(awaited) > 0 {
		e := awaited[0]
		return &Question{Refund: e.ID, Waits: true,
			Text: fmt.Sprintf("it waits until it is known whether a refund of %s%s is another of ours, or was made outside comanda", w.say(e.Amount), e.called())}
	}
	return nil
}

// isCopyOfOwnSend reports whether a report is taken for the copy of a return's own refund, which the gateway has accepted
// and not finished. That refund waits for nothing: it is made.
func (e *entry) isCopyOfOwnSend(p *Promised) bool {
	original := e.likely.last()
	if p.ownSend().IsZero() || original.Origin != Ours {
		return false
	}
	return original.State == Pending && slices.Contains(original.Pays, p.Key)
}

// awaitsAnswer reports whether a report may be the echo of another return's send in doubt. The gateway's webhook of re_1
// can come before its answer, which then names re_1 as ours. So the ticket waits, and nobody is asked yet.
func (w *work) awaitsAnswer(e *entry, p *Promised) bool {
	if p.ticket.Unknown {
		return false
	}
	return slices.ContainsFunc(w.returns, func(other *Promised) bool { return other.isInDoubt() && e.mayBeSendOf(other) })
}

// askAbout shows all news at once. A Yes that names no report is about the first, so copies come last.
func (w *work) askAbout(news []*entry, p *Promised) *Question {
	weight := func(e *entry) int {
		if w.takenFor(e) != nil {
			return 1
		}
		return 0
	}
	slices.SortStableFunc(news, func(a, b *entry) int { return cmp.Compare(weight(a), weight(b)) })
	q := &Question{Topic: AskInstead, Refund: news[0].ID, Amount: news[0].askedAmount(), Answers: []Action{ActYes, ActNo}}
	for _, e := range news {
		q.News = append(q.News, w.news(e))
	}
	q.Text = w.insteadText(news, p)
	return q
}

// mostNamed is how many reports a sentence names. The question's News has them all.
const mostNamed = 5

func (w *work) insteadText(news []*entry, p *Promised) string {
	owed := p.Money()
	if !p.ticket.Open() {
		owed = p.Lacks
	}
	if len(news) > 1 {
		var each []string
		for _, e := range news[:min(len(news), mostNamed)] {
			each = append(each, w.say(e.askedAmount())+e.called())
		}
		if len(news) > mostNamed {
			each = append(each, fmt.Sprintf("and %d more", len(news)-mostNamed))
		}
		return fmt.Sprintf("refunds of %s were reported outside comanda: was one of them made in place of this one of %s?", strings.Join(each, ", "), w.say(owed))
	}
	e := news[0]
	original := w.takenFor(e)
	if original != nil {
		return fmt.Sprintf("a refund of %s was reported outside comanda%s: is that the known refund of %s%s, or was it made in place of this one of %s?",
			w.say(e.askedAmount()), e.called(), w.say(original.Amount), original.called(), w.say(owed))
	}
	return fmt.Sprintf("a refund of %s was made outside comanda%s: was it made in place of this one of %s?", w.say(e.askedAmount()), e.called(), w.say(owed))
}

// askDisputed holds the rule that a dispute parks waiting refunds. The customer disputes 400, and our refund of 100 may be
// for the same complaint. One that was lost before the return was made is part of what the return was made from.
func (w *work) askDisputed(p *Promised) *Question {
	made := w.first(p).Seq
	for _, e := range w.counted {
		if e.Kind != Chargeback || w.explained(p, e) {
			continue
		}
		if e.State == Pending || e.ID > made {
			return &Question{Topic: AskDispute, Refund: e.ID, Amount: e.Amount, Answers: []Action{ActNo, ActGiveUp}, Text: w.disputeText(e)}
		}
	}
	return nil
}

func (w *work) disputeText(e *entry) string {
	return fmt.Sprintf("the customer has disputed %s of this payment at the bank", w.say(e.Amount))
}
