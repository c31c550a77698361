// Package operator has what operators and applications ask of the outbox: to add a ticket (add.go), to retry, discard, resolve
// or resend one (acts.go), to take that back (undo.go), and to catch up after a restore (catch_up.go).
//
// It checks an act against the ticket and its run, logs it, and has the outbox move the ticket. The shop adds its own checks and
// consequences through Hooks.
package operator

import (
	"comanda/store/db"
	"comanda/store/outbox"
)

// Tx is this layer's side of one transaction.
type Tx struct {
	outbox *outbox.Tx
	sql    *db.Tx
	hooks  Hooks
}

// In returns this layer's side of a transaction.
func In(tx *outbox.Tx, hooks Hooks) *Tx { return &Tx{outbox: tx, sql: outbox.SQL(tx), hooks: hooks} }

// Hooks run in the transaction of an act, and refuse it with an error. Each gets the ticket as the act has found it.
type Hooks interface {
	// BeforeAdd and AfterAdd surround the insert of a ticket whose key is new.
	BeforeAdd(outbox.NewTicket) error
	AfterAdd(outbox.NewTicket) error

	// Facts reads what a ticket's order says against an act.
	Facts(outbox.Ticket) (OrderFacts, error)
	// Check has the last word on an act. conflict is nil if the facts allow it, and its reason may be extended.
	Check(t outbox.Ticket, a TicketAction, conflict *outbox.Conflict) error
	// IsOfRule is outbox.OfRule for one ticket.
	IsOfRule(outbox.Ticket) bool
	// ChangedSince reports a change of an aggregate after which no act may be undone.
	ChangedSince(aggregateID string, seq int64) (bool, error)

	// BeforeMove and AfterMove surround the change of a ticket's state. The act is logged already, with this code.
	BeforeMove(code outbox.ActionCode, t outbox.Ticket, a TicketAction) error
	AfterMove(code outbox.ActionCode, t outbox.Ticket) error
	// Fail records that a refund has failed at its gateway. No other ticket allows that act.
	Fail(outbox.Failure) error
	// BeforeResend returns the tickets for which the copy must wait.
	BeforeResend(outbox.Ticket) ([]int64, error)
	// AfterAct ends every act.
	AfterAct(outbox.Ticket, TicketAction) error
}

// OrderFacts are the fields of outbox.ActionFacts that only a shop knows.
type OrderFacts struct {
	Gate      outbox.GateFacts
	TakenBack bool
	Outdated  bool
	Erased    bool
}
