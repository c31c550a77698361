package book

import (
	"cmp"
	"slices"
)

// sending is the time from the beginning of our send to its response. Until then staff see a refund that has not gone out,
// and may pay it in another way.
type sending struct {
	*work
	of     *Promised
	refund *entry   // that it made, in the likely reading
	answer Movement // the first report that ties that refund to its return
	ours   Movement // our own first row of it; the zero value if a person has settled the ticket
}

// sends lists the sends that have paid a return, oldest first. One whose failure is only guessed may have.
func (w *work) sends() (all []sending) {
	for _, certain := range w.certain {
		e := certain.likely
		oursStands := e.Origin == Ours && certain.Counts
		hasPaid := e.host == nil && (oursStands || slices.Contains(w.counted, e))
		if !hasPaid || len(e.Pays) == 0 || e.Way == Simulated {
			continue
		}
		p := w.byKey[e.Pays[0]]
		if p != nil && (e.Origin == Ours || w.settlesSend(e, p)) {
			all = append(all, w.sendOf(e, p))
		}
	}
	return all
}

// settlesSend reports whether a person has ended a ticket with a refund that may be its own send, whose answer was lost.
// If the gateway refused ours and the owner made it in the dashboard, no send of ours has paid anything.
func (w *work) settlesSend(e *entry, p *Promised) bool {
	sent := p.ticket.SentSeq
	if sent == 0 || e.known < sent || e.Way.ByHand() {
		return false
	}
	saidToHaveHappened := slices.ContainsFunc(e.Movements, func(m Movement) bool { return m.Teller == Person && m.Key != "" })
	mayBeOursUnnamed := e.isKeyless() && p.ticket.SentAt != 0
	if !saidToHaveHappened && !mayBeOursUnnamed {
		return false
	}
	wasAnswered := func(o *entry) bool { return o.Origin == Ours && slices.Contains(o.Pays, p.Key) }
	return !slices.ContainsFunc(w.entries, wasAnswered)
}

// sendOf finds the send that made a refund. A shop's mere record with our key is no answer: the ticket stays in doubt, and
// the staff may pay its 300 by hand meanwhile.
func (w *work) sendOf(e *entry, p *Promised) sending {
	s := sending{work: w, of: p, refund: e}
	for _, m := range e.Movements {
		if m.Pays == p.Key && m.State != Reported && s.answer.Seq == 0 {
			s.answer = m
		}
		if m.Teller == Comanda && s.ours.Seq == 0 {
			s.ours = m
		}
	}
	if s.answer.Seq == 0 {
		s.answer = e.Movements[0]
	}
	return s
}

// sentAt is the beginning by the box's wall clock, or 0.
func (s sending) sentAt() int64 { return cmp.Or(s.ours.SentAt, s.of.ticket.SentAt) }

// duration is the time from the first send that may have made the refund to the answer. A legacy row has only the wall
// clock, which is unlikely to have been set within a minute.
func (s sending) duration() (ms int64, known bool) {
	if !s.answer.isLegacy() {
		return s.answer.Known.since(s.ours.Sent)
	}
	ms = s.answer.KnownAt - s.sentAt()
	return ms, s.sentAt() != 0 && ms >= 0 && ms <= clocksDiffer
}

// answeredBy is a time on a vendor's clock by which the answer had come, or 0.
//
// The vendor's own date is the first choice. If it dates our refund 10:31:05 and the send took 2 seconds, it was answered by
// 10:31:08. After an hour of repeats that bound is up to an hour late, so a header may narrow it.
func (s sending) answeredBy(clock Teller) int64 {
	made := s.payoutDate(s.refund, clock)
	took, timed := s.duration()
	if made == 0 || !timed {
		return s.byHeader(clock, s.answer.Known).latest
	}
	byOwnDate := made + wholeSeconds + took
	if took <= clocksDiffer {
		return byOwnDate
	}
	return earlier(byOwnDate, s.byHeader(clock, s.answer.Known).latest)
}

// endedBefore reports whether the answer surely came before a date that a vendor gives a report.
func (s sending) endedBefore(report *entry, clock Teller, date int64) bool {
	if date == 0 || report.known < s.answer.Seq {
		return false
	}
	answered := s.answeredBy(clock)
	if answered != 0 {
		return date >= answered
	}
	// A legacy send has no other evidence, and each later refund of its order would raise a warning.
	wasSynchronised := s.answer.isLegacy() && !s.answer.ClockDoubted && !s.ours.ClockDoubted
	isPlausible := date <= report.Movements[0].KnownAt+clocksDiffer
	return wasSynchronised && isPlausible && date > s.answer.KnownAt
}

// madeAfter is the time to set a shop's record against: a copy of our refund can't be older. If the send has no place on
// the shop's clock, it is the time of the next best one. That can only raise a doubt, and never ends one.
func (s sending) madeAfter() int64 {
	atGateway := s.payoutDate(s.refund, Gateway)
	gatewayAtAnswer := s.byHeader(Gateway, s.answer.Known)
	if before(gatewayAtAnswer.latest, atGateway) { // it dates the refund's end, as Adyen does
		atGateway = 0
	}
	atShop := s.byHeader(Shop, s.ours.Sent).earliest

	// A first send at 10:00 that never arrived must not hide cash of 10:20 from a refund of 11:00.
	shopAtAnswer := s.byHeader(Shop, s.answer.Known)
	canConvert := atGateway != 0 && gatewayAtAnswer.latest != 0 && shopAtAnswer.earliest != 0
	if canConvert {
		ageAtAnswer := gatewayAtAnswer.latest - atGateway
		atShop = max(atShop, shopAtAnswer.earliest-ageAtAnswer)
	}
	return cmp.Or(s.payoutDate(s.refund, Shop), atShop, atGateway, s.sentAt())
}
