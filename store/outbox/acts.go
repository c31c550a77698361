package outbox

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"comanda/store/db"
)

// A person's acts on a ticket. The caller calls Check first, logs the act with LogOnTicket, and then calls the act's function.

// The acts of an operator.
const (
	ActRetry   = "retry"
	ActDiscard = "discard"
	ActResolve = "resolve"
	ActSettle  = "settle" // it was done by hand, or is given up
	ActUndo    = "undo"
	ActFail    = "fail"   // a refund that was done or pending has failed at the gateway
	ActResend  = "resend" // a done ticket of an own effect goes out again, as a new ticket
)

// Remarks are what a person adds to an act.
type Remarks struct {
	Reason    string
	Reference string
	SendAgain bool
}

const (
	beforeReason    = "; "
	beforeReference = " (reference "
)

// String is their part of the log's sentence.
func (r Remarks) String() (s string) {
	if r.Reason != "" {
		s += beforeReason + r.Reason
	}
	if r.Reference != "" {
		s += beforeReference + r.Reference + ")"
	}
	if r.SendAgain {
		s += " (send again)"
	}
	return s
}

// LogOnTicket logs an act with the state in which it found the ticket, which the act wipes from the ticket itself.
func LogOnTicket(tx *Tx, who string, code ActionCode, was Ticket, r Remarks) error {
	return tx.LogAct(lineOnTicket(who, code, was, r))
}

func lineOnTicket(who string, code ActionCode, was Ticket, r Remarks) OperatorAction {
	detail := wasSentence(was.Status, was.Detail)
	return OperatorAction{Who: who, Code: code, Subject: TicketSubject(was.ID), Detail: detail + r.String(),
		Args: r.Places(Says("was", "status", was.Status), detail), Confirmed: r.SendAgain, WasStatus: was.Status, WasReason: was.Reason()}
}

func wasSentence(status, detail string) string {
	if detail == "" {
		return "was " + status
	}
	return "was " + status + ": " + detail
}

// Places notes in a line's arguments where the reason and the reference stand. The line's detail is before + r.String().
func (r Remarks) Places(args Args, before string) Args {
	if r.Reason != "" {
		args = WithPlace(args, "reason", before+beforeReason, r.Reason)
		before += beforeReason + r.Reason
	}
	if r.Reference != "" {
		args = WithPlace(args, "reference", before+beforeReference, r.Reference)
	}
	return args
}

// By operator_log_subject.
const sqlActsOnTicket = `SELECT ` + ActColumns + ` FROM operator_log WHERE subject = $1 AND ` + IsOnTicket + ` ORDER BY id DESC LIMIT 1`

// LastOnTicket returns the newest line of the operator log about a ticket, or an empty one.
func LastOnTicket(tx *Tx, ticket int64) (OperatorAction, error) {
	last, _, err := db.First(tx.sql, sqlActsOnTicket, []any{TicketSubject(ticket)}, ScanAct)
	return last, err
}

// A presumed send does not count: the original file would not have used a spent key either.
const sqlOwnUnknown = `SELECT 1 FROM attempts WHERE ticket_id = $1 AND ` + IsUnknown + ` AND NOT ` + IsPresumed + ` LIMIT 1`

// RetryRenewsKey reports whether a retry would send a ticket under a new key: its key is spent, no send of it is in doubt,
// and its effect is not at-least-once.
func (tx *Tx) RetryRenewsKey(t Ticket) (bool, error) {
	delivery, err := tx.DeliveryOf(t)
	if err != nil {
		return false, err
	}
	if delivery == AtLeastOnce {
		return false, nil
	}
	inDoubt, err := tx.sql.Find(sqlOwnUnknown, []any{t.ID}, new(int64))
	if err != nil {
		return false, err
	}
	if inDoubt || t.Status == StatusPending {
		return false, nil
	}
	return tx.Spent(t.ID)
}

// DeclaredUndelivered reports whether a person has said that a ticket of an own effect did not happen. Its retry then
// uses today's settings, and gets a new key if they change its body.
func (t Ticket) DeclaredUndelivered() bool {
	return IsOwnEffect(t.EffectType) && t.Status == StatusDead && t.Cause.Code == CauseDidNotHappen
}

