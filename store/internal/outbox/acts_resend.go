package outbox

import (
	"cmp"
	"crypto/sha256"
	"fmt"
)

// A resend adds a copy of a done ticket. The copy's key is made of the original's and of the resend's id, so the same
// resend finds its copy again and adds nothing, and one with another id goes out anew.

const (
	firstResend = "1" // the id of a resend that names none
	// longestKeyKept is in bytes. A longer key is hashed, so that the copy's fits the 1,000 bytes that a key may have.
	longestKeyKept = 650
)

// CopyOf is the ticket that a resend adds.
func CopyOf(t Ticket, resendID string) NewTicket {
	stem := t.Key
	if len(stem) > longestKeyKept {
		stem = fmt.Sprintf("%x", sha256.Sum256([]byte(stem)))
	}
	key := Key(stem, "resend", cmp.Or(resendID, firstResend))
	return NewTicket{OrderID: t.AggregateID, EffectType: t.EffectType, Payload: t.Payload, Key: key}
}

// ResentAs returns the copy that a resend has added, if it was made. It returns a *Conflict if only its key is left.
func (tx *Tx) ResentAs(t Ticket, resendID string) (resent Ticket, found bool, err error) {
	key := CopyOf(t, resendID).Key
	resent, found, err = TicketByKey(tx, key)
	if err != nil {
		return resent, false, err
	}
	if found {
		return resent, true, nil
	}
	_, remembered, err := tx.LedgerOfKey(key)
	if err != nil {
		return resent, false, err
	}
	_, pruned, err := PrunedByKey(tx, key) // a copy that was discarded has no row in the ledger
	if err != nil {
		return resent, false, err
	}
	if remembered || pruned {
		why := fmt.Sprintf("ticket %d %s", t.ID, sentences[resentAndPruned])
		return resent, false, &Conflict{State: t.Status, Objection: resentAndPruned, Why: why}
	}
	return resent, false, nil
}
