package outbox

import (
	"cmp"
	"fmt"
	"strings"
)

// ActionRequest is the act that a person asks for.
type ActionRequest struct {
	Do        string // ActRetry or one of its fellows
	SendAgain bool
	Happened  bool
	Seen      string // the ticket's Version as the person saw it; "" accepts any
}

// ActionFacts are the facts that an act is checked against.
type ActionFacts struct {
	Ticket   Ticket
	Unknown  bool // a send of it may have had its effect
	InLedger bool

	delivery  DeliveryMode
	effect    EffectState
	simulated bool // its ledger row is of an effect in this file
	keySpent  bool // a send of its own is in doubt, and the target only repeats its answer to that key

	isUnclearStep bool    // a retry would repeat its request, to read the response again
	againstRepeat Refusal // of such a step

	// The layer above fills in the rest.
	TakenBack bool // it is a line of an order that is being taken back
	Gate      GateFacts
	Step      StepFacts
	Undoable  bool // its last act can still be undone
	Outdated  bool // it is done, and what it told was called off since
	Erased    bool // it is done, and its payload was erased with a customer's data
}

// GateFacts say whether a layer above would keep a ticket from going out. The zero value lets it go.
type GateFacts struct {
	Refuses bool
	Says    string // the reason, for a person
	Beyond  bool   // no confirmation lets it go
	Waits   bool   // only for the outcome of another ticket
	Parks   bool   // it would move the pending ticket to review, and back once its question has ended
	Deaf    bool   // it could not read a confirmation

	NoGateway bool // it is a refund that waits for a gateway to be connected
}

// StepFacts are what a run has to say to a person's act on one of its tickets. The zero value is for any other ticket.
type StepFacts struct {
	IsStep         bool
	StartedRun     bool // it is no step, and has started a run
	Held           bool // its run waits for a person after a restore
	Stopped        bool // its run no longer wants it
	ForbidsRepeat  bool // not even to learn the outcome of a send in doubt
	IsOvertaken    bool // of a step in review: its run goes forward, although its aggregate has a later run of the workflow
	RefusalIsFinal bool // a refusal rolls its run back, or lets it go on without the step
}

// SQLInLedger finds the key $1 in the ledger, and says whether its effect was simulated.
const SQLInLedger = `SELECT how = 'local' FROM ledger WHERE effect_key = $1`

// The newest send in doubt got an answer that a repeat would get again, or one that says that the key is taken.
const sqlSpentInDoubt = `SELECT ` + isLastingAnswer + ` OR final = 1 AND outcome IS NOT DISTINCT FROM 'unclear' FROM attempts
	WHERE ticket_id = $1 AND ` + IsUnknown + ` AND NOT ` + IsPresumed + ` ORDER BY id DESC LIMIT 1`

// ReadActFacts reads what the outbox knows of a ticket. The caller's own reads share its round trips.
func ReadActFacts(tx *Tx, t Ticket, more ...func() error) (ActionFacts, error) {
	f := ActionFacts{Ticket: t}
	reads := []func() error{
		func() (err error) { f.Unknown, err = tx.MayHaveHappened(t); return err },
		func() (err error) { f.delivery, err = tx.DeliveryOf(t); return err },
		func() (err error) { f.effect, err = tx.EffectState(t); return err },
		func() (err error) { f.InLedger, err = tx.sql.Find(SQLInLedger, []any{t.Key}, &f.simulated); return err },
		func() (err error) { _, err = tx.sql.Find(sqlSpentInDoubt, []any{t.ID}, &f.keySpent); return err },
		func() (err error) { f.isUnclearStep, err = tx.isUnclearStep(t); return err },
	}
	err := tx.Together(append(reads, more...)...)
	if err != nil {
		return f, err
	}
	if f.isUnclearStep {
		f.againstRepeat, err = tx.refusalOfRepeat(t)
	}
	return f, err
}

// MayHaveHappened reports whether a send of a ticket is in doubt. It counts the presumed send that a pending ticket
// gets only before its first request.
func (tx *Tx) MayHaveHappened(t Ticket) (bool, error) {
	unknown, err := tx.HasUnknown(t.ID)
	if err != nil {
		return false, err
	}
	if unknown || t.Status != StatusPending {
		return unknown, nil
	}
	return DuePresumed(tx, t.ID)
}

