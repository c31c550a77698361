package receipt

import (
	"cmp"
	"fmt"
	"strings"

	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// The codes of a verdict, for translations. Those that end in Once are said only of local effects that the file shows to
// be that.
const (
	RefundedOnce      = "refunded_once"
	RefundedConfirmed = "refunded_confirmed"  // effectively once: the target said so
	RefundedByHand    = "refunded_by_hand"    // an operator noted it
	RefundedSentAgain = "refunded_sent_again" // confirmed, and an operator had it sent again on the chance that it happened before
	RefundedMixed     = "refunded_mixed"      // in several shares, and not all in the same way

	InventoryOnce      = "inventory_once"
	InventoryConfirmed = "inventory_confirmed"
	InventoryByHand    = "inventory_by_hand"
	InventorySentAgain = "inventory_sent_again"
	InventoryByShop    = "inventory_by_shop"   // the order's own shop keeps the stock, and has taken it
	InventoryNotMoved  = "inventory_not_moved" // accepted while refunds are real and inventory is simulated
	InventoryMixed     = "inventory_mixed"     // several lines, and not all in the same way

	DoneOnce      = "done_once" // effects of other kinds
	DoneConfirmed = "done_confirmed"
	DoneByHand    = "done_by_hand"
	DoneSentAgain = "done_sent_again"
	DoneMixed     = "done_mixed"

	InProgress      = "in_progress"       // N tickets are on the rail
	AtTarget        = "pending_at_target" // N tickets are on the rail, and the target has accepted them all
	NeedsPerson     = "needs_person"      // N tickets are in review or dead
	TakenBack       = "taken_back"        // a line was rejected; N lines that had gone out were released, and the deposit refunded
	TakenBackUnpaid = "taken_back_unpaid" // as TakenBack, with no deposit to refund
	Declined        = "declined"          // it was not paid and had no credit
	Discarded       = "discarded"         // N tickets were given up
	Cancelled       = "cancelled"         // after it was accepted; N lines had gone out
	RolledBack      = "rolled_back"       // all N runs of an aggregate that is no order
	RunsUnfinished  = "runs_unfinished"   // N runs go on, and no ticket is open
	RunsWaiting     = "runs_waiting"      // N runs wait for a person, and no ticket is open
	RunsPruned      = "runs_pruned"       // an aggregate that is no order has only effects of runs, and the ends of N are not kept
	Owing           = "owing"             // money has not gone back, and no ticket will pay it
	PaidTwice       = "paid_twice"        // by comanda and in another way
	MaybePaidTwice  = "maybe_paid_twice"  // other money went back too, perhaps for the same return
	Overpaid        = "overpaid"          // more went back than was paid
	Doubled         = "doubled"           // one effect N times
	Contradiction   = "contradiction"     // the rows can't all be true
)

// Verdict is the conclusion from an order's story.
type Verdict struct {
	Code    string `json:"code"`
	Text    string `json:"text"`    // English, as the receipt says it
	N       int    `json:"n"`       // the code's count: effects, unless the code says otherwise
	At      int64  `json:"at"`      // Unix milliseconds of the last effect; 0 when there is none
	Receipt string `json:"receipt"` // the target's own id of the one effect that it confirmed; ""
}

// Judge concludes from a story: contradictions first, then open tickets, then effects. It knows only the order's own rows.
// An effect that another client inserted under another order's id is found by the doctor.
func Judge(s views.Story) Verdict {
	f := read(s)
	v, found := f.doubled()
	for _, judge := range []func() (Verdict, bool){f.undecided, f.paidTooMuch, f.contradiction, f.open, f.openRuns, f.owing, f.takenBack, f.discarded, f.cancelled, f.pruned, f.rolledBack} {
		if !found {
			v, found = judge()
		}
	}
	if !found {
		v = f.happened()
	}
	v.Text += f.partsText() + f.moneyText() + f.runsText()
	if n := len(s.Ledger); n > 0 {
		v.At = s.Ledger[n-1].CreatedAt // the ledger of a story runs by seq
	}
	return v
}

// undecided: the shop's own system told of the order, and that was all.
func (f facts) undecided() (Verdict, bool) {
	if f.Order != nil || len(f.Events)+len(f.Tickets)+len(f.Ledger)+len(f.Effects) > 0 || (f.Sale == nil && len(f.Told) == 0) {
		return Verdict{}, false
	}
	switch {
	case f.Sale == nil:
		return Verdict{Code: Discarded, Text: "nothing was decided: no paid order came"}, true
	case f.Sale.State == shop.SaleHeld:
		return Verdict{Code: NeedsPerson, N: 1, Text: "needs a person: it waits to be decided (" + f.Sale.Cause + ")"}, true
	case f.Sale.State == shop.SaleClosed:
		return Verdict{Code: Discarded, Text: "nothing was decided: a person closed it"}, true
	}
	return Verdict{Code: Discarded, Text: "nothing was decided: the shop says " + quote(f.Sale.Cause)}, true
}

// facts are a story by key.
type facts struct {
	views.Story
	tickets map[string]outbox.Ticket
	ledger  map[string]outbox.LedgerRow
	effects map[string]int
	kinds   map[string]int // ledger rows by kindOf
	money   purse

	failedAt map[int64]int64 // by ticket: the sequence number of its last shop.FailedLater
}

func read(s views.Story) facts {
	f := facts{s, map[string]outbox.Ticket{}, map[string]outbox.LedgerRow{}, map[string]int{}, map[string]int{}, purseOf(s), map[int64]int64{}}
	for _, a := range s.Attempts {
		if is(a, shop.FailedLater) {
			f.failedAt[a.TicketID] = a.Seq
		}
	}
	for _, t := range s.Tickets {
		f.tickets[t.Key] = t
	}
	for _, l := range s.Ledger {
		f.ledger[l.EffectKey] = l
	}
	f.Ledger = withoutRunStarts(s)
	for _, l := range f.Ledger {
		f.kinds[f.kindOf(l)]++
	}
	for _, e := range s.Effects {
		f.effects[e.EffectKey]++
	}
	return f
}

// restOfWhole is the kind of the ledger rows that complete an order's own refund.
const restOfWhole = "rest of the refund"

// followsShop is the kind of the ledger rows that move stock after a change of the order at its shop.
const followsShop = "follows the shop"

func (f facts) kindOf(l outbox.LedgerRow) string {
	if f.money.ofWhole(l.EffectKey) {
		return restOfWhole
	}
	if f.Money != nil && f.Money.FollowsShop(l.EffectKey) {
		return followsShop
	}
	return l.EffectType
}

func (f facts) compensating() bool { return f.Order != nil && f.Order.Compensating }

// unpaid reports whether the order came without any money.
func (f facts) unpaid() bool { return f.Order != nil && f.Order.Unpaid && f.money.Deposit.IsZero() }

func (f facts) declined() bool { return f.unpaid() && !f.Order.CreditOK }

// unclear is a send whose outcome was unknown or not final, whether or not it was cleared up since.
func unclear(a outbox.Attempt) bool {
	return a.Kind == "send" && (a.Outcome == nil || is(a, outbox.Unknown) || is(a, outbox.Accepted) || is(a, outbox.Doubtful))
}

// stands reports whether an attempt is a success that has not failed since. ClosedSeq can't tell: a send that was closed
// while it ran, and then succeeded, has one too.
func (f facts) stands(a outbox.Attempt) bool {
	success := (a.Kind == "send" && is(a, outbox.Happened)) || (a.Kind == "lookup" && is(a, outbox.Evidence(outbox.Found))) || is(a, outbox.Confirmed)
	return success && a.EndedSeq >= f.failedAt[a.TicketID]
}

func is(a outbox.Attempt, outcome outbox.Evidence) bool {
	return a.Outcome != nil && *a.Outcome == string(outcome)
}

// WantsPerson reports whether only a person can bring a ticket further: it is in review, or dead. A rejected line of
// an order that was taken back for its sake is at its end, unless a send of it is unclear.
func WantsPerson(s views.Story, t outbox.Ticket) bool {
	if t.Status != outbox.StatusDead {
		return t.Status == outbox.StatusReview
	}
	if s.Order == nil || !s.Order.Compensating || t.EffectType != outbox.TicketInventorySync {
		return true
	}
	for _, a := range s.Attempts {
		if a.TicketID == t.ID && unclear(a) && a.ClosedSeq == 0 {
			return true
		}
	}
	return false
}

func (f facts) open() (Verdict, bool) {
	var waiting, scheduled, working, accepted, review, dead int
	for _, t := range f.Tickets {
		switch {
		case t.AtTarget():
			accepted++
		case t.Scheduled():
			scheduled++
		case t.Status == outbox.StatusPending:
			waiting++
		case t.Status == outbox.StatusProcessing:
			working++
		case t.Status == outbox.StatusReview:
			review++
		case WantsPerson(f.Story, t):
			dead++
		}
	}
	rail := counted{{waiting, "waiting"}, {scheduled, "scheduled"}, {working, "being carried out"}, {accepted, "pending at the target"}}.String()
	switch {
	case review+dead > 0:
		text := "needs a person: " + counted{{review, "in review"}, {dead, "dead"}}.String()
		if rail != "" {
			text += "; not finished: " + rail
		}
		return Verdict{Code: NeedsPerson, N: review + dead, Text: text}, true
	case waiting+scheduled+working > 0:
		return Verdict{Code: InProgress, N: waiting + scheduled + working + accepted, Text: "not finished: " + rail}, true
	case accepted > 0:
		return Verdict{Code: AtTarget, N: accepted, Text: "not finished: " + rail}, true
	}
	return Verdict{}, false
}

// counted says "1 waiting, 2 being carried out", without counts of 0.
type counted []struct {
	n    int
	what string
}

func (c counted) String() string {
	var parts []string
	for _, p := range c {
		if p.n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", p.n, p.what))
		}
	}
	return strings.Join(parts, ", ")
}

