package outbox

import (
	"maps"
	"slices"
)

// Conflict is the error of an operator's act that is refused. State is the ticket's state, or a more specific name for it.
type Conflict struct {
	State   string
	Refusal Refusal
	Message string // its sentence
}

func (c *Conflict) Error() string { return c.Message }

// Refusal is one reason for which an act is refused: a key for translations.
type Refusal string

// The refusals.
const (
	alreadyDone      Refusal = "done"
	alreadyDiscarded Refusal = "discarded"
	beingCarried     Refusal = "in_hand"
	pauseFirst       Refusal = "pause_first"    // against a discard
	didHappen        Refusal = "happened"       // a person may say so
	willBeDone       Refusal = "happened_alone" // the relay will
	beingTakenBack   Refusal = "taken_back"
	underReview      Refusal = "review"  // against a retry
	unclearSend      Refusal = "unknown" // against a retry
	findingOut       Refusal = "finding_out"
	stillPending     Refusal = "at_target"
	hasFailed        Refusal = "failed"
	resolveFirst     Refusal = "resolve_first"
	resolveIt        Refusal = "resolve"
	nothingOpen      Refusal = "nothing_open"
	notConfirmed     Refusal = "not_confirmed" // against a later failure
	moreThanPaid     Refusal = "more_than_paid"
	awaitsOther      Refusal = "awaits_other"   // against a retry
	HasQuestion      Refusal = "question"       // against a retry
	notSentAgain     Refusal = "not_sent_again" // against a confirmation
	keyIsSpent       Refusal = "key_spent"      // against a retry
	orderUnreadable  Refusal = "unreadable"     // against a retry
	onItsWay         Refusal = "on_its_way"     // against settling
	MoneyIsLost      Refusal = "lost_money"     // against settling
	noGateway        Refusal = "no_gateway"     // against a retry
	pastUndoing      Refusal = "past_undoing"
	changedSince     Refusal = "changed" // since the operator saw it
	doneAndOwn       Refusal = "done_own"
	beingRetried     Refusal = "being_retried"         // against resolving
	parkedBeyond     Refusal = "more_than_paid_review" // against a retry
	notOwn           Refusal = "not_own"               // against a resend
	notDone          Refusal = "not_done"              // against a resend
	calledOff        Refusal = "called_off"            // against a resend
	payloadErased    Refusal = "erased"                // against a resend
	resentAndPruned  Refusal = "resent"
	copyKeyTaken     Refusal = "key_taken"    // against a resend
	happensTwice     Refusal = "twice"        // against a resend
	stepIsStopped    Refusal = "step_stopped" // against a retry
	stepWasRefused   Refusal = "step_refused" // against a retry
	stepNotResent    Refusal = "step_resend"  // against a resend

	// Against the retry of a step whose response was not understood.
	repeatTooLate      Refusal = "repeat_too_late"
	repeatAfterRestore Refusal = "repeat_after_restore"
	repeatElsewhere    Refusal = "repeat_elsewhere"
	keysIgnored        Refusal = "keys_ignored"
	runIsOvertaken     Refusal = "run_overtaken"
	noReceipt          Refusal = "no_receipt"
)

