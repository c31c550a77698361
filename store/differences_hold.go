package store

import (
	"comanda/store/internal/outbox"
	"comanda/store/internal/runs"
)

// RunDifference is what the file that a restore has replaced knew of a run.
type RunDifference = runs.RunDifference

// HasDifferences reports whether a restore has left anything on record that may hold a ticket.
func HasDifferences(tx *Tx) (bool, error) { return outbox.HasDifferences(tx.outboxTx) }

// WhyHeld returns the cause for which a restore's difference sends a claimed ticket to review, or the zero value.
func WhyHeld(tx *Tx, t Ticket) (Why, error) { return outbox.WhyHeld(tx.outboxTx, t) }
