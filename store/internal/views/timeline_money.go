package views

import (
	"cmp"
	"slices"
	"strings"

	"comanda/schema/book"
	"comanda/store/internal/shop"
)

// bookStory tells an order's book. The movements of comanda's own tickets have their lines already, in the attempts and
// the ledger, and rows that an upgrade has carried over are no change.
type bookStory struct {
	facts     book.Facts
	statement book.Statement
	add       telling
	refunds   map[int64]book.Refund // by the Seq of each of their movements
}

func (s *Story) tellMoney(add telling) {
	if s.Money == nil {
		return
	}
	b := bookStory{s.Money.Facts(), *s.Money, add, map[int64]book.Refund{}}
	for _, r := range b.statement.Refunds {
		for _, m := range r.Movements {
			b.refunds[m.Seq] = r
		}
	}
	for _, m := range b.facts.Movements {
		if m.Teller != book.Comanda && !m.Carried && !b.statement.AtTill { // a sale's money is told with its entries
			b.tellMovement(m)
		}
	}
	for _, r := range b.statement.Refunds {
		b.tellJoins(r)
	}
	for _, r := range b.facts.Remarks {
		if r.Says != book.Acted && !r.Carried { // the operator log has the act's line
			b.tellRemark(r)
		}
	}
}

// say adds a sentence with {Name} in the place of each of its values.
func (b bookStory) say(seq, at int64, kind, phrase, sentence, detail string, names ...string) {
	var pairs []string
	var values []any
	for pair := range slices.Chunk(names, 2) {
		pairs, values = append(pairs, "{"+pair[0]+"}", cmp.Or(inEnglish[pair[0]][pair[1]], pair[1])), append(values, pair[0], pair[1])
	}
	b.add(seq, at, kind, strings.NewReplacer(pairs...).Replace(sentence)+shop.Because(detail), phrase, detail, values...)
}

// inEnglish has the words for the values that the console translates.
var inEnglish = map[string]map[string]string{
	"Teller":   {string(book.Gateway): "the gateway", string(book.Shop): "the shop", string(book.Person): "a person"},
	"Progress": {string(book.Reported): "made"},
	"Way": {string(book.ByGateway): "through the gateway", string(book.ByCash): "in cash", string(book.ByCard): "by card", string(book.ByTransfer): "by transfer",
		string(book.ByDebt): "off the debt"},
}

func (b bookStory) tellMovement(m book.Movement) {
	phrase, sentence := "movement", "{Teller} reports a {Movement} of {Sum} as {Progress}"
	switch {
	case m.Kind == book.Sum && m.OwnID == book.AllBack:
		phrase, sentence, m.OwnID = "movement_all", "{Teller} reports that all the money has gone back", ""
	case m.Kind == book.Sum:
		phrase, sentence = "movement_sum", "{Teller} reports that {Sum} has been refunded in all"
	case m.Kind == book.Payment && m.OwnID == "" && m.Teller != book.Gateway:
		return // it only names the payment
	case m.Kind == book.Payment && m.OwnID == book.DepositID:
		phrase, sentence, m.OwnID = "deposit", "a deposit of {Sum} was paid", ""
	case m.Teller == book.Person && m.Way != "":
		phrase, sentence = "movement_noted", "a person notes a {Movement} of {Sum} {Way} as {Progress}"
	}
	reference := m.GatewayID
	if m.Teller != book.Person {
		reference = cmp.Or(reference, m.OwnID)
	}
	b.say(m.Seq, m.KnownAt, "movement", phrase, sentence, reference, "Teller", string(m.Teller), "Movement", string(m.Kind),
		"Sum", cmp.Or(m.Amount, "?")+" "+cmp.Or(m.Currency, b.statement.Currency), "Progress", string(m.State), "Way", string(m.Way))
}

// tellJoins adds the joins by amount. They are not stored, so each stands where the later of its two sides became known.
func (b bookStory) tellJoins(r book.Refund) {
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
			b.say(later.Seq, later.KnownAt, "joined", "joined_by_amount", "two records of {Sum} count as one refund, joined by amount", r.Reference,
				"Sum", r.Amount.String()+" "+b.statement.Currency)
		}
	}
}

var remarkSentences = map[book.Says]string{
	book.NewTotal:   "the shop changed the order's total to {Sum}, which moves no money",
	book.Cancelled:  "the shop cancelled the order",
	book.Released:   "the payment was only authorised, and has been released",
	book.Reinstated: "the shop reinstated the order",
	book.PaidUp:     "the shop reports the order as paid",
	book.ToCollect:  "the order's money is still to be collected",
	book.Collected:  "the shop has collected {Sum}",
	book.Added:      "the shop changed the order's articles",
	book.Listed:     "the shop listed all its refunds of the order",
	book.Pays:       "a person says that the refund of {Sum} was made in place of {Key}",
	book.NotPays:    "a person says that the refund of {Sum} was not made in place of {Key} after all",
	book.NotInstead: "a person says that {Key} is to go out all the same",
	book.Struck:     "the record of {Sum} was struck: that money did not move",
	book.Parted:     "a person says that the record of {Sum} is a refund of its own",
	book.Joined:     "a person says that two records of {Sum} are one refund",
	book.Seen:       "a person has seen to a question",
	book.Withdrawn:  "a person cancelled the order",
	book.Held:       "it waits for a person",
	book.Ask:        "a person is asked to see to it",
	book.Shared:     "the order says that it shares its payment with other orders",
}

func (b bookStory) tellRemark(r book.Remark) {
	amount, detail := r.Amount, r.Word
	if r.Refund != 0 {
		amount, detail = b.refunds[r.Refund].Amount, b.refunds[r.Refund].Reference
	}
	if r.Says == book.Listed || r.Says == book.Added || r.Word == string(book.AskCorrected) {
		detail = strings.Join(r.Names, ", ")
	}
	b.say(r.Seq, r.At, "remark", "remark_"+string(r.Says), cmp.Or(remarkSentences[r.Says], string(r.Says)), detail,
		"Sum", amount.String()+" "+b.statement.Currency, "Key", r.Return)
}