// takenBack: each line that went out was released, and the deposit went back.
func (f facts) takenBack() (Verdict, bool) {
	if !f.compensating() {
		return Verdict{}, false
	}
	for _, t := range f.Tickets {
		if f.givenUp(t) && t.EffectType != outbox.TicketInventorySync {
			return Verdict{Code: Discarded, N: 1, Text: "discarded: the order was to be taken back, and " + quote(t.Key) + " was given up"}, true
		}
	}
	out, back := f.kinds[outbox.LedgerInventory], f.linesReleased()
	refunded := f.refundWays()
	if f.unpaid() && out == back && refunded.none() {
		return Verdict{Code: TakenBackUnpaid, N: back, Text: "taken back: " + plural(back, "line") + " released; it was not paid"}, true
	}
	if out != back || (refunded.none() && !f.noRest()) {
		return Verdict{Code: Contradiction, N: 1, Text: fmt.Sprintf("contradiction: taken back with %s out, %d released, and %s",
			plural(out, "line"), back, plural(f.kinds[outbox.LedgerRefund], "refund"))}, true
	}
	released := "no line had gone out"
	if back > 0 {
		released = f.ways(outbox.LedgerRelease).say("released", plural(back, "line"))
	}
	if refunded.none() && f.money.recent && !f.money.Left.IsZero() { // that refund has failed since
		return f.owes(f.money.Left), true
	}
	if refunded.none() {
		return Verdict{Code: TakenBack, N: back, Text: "taken back: " + released + "; its money had gone back before"}, true
	}
	return Verdict{Code: TakenBack, N: back, Text: "taken back: " + released + "; " + refunded.say("refunded", "")}, true
}

