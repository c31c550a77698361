package outbox

// The states of a ticket, as Ticket.Status and the column outbox.status have them.
const (
	StatusPending    = "pending"    // it waits for a relay
	StatusProcessing = "processing" // a relay has claimed it
	StatusDone       = "done"       // its effect is in the ledger
	StatusReview     = "review"     // it waits for a person
	StatusDead       = "dead"       // it is known not to have happened, and is not tried again by itself
	StatusDiscarded  = "discarded"  // it is no longer wanted
)
