package book

import "comanda/schema/money"

// Facts are all that is stored about one order's money. Each list is in the order of its sequence numbers.
type Facts struct {
	Order     Order
	Returns   []Return
	Movements []Movement
	Remarks   []Remark
	Tickets   []Ticket
	Dates     []VendorDate
}

// Standing is the decision on an order.
type Standing string

// The standings. An order that is refused or taken back is owed all its money.
const (
	Undecided Standing = "undecided"
	Accepted  Standing = "accepted"
	Refused   Standing = "refused"
	TakenBack Standing = "taken_back"
)

// Order is the sale whose money is stated.
type Order struct {
	ID, Currency string
	Amount       money.Amount
	Standing     Standing
	Unpaid       bool         // it is on credit now, but for its deposit
	PaidOff      money.Amount // its share of the customer's payments that name no order
	RealRefunds  bool         // refunds go to a gateway
	Lines        []Line
	LineTotals   map[string]money.Amount // by SKU, after discounts, where the order says; needed only if a refund names articles
	Method       string                  // of payment, at its shop; needed only if money went back by hand
}

// Line is a quantity of an article.
type Line struct {
	SKU      string       `json:"sku"`
	Alias    string       `json:"alias,omitempty"` // of a vendor's refund: the order may know the article by this SKU
	Quantity money.Amount `json:"quantity"`
	PutBack  money.Amount `json:"put_back,omitzero"` // so much of it returns to the stock
}

// LineAmount is the share of a refund that its shop has put on one line of the order, with tax.
type LineAmount struct {
	SKU    string       `json:"sku"`
	Alias  string       `json:"alias,omitempty"`
	Amount money.Amount `json:"amount"`
}

// Cause is why a return was made.
type Cause string

// The causes of a return.
const (
	ForRefusal      Cause = "refused"
	ForTakingBack   Cause = "taken_back"
	ForPart         Cause = "part"
	ForCancellation Cause = "cancelled"
	ForTicket       Cause = "ticket" // a refund ticket that another program has added
	ForRest         Cause = "rest"   // pays what the return Completes lacks
	ForReal         Cause = "real"   // pays the return Completes, which was simulated
)

// Promise is whether a return still holds.
type Promise string

// The states of a return.
const (
	Stands  Promise = "standing"
	GivenUp Promise = "given_up" // its money is left again; its articles stay back
	Waived  Promise = "waived"   // given up in an order that is owed all its money, so that money is never paid
	Undone  Promise = "undone"   // it was a slip: neither money nor articles count
)

// Return is money that the shop has promised to give back. The ticket with its key is one way to pay it.
type Return struct {
	Key       string       `json:"key"`
	ID        string       `json:"id"` // a person's or a till's, unique in the order; "" for the order's own refund
	Cause     Cause        `json:"cause"`
	Completes string       `json:"completes,omitempty"` // the key of another return
	Amount    money.Amount `json:"amount"`
	ToAccount money.Amount `json:"to_account"` // so much of Amount comes off the customer's debt
	Lines     []Line       `json:"line_items"`
	Restock   bool         `json:"restock"`
	Promise   Promise      `json:"state"`
	At        int64        `json:"created_at"` // Unix milliseconds, as all times here
	Seq       int64        `json:"seq"`
}

// Money is the share of a return that is paid out.
func (r Return) Money() money.Amount { return r.Amount.Less(r.ToAccount) }

// Ticket is the outbox's row of a return.
type Ticket struct {
	ID      int64
	Key     string
	Status  string
	Unknown bool  // a send of it may have made the refund
	SentSeq int64 // of its first send that may have had an effect; 0 if there was none
	SentAt  int64 // when that send began; 0 if it is only presumed, after a restore
}

// Open reports whether the ticket may yet be sent.
func (t Ticket) Open() bool { return t.ID != 0 && t.Status != "done" && t.Status != "discarded" }

// Kind is the direction and the cause of a movement.
type Kind string