// LookupsAreSpent reports whether a ticket is in review since too many of its lookups have failed. A retry then looks it up again,
// and its sends stay in doubt.
func (t Ticket) LookupsAreSpent() bool {
	return t.Status == StatusReview && t.Cause.Code == CauseUnknown && t.Cause.Args.Get("kind") == "not_asked"
}

// PrepareRetry readies a ticket's key and request for RetryByPerson. A confirmation clears up its unknown sends, except
// those of an at-least-once effect: they hinder nothing, and stay on record. Nor those of a step, which its run may have to compensate.
func PrepareRetry(tx *Tx, t Ticket, confirmed bool) (newKey bool, err error) {
	delivery, err := tx.DeliveryOf(t)
	if err != nil {
		return false, err
	}
	if delivery == AtLeastOnce {
		return false, tx.markStale(t.ID)
	}
	newKey, err = tx.RetryRenewsKey(t)
	if err != nil {
		return false, err
	}
	if newKey {
		if err := RetireKey(tx, t.ID); err != nil {
			return false, err
		}
	}
	if confirmed && !IsStepKey(t.Key) {
		if err := tx.CloseUnknown(t.ID); err != nil {
			return false, err
		}
	}
	if t.DeclaredUndelivered() {
		return newKey, tx.markStale(t.ID)
	}
	return newKey, Thaw(tx, t.ID)
}

// A ticket that is sent early waits from now on, unless the clock shows a time that not_before does not take.
const sqlRetryByPerson = `UPDATE outbox SET status = 'pending', due_at = ` + endOfOvertaker + `,
	failures = $4, lookups = 0, crashes = 0, failed_seq = 0, fails_alone = 0, processed_at = NULL, ` + clearReason + `,
	not_before = CASE WHEN not_before > $3 THEN CASE WHEN $3 >= 100000000000 THEN $3 ELSE 0 END ELSE not_before END
	WHERE id = $1 AND status || '' = $2 AND status || '' IN ('pending', 'review', 'dead')`

// RetryByPerson makes a ticket due now. One that is still pending at its target is looked up, not sent.
func RetryByPerson(tx *Tx, t Ticket) error { return tx.retryByPerson(t, 0) }

// RetryLookup makes a ticket due for further lookups. It keeps the failures of its sends, since with a new retry budget the relay
// would repeat the send instead.
func RetryLookup(tx *Tx, t Ticket) error { return tx.retryByPerson(t, t.Failures) }

func (tx *Tx) retryByPerson(t Ticket, failures int64) error {
	tx.wake = true
	_, err := tx.sql.Exec(sqlRetryByPerson, t.ID, t.Status, tx.now, failures)
	return err
}

// The statements of endByPerson change ticket $1 only in the state $2, in which it was read.
const (
	setEnd          = `processed_at = $3, ended_seq = $4, detail = $5, cause = $6, cause_args = $7 WHERE id = $1 AND status || '' = $2`
	sqlDiscard      = `UPDATE outbox SET status = 'discarded', ` + setEnd + ` AND status || '' IN ('pending', 'review', 'dead', 'discarded')`
	sqlDidNotHappen = `UPDATE outbox SET status = 'dead', ` + setEnd + ` AND status || '' IN ('pending', 'review', 'dead')`
)

// endByPerson takes nil as the time of a ticket that has not ended.
func (tx *Tx) endByPerson(text string, t Ticket, endedAt any, reason Reason) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	_, err = tx.sql.Exec(text, reason.after(t.ID, t.Status, endedAt, seq)...)
	return err
}

// Discard ends a ticket that is no longer wanted.
func Discard(tx *Tx, t Ticket, reason Reason) error {
	return tx.endByPerson(sqlDiscard, t, tx.now, reason)
}

// ReasonGivenUp is the cause of a ticket that is discarded while a send of it is in doubt.
func ReasonGivenUp(reason string) Reason {
	return NewReason("given up, and it may have happened: "+reason, CauseGivenUp, "reason", reason)
}

// DidNotHappen marks a ticket dead after an operator confirms that it had no effect.
func DidNotHappen(tx *Tx, t Ticket, reason string) error {
	return tx.endByPerson(sqlDidNotHappen, t, tx.now, NewReason("it did not happen: "+reason, CauseDidNotHappen, "reason", reason))
}

