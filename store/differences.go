package store

import "comanda/store/internal/outbox"

// The types of what a replaced file knew better. Package outbox documents them.
type (
	Difference       = outbox.Difference
	DifferenceKind   = outbox.DifferenceKind
	DifferenceCounts = outbox.DifferenceCounts
)

// The kinds of differences.
const (
	OfDecision = outbox.OfDecision
	OfMovement = outbox.OfMovement
	OfSale     = outbox.OfSale
	OfLimit    = outbox.OfLimit
	OfTicket   = outbox.OfTicket
	OfRun      = outbox.OfRun
	OfRerun    = outbox.OfRerun

	OfUnfinished = outbox.OfUnfinished
	OfUnread     = outbox.OfUnread
)

// DifferenceKinds is [outbox.DifferenceKinds].
var DifferenceKinds = outbox.DifferenceKinds
