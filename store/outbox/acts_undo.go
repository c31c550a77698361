package outbox

import "strings"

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
		why := NewReason("a person discarded it and undid that: retry it to have it go out", CauseDiscardUndone)
		return tx.endByPerson(sqlUndoToDead, t, tx.now, why)
	case StatusDead:
		return tx.endByPerson(sqlUndoToDead, t, tx.now, last.whyBefore())
	}
	return tx.endByPerson(sqlUndoToReview, t, nil, last.whyBefore())
}

// whyBefore is the detail and the cause that an act has found. Schema step 53 gave an older line no arguments, so the
// warnings of such a line are read from its sentence, as the step reads those of a ticket.
func (a OperatorAction) whyBefore() Reason {
	why := a.WasWhy
	if a.Args != "" {
		return why
	}
	for name, warning := range map[string]string{ArgPerhapsSent: PerhapsSent, ArgOvertaken: overtaken, ArgTooLate: tooLate} {
		if strings.Contains(why.Detail, warning) {
			why.Cause.Args = why.Cause.Args.With(name, "yes")
		}
	}
	return why
}

const overtaken = "a later ticket may have gone out before this one; "

// SetOvertaken is the SET of a statement that warns of that. The sentence says it once, also after a second undo.
const SetOvertaken = `detail = '` + overtaken + `' || replace(detail, '` + overtaken + `', ''), ` + addWarning + ArgOvertaken + endWarning