// sentences has the text of each refusal. An act that a text advises is allowed wherever that refusal is given
// (TestAdviceCanBeFollowed).
var sentences = map[Refusal]string{
	alreadyDone:      "is done, and a done ticket is never run again",
	alreadyDiscarded: "was discarded, and stays so",
	beingCarried:     "is being carried out; look again when that has ended",
	pauseFirst: "is being carried out: discard it when that has ended. If it keeps hanging, pause its effect first, " +
		"with `comanda targets pause NAME` or POST /api/targets/NAME/pause, so that it is not sent again",
	didHappen:      "has its effect in the ledger: it happened; resolve it as that",
	willBeDone:     "has its effect in the ledger: it happened, and the relay notes it as done when its turn comes",
	beingTakenBack: "is an article of an order that is being taken back",
	underReview:    `is in review: if it was sent, ask the service whether it happened and resolve it; to have it go out, confirm with "send again" (--confirm)`,
	unclearSend:    `has a send whose outcome is unknown: resolve it, or confirm with "send again"`,
	findingOut:     "has a send whose outcome is unknown, and the relay is finding out: look again when that has ended",
	stillPending:   "is pending at the service: wait for its end, or resolve it",
	hasFailed:      `has failed at the service: mend the cause and retry it with "send again", or do it by hand and resolve it`,
	resolveFirst:   "has a send whose outcome is unknown: resolve it first",
	resolveIt:      "is in review: resolve it",
	moreThanPaid:   "would give back more than is left of its order: send only the rest from the order's page, or discard it",
	awaitsOther:    "waits until it is known whether another refund of its order was made: see to that one first",
	HasQuestion:    `waits for a person's answer: to have it go out all the same, confirm with "send again" (--confirm)`,
	notSentAgain: `is pending at the service, so it is not sent again: retry it without "send again" to have it looked up. ` +
		"If the service shows it as failed, say so and retry it then: with `comanda tickets fail` for a refund, or else by resolving it",
	keyIsSpent:      "would only get the service's stored answer again: ask the service whether it happened, and resolve it. If it did not, a retry then gets a new key",
	orderUnreadable: "is of an order whose money can't be read, so nothing lets it go: do it by hand and settle it",
	MoneyIsLost:     "is of an order that has lost money in a restore: enter or dismiss that difference first",
	onItsWay:        "is on its way: wait for its end, or discard it",
	noGateway:       "is a refund, and no gateway is connected: connect one and retry it then, or pay the customer yourself and settle it",
	pastUndoing:     "or its order has moved on, so the act can't be undone",
	changedSince:    "is not as it was when you looked: look again",
	notConfirmed:    "is no refund that a gateway has accepted or confirmed, so it can't have failed there",
	nothingOpen:     "has nothing to resolve: its outcome is known",
	doneAndOwn:      "is done, and a done ticket is never run again: to have it go out as a new ticket, resend it",
	beingRetried:    "is being retried, and may have happened: wait for its end, or discard it",
	parkedBeyond:    "would give back more than is left of its order: send only the rest from the order's page, or resolve it as not happened and then discard it",
	notOwn:          "is no ticket of an effect of your own, and only those are sent again as new tickets",
	notDone:         "is not done, and only a done ticket is sent again as a new one",
	calledOff:       "is not the newest word on an order that has had a cancellation, so it is not sent again",
	payloadErased:   "is not sent again, since its payload was erased when its customer was forgotten: add a new ticket instead",
	resentAndPruned: "was sent again under this id before, and that ticket is pruned: for one more, give another id",
	stepIsStopped:   "is a step of a run that is stopped or rolled back, and a rollback is final: to try once more, start a new run",
	stepWasRefused:  "is a step whose refusal is final, since its run is rolled back or goes on without it",
	stepNotResent:   "belongs to a run, and goes out only as a part of it: to have it go out again, start a new run",
	happensTwice:    `is done, and a resend has its service do the work a second time: if you mean that, add the confirmation "send again" (--confirm)`,
	copyKeyTaken:    "is not sent again under this id, since another ticket has taken the key that its copy would get: give another id",

	repeatTooLate:      "is not repeated, since it is not certain that less than half of its key-ttl has passed: ask its service, and resolve it",
	repeatAfterRestore: "is not repeated, since a lost database may have gone on with it: ask its service, and resolve it",
	repeatElsewhere:    "is not repeated, since it went to another url than today's: ask the service there, and resolve it",
	keysIgnored:        "is not repeated, since its service has answered a repeat with a second receipt, and so ignores keys: ask it, and resolve it",
	noReceipt: "has got a response without an id, so a repeat can't show whether its service honours keys. " +
		`Retry one ticket alone with "send again" (--confirm), and check at the service that it has happened only once before you retry others`,
	runIsOvertaken: "is of a run whose aggregate has a later run. If its customer has tried again, cancel this run and then retry it. " +
		`To let both runs complete, confirm with "send again" (--confirm)`,
}

// AsksToResolve reports whether the ticket has to be resolved instead.
func (r Refusal) AsksToResolve() bool {
	return slices.Contains([]Refusal{resolveFirst, resolveIt, didHappen, notSentAgain, keyIsSpent,
		repeatTooLate, repeatAfterRestore, repeatElsewhere, keysIgnored}, r)
}

// Refusals lists all refusals, sorted.
func Refusals() []Refusal { return slices.Sorted(maps.Keys(sentences)) }
