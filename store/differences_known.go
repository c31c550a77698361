package store

import "comanda/store/internal/outbox"

// What a replaced file knew of tickets and runs.
type (
	// KnownTicket is how a ticket stood there.
	KnownTicket = outbox.KnownTicket
	// KnownUnread is why a part of it could not be compared.
	KnownUnread = outbox.KnownUnread
	// KnownRun is how a run stood there.
	KnownRun = outbox.KnownRun
	// KnownRerun is a rerun that only that file has.
	KnownRerun = outbox.KnownRerun
)
