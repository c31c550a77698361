package shop

import (
	"cmp"
	"fmt"

	"comanda/schema/book"
	"comanda/store/internal/outbox"
)

// The acts of an operator.
const (
	ActRetry   = "retry"
	ActDiscard = "discard"
	ActResolve = "resolve"
	ActSettle  = "settle" // it was done by hand, or is given up
	ActUndo    = "undo"
	ActFail    = "fail" // a refund that was done or pending has failed at the gateway
)

// TicketAct is an operator's act on one ticket.
type TicketAct struct {
	Do         string   // one of the acts above
	SendAgain  bool     // retry: the operator has confirmed that it may go out a second time
	Happened   bool     // resolve, settle
	Reference  string   // resolve: the target's own id, or whom was asked
	Way        book.Way // resolve, settle: how a refund was paid; "" if the operator named no way
	Reason     string
	Who        string
	LedgerType string // of the ticket's effect type
	Seen       string // the ticket's Version as the operator saw it; "" accepts any

	// followsNo marks the retry after a No, which answers only its own question. The person has not been shown that a restore
	// holds the refund, or that its gateway's list is garbled, so either still stops it.
	followsNo bool
}

// ticketFacts holds the facts that an act is checked against.
type ticketFacts struct {
	ticket       outbox.Ticket
	unknown      bool
	effect       outbox.EffectState
	inLedger     bool
	simulated    bool // its ledger row is of an effect in this file
	compensating bool
	keySpent     bool // a send of its own is in doubt, and the target only repeats its answer to that key
	gate         verdict
	epoch        outbox.Epoch
	undoneTo     string // the state after an undo; "" if it is too late
}

const sqlInLedger = `SELECT how = 'local' FROM ledger WHERE effect_key = $1`

func (tx *Tx) ticketFacts(id int64) (s ticketFacts, err error) {
	if s.ticket, err = tx.Ticket(id); err != nil {
		return s, err
	}
	err = tx.Together(
		func() (err error) {
			if s.unknown, err = tx.HasUnknown(id); err == nil && !s.unknown && s.ticket.Status == outbox.StatusPending {
				s.unknown, err = outbox.DuePresumed(tx.outboxTx, id)
			}
			return err
		},
		func() (err error) { s.effect, err = tx.EffectState(s.ticket); return err },
		func() (err error) {
			s.inLedger, err = tx.sql.Find(sqlInLedger, []any{s.ticket.Key}, &s.simulated)
			return err
		},
		func() (err error) { s.keySpent, err = tx.spentInDoubt(id); return err },
		func() (err error) { s.gate, err = tx.gate(s.ticket); return err },
		func() (err error) { s.epoch, err = tx.Epoch(); return err },
		func() (err error) { s.compensating, err = tx.Compensating(s.ticket.AggregateID); return err })
	return s, err
}

// MayAct returns the ticket if the act is allowed now, a *Conflict if it is not, and ErrNotFound.
func (tx *Tx) MayAct(id int64, a TicketAct) (outbox.Ticket, error) {
	s, err := tx.ticketFacts(id)
	if err != nil {
		return s.ticket, err
	}
	if a.Do == ActUndo {
		if s.undoneTo, _, err = tx.beforeAct(s, a); err != nil {
			return s.ticket, err
		}
	}
	if o, state := s.against(a); o != "" {
		why := fmt.Sprintf("ticket %d %s", id, sentences[o])
		if o == hasQuestion || o == moreThanPaid || o == orderUnreadable {
			why += ". The cause: " + s.gate.why
		}
		if o == hasQuestion && s.epoch.Number != 0 {
			warning, err := tx.warningOfGap(s.ticket)
			if err != nil {
				return s.ticket, err
			}
			why += warning
		}
		return s.ticket, &Conflict{State: state, Objection: o, Why: why}
	}
	if err := checkWay(a.Way, ""); err != nil {
		return s.ticket, err
	}
	return s.ticket, nil
}

// against returns the objection to an act, or "".
func (s ticketFacts) against(a TicketAct) (o Objection, state string) {
	state = s.ticket.Status
	if a.Do == ActUndo {
		return s.againstUndo(), state
	}
	if a.Seen != "" && a.Seen != s.ticket.Version() {
		return changedSince, state
	}
	if a.Do == ActFail && state != "processing" {
		return s.againstFail(), state
	}
	switch state {
	case "done":
		return alreadyDone, state
	case "discarded":
		return alreadyDiscarded, state
	case "processing":
		return beingCarried, state
	}
	if s.inLedger && !(a.Do == ActResolve && a.Happened) {
		return s.happened(), "in the ledger"
	}
	switch {
	case a.Do == ActRetry && s.takenBack():
		return beingTakenBack, "compensating"
	case a.Do == ActRetry:
		return s.againstRetry(a), state
	case a.Do == ActSettle:
		return s.againstSettle(a), state
	case a.Do == ActDiscard:
		return s.againstDiscard(), state
	}
	return s.againstResolve(), state
}

