package book

import "comanda/schema/money"

// Statement is where an order's money stands. Amounts have the decimals of the order's.
type Statement struct {
	OrderID  string       `json:"order_id"`
	Currency string       `json:"currency"`
	Amount   money.Amount `json:"amount"`
	Deposit  money.Amount `json:"deposit"` // paid when an order on credit was decided
	Paid     money.Amount `json:"paid"`    // money that came in for it

	ToCollect money.Amount `json:"to_collect,omitzero"` // the shop has yet to collect it, so no refund is sent

	GivenBack money.Amount `json:"given_back"` // has gone back in any way, Reported and Simulated included
	Reported  money.Amount `json:"reported"`   // by the shop's word alone
	Simulated money.Amount `json:"simulated"`  // no money moved
	UnderWay  money.Amount `json:"under_way"`  // pending at a gateway, open disputes included
	Outside   money.Amount `json:"outside"`    // of GivenBack and UnderWay: pays no return
	OffDebt   money.Amount `json:"off_debt"`   // came off the debt, by returns or at the shop
	Owed      money.Amount `json:"owed_to_customer"`
	Owes      money.Amount `json:"owed_by_customer"`
	Waived    money.Amount `json:"given_up"` // is never paid
	Left      money.Amount `json:"left"`     // can still be promised
	InDoubt   money.Amount `json:"in_doubt"` // of Left and Owed: may have gone back without a report
	Beyond    money.Amount `json:"beyond"`   // of Left: was paid beyond the order's new total
	Overpaid  money.Amount `json:"overpaid"` // has gone back beyond Paid
	Voided    money.Amount `json:"voided"`   // what was left of it when it was cancelled

	AtTill bool `json:"at_till,omitempty"` // it was sold at the till: its goods have left, and its money goes back only there

	Cancelled   bool  `json:"cancelled"`
	CancelledAt int64 `json:"cancelled_at,omitempty"`
	Stopped     bool  `json:"stopped"` // no line leaves: it is cancelled, or others have given back all its money

	// By the shop's newest version of the order.
	Total   *money.Amount `json:"total,omitempty"`   // what it costs since an edit; nil while that is Amount
	OnHold  bool          `json:"on_hold,omitempty"` // nothing of it is to be sent for now
	Trashed bool          `json:"trashed,omitempty"` // it is Cancelled only in that it lies in the trash, where staff also put delivered orders

	Returns   []Promised `json:"returns"`
	Refunds   []Refund   `json:"refunds"`
	Reduced   []Reduced  `json:"debt_reductions"`
	Articles  []Article  `json:"line_items"`
	Questions []Question `json:"questions"`

	work *work
}

// Promised is a return and how far it is paid.
type Promised struct {
	Return
	Paid     money.Amount `json:"paid"`     // by refunds that are pending, done or reported
	Lacks    money.Amount `json:"lacks"`    // neither paid nor handed to a return that completes this one
	Waived   money.Amount `json:"given_up"` // is never paid
	TicketID int64        `json:"ticket_id"`
	Status   string       `json:"status"` // its ticket's; "" if it has none, or a pruned one

	// Simulated says that no money moved for it, and that it was not paid for real since.
	Simulated bool `json:"simulated"`

	uncovered bool // it lacks money of which the payment has none left, so it asks for nothing
	ticket    Ticket
	pending   money.Amount // of Paid: ours, and not finished
}

// InDoubt reports whether the return's own ticket is unfinished, and may have made the refund.
func (p Promised) InDoubt() bool { return p.ticket.Open() && p.ticket.Unknown }

// Origin is who made a refund.
type Origin string

// The origins.
const (
	Ours      Origin = "comanda"
	Elsewhere Origin = "outside"  // a gateway or a person vouches for it
	ShopsWord Origin = "reported" // only a shop's record tells of it
)

// Flaw is why a refund's amount can't be counted as it was reported.
type Flaw string

// The flaws. A refund with TwoAmounts counts with its first; the others count as nothing.
const (
	Unreadable    Flaw = "unreadable"
	OtherCurrency Flaw = "other_currency"
	Zero          Flaw = "zero"
	TwoAmounts    Flaw = "two_amounts"
)

// Refund is money that went back once, with all its reports.
type Refund struct {
	ID        int64        `json:"id"`   // the Seq of its first movement; acts name it so
	Kind      Kind         `json:"kind"` // Refunded or Chargeback
	Origin    Origin       `json:"origin"`
	Way       Way          `json:"way"`
	State     Progress     `json:"state"`
	Amount    money.Amount `json:"amount"`
	Free      money.Amount `json:"free"`   // the share that counts and pays no return
	Counts    bool         `json:"counts"` // false if it has failed, was struck, or was simulated and has been paid for real
	Struck    bool         `json:"struck"`
	Flaw      Flaw         `json:"flaw,omitempty"`
	Reference string       `json:"reference"` // the gateway's id, or else the shop's, or ""
	At        int64        `json:"at"`        // when it was done, or else first known
	Pays      []string     `json:"pays"`      // keys of returns
	Joined    []int64      `json:"joined"`    // the records that were joined with it by amount or by a person, and can be parted
	OrderID   string       `json:"order_id"`  // not the stated order's, if that only shares its payment
	Carried   bool         `json:"-"`         // it was known before an upgrade
	Movements []Movement   `json:"movements"`
}

// Reduced is an amount that came off an order's debt.
type Reduced struct {
	Amount money.Amount `json:"amount"`
	At     int64        `json:"at"`
	Return string       `json:"return,omitempty"` // "" if the shop took it off
}