func (f facts) discarded() (Verdict, bool) {
	n := 0
	for _, t := range f.Tickets {
		if f.givenUp(t) {
			n++
		}
	}
	if n == 0 {
		return Verdict{}, false
	}
	text := fmt.Sprintf("discarded: %d of %s not carried out", n, plural(len(f.Tickets), "ticket"))
	if len(f.Ledger) > 0 {
		text += "; " + f.ways("").say(plural(len(f.Ledger), "effect"), "")
	}
	return Verdict{Code: Discarded, N: n, Text: text}, true
}

// happened is the verdict on an order that ended well.
func (f facts) happened() Verdict {
	refunds, lines := f.kinds[outbox.LedgerRefund]+f.kinds[restOfWhole], f.kinds[outbox.LedgerInventory]
	others := len(f.Ledger) - refunds - lines - f.kinds[outbox.LedgerPartRefund] - f.partReleases()
	v := Verdict{N: refunds + lines}
	switch refunded := f.refundWays(); {
	case !refunded.none():
		v.Code, v.Receipt = "refunded_"+refunded.code(), cmp.Or(f.receipt(outbox.LedgerRefund), f.receipt(restOfWhole))
		v.Text = refunded.say("refunded", "")
	case lines > 0:
		w := f.ways(outbox.LedgerInventory)
		v.Code, v.Text = "inventory_"+w.code(), w.say("inventory taken", plural(lines, "line"))
		if lines == 1 {
			v.Receipt = f.receipt(outbox.LedgerInventory)
		}
	case f.declined():
		return Verdict{Code: Declined, Text: "declined: it had no credit, and nothing was paid"}
	case others > 0:
		w := f.ways("")
		return Verdict{Code: "done_" + w.code(), N: others, Text: w.say("done", plural(others, "effect"))}
	case f.Order != nil && f.Order.Decision == outbox.LedgerInventory && string(f.Order.LineItems) == "[]":
		return Verdict{Code: InventoryOnce, Text: "accepted: it has no lines, and nothing to move"}
	case len(f.Runs) > 0:
		return Verdict{Code: DoneOnce, Text: "done: no step had an effect"}
	case f.Order == nil && f.hasSignals():
		return Verdict{Code: DoneOnce, Text: "done: its signals have gone to their runs"}
	default:
		return Verdict{Code: Contradiction, N: 1, Text: "contradiction: nothing was decided and nothing happened"}
	}
	if v.Receipt != "" {
		v.Text += " (receipt " + quote(v.Receipt) + ")"
	}
	if n := f.linesCancelled(); n > 0 {
		v.Text += "; " + plural(n, "line") + " cancelled"
	}
	if others > 0 {
		v.Text += "; and " + plural(others, "other effect")
	}
	return v
}

// receipt is the target's own id of the first effect of a type that it confirmed.
func (f facts) receipt(effectType string) string {
	for _, l := range f.Ledger {
		if t, ok := f.prunedSuccess(l.EffectKey); ok && f.kindOf(l) == effectType {
			return t.Receipt
		}
		t, ok := f.tickets[l.EffectKey]
		for _, a := range f.Attempts {
			if ok && f.kindOf(l) == effectType && l.How == "remote" && a.TicketID == t.ID && a.Receipt != "" && f.stands(a) {
				return a.Receipt
			}
		}
	}
	return ""
}

// plural is "1 line", "3 lines".
func plural(n int, one string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %ss", n, one)
}