// The kinds of movements.
const (
	Payment    Kind = "payment"
	Refunded   Kind = "refund"
	Chargeback Kind = "chargeback"
	Sum        Kind = "sum" // a shop's total of all refunds of the order so far
)

// Teller is the origin of a movement's report.
type Teller string

// The tellers.
const (
	Comanda Teller = "comanda"
	Gateway Teller = "gateway"
	Shop    Teller = "shop"
	Person  Teller = "person"
)

// DisputeID begins the OwnID of a dispute that a shop has told of without an id.
const DisputeID = "dispute-"

// Way is how money has moved. It is "" if no report names the way.
type Way string

// The ways.
const (
	ByGateway  Way = "gateway"
	ByCash     Way = "cash"
	ByCard     Way = "card" // at a till's own card terminal, of which comanda only takes note
	ByTransfer Way = "transfer"
	ByDebt     Way = "debt"
	Simulated  Way = "simulated"
)

// ByHand reports whether money moved in a way of which no gateway tells.
func (w Way) ByHand() bool { return w == ByCash || w == ByCard || w == ByTransfer }

// Till is the Source of the movements that comanda's own till books, and of its orders. No sender can have this name.
const Till = "(till)"

// Progress is the state of a movement. For one refund it only advances, in this order.
type Progress string

// The states of a movement.
const (
	Reported Progress = "reported" // a shop's word, which is no proof of money
	Pending  Progress = "pending"
	Done     Progress = "done"
	Failed   Progress = "failed"
)

// Movement is one report of money that has moved or is moving. A new state is a new row.
type Movement struct {
	Seq      int64    `json:"seq"`
	Kind     Kind     `json:"kind"`
	Teller   Teller   `json:"told_by"`
	Source   string   `json:"source,omitempty"` // the name of the source or the target that told of it
	Way      Way      `json:"way"`
	State    Progress `json:"state"`
	Amount   string   `json:"amount"`   // decimal text in major units, as it was reported; "" if it was unreadable or missing
	Currency string   `json:"currency"` // "" stands for the order's
	At       int64    `json:"at"`       // its own time; 0 if the teller gave none
	KnownAt  int64    `json:"known_at"`
	Lines    []Line   `json:"line_items,omitempty"`

	// LineAmounts says for which articles its money is, where the teller does. That needs no piece to come back.
	LineAmounts []LineAmount `json:"-"`

	// Its names.
	Key       string `json:"wire_key,omitempty"`   // ours, as it went over the wire, or a RecordName
	GatewayID string `json:"gateway_id,omitempty"` // holds across sources
	OwnID     string `json:"own_id,omitempty"`     // a shop's id, which holds within Source, or that of a person's act
	Payment   string `json:"payment,omitempty"`    // a name of the payment that it belongs to

	Pays    string `json:"pays,omitempty"` // the key of a return
	Says    string `json:"-"`              // the vendor's own words, for the story of our ticket; they are not kept in the book
	SentSeq int64  `json:"-"`              // ours: of the first send under its key
	SentAt  int64  `json:"-"`              // ours: when that send began; 0 if that is not known
	Keyless bool   `json:"-"`              // its gateway echoes no key, so it may be ours without saying so
	Listed  bool   `json:"-"`              // it is a row of the gateway's own list, which has all refunds of the payment
	Carried bool   `json:"-"`              // an upgrade made it from older rows, and past days do not count it anew
	OrderID string `json:"-"`              // another order with the same payment, or the stated one

	Original     bool `json:"-"` // its source is set to copy nothing, so it is no copy of another refund
	ClockDoubted bool `json:"-"` // of a legacy row: the box's clock was not synchronised when it gave KnownAt or SentAt

	Known Uptime `json:"-"` // KnownAt by the monotonic clock
	Sent  Uptime `json:"-"` // ours: SentAt by that clock
}

// isLegacy reports whether a row is from a release that kept only the box's wall clock. Such rows keep their sums.
func (m Movement) isLegacy() bool { return m.Known == Uptime{} }

// Says is the kind of a remark.
type Says string