// Check returns the reason why an act is refused, or nil.
func (f ActionFacts) Check(req ActionRequest) *Conflict {
	refusal, state := f.against(req)
	if refusal == "" {
		return nil
	}
	message := fmt.Sprintf("ticket %d %s", f.Ticket.ID, sentences[refusal])
	if refusal == HasQuestion || refusal == moreThanPaid || refusal == parkedBeyond || refusal == orderUnreadable {
		message += ". The cause: " + f.Gate.Says
	}
	if refusal == noReceipt && f.Step.IsOvertaken { // the same confirmation lifts both
		message += ". It also " + sentences[runIsOvertaken]
	}
	return &Conflict{State: state, Refusal: refusal, Message: message}
}

// against returns the refusal of an act, or "".
func (f ActionFacts) against(req ActionRequest) (refusal Refusal, state string) {
	state = f.Ticket.Status
	if req.Do == ActUndo {
		return f.againstUndo(), state
	}
	if req.Do == ActDiscard && f.isGivenUpAfterPause() { // also if it was pending when the person looked
		return pauseFirst, state
	}
	if f.hasChanged(req) {
		return changedSince, state
	}
	if req.Do == ActResend {
		return f.againstResend(req), state
	}
	if req.Do == ActFail && state != StatusProcessing {
		return f.againstFail(), state
	}
	switch state {
	case StatusDone:
		if f.againstResend(ActionRequest{SendAgain: true}) == "" {
			return doneAndOwn, state
		}
		return alreadyDone, state
	case StatusDiscarded:
		return alreadyDiscarded, state
	case StatusProcessing:
		return beingCarried, state
	}
	saysItHappened := req.Do == ActResolve && req.Happened
	if f.InLedger && !saysItHappened {
		return f.happened(), "in the ledger"
	}
	// A lookup causes nothing, so it needs no confirmation, and a run that has stopped needs its answer too.
	if req.Do == ActRetry && f.Ticket.LookupsAreSpent() {
		return "", state
	}
	mayRepeat := f.isUnclearStep && f.delivery == ExactlyOnce && !f.Step.ForbidsRepeat && !f.Gate.Refuses
	if req.Do == ActRetry && mayRepeat {
		return f.againstRetryOfUnclear(req), state
	}
	if ofStep := f.againstStep(req); ofStep != "" {
		return ofStep, state
	}
	switch {
	case req.Do == ActRetry && f.TakenBack:
		return beingTakenBack, "compensating"
	case req.Do == ActRetry:
		return f.againstRetry(req), state
	case req.Do == ActSettle:
		return f.againstSettle(req), state
	case req.Do == ActDiscard:
		return f.againstDiscard(), state
	}
	return f.againstResolve(), state
}

func (f ActionFacts) isOwn() bool { return IsOwnEffect(f.Ticket.EffectType) }

// isGivenUpAfterPause reports whether only the send under way keeps a ticket from being discarded. One that hangs is nearly
// always being sent, unless its target is paused.
func (f ActionFacts) isGivenUpAfterPause() bool {
	unconfirmed := f.Ticket.AcceptedAt == nil && !f.InLedger
	return f.Ticket.Status == StatusProcessing && f.isOwn() && unconfirmed
}

// hasChanged reports whether the ticket is another than the person saw. Further attempts don't count against giving up an own
// effect's ticket, or one that is retried every few seconds would always change while the reason is typed.
func (f ActionFacts) hasChanged(req ActionRequest) bool {
	if req.Seen == "" || req.Seen == f.Ticket.Version() {
		return false
	}
	stillRetried := f.Ticket.Status == StatusPending && strings.HasPrefix(req.Seen, StatusPending+".")
	givesUp := req.Do == ActDiscard && f.isOwn()
	return !givesUp || !stillRetried
}