// Article is a line of the order as its shop has it now, and how much of it has come back.
type Article struct {
	SKU      string       `json:"sku"`
	Quantity money.Amount `json:"quantity"`
	Added    money.Amount `json:"added,omitzero"`   // of Quantity: the shop added it after the decision, so comanda took no stock for it
	Removed  money.Amount `json:"removed,omitzero"` // beside Quantity: the shop took it out after the decision
	Mirrored money.Amount `json:"-"`                // of Back: the shop has no record of that return, and staff took the pieces out by an edit
	Back     money.Amount `json:"given_back"`
	PutBack  money.Amount `json:"put_back"` // returns to the stock, or has
	Left     money.Amount `json:"left"`
}

// Topic is the kind of a question.
type Topic string

// The topics that park the ticket of Question.Return.
const (
	AskInstead     Topic = "instead"     // Was the refund Refund, of Amount, or another of News made in place of ours?
	AskDoubt       Topic = "doubt"       // Amount may have gone back without a report. Is ours to go out?
	AskUncovered   Topic = "uncovered"   // The payment covers only Amount of the return.
	AskHeld        Topic = "held"        // It waits for the reason Hold. Return is "" if only goods wait.
	AskUncollected Topic = "uncollected" // The shop has not reported the order as paid yet.
)

// The other topics.
const (
	AskOurs      Topic = "ours"      // An answer was lost. Is the new refund Refund, of the same amount, ours?
	AskRest      Topic = "rest"      // The return Return, or else the order, lacks Amount, and no ticket will pay it.
	AskFailed    Topic = "failed"    // The refund Refund, made elsewhere, has failed.
	AskMissing   Topic = "missing"   // The shop no longer lists its record Refund.
	AskDispute   Topic = "dispute"   // The customer disputes Amount; it parks the tickets of waiting returns.
	AskTwice     Topic = "twice"     // The return Return, or the article SKU, was paid twice, by Amount, or may have been.
	AskOverpaid  Topic = "overpaid"  // Amount more has gone back than was paid.
	AskStopped   Topic = "stopped"   // The shop cancelled an accepted order.
	AskFlawed    Topic = "flawed"    // The refund Refund has a Flaw.
	AskAccount   Topic = "account"   // The shop reports the order as paid, and an earlier payment may have been for it or for another.
	AskPaidLate  Topic = "paid_late" // It was paid at the shop after it was declined, cancelled or taken back.
	AskOnHold    Topic = "on_hold"   // The shop has put it on hold, and a system that has got it does not hear of that.
	AskCheaper   Topic = "cheaper"   // The shop has lowered the order, and Amount was paid beyond its new total.
	AskDearer    Topic = "dearer"    // The shop has raised the order, and no payment or debt covers Amount of it.
	AskRecord    Topic = "record"    // The shop has no record of the refund Refund, which was paid by hand.
	AskUnrecord  Topic = "unrecord"  // The shop still has our record of the refund Refund, which was struck.
	AskCorrected Topic = "corrected" // The shop has replaced the id of its payment; it parks the tickets of waiting returns.

	askUnchecked  Topic = "unchecked"  // The gateway does not say whether the order's refunds still stand, and is not asked again.
	askUnfinished Topic = "unfinished" // A refund that counts has been pending at the gateway for too long.
)

// Question is a matter that waits for a person.
type Question struct {
	ID       string       `json:"id"` // the same while the matter is
	Topic    Topic        `json:"topic"`
	Text     string       `json:"text"` // one English sentence
	Amount   money.Amount `json:"amount"`
	Return   string       `json:"return,omitempty"`
	TicketID int64        `json:"ticket_id,omitempty"`
	Refund   int64        `json:"refund,omitempty"`
	Hold     Hold         `json:"hold,omitempty"`
	Outcome  string       `json:"-"`             // as Stop.Outcome
	SKU      string       `json:"sku,omitempty"` // of AskTwice: the article that was paid back more often than it was sold
	Answers  []Action     `json:"answers"`       // the acts that end it, two at most
	Waits    bool         `json:"-"`             // the gate only waits for the outcome of another send, and asks nothing

	// News are the reports that AskInstead or AskTwice is about. Yes names one of them, and No answers them all.
	News []News `json:"news,omitempty"`
	// Maybe says of AskTwice that the second payment may have been for something else. Of AskRest and AskFailed it says that
	// the failed refund in News only may be ours.
	Maybe bool `json:"maybe,omitempty"`
}

// News is a report of money that neither a name nor a person ties to a return.
type News struct {
	Refund    int64        `json:"refund"` // the Seq of its first movement; acts name it so
	Teller    Teller       `json:"told_by"`
	Amount    money.Amount `json:"amount"`
	At        int64        `json:"at"` // its own time, or else when it became known
	Reference string       `json:"reference"`
	CopyOf    int64        `json:"copy_of,omitempty"`    // the id of the refund that the sums take it for
	CopyOfAt  int64        `json:"copy_of_at,omitempty"` // the time of that refund
}

// Action is something that a person does about an order's money.
type Action string

// The acts.
const (
	ActYes    Action = "yes"     // the refund was made in place of the return, or is ours
	ActNo     Action = "no"      // it was not: ours is to go out
	ActSeen   Action = "seen"    // a person has seen to the question
	ActPaid   Action = "paid"    // a return was paid another way
	ActNote   Action = "note"    // money went back elsewhere, without a return
	ActRest   Action = "rest"    // send what a return lacks, as far as the payment covers it
	ActGiveUp Action = "give_up" // what a return lacks is not paid
	ActCancel Action = "cancel"  // the order, or some of its lines
	ActStrike Action = "strike"  // a record or a note was wrong
	ActPart   Action = "part"    // a record that was joined is a refund of its own
	ActJoin   Action = "join"    // two records are one refund
	ActReal   Action = "real"    // pay a simulated return for real
)
