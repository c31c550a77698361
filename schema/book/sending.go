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

	gateway, shop placement
	wasReadBefore bool // the shop's records were read just before the first send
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
	s.gateway = s.placeOn(Gateway)
	s.shop = s.placeOn(Shop)
	s.wasReadBefore = slices.ContainsFunc(w.Dates, func(d VendorDate) bool {
		elapsed, sameBoot := s.ours.Sent.since(d.Known)
		isOwnRead := d.Kind == DateOfRecords && d.Return == p.Key
		cameJustBefore := sameBoot && elapsed >= 0 && elapsed <= clocksDiffer
		return isOwnRead && cameJustBefore
	})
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

// roughDuration takes the wall clock where duration does not know. It may raise a doubt, and never ends one.
func (s sending) roughDuration() int64 {
	took, timed := s.duration()
	if timed {
		return took
	}
	return max(0, s.answer.KnownAt-s.sentAt())
}

// placement is a send on one vendor's clock.
type placement struct {
	made           int64    // the vendor's own date of our refund, or 0
	sent, answered interval // by its headers
}

func (s sending) placeOn(clock Teller) placement {
	return placement{
		made:     s.payoutDate(s.refund, clock),
		sent:     s.byHeader(clock, s.ours.Sent),
		answered: s.byHeader(clock, s.answer.Known),
	}
}

func (s sending) on(clock Teller) placement {
	if clock == Shop {
		return s.shop
	}
	return s.gateway
}
