package outbox

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
)

// A resend adds a copy of a done ticket. The copy's key is made of the original's and of the resend's id, so the same
// resend finds its copy again and adds nothing, and one with another id goes out anew.

const (
	firstResend = "1" // the id of a resend that names none
	// resendInKey has the program's name, since an application may well have "mail:42:resend:1" as a key of its own. A copy
	// that took that key would make the application's ticket a repeat.
	resendInKey = "comanda.resend"
	// longestKeyKept is in bytes. A longer key is hashed, so that the copy's fits the 1,000 bytes that a key may have.
	longestKeyKept = 650
	argResendID    = "resend_id" // of the resend's line in the operator log
)

func keyOfCopy(t Ticket, resendID string) string {
	stem := t.Key
	if len(stem) > longestKeyKept {
		stem = fmt.Sprintf("%x", sha256.Sum256([]byte(stem)))
	}
	return Key(stem, resendInKey, cmp.Or(resendID, firstResend))
}

// CopyOf is the ticket that a resend adds. t must have its payload.
func CopyOf(t Ticket, resendID string) NewTicket {
	return NewTicket{AggregateID: t.AggregateID, EffectType: t.EffectType, Payload: t.Payload, Key: keyOfCopy(t, resendID)}
}

// LogResend logs a resend with its id, by which a repeat is known.
func LogResend(tx *Tx, who string, t Ticket, resendID, reason string) error {
	line := lineOnTicket(who, LogResent, t, Remarks{Reason: reason})
	line.Args = line.Args.With(argResendID, cmp.Or(resendID, firstResend))
	return tx.LogAct(line)
}

// ResentAs returns the id of the copy that a resend has added, or 0 if that resend is yet to be made. It returns a *Conflict
// if the copy was pruned, or if its key belongs to a ticket that is no copy. Only the operator log tells those two apart.
func (tx *Tx) ResentAs(t Ticket, resendID string) (int64, error) {
	key := keyOfCopy(t, resendID)
	var resends []OperatorAction
	var holders []Ticket
	var remembered, pruned bool
	err := tx.Together(
		func() (err error) { resends, err = tx.ActsOf(TicketSubject(t.ID), LogResent); return err },
		func() (err error) { holders, err = tx.Tickets(TicketFilter{Key: key, Brief: true}); return err },
		func() (err error) { _, remembered, err = tx.LedgerOfKey(key); return err },
		func() (err error) { _, pruned, err = PrunedByKey(tx, key); return err })
	if err != nil {
		return 0, err
	}
	made := slices.ContainsFunc(resends, func(a OperatorAction) bool { return a.Args.Get(argResendID) == cmp.Or(resendID, firstResend) })
	var objection Refusal
	switch {
	case made && len(holders) > 0:
		return holders[0].ID, nil
	case made:
		objection = resentAndPruned
	case len(holders) > 0, remembered, pruned:
		objection = copyKeyTaken
	default:
		return 0, nil
	}
	return 0, &Conflict{State: t.Status, Objection: objection, Why: fmt.Sprintf("ticket %d %s", t.ID, sentences[objection])}
}
