package book

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
)

// No gateway tells a web shop of cash. Its books then lack that money, and its own button offers to refund all of the
// order again. So a note of such money gets a name, under which comanda has the shop record it, or a person is asked to.

// recordPrefix begins the Key of such a note, and of the shop's record that comanda has had made of it.
const recordPrefix = "hand-"

// RecordName is the Key for a person's note of money paid by hand. A note that is entered again after a restore gets the
// same, and so finds the record that the shop has already.
func RecordName(note Movement) string {
	sum := sha256.Sum256([]byte(note.OrderID + "\x00" + note.OwnID + "\x00" + note.Amount))
	return fmt.Sprintf("%s%x", recordPrefix, sum[:16])
}

// isForShop reports whether a movement is a note of money paid by hand that the order's shop is to record.
func (m Movement) isForShop() bool { return m.Teller == Person && m.Way.ByHand() && m.Key != "" }

// IsOurRecord reports whether a movement is a record that comanda has had a shop make of money paid by hand.
func (m Movement) IsOurRecord() bool {
	return m.Teller == Shop && strings.HasPrefix(m.Key, recordPrefix)
}

// HandPayment is money that went back by hand, and that the order's shop is to have a record of.
type HandPayment struct {
	Note     Movement
	Lacking  bool   // the money counts, and nothing in the shop's books stands for it
	Recorded bool   // the shop has a record with the note's name
	Ticket   string // the key of the ticket that was added to make that record, or ""
	Asked    bool   // a person was asked to make it
}

// HandPayments lists them, oldest first.
func (s Statement) HandPayments() (all []HandPayment) {
	w := s.work
	for _, m := range w.Movements {
		if !m.isForShop() || m.OrderID != w.Order.ID {
			continue
		}
		e := w.byMovement[m.Seq]
		paid := HandPayment{Note: m, Lacking: w.shopLacks(e), Recorded: slices.ContainsFunc(e.Movements, Movement.IsOurRecord)}
		for _, r := range w.about[m.Seq] {
			if r.Says == ToRecord {
				paid.Ticket = r.Return
			}
			paid.Asked = paid.Asked || r.asksToRecord()
		}
		all = append(all, paid)
	}
	return all
}

// shopLacks holds the rule that a shop needs no record of 200 in cash if the sums take one of its records for them, or if it
// has closed the order as refunded. It would count them twice then, or refuse them.
func (w *work) shopLacks(note *entry) bool {
	if note.host != nil || !note.Counts || note.recorded || note.inSum {
		return false
	}
	return !slices.ContainsFunc(w.Movements, func(m Movement) bool { return m.Kind == Sum && m.OwnID == AllBack })
}

func (r Remark) asksToRecord() bool { return r.Says == Ask && Topic(r.Word) == AskRecord }

// askedToRecord is the sequence number at which a person was asked to record an entry at the shop, or 0.
func (w *work) askedToRecord(e *entry) int64 {
	for _, r := range w.about[e.ID] {
		if r.asksToRecord() {
			return r.Seq
		}
	}
	return 0
}

// wasAskedFor holds the rule that a record which a person was asked to make may be a copy, even at a shop that copies nothing.
func (w *work) wasAskedFor(record, note *entry) bool {
	asked := w.askedToRecord(note)
	return asked != 0 && asked < record.known
}

// askOfHandPayment asks a person to bring the shop's books in line with money paid by hand. Both questions end by
// themselves, when the shop shows that it was done.
func (w *work) askOfHandPayment(e *entry) []Question {
	ask := func(t Topic, text string) []Question {
		return []Question{{ID: questionID(t, e.ID), Topic: t, Text: text, Amount: e.Amount, Refund: e.ID, Answers: []Act{ActSeen}}}
	}
	if w.askedToRecord(e) != 0 && w.shopLacks(e) {
		return ask(AskRecord, fmt.Sprintf("%s went back by hand, and the shop does not know: record that amount there, without paying it out or restocking. "+
			"With some payment plug-ins, such as Openpay's and Conekta's, WooCommerce's Refund manually may pay the buyer again: unless you know that yours does not, only write a note on the order", w.say(e.Amount)))
	}
	ours := slices.IndexFunc(e.Movements, Movement.IsOurRecord)
	if e.Struck && e.noted && ours >= 0 && !w.isUnlisted(e.Movements[ours]) {
		return ask(AskUnrecord, fmt.Sprintf("%s did not go back after all, and the shop still has comanda's record of them%s: delete it there", w.say(e.Amount), e.called()))
	}
	return nil
}