// Remember would take the success of a dead ticket for one that came too late.
const sqlDeadToReview = `UPDATE outbox SET status = 'review', processed_at = NULL WHERE id = $1 AND status = 'dead'`

// DoneByHand writes the ledger and marks a ticket done after an operator confirms that it had its effect.
func DoneByHand(tx *Tx, ticket int64, ledgerType string) error {
	if err := tx.CloseUnknown(ticket); err != nil {
		return err
	}
	if _, err := tx.sql.Exec(sqlDeadToReview, ticket); err != nil {
		return err
	}
	_, err := tx.Remember(ticket, ledgerType, "by hand")
	return err
}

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
	var refusal Refusal
	switch {
	case made && len(holders) > 0:
		return holders[0].ID, nil
	case made:
		refusal = resentAndPruned
	case len(holders) > 0, remembered, pruned:
		refusal = copyKeyTaken
	default:
		return 0, nil
	}
	return 0, &Conflict{State: t.Status, Refusal: refusal, Message: fmt.Sprintf("ticket %d %s", t.ID, sentences[refusal])}
}

// An undo never sends anything: it puts a ticket back among those that need a person.

// leftBy maps the acts that can be undone to the state that they leave a ticket in.
var leftBy = map[ActionCode]string{LogRetried: StatusPending, LogDiscarded: StatusDiscarded, LogDoneByHand: StatusDone}

// CanBeUndone reports whether there is an undo for acts of a kind.
func CanBeUndone(code ActionCode) bool { return leftBy[code] != "" }

// MayUndo reports whether a ticket is still as its last act has left it. seen is the Version that the act returned.
func (f ActionFacts) MayUndo(last OperatorAction, seen string) bool {
	t := f.Ticket
	untouched := seen == t.Version() && t.ClaimedSeq <= last.Seq && leftBy[last.Code] == t.Status
	if !untouched || f.TakenBack {
		return false
	}
	mayHappen := f.Unknown || t.AcceptedAt != nil
	if mayHappen || f.InLedger != (t.Status == StatusDone) {
		return false
	}
	if last.Confirmed { // that has closed doubts for good
		return false
	}
	if last.Code == LogRetried {
		return last.WasStatus == StatusDead
	}
	return last.WasStatus != ""
}

const (
	sqlUndoToDead   = `UPDATE outbox SET status = 'dead', ` + setEnd + ` AND status || '' IN ('pending', 'done', 'discarded')`
	sqlUndoToReview = `UPDATE outbox SET status = 'review', ` + setEnd + ` AND status || '' IN ('done', 'discarded')`
)

// Undo gives a ticket the state and the cause that it had before its last act. One that was pending becomes dead.
func Undo(tx *Tx, t Ticket, last OperatorAction) error {
	if _, err := tx.sql.Exec(SQLUnledger, t.ID); err != nil {
		return err
	}
	switch last.WasStatus {
	case StatusPending:
		reason := NewReason("a person discarded it and undid that: retry it to have it go out", CauseDiscardUndone)
		return tx.endByPerson(sqlUndoToDead, t, tx.now, reason)
	case StatusDead:
		return tx.endByPerson(sqlUndoToDead, t, tx.now, last.reasonBefore())
	}
	return tx.endByPerson(sqlUndoToReview, t, nil, last.reasonBefore())
}

// reasonBefore is the detail and the cause that an act has found. Schema step 53 gave an older line no arguments, so the
// warnings of such a line are read from its sentence, as the step reads those of a ticket.
func (a OperatorAction) reasonBefore() Reason {
	reason := a.WasReason
	if a.Args != "" {
		return reason
	}
	for name, warning := range map[string]string{ArgPerhapsSent: PerhapsSent, ArgOvertaken: overtaken, ArgTooLate: tooLate} {
		if strings.Contains(reason.Detail, warning) {
			reason.Cause.Args = reason.Cause.Args.With(name, "yes")
		}
	}
	return reason
}

const overtaken = "a later ticket may have gone out before this one; "

// SetOvertaken is the SET of a statement that warns of that. The sentence says it once, also after a second undo.
const SetOvertaken = `detail = '` + overtaken + `' || replace(detail, '` + overtaken + `', ''), ` + addWarning + ArgOvertaken + endWarning