// againstResend keeps refunds and stock from moving twice. An own effect may, if that is confirmed or does no harm.
func (f ActionFacts) againstResend(req ActionRequest) Refusal {
	switch {
	case !f.isOwn():
		return notOwn
	case f.Step.IsStep, f.Step.StartedRun: // nothing would compensate a step's copy, and a filter must not repeat whole runs
		return stepNotResent
	case f.Ticket.Status != StatusDone:
		return notDone
	case f.Erased:
		return payloadErased
	case f.Outdated:
		return calledOff
	case f.delivery != AtLeastOnce && !req.SendAgain:
		return happensTwice
	}
	return ""
}

func (f ActionFacts) againstUndo() Refusal {
	if !f.Undoable || f.Step.IsStep { // its run has gone on from the act
		return pastUndoing
	}
	return ""
}

// happened returns the refusal for a ticket whose effect is in the ledger.
func (f ActionFacts) happened() Refusal {
	if f.mayResolve() {
		return didHappen
	}
	return willBeDone
}

// againstRetry refuses a confirmation that could not be carried out, and a retry that lacks one.
func (f ActionFacts) againstRetry(req ActionRequest) Refusal {
	if f.delivery == AtLeastOnce {
		return f.againstRetryAtLeastOnce(req)
	}
	if f.Ticket.AcceptedAt != nil { // it is never sent again, and needs no confirmation to be looked up
		if req.SendAgain {
			return notSentAgain
		}
		return ""
	}
	switch {
	case f.Gate.Beyond || f.Gate.Deaf:
		return f.barredByGate()
	case f.Gate.NoGateway:
		return noGateway
	case f.keySpent && f.mayResolve(): // a new key is safe only after an operator confirms that nothing has happened
		return keyIsSpent
	case f.keySpent && req.SendAgain:
		return findingOut
	case req.SendAgain:
		return ""
	}
	return f.needsConfirmation()
}

// againstRetryAtLeastOnce asks nothing about earlier sends, since another does no harm. The gate still holds back what a
// rule has made of an order that is held or cancelled.
func (f ActionFacts) againstRetryAtLeastOnce(req ActionRequest) Refusal {
	isStopped := f.Gate.Refuses && f.Ticket.Status != StatusPending
	switch {
	case f.Gate.Deaf:
		return orderUnreadable
	case isStopped && !req.SendAgain:
		return HasQuestion
	}
	return ""
}

// barredByGate returns the refusal of a retry that no confirmation lets go. Its advice depends on how the ticket can be ended.
func (f ActionFacts) barredByGate() Refusal {
	switch {
	case f.Unknown && f.mayResolve(): // only then can its rest be sent
		return resolveFirst
	case f.Gate.Beyond && f.Gate.Waits:
		return awaitsOther
	case f.Unknown:
		return findingOut
	case f.Gate.Beyond && f.Ticket.Status == StatusReview:
		return parkedBeyond
	case f.Gate.Beyond:
		return moreThanPaid
	case f.Ticket.Status == StatusPending:
		return onItsWay
	}
	return orderUnreadable
}

func (f ActionFacts) needsConfirmation() Refusal {
	switch {
	case f.Gate.Refuses && f.Ticket.Status != StatusPending:
		return HasQuestion
	case f.Failed():
		return hasFailed
	case f.Ticket.Status == StatusReview:
		return underReview
	case f.Ticket.Status == StatusDead && f.Unknown:
		return unclearSend
	}
	return ""
}

// Failed reports whether the ticket is in review because its effect has failed at the target.
func (f ActionFacts) Failed() bool {
	return f.Ticket.Status == StatusReview && f.effect == EffectFailed
}

func (f ActionFacts) againstFail() Refusal {
	if f.Failed() { // hasFailed advises a retry, so a refusal of that comes first
		toRetry, _ := f.against(ActionRequest{Do: ActRetry, SendAgain: true})
		return cmp.Or(toRetry, hasFailed)
	}
	reallyDone := f.Ticket.Status == StatusDone && !f.simulated
	taken := reallyDone || f.Ticket.AcceptedAt != nil
	if !taken || !IsRefund(f.Ticket.EffectType) {
		return notConfirmed
	}
	return ""
}

