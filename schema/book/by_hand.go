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

	Method     string // the order's payment method at the shop, or ""
	RecordPays bool   // that method's plug-in is known to pay a record out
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
		paid.Method = w.methodFor(m.Seq)
		paid.RecordPays = paysRecordsOut(paid.Method)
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

// methodFor is the order's payment method, or "". The remark that asks to record a note keeps it, as the sale may be pruned.
func (w *work) methodFor(note int64) string {
	for _, r := range w.about[note] {
		if r.asksToRecord() && len(r.Names) > 0 {
			return r.Names[0]
		}
	}
	return w.Order.Method
}

// paysRecordsOut reports whether a payment method is of Openpay's plug-in for WooCommerce, which sends every manual refund to the card.
func paysRecordsOut(method string) bool {
	return method == "openpay_cards" || method == "wc_openpay_gateway"
}

// wasAskedFor holds the rule that a record which a person was asked to make may be a copy, even at a shop that copies nothing.
func (w *work) wasAskedFor(record, note *entry) bool {
	asked := w.askedToRecord(note)
	return asked != 0 && asked < record.known
}

// askOfHandPayment asks a person to bring the shop's books in line with money paid by hand. Both questions end by
// themselves, when the shop shows that it was done. A record that the plug-in pays out leaves a warning instead.
func (w *work) askOfHandPayment(e *entry) []Question {
	ask := func(t Topic, text string) []Question {
		return []Question{{ID: questionID(t, e.ID), Topic: t, Text: text, Amount: e.Amount, Refund: e.ID, Answers: []Action{ActSeen}}}
	}
	method := w.methodFor(e.ID)
	if w.askedToRecord(e) != 0 && w.shopLacks(e) {
		return ask(AskRecord, fmt.Sprintf("%s went back by hand, and the shop does not know: %s", w.say(e.Amount), recordAdvice(method)))
	}
	if paysRecordsOut(method) && w.wasRecorded(e) {
		return []Question{w.warnOfPaidRecord(e, method)}
	}
	ours := slices.IndexFunc(e.Movements, Movement.IsOurRecord)
	if e.Struck && e.noted && ours >= 0 && !w.isUnlisted(e.Movements[ours]) {
		return ask(AskUnrecord, fmt.Sprintf("%s did not go back after all, and the shop still has comanda's record of them%s: delete it there", w.say(e.Amount), e.called()))
	}
	return nil
}

// wasRecorded reports whether the shop has a record of money paid by hand, made before the note or after it. An upgrade raises
// no warning about a finished order, so one of the two must be newer than that.
func (w *work) wasRecorded(note *entry) bool {
	isForShop := slices.ContainsFunc(note.Movements, Movement.isForShop)
	isNew := slices.ContainsFunc(note.Movements, func(m Movement) bool { return !m.isLegacy() })
	return isForShop && isNew && note.Counts && !w.shopLacks(note)
}

func recordAdvice(method string) string {
	if paysRecordsOut(method) {
		return fmt.Sprintf("do not record it there. The order's payment method is %q, and Openpay's plug-in sends every manual refund to the card. "+
			"Only add a private note to the order in WooCommerce", method)
	}
	advice := "record that amount there, without restocking, only if that pays nothing out. " +
		"With some payment plug-ins, such as Openpay's and Conekta's, WooCommerce's Refund manually may pay the buyer again: " +
		"unless you know that this order's plug-in does not, only add a private note to the order in WooCommerce"
	if method != "" {
		advice += fmt.Sprintf(". The order's payment method is %.100q", method)
	}
	return advice
}

// warnOfPaidRecord says "may", because the shop does not show whether Openpay has accepted the plug-in's refund.
func (w *work) warnOfPaidRecord(note *entry, method string) Question {
	return Question{ID: fmt.Sprintf("%s%s:%d", maybeTwicePrefix, AskRecord, note.ID), Topic: AskTwice, Maybe: true,
		Amount: note.Amount, Refund: note.ID, Answers: []Action{ActSeen},
		Text: fmt.Sprintf("the customer may have been paid twice: %s went back by hand and were then recorded in WooCommerce, "+
			"where the plug-in of %q sends every manual refund to the card. If Openpay's dashboard shows that refund, note it in comanda, and ask the customer for it",
			w.say(note.Amount), method)}
}
