package views

import (
	"cmp"
	"slices"
	"strings"

	"comanda/schema/book"
	"comanda/store/shop"
)

// bookStory tells an order's book. The movements of comanda's own tickets have their lines already, in the attempts and
// the ledger, and rows that an upgrade has carried over are no change.
type bookStory struct {
	facts     book.Facts
	statement book.Statement
	refunds   map[int64]book.Refund // by the Seq of each of their movements
}

func (s *Story) moneyMoments() (all []Moment) {
	if s.Money == nil {
		return nil
	}
	b := bookStory{facts: s.Money.Facts(), statement: *s.Money, refunds: map[int64]book.Refund{}}
	for _, r := range b.statement.Refunds {
		for _, m := range r.Movements {
			b.refunds[m.Seq] = r
		}
	}
	for _, m := range b.facts.Movements {
		if m.Teller != book.Comanda && !m.Carried && !b.statement.AtTill { // a sale's money is told with its entries
			all = append(all, b.movementMoments(m)...)
		}
	}
	for _, r := range b.statement.Refunds {
		all = append(all, b.joinMoments(r)...)
	}
	for _, r := range b.facts.Remarks {
		if r.Says != book.Acted && r.Says != book.Moved && !r.Carried { // the operator log has the act's line, and a movement its ticket
			all = append(all, b.remarkMoment(r))
		}
	}
	return all
}

func (b bookStory) movementMoments(m book.Movement) []Moment {
	phrase := "movement"
	ownID := m.OwnID
	switch {
	case m.Kind == book.Sum && m.OwnID == book.AllBack:
		phrase = "movement_all"
		ownID = ""
	case m.Kind == book.Sum:
		phrase = "movement_sum"
	case m.Kind == book.Payment && m.OwnID == "" && m.Teller != book.Gateway:
		return nil // it only names the payment
	case m.Kind == book.Payment && m.OwnID == book.DepositID:
		phrase = "deposit"
		ownID = ""
	case m.Teller == book.Person && m.Way != "":
		phrase = "movement_noted"
	}
	reference := m.GatewayID
	if m.Teller != book.Person {
		reference = cmp.Or(reference, ownID)
	}
	sum := cmp.Or(m.Amount, "?") + " " + cmp.Or(m.Currency, b.statement.Currency)
	told := Moment{Seq: m.Seq, At: m.KnownAt, Kind: "movement", Detail: reference}
	return []Moment{told.saying(phrase, "Teller", string(m.Teller), "Movement", string(m.Kind), "Sum", sum, "Progress", string(m.State), "Way", string(m.Way))}
}

// joinMoments tells the joins by amount. They are not stored, so each stands where the later of its two sides became known.
func (b bookStory) joinMoments(r book.Refund) (all []Moment) {
	for _, seq := range r.Joined {
		byPerson := slices.ContainsFunc(b.facts.Remarks, func(said book.Remark) bool {
			return said.Says == book.Joined && (said.Refund == seq || said.With == seq)
		})
		record := slices.IndexFunc(r.Movements, func(m book.Movement) bool { return m.Seq == seq })
		other := slices.IndexFunc(r.Movements, func(m book.Movement) bool { return !slices.Contains(r.Joined, m.Seq) })
		if byPerson || record < 0 || other < 0 {
			continue
		}
		later := r.Movements[record]
		if r.Movements[other].Seq > seq {
			later = r.Movements[other]
		}
		if !later.Carried {
			m := Moment{Seq: later.Seq, At: later.KnownAt, Kind: "joined", Detail: r.Reference}
			all = append(all, m.saying("joined_by_amount", "Sum", r.Amount.String()+" "+b.statement.Currency))
		}
	}
	return all
}

func (b bookStory) remarkMoment(r book.Remark) Moment {
	amount, detail := r.Amount, r.Word
	if r.Refund != 0 {
		amount, detail = b.refunds[r.Refund].Amount, b.refunds[r.Refund].Reference
	}
	confirmsShare := r.Says == book.Pays && !r.Amount.IsZero()
	if confirmsShare {
		amount = r.Amount
	}
	hasList := r.Says == book.Listed || r.Says == book.Added || r.Says == book.Edited
	if hasList || r.Word == string(book.AskCorrected) {
		detail = strings.Join(r.Names, ", ")
	}
	if r.Says == book.Out { // the tickets that follow it tell its quantities
		detail = ""
	}
	phrase := "remark_" + string(r.Says)
	sum := amount.String() + " " + b.statement.Currency
	m := Moment{Seq: r.Seq, At: r.At, Kind: "remark", Detail: detail}.saying(phrase, "Sum", sum, "Key", r.Return)
	if englishWords()[phrase] == "" { // the notes of a restore or an upgrade have no sentence
		m.Text = string(r.Says) + shop.Because(detail)
	}
	if hold := book.Hold(r.Word); r.Says == book.Held && (hold == book.Token || hold == book.Unsigned || hold == book.NoLimit) {
		m.Phrase = "remark_refunds_held"
	}
	return m
}
