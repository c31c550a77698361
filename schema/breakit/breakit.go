// Package breakit holds the terms of "Break it" in `comanda demo`. Package e2e plays the game and the console shows it, and
// neither may import the other.
package breakit

import (
	"context"
	"errors"
)

// Game is a flow of refunds that a visitor may disturb.
type Game interface {
	// Press carries a button out, and lets the orders flow if they don't. Its only error is ErrNoButton: other
	// failures become the news.
	Press(Press) error
	// Look changes nothing.
	Look(context.Context) (Board, error)
}

// ErrNoButton is the answer to a Button that is none of the constants.
var ErrNoButton = errors.New("no such button")

// Press is one sent form.
type Press struct {
	Button Button
	Form   string // the form's id: the same press of the same form counts once. Without an id, each counts.
	Order  string // that Yes is about
}

// Button is one act of the visitor.
type Button string

// The buttons. Each side of a switch is a button of its own, so that a form that is sent twice does not undo itself.
const (
	Start  Button = "start"
	Twice  Button = "twice"   // an order's webhook comes twice
	Kill   Button = "kill"    // the relay gets SIGKILL after its send
	Lie    Button = "lie"     // the gateway pays and answers 500
	ByHand Button = "by_hand" // a waiting refund is made in the gateway's dashboard
	Yes    Button = "yes"     // that refund was made in place of comanda's
	Away   Button = "away"    // the gateway breaks every connection
	Back   Button = "back"
	KeyOff Button = "key_off" // the gateway's door drops the idempotency key
	KeyOn  Button = "key_on"
)

// Board is the state of the game.
type Board struct {
	Counts
	TooMany int   // payments beyond the first of each order
	Rows    []Row // the newest orders first
	News    News

	Flowing, Away, Keyless bool
	Over                   bool   // the last order was sent
	Asked                  string // the newest order with an open question, or ""
	Relay                  int    // its process id; 0 while none runs
}

// Counts are numbers of refunds in three separate books.
type Counts struct {
	Owed   int // by the till that sent the orders
	Ledger int // in comanda's file
	Paid   int // in the gateway's file
}

// Row is one order.
type Row struct {
	Counts
	Order  string
	Button Button // that sent it; "" for an order of the flow
}

// News is the latest event, from which the console makes one sentence.
type News struct {
	What    Event
	Order   string
	Process int    // the relay that was killed
	Detail  string // of Failed, in English
}

// Event is a kind of news.
type Event string

// The events.
const (
	NotStarted  Event = "not_started"
	Flows       Event = "flows"
	Rests       Event = "rests"
	Over        Event = "over"
	Failed      Event = "failed"
	Aimed       Event = "aimed" // the order's refund has not met its fault yet
	Duplicate   Event = "duplicate"
	Killed      Event = "killed"
	Revived     Event = "revived"
	Lied        Event = "lied"
	Repeated    Event = "repeated"
	Doubled     Event = "doubled"
	PaidByHand  Event = "paid_by_hand"
	Asks        Event = "asks"
	Settled     Event = "settled"
	Denied      Event = "denied" // the question was answered with No on the order's page
	Gone        Event = "gone"
	CatchesUp   Event = "catches_up"
	CaughtUp    Event = "caught_up"
	KeyTaken    Event = "key_taken"
	KeyReturned Event = "key_returned"
)