// againstSettle refuses a ticket that the target may yet carry out: paid by hand, or given up and refunded anew, it would
// happen twice.
func (f ActionFacts) againstSettle(req ActionRequest) Refusal {
	switch {
	case f.Ticket.Status == StatusPending: // onItsWay advises a discard, so a refusal of that comes first
		return cmp.Or(f.againstDiscard(), onItsWay)
	case f.Unknown || f.Ticket.AcceptedAt != nil:
		return resolveFirst
	case req.Happened && f.TakenBack:
		return beingTakenBack
	}
	return ""
}

// againstDiscard lets a person give up an own effect whose outcome is unknown. For money and stock the outcome must be stated.
func (f ActionFacts) againstDiscard() Refusal {
	switch {
	case f.delivery == AtLeastOnce:
		return ""
	case f.Ticket.AtTarget():
		return stillPending
	case f.isOwn() && f.Ticket.AcceptedAt == nil:
		return ""
	case f.Unknown && f.Ticket.Status == StatusPending:
		return findingOut
	case f.Unknown:
		return resolveFirst
	case f.Ticket.Status == StatusReview:
		return resolveIt
	}
	return ""
}

func (f ActionFacts) againstResolve() Refusal {
	switch {
	case f.mayResolve():
		return ""
	case f.Unknown && f.isOwn() && !f.InLedger:
		return beingRetried
	case f.Unknown:
		return findingOut
	}
	return nothingOpen
}

// mayResolve reports whether a person may state the ticket's outcome.
func (f ActionFacts) mayResolve() bool {
	deadInDoubt := f.Ticket.Status == StatusDead && (f.Unknown || f.InLedger)
	stepInDoubt := f.Step.IsStep && f.Ticket.Status == StatusPending && f.Unknown // it can't be discarded in any other way
	return f.Ticket.Status == StatusReview || f.Ticket.AcceptedAt != nil || deadInDoubt || stepInDoubt
}

// Offers lists the acts that a person can take on the ticket now, with the right answer or confirmation.
func (f ActionFacts) Offers() (acts []string) {
	for _, do := range []string{ActRetry, ActDiscard, ActResolve, ActSettle, ActFail, ActResend} {
		// At-least-once never asks what happened. The acts stay allowed, for scripts that are older than the effect's mode.
		statesOutcome := do == ActResolve || do == ActSettle
		runAsks := f.Step.IsStep && f.Unknown
		if statesOutcome && f.delivery == AtLeastOnce && !f.InLedger && !runAsks {
			continue
		}
		plain, _ := f.against(ActionRequest{Do: do})
		affirmed, _ := f.against(ActionRequest{Do: do, SendAgain: true, Happened: true})
		if plain == "" || affirmed == "" {
			acts = append(acts, do)
		}
	}
	return acts
}

// againstStep returns the refusals that a step has beside those of any ticket.
func (f ActionFacts) againstStep(req ActionRequest) Refusal {
	if !f.Step.IsStep {
		return ""
	}
	isRefused := IsRefusal(f.Ticket.Status, f.Ticket.Cause.Code) && !f.Unknown
	inDoubt := f.Unknown || f.Ticket.AcceptedAt != nil
	givesUp := req.Do == ActDiscard || req.Do == ActSettle
	// In the default mode, such a retry needs a confirmation, which would close the doubt without an answer to it.
	dropsDoubt := f.delivery == ExactlyOnce && f.Ticket.AcceptedAt == nil && (req.SendAgain || f.Ticket.Status != StatusPending)
	switch {
	case req.Do == ActRetry && f.Step.Stopped:
		return stepIsStopped
	case (req.Do == ActRetry || req.Do == ActSettle) && isRefused && f.Step.RefusalIsFinal: // its run may not have been planned yet
		return stepWasRefused
	case inDoubt && (givesUp || (req.Do == ActRetry && dropsDoubt)): // or its run might be compensated around a step that has happened
		return resolveFirst
	}
	return ""
}

// againstRetryOfUnclear asks for a confirmation where the repeat may double the work unnoticed: the canary has no receipt to compare,
// or the customer may have checked out again.
func (f ActionFacts) againstRetryOfUnclear(req ActionRequest) Refusal {
	switch {
	case f.againstRepeat == noReceipt && req.SendAgain:
		return ""
	case f.againstRepeat == "" && f.Step.IsOvertaken && !req.SendAgain:
		return runIsOvertaken
	}
	return f.againstRepeat
}
