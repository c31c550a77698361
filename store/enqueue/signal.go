package enqueue

import (
	"encoding/json"

	"comanda/store/outbox/form"
)

// Signal is an outside event for which a step of a workflow's run waits, such as a payment. It may come before the run has
// started. If no step takes it and no undo compensates it, its ticket becomes a dead letter.
type Signal struct {
	// Run is the idempotency key of the ticket that starts the run.
	Run string
	// Name is the signal of one of the workflow's steps.
	Name string
	// Key is the signal's own idempotency key, such as "payment:pay_1". Take it from the event, and not from the run, so that
	// a second payment is not mistaken for a repeat of the first.
	Key string
	// AggregateID is as in Ticket. With that of the run, the console shows both together.
	AggregateID string
	// Data is JSON of at most 64 KiB, and becomes the step's result. nil is null.
	Data json.RawMessage
}

// Ticket returns the signal as a ticket for Add, which checks it.
func (s Signal) Ticket() Ticket {
	t := Ticket{Type: form.TicketSignal, Key: s.Key, AggregateID: s.AggregateID}
	payload, _ := form.Signal{Run: s.Run, Name: s.Name, Data: s.Data}.Encode() // Add refuses an empty one
	t.Payload = json.RawMessage(payload)
	return t
}

// Cancellation cancels a run, also one that has yet to start. If the run has completed, failed or passed its pivot, its ticket
// becomes a dead letter. The fields are those of Signal.
type Cancellation struct {
	Run         string
	Key         string
	AggregateID string
}

// Ticket returns the cancellation as a ticket for Add, which checks it.
func (c Cancellation) Ticket() Ticket {
	t := Signal{Run: c.Run, Key: c.Key, AggregateID: c.AggregateID}.Ticket()
	t.Type = form.TicketCancel
	return t
}
