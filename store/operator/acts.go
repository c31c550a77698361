package operator

import (
	"fmt"

	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// TicketAction is an operator's act on one ticket.
type TicketAction struct {
	Do         string   // ActRetry or one of its fellows
	SendAgain  bool     // retry: the operator has confirmed that it may go out a second time
	Happened   bool     // resolve, settle
	ThenRetry  bool     // resolve, if it has not happened: a retry follows, unless that is refused
	Reference  string   // resolve: the target's own id, or whom was asked
	Way        book.Way // resolve, settle: how a refund was paid; "" if the operator named no way
	Reason     string
	Who        string
	LedgerType string // of the ticket's effect type
	Seen       string // the ticket's Version as the operator saw it; "" accepts any
	ResendID   string // resend: one with the same id is a repeat, and adds nothing; "" is the id "1"

	IgnoreLaterRuns bool // retry: a step may go although its run's aggregate has a later run
}

// FactsOf reads the facts that an act on a ticket is checked against.
func FactsOf(tx *Tx, id int64) (outbox.ActionFacts, error) {
	t, err := tx.outbox.Ticket(id)
	if err != nil {
		return outbox.ActionFacts{}, err
	}
	return tx.factsOf(t)
}

func (tx *Tx) factsOf(t outbox.Ticket) (outbox.ActionFacts, error) {
	var order OrderFacts
	var step outbox.StepFacts
	facts, err := outbox.ReadActFacts(tx.outbox, t,
		func() (err error) { order, err = tx.hooks.Facts(t); return err },
		func() (err error) { step, err = runs.FactsOf(runs.In(tx.outbox), t); return err })
	facts.Step = step
	facts.Gate = order.Gate
	facts.TakenBack = order.TakenBack
	facts.Outdated = order.Outdated
	facts.Erased = order.Erased
	return facts, err
}

// MayAct returns the ticket if the act is allowed now, a *Conflict if it is not, and ErrNotFound.
func (tx *Tx) MayAct(id int64, a TicketAction) (outbox.Ticket, error) {
	t, _, err := tx.checkAct(id, a)
	return t, err
}

// TicketOffers lists the acts that a person can take on a ticket now. A page offers these and no others.
func (tx *Tx) TicketOffers(id int64) ([]string, error) {
	t, err := tx.outbox.LightTicket(id) // a list asks this for each of its rows
	if err != nil {
		return nil, err
	}
	s, err := tx.factsOf(t)
	if err != nil {
		return nil, err
	}
	return s.Offers(), nil
}

// checkAct is MayAct. For an undo it also returns the act that is taken back.
func (tx *Tx) checkAct(id int64, a TicketAction) (t outbox.Ticket, last outbox.OperatorAction, err error) {
	s, err := FactsOf(tx, id)
	t = s.Ticket
	if err != nil {
		return t, last, err
	}
	if a.Do == outbox.ActUndo {
		last, s.Undoable, err = tx.actToUndo(s, a.Seen)
		if err != nil {
			return t, last, err
		}
	}
	if a.Do == outbox.ActResend {
		copyID, err := tx.outbox.ResentAs(t, a.ResendID)
		if err != nil {
			return t, last, err
		}
		if copyID != 0 { // a repeat adds nothing, so nothing that has happened since speaks against it
			return t, last, nil
		}
	}
	if a.IgnoreLaterRuns {
		s.Step.IsOvertaken = false
	}
	conflict := s.Check(outbox.ActionRequest{Do: a.Do, SendAgain: a.SendAgain, Happened: a.Happened, Seen: a.Seen})
	if err := tx.hooks.Check(t, a, conflict); err != nil {
		return t, last, err
	}
	if conflict != nil {
		return t, last, conflict
	}
	return t, last, nil
}

// Act carries out an operator's act on one ticket and returns the ticket as it stands then. It returns a
// *Conflict if the state does not allow it, or ErrNotFound.
func (tx *Tx) Act(id int64, a TicketAction) (outbox.Ticket, error) {
	t, last, err := tx.checkAct(id, a)
	if err != nil {
		return t, err
	}
	if t.LookupsAreSpent() { // a confirmation in the log would let the ticket go without a proof
		a.SendAgain = false
	}
	switch a.Do {
	case outbox.ActUndo:
		err = tx.undo(t, last, a)
	case outbox.ActResend:
		err = tx.resend(t, a)
	default:
		err = tx.logAndDo(t, a)
	}
	if err != nil {
		return t, err
	}
	t, err = tx.afterAct(t, a)
	if err != nil {
		return t, err
	}
	if a.Do == outbox.ActResolve && !a.Happened && a.ThenRetry {
		return tx.retryResolved(id, a)
	}
	return t, nil
}

// retryResolved confirms nothing. A refund that the gate holds back is queued all the same, so that the gate parks it like any
// other and releases it when the question ends. If the retry is refused for another reason, the operator's statement stands alone.
func (tx *Tx) retryResolved(id int64, resolve TicketAction) (outbox.Ticket, error) {
	retry := TicketAction{Do: outbox.ActRetry, Reason: resolve.Reason, Who: resolve.Who, LedgerType: resolve.LedgerType}
	facts, err := FactsOf(tx, id)
	if err != nil {
		return outbox.Ticket{}, err
	}
	t := facts.Ticket
	if facts.Gate.Parks {
		facts.Gate = outbox.GateFacts{}
	}
	if facts.Check(outbox.ActionRequest{Do: outbox.ActRetry}) == nil {
		if err := tx.logAndDo(t, retry); err != nil {
			return t, err
		}
		return tx.afterAct(t, retry)
	}
	resolve.ThenRetry = false
	return tx.afterAct(t, resolve)
}

// afterAct draws an act's consequences, and returns the ticket as it stands then.
func (tx *Tx) afterAct(t outbox.Ticket, a TicketAction) (outbox.Ticket, error) {
	if err := tx.hooks.AfterAct(t, a); err != nil {
		return t, err
	}
	return tx.outbox.Ticket(t.ID)
}

func (tx *Tx) logAndDo(t outbox.Ticket, a TicketAction) error {
	code, do := tx.act(t, a)
	if do == nil {
		return fmt.Errorf("there is no act %q", a.Do)
	}
	remarks := outbox.Remarks{Reason: a.Reason, Reference: a.Reference, SendAgain: a.SendAgain}
	if err := outbox.LogOnTicket(tx.outbox, a.Who, code, t, remarks); err != nil { // the cause before its effect
		return err
	}
	if err := outbox.CloseDifferenceOf(tx.outbox, t, code); err != nil {
		return err
	}
	if outbox.CanBeUndone(code) && !outbox.MovesOrder(t.EffectType) {
		if err := outbox.KeepPlace(tx.outbox, t.ID); err != nil {
			return err
		}
	}
	if outbox.IsStepKey(t.Key) { // its run is due
		outbox.MadeDue(tx.outbox)
	}
	return tx.move(code, t, a, do)
}

// move runs the function of an act between its hooks.
func (tx *Tx) move(code outbox.ActionCode, t outbox.Ticket, a TicketAction, do func() error) error {
	if err := tx.hooks.BeforeMove(code, t, a); err != nil {
		return err
	}
	if err := do(); err != nil {
		return err
	}
	return tx.hooks.AfterMove(code, t)
}

// act returns an act's code in the operator log and its function; nil for an unknown act.
func (tx *Tx) act(t outbox.Ticket, a TicketAction) (code outbox.ActionCode, do func() error) {
	switch {
	case a.Do == outbox.ActRetry:
		return outbox.LogRetried, func() error { return tx.retry(t, a) }
	case a.Do == outbox.ActSettle && a.Happened:
		return outbox.LogDoneByHand, func() error { return outbox.DoneByHand(tx.outbox, t.ID, a.LedgerType) }
	case a.Do == outbox.ActDiscard, a.Do == outbox.ActSettle:
		return outbox.LogDiscarded, func() error { return tx.discard(t, a.Reason) }
	case a.Do == outbox.ActFail:
		failure := outbox.Failure{Ticket: t.ID, Says: outbox.NewReason(a.Reason, outbox.CauseNoted, "kind", "by_person", "reason", a.Reason)}
		return outbox.LogFailed, func() error { return tx.hooks.Fail(failure) }
	case a.Do == outbox.ActResolve && a.Happened:
		return outbox.LogHappened, func() error { return outbox.DoneByHand(tx.outbox, t.ID, a.LedgerType) }
	case a.Do == outbox.ActResolve:
		return outbox.LogDidNotHappen, func() error { return tx.resolveAsNotHappened(t, a.Reason) }
	}
	return "", nil
}

func (tx *Tx) retry(t outbox.Ticket, a TicketAction) error {
	if t.LookupsAreSpent() {
		return outbox.RetryLookup(tx.outbox, t)
	}
	if _, err := outbox.PrepareRetry(tx.outbox, t, a.SendAgain); err != nil {
		return err
	}
	return outbox.RetryByPerson(tx.outbox, t)
}

func (tx *Tx) resolveAsNotHappened(t outbox.Ticket, reason string) error {
	if err := tx.outbox.CloseUnknown(t.ID); err != nil {
		return err
	}
	return outbox.DidNotHappen(tx.outbox, t, reason)
}

// WhyDiscarded has a person's own words as its detail.
func WhyDiscarded(reason string) outbox.Reason {
	return outbox.NewReason(reason, outbox.CauseDiscarded, "reason", reason)
}

// discard notes a send that is in doubt, which only a ticket of an own effect can have here. The doubt stays
// open, so that a late success still counts.
func (tx *Tx) discard(t outbox.Ticket, reason string) error {
	inDoubt, err := tx.outbox.MayHaveHappened(t)
	if err != nil {
		return err
	}
	if inDoubt {
		return outbox.Discard(tx.outbox, t, outbox.ReasonGivenUp(reason))
	}
	return outbox.Discard(tx.outbox, t, WhyDiscarded(reason))
}

// resend adds the copy of a done ticket, unless the same resend has done so before. The refusals of AddTicket are for new
// promises, and do not apply to one that this outbox has carried out before.
func (tx *Tx) resend(t outbox.Ticket, a TicketAction) error {
	copyID, err := tx.outbox.ResentAs(t, a.ResendID)
	if err != nil {
		return err
	}
	if copyID != 0 {
		return nil
	}
	if err := outbox.LogResend(tx.outbox, a.Who, t, a.ResendID, a.Reason); err != nil {
		return err
	}
	earlier, err := tx.hooks.BeforeResend(t)
	if err != nil {
		return err
	}
	again := outbox.CopyOf(t, a.ResendID)
	if err := AddInTurn(tx.outbox, again, earlier); err != nil {
		return err
	}
	return outbox.LogOnKey(tx.outbox, a.Who, "ticket added", again.Key)
}