// takenBack: in a compensating order only the lines are not sent again; its releases and its refund may be.
func (s ticketFacts) takenBack() bool {
	return s.compensating && s.ticket.EffectType == outbox.TicketInventorySync
}

// happened returns the objection for a ticket whose effect is in the ledger.
func (s ticketFacts) happened() Objection {
	if s.mayResolve() {
		return didHappen
	}
	return willBeDone
}

// againstRetry refuses a confirmation that could not be carried out, and a retry that lacks one.
func (s ticketFacts) againstRetry(a TicketAct) Objection {
	if s.ticket.AcceptedAt != nil { // it is never sent again, and needs no confirmation to be looked up
		if a.SendAgain {
			return notSentAgain
		}
		return ""
	}
	switch {
	case s.gate.beyond && s.unknown && s.mayResolve(): // only then can its rest be sent
		return resolveFirst
	case s.gate.beyond && s.gate.asked.Waits:
		return awaitsOther
	case s.gate.beyond:
		return moreThanPaid
	case s.gate.why != "" && s.gate.book == nil: // the gate could not read the confirmation either
		return orderUnreadable
	case s.keySpent && s.mayResolve():
		return keyIsSpent
	case s.keySpent && a.SendAgain:
		return findingOut
	case s.gate.why != "" && s.ticket.Status != outbox.StatusPending && !a.SendAgain:
		return hasQuestion
	case s.failed() && !a.SendAgain:
		return hasFailed
	case s.ticket.Status == outbox.StatusReview && !a.SendAgain:
		return underReview
	case s.ticket.Status == outbox.StatusDead && s.unknown && !a.SendAgain:
		return unclearSend
	}
	return ""
}

func (s ticketFacts) failed() bool {
	return s.ticket.Status == outbox.StatusReview && s.effect == outbox.EffectFailed
}

func (s ticketFacts) againstFail() Objection {
	if s.failed() {
		return hasFailed
	}
	taken := (s.ticket.Status == outbox.StatusDone && !s.simulated) || s.ticket.AcceptedAt != nil
	if !taken || !outbox.IsRefund(s.ticket.EffectType) {
		return notConfirmed
	}
	return ""
}

func (s ticketFacts) againstDiscard() Objection {
	switch {
	case s.ticket.AtTarget():
		return stillPending
	case s.unknown && s.ticket.Status == outbox.StatusPending:
		return findingOut
	case s.unknown:
		return resolveFirst
	case s.ticket.Status == outbox.StatusReview:
		return resolveIt
	}
	return ""
}

func (s ticketFacts) againstResolve() Objection {
	switch {
	case s.mayResolve():
		return ""
	case s.unknown:
		return findingOut
	}
	return nothingOpen
}

// mayResolve reports whether a person may state the ticket's outcome.
func (s ticketFacts) mayResolve() bool {
	return s.ticket.Status == outbox.StatusReview || s.ticket.AcceptedAt != nil || (s.ticket.Status == outbox.StatusDead && (s.unknown || s.inLedger))
}

// Act carries out an operator's act on one ticket and returns the ticket as it stands then. It returns a
// *Conflict if the state does not allow it, or ErrNotFound.
func (tx *Tx) Act(id int64, a TicketAct) (outbox.Ticket, error) {
	t, err := tx.MayAct(id, a)
	if err != nil {
		return t, err
	}
	if a.Do == ActUndo {
		if err := cmp.Or(tx.undo(t, a), tx.followTouched()); err != nil {
			return t, err
		}
		return tx.Ticket(id)
	}
	action, do := tx.act(t, a)
	if do == nil {
		return t, fmt.Errorf("there is no act %q", a.Do)
	}
	if err := tx.Log(a.Who, action, outbox.TicketSubject(id), a.detail(t)); err != nil { // the cause before its effect
		return t, err
	}
	if undoable[action] != "" && !outbox.MovesOrder(t.EffectType) {
		if err := outbox.KeepPlace(tx.outboxTx, id); err != nil {
			return t, err
		}
	}
	if err := do(); err != nil {
		return t, err
	}
	if err := cmp.Or(tx.touchTicket(id), tx.followTouched()); err != nil {
		return t, err
	}
	return tx.Ticket(id)
}

// act returns an act's name in the operator log and its function; nil for an unknown act.
func (tx *Tx) act(t outbox.Ticket, a TicketAct) (action string, do func() error) {
	switch {
	case a.Do == ActRetry:
		return actionRetried, func() error { return tx.retryByOperator(t, a) }
	case a.Do == ActSettle && a.Happened:
		return actionByHand, func() error { return tx.itHappened(t, a) }
	case a.Do == ActDiscard, a.Do == ActSettle:
		return actionDiscarded, func() error { return tx.discardByOperator(t, a.Reason) }
	case a.Do == ActFail:
		return "ticket failed at the target", func() error { return tx.failLater(t.ID, a.Reason) }
	case a.Do == ActResolve && a.Happened:
		return "ticket resolved: it happened", func() error { return tx.itHappened(t, a) }
	case a.Do == ActResolve:
		return "ticket resolved: it did not happen", func() error { return tx.itDidNot(t, a) }
	}
	return "", nil
}

