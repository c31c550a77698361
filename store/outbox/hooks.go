package outbox

import "strings"

// Above is all that the outbox learns of the layers above it. The zero value is an outbox by itself.
type Above struct {
	Hooks  func(*Tx) Hooks // is called at the beginning of each transaction
	Orders OrderSQL
	Runs   RunHooks
}

// RunHooks are those of the layer of workflows. Each comes before its namesake in Hooks, and may be nil.
type RunHooks struct {
	ClockSet    func(tx *Tx, step int64) error
	EpochBegins func(tx *Tx) error
	GapChanged  func(tx *Tx) error // the first start has moved the epoch's beginning, or no replaced file has told of its gap
}

func (h RunHooks) withDefaults() RunHooks {
	if h.ClockSet == nil {
		h.ClockSet = func(*Tx, int64) error { return nil }
	}
	if h.EpochBegins == nil {
		h.EpochBegins = func(*Tx) error { return nil }
	}
	if h.GapChanged == nil {
		h.GapChanged = func(*Tx) error { return nil }
	}
	return h
}

// Hooks hear what happens to tickets. Each runs in the transaction of its cause, may write in it, and undoes it with an
// error. Plain work calls only BeforeDone, since its tickets are of own effects and of no order.
type Hooks interface {
	// BeforeInsert comes before tickets are added to orders that may have others.
	BeforeInsert(tickets []NewTicket) error
	// Inserted follows an insert. A ticket whose key was new has the sequence number firstSeq or a later one.
	Inserted(tickets []NewTicket, firstSeq int64) error
	// Accepted says that the target has taken a ticket's effect and has not finished it.
	Accepted(ticket int64) error
	// Changed says that a ticket went to review, or that its unknown sends were cleared up.
	Changed(ticket int64) error
	// BeforeDone comes before a statement that may make tickets done. For plain work it comes only once a minute.
	BeforeDone() error
	// Done names tickets that became done, once their ledger rows stand.
	Done(tickets []int64, ledgerType string) error
	// DoneTooLate says that the effect of a dead or discarded ticket has happened after all.
	DoneTooLate(ticket int64) error
	// Failed says that a ticket's effect has failed at its target. The ticket is in review.
	Failed(ticket int64) error
	// MarkedDead says that a ticket was rejected for good.
	MarkedDead(ticket int64, orderID string) error
	// RunsStarted names the tickets that have started runs of workflows.
	RunsStarted(tickets []Ticket)
	// ClockSet says that the wall clock of a boot was set by step milliseconds.
	ClockSet(step int64, boot string) error
	// EpochBegins comes before a new epoch puts the unfinished tickets in doubt.
	EpochBegins() error
	// BeforeCommit follows the function of a transaction, unless that has failed.
	BeforeCommit() error
}

// noHooks are those of an outbox by itself.
type noHooks struct{}

func (noHooks) BeforeInsert([]NewTicket) error    { return nil }
func (noHooks) Inserted([]NewTicket, int64) error { return nil }
func (noHooks) Accepted(int64) error              { return nil }
func (noHooks) Changed(int64) error               { return nil }
func (noHooks) BeforeDone() error                 { return nil }
func (noHooks) Done([]int64, string) error        { return nil }
func (noHooks) DoneTooLate(int64) error           { return nil }
func (noHooks) Failed(int64) error                { return nil }
func (noHooks) MarkedDead(int64, string) error    { return nil }
func (noHooks) RunsStarted([]Ticket)              {}
func (noHooks) ClockSet(int64, string) error      { return nil }
func (noHooks) EpochBegins() error                { return nil }
func (noHooks) BeforeCommit() error               { return nil }

// OrderSQL answers the outbox's questions about the order of a ticket. The answers are SQL expressions for a row of
// outbox, because a claim asks them of many tickets in one statement.
type OrderSQL struct {
	Refs    string // a vendor's ids of the order as a JSON object, or the empty text
	InGap   string // whether the original of a restored file may have known the order before the epoch e
	OfOrder string // whether the ticket's aggregate is an order of the shop
	Private string // personal data for the request as a JSON object, or the empty text
	OfRule  string // whether a rule of the shop has added the ticket to hand an order on

	StepIsHeld      string // whether the ticket is a step that its run does not simply let go; $2 is the current time
	PlannedAsUnsent string // whether it is a step that no database which was lost before its plan can have sent
}

// The places of those expressions in a statement, each with its answer in an outbox by itself.
const (
	orderRefs    = `/* refs */ ''`
	orderInGap   = `/* in gap */ outbox.seq < e.seq`
	ofOrder      = `/* of order */ FALSE`
	orderPrivate = `/* private */ ''`
	stepIsHeld   = `/* step is held */ (CAST($2 AS BIGINT) IS NULL)`

	plannedAsUnsent = `/* planned as unsent */ FALSE`

	// OfRule is OrderSQL.OfRule, in a statement that goes through Fill.
	OfRule = `/* of rule */ FALSE`
)

// Fill puts the expressions into a statement.
func (o OrderSQL) Fill(text string) string {
	for _, answer := range [...]struct{ place, sql string }{
		{orderPrivate, o.Private},
		{stepIsHeld, o.StepIsHeld},
		{plannedAsUnsent, o.PlannedAsUnsent},
		{ofOrder, o.OfOrder},
		{OfRule, o.OfRule},
		{orderRefs, o.Refs},
		{orderInGap, o.InGap},
	} {
		if answer.sql != "" {
			text = strings.ReplaceAll(text, answer.place, answer.sql)
		}
	}
	return text
}
