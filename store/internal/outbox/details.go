package outbox

// The shop writes these details into tickets. They stand here because methods of Ticket, or statements, ask for them.

// ReplacedDetail is the detail of a ticket whose return is paid by others.
const ReplacedDetail = "it was not sent: its return is paid in another way, or under another key"

// Replaced reports whether a refund was discarded while its return stands, since that is paid otherwise.
func (t Ticket) Replaced() bool { return t.Status == StatusDiscarded && t.Detail == ReplacedDetail }

// CancelledDetail is the detail of a line that a person cancelled before it went out.
const CancelledDetail = "cancelled before it went out"

// Cancelled reports whether a line was discarded because a person cancelled it or its order.
func (t Ticket) Cancelled() bool { return t.Status == StatusDiscarded && t.Detail == CancelledDetail }

// UndoneDetail is the detail of the tickets of a part that was undone.
const UndoneDetail = "undone before anything was sent"

// PerhapsTwice is the detail of a ticket that stays in review even if its present key succeeds.
const PerhapsTwice = "the gateway has made this refund under an earlier key after all: look there whether it went out twice"

// WithdrawnDetail is the detail of a rule's ticket whose news is no longer true.
const WithdrawnDetail = "withdrawn before it was sent: the refund that it tells of has failed after all"

// Withdrawn reports whether a rule's ticket was discarded because its cause failed after it had been done, or any
// ticket because its part refund was undone.
func (t Ticket) Withdrawn() bool {
	return t.Status == StatusDiscarded && (t.Detail == WithdrawnDetail || t.Detail == UndoneDetail)
}