// detail is the act's reason and the ticket's earlier state, which a retry wipes from the ticket itself.
func (a TicketAct) detail(was outbox.Ticket) string {
	s := "was " + was.Status
	if was.Detail != "" {
		s += ": " + was.Detail
	}
	return s + a.remarks()
}

func (a TicketAct) remarks() (s string) {
	if a.Reason != "" {
		s += "; " + a.Reason
	}
	if a.Reference != "" {
		s += " (reference " + a.Reference + ")"
	}
	if a.SendAgain {
		s += " (send again)"
	}
	return s
}

// A ticket that is sent early waits from now on, unless the clock shows a time that not_before does not take.
const sqlRetryByOperator = `UPDATE outbox SET status = 'pending', due_at = ` + outbox.EndOfOvertaker + `,
	failures = 0, lookups = 0, crashes = 0, processed_at = NULL, detail = '',
	not_before = CASE WHEN not_before > $3 THEN CASE WHEN $3 >= 100000000000 THEN $3 ELSE 0 END ELSE not_before END WHERE id = $1 AND status = $2`

// A presumed send does not count: the original file would not have used a spent key either.
const sqlOwnUnknown = `SELECT 1 FROM attempts WHERE ticket_id = $1 AND ` + outbox.IsUnknown + ` AND NOT ` + outbox.IsPresumed + ` LIMIT 1`

// The newest send in doubt got a final answer that was a stored one, or that says that the key is taken. A first error
// does not count: not every target stores it.
const sqlSpentInDoubt = `SELECT final = 1 AND (replayed <> 0 OR outcome IS NOT DISTINCT FROM 'unclear') FROM attempts
	WHERE ticket_id = $1 AND ` + outbox.IsUnknown + ` AND NOT ` + outbox.IsPresumed + ` ORDER BY id DESC LIMIT 1`

// spentInDoubt reports whether a retry could only fetch the target's stored answer again, since it keeps the key of a send
// in doubt. Only a person's word that nothing has happened makes a new key safe.
func (tx *Tx) spentInDoubt(ticket int64) (spent bool, err error) {
	_, err = tx.sql.Find(sqlSpentInDoubt, []any{ticket}, &spent)
	return spent, err
}

// RetryRenewsKey reports whether a retry would send a ticket under a new key: its key is spent, and no send of it is in
// doubt. Otherwise the same key and bytes go out.
func (tx *Tx) RetryRenewsKey(t outbox.Ticket) (bool, error) {
	unknown, err := tx.sql.Find(sqlOwnUnknown, []any{t.ID}, new(int64))
	if err != nil || unknown || t.Status == outbox.StatusPending {
		return false, err
	}
	return tx.Spent(t.ID)
}

// retryByOperator makes a ticket due now. One that is still pending at its target is looked up, not sent.
func (tx *Tx) retryByOperator(t outbox.Ticket, a TicketAct) error {
	if err := tx.confirm(t, a); err != nil {
		return err
	}
	// Without a confirmation, a ticket that is on its way or pending at its target is only made due.
	onlyDue := t.Status == outbox.StatusPending || t.AcceptedAt != nil
	if (a.SendAgain || !onlyDue) && !a.followsNo {
		if err := tx.releaseFromGap(t.ID); err != nil {
			return err
		}
	}
	renew, err := tx.RetryRenewsKey(t)
	switch {
	case err != nil:
	case renew:
		if err = outbox.RetireKey(tx.outboxTx, t.ID); err == nil && a.SendAgain {
			err = tx.CloseUnknown(t.ID)
		}
	case a.SendAgain:
		err = tx.CloseUnknown(t.ID)
	}
	if err == nil {
		err = outbox.Thaw(tx.outboxTx, t.ID)
	}
	if err == nil {
		_, err = tx.sql.Exec(sqlReleaseHeld, t.ID)
	}
	if err != nil {
		return err
	}
	if err := tx.retryGarbled(t, a.SendAgain && !a.followsNo, renew); err != nil {
		return err
	}
	_, err = tx.sql.Exec(sqlRetryByOperator, t.ID, t.Status, tx.Now())
	outbox.MadeDue(tx.outboxTx)
	return err
}

// confirm notes that a person wants a ticket to go out in spite of the gate's question.
func (tx *Tx) confirm(t outbox.Ticket, a TicketAct) error {
	v, err := tx.gate(t)
	if err != nil || v.why == "" || !a.SendAgain {
		return err
	}
	v.asked.Return = t.Key
	return tx.Remark(t.AggregateID, v.asked.No())
}

const sqlEndByOperator = `UPDATE outbox SET status = $3, processed_at = $4, detail = $5, ended_seq = $6 WHERE id = $1 AND status = $2`

func (tx *Tx) endByOperator(t outbox.Ticket, status, detail string) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	if _, err := tx.sql.Exec(sqlEndByOperator, t.ID, t.Status, status, tx.Now(), detail, seq); err != nil {
		return err
	}
	return tx.lineEnded(t.AggregateID)
}