// A shop's remarks.
const (
	NewTotal   Says = "total"      // the order now costs Amount
	Cancelled  Says = "cancelled"  // with no word about the money
	Released   Says = "released"   // the payment was only authorised, and never will be taken
	Reinstated Says = "reinstated" // after a cancellation
	PaidUp     Says = "paid"       // an order on credit is paid
	ToCollect  Says = "collect"    // it counts as paid, and its money is still to be collected
	Collected  Says = "collected"  // the shop has collected Amount for it
	Edited     Says = "edited"     // the order now has the articles Names, each a quantity, a space and a SKU
	Added      Says = "added"      // of earlier releases: beyond its decision the order now has the articles Names
	OnHold     Says = "on_hold"    // nothing of it is to be sent for now
	OffHold    Says = "off_hold"   // it goes on after a hold
	Listed     Says = "listed"     // at the time At the source Word had the refunds Names, and no others
	Out        Says = "out"        // the pieces that it counts as out of its stock: see StockOut
)

// A person's remarks.
const (
	Pays       Says = "pays"        // the refund Refund was made in place of the return Return; with an Amount, only so much of it
	NotPays    Says = "not_pays"    // it was not, after all
	NotInstead Says = "not_instead" // the ticket Return is to go out in spite of the question Word about Refund and the refunds Names; without Word, of all that is known so far
	Struck     Says = "struck"      // the refund Refund did not happen
	Parted     Says = "parted"      // the record Refund is a refund of its own
	Joined     Says = "joined"      // the record Refund is the same money as the refund With
	Seen       Says = "seen"        // a person has seen to the question Word
	Withdrawn  Says = "withdrawn"   // the order was cancelled in comanda
	Acted      Says = "acted"       // the act with the id Word was done; Names has a digest of its content
)

// The remarks of comanda itself.
const (
	Held     Says = "held"     // for the reason Word, a Hold, the ticket Return or else each of the order waits for a person
	Ask      Says = "ask"      // a person must see to the matter Word, a Topic
	ToRecord Says = "record"   // the ticket Return has the shop record the note Refund
	Shared   Says = "shared"   // the order says that other orders have its payment too
	Closed   Says = "closed"   // the file that a restore has replaced had closed the ticket Return, in the manner Word
	Compared Says = "compared" // after a restore, the keys of the order's other decision were looked up
	Netted   Says = "netted"   // an older release took refunds of Amount off the order's amount before it was decided
	Kept     Says = "kept"     // an older release counted Amount of the record Refund, and took the rest for a copy of the refund With, if any; or it took no report for a copy of the return Return
	Moved    Says = "moved"    // the stock has followed the shop, by the ticket Return if it needed one: see StockMove
)

// Remark is something that a shop or a person said about an order, and that moves no money.
type Remark struct {
	Seq     int64        `json:"seq"`
	Says    Says         `json:"says"`
	Return  string       `json:"return,omitempty"`
	Refund  int64        `json:"refund,omitempty"` // the Seq of any of its movements
	With    int64        `json:"with,omitempty"`   // of a shop's remark: the time at the shop, or 0
	Word    string       `json:"word,omitempty"`
	Names   []string     `json:"names,omitempty"`
	Amount  money.Amount `json:"amount,omitzero"`
	At      int64        `json:"at"`
	Carried bool         `json:"-"` // as Movement.Carried; it raises no question
}

// Hold is a reason for which tickets wait for a person although their money is there.
type Hold string

// The holds. SamePayment and OtherDecision stop goods too, and LostPromise stops one refund; Unsigned, Token and NoLimit stop real refunds only.
const (
	SamePayment   Hold = "same_payment"   // its refs name the payment or the vendor's order of another order, which Names has
	OtherDecision Hold = "other_decision" // before a restore it may have been decided the other way; Names has its outcome then, if that is known
	Unsigned      Hold = "unsigned"       // it came unsigned from outside
	Token         Hold = "token"          // it came with a token whose refunds wait
	NoLimit       Hold = "no_limit"       // it was refused at /webhooks/orders only because its customer has no credit limit
	LostPromise   Hold = "promised"       // the return Return was entered again after a restore
)
